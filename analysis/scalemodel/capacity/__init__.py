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

from typing import TYPE_CHECKING

from .._base.type_checks import check_kinds

if TYPE_CHECKING:
    from .autoscaler import Autoscaler as Autoscaler
    from .autoscaler import ScalingRules as ScalingRules
    from .autoscaling import Autoscaled as Autoscaled
    from .autoscaling import autoscale as autoscale
    from .batch_delay import BatchDelay as BatchDelay
    from .batching import Batching as Batching
    from .batching import LingerChoice as LingerChoice
    from .batching import best_linger as best_linger
    from .cluster import Cluster as Cluster
    from .cluster import Loaded as Loaded
    from .cluster_latency import Band as Band
    from .cluster_latency import ClusterLatency as ClusterLatency
    from .cluster_latency import Copies as Copies
    from .cluster_latency import LoadProfile as LoadProfile
    from .cluster_latency import Wait as Wait
    from .cluster_latency import load_profile as load_profile
    from .cluster_simulator import Operation as Operation
    from .cluster_simulator import simulate_cluster as simulate_cluster
    from .erlang import erlang_b as erlang_b
    from .erlang import erlang_c as erlang_c
    from .erlang import servers_for as servers_for
    from .exponential_queues import MMc as MMc
    from .exponential_queues import MMcK as MMcK
    from .growth import Growth as Growth
    from .growth import full_at as full_at
    from .lag_scaling import LagScaler as LagScaler
    from .lag_scaling import ScaledOnLag as ScaledOnLag
    from .lag_scaling import scale_on_lag as scale_on_lag
    from .load_balancing import Dispatch as Dispatch
    from .load_balancing import DispatchQueue as DispatchQueue
    from .load_balancing import dispatch as dispatch
    from .load_balancing import dispatch_queue as dispatch_queue
    from .load_curve import LoadCurve as LoadCurve
    from .machines import MachineChoice as MachineChoice
    from .machines import MachineOffer as MachineOffer
    from .machines import cheapest_machines as cheapest_machines
    from .nodes_needed import MOST_TIMES as MOST_TIMES
    from .nodes_needed import NodesNeeded as NodesNeeded
    from .nodes_needed import nodes_for as nodes_for
    from .overload import Overload as Overload
    from .overload import overloaded as overloaded
    from .queues import MG1 as MG1
    from .queues import GGc as GGc
    from .scalability import USL as USL
    from .scalability import USLFit as USLFit
    from .scalability import fit_usl as fit_usl
    from .simulated import Simulated as Simulated
    from .simulator import simulate as simulate
    from .stations import Station as Station
    from .uneven_nodes import KeyLoads as KeyLoads
    from .uneven_nodes import Layout as Layout
    from .uneven_nodes import NodeLoads as NodeLoads
    from .uneven_nodes import Quorum as Quorum
    from .uneven_nodes import node_loads as node_loads

check_kinds(__name__)
