"""A plan takes the frame of round trips that `compare_replicas` takes."""

import numpy as np
import pandas as pd
import pytest

from scalemodel import Plan, read_plan
from scalemodel.errors import InputError
from scalemodel.units import ms

REGIONS = ["NA", "EU", "AP"]
MATRIX = pd.DataFrame([[0, 80, 150], [80, 0, 210], [150, 210, 0]], REGIONS, REGIONS)
ROWS = pd.DataFrame({"src": ["NA", "NA", "EU"], "dst": ["EU", "AP", "AP"], "rtt_ms": [80, 150, 210]})
LISTED = [{"between": [a, b], "seconds": f"{time} ms"} for a, b, time in ROWS.to_numpy()]


def cluster(round_trips):
    nodes = {"nodes": 9, "zones": 3, "capacity": 5000, "regions": REGIONS, "round_trips": round_trips}
    return Plan.of(system="cassandra", workload={"rate": 100}, cluster=nodes, consistency={"writes": "EACH_QUORUM"})


def system(round_trips):
    return Plan.of(
        regions=REGIONS,
        round_trips=round_trips,
        requests={"page": {"rate": 100, "service": "web"}},
        services={
            "web": {"nodes": 3, "capacity": 1000, "latency": {"p50": "5 ms", "p99": "20 ms"}, "calls": ["auth"]},
            "auth": {"nodes": 2, "capacity": 1000, "latency": {"p50": "5 ms", "p99": "20 ms"}, "regions": 1},
        },
    )


def milliseconds(plan):
    return [[round(plan.design.trip(b, a) / ms) for b in REGIONS] for a in REGIONS]


@pytest.mark.parametrize(
    "frame",
    [
        ROWS,
        MATRIX * ms,
        MATRIX * np.triu(np.full((3, 3), ms)),
        (MATRIX * ms).rename_axis("from").reset_index(),
        MATRIX.apply(pd.to_timedelta, unit="ms"),
        MATRIX.astype(str) + " ms",
    ],
)
def test_a_frame_gives_its_round_trips_and_is_saved(frame, tmp_path):
    plan = cluster(frame)
    saved = read_plan(plan.to_toml(tmp_path / "saved.toml"))
    assert milliseconds(plan) == milliseconds(saved) == MATRIX.to_numpy().tolist()


def test_a_change_takes_a_frame():
    assert milliseconds(cluster(LISTED).replace(round_trips=2 * MATRIX * ms)) == (2 * MATRIX).to_numpy().tolist()
    assert cluster(ROWS).evaluate().to_frame().equals(cluster(LISTED).evaluate().to_frame())


def test_numbers_without_a_unit_are_refused_as_in_a_comparison():
    with pytest.raises(InputError, match="round_trips has 210 without a unit"):
        cluster(MATRIX)


@pytest.mark.parametrize("order", [REGIONS, REGIONS[::-1]])
def test_a_system_takes_the_slower_direction_in_any_order_of_the_rows(order, tmp_path):
    frame = (MATRIX - np.tril(np.full((3, 3), 30), -1) + np.eye(3)).loc[order] * ms
    plan = read_plan(system(frame).to_toml(tmp_path / "saved.toml"))
    assert str(plan.evaluate()) == str(system(LISTED).evaluate())
