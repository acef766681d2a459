"""Fitting distributions to samples, with an emphasis on the goodness of fit in the tail."""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike
lazy import pandas as pd
lazy import scipy
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from .._base.progress import steps
from ..errors import InputError
from .base import DEFAULT_PERCENTILES, Delegating, Latency, Many, same_as
from .data import Empirical
from .families import Exponential, Gamma, Hyperexponential, LogNormal, Mixture, Pareto, Weibull
from .figures import curve_times, tail_plot

_MIN_SAMPLES = 10
_TAIL_SAMPLES = 500  # the slowest samples, which are not condensed
_BODY_BLOCKS = 1500  # the other samples are averaged in this many blocks of equal size

Fitter = Callable[[Floats, Floats], Latency | None]


def _exponential(x: Floats, w: Floats) -> Latency:
    return Exponential(float(w @ x))


def _shifted_exponential(x: Floats, w: Floats) -> Latency:
    return Exponential(float(w @ x) - x[0]) + float(x[0])


def _gamma(x: Floats, w: Floats) -> Latency:
    mean = float(w @ x)
    log_mean_gap = math.log(mean) - float(w @ np.log(x))
    log_shape = scipy.optimize.brentq(lambda u: u - scipy.special.digamma(math.exp(u)) - log_mean_gap, -14.0, 14.0)
    return Gamma(math.exp(log_shape), mean)


def _weibull(x: Floats, w: Floats) -> Latency:
    log_times = np.log(x / x[-1])
    mean_log = float(w @ log_times)

    def slope(shape: float) -> float:
        weighted_powers = w * np.exp(shape * log_times)
        return float(weighted_powers @ log_times / weighted_powers.sum()) - 1 / shape - mean_log

    shape = scipy.optimize.brentq(slope, 1e-3, 1e3)
    return Weibull(float(x[-1] * (w @ np.exp(shape * log_times)) ** (1 / shape)), shape)


def _lognormal(x: Floats, w: Floats) -> Latency:
    log_times = np.log(x)
    mean_log = float(w @ log_times)
    return LogNormal(math.exp(mean_log), math.sqrt(float(w @ (log_times - mean_log) ** 2)))


def _shifted_lognormal(x: Floats, w: Floats) -> Latency | None:
    """Fit a shifted log-normal. The shift puts the p5, p50 and p95 in geometric progression, as in a log-normal."""
    low, middle, high = np.interp([0.05, 0.5, 0.95], np.cumsum(w), x)
    skew = low + high - 2 * middle
    shift = (low * high - middle**2) / skew if skew > 0 else 0.0
    shift = min(shift, x[0] * (1 - 1e-3))
    return _lognormal(x - shift, w) + float(shift) if shift > 0 else None


def _pareto(x: Floats, w: Floats) -> Latency:
    return Pareto(float(x[0]), 1 / float(w @ np.log(x / x[0])))


def _hyperexponential(x: Floats, w: Floats) -> Latency:
    """Fit a mixture of two exponentials."""

    def densities(means: Floats) -> Floats:
        return np.exp(-x[:, None] / means) / means

    def maximise(responsibilities: Floats) -> Floats:
        return np.maximum(responsibilities.T @ x / responsibilities.sum(axis=0), 1e-12 * x[-1])

    means, weights = _expectation_maximisation(w, np.quantile(x, [0.25, 0.95]) + 1e-9 * x[-1], densities, maximise)
    return Hyperexponential(means.tolist(), weights.tolist())


def _pareto_and_exponential(x: Floats, w: Floats) -> Latency | None:
    """Fit a mixture of a Pareto and an exponential, as in Bailis et al. (2012), searching for the Pareto's scale."""

    def fit_with_scale(scale: float) -> tuple[float, Latency]:
        """Return the likelihood and the distribution of the best fit with this scale."""
        log_times = np.log(np.maximum(x, scale) / scale)

        def densities(parameters: Floats) -> Floats:
            shape, mean = parameters
            body = np.where(x >= scale, shape / x * np.exp(-shape * log_times), 0.0)
            return np.column_stack([body, np.exp(-x / mean) / mean])

        def maximise(responsibilities: Floats) -> Floats:
            body, tail = responsibilities.T
            return np.array([body.sum() / max(body @ log_times, 0.02 * body.sum()), tail @ x / tail.sum()])

        parameters, weights = _expectation_maximisation(w, np.array([2.0, float(w @ x)]), densities, maximise)
        mixture = Mixture([Pareto(scale, float(parameters[0])), Exponential(float(parameters[1]))], weights.tolist())
        return float(w @ np.log(np.maximum(densities(parameters) @ weights, 1e-300))), mixture

    low, high = 0, int(np.searchsorted(np.cumsum(w), 0.7))
    best_fit: tuple[float, Latency] | None = None
    while high > low:  # narrow the range around the best scale, which is one of the samples
        indices = np.unique(np.linspace(low, high, 12).astype(np.int64))
        fits = [fit_with_scale(float(x[index])) for index in indices]
        best_index = max(range(len(fits)), key=lambda i: fits[i][0])
        best_fit = fits[best_index]
        low, high = indices[max(best_index - 1, 0)], indices[min(best_index + 1, len(indices) - 1)]
        if high - low <= 2:
            break
    return best_fit[1] if best_fit is not None else None


def _expectation_maximisation(
    w: Floats, parameters: Floats, densities: Callable[[Floats], Floats], maximise: Callable[[Floats], Floats]
) -> tuple[Floats, Floats]:
    """Return the parameters and the weights of a mixture of two distributions, by expectation maximisation."""
    weights = np.array([0.9, 0.1])
    for _ in range(300):
        weighted_densities = weights * densities(parameters)
        responsibilities = (
            w[:, None] * weighted_densities / np.maximum(weighted_densities.sum(axis=1, keepdims=True), 1e-300)
        )
        previous_estimates = np.append(parameters, weights)
        weights = np.maximum(responsibilities.sum(axis=0), 1e-3)
        weights /= weights.sum()
        parameters = maximise(np.maximum(responsibilities, 1e-300))
        if np.allclose(np.append(parameters, weights), previous_estimates, rtol=1e-5, atol=0):
            break
    return parameters, weights


FAMILIES: dict[str, tuple[int, Fitter]] = {
    "exponential": (1, _exponential),
    "gamma": (2, _gamma),
    "hyperexponential": (3, _hyperexponential),
    "lognormal": (2, _lognormal),
    "pareto": (2, _pareto),
    "pareto and exponential": (4, _pareto_and_exponential),
    "shifted exponential": (2, _shifted_exponential),
    "shifted lognormal": (3, _shifted_lognormal),
    "weibull": (2, _weibull),
}
"""The families that `fit` supports, each with its number of parameters."""

_FAMILIES_WITH_ZERO = ("exponential", "hyperexponential")
"""The families that allow a latency of 0."""


def fit(samples: ArrayLike, family: str | Sequence[str] | None = None) -> Fit:
    """Fit a distribution to measured latencies, and report the goodness of fit.

    Parameters
    ----------
    samples : array of float, or Series of durations
        Ten or more latencies, not all the same. Numbers are always read as seconds. A column with a name such as
        ``latency_ms`` causes a warning, so convert it with ``pd.to_timedelta(x, unit="ms")``. If a latency is 0, only
        the exponential and hyperexponential families are tried.
    family : str or sequence of str, optional
        A name in `FAMILIES`, such as ``"lognormal"``, or several to choose from; all by default. The family with the
        lowest Bayesian information criterion (BIC) is chosen.

    Returns
    -------
    Fit
        The fitted latency. `family` is the name of its family, and `law` is the distribution with its parameters.
        `distance` is its Kolmogorov-Smirnov distance from the sample, from 0 to 1. `candidates` compares the families.
        `to_frame()` and `plot()` compare its percentiles with those of the sample and their 95% intervals.

    Raises
    ------
    InputError
        If there are too few samples, they are all the same, or a family is unknown.

    Examples
    --------
    >>> from scalemodel.latency import LogNormal
    >>> found = fit(LogNormal(0.002, 0.8).sample(10_000, seed=1))
    >>> found.family, round(found.law.median, 4), round(found.law.sigma, 2)
    ('lognormal', 0.002, 0.8)
    >>> found.distance < 0.02
    True
    """
    sample = Empirical(samples)
    if _check.is_series(samples) and samples.name == "count":  # of value_counts(), which holds each latency once
        vars(sample)["n"] = round(float(samples.sum()))
    if sample.n < _MIN_SAMPLES:
        raise InputError(f"a fit needs at least {_MIN_SAMPLES} samples (got {sample.n}); use Empirical for fewer")
    if len(sample.times) < 2:
        raise InputError("all samples are the same: use Constant")
    if family is None:
        family_names = [*FAMILIES]
    elif isinstance(family, str):
        family_names = [family]
    else:
        family_names = list(family)
    for name in family_names:
        if name not in FAMILIES:
            hint = _check.nearest(name, FAMILIES) or f"; choose from {', '.join(FAMILIES)}"
            raise InputError(f"unknown distribution family {name!r}{hint}")
    x, w = _condensed_sample(sample)
    candidates = []
    for name in steps(family_names, "Fitting distributions"):
        parameter_count, fit_family = FAMILIES[name]
        distribution = fit_family(x, w) if x[0] > 0 or name in _FAMILIES_WITH_ZERO else None
        if distribution is not None:
            with np.errstate(divide="ignore"):
                log_likelihood = float(sample.weights @ np.log(distribution._pdf(sample.times)))
            bic = math.log(sample.n) * parameter_count - 2 * log_likelihood
            candidates.append(
                Candidate(family=name, law=distribution, bic=bic, distance=_ks_distance(distribution, sample))
            )
    if not candidates:
        raise InputError(
            f"cannot fit {' or '.join(family_names)} to a latency of 0: remove it, or add an offset to all samples"
        )
    return Fit(sample, tuple(sorted(candidates, key=lambda c: (c.bic, c.distance))))


@dataclass(frozen=True)
class Candidate:
    """A family with its best parameters, its BIC and its Kolmogorov-Smirnov distance."""

    family: str
    law: Latency
    bic: float
    distance: float


@dataclass(frozen=True, eq=False)
class Fit(Delegating):
    """A fitted distribution together with its sample, as returned by `fit`.

    Attributes
    ----------
    measured : Empirical
        The sample that was fitted.
    ranking : tuple of Candidate
        The fitted families, lowest Bayesian information criterion first. Each has the attributes `family` (its name),
        `law` (its distribution), `bic` and `distance`. `candidates` shows them as a table.
    """

    measured: Empirical
    ranking: tuple[Candidate, ...]

    _distribution = same_as("law")

    @property
    def law(self) -> Latency:
        """The fitted distribution."""
        return self.ranking[0].law

    @property
    def family(self) -> str:
        """The name of the fitted family."""
        return self.ranking[0].family

    @property
    def distance(self) -> float:
        """The Kolmogorov-Smirnov distance: the largest difference between the fitted and the sample's `cdf`.

        It lies between 0 and 1, and says little about the far tail. Use `to_frame` to check high percentiles.
        """
        return self.ranking[0].distance

    @property
    def description(self) -> str:
        """The distribution in a few words."""
        return f"{self.law.description}, fitted to {self.measured.n} samples"

    @property
    def candidates(self) -> pd.DataFrame:
        """A DataFrame with one row per fitted family, best first.

        The column ``family`` has the name. ``bic_above_best`` is the Bayesian information criterion minus that of the
        best family. ``distance`` is the Kolmogorov-Smirnov distance, from 0 to 1. ``p99.9_over_sample`` is the fitted
        p99.9 divided by the sample's p99.9.
        """
        sample_p999 = self.measured.quantile(0.999)
        return pd.DataFrame(
            {
                "family": c.family,
                "bic_above_best": c.bic - self.ranking[0].bic,
                "distance": c.distance,
                "p99.9_over_sample": c.law.quantile(0.999) / sample_p999,
            }
            for c in self.ranking
        )

    def to_frame(self, percentiles: Sequence[float] = DEFAULT_PERCENTILES) -> pd.DataFrame:
        """Return one row per percentile: the sample value, its 95% interval, the fit, and whether the fit is inside.

        Parameters
        ----------
        percentiles : sequence of float
            The percentiles, each as a fraction from 0 to 1, such as 0.99 for the p99.

        Returns
        -------
        DataFrame
            The column ``percentile`` has a name such as "p99". ``sample_ms`` is the sample's percentile, and
            ``sample_ms_low`` and ``sample_ms_high`` are the ends of its 95% interval. ``fit_ms`` is the fitted
            percentile. ``within`` is True if the interval contains the fitted percentile. The interval needs
            independent samples, and is too narrow for consecutive requests of a busy server. Repeat such a test; see
            `sample_interval`.
        """
        low, high = self.sample_interval(percentiles)
        fitted_quantiles = self.law.quantile(percentiles)
        return pd.DataFrame(
            {
                "percentile": [f"p{100 * p:g}" for p in percentiles],
                "sample_ms": 1e3 * self.measured.quantile(percentiles),
                "sample_ms_low": 1e3 * low,
                "sample_ms_high": 1e3 * high,
                "fit_ms": 1e3 * fitted_quantiles,
                "within": (low <= fitted_quantiles) & (fitted_quantiles <= high),
            }
        )

    def sample_interval(self, p: Many, confidence: float = 0.95) -> tuple[Floats, Floats]:
        """Return confidence intervals in seconds for the quantiles `p` of the sampled distribution.

        The intervals use order statistics, so they are valid for independent samples of any distribution, even with
        infinite variance. If the sample is too small to bound a quantile from above, the bound is infinite.

        Consecutive requests of a busy server are not independent, so their intervals are too narrow. For 20,000
        requests through a simulated M/M/4 queue, the 95% interval held the true p99 in 93% of 200 runs at 50%
        utilisation, in 48% at 70%, and in 14% at 85%. Repeat such a test, and compare the percentiles of the runs.

        Parameters
        ----------
        p : sequence of float
            The quantiles, each from 0 to 1, such as ``[0.5, 0.99]``.
        confidence : float
            The confidence level of each interval, from 0 to 1.

        Returns
        -------
        low, high : array of float
            The ends of the intervals in seconds, with one value per quantile.
        """
        shares = _check.shares(p, "p").ravel()
        tail_probability = (1 - _check.share(confidence, "the confidence")) / 2
        sorted_times = np.repeat(self.measured.times, self.measured.weights.astype(np.int64))
        n = len(sorted_times)
        low_rank = scipy.stats.binom.ppf(tail_probability, n, shares).astype(np.int64) - 1
        high_rank = scipy.stats.binom.ppf(1 - tail_probability, n, shares).astype(np.int64)
        low = np.where(low_rank < 0, 0.0, sorted_times[np.clip(low_rank, 0, n - 1)])
        return low, np.where(high_rank >= n, math.inf, sorted_times[np.clip(high_rank, 0, n - 1)])

    def plot(self, ax: Axes | None = None, label: str | None = None, deepest: float | None = None) -> Axes:
        """Plot the fitted tail and the sample's tail, with the sample's 95% band.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, the plot has a new figure.
        label : str, optional
            The label of the fitted curve in the legend. By default, the name of the family.
        deepest : float, optional
            The smallest tail probability shown. By default, 0.3 divided by the number of samples.
        """
        min_tail = 0.3 / self.measured.n if deepest is None else deepest
        t = curve_times(self.measured, 1 / self.measured.n)
        slower_counts = np.rint(self.measured._tails(t)[1] * self.measured.n)
        low = scipy.special.betaincinv(np.maximum(slower_counts, 1e-9), self.measured.n - slower_counts + 1, 0.025)
        high = scipy.special.betaincinv(slower_counts + 1, np.maximum(self.measured.n - slower_counts, 1e-9), 0.975)
        ax = tail_plot(self.measured, ax, f"sample of {self.measured.n}", min_tail, mark_percentiles=False)
        ax.fill_between(t, np.maximum(low, min_tail), high, alpha=0.2, linewidth=0, step="post")
        return tail_plot(self.law, ax, label or self.family, min_tail)


def _condensed_sample(sample: Empirical) -> tuple[Floats, Floats]:
    """Return increasing times and weights that add up to 1. All but the slowest samples are averaged in blocks."""
    x = sample.times
    w = sample.weights
    if len(x) > _TAIL_SAMPLES + 2 * _BODY_BLOCKS:
        block_ends = np.linspace(1, len(x) - _TAIL_SAMPLES, _BODY_BLOCKS + 1).astype(np.int64)
        block_weights = np.add.reduceat(w[: block_ends[-1]], np.append(0, block_ends[:-1]))
        means = np.add.reduceat((w * x)[: block_ends[-1]], np.append(0, block_ends[:-1])) / block_weights
        x = np.append(means, x[block_ends[-1] :])
        w = np.append(block_weights, w[block_ends[-1] :])
    return x, w / w.sum()


def _ks_distance(distribution: Latency, sample: Empirical) -> float:
    """Return the Kolmogorov-Smirnov distance."""
    below, _ = sample._shares
    fitted_cdf = distribution._tails(sample.times)[0]
    return float(np.maximum(np.abs(fitted_cdf - below[:-1]), np.abs(fitted_cdf - below[1:])).max())
