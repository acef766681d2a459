"""Whole designs against a simulation of every request: keys on their nodes, a queue at each, quorums."""

from dataclasses import replace

import numpy as np
import pytest
from small_plans import orders

from scalemodel.capacity import Operation, Station, simulate_cluster
from scalemodel.plan import Model, Plan

PLACEMENTS = 9
HOT = 1000
MANY = 10_000
"""Places that stand for those of all keys but the hottest."""


def simulated(plan: Plan, rate: float, seed: int) -> tuple[float, float, float, float]:
    """Simulate one placement: the busiest node's utilisation, p50 and p99 of the reads, p99 of the writes."""
    design, workload, random = plan.design, plan.workload, np.random.default_rng(seed)
    law, service = workload.popularity, design.latency.read
    needed = [sum(design.needed(side).values()) for side in ("reads", "writes")]
    servers = max(1, round(design.capacity * service.mean()))
    shares, hits = np.append(law.pmf(np.arange(HOT)), np.full(MANY, law.tail(HOT) / MANY)), 0.0
    if (cached := Model(design, workload).hits(rate)) is not None:
        others = (cached.counts * cached.probabilities * cached.hits)[HOT:].sum() / law.tail(HOT)
        hits = np.append(cached.hits[:HOT], np.full(MANY, others))
    reads = Operation(workload.read_fraction, ask=needed[0], wait_for=needed[0], hit_ratio=hits)
    answer = simulate_cluster(
        rate,
        Station(service, servers),
        design.placement.replicas(random.integers(2**62, size=HOT + MANY), design.replicas, "zone"),
        {"read": reads, "write": Operation(1 - workload.read_fraction, wait_for=needed[1])},
        5e5 / rate,
        shares=shares,
        speeds=np.full(design.nodes, design.capacity * service.mean() / servers),
        cache=None if cached is None else design.latency.hit,
        progress=False,
    )
    percentiles = [answer.parts["read"].percentile(p)[1] for p in (0.5, 0.99)]
    return (answer.utilisation.max(), *percentiles, answer.parts["write"].percentile(0.99)[1])


@pytest.mark.slow
@pytest.mark.weekly(unless=["5000-changes1"])
@pytest.mark.parametrize(
    ("rate", "changes"),
    [
        (110_000, {}),
        (5_000, {"cluster__capacity": 730}),  # one server each: queues count most
        (20_000, {"cluster__nodes": 60, "cluster__capacity": 1_460, "workload__alpha": 0.9}),
        (50_000, {"cluster__nodes": 15, "cluster__zones": 5, "placement__replicas": 5, "workload__alpha": 0.7}),
        (90_000, {"cache": {"objects": 10**6}, "workload__read_fraction": 0.95, "cluster__nodes": 12}),
    ],
)
def test_a_design_is_as_busy_and_as_slow_as_its_simulation(rate, changes):
    plan = orders(workload__rate=rate, latency__contention=0, **changes)
    placing = replace(plan.design.placing, has_write_coordinator=False)  # only test_simulated_plans.py simulates one
    state = Model(replace(plan.design, placing=placing), plan.workload).under(rate)
    runs = np.array([simulated(plan, rate, seed) for seed in range(PLACEMENTS)])
    busiest, p50, p99, write_p99 = np.median(runs, axis=0)
    low, _, high = state.utilisation
    assert low * 0.97 <= busiest <= high * 1.03
    assert [state.reads.quantile(0.5), state.reads.quantile(0.99)] == pytest.approx([p50, p99], rel=0.05)
    assert state.writes.quantile(0.99) == pytest.approx(write_p99, rel=0.05)
