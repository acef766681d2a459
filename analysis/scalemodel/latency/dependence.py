"""Dependent latencies: a shared part, a common shock or a common factor.

Given the value of the shared variable, the parts are independent. The variable is therefore integrated out, piecewise
between the knots of the parts.
"""

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property

import numpy as np
lazy import scipy

from .._base import check as _check
from .._base.arrays import Floats
from .._base.labels import in_order_of
from ..errors import InputError
from ._kernels.panels import GAUSS, GAUSS_WEIGHTS
from .base import Delegating, Latency, Values, Variable, same_as, stacked, with_coarse_part
from .data import LatencyLike, latencies
from .families import Constant, Mixture

_MAX_BLOCK_SIZE = 2**21  # numbers in a block of an integration


@dataclass(frozen=True, eq=False)
class Shared(Variable, Delegating):
    """A latency that has the same value wherever it occurs in an expression, as returned by `shared`.

    Attributes
    ----------
    part : Latency
        The distribution of the shared value.
    """

    part: Latency

    _distribution = same_as("part")
    _rows = None
    _coarse = Latency._coarse  # a copy would be another variable

    @property
    def description(self) -> str:
        """The distribution in a few words."""
        return f"shared {self.part.description}"

    def _conditional_tails(self, t: Floats, values: Values, left: bool = False) -> tuple[Floats, Floats]:
        if self not in values:
            return self._tails(t, left)
        responded = (values[self] < t if left else values[self] <= t).astype(np.float64)
        return responded, 1.0 - responded

    def _values(self, breaks: Floats) -> tuple[Floats, Floats]:
        return self.part._table._quadrature(breaks)

    def _feature_times(self, values: Values) -> Floats:
        return values[self][None] if self in values else self.part._feature_times(values)

    def _breaks(self, variable: Variable, t: Floats, values: Values) -> Floats:
        return t[None]

    @cached_property
    def _variables(self) -> frozenset[Variable]:
        return frozenset([self])


class Factor(Variable):
    """The standard normal factor of a one-factor copula."""

    def __init__(self, max_correlation: float) -> None:
        width = min(1.0, 2 * math.sqrt(1 - max_correlation) / math.sqrt(max_correlation)) if max_correlation else 1.0
        edges = np.linspace(-_MAX_FACTOR, _MAX_FACTOR, math.ceil(2 * _MAX_FACTOR / width) + 1)
        half_widths = np.diff(edges)[:, None] / 2
        self._nodes = (edges[:-1, None] + half_widths * (1 + GAUSS)).ravel()
        self._weights = (half_widths * GAUSS_WEIGHTS).ravel() * np.exp(-0.5 * self._nodes**2) / math.sqrt(2 * math.pi)

    def _values(self, breaks: Floats) -> tuple[Floats, Floats]:
        shape = (len(self._nodes), breaks.shape[1])
        return np.broadcast_to(self._nodes[:, None], shape), np.broadcast_to(self._weights[:, None], shape)


_MAX_FACTOR = 10.0  # the normal factor exceeds this magnitude with probability 1.5e-23


@dataclass(frozen=True, eq=False)
class Correlated(Delegating):
    """A latency whose quantile depends on a common factor, as returned by `correlated`.

    Attributes
    ----------
    part : Latency
        The distribution of this latency on its own, which the correlation does not change.
    correlation : float
        The share of the variance of its normal score that comes from the factor, from 0 to below 1.
    factor : object
        Identifies the common factor. The latencies from one call of `correlated` have the same factor.
    """

    part: Latency
    correlation: float
    factor: Factor

    _distribution = same_as("part")
    _rows = None
    _coarse = property(with_coarse_part)

    @property
    def description(self) -> str:
        """The distribution in a few words."""
        return f"correlated {self.part.description}"

    def _conditional_tails(self, t: Floats, values: Values, left: bool = False) -> tuple[Floats, Floats]:
        if self.factor not in values:
            return self.part._tails(t, left)
        times, positions = np.unique(t, return_inverse=True)  # each time recurs for every value of the factor
        below, above = self.part._tails(times, left)
        normal_score = np.where(above < 0.5, -scipy.special.ndtri(above), scipy.special.ndtri(below))[positions]
        z = (normal_score - math.sqrt(self.correlation) * values[self.factor]) / math.sqrt(1 - self.correlation)
        return scipy.special.ndtr(z), scipy.special.ndtr(-z)

    def _feature_times(self, values: Values) -> Floats:
        if self.factor not in values:
            return self.part._feature_times(values)
        own_scores = np.array([-8, -4, -2, -1, 0, 1, 2, 4, 8.0])[:, None]
        z = math.sqrt(self.correlation) * values[self.factor] + math.sqrt(1 - self.correlation) * own_scores
        p = scipy.special.ndtr(z).ravel()
        q = scipy.special.ndtr(-z).ravel()
        quantiles = self.part._table._quantile(p, q).reshape(z.shape)
        return stacked([quantiles, self.part._knots[:, None]])

    def _breaks(self, variable: Variable, t: Floats, values: Values) -> Floats:
        return np.empty((0, len(t)))

    @cached_property
    def _variables(self) -> frozenset[Variable]:
        return frozenset([self.factor])


def shared(part: LatencyLike) -> Shared:
    """Return a latency that has the same value wherever it occurs in an expression.

    Parameters
    ----------
    part : Latency, Series of durations or SciPy distribution
        The distribution of the shared value, such as the delay of a switch. It must not come from `shared`,
        `common_shock` or `correlated`.

    Returns
    -------
    Shared
        A latency with the distribution of `part`. Use this one object in every part that shares the delay. The results
        of two calls are independent of each other.

    Examples
    --------
    Two replicas behind one switch are slow at the same time, so the second one helps less:

    >>> from scalemodel.latency import Exponential, fastest
    >>> disk, network = Exponential(0.001), Exponential(0.001)
    >>> switch = shared(network)
    >>> apart = fastest([network + disk, network + disk])
    >>> together = fastest([switch + disk, switch + disk])
    >>> round(1e3 * apart.quantile(0.99), 3), round(1e3 * together.quantile(0.99), 3)
    (3.89, 5.296)
    """
    (part,) = latencies([part], "shared")
    if part._variables:
        raise InputError("shared latencies cannot be nested: add them instead, as in a + b + own")
    return Shared(part)


def common_shock(parts: Iterable[LatencyLike], probability: float, extra: LatencyLike) -> list[Latency]:
    """Return the parts with an occasional extra delay that affects all of them at once.

    Parameters
    ----------
    parts : DataFrame, or sequence of Latency, Series of durations or SciPy distributions
        The latencies without the shock. A DataFrame has a part in each column.
    probability : float
        The fraction of requests that meet the shock, from 0 to 1.
    extra : Latency, Series of durations or SciPy distribution
        The delay that the shock adds. One draw is added to every part. For a fixed delay, pass a `Constant`.

    Returns
    -------
    list of Latency
        One latency per part, in the same order. Combine them with `kth_of`, `fastest`, `slowest` or `hedged`.

    Examples
    --------
    One request in a hundred finds the zone stalled for 50 ms. Three replicas in that zone do not improve the p99.9:

    >>> from scalemodel.latency import Constant, Exponential, fastest
    >>> zone = common_shock([Exponential(0.001)] * 3, 0.01, Constant(0.050))
    >>> round(fastest(zone).quantile(0.999), 4)
    0.0508

    References
    ----------
    Marshall and Olkin, "A multivariate exponential distribution", JASA 62 (1967): the idea of a common shock.
    """
    checked_parts = latencies(parts, "common_shock")
    (extra,) = latencies([extra], "common_shock")
    p = _check.share(probability, "the probability of the shock")
    shock = shared(Mixture([Constant(0.0), extra], weights=[1 - p, p]))
    return [part + shock for part in checked_parts]


def correlated(parts: Iterable[LatencyLike], correlation: float | Sequence[float]) -> list[Latency]:
    """Return the parts tied to one common factor: a Gaussian copula.

    Each part keeps its own distribution. Its normal score is ``sqrt(r) * factor + sqrt(1 - r) * own``, so two parts
    have the correlation ``sqrt(r1 * r2)`` of their normal scores.

    Parameters
    ----------
    parts : DataFrame, or sequence of Latency, Series of durations or SciPy distributions
        The latency of each part on its own. A DataFrame has a part in each column. A part must not come from `shared`,
        `common_shock` or `correlated`.
    correlation : float or sequence of float
        From 0 (independent) to below 1; one value for all parts, or one per part.

    Returns
    -------
    list of Latency
        One `Correlated` per part, in the same order. Combine them with `kth_of`, `fastest`, `slowest` or `hedged`.

    Examples
    --------
    >>> from scalemodel.latency import Exponential, slowest
    >>> leaves = [Exponential(0.001)] * 100
    >>> [round(1e3 * slowest(correlated(leaves, r)).quantile(0.5), 3) for r in (0, 0.3, 0.6)]
    [4.975, 3.992, 2.869]

    References
    ----------
    Li, "On default correlation: a copula function approach", Journal of Fixed Income 9 (2000): one factor.
    """
    checked_parts = latencies(parts, "correlated")
    correlation = in_order_of(parts, correlation, "correlation")
    correlations = (
        [correlation] * len(checked_parts) if isinstance(correlation, int | float | np.number) else list(correlation)
    )
    if len(correlations) != len(checked_parts):
        raise InputError(
            f"give one correlation for all {len(checked_parts)} parts, or one per part (got {len(correlations)})"
        )
    for r in correlations:
        if not 0 <= _check.number(r, "the correlation", -math.inf) < 1:
            raise InputError(f"the correlation must be at least 0 and below 1 (got {_check.quoted(r)})")
    for part in checked_parts:
        if part._variables:
            raise InputError(
                "a correlated part must not contain a shared latency: correlate first, then add the shared part"
            )
    factor = Factor(max(correlations))
    return [Correlated(part, float(r), factor) for part, r in zip(checked_parts, correlations, strict=True)]


def warn_if_dependent(parts: Iterable[Latency], assumption: str) -> None:
    """Warn that a model drops the dependence between its parts, if they have any."""
    variables = [variable for part in parts for variable in part._variables]
    if len(set(variables)) < len(variables):
        _check.warn(f"the dependence from correlated, shared or common_shock is ignored: {assumption}")


def response_count_probabilities(
    counted_parts: Sequence[tuple[Latency, int]], t: Floats, values: Values, left: bool = False
) -> Floats:
    """Return the probabilities that 0, 1, ..., n of the parts have responded by `t`, ``float64[n + 1, m]``.

    Independent groups of parts are counted separately, and their counts are convolved.
    """
    count_probabilities = np.ones((1, len(t)))
    for group in _connected_groups(counted_parts, values):
        variable = _most_shared_variable(group, values)
        if variable is not None:
            count_probabilities = convolved(
                count_probabilities, _counts_averaged_over(group, variable, t, values, left)
            )
            continue
        for part, count in group:
            below, above = part._conditional_tails(t, values, left)
            for _ in range(count):
                count_probabilities = convolved(count_probabilities, np.stack([above, below]))
    return count_probabilities


def expected_tails(
    distribution: Latency, variable: Variable, t: Floats, values: Values, left: bool
) -> tuple[Floats, Floats]:
    """Return P(T <= t) and P(T > t), averaged over a shared random variable."""
    above, below = _counts_averaged_over([(distribution, 1)], variable, t, values, left)
    return below, above


def tails_of_sum_given(
    independent: Latency, dependent: Latency, t: Floats, values: Values, left: bool
) -> tuple[Floats, Floats]:
    """Return the tails of ``independent + dependent``, where only `dependent` depends on the values."""
    feature_times = dependent._feature_times(values)
    x, w = independent._table._quadrature(t - np.broadcast_to(feature_times, (len(feature_times), len(t))))
    k = len(x)
    tiled_values = {v: np.tile(value, k) for v, value in values.items()}
    below, above = dependent._conditional_tails((t - x).ravel(), tiled_values, left)
    return (below.reshape(x.shape) * w).sum(axis=0), (above.reshape(x.shape) * w).sum(axis=0)


def _counts_averaged_over(
    group: Sequence[tuple[Latency, int]], variable: Variable, t: Floats, values: Values, left: bool
) -> Floats:
    """Return the distribution of the response count, averaged over the values of the variable."""
    breaks = stacked(part._breaks(variable, t, values) for part, _ in group if variable in part._variables)
    probabilities = np.empty((1 + sum(count for _, count in group), len(t)))
    block_count = 12 * (len(breaks) + 64) * probabilities.size // _MAX_BLOCK_SIZE + 1
    for block in np.array_split(np.arange(len(t)), block_count):
        x, w = variable._values(np.broadcast_to(breaks, (len(breaks), len(t)))[:, block])
        tiled_values = {v: np.tile(value[block], len(x)) for v, value in values.items()}
        tiled_values[variable] = np.ascontiguousarray(x).ravel()
        conditional_probabilities = response_count_probabilities(group, np.tile(t[block], len(x)), tiled_values, left)
        probabilities[:, block] = np.einsum(
            "nkm,km->nm", conditional_probabilities.reshape(len(probabilities), *x.shape), w
        )
    return probabilities


def convolved(a: Floats, b: Floats) -> Floats:
    """Return the distribution of the sum of two counts, each ``float64[counts, cases]``."""
    probabilities = np.zeros((len(a) + len(b) - 1, a.shape[1]))
    shorter, longer = (a, b) if len(a) < len(b) else (b, a)
    for i, row in enumerate(shorter):
        probabilities[i : i + len(longer)] += row * longer
    return probabilities


def _most_shared_variable(group: Sequence[tuple[Latency, int]], values: Values) -> Variable | None:
    """Return the variable that the most responses depend on, if any is shared by two."""
    response_counts: dict[Variable, int] = {}
    for part, count in group:
        for variable in part._variables - values.keys():
            response_counts[variable] = response_counts.get(variable, 0) + count
    best_variable = max(response_counts, key=lambda v: response_counts[v], default=None)
    return best_variable if best_variable is not None and response_counts[best_variable] > 1 else None


def _connected_groups(counted_parts: Sequence[tuple[Latency, int]], values: Values) -> list[list[tuple[Latency, int]]]:
    """Group the parts that are connected by shared variables whose values are not given."""
    groups: list[tuple[set[Variable], list[tuple[Latency, int]]]] = []
    for counted_part in counted_parts:
        unknown_variables = set(counted_part[0]._variables - values.keys())
        members = [counted_part]
        unrelated_groups = []
        for group_variables, group_members in groups:
            if group_variables & unknown_variables:
                unknown_variables |= group_variables
                members = group_members + members
            else:
                unrelated_groups.append((group_variables, group_members))
        groups = [*unrelated_groups, (unknown_variables, members)]
    return [members for _, members in groups]
