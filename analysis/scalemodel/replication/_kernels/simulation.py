"""Monte Carlo simulation of the WARS model: writes, each followed by a read, counted in histograms."""

import numpy as np

from scalemodel._base.jit import kernel
from scalemodel.latency._kernels.draws import LOWEST, STEP, bin_of, mixed, quantile

BY_TIME, SHUFFLED, AS_GIVEN = range(3)

RESOLUTION = 2.0**LOWEST
"""Waits within this many seconds are the same, as those of the lowest bin are the same as none."""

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
    most = legs.shape[1]
    has_ties = can_tie.any()
    counter = start
    commit, answer, gap = np.empty(most), np.empty(most), np.empty(most)
    for _ in range(samples):
        setting = 0
        if len(sizes) > 1:
            counter += STEP
            u = np.float64(mixed(counter) >> np.uint64(11)) * 2.0**-53
            while u >= cumulative[setting] and setting < len(sizes) - 1:
                setting += 1
        n = sizes[setting]
        for j in range(n):
            i = j
            if mode == AS_GIVEN:
                i = orders[setting, j]
            counter += STEP
            write = quantile(cells, legs[setting, i, 0], mixed(counter))
            counter += STEP
            acked = write + quantile(cells, legs[setting, i, 1], mixed(counter))
            counter += STEP
            read = quantile(cells, legs[setting, i, 2], mixed(counter))
            counter += STEP
            bits = mixed(counter)
            answered = read + quantile(cells, legs[setting, i, 3], bits)
            if has_ties and can_tie[setting, i]:  # the lowest bits have almost no effect on the draw
                answered += (answered + RESOLUTION) * _JITTER_STEP * (np.int64(bits & _JITTER_BITS) + 1)
            if legs[setting, i, 4] >= 0:
                counter += STEP
                write = quantile(cells, legs[setting, i, 4], mixed(counter))
            fresh = write - read
            for at in range(j):  # no branches: which of two is the earlier cannot be predicted
                there = commit[at]
                commit[at] = acked if acked < there else there
                acked = there if acked < there else acked
            commit[j] = acked
            at = j
            if mode == BY_TIME:
                for at in range(j):
                    there, held = answer[at], gap[at]
                    earlier = answered < there
                    answer[at], gap[at] = (answered if earlier else there), (fresh if earlier else held)
                    answered, fresh = (there if earlier else answered), (held if earlier else fresh)
                at = j
            elif mode == SHUFFLED or group_starts[setting, j] < j:
                first = group_starts[setting, j]
                counter += STEP
                at = first + np.int64((mixed(counter) >> np.uint64(32)) * np.uint64(j + 1 - first) >> np.uint64(32))
                answer[j], gap[j] = answer[at], gap[at]
            answer[at], gap[at] = answered, fresh
        for j in range(1, n):
            gap[j] = max(gap[j], gap[j - 1]) if by_all else min(gap[j], gap[j - 1])
            answer[j] = max(answer[j], answer[j - 1])
        for j in range(n):
            reads[j, bin_of(answer[j])] += 1
            writes[j, bin_of(commit[j])] += 1
        for j in range(len(rs)):
            wait = gap[rs[j] - 1] - commit[ws[j] - 1]
            if len(waits) > 1:
                k = first_waits[bin_of(wait)]
                while waits[k] < wait - RESOLUTION:
                    k += 1
                if waits[k] < wait + RESOLUTION:
                    at_waits[j, k] += 1
                    continue
            stale[j, bin_of(wait)] += 1
