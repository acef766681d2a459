"""Monte Carlo simulation of the WARS model: writes, each followed by a read, counted in histograms."""

import numpy as np

from scalemodel._base.jit import kernel
from scalemodel.latency._kernels.draws import STEP, bin_of, mixed, quantile

BY_TIME, SHUFFLED, AS_GIVEN = range(3)


@kernel
def simulate(start, samples, cells, legs, sizes, cumulative, orders, mode, by_all, rs, ws, reads, writes, stale):
    """Add `samples` writes and reads to the histograms ``reads[r]``, ``writes[w]`` and ``stale[pair]``.

    ``legs[setting, i]`` holds the tables of replica i: write, acknowledgement, read, response, and its handoff or -1.
    ``sizes[setting]`` replicas are up. If `mode` is AS_GIVEN, replicas are contacted in the order ``orders[setting]``.
    ``stale[j]`` counts how long after the commit a read must start to see it, with ``rs[j]`` responses and ``ws[j]``
    acknowledgements. With `by_all`, every response must include the write.
    """
    most = legs.shape[1]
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
            answered = read + quantile(cells, legs[setting, i, 3], mixed(counter))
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
            elif mode == SHUFFLED:
                counter += STEP
                at = np.int64((mixed(counter) >> np.uint64(32)) * np.uint64(j + 1) >> np.uint64(32))
                answer[j], gap[j] = answer[at], gap[at]
            answer[at], gap[at] = answered, fresh
        for j in range(1, n):
            gap[j] = max(gap[j], gap[j - 1]) if by_all else min(gap[j], gap[j - 1])
            answer[j] = max(answer[j], answer[j - 1])
        for j in range(n):
            reads[j, bin_of(answer[j])] += 1
            writes[j, bin_of(commit[j])] += 1
        for j in range(len(rs)):
            stale[j, bin_of(gap[rs[j] - 1] - commit[ws[j] - 1])] += 1
