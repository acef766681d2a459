"""The cells and labels of a table agree with the sentences beside them."""

import pytest

from scalemodel import Plan
from scalemodel.plan.search.comparison.detail_layout import details_text


def ring(**tables):
    cluster = {"nodes": 6, "zones": 3, "capacity": 10_000, "price": 1_000}
    return Plan.of(system="cassandra", workload={"rate": 12_000, "read_fraction": 0.6}, cluster=cluster, **tables)


@pytest.mark.parametrize(("targets", "cells"), [({"tolerate": "zone"}, ["100%", "67%"]), ({}, ["67%", "50%"])])
def test_the_fullest_disk_is_the_judged_one(targets, cells):
    """A disk holds six shards. Nine nodes have four each, and six once a lost zone is rebuilt."""
    plan = Plan.of(
        system="opensearch",
        workload={"rate": 500, "data": "600 GB"},
        cluster={"nodes": 12, "zones": 3, "capacity": 13_000, "disk": "300 GB"},
        placement={"partitions": 12, "replicas": 3},
        targets=targets,
    )
    assert plan.compare(nodes=[9, 12]).in_words.set_index("option").loc["fullest disk"].tolist() == cells


@pytest.mark.parametrize(("today", "other", "cell"), [("ONE", "QUORUM", "available"), ("QUORUM", "ONE", "safe")])
def test_a_stronger_level_is_less_available_and_a_weaker_one_less_safe(today, other, cell):
    frame = ring(consistency=today).consistency().to_frame().set_index("consistency")
    assert frame.loc[other, "targets"] == f"met, less {cell}"


def test_a_table_that_continues_below_has_whole_labels():
    blocks = details_text(ring().compare(rf=[2, 3, 5], consistency=["ONE", "QUORUM"])._detail_rows).split("\n\n")
    assert len(blocks) == 2
    for lines in map(str.splitlines, blocks):
        labels = " ".join(line.partition("  ")[0] for line in lines)
        assert "downtime of the worst key/year downtime of some key/year" in labels
        assert max(map(len, lines)) <= 80


def test_every_need_of_a_what_if_is_above_the_table():
    comparison = ring(targets={"utilisation": "70%"}).compare(growth=["60%", "80%", "100%", "150%"])
    assert str(comparison).partition("\n\n")[0].count('" needs ') == 4
