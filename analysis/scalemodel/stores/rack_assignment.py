"""The share of a log's partitions that a broker holds, where the replicas are spread over regions and zones.

A partition spans as many racks as it can, and "racks with fewer brokers will get more replicas":
https://kafka.apache.org/documentation/#basic_ops_racks
"""

import math
from functools import lru_cache

import numpy as np

from .._base.arrays import Bools, Ints
from ..cluster.placing import ranges
from ..cluster.striped import striped


@lru_cache(maxsize=1024)
def replica_shares(brokers: int, replicas: int, levels: tuple[int, ...]) -> tuple[float, float]:
    """Return the lowest and the highest share of the partitions of which a broker holds a replica.

    Parameters
    ----------
    brokers, replicas : int
    levels : tuple of int
        The number of regions, and of the zones in each. Their sizes differ by one broker at most.

    Examples
    --------
    >>> replica_shares(6, 3, (1, 3)), replica_shares(4, 3, (1, 3))
    ((0.5, 0.5), (0.5, 1.0))
    """
    if not levels or replicas == 1:
        return replicas / brokers, replicas / brokers
    racks = min(levels[0], brokers)
    small_size, large_racks = divmod(brokers, racks)
    if replicas % racks == 0:
        lowest_share, _ = replica_shares(math.ceil(brokers / racks), replicas // racks, levels[1:])
        _, highest_share = replica_shares(small_size, replicas // racks, levels[1:])
        return lowest_share, highest_share
    if not large_racks:
        return replica_shares(brokers, replicas, ())
    return _placed_shares((small_size + 1,) * large_racks + (small_size,) * (racks - large_racks), replicas)


@lru_cache(maxsize=1024)
def striped_shares(
    brokers: int, replicas: int, racks: int, partitions: int, lost: tuple[str, ...], topics: int = 1
) -> tuple[float, float]:
    """Return the highest share of new Kafka topics that a broker holds, and that one leads after some failures.

    Each lost node or zone is the one that leaves the most partitions to one leader.

    Examples
    --------
    >>> striped_shares(6, 3, 3, 36, ()), striped_shares(9, 3, 3, 36, ())[1]
    ((0.5, 0.16666666666666666), 0.25)
    """
    rack_of = np.sort(np.arange(brokers) % racks)
    members = striped((tuple(np.bincount(rack_of).tolist()),), (replicas,), partitions, topics).members
    is_up = np.ones(members.shape, bool)
    for level in lost:
        domain_of_member = members if level == "node" else rack_of[members]
        leaders = _leaders(members, is_up)
        successors = _leaders(members, is_up & (members != leaders[:, None]))
        if level == "node":
            pairs, handed_over = np.unique(leaders * brokers + successors, return_counts=True)
            led_after = np.bincount(leaders, minlength=brokers)[pairs % brokers] + handed_over
            domain = pairs[np.where(pairs // brokers == pairs % brokers, 0, led_after).argmax()] // brokers
        else:
            most_led = [
                np.bincount(_leaders(members, is_up & (domain_of_member != rack))).max() for rack in range(racks)
            ]
            domain = np.argmax(most_led)
        is_up &= domain_of_member != domain
    most_held = np.bincount(members.ravel()).max()
    return float(most_held / len(members)), float(np.bincount(_leaders(members, is_up)).max() / len(members))


def _leaders(members: Ints, is_up: Bools) -> Ints:
    """Return the first replica of each partition that is up."""
    return members[np.arange(len(members)), is_up.argmax(axis=1)]


def _placed_shares(rack_sizes: tuple[int, ...], replicas: int) -> tuple[float, float]:
    """Return the shares in the placement of a cluster, which chooses the racks that get one more replica."""
    members = ranges((rack_sizes,), (replicas,), "even", math.inf, False).members
    rack_of = np.repeat(np.arange(len(rack_sizes)), rack_sizes)
    shares = np.bincount(rack_of[members].ravel(), minlength=len(rack_sizes)) / rack_sizes / len(members)
    return float(shares.min()), float(shares.max())
