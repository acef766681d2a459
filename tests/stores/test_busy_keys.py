"""A log keeps each message of a busy key on the brokers of one partition."""

import numpy as np
import pandas as pd
import pytest

from scalemodel.plan import Plan

EVEN_FILL = 40e6 * 3 * 86_400 / 4 / 4e12
"""A broker holds a quarter of the partitions."""

HOT_KEY = {"op-0": "15%"}


def meters(system="kafka", **changes):
    return Plan.of(
        system=system,
        workload={"ingest": "40 MB/s", "object_bytes": "1 kB", "retention": "3 days"},
        placement={"partitions": 48} if system != "cassandra" else {},
        cluster={"nodes": 12, "zones": 3, "disk": "4 TB", "capacity": 400_000},
    ).replace(**changes)


def fill(plan):
    return plan.evaluate().model.disk_use


def trace(shares):
    return pd.Series(np.random.default_rng(0).choice(len(shares), 50_000, p=shares / shares.sum())).astype(str)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    "changes",
    [
        {"hot_keys": HOT_KEY},
        {"hottest": "15%"},
        {"trace": trace(1 / np.arange(1, 401))},
        {"hot_keys": HOT_KEY, "partitions": None},
    ],
    ids=["named", "hottest", "trace", "unknown partitions"],
)
def test_a_broker_holds_all_of_a_busy_key_and_its_share_of_the_others(changes):
    plan = meters(**changes)
    assert fill(plan) == pytest.approx(4 * EVEN_FILL * (0.15 + 0.85 / 4), rel=0.02)
    assert not plan.evaluate().holds


@pytest.mark.slow
def test_the_advised_design_has_room_for_the_key():
    plan = meters(hot_keys=HOT_KEY)
    assert fill(plan.replace(**plan.evaluate().recommended.change)) <= 0.8


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("plan", "changes"),
    [
        ({}, {"hot_keys": {"op-0": "1%"}}),
        ({"partitions": 12}, {"hot_keys": {"op-0": "5%"}}),
        ({}, {"trace": trace(np.ones(400))}),
        ({"system": "cassandra"}, {"hot_keys": HOT_KEY}),
        ({"retention": None, "data": "8 TB"}, {"hot_keys": HOT_KEY}),
        ({"nodes": 3}, {"hot_keys": HOT_KEY}),
    ],
    ids=["quiet key", "below a large partition", "even keys", "hot row", "stated data", "every broker has all"],
)
def test_other_keys_add_no_data(plan, changes):
    assert fill(meters(**plan, **changes)) == pytest.approx(fill(meters(**plan)))
