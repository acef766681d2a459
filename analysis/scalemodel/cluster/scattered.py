"""Replica sets as a store's balancer leaves them: the nodes are equally full, but form no fixed groups."""

import math

import numpy as np

from .._base.arrays import Ints
from ..streams import stream
from .placing import MAX_RANGES
from .tables import Nodes, Shards

MAX_PARTITIONS_PER_SET = 10
"""With this many partitions for each possible replica set, nearly all sets occur, and no more are drawn."""


def scattered(shards: Shards, nodes: Nodes, partitions: int, *, apart: bool) -> Shards:
    """Draw a placement from one that was dealt in turn, by shuffling the nodes for each round of the deal.

    If replicas are kept `apart`, nodes change places within their zone, and whole zones with others of their size.
    """
    possible_sets = math.comb(len(nodes), shards.members.shape[1])
    rows = np.arange(max(min(partitions, MAX_PARTITIONS_PER_SET * possible_sets, MAX_RANGES), len(shards)))
    members = shards.members[rows % len(shards)]
    shares = shards.share[rows % len(shards)]
    round_of_row = rows // math.ceil(len(nodes) / members.shape[1])
    places = _shuffles(nodes.zone if apart else nodes.region, nodes.region, int(round_of_row[-1]) + 1)
    return Shards(places[round_of_row[:, None], members], shares / shares.sum())


def _shuffles(zone: Ints, region: Ints, count: int) -> Ints:
    """Return permutations of the nodes that keep each zone together and in its region, ``int64[count, nodes]``."""
    generator = stream(6)
    zone_size = np.bincount(zone)[zone]
    zone_draws = generator.random((count, zone.max() + 1))[:, zone]
    shuffled = np.lexsort(np.broadcast_arrays(generator.random(zone_draws.shape), zone_draws, zone_size, region))
    return shuffled[:, np.lexsort((zone, zone_size, region)).argsort()]
