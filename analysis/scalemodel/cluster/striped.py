"""The placement that Kafka's controller gives the partitions of new topics.

The racks take turns to lead, and the followers are in the next racks. Each rack hands out its brokers in turn, to
leaders and followers alike, so some brokers may always get the followers. After as many partitions as there are
brokers, the racks and their brokers are shuffled. Each topic starts with the racks in order, so small topics hand all
leaders of a rack to the next one. See `StripedReplicaPlacer` in https://github.com/apache/kafka.
"""

import math

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Ints
from ..errors import InputError
from ..streams import stream
from .placing import MAX_RANGES, partitioned
from .tables import Shards

MAX_LAYOUTS = 101
"""The random layouts of all topics, of which the most typical one is chosen."""

MAX_PLACED_CELLS = 100_000
"""The partitions of these layouts times the racks. A large layout differs little from the next, so fewer are needed."""

MAX_CELLS_OF_LAYOUT = 2_000_000
"""The same for one layout. Further topics repeat the first ones, which are already spread evenly."""


def check_topics(topics: int, partitions: int) -> None:
    """Refuse more topics than partitions."""
    if topics > partitions:
        raise InputError(
            f"topics must not exceed the {partitions:,} partitions (got {topics:,}): "
            "set partitions to the total of all topics"
        )


@array_cache(maxsize=256)
def striped(
    zones: tuple[tuple[int, ...], ...], replicas: tuple[int, ...], partition_count: int, topic_count: int = 1
) -> Shards:
    """Place equally large topics on the brokers of each region, which are numbered zone by zone.

    Examples
    --------
    >>> int(np.bincount(striped(((3, 3, 3),), (3,), 36).members[:, 0]).max())
    9
    """
    if partition_count > MAX_RANGES:  # fewer topics of the same size
        topic_count = math.ceil(topic_count * MAX_RANGES / partition_count)
        partition_count = MAX_RANGES
    columns = []
    first_broker = 0
    for region, (sizes, copies) in enumerate(zip(zones, replicas, strict=True)):
        if copies:
            rack_sizes = np.array([size for size in sizes if size])
            layouts = _random_layouts(rack_sizes, copies, partition_count, topic_count, region)
            columns.append(first_broker + _typical_layout(layouts, rack_sizes))
        first_broker += sum(sizes)
    return Shards(np.hstack(columns), np.full(partition_count, 1 / partition_count))


@array_cache(maxsize=256)
def reassigned(
    zones: tuple[tuple[int, ...], ...],
    replicas: tuple[int, ...],
    partition_count: int,
    topic_count: int,
    observed_brokers: int | None,
) -> Shards:
    """Place partitions with even leaders on the brokers of each region, which are numbered zone by zone."""
    has_small_topics = partition_count <= topic_count * (observed_brokers or 0)
    shards, zone = partitioned(zones, replicas, partition_count, mixes_zones=True)
    if replicas[0] > 1:
        shards = _with_random_followers(shards, zone[: sum(zones[0])], replicas[0], has_small_topics=has_small_topics)
    rack = zone + np.repeat(np.cumsum([0, *map(len, zones[:-1])]), list(map(sum, zones)))
    broker = rack.argsort(kind="stable").argsort(kind="stable")
    return Shards(broker[shards.members], shards.share)


def _with_random_followers(shards: Shards, zone: Ints, copies: int, *, has_small_topics: bool) -> Shards:
    """Exchange the followers of partitions whose replicas are in the same zones, so that no brokers form fixed groups.

    That changes only the failure of a single broker, which is the median one of several layouts. `zone` has the zone
    of each broker of the leading region, which holds at least two `copies`. The followers of small topics are first
    put in the order of the racks, as Kafka's controller puts them.
    """
    members = shards.members[:, :copies]
    if has_small_topics:
        racks_after_leader = (zone[members[:, 1:]] - zone[members[:, :1]] - 1) % (zone.max() + 1)
        followers = np.take_along_axis(members[:, 1:], racks_after_leader.argsort(axis=1, kind="stable"), axis=1)
        members = np.hstack([members[:, :1], followers])
    member_zones = zone[members]
    zone_order = np.unique(member_zones, axis=0, return_inverse=True)[1].ravel()
    rank = zone_order.argsort(kind="stable").argsort(kind="stable")
    draws = stream(5).random((min(max(MAX_PLACED_CELLS // members.size, 1), MAX_LAYOUTS), len(members)))
    partners = (zone_order + draws).argsort(axis=1, kind="stable")[:, rank]
    layouts = np.where(member_zones == member_zones[:, :1], members, members[partners])
    ranked = sorted(layouts, key=lambda layout: _most_led_without_a_broker(layout[:, 0], layout[:, 1]))
    return Shards(np.hstack([ranked[len(ranked) // 2], shards.members[:, copies:]]), shards.share)


def skips_leaders(brokers: int, racks: int, replicas: int, regions: int = 1) -> bool:
    """Return whether some brokers of a rack lead nothing between two shuffles, if the racks are as equal as possible.

    The racks and the replicas are those of one region.

    Examples
    --------
    >>> [brokers for brokers in range(3, 21, 3) if skips_leaders(brokers, 3, 3)]
    [9, 18]
    """
    rack_sizes = brokers // (regions * racks), math.ceil(brokers / (regions * racks))
    return any(size > 1 and math.gcd(size, min(replicas, racks)) > 1 for size in rack_sizes)


def _random_layouts(rack_sizes: Ints, copies: int, partition_count: int, topic_count: int, region: int) -> Ints:
    """Return the replicas of all topics in several layouts, ``int64[layouts, partitions, copies]``."""
    brokers = int(rack_sizes.sum())
    rounds = math.ceil(partition_count / topic_count / brokers)
    cells_per_topic = rounds * brokers * len(rack_sizes)
    drawn_topics = min(topic_count, max(MAX_CELLS_OF_LAYOUT // cells_per_topic, 1))
    layout_count = min(max(MAX_PLACED_CELLS // (drawn_topics * cells_per_topic), 1), MAX_LAYOUTS)
    topics = _random_topics(rack_sizes, copies, layout_count * drawn_topics, rounds, region)
    index_in_topic, topic = np.divmod(np.arange(partition_count), topic_count)
    return topics.reshape(layout_count, drawn_topics, -1, copies)[:, topic % drawn_topics, index_in_topic]


def _random_topics(rack_sizes: Ints, copies: int, topic_count: int, rounds: int, region: int) -> Ints:
    """Return topics with some rounds of one partition per broker, ``int64[topics, partitions, copies]``."""
    racks = len(rack_sizes)
    brokers = int(rack_sizes.sum())
    shuffle_count = topic_count * rounds
    draws = stream(4, region).random((shuffle_count, racks + brokers))
    rack_order = draws[:, :racks].argsort(axis=1, kind="stable")
    rack_order[::rounds] = (rack_order[::rounds, :1] + np.arange(racks)) % racks  # only the first rack is random
    broker_order = (np.repeat(np.arange(racks), rack_sizes) + draws[:, racks:]).argsort(axis=1, kind="stable")

    partition = np.arange(shuffle_count * brokers)[:, None]
    shuffle = partition // brokers
    visits = np.arange(copies if copies <= racks else racks * (copies - racks + 1))
    visited_rack = rack_order[shuffle, (partition + visits) % racks]
    has_free_broker = visits // racks < rack_sizes[visited_rack]
    used_visits = np.argsort(~has_free_broker, axis=1, kind="stable")[:, :copies]
    rack = np.take_along_axis(visited_rack, used_visits, axis=1)

    is_rack_used = np.zeros((len(partition), racks), np.int64)
    is_rack_used[partition, rack] = 1
    turn = np.cumsum(is_rack_used, axis=0)[partition, rack] + used_visits // racks
    first_broker = np.cumsum(rack_sizes) - rack_sizes
    members = broker_order[shuffle, first_broker[rack] + turn % rack_sizes[rack]]
    return members.reshape(topic_count, -1, copies)


def _typical_layout(layouts: Ints, rack_sizes: Ints) -> Ints:
    """Return the layout nearest to the medians: of the most leaders, replicas, and leaders after a failure."""
    rack_of = np.repeat(np.arange(len(rack_sizes)), rack_sizes)
    leaders = layouts[..., 0]
    successors = layouts[..., min(1, layouts.shape[2] - 1)]

    def most_on_a_broker(brokers: Ints) -> Ints:
        cells = brokers.reshape(len(layouts), -1) + len(rack_of) * np.arange(len(layouts))[:, None]
        return np.bincount(cells.ravel(), minlength=len(layouts) * len(rack_of)).reshape(len(layouts), -1).max(axis=1)

    leaders_without_rack = (np.where(rack_of[leaders] == rack, successors, leaders) for rack in range(len(rack_sizes)))
    most_without_rack = np.max(list(map(most_on_a_broker, leaders_without_rack)), axis=0)
    most_without_broker = list(map(_most_led_without_a_broker, leaders, successors, strict=False))
    figures = np.array([most_without_broker, most_without_rack, most_on_a_broker(layouts), most_on_a_broker(leaders)])
    medians = np.sort(figures, axis=1)[:, [len(layouts) // 2]]
    return layouts[np.lexsort(np.abs(figures - medians))[0]].copy()


def _most_led_without_a_broker(leaders: Ints, successors: Ints) -> int:
    """Return the most partitions that a broker leads after it has taken over those of another."""
    brokers = int(max(leaders.max(), successors.max())) + 1
    pairs, handed_over = np.unique(leaders * brokers + successors, return_counts=True)
    return int((np.bincount(leaders, minlength=brokers)[pairs % brokers] + handed_over).max())
