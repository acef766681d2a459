"""SciPy's random variables as latencies, against closed forms."""

import copy
import math
import pickle

import numpy as np
import pytest
from own_algorithms import raised_by
from scipy import stats

from scalemodel.errors import InputError, InputTypeError
from scalemodel.latency import Constant, Latency
from scalemodel.latency.data import latency_of
from scalemodel.plan import Plan

SHARES = np.array([0.1, 0.5, 0.99, 0.999999])
LOMAX = {
    "pdf": lambda self, x, c: c * (1 + x) ** (-c - 1),
    "cdf": lambda self, x, c: 1 - (1 + x) ** -c,
    "ccdf": lambda self, x, c: (1 + x) ** -c,
    "icdf": lambda self, p, c: (1 - p) ** (-1 / c) - 1,
}


def own_law(support=(0, np.inf), **methods):
    members = {"__make_distribution_version__": "1.16.0", "parameters": {"c": (0, np.inf)}, "support": support}
    return stats.make_distribution(type("Mine", (), members | methods)())(c=4)


def lomax(*names):
    return own_law(**{name: LOMAX[name] for name in ("pdf", *names)})


@pytest.mark.parametrize("names", [(), ("cdf",), ("ccdf",), ("icdf",), ("cdf", "ccdf")], ids=str)
def test_a_law_has_its_quantiles_and_mean_whichever_formulas_it_gives(names):
    """A table of 1 - cdf, whose last digits are noise, would need thousands of segments."""
    latency = latency_of(lomax(*names), "x")
    assert latency.quantile(SHARES) == pytest.approx((1 - SHARES) ** -0.25 - 1, rel=1e-8)
    assert latency.mean() == pytest.approx(1 / 3)
    assert len(latency.edges) < 100


def test_a_scaled_law_needs_only_ccdf():
    assert latency_of(0.01 * lomax("ccdf"), "x").mean() == pytest.approx(0.01 / 3)


def test_a_copy_of_the_latency_of_a_normal_keeps_its_mean():
    """A copy of SciPy's own Normal has the mean 0."""
    latency = latency_of(stats.Normal(mu=5, sigma=0.5), "x")
    for twin in (latency, copy.deepcopy(latency), pickle.loads(pickle.dumps(latency))):
        assert (twin.mean(), twin.quantile(0.975)) == pytest.approx((5, 5 + 0.5 * 1.959964))


@pytest.mark.parametrize(
    ("make_variable", "p99"),
    [
        (lambda: stats.exp(stats.Normal(mu=-6, sigma=1)), math.exp(-6 + 2.326348)),
        (lambda: 0.002 * stats.make_distribution(stats.expon)(), 0.002 * math.log(100)),
        (lambda: 0.01 * lomax("cdf"), 0.01 * (100**0.25 - 1)),
    ],
    ids=["exp", "make_distribution", "own law"],
)
def test_a_plan_pickles_although_its_variable_does_not(make_variable, p99):
    plan = Plan.of(
        workload={"rate": 1, "read_fraction": 1},
        cluster={"nodes": 3, "capacity": 100_000},
        placement={"replicas": 1},
        latency={"read": make_variable()},
        targets={"read_p99": "1 s"},
    )
    checks = pickle.loads(pickle.dumps(plan)).evaluate().checks
    seconds = next(check.value for check in checks if check.target.metric.name == "read_p99")
    assert seconds == pytest.approx(p99, rel=0.002)


def test_a_mixture_and_a_truncated_variable():
    mixture = stats.Mixture([stats.Uniform(a=1, b=2), stats.Uniform(a=10, b=30)], weights=[0.9, 0.1])
    assert (Constant(1) + mixture).quantile([0.45, 0.95]) == pytest.approx([2.5, 21])
    half_normal = latency_of(stats.truncate(stats.Normal(mu=0, sigma=2), lb=0), "x")
    assert half_normal.mean() == pytest.approx(2 * math.sqrt(2 / math.pi))


@pytest.mark.parametrize(
    ("make_variable", "message"),
    [
        (lambda: stats.Normal(mu=5, sigma=2), "can be negative"),
        (lambda: stats.Normal(mu=5, sigma=-1), "invalid SciPy parameters"),
        (lambda: stats.Uniform(a=[1, 2], b=3), "invalid SciPy parameters"),
        (lambda: stats.Binomial(n=3, p=0.5), "discrete"),
        (lambda: own_law((0, 1), pdf=lambda self, x, c: c + 0 * x), "integrate to 1"),
        (lambda: own_law(pdf=lambda self, x, c: x * np.nan), "median is nan"),
        (lambda: own_law((0, 2), pdf=lambda self, x, c: np.where(x < 1, 0.9, 0.1)), "a jump"),
    ],
    ids=range(7),
)
def test_what_is_no_latency_is_refused(make_variable, message):
    with pytest.raises((InputError, InputTypeError), match=message):
        latency_of(make_variable(), "x")


def test_an_exception_of_a_law_keeps_its_traceback():
    def cdf(self, x, c):
        raise TypeError("mine")

    assert raised_by(latency_of, own_law(pdf=LOMAX["pdf"], cdf=cdf), "x") == (TypeError, "cdf")


def test_a_subclass_without_a_repr_is_described_by_its_name():
    class Mine(Latency):
        _tails = _pdf = _knots = None

    assert Mine().description == "Mine"
