"""The five laws, for the distributions and for the operations that combine them."""

import math

import numpy as np
import pandas as pd
import pytest
from scipy import stats
from support.laws import (
    UNITS,
    Refused,
    assert_arguments_count,
    assert_displays,
    assert_same,
    assert_units_agree,
    names_without_law,
    round_draws,
    seeds,
)

from scalemodel import latency
from scalemodel.latency import (
    Constant,
    Empirical,
    Erlang,
    Exponential,
    Gamma,
    Histogram,
    Hyperexponential,
    Interpolated,
    LogNormal,
    Max,
    Min,
    Mixture,
    Pareto,
    Percentile,
    PhaseType,
    Uniform,
    Weibull,
    common_shock,
    correlated,
    delay,
    fan_out,
    fastest,
    fit,
    from_histogram,
    from_percentiles,
    hedge_curve,
    hedged,
    kth_of,
    optimal_hedge,
    retry,
    shared,
    slowest,
    timeout,
    truncated,
)

SHARES = [0.1, 0.5, 0.9, 0.99]
COUNTS = np.arange(60)
SAMPLES = 10_000
LOG = Empirical(np.arange(1, 11) / 1000)
SMOOTH = Exponential(0.003)
SLOW = LogNormal(0.005, 0.5)

DISTRIBUTIONS = {
    "constant": lambda n, time, unit: Constant(time(n)),
    "log": lambda n, time, unit: Empirical([time(n + i) for i in range(10)]),
    "two groups": lambda n, time, unit: Mixture([Constant(time(n)), Uniform(time(20), time(21))], [9, 1]),
    "exponential": lambda n, time, unit: Exponential(time(n)),
    "erlang": lambda n, time, unit: Erlang(3, time(n)),
    "gamma": lambda n, time, unit: Gamma(0.5, time(n)),
    "weibull": lambda n, time, unit: Weibull(time(n), 2),
    "pareto": lambda n, time, unit: Pareto(time(n), 3),
    "lognormal": lambda n, time, unit: LogNormal(time(n), 0.5),
    "hyperexponential": lambda n, time, unit: Hyperexponential([time(n), time(10 * n)], [9, 1]),
    "phases": lambda n, time, unit: PhaseType([0.5, 0.3], np.array([[-1, 1], [0, -2]]) / (n * unit)),
    "histogram": lambda n, time, unit: from_histogram([time(0), time(n), time(3 * n)], [9, 1]),
    "cumulative": lambda n, time, unit: from_histogram([time(n), time(3 * n)], [9, 10], cumulative=True),
    "percentiles": lambda n, time, unit: from_percentiles({0.5: time(n), 0.9: time(n), 0.99: time(3 * n)}),
    "scipy": lambda n, time, unit: fastest([stats.gamma(2, scale=n * unit)]),
    "fit": lambda n, time, unit: fit([time(n * i) for i in range(1, 21)], ["gamma", "lognormal"]),
}
PARTS = ["constant", "log", "two groups", "exponential"]


def drawn_retries(draw, limit, pause):
    total = np.minimum(draw(), limit)
    for _ in range(2):
        attempt = draw()
        total = np.where(attempt <= limit, attempt, limit + pause + total)
    return total


def drawn_hedge(draw, after):
    return np.minimum(draw(), after + draw())


def twice_in_a_sum(part):
    link = shared(part)
    return link + slowest([link, part])


# Each operation on a part x with two times a and b, and the same on draws of x in whole units.
OPERATIONS = {
    "shift": (lambda x, a, b: a + 3 * x + b, lambda x, a, b: a + 3 * x() + b),
    "sum": (lambda x, a, b: x + a + x, lambda x, a, b: x() + a + x()),
    "timeout": (lambda x, a, b: timeout(x + a, a + b), lambda x, a, b: np.minimum(x(), b) + a),
    "retry": (lambda x, a, b: retry(x, a, 3, b), drawn_retries),
    "fan-out of retries": (
        lambda x, a, b: fan_out(retry(x + b, a + b, 3, [b, b]), 5),
        lambda x, a, b: np.max([drawn_retries(lambda: x() + b, a + b, b) for _ in range(5)], axis=0),
    ),
    "hedge and sum": (lambda x, a, b: hedged(x, Min(a, Max(a, b))) + x, lambda x, a, b: drawn_hedge(x, a) + x()),
    "quorum": (
        lambda x, a, b: kth_of(2, [x + x, x + a, x + b]),
        lambda x, a, b: np.median([x() + x(), x() + a, x() + b], axis=0),
    ),
    "shock": (
        lambda x, a, b: fastest(common_shock([x + a] * 2, 0.5, Constant(b))),
        lambda x, a, b: np.minimum(x(), x()) + a + b * (np.arange(SAMPLES) % 2),
    ),
    "shared": (lambda x, a, b: twice_in_a_sum(x), lambda x, a, b: (link := x()) + np.maximum(link, x())),
    "truncated": (
        lambda x, a, b: truncated(x + a + b, a + b, 6 * a + b),
        lambda x, a, b: (draws := x())[draws <= 5 * a] + a + b,
    ),
}
# A shared part with a density takes seconds to integrate, and test_algebra.py has its closed forms.
CASES = [(name, part) for name in OPERATIONS for part in (PARTS[:2] if name == "shared" else PARTS)]


def expression(operation, part, draw, time, unit):
    return OPERATIONS[operation][0](DISTRIBUTIONS[part](draw(1, 5), time, unit), time(draw(1, 10)), time(draw(1, 10)))


def figures(law, time=UNITS["1/1000 s"][0], unit=0.001):
    times, masses = law.atoms
    durations = [law.mean(), law.std(), *law.quantile(SHARES), *law.support, *times]
    return [np.array(durations) / unit, masses, law.sf([time(count) for count in COUNTS])]


def assert_describes(law, samples, unit):
    assert_same(law.cdf(COUNTS * unit), (samples <= COUNTS[:, None]).mean(axis=1), margin=2.5 / len(samples) ** 0.5)
    assert_same(law.mean() / unit, samples.mean(), margin=5 * law.std() / unit / len(samples) ** 0.5)
    times, weights = law.on_grid().quadrature()
    assert_same([weights.sum(), weights @ times], [1, law.mean()], rel=1e-8)
    assert (law.cdf(law.quantile(SHARES)) >= np.array(SHARES) - 1e-12).all()


def test_every_public_name_has_a_law():
    """The laws read a result through the call that returns it."""
    results = ["Affine", "Capped", "Correlated", "Discrete", "Fit", "HedgeCurve", "Hedged", "KthOf", "Retried"]
    results += ["Shared", "Sum", "Tabulated", "Truncated"]
    abstract = ["Latency"]
    assert names_without_law(latency, __file__) == sorted(results + abstract)


@seeds(1, 5)
@pytest.mark.parametrize("name", DISTRIBUTIONS)
def test_units_of_distributions(name, seed):
    assert_units_agree(lambda draw, *unit: figures(DISTRIBUTIONS[name](draw(), *unit), *unit), seed, margin=1e-12)


@seeds(1, 5)
@pytest.mark.parametrize(("operation", "part"), CASES)
def test_units_of_operations(operation, part, seed):
    adds_times = operation in ("timeout", "fan-out of retries", "truncated")  # text has no sum
    units = [name for name in UNITS if not (adds_times and name == "text")]

    def call(draw, *unit):
        return figures(expression(operation, part, draw, *unit), *unit)

    assert_units_agree(call, seed, margin=1e-9, units=units[: None if part == "log" else 3])


@seeds()
def test_units_of_extra_loads(seed):
    def call(draw, time, unit):
        log = DISTRIBUTIONS["log"](draw(1, 3), time, unit)
        trip = log + log
        limits = [time(count) for count in range(6, 16)]
        return [
            [[trip.sf(limit), retry(trip, limit, 3).extra_load] for limit in limits],
            hedge_curve(trip, limits).extra_load,
            hedged(trip, time(draw())).extra_load,
            optimal_hedge(trip, 0.1).delay / unit,
            fastest(correlated([trip, log + time(3)], 0.5)).mean() / unit,
        ]

    assert_units_agree(call, seed)


COLUMNS = np.array([[1, 2, 5], [2, 2, 3], [3, 1, 5], [5, 10, 20]]) / 1000
SAME_FORMS = {
    "parts": lambda: (kth_of(2, [LOG, SMOOTH, LOG + 0.002]), kth_of(2, [LOG + 0.002, SMOOTH, LOG])),
    "terms": lambda: (LOG + SMOOTH + 0.001, 0.001 + SMOOTH + LOG),
    "nanoseconds": lambda: (np.timedelta64(10**6, "ns") + LOG, LOG + 0.001),
    "scipy": lambda: (retry(stats.expon(scale=0.003), 0.005) + LOG, retry(SMOOTH, 0.005) + LOG),
    "percents": lambda: (from_percentiles({99.9: 0.02, 50: 0.002}), from_percentiles({0.5: 0.002, 0.999: 0.02})),
    "unused part": lambda: (Mixture([LOG, SLOW], [9, 1]), Mixture([SMOOTH, SLOW, LOG], pd.Series([0, 0.1, 0.9]))),
    "frame": lambda: (kth_of(2, pd.DataFrame(COLUMNS)), Empirical(np.median(COLUMNS, axis=1))),
    "counts": lambda: (Empirical(COLUMNS.ravel()), Empirical(pd.Series(COLUMNS.ravel()).value_counts())),
    "percentiles": lambda: (
        Interpolated([0.5, 0.99], [0.002, 0.02]),
        from_percentiles(pd.Series({0.99: 0.02, 0.5: 0.002})),
    ),
    "buckets": lambda: (Histogram([0, 0.001, 0.005], [9, 1]), from_histogram([0.001, 0.005, 1], [9, 10, 10], True)),
    "delay": lambda: (hedged(LOG, delay("9ms")), hedged(LOG, Percentile(0.9))),
    "correlations": lambda: (
        slowest(correlated([LOG, 2 * LOG], [0.2, 0.5])),
        slowest(correlated([2 * LOG, LOG], [0.5, 0.2])),
    ),
    "samples": lambda: (fit(COLUMNS.ravel(), "weibull"), fit(COLUMNS.ravel()[::-1], "weibull")),
}


@pytest.mark.parametrize("name", SAME_FORMS)
def test_order_and_form(name):
    assert_same(*map(figures, SAME_FORMS[name]()))


@seeds(1, 5)
@pytest.mark.parametrize("name", DISTRIBUTIONS)
def test_two_routes_of_distributions(name, seed):
    law = DISTRIBUTIONS[name](round_draws(seed)(), *UNITS["1/1000 s"])
    assert_describes(law, np.round(law.sample(SAMPLES, seed) * 1000, 9), 0.001)
    assert_displays(law)


@seeds(1, 5)
@pytest.mark.parametrize(("operation", "part"), CASES)
def test_two_routes_of_operations(operation, part, seed):
    law = expression(operation, part, round_draws(seed + 100), *UNITS["1/1000 s"])
    draw = round_draws(seed + 100)
    generator = np.random.default_rng(seed)
    population = DISTRIBUTIONS[part](draw(1, 5), float, 1.0).quantile((np.arange(SAMPLES) + 0.5) / SAMPLES)
    samples = OPERATIONS[operation][1](lambda: generator.choice(population, SAMPLES), draw(1, 10), draw(1, 10))
    assert_describes(law, samples, 0.001)
    if part == "log":
        assert_displays(law)


def effects(result):
    laws = [slowest(result)] if isinstance(result, list) else getattr(result, "laws", [result])
    return [[law.sf(COUNTS / 1000), getattr(law, "extra_load", 0)] for law in laws]


# Each argument has a value and another one.
HEDGE = {"part": (LOG, 2 * LOG), "backup": (None, LOG / 2)}
TWO_PARTS = ([LOG, SMOOTH], [LOG, SLOW])
TIMES = (0.002, 0.005)
ARGUMENTS = {
    Constant: {"value": TIMES},
    Uniform: {"low": TIMES, "high": (0.01, 0.02)},
    Exponential: {"mean": TIMES},
    Erlang: {"k": (2, 3), "mean": TIMES},
    Gamma: {"shape": (2, 3), "mean": TIMES},
    Weibull: {"scale": TIMES, "shape": (2, 3)},
    Pareto: {"scale": TIMES, "shape": (2, 3)},
    LogNormal: {"median": TIMES, "sigma": (1, 2)},
    Hyperexponential: {"means": (TIMES, [0.001, 0.1]), "weights": (None, [9, 1])},
    PhaseType: {"start": ([1], [0.5]), "generator": ([[-100]], [[-200]])},
    Mixture: {"parts": ({LOG: 1, SLOW: 1}, {LOG: 9, SLOW: 1}), "weights": (None, [9, 1])},
    Empirical: {"samples": (TIMES, LOG.times), "weights": (None, [9, 1])},
    from_histogram: {
        "edges": (TIMES, [0.001, 0.1]),
        "counts": ([1, 2], [1, 3]),
        "cumulative": (True, Refused(False, "3 edges")),
    },
    fit: {"samples": (LOG.times, 2 * LOG.times), "family": ("gamma", "pareto")},
    kth_of: {"k": (1, 2), "parts": TWO_PARTS},
    fan_out: {"part": (LOG, SLOW), "n": (2, 3)},
    correlated: {"parts": TWO_PARTS, "correlation": (0.5, [0.5, 0.2])},
    common_shock: {"parts": TWO_PARTS, "probability": (0.1, 0.2), "extra": (LOG, Constant(0.01))},
    timeout: {"part": (LOG, SLOW), "after": TIMES},
    truncated: {"part": (LOG, SLOW), "low": TIMES, "high": (math.inf, 0.005)},
    # A single attempt has no backoff.
    retry: {"part": (LOG, SLOW), "timeout": TIMES, "attempts": (2, 3), "backoff": TIMES},
    hedged: HEDGE | {"after": TIMES},
    hedge_curve: HEDGE | {"delays": (TIMES, None)},
    optimal_hedge: HEDGE | {"budget": (0.5, 0.1)},
}


@pytest.mark.parametrize("model", ARGUMENTS, ids=lambda model: model.__name__)
def test_arguments_count(model):
    values, others = ({name: pair[i] for name, pair in ARGUMENTS[model].items()} for i in (0, 1))
    assert_arguments_count(lambda **arguments: effects(model(**arguments)), values, others)


ENDS = {
    "one attempt": lambda: (retry(LOG + LOG, 0.009, 1), timeout(LOG + LOG, 0.009)),
    "every attempt fails": lambda: (retry(LOG + 0.1, 0.01, 3), Constant(0.03)),
    "no attempt fails": lambda: (retry(LOG + 0.003, 0.013, 3), LOG + 0.003),
    "timeout at the end": lambda: (timeout(Uniform(0, 0.003), 0.003), Uniform(0, 0.003)),
    "immediate hedge": lambda: (hedged(SMOOTH, 0), SMOOTH / 2),
    "late hedge": lambda: (hedged(LOG, 0.01), LOG),
    "no budget": lambda: (optimal_hedge(SLOW, 0), SLOW),
    "no correlation": lambda: (slowest(correlated([LOG] * 3, 0)), fan_out(LOG, 3)),
    "certain shock": lambda: (slowest(common_shock([LOG] * 3, 1, LOG)), fan_out(LOG, 3) + LOG),
    "all shared": lambda: (fastest([shared(LOG)] * 3), LOG),
    "whole range": lambda: (truncated(LOG + 0.003, 0.004, 0.013), LOG + 0.003),
    "one stage": lambda: (Erlang(1, 0.003), Weibull(0.003, 1)),
    "one phase": lambda: (PhaseType([1], [[-500]]), Hyperexponential([0.002])),
}


@pytest.mark.parametrize("name", ENDS)
def test_ends(name):
    assert_same(*map(figures, ENDS[name]()), margin=1e-12)
