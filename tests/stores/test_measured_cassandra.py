"""Cassandra's plans against readings of Cassandra 5.0.9 on one machine, and the mechanisms behind them."""

import numpy as np
import pytest

from scalemodel.cluster import fullest
from scalemodel.latency import from_percentiles
from scalemodel.plan import Model, Plan
from scalemodel.replication import Cassandra
from scalemodel.topology import RoundTrips, Topology

# Milliseconds: the p50, p90 and p99 at ONE, and the p50 and p99 at QUORUM and at ALL.
READINGS = {
    ("no delay", "read"): ((2.5, 3.7, 5.2), (3.9, 8.0), (4.5, 8.5)),
    ("no delay", "write"): ((2.6, 3.7, 5.3), (4.0, 6.8), (4.2, 9.6)),
    ("slow network", "read"): ((22.0, 22.9, 24.3), (44.9, 48.4), (45.5, 49.3)),
    ("slow network", "write"): ((22.0, 22.6, 24.0), (44.7, 48.3), (45.6, 49.6)),
    ("slow storage", "read"): ((23.7, 51.6, 96.4), (33.6, 122), (40.0, 136)),
    ("slow storage", "write"): ((15.4, 25.5, 38.0), (24.2, 65), (39.2, 133)),
    ("pauses", "read"): ((2.4, 3.6, 139), (3.9, 183), (4.6, 199)),
    ("pauses", "write"): ((2.6, 3.8, 94.7), (4.0, 159), (4.4, 193)),
}
TWO_REGIONS = {"regions": ["us", "eu"], "round_trips": [{"between": ["us", "eu"], "seconds": "80 ms"}]}


def plan_at(level, percentiles=(22.0, 22.9, 24.3), system="cassandra", nodes=3, replicas=3, cluster=(), **tables):
    law = {name: f"{ms} ms" for name, ms in zip(("p50", "p90", "p99"), percentiles, strict=True)}
    defaults = {
        "workload": {"rate": 1, "read_fraction": 0.5},
        "cluster": {"nodes": nodes, "zones": 3, "capacity": 10_000, **dict(cluster)},
        "placement": {"replicas": replicas},
        "consistency": {"reads": level, "writes": level},
        "latency": {"read": law, "write": law},
    }
    return Plan.of(system=system, **(defaults | tables))


def state_of(plan, rate=1.0, lost=None):
    return Model(plan.design, plan.workload).under(rate, lost)


def read_ms(plan, share=0.5):
    return 1e3 * float(state_of(plan).reads.quantile(share))


@pytest.mark.parametrize(("condition", "side"), READINGS)
def test_a_reading_at_one_predicts_the_other_levels(condition, side):
    at_one, *measured = READINGS[condition, side]
    for level, (p50, p99) in zip(("QUORUM", "ALL"), measured, strict=True):
        predicted = 1e3 * getattr(state_of(plan_at(level, at_one)), f"{side}s").quantile([0.5, 0.99])
        assert 1 / 1.25 <= predicted[0] / p50 <= 1.25
        assert side == "write" or 1 / 1.5 <= predicted[1] / p99 <= 1.5


@pytest.mark.parametrize(("system", "hops"), [("cassandra", 2), ("scylladb", 2), ("custom", 1)])
def test_a_read_has_a_second_hop_only_if_a_coordinator_asks_another_replica(system, hops):
    assert read_ms(plan_at("ONE", system=system)) == pytest.approx(22, rel=0.01)
    assert read_ms(plan_at("QUORUM", system=system)) == pytest.approx(hops * 22, rel=0.04)


@pytest.mark.parametrize(("level", "ms"), [("LOCAL_QUORUM", 43), ("QUORUM", 102), ("EACH_QUORUM", 102.4)])
def test_the_round_trip_to_another_region_is_the_second_hop(level, ms):
    assert read_ms(plan_at(level, nodes=6, replicas=6, cluster=TWO_REGIONS)) == pytest.approx(ms, rel=0.01)


@pytest.mark.parametrize(("level", "measured_ms"), [("ONE", 31), ("QUORUM", 59)])
def test_a_hedge_hides_pauses_as_the_driver_and_the_table_did_together(level, measured_ms):
    plan = plan_at(level, READINGS["pauses", "read"][0], clients={"hedge": "20 ms"})
    assert 1 / 1.5 <= read_ms(plan, 0.99) / measured_ms <= 1.5


@pytest.mark.parametrize("level", ["ONE", "QUORUM", "ALL"])
def test_an_observed_p99_holds_at_its_own_level(level):
    observed = {"rate": 5_000, "nodes": 3, "replicas": 3, "read_p99": "9 ms"}
    plan = plan_at(level, workload={"rate": 5_000, "peak": 1, "read_fraction": 0.5}, latency={}, observed=observed)
    assert state_of(plan, 5_000).reads.quantile(0.99) == pytest.approx(0.009, rel=0.01)


def test_there_is_no_speculative_retry_at_each_quorum():
    sites = Topology.grid(6, regions=["us", "eu"], round_trips=RoundTrips({("us", "eu"): 0.01}, within=0.0005))
    law = from_percentiles({0.5: 0.002, 0.99: 0.05})
    plain, eager = (
        Cassandra(sites, {"us": 3, "eu": 3}, "us", reads="EACH_QUORUM", speculative_retry=retry, write=law)
        for retry in (None, "95p")
    )
    assert eager.read_latency().quantile(0.99) == plain.read_latency().quantile(0.99) == pytest.approx(0.142, rel=0.02)


@pytest.mark.parametrize("layout", [{"nodes": 6, "replicas": 6, "cluster": TWO_REGIONS}, {}])
def test_a_hedge_gains_nothing_at_each_quorum(layout):
    plan = plan_at("EACH_QUORUM", (2, 10, 50), **layout)
    assert read_ms(plan.replace(**{"clients.hedge": "20 ms"}), 0.99) == pytest.approx(read_ms(plan, 0.99), rel=0.01)


@pytest.mark.parametrize(
    ("system", "level", "replicas", "lost", "shares"),
    [
        ("cassandra", "QUORUM", 3, None, [1, 2 / 3, 1 / 3]),  # as measured
        ("cassandra", "QUORUM", 3, "zone", [1, 1]),
        ("cassandra", "QUORUM", 5, None, [1, 1, 0.6, 0.2, 0.2]),
        ("cassandra", "ONE", 3, None, [1 / 3] * 3),
        ("scylladb", "QUORUM", 3, None, [2 / 3] * 3),
    ],
)
def test_the_reads_of_a_hot_key_on_its_replicas(system, level, replicas, lost, shares):
    workload = {"rate": 10_000, "peak": 1, "read_fraction": 1, "objects": 10**6, "hottest": 0.999}
    plan = plan_at(level, system=system, nodes=6, replicas=replicas, workload=workload)
    loads = np.sort(state_of(plan, 10_000, lost).loaded.profile.loads)[:, ::-1]
    assert np.allclose(loads, np.pad(shares, (0, 6 - len(shares))), atol=0.002)
    assert lost or plan.hot_keys().hottest_key_utilisation == pytest.approx(shares[0], abs=0.002)


@pytest.mark.parametrize("level", ["ONE", "TWO", "LOCAL_QUORUM", "QUORUM", "EACH_QUORUM", "ALL"])
@pytest.mark.parametrize("lost", [None, "node"])
def test_the_order_of_replicas_moves_reads_but_adds_none(level, lost):
    workload = {"rate": 10_000, "read_fraction": 0.8, "objects": 1_000, "alpha": 1.2}
    ordered, shuffled = (
        state_of(plan_at(level, system=system, nodes=12, replicas=6, cluster=TWO_REGIONS, workload=workload), 1, lost)
        for system in ("cassandra", "scylladb")
    )
    if lost is None or level not in ("ALL", "EACH_QUORUM"):
        assert ordered.operations.profile.total == pytest.approx(shuffled.operations.profile.total, rel=0.02)
    assert ordered.operations.hottest >= shuffled.operations.hottest * (1 - 1e-9)


@pytest.mark.parametrize(("replicas", "owned"), [(1, 0.250), (2, 0.422), (5, 0.905)])
def test_tokens_are_allocated_for_three_replicas(replicas, owned):
    """The shares are those that `nodetool status` prints for the fullest node."""
    design = plan_at("ONE", nodes=6, replicas=replicas).design
    assert replicas * fullest(design.tables) == pytest.approx(owned, abs=0.001)
    assert design.placement.replication_factor == 3


def test_two_replicas_overload_the_fullest_node_unless_the_tokens_were_allocated_for_them():
    workload = {"rate": 38_000, "peak": 1, "read_fraction": 0}
    plan = plan_at("ONE", nodes=12, replicas=2, workload=workload, targets={"utilisation": "70%"})
    assert 1.12 <= 12 * fullest(plan.design.tables) <= 1.34
    assert not plan.evaluate().holds
    assert plan.replace(**{"placement.replication_factor": 2}).evaluate().holds
