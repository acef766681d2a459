"""A range of growth works however wide it is, and from 0%. Its median is the plan with a fixed growth."""

import numpy as np
import pytest

from scalemodel.errors import InputError
from scalemodel.plan import Plan, Quantiles


def ranged(p5, p50, p95, data="1 TB", **tables):
    growth = {"p5": p5, "p50": p50, "p95": p95}
    return Plan.of(
        system="cassandra",
        workload={"rate": 10_000, "peak": 1.5, "data": data, "as_of": "2026-12-20", "growth": growth},
        cluster={"nodes": 9, "zones": 3, "machine": "i4i.xlarge", "capacity": 20_000},
        targets={"utilisation": "70%", "lead_time": "1 month"},
        **tables,
    )


@pytest.mark.parametrize("p5", ["10%", "0%"])
def test_a_wide_range_does_not_fill_the_disks_today(p5):
    evaluation = ranged(p5, "40%", "100%").evaluate()
    assert evaluation.holds
    assert evaluation.months == 29  # 12 ln(80% / 36%) / ln(1.4) is 28.5 months


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["0", "1", "4"])
@pytest.mark.parametrize("seed", range(12))
def test_the_median_runs_out_within_a_month_of_a_fixed_growth(seed):
    random = np.random.default_rng(seed)
    p50 = random.uniform(0.1, 1.0)
    p5 = p50 * random.uniform(0.02, 1) if seed % 2 else 0.0
    events = {"Sale": {"times": random.uniform(2, 4), "in": "5 months"}} if seed % 3 == 2 else {}
    plan = ranged(
        p5, p50, f"{100 * p50 * 10 ** random.uniform(0, 1.3)}%", f"{random.uniform(0.1, 2):.2f} TB", events=events
    )
    assert abs(plan.evaluate().months - plan.replace(growth=p50).evaluate().months) <= 1


def test_a_range_from_zero_keeps_its_percentiles_and_never_shrinks():
    shares = [0.01, 0.05, 0.5, 0.95]
    assert Quantiles(0, 0.4, 1).quantile(shares) == pytest.approx([0, 0, 0.4, 1])
    assert Quantiles(0, 0, 1).quantile(shares) == pytest.approx([0, 0, 0, 1])


@pytest.mark.weekly
@pytest.mark.parametrize(("p50", "events"), [(0, {"Sale": {"times": 2, "in": "5 months"}}), (0.4, {})])
def test_a_range_from_zero_is_sized_for_its_upper_end(p50, events):
    plan = ranged(0, p50, 2.3, events=events).replace(**{"targets.disk": "80%"})  # or optimize keeps to 55%
    nodes = 15  # 9 * 3.3 * 36% / 80% is 13.4, in three zones
    assert plan.forecast().steps["nodes"].max() == plan.optimize().design.nodes == nodes


def test_only_a_growth_may_start_at_zero():
    with pytest.raises(InputError, match=r"workload\.rate: p5 must be a positive number"):
        ranged(0, 0.4, 1).replace(rate={"p5": 0, "p50": 1000, "p95": 2000})


@pytest.mark.parametrize("growth", [{"p50": 0.3, "p95": 0.6}, {"p10": "10%", "p50": "30%", "p90": "50%"}])
def test_a_range_without_one_of_its_quantiles_is_told_which_it_needs(growth):
    with pytest.raises(InputError, match="must have p5, p50 and p95"):
        ranged(0.1, 0.3, 0.6).replace(growth=growth)
