"""Other replication factors and consistency levels against published tests. With ``-s``, the scores are printed.

A plan observes one design of a series, and predicts the others at the same utilisation. A factor is the larger of
predicted / measured and its inverse. Sources have equal weights, and so have the series of a source.
"""

import numpy as np
import pandas as pd
import pytest
from paths import DATA

from scalemodel.plan import Model, Plan

ROWS = pd.read_csv(DATA / "published_replication.csv", dtype={"reads": str, "writes": str}, keep_default_na=False)
QUANTILES = {"mean": 0.5, "p50": 0.5, "p95": 0.95, "p99": 0.99}
OBSERVED_RATE = 10_000
CPU_AT_HIGHEST_RATE = 0.6


def levels_of(row):
    levels = {"reads": row.reads, "writes": row.writes}
    return {side: int(level) if level.isdigit() else level for side, level in levels.items() if level}


def predicted(plan, row, cpu):
    """Return the measure of a design, at the rate that gives it the observed CPU."""
    levels = {f"consistency.{side}": level for side, level in levels_of(row).items()}
    changed = plan.replace(**({"cluster.nodes": row.nodes, "placement.replicas": row.replicas} | levels))
    model = Model(changed.design, changed.workload)
    rate = OBSERVED_RATE * cpu / model.under(OBSERVED_RATE).utilisation.median
    if row.measure == "rate":
        return rate
    side, statistic = row.measure.split("_")
    return float(getattr(model.under(rate), f"{side}s").quantile(QUANTILES[statistic]))


def changes(series):
    """Yield the predicted and the measured value of each other design, as multiples of the observed one."""
    rows = list(series.itertuples())
    observed = next((row for row in rows if row.replicas == 3), rows[0])
    cpu = CPU_AT_HIGHEST_RATE if observed.load in ("", "full") else float(observed.load)
    plan = Plan.of(
        system=observed.system,
        workload={"rate": OBSERVED_RATE, "peak": 1, "read_fraction": observed.read_fraction},
        cluster={"nodes": observed.nodes, "vcpu": 8},
        placement={"replicas": observed.replicas},
        observed={"rate": OBSERVED_RATE, "nodes": observed.nodes, "vcpu": 8, "replicas": observed.replicas, "cpu": cpu},
        **({"consistency": levels_of(observed)} if levels_of(observed) else {}),
    )
    base = predicted(plan, observed, cpu)
    for row in rows:
        if row is not observed:
            change = {"predicted": predicted(plan, row, cpu) / base, "measured": row.value / observed.value}
            yield row._asdict() | change


@pytest.fixture(scope="module")
def predictions():
    return pd.DataFrame([row for _, series in ROWS.groupby(["series", "measure"]) for row in changes(series)])


def score(frame, prediction):
    """Return the geometric mean of the factors, and the worst one."""
    errors = np.abs(np.log(prediction / frame["measured"]))
    by_series = errors.groupby([frame["source"], frame["series"]]).mean()
    return float(np.exp(by_series.groupby("source").mean().mean())), float(np.exp(errors.max()))


@pytest.mark.parametrize(("is_rate", "max_mean", "max_worst"), [(True, 1.17, 1.85), (False, 1.30, 2.8)])
def test_one_design_predicts_the_others_better_than_a_constant(predictions, is_rate, max_mean, max_worst):
    frame = predictions[((predictions["measure"] == "rate") == is_rate) & (predictions["varies"] != "nodes")]
    mean, worst = score(frame, frame["predicted"])
    constant_mean, constant_worst = score(frame, 1.0)
    print(f"{'rate' if is_rate else 'latency'}: {mean:.2f}, worst {worst:.2f}")
    print(f"a constant: {constant_mean:.2f}, worst {constant_worst:.2f}")
    assert frame["series"].nunique() == 13
    assert mean <= max_mean < constant_mean
    assert worst <= max_worst < constant_worst


def test_the_rate_grows_with_the_nodes_as_published(predictions):
    frame = predictions[predictions["varies"] == "nodes"]
    assert frame["predicted"].tolist() == pytest.approx(frame["measured"].tolist(), rel=0.05)


def test_a_quorum_write_of_cassandra_is_as_much_slower_than_one_as_published(predictions):
    frame = predictions[predictions["series"].str.endswith("write-levels") & (predictions["measure"] != "rate")]
    assert frame["predicted"].tolist() == pytest.approx([1.1 / 0.7, 1.0 / 0.6], rel=0.1)
