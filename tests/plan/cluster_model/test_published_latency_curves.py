"""The p99 of a plan against published load tests of real stores. With ``-s``, the tests print their scores.

Sources have equal weights, and so have the curves of a source. A factor is the larger of predicted / measured and its
inverse.
"""

from functools import cache

import numpy as np
import pandas as pd
import pytest
from paths import DATA, ROOT

from scalemodel.plan import Model, Plan
from scalemodel.plan.questions.load_tests.fitted_contention import MeasuredCurve, best_contention

STEPS = pd.read_csv(DATA / "published_latency_curves.csv")
STEPS["project"] = STEPS["source"].str.split("/").str[3]


@cache
def p99_by_load(step, latency_ms, contention=None, *, even_nodes=False):
    """Observe one step, and return the function that predicts the p99 of another in milliseconds."""
    even_tokens = {"replication_factor": step.replicas} if even_nodes and step.system == "cassandra" else {}
    context = {"rate": step.rate, "nodes": step.nodes, "replicas": step.replicas}
    plan = Plan.of(
        system=step.system,
        workload={"rate": step.rate, "peak": 1, "read_fraction": float(step.side == "read")},
        cluster={"nodes": step.nodes},
        placement={"replicas": step.replicas, **even_tokens},
        latency={} if contention is None else {"contention": contention},
        observed=context | {"cpu": step.load, f"{step.side}_p99": f"{latency_ms} ms"},
    )
    model = Model(plan.design, plan.workload)
    return cache(lambda other: 1e3 * float(getattr(model.under(other.rate), f"{step.side}s").quantile(0.99)))


def weighted(rows):
    frame = pd.DataFrame(rows)
    curves = frame.groupby("project")["curve"].transform("nunique")
    weight = 1 / curves / frame.groupby("curve")["ratio"].transform("size")
    return frame.assign(weight=weight / weight.sum(), factor=np.maximum(frame["ratio"], 1 / frame["ratio"]))


def median_factor(frame):
    return float(np.quantile(frame["factor"], 0.5, weights=frame["weight"], method="inverted_cdf"))


def row(step, predicted_ms, **more):
    return {"project": step.project, "curve": step.curve, "ratio": predicted_ms / step.latency_ms, **more}


def predictions(steps, contention=None, *, even_nodes=False):
    rows = []
    for observed in steps[steps["load"] >= 0.1].itertuples():
        predict = p99_by_load(observed, observed.latency_ms, contention, even_nodes=even_nodes)
        for other in steps[steps["curve"] == observed.curve].drop(observed.Index).itertuples():
            rows.append(row(other, predict(other), is_higher=other.load > observed.load))
    return weighted(rows)


def scores(contention, *, even_nodes=False):
    frame = predictions(STEPS, contention, even_nodes=even_nodes)
    higher = weighted(frame[frame["is_higher"]])
    too_low, too_high = (higher["weight"][rows].sum() for rows in (higher["ratio"] < 1 / 1.5, higher["ratio"] > 1.5))
    result = median_factor(frame), frame["factor"].max(), too_low, too_high
    print("median factor {:.2f}, worst {:.1f}, too low {:.0%}, too high {:.0%}".format(*result))
    return result


def test_one_observed_step_predicts_the_others():
    median, worst, too_low, too_high = scores(None)
    assert median <= 1.45
    assert too_low <= 0.35
    assert too_high <= 0.15
    assert f"by {worst:.1f} at worst" in (ROOT / "README.md").read_text(encoding="utf-8")


@pytest.mark.weekly
def test_the_worst_error_with_even_nodes():
    """The worst curve has one replica, for which Cassandra's default tokens leave the nodes uneven."""
    _, worst, _, _ = scores(None, even_nodes=True)
    assert worst <= 7


@pytest.mark.weekly
def test_a_plain_queue_is_too_optimistic_for_real_stores():
    median, _, too_low, _ = scores(0)
    assert median > 1.9
    assert too_low > 0.6


@pytest.mark.weekly
def test_a_fit_to_the_other_steps_predicts_a_step_better_than_the_default():
    """The default gets the same steps for its idle latency, so only the contention differs."""
    steps = STEPS[STEPS.groupby("curve")["load"].transform("size") >= 4]
    rows = {"fitted": [], "default": []}
    for left_out in steps.itertuples():
        others = steps[steps["curve"] == left_out.curve].drop(left_out.Index)
        curve = MeasuredCurve(others["load"].to_numpy(), others["latency_ms"].to_numpy())
        anchor = list(others.itertuples())[1]
        default = 0.1 if left_out.system == "memcached" else 0.5
        for name, contention in (("fitted", best_contention([curve])), ("default", default)):
            on_curve = curve.idle_p99(contention) * (1 + contention * anchor.load / (1 - anchor.load))
            rows[name].append(row(left_out, p99_by_load(anchor, on_curve, contention)(left_out)))
    fitted, default = (median_factor(weighted(rows[name])) for name in rows)
    from_one_step = median_factor(predictions(steps))
    print(f"median factor: fitted {fitted:.2f}, default {default:.2f}, default from one step {from_one_step:.2f}")
    assert fitted < min(default, from_one_step)
