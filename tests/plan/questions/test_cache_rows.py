"""Each row about a cache, written into the plan as the table shows it, has the row's figures."""

import tomllib

import numpy as np
import pytest

from scalemodel import Plan
from scalemodel.plan.file.inputs.differences import flattened
from scalemodel.units import GiB

FEATURES = {
    "no cache": {"targets.cost": 9_000, "workload.alpha": None, "workload.popularity": {"law": "zipf", "alpha": 0.6}},
    "a TTL and a peak": {"cache.bytes": "1 GB", "cache.ttl": "1 min", "cache.price": 400, "workload.peak": 2},
    "a latency target": {"latency.read": {"p50": "1 ms", "p99": "5 ms"}, "targets.read_p99": "6 ms"},
}


def seeded_plan(seed, keys):
    random = np.random.default_rng(seed)
    workload = {
        "rate": 1000 * int(random.integers(40, 70)),
        "read_fraction": float(random.choice([0.9, 0.95])),
        "objects": 10**6,
        "object_bytes": int(random.choice([20_000, 80_000])),
        "alpha": float(random.choice([0.5, 0.6, 0.7])),
    }
    return Plan.of(
        workload=workload,
        cluster={"nodes": 15, "zones": 3, "capacity": 10_000, "price": 1000, "traffic_prices": {}},
        placement={"replicas": 1},
        targets={"utilisation": "60%"},
    ).replace(**keys)


def keys_of_row(row):
    """Return the size, the nodes and the keys in the note."""
    keys = {"cluster.nodes": row["nodes"]}
    if not row["cache_gib"]:
        return keys | {"cache": None}
    settings = [text for text in row.get("note", "").split("; ") if text and not text.startswith("misses")]
    for setting in settings and settings[0].split(", "):
        is_removal = setting.startswith("remove ")
        keys |= {setting.split()[1]: None} if is_removal else dict(flattened(tomllib.loads(setting)))
    return keys | {"cache.bytes": round(row["cache_gib"] * GiB)}


@pytest.mark.parametrize(("seed", "feature"), list(enumerate(FEATURES)))
def test_each_row_is_true_of_the_plan_with_its_settings(seed, feature):
    plan = seeded_plan(seed, FEATURES[feature])
    answer = plan.cache_size()
    rows = [row for table in (answer.table, answer.parts["doubts"]) for row in table.to_frame().to_dict("records")]
    assert len(rows) >= 8
    assert sum("workload.alpha" in row.get("note", "") for row in rows) == 2
    for row in rows:
        evaluation = plan.replace(**keys_of_row(row)).evaluate()
        at_peak = evaluation.model.under(plan.workload.load.peak())
        assert 100 * at_peak.hit_ratio == pytest.approx(row["hit_ratio_percent"], abs=0.05), row
        assert evaluation.model.cost == pytest.approx(row["cost_per_year"], rel=0.001), row
        assert evaluation.holds == ("misses" not in row.get("note", "")), row
    marks = {"misses the cost target" in row.get("note", "") for row in rows}
    assert marks == ({True, False} if feature == "no cache" else {False})


def test_the_rows_of_a_cold_cache_are_those_of_the_advised_plan():
    plan = seeded_plan(3, {})
    advised = plan.replace(**plan.cache_size().change)
    states = {
        situation.cold: state for situation, state in advised.evaluate()._decision.states.items() if not situation.lost
    }
    (row,) = plan.cold_cache().to_frame().to_dict("records")
    assert row == advised.cold_cache().to_frame().to_dict("records")[0]
    assert row["busiest_node_if_full_percent"] == pytest.approx(100 * states[False].utilisation.median)
    assert row["busiest_node_if_empty_percent"] == pytest.approx(100 * states[True].utilisation.median)
    assert f"in front of {advised.design.nodes} nodes" in " ".join(str(plan.cold_cache()).split())
