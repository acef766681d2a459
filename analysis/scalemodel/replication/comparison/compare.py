"""`compare_replicas`: from measured round trips to a table of designs."""

from collections.abc import Iterable, Mapping
from itertools import combinations
from typing import Any

from ..._base import check as _check
from ..._base.mapping import all_keys
from ..._base.progress import steps
from ...errors import InputError
from ...failures import Failures, stated_rates, with_usual_rates
from ...latency.data import LatencyLike
from ...topology import RoundTrips
from ..cassandra import SendTo, hop_within
from .figures import DesignFigures, topology_of
from .inputs import read_levels, read_replicas, read_zones, replica_latency
from .layouts import USUAL_LEVELS, ReplicaDesign, Spread, list_designs
from .ranking import frontier
from .regions import between_regions, read_regions
from .result import ReplicaComparison
from .targets import read_targets
from .wording import Assumptions

MAX_DESIGNS = 2000


def compare_replicas(
    read_latency: LatencyLike | str,
    write_latency: LatencyLike | str | None = None,
    *,
    replicas: int | Mapping[str, int] | Iterable[int | Mapping[str, int]] = (3, 5, 7),
    zones: int | Iterable[int] = 3,
    regions: int | Iterable[int] | Iterable[str] | None = None,
    round_trips: Any = None,
    levels: Any = USUAL_LEVELS,
    failures: Failures | float | str | Mapping[str, Any] | None = None,
    targets: Mapping[str, Any] | None = None,
    send_to: SendTo = "closest",
    with_coordinator: bool = True,
    spread: Spread = "ring",
) -> ReplicaComparison:
    """Compare replication factors, placements and consistency levels by latency, stale reads, downtime and copies.

    It needs only the measured latency of one replica. The defaults describe Cassandra, and ScyllaDB with vnodes. For
    ScyllaDB's tablets, pass ``spread="even"``.

    Write times with their unit, such as ``"80 ms"``. Text is read as in a plan's file. A bare number is seconds. One
    that may be milliseconds, such as a target of 20 or a round trip of 65.3, is refused. As in a plan, a target that is
    a float, such as ``1500 * ms``, is always seconds.

    Parameters
    ----------
    read_latency : Series of durations, mapping, Latency, SciPy distribution or duration
        The whole round trip of a read from one replica in the client's region, such as a read at ``ONE``. Pass samples,
        percentiles such as ``{"p50": "1 ms", "p99": "8 ms"}``, or a distribution. A column of numbers needs its unit in
        its name, such as ``read_ms``, unless it holds seconds with a median below 0.1.
    write_latency : the same kinds, optional
        The same for a write. By default, writes take as long as reads.
    replicas : int, mapping, or sequence of these
        The replication factors, each from 1 to 15. With several regions, each factor is placed in every region (3+3),
        and also shared among the regions (2+1). A mapping such as ``{"us": 3, "eu": 2}`` is exactly one placement.
    zones : int or sequence of int
        The number of zones in each region, or several numbers to compare.
    regions : int, sequence of int, or sequence of str, optional
        The number of regions, several numbers to compare, or the names of the regions to use together. A number takes
        the first regions of `round_trips`. By default, every number up to those that `round_trips` names is compared.
        That is 1 without `round_trips`, and 1 to 3 with a single duration. Each region of a design has clients.
    round_trips : mapping, DataFrame, RoundTrips or duration, optional
        The round trips between regions: ``{("us", "eu"): "80 ms"}``, or one duration for all pairs. A frame is a matrix
        with the regions as its index and columns, such as ``matrix_ms * sm.units.ms``, or has three columns such as
        ``src``, ``dst`` and ``rtt_ms``. A round trip from a region to itself is added between the coordinator and
        the other replicas there. A 0 in a matrix is an empty cell. Known regions of AWS and Google Cloud, such as
        ``"us-east-1"``, have the default round trips of a plan.
    levels : str, int, or sequence of these or of pairs
        The consistency levels, such as ``["ONE", "QUORUM", ("ONE", "ALL"), (2, 2)]``. A name or a number of replicas
        applies to both reads and writes, and a pair in the list is (reads, writes). The default has the usual levels
        from ``LOCAL_ONE`` to ``ALL``. In one region, ``LOCAL_ONE`` becomes ``ONE``, and ``LOCAL_QUORUM`` and
        ``EACH_QUORUM`` become ``QUORUM``. A shared factor omits these three, and any design omits a level for which it
        has too few replicas.
    failures : Failures, mapping, float or str, optional
        The share of the time that each part is down, such as ``{"node": "0.5%", "region": "0.001%"}``. By default,
        nodes are down 0.5% of the time with an overdispersion of 1, zones 0.01%, and regions never. A mapping replaces
        only the rates that it names, and a single value that of the nodes. ``{"zone": 0}`` means never. In a
        `Failures`, only the stated parts fail.
    targets : mapping, optional
        Keys of a plan's ``[targets]``, such as ``{"write_p99": "20 ms", "availability": "99.99%"}``:

        - ``read_p50``, ``read_p90``, ``read_p95``, ``read_p99``, ``read_p999`` and the same for writes. They also apply
          during the tolerated failure.
        - ``availability``: that of the worst-placed key.
        - ``tolerate``: "node", "zone" or "region", or several at once, such as "2 nodes" or ``["zone", "node"]``.
        - ``stale_reads``: the share of reads that may miss a write, such as "1%", if they start ``stale_after``
          (by default "10 ms") after it. Without it, only designs whose quorums overlap pass.
    send_to : {"closest", "all"}
        Whether a read asks only the closest replicas that it needs, or asks all and takes the first responses. The
        stale reads are always those of the closest replicas.
    with_coordinator : bool
        Whether each request passes through one replica, whose pauses no quorum hides. Pass False if the client asks the
        replicas itself.
    spread : {"ring", "even"}
        How a region's replicas are spread over its zones. In Cassandra's ring, some keys have 3, 1 and 1 of five
        replicas in three zones, and so stop with one zone. ``"even"`` gives every key 2, 2 and 1.

    Returns
    -------
    ReplicaComparison
        A notebook shows the answer and the main rows. `title` is the answer in one line, and `best` its row, or None if
        no design meets the targets. `to_frame()` has all designs and figures, ``query("survives_region")`` some of
        them, `plot()` draws the frontier, and ``report(path)`` writes a page. The result is true if it has a best
        design.

    Raises
    ------
    InputError
        If a time lacks its unit, a round trip is missing, or no design has enough replicas for a level.

    See Also
    --------
    scalemodel.availability.replica_counts : For only the downtime of a majority, with replicas spread evenly.
    scalemodel.latency.kth_of : For only the latency, if all replicas are asked and there is no coordinator.
    scalemodel.replication.replication_table : For a Dynamo-style store that asks all replicas, from one-way times.
    scalemodel.replication.Cassandra : For one design with speculative retries, from one-way times.

    Notes
    -----
    Latency and staleness come from `Cassandra`, and downtime from `scalemodel.availability.unavailability`. There is no
    load, failover time, speculative retry or price; a plan's ``compare`` has these.

    The cost of the coordinator depends on the cause of the tail. On a real Cassandra, the median error was a factor of
    1.1. With slow storage, a write at ``ONE`` is the fastest of all replicas, and writes that were predicted from it
    were up to 2.5 times too fast. From one replica's true time they were up to 2 times too slow, and within a factor of
    1.2 with ``with_coordinator=False``.

    Examples
    --------
    >>> replica = {"p50": "1 ms", "p99": "8 ms"}
    >>> designs = compare_replicas(replica, targets={"availability": "99.99%", "tolerate": "zone"})
    >>> print(designs.title)
    Cheapest within the targets: 3 replicas at QUORUM; p99 10 ms for reads and 8.7 ms for writes, down 41 min per year

    To survive a region without stale reads, the replicas need three regions:

    >>> trips = {("east", "west"): "65 ms", ("east", "eu"): "80 ms", ("west", "eu"): "140 ms"}
    >>> best = compare_replicas(replica, replicas=[3, 5], round_trips=trips, targets={"tolerate": "region"}).best
    >>> best.placement, best.writes, round(best.write_p99_ms), round(best.write_p99_region_down_ms)
    ('1+1+1', 'QUORUM', 92, 152)
    """
    reads = replica_latency(read_latency, "read_latency")
    writes = reads if write_latency is None else replica_latency(write_latency, "write_latency")
    _check.one_of(send_to, "send_to", ("closest", "all"))
    _check.one_of(spread, "spread", ("ring", "even"))
    checked_targets = read_targets(targets)
    factors = read_replicas(replicas)
    named_regions = list(all_keys(item for item in factors if isinstance(item, Mapping)))
    places = read_regions(regions, round_trips, named_regions)
    region_sets = places.sets
    trips = places.round_trips
    if not with_coordinator:  # no replica asks another, and the measured latency has the client's trip
        trips = between_regions(trips)
    has_factors = not all(isinstance(item, Mapping) for item in factors)
    region_order = list(dict.fromkeys([*(region_sets[-1] if has_factors else ()), *named_regions]))
    designs = list_designs(factors, region_sets, region_order, read_zones(zones), read_levels(levels), spread)
    if not designs:
        raise InputError(f"no design has enough replicas for the levels {_check.quoted(levels)}: add replicas")
    if len(designs) > MAX_DESIGNS:
        raise InputError(f"at most {MAX_DESIGNS:,} designs can be compared (got {len(designs):,}): give fewer choices")
    layouts = [design.layout for design in designs]
    used_pairs = (pair for layout in layouts for pair in combinations(layout.regions, 2))
    if round_trips is None and any(trips.get(*pair) is None for pair in used_pairs):
        raise InputError('several regions need round_trips, such as "80 ms" or {("us", "eu"): "80 ms"}')
    used_regions = tuple(sorted(all_keys(layout.replicas for layout in layouts), key=region_order.index))
    all_regions = list(dict.fromkeys([*used_regions, *places.listed]))  # `failures` may name them
    most_replicas = max(max(layout.counts) for layout in layouts)
    topologies = {
        count: topology_of(all_regions, count, most_replicas, trips) for count in {layout.zones for layout in layouts}
    }
    failure_model = with_usual_rates(failures)
    figures = {
        count: DesignFigures(
            topology=topology,
            regions=used_regions,
            read_latency=reads,
            write_latency=writes,
            failures=failure_model,
            targets=checked_targets,
            send_to=send_to,
            with_coordinator=with_coordinator,
        )
        for count, topology in topologies.items()
    }
    rows = [figures[design.layout.zones].row(design) for design in steps(designs, "Comparing designs")]
    has_only_numbers = all(isinstance(level, int) for design in designs for level in design.levels)
    for row, is_unbeaten in zip(rows, frontier(rows), strict=True):
        misses = checked_targets.misses(row)
        row |= {"holds": not misses, "misses": ", ".join(misses), "on_frontier": is_unbeaten}
        if not has_only_numbers:  # a column of mixed types cannot be sorted or saved as Parquet
            row |= {"reads": str(row["reads"]), "writes": str(row["writes"])}
    assumptions = Assumptions(
        regions=used_regions,
        failures=failure_model,
        default_rates=set() if isinstance(failures, Failures) else {"node", "zone"} - stated_rates(failures).keys(),
        places=places if has_factors else places._replace(are_counted=False),
        guessed_hop=hop_within(reads, trips) if with_coordinator and _needs_hop(designs, trips) else 0.0,
        send_to=send_to,
        with_coordinator=with_coordinator,
        spread=spread,
        replica_latencies={
            side: (float(latency.quantile(0.5)), float(latency.quantile(0.99)))
            for side, latency in (("read", reads), ("write", writes))
        },
    )
    return ReplicaComparison(tuple(rows), checked_targets, assumptions)


def _needs_hop(designs: Iterable[ReplicaDesign], trips: RoundTrips) -> bool:
    """Return whether some read waits for a second replica in a region that has no stated round trip to itself."""
    return any(
        count > 1 and not trips.between(region, region) and sum(layout.needed(levels.reads, region).values()) > 1
        for _, layout, levels in designs
        for region, count in layout.replicas.items()
    )
