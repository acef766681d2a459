"""Monte Carlo simulation of the WARS model: writes, each followed by a read, counted in histograms.

Samples of the same setting are simulated side by side, in lanes. The loops over the lanes have no branches, so they
are vectorised. Each sample has its own counter for random bits, so its result does not depend on its lane.
"""

import numpy as np

from scalemodel._base.jit import bare, in_loop, kernel
from scalemodel.latency._kernels.draws import LOWEST, STEP, bin_of, mixed, quantile

BY_TIME, SHUFFLED, AS_GIVEN = range(3)

LANES = 256

RESOLUTION = 2.0**LOWEST
"""Waits within this many seconds are the same, as those of the lowest bin are the same as none."""

_COMMIT, _ANSWER, _GAP = range(3)
"""The rows of `times`: when a write is acknowledged, when a read is answered, and how much earlier the read arrives."""

_JITTER_BITS = np.uint64(2**16 - 1)
_JITTER_STEP = 2.0**-48  # above the rounding of a response time; all steps together are far below its accuracy


@kernel
def simulate(
    start,
    samples,
    cells,
    legs,
    sizes,
    cumulative,
    orders,
    group_starts,
    can_tie,
    mode,
    by_all,
    rs,
    ws,
    waits,
    first_waits,
    reads,
    writes,
    stale,
    at_waits,
):
    """Add `samples` writes and reads to the histograms ``reads[r]``, ``writes[w]`` and ``stale[pair]``.

    ``legs[setting, i]`` holds the tables of replica i: write, acknowledgement, read, response, and its handoff or -1.
    ``sizes[setting]`` replicas are up. If `mode` is AS_GIVEN, replicas are contacted in the order ``orders[setting]``.
    Place j is then shuffled with those from ``group_starts[setting, j]`` on. If ``can_tie[setting, i]``, a jitter puts
    the response of replica i in random order with others at the same time.

    ``stale[j]`` counts how long after the commit a read must start to see it, with ``rs[j]`` responses and ``ws[j]``
    acknowledgements. With `by_all`, every response must include the write. A time among the increasing `waits`, which
    end with infinity, is counted in ``at_waits[j]`` instead. ``first_waits[bin]`` is the first that a bin can hold.
    """
    draw_counts = np.zeros(len(sizes), np.uint64)
    for setting in range(len(sizes)):
        for j in range(sizes[setting]):
            has_handoff = legs[setting, j, 4] >= 0
            draw_counts[setting] += np.uint64(4 + has_handoff + _is_shuffled(mode, group_starts[setting, j], j))
    counters = np.empty((len(sizes), LANES), np.uint64)
    lane_counts = np.zeros(len(sizes), np.int64)
    times = np.empty((3, legs.shape[1], LANES))
    drawn = np.empty((4, LANES))
    bits = np.empty(LANES, np.uint64)
    counter = start
    for sample in range(samples + len(sizes)):
        if sample < samples:
            setting = 0
            if len(sizes) > 1:
                counter += STEP
                u = np.float64(mixed(counter) >> np.uint64(11)) * 2.0**-53
                while u >= cumulative[setting] and setting < len(sizes) - 1:
                    setting += 1
            counters[setting, lane_counts[setting]] = counter
            lane_counts[setting] += 1
            counter += draw_counts[setting] * STEP
            if lane_counts[setting] < LANES:
                continue
        else:  # the lanes that are left in each setting
            setting = sample - samples
        lanes = counters[setting, : lane_counts[setting]]
        lane_counts[setting] = 0
        for j in range(sizes[setting]):
            i = orders[setting, j] if mode == AS_GIVEN else j
            _draw_replica(cells, legs[setting, i], can_tie[setting, i], lanes, bits, drawn, times, j)
            _put_in_order(mode, group_starts[setting, j], lanes, times, j)
        _count_latencies(sizes[setting], len(lanes), by_all, times, bits, reads, writes)
        for j in range(len(rs)):
            gaps = times[_GAP, rs[j] - 1]
            commits = times[_COMMIT, ws[j] - 1]
            _count_waits(gaps, commits, len(lanes), waits, first_waits, bits, stale[j], at_waits[j])


@bare
def _is_shuffled(mode, group_start, place):
    """Return whether a place in the order of a read is exchanged with a random one of its group."""
    return mode == SHUFFLED or (mode == AS_GIVEN and group_start < place)


@bare
def _draw(cells, table, counters, bits, samples):
    """Draw the next sample of each lane from a table, and keep its random bits."""
    for lane in range(len(counters)):
        counters[lane] += STEP
        bits[lane] = mixed(counters[lane])
    for lane in range(len(counters)):
        samples[lane] = quantile(cells, table, bits[lane])


@bare
def _draw_replica(cells, tables, can_tie, counters, bits, drawn, times, place):
    """Put the times of one more replica at a place of `times`."""
    for leg in range(4):
        _draw(cells, tables[leg], counters, bits, drawn[leg])
    write, ack, read, response = drawn[0], drawn[1], drawn[2], drawn[3]
    commit, answer, gap = times[_COMMIT, place], times[_ANSWER, place], times[_GAP, place]
    for lane in range(len(counters)):
        commit[lane] = write[lane] + ack[lane]
        answer[lane] = read[lane] + response[lane]
    if can_tie:  # the lowest bits have almost no effect on the draw of the response
        for lane in range(len(counters)):
            answer[lane] += (answer[lane] + RESOLUTION) * _JITTER_STEP * (np.int64(bits[lane] & _JITTER_BITS) + 1)
    if tables[4] >= 0:
        _draw(cells, tables[4], counters, bits, write)
    for lane in range(len(counters)):
        gap[lane] = write[lane] - read[lane]


@bare
def _put_in_order(mode, group_start, counters, times, place):
    """Sort the replica at a place into those before it: its commit by time, and its response by the `mode`."""
    commit, answer, gap = times[_COMMIT, place], times[_ANSWER, place], times[_GAP, place]
    for other in range(place):
        other_commit, other_answer, other_gap = times[_COMMIT, other], times[_ANSWER, other], times[_GAP, other]
        for lane in range(len(counters)):
            _swap_if(commit[lane] < other_commit[lane], commit, other_commit, lane)
        if mode == BY_TIME:
            for lane in range(len(counters)):
                is_earlier = answer[lane] < other_answer[lane]
                _swap_if(is_earlier, answer, other_answer, lane)
                _swap_if(is_earlier, gap, other_gap, lane)
    if _is_shuffled(mode, group_start, place):
        group_size = np.uint64(place + 1 - group_start)
        for lane in range(len(counters)):
            counters[lane] += STEP
            other = group_start + np.int64((mixed(counters[lane]) >> np.uint64(32)) * group_size >> np.uint64(32))
            answer[lane], times[_ANSWER, other, lane] = times[_ANSWER, other, lane], answer[lane]
            gap[lane], times[_GAP, other, lane] = times[_GAP, other, lane], gap[lane]


@in_loop
def _swap_if(condition, values, other_values, lane):
    value = values[lane]
    other = other_values[lane]
    values[lane] = other if condition else value
    other_values[lane] = value if condition else other


@bare
def _count_latencies(replicas, lane_count, by_all, times, bins, reads, writes):
    """Turn the response and the gap of each place into those of a quorum that ends there, and count the latencies."""
    for j in range(1, replicas):
        answer, gap = times[_ANSWER, j], times[_GAP, j]
        previous_answer, previous_gap = times[_ANSWER, j - 1], times[_GAP, j - 1]
        for lane in range(lane_count):
            gap[lane] = max(gap[lane], previous_gap[lane]) if by_all else min(gap[lane], previous_gap[lane])
            answer[lane] = max(answer[lane], previous_answer[lane])
    for j in range(replicas):
        _count(times[_ANSWER, j], lane_count, bins, reads[j])
        _count(times[_COMMIT, j], lane_count, bins, writes[j])


@bare
def _count(values, lane_count, bins, histogram):
    for lane in range(lane_count):
        bins[lane] = bin_of(values[lane])
    for lane in range(lane_count):
        histogram[bins[lane]] += 1


@bare
def _count_waits(gaps, commits, lane_count, waits, first_waits, bins, stale, at_waits):
    """Count how long after its commit each lane's read must start to see the write."""
    for lane in range(lane_count):
        bins[lane] = bin_of(gaps[lane] - commits[lane])
    for lane in range(lane_count):
        if len(waits) > 1:
            wait = gaps[lane] - commits[lane]
            k = first_waits[bins[lane]]
            while waits[k] < wait - RESOLUTION:
                k += 1
            if waits[k] < wait + RESOLUTION:
                at_waits[k] += 1
                continue
        stale[bins[lane]] += 1
