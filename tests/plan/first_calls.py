"""A user's script with pandas inputs. The tests check its results, and run mypy on it."""

import pandas as pd

import scalemodel as sm

nodes = pd.DataFrame({"node": [f"db-{i}" for i in range(6)], "zone": list("aabbcc"), "weight": 1.0})
keys = pd.Series(list("abacabad") * 50, name="key")
latency: pd.Series = pd.Series(pd.to_timedelta([1, 2, 3, 4, 5], unit="ms"))
traffic = pd.Series(120_000.0, pd.date_range("2026-01-01", periods=100), name="requests_per_minute")

ring = sm.placement.HashRing(nodes)
weighted_ring = sm.placement.HashRing(nodes.node, weights=nodes.weight)
balances = [
    sm.placement.balance(ring, keys),
    sm.placement.balance(ring, sm.workload.Trace(keys)),
    sm.placement.balance(ring, keys.value_counts()),
]
curve = sm.cache.miss_ratio_curve(keys)
cache = sm.cache.che(keys.value_counts(), size=1, policy="lfu")
percentiles = sm.latency.from_percentiles(latency.quantile([0.5, 0.75]))
quorum = sm.latency.kth_of(2, [latency] * 3)
replication = sm.replication.Replication(3, 2, 2, write=latency)

plan = sm.Plan.of(workload={"history": traffic}, cluster={"nodes": 3, "capacity": 5000})
with_trace = plan.replace(trace=keys)
with_zones = plan.replace(zones=nodes.zone.value_counts())
with_latency = plan.replace(**{"latency.read": sm.latency.Empirical(latency)})
with_nodes = plan.replace(**{"cluster.from": nodes, "nodes": None})
