"""Capacity and queueing: how much load a system can serve, and at what latency.

- A cluster: `nodes_for` finds the fewest nodes for a load; `Cluster` computes their utilisation and latency with hot
  keys.
- A node: `MMc`, `MG1`, `GGc` and `MMcK` are queues. `LoadCurve` gives the highest utilisation that meets a target.
- Over time: `full_at` finds when a growing cluster reaches its capacity, `overloaded` models a period of overload, and
  `autoscale` checks whether the Kubernetes autoscaler keeps up.
- More or larger machines: `fit_usl` fits the universal scalability law to load tests, `cheapest_machines` compares
  costs.
- `simulate` simulates such queues request by request, and `simulate_cluster` a replicated store, as a cross-check.
- `Batching` trades latency for less work. `dispatch` balances requests that any node can serve.

>>> from scalemodel.capacity import nodes_for
>>> from scalemodel.workload import Workload, Zipf
>>> print(nodes_for(Workload(100_000, 0.7, Zipf(10**8, 0.8)), capacity=15_000, zones=3, lose="zone").title)
33 nodes for 100k requests/s with one zone down (30 with perfect balance)
"""

from .._base.type_checks import check_kinds
lazy from .autoscaler import Autoscaler as Autoscaler
lazy from .autoscaler import ScalingRules as ScalingRules
lazy from .autoscaling import Autoscaled as Autoscaled
lazy from .autoscaling import autoscale as autoscale
lazy from .batch_delay import BatchDelay as BatchDelay
lazy from .batching import Batching as Batching
lazy from .batching import LingerChoice as LingerChoice
lazy from .batching import best_linger as best_linger
lazy from .cluster import Cluster as Cluster
lazy from .cluster import Loaded as Loaded
lazy from .cluster_latency import Band as Band
lazy from .cluster_latency import ClusterLatency as ClusterLatency
lazy from .cluster_latency import Copies as Copies
lazy from .cluster_latency import LoadProfile as LoadProfile
lazy from .cluster_latency import Wait as Wait
lazy from .cluster_latency import load_profile as load_profile
lazy from .cluster_simulator import Operation as Operation
lazy from .cluster_simulator import simulate_cluster as simulate_cluster
lazy from .erlang import erlang_b as erlang_b
lazy from .erlang import erlang_c as erlang_c
lazy from .erlang import servers_for as servers_for
lazy from .exponential_queues import MMc as MMc
lazy from .exponential_queues import MMcK as MMcK
lazy from .growth import Growth as Growth
lazy from .growth import full_at as full_at
lazy from .lag_scaling import LagScaler as LagScaler
lazy from .lag_scaling import ScaledOnLag as ScaledOnLag
lazy from .lag_scaling import scale_on_lag as scale_on_lag
lazy from .load_balancing import Dispatch as Dispatch
lazy from .load_balancing import DispatchQueue as DispatchQueue
lazy from .load_balancing import dispatch as dispatch
lazy from .load_balancing import dispatch_queue as dispatch_queue
lazy from .load_curve import LoadCurve as LoadCurve
lazy from .machines import MachineChoice as MachineChoice
lazy from .machines import MachineOffer as MachineOffer
lazy from .machines import cheapest_machines as cheapest_machines
lazy from .nodes_needed import MOST_TIMES as MOST_TIMES
lazy from .nodes_needed import NodesNeeded as NodesNeeded
lazy from .nodes_needed import nodes_for as nodes_for
lazy from .overload import Overload as Overload
lazy from .overload import overloaded as overloaded
lazy from .queues import MG1 as MG1
lazy from .queues import GGc as GGc
lazy from .scalability import USL as USL
lazy from .scalability import USLFit as USLFit
lazy from .scalability import fit_usl as fit_usl
lazy from .simulated import Simulated as Simulated
lazy from .simulator import simulate as simulate
lazy from .stations import Station as Station
lazy from .uneven_nodes import KeyLoads as KeyLoads
lazy from .uneven_nodes import Layout as Layout
lazy from .uneven_nodes import NodeLoads as NodeLoads
lazy from .uneven_nodes import Quorum as Quorum
lazy from .uneven_nodes import node_loads as node_loads

check_kinds(__name__)
