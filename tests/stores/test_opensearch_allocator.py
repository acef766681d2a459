"""The placement of an index against OpenSearch's allocator. Each figure has a lower and an upper bound."""

from functools import cache
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.checks.rebuilding import rebuild_growth

RUNS = pd.read_csv(Path(__file__).parents[1] / "golden" / "opensearch_allocator.csv", dtype={"zones": str})
RUNS_BY_LAYOUT = dict(list(RUNS.groupby(["zones", "shards", "copies", "indices"])))

# The model places the copies that a zone with too few nodes leaves unassigned.
LAYOUTS = [layout for layout, runs in RUNS_BY_LAYOUT.items() if not runs.unassigned_before.any()]

each_layout = pytest.mark.parametrize("layout", LAYOUTS, ids=lambda layout: "-".join(map(str, layout)))


@cache
def plan_of(layout):
    zones, shards, copies, indices = layout
    is_rolling = indices > 1
    data = {"object_size": "1 kB", "retention": "30 days"} if is_rolling else {"data": "1 TB"}
    return Plan.of(
        system="elasticsearch",
        workload={"rate": 100, "read_fraction": 0.5, **data},
        cluster={"zones": dict(zip("abcd", map(int, zones.split("+")), strict=False)), "capacity": 10_000},
        placement={"replicas": int(copies)} | ({} if is_rolling else {"partitions": int(shards)}),
    )


def runs_of(layout, failure):
    runs = RUNS_BY_LAYOUT[layout]
    return runs[runs.failure.str.startswith(failure)]


def shard_count(layout):
    _, shards, _, indices = layout
    return shards * indices


def fullest(counts):
    return np.array([max(map(int, row.split())) for row in counts])


def most_searches(layout, domain_of_nodes):
    """The shards that the busiest node searches in the worst loss of a domain, if the live copies take turns."""
    shards = plan_of(layout).design.tables.shards
    busiest = 0.0
    for domain in set(domain_of_nodes):
        is_up = domain_of_nodes[shards.members] != domain
        searches = is_up * (shards.share / is_up.sum(axis=1))[:, None]
        busiest = max(busiest, np.bincount(shards.members.ravel(), searches.ravel()).max())
    return round(busiest * shard_count(layout), 3)


@each_layout
def test_the_fullest_node_has_the_allocators_shards(layout):
    design = plan_of(layout).design
    held = design.tables.held.max() * shard_count(layout)
    real = fullest(runs_of(layout, "node").before)
    assert np.ceil(held - 1e-9) == real.min()
    has_spare_zone = design.zones > design.replicas  # the disk target covers no other loss of a zone
    for failure in ("node", "zone") if has_spare_zone else ("node",):
        rebuilt = round(held * (rebuild_growth(design, ((failure,),)) or 1.0), 6)
        real = fullest(runs_of(layout, failure).after)
        assert real.min() - 1 <= rebuilt <= real.max()


@each_layout
def test_the_busiest_node_has_about_the_allocators_searches(layout):
    zone = plan_of(layout).design.tables.nodes.zone
    real = runs_of(layout, "node").searches
    assert 0.75 * real.min() <= most_searches(layout, np.arange(len(zone))) <= 1.25 * real.max()
    if zone.any():
        real = runs_of(layout, "zone").searches
        excess = 1.2 if zone.max() > 2 else 1.0  # in four zones, real nodes have partners in more than one
        rounding = 1 if layout[-1] > 1 else 0  # the model divides rolling indices finely
        assert real.min() - rounding <= most_searches(layout, zone) <= excess * real.max()


@each_layout
def test_a_rebuild_takes_half_to_twice_the_allocators_time(layout):
    answer = plan_of(layout).moving_data()
    copied = round(answer.failure_seconds * answer.bandwidth / answer._analysis.data * shard_count(layout), 6)
    real = runs_of(layout, "node")[["most_received", "most_sent"]].max(axis=1)
    assert real.min() / 2 <= copied <= 2 * real.max()


@pytest.mark.parametrize(
    ("layout", "most_sent"),
    [(("4+3+3", 200, 2, 1), 39), (("7+7+6", 10, 2, 40), 40), (("34+33+33", 1000, 2, 1), 18)],
    ids=["10 nodes", "20 nodes, rolling", "100 nodes"],
)
def test_one_partner_sends_nearly_all_shards_of_a_failed_node_in_a_large_cluster(layout, most_sent):
    """The allocator of OpenSearch 2.19.1 pairs the nodes too. These are its most copies sent, in five failures."""
    answer = plan_of(layout).moving_data()
    copied = answer.failure_seconds * answer.bandwidth / answer._analysis.data * shard_count(layout)
    assert copied == pytest.approx(most_sent, rel=0.12)
