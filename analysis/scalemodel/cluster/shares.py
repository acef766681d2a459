"""Sizing the key ranges of a cluster, so that each node holds a known share of the keys."""

from dataclasses import replace

import numpy as np

from .._base.arrays import Floats, Ints
from .tables import Shards

FITTING_ROUNDS = 100
"""Rounds of iterative proportional fitting, which reach the one decimal that `nodetool status` prints."""

SETTLED_CHANGE = 1e-5
"""The fitting ends when a round changes no range by more than this, relative to the others."""

MIN_RELATIVE_SHARE = 0.001
"""The smallest share of a node, as a multiple of the mean. A range of size 0 could never grow again."""


def node_shares(members: Ints, shares: Floats, nodes: int = 0) -> Floats:
    """Return the share of the keys of which each node holds a replica, given the members and share of each range."""
    return np.bincount(members.ravel(), np.repeat(shares, members.shape[1]), nodes).astype(np.float64)


def fitted_shares(members: Ints, shares: Floats, ownership: Floats) -> Floats:
    """Scale the ranges until each node holds its share in `ownership`. A node with 0 may hold any share."""
    columns = np.ascontiguousarray(members.T)
    for _ in range(FITTING_ROUNDS):
        held_shares = np.sum([np.bincount(column, shares, len(ownership)) for column in columns], axis=0)
        factors = np.divide(ownership, held_shares, out=np.ones(len(ownership)), where=ownership * held_shares > 0)
        range_factors = factors.take(columns).mean(axis=0)
        shares = shares * range_factors
        shares /= shares.sum()
        if np.ptp(range_factors) < SETTLED_CHANGE:
            break
    return shares


def with_fullest_share(members: Ints, shares: Floats, fullest_share: float) -> Floats:
    """Scale the ranges of whichever node is the fullest, until that node holds a given share of the keys."""
    for _ in range(FITTING_ROUNDS):
        held_shares = node_shares(members, shares)
        if np.isclose(held_shares.max(), [fullest_share, 1.0]).any():
            break
        is_on_node = (members == held_shares.argmax()).any(axis=1)
        shares = shares * np.where(
            is_on_node, fullest_share / held_shares.max(), (1 - fullest_share) / (1 - held_shares.max())
        )
    return shares


def with_even_leaders(shards: Shards, copies: int) -> Shards:
    """Split each range among its first `copies` members, so that all of these nodes lead equally many keys."""
    candidates = shards.members[:, :copies]
    led_shares = np.repeat(shards.share[:, None] / copies, copies, axis=1)
    for _ in range(FITTING_ROUNDS):
        node_totals = np.bincount(candidates.ravel(), led_shares.ravel())[candidates]
        if np.allclose(node_totals, node_totals.max(), rtol=1e-3):
            break
        led_shares /= node_totals
        led_shares *= (shards.share / led_shares.sum(axis=1))[:, None]
    orders = [np.hstack([np.roll(candidates, -slot, axis=1), shards.members[:, copies:]]) for slot in range(copies)]
    return replace(shards, members=np.vstack(orders), share=led_shares.T.ravel())


def resampled(shares: Floats, nodes: int) -> Floats:
    """Return the shares of another number of nodes, as multiples of the mean. The fullest is first, at its ratio.

    Examples
    --------
    >>> resampled(np.array([0.4, 0.6]), 5).round(2).tolist()
    [1.2, 1.1, 1.0, 0.9, 0.8]
    """
    excess = min(shares.max() / shares.mean(), nodes) - 1
    if excess < 1e-9:
        return np.ones(nodes)
    ranked_shares = np.interp(np.linspace(0, 1, nodes), np.linspace(0, 1, len(shares)), np.sort(shares)[::-1])
    deviations = ranked_shares - ranked_shares.mean()
    ratios: Floats = np.maximum(1 + excess * deviations / deviations[0], MIN_RELATIVE_SHARE)
    ratios[1:] *= max(nodes - ratios[0], MIN_RELATIVE_SHARE) / ratios[1:].sum()
    return ratios
