"""The universal scalability law: published fits, intervals that hold what they promise, and the fit on its bound.

The measurements and their fits are those of the R package `usl` (its README and tests, commit 480c97b): SPEC SDM of
1991 and a ray tracer, both from Gunther's book.
"""

import math

import numpy as np
import pytest
from inline_snapshot import snapshot
from reference import scalability as reference
from scipy.optimize import curve_fit
from scipy.stats import t as student

from scalemodel.capacity.scalability import USL, _peak_load, _peak_throughput, fit_usl
from scalemodel.streams import stream

SDM = [1, 18, 36, 72, 108, 144, 216], [64.9, 995.9, 1652.4, 1853.2, 1828.9, 1775.0, 1702.2]
RAYTRACER = [1, 4, 8, 12, 16, 20, 24, 28, 32, 48, 64], [20, 78, 130, 170, 190, 200, 210, 230, 260, 280, 310]
NAMES = ("alpha", "beta", "gamma", "peak_load", "peak_throughput")


def intervals_of(fit):
    """The range of each figure over the models on the boundary of the confidence region."""
    alpha, beta, gamma = fit.alike.T
    figures = {"alpha": alpha, "beta": beta, "gamma": gamma}
    figures |= {"peak_load": _peak_load(alpha, beta), "peak_throughput": _peak_throughput(alpha, beta, gamma)}
    return {name: (values.min(), values.max()) for name, values in figures.items()}


def test_spec_sdm_is_fitted_as_published():
    fit = fit_usl(*SDM)
    assert (fit.alpha, fit.gamma, fit.peak_load) == pytest.approx((0.0277285, 89.9952330, 96.51956), rel=1e-6)
    assert fit.beta == pytest.approx(0.0001044, abs=5e-8)
    assert round(fit.peak_throughput) == 1884
    assert math.sqrt(((fit.throughput(fit.loads) - fit.measured) ** 2).sum() / 4) == pytest.approx(82.8, abs=0.05)
    table = fit.to_frame()
    assert table["throughput"].round().tolist() == [90, 1078, 1541, 1850, 1879, 1822, 1646]
    share = np.array(SDM[1]) / fit.gamma / SDM[0]
    assert share.round(4).tolist() == [0.7211, 0.6148, 0.5100, 0.2860, 0.1882, 0.1370, 0.0876]
    assert "Throughput peaks at 97 nodes" in fit.title


def test_the_start_of_the_ray_tracer_is_fitted_as_published():
    fit = fit_usl(RAYTRACER[0][:6], RAYTRACER[1][:6])
    assert (round(fit.alpha, 5), round(fit.beta, 5), round(fit.gamma, 5)) == (0.02444, 0.00163, 20.85605)


def test_the_whole_ray_tracer_ends_at_amdahls_law():
    fit = fit_usl(*RAYTRACER)
    assert fit.beta == 0
    assert fit.peak_load == math.inf == intervals_of(fit)["peak_load"][1]
    assert fit.peak_throughput == pytest.approx(fit.gamma / fit.alpha)
    amdahl, _ = curve_fit(lambda n, alpha, gamma: gamma * n / (1 + alpha * (n - 1)), *RAYTRACER, p0=(0.05, 20))
    assert (fit.alpha, fit.gamma) == pytest.approx(tuple(amdahl), rel=1e-5)
    assert fit.title == "No peak within the 64 nodes measured; beyond 7, each adds less than half as much as the first"
    low, high = intervals_of(fit)["beta"]
    assert low == 0 < high < 0.001


def test_exact_measurements_give_the_law_back():
    law = USL(0.02, 0.02, 1.0)
    loads = [10, 1, 2, 4, 6, 8]
    fit = fit_usl(loads, law.throughput(loads))
    assert (fit.alpha, fit.beta, fit.gamma) == pytest.approx((0.02, 0.02, 1.0), rel=1e-9)
    for name in NAMES:
        assert intervals_of(fit)[name] == pytest.approx([getattr(law, name)] * 2, rel=1e-6)
    straight = fit_usl([1, 2, 4, 8], [10, 20, 40, 80])
    assert (straight.alpha, straight.beta) == (0, 0)
    assert straight.title == snapshot("Throughput scales linearly with the number of nodes")


def test_fit_is_a_local_minimum_of_the_squared_error():
    fit = fit_usl(*SDM)
    loads, measured = map(np.array, SDM)
    least = reference.squares(loads, measured, fit.alpha, fit.beta)
    assert ((fit.throughput(fit.loads) - fit.measured) ** 2).sum() == pytest.approx(least, rel=1e-12)
    for alpha in (1 - 1e-3, 1, 1 + 1e-3):
        for beta in (1 - 1e-3, 1, 1 + 1e-3):
            assert reference.squares(loads, measured, alpha * fit.alpha, beta * fit.beta) >= least * (1 - 1e-12)


@pytest.mark.parametrize("name", ["alpha", "beta", "peak_load"])
def test_intervals_are_those_of_the_slow_search(name):
    fit = fit_usl(*SDM)
    most = ((fit.throughput(fit.loads) - fit.measured) ** 2).sum() * (1 + student.ppf(0.975, 4) ** 2 / 4)
    slow = reference.interval(*SDM, name, getattr(fit, name), most)
    assert intervals_of(fit)[name] == pytest.approx(slow, rel=5e-3)


@pytest.mark.weekly
def test_intervals_hold_the_truth_in_95_of_100_load_tests():
    """R's package has 88 to 91: it takes a quantile of 90%, and too many degrees of freedom."""
    law, random, runs = USL(0.0277285, 0.0001044, 89.995), stream(1), 400
    held = dict.fromkeys(NAMES, 0)
    for _ in range(runs):
        noise = 20 * random.standard_normal(len(SDM[0]))
        intervals = intervals_of(fit_usl(SDM[0], law.throughput(SDM[0]) + noise))
        for name, (low, high) in intervals.items():
            held[name] += low <= getattr(law, name) <= high
    assert all(0.93 <= count / runs <= 0.97 for count in held.values()), held


def test_extrapolations_are_marked():
    fit = fit_usl(*SDM)
    table = fit.to_frame([100, 216, 217, 500])
    assert table["extrapolated"].tolist() == [False, False, True, True]
    assert (table["throughput_low"] < table["throughput"]).all()
    assert (table["throughput"] < table["throughput_high"]).all()
    labels = [text.get_text() for text in fit.plot().get_legend().get_texts()]
    assert labels == ["fitted", "extrapolated", "95% interval", "measured"]


@pytest.mark.parametrize("law", [USL(0.03, 0.0002, 50), USL(0.05, 0, 50), USL(0, 0.001, 50), USL(0, 0, 50)])
def test_usl_properties_match_the_throughput_curve(law):
    loads = np.arange(1, 1001)
    curve = law.throughput(loads)
    assert law.peak_load == math.inf or abs(loads[curve.argmax()] - law.peak_load) <= 1
    assert curve.max() <= law.peak_throughput * (1 + 1e-12)
    slow = np.diff(curve) < law.gamma / 2
    assert not slow.any() if law.half_load == math.inf else abs(loads[slow.argmax()] - law.half_load) <= 1
    for asked in (20, 50, 173, 400, 651.5, 800):
        enough = curve >= asked * (1 - 1e-9)
        assert law.load_for(asked) == (loads[enough.argmax()] if enough.any() else math.inf)
        both = enough[:-2] & enough[2:]
        assert law.load_for(asked, lose=2) == (loads[both.argmax()] + 2 if both.any() else math.inf)
    assert law.plot().get_xlabel() == "nodes"
    assert law.to_frame()["efficiency"].iloc[0] == 1


@pytest.mark.parametrize(
    ("load", "throughput", "message"),
    [
        ([1, 2, 4], [1, 2, 3], r"the fit needs at least 4 measurements at 3 or more different loads \(got 3 at 3\)"),
        (
            [8, 8, 8, 8, 8],
            [1, 2, 3, 2, 1],
            r"the fit needs at least 4 measurements at 3 or more different loads \(got 5 at 1\)",
        ),
        ([1, 2, 4, 8], [1, 2, 3], r"each load needs one throughput \(got shapes \(4,\) and \(3,\)\)"),
        ([0, 2, 4, 8], [1, 2, 3, 4], r"load must be finite numbers of 1 or more, such as nodes or clients \(got 0\)"),
        ([1, 2, 4, 8], [1, 2, 0, 4], "a measured throughput is 0"),
    ],
)
def test_measurements_that_cannot_be_fitted_are_rejected(load, throughput, message):
    with pytest.raises(ValueError, match=message):
        fit_usl(load, throughput)
