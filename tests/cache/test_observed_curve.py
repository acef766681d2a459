"""The curve from one observation against real traces. Run this file to print its errors.

data/ATTRIBUTION.md credits the two tables.
"""

import math
from functools import cache
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from scalemodel.cache import observed_curve
from scalemodel.errors import InputError

HERE = Path(__file__).parent


@cache
def predictions():
    """Observe each trace with 0.6% to 10% of its objects cached, and predict two sizes on either side."""
    rows = []
    for _, _, kind, _, _, objects, *misses in pd.read_csv(HERE / "miss_ratio_curves.csv").itertuples(index=False):
        for column, share in enumerate([0.00625, 0.0125, 0.025, 0.05, 0.1], 2):
            if 0.005 <= misses[column] <= 0.7 and share * objects >= 32:
                curve = observed_curve(4, 1 - misses[column], sizes=[1, 2, 8, 16])
                for step, *figures in zip([-2, -1, 1, 2], curve.miss_ratios, curve.low, curve.high, strict=True):
                    group = kind if kind in ("block", "loop") else "cache"
                    rows.append((group, 2 ** abs(step), misses[column + step], *figures))
    frame = pd.DataFrame(rows, columns=["kind", "resize", "true", "predicted", "low", "high"])
    return frame.assign(
        points=100 * (frame.predicted - frame.true).abs(),
        factor=np.maximum(frame.predicted / frame.true, frame.true / frame.predicted),
        in_band=frame.true.between(frame.low - 1e-9, frame.high + 1e-9),
    )


@pytest.mark.parametrize(("resize", "points", "factor"), [(2, 6.5, 1.5), (4, 12.5, 2.2)])
def test_nine_of_ten_errors_on_real_traces_are_within_the_target(resize, points, factor):
    rows = predictions().query(f"kind == 'cache' and resize == {resize}")
    assert len(rows) == 888
    assert rows.points.quantile(0.9) <= points
    assert rows.factor.quantile(0.9) <= factor


def test_the_band_is_narrow_and_holds_except_for_loops():
    rows = predictions().query("kind == 'cache'")
    assert rows.in_band.mean() >= 0.92
    assert (rows.high / rows.low)[rows.resize == 2].median() <= 2
    assert predictions().query("kind == 'loop'").in_band.mean() <= 0.5


@pytest.mark.parametrize("doublings", [3, 4, 6])
def test_the_band_holds_on_real_traces_far_above_the_observed_memory(doublings):
    in_band = []
    for _, _, kind, _, _, objects, *misses in pd.read_csv(HERE / "miss_ratio_curves.csv").itertuples(index=False):
        for column, (observed, true) in enumerate(zip(misses, misses[doublings:], strict=False)):
            if kind not in ("block", "loop") and 0.005 <= observed <= 0.7 and objects * 2**column / 640 >= 32:
                curve = observed_curve(1, 1 - observed, sizes=[2**doublings])
                in_band.append(curve.low[0] - 1e-9 <= true <= curve.high[0] + 1e-9)
    assert len(in_band) > 100
    assert np.mean(in_band) >= 0.92


def ttl_error(*, with_ttl):
    """Return the median error in points for resized caches with a TTL, which is counted in requests."""
    errors = []
    for row in pd.read_csv(HERE / "miss_ratios_with_ttl.csv").itertuples():
        ttl = row.ttl_requests if with_ttl else math.inf
        curve = observed_curve(row.size, 1 - row.miss_ratio, sizes=[row.new_size], ttl=ttl, rate=1)
        errors.append(100 * abs(curve.miss_ratios[0] - row.new_miss_ratio))
    return np.median(errors)


def test_the_ttl_explains_most_of_the_error_of_expiring_caches():
    assert ttl_error(with_ttl=True) < 1
    assert ttl_error(with_ttl=False) > 4


def test_the_manual_has_the_recorded_hit_ratios_of_redis():
    rows = pd.read_csv(HERE.parents[1] / "data" / "measured" / "resized_cache.csv")
    page = (HERE.parents[1] / "analysis" / "lab" / "results.md").read_text(encoding="utf-8")
    assert len(rows) == 6
    for row in rows.itertuples():
        assert f"| {row.measured:.1f}% ({row.predicted:.1f}%) |" in page


def test_the_rule_and_its_band_by_hand():
    curve = observed_curve(1600, 0.87, sizes=[100, 800, 1600, 3200, 6400, 64_000])
    powers = np.array([0.25**0.2 / 2, 0.5**0.2, 1, 2**0.2, 4**0.2, 4**0.2])
    assert curve.miss_ratios == pytest.approx(0.13**powers)
    assert curve.high == pytest.approx(0.13 ** np.array([0.25, 0.5**0.5, 1, 1, 1, 1]))
    assert curve.low == pytest.approx(0.13 ** np.array([0.5, 1, 1, 2**0.5, 2, 40**0.5]))
    assert observed_curve(26e9, 0.87, "bytes").sizes[[0, -1]].tolist() == [6.5e9, 104e9]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"hit_ratio": 0}, "hit_ratio must be above 0 and below 1"),
        ({"hit_ratio": 1}, "hit_ratio must be above 0 and below 1"),
        ({"hit_ratio": 87}, "hit_ratio must be"),
        ({"size": 0}, "size must be"),
        ({"size": math.inf}, "size must be"),
        ({"by": "GB"}, "by must be"),
        ({"ttl": 60}, "ttl needs rate"),
        ({"ttl": -1, "rate": 5}, "ttl must be"),
        ({"sizes": []}, "size"),
    ],
)
def test_bad_values_are_named(arguments, message):
    with pytest.raises(InputError, match=message):
        observed_curve(**{"size": 100, "hit_ratio": 0.8} | arguments)


if __name__ == "__main__":
    groups = predictions().groupby(["kind", "resize"])
    print(groups[["points", "factor"]].quantile([0.5, 0.9, 1]).round(2), groups.in_band.mean(), sep="\n")
    print(f"With a TTL: {ttl_error(with_ttl=True):.1f} points, or {ttl_error(with_ttl=False):.1f} if it is ignored")
