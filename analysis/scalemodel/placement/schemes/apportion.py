"""The number of replicas on each node: fair shares, limited by failure domains and rounded to integers."""

from bisect import bisect_left

import numpy as np

from ..._base.arrays import Bools, Floats, Ints

_TOLERANCE = 1e-11  # relative tolerance within which a target counts as an integer


def water_fill(weights: Floats, domains: Ints, rows: int, copies: int) -> Floats:
    """Return how many of ``rows * copies`` parts each node should hold, ``float64[nodes]``, not rounded.

    Parts are assigned by weight, but no domain takes more than one part of each row. A domain whose weight exceeds that
    limit holds `rows` parts, divided by weight among its nodes. The other domains share the rest by weight (water
    filling). Within these limits, the result minimises the largest ratio of parts to weight and maximises the smallest.

    References
    ----------
    Fujishige, "Lexicographically optimal base of a polymatroid with respect to a weight vector", 1980.
    """
    is_capped = np.zeros(domains.max() + 1, bool)
    domain_weights = np.bincount(domains, weights)
    while True:
        level = rows * (copies - is_capped.sum()) / max(domain_weights[~is_capped].sum(), np.finfo(float).tiny)
        exceeds_cap = ~is_capped & (domain_weights * level > rows * (1 + _TOLERANCE))
        if not exceeds_cap.any():
            break
        is_capped |= exceeds_cap
    parts = np.where(is_capped, rows, domain_weights * level)
    return parts[domains] * weights / domain_weights[domains]


def apportion(targets: Floats, domains: Ints, current_counts: Ints) -> Ints:
    """Round each target up or down to ``int64[nodes]``, preserving the sum, which must be an integer.

    The total of each domain is also its target rounded up or down. Among these roundings, the result minimises the
    largest relative deviation from a target. Ties go to the rounding that moves the fewest parts from
    `current_counts`, and then to the one that rounds up the largest fractions.
    """
    low, high = _floor(targets), _ceil(targets)
    domain_targets = np.bincount(domains, targets).astype(np.float64)
    domain_floors = np.bincount(domains, low).astype(np.int64)
    # Bounds on the number of nodes that each domain rounds up.
    min_round_ups = _floor(domain_targets) - domain_floors
    max_round_ups = _ceil(domain_targets) - domain_floors
    total_round_ups = round(targets.sum()) - int(low.sum())
    with np.errstate(divide="ignore", invalid="ignore"):
        error_up = high / targets - 1
        error_down = 1 - low / targets

    def rounding_options(max_error: float) -> tuple[Bools, Bools, Ints, Ints]:
        """Return the nodes that must and may be rounded up, and the minimum and maximum number per domain."""
        must_round_up = (high > low) & (error_down > max_error)
        may_round_up = (high > low) & (error_up <= max_error)
        must_counts, may_counts = (
            np.bincount(domains, mask, len(domain_floors)).astype(np.int64) for mask in (must_round_up, may_round_up)
        )
        return (
            must_round_up,
            may_round_up,
            np.maximum(min_round_ups, must_counts),
            np.minimum(max_round_ups, may_counts),
        )

    def is_feasible(max_error: float) -> bool:
        must_round_up, may_round_up, min_per_domain, max_per_domain = rounding_options(max_error)
        return bool(
            (must_round_up <= may_round_up).all()
            and (min_per_domain <= max_per_domain).all()
            and min_per_domain.sum() <= total_round_ups <= max_per_domain.sum()
        )

    error_limits = np.unique(np.concatenate([[0.0], error_up[high > low], error_down[high > low]]))
    # The last limit is always feasible, because it allows every rounding.
    must_round_up, may_round_up, min_per_domain, max_per_domain = rounding_options(
        error_limits[bisect_left(error_limits[:-1], True, key=is_feasible)]
    )
    # Within each domain: nodes that must round up, then nodes that already hold that many, then by fraction.
    order = np.lexsort((low - targets, current_counts < high, ~must_round_up))
    order = order[may_round_up[order]]
    rank = _rank_within(domains[order])
    is_required = rank < min_per_domain[domains[order]]
    is_optional = ~is_required & (rank < max_per_domain[domains[order]])
    counts = low.copy()
    counts[order[is_required]] += 1
    counts[order[is_optional][: total_round_ups - is_required.sum()]] += 1
    return counts


def _floor(x: Floats) -> Ints:
    return np.floor(x * (1 + _TOLERANCE)).astype(np.int64)


def _ceil(x: Floats) -> Ints:
    return np.ceil(x * (1 - _TOLERANCE)).astype(np.int64)


def _rank_within(groups: Ints) -> Ints:
    """Return, for each entry, the number of earlier entries in the same group."""
    order = np.argsort(groups, kind="stable")
    group_starts = np.searchsorted(groups[order], groups[order])
    rank = np.empty(len(groups), np.int64)
    rank[order] = np.arange(len(groups)) - group_starts
    return rank
