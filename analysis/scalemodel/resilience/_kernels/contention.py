"""Optimistic concurrency control: clients write one row, and succeed if it is unchanged since their read."""

import numpy as np

from scalemodel._base.jit import kernel
from scalemodel.latency._kernels.draws import STEP, mixed, quantile

from .clients import share_of
from .events import pop, push
from .retries import pause_before_retry


@kernel
def write_row(clients, rules, cells, counter):
    """Return the number of attempts until every client has written once, and when the last one is confirmed."""
    times, whom = np.empty(clients), np.empty(clients, np.int64)
    seen, pauses, retries = np.full(clients, -1), np.full(clients, rules.base), np.zeros(clients, np.int64)
    for size in range(clients):
        counter += STEP
        push(times, whom, size, quantile(cells, 0, mixed(counter)), size)
    size, version, writes, last = clients, 0, 0, 0.0
    while size > 0:
        now, one = times[0], whom[0]
        pop(times, whom, size)
        size -= 1
        counter += STEP
        back = now + quantile(cells, 0, mixed(counter))
        if seen[one] < 0:  # it reads
            seen[one] = version
        else:
            writes += 1
            if seen[one] == version:
                version += 1
                last = max(last, back)
                continue
            counter += STEP
            pauses[one] = pause_before_retry(rules, retries[one], pauses[one], share_of(counter))
            back += pauses[one]
            retries[one] += 1
            seen[one] = -1
        counter += STEP
        push(times, whom, size, back + quantile(cells, 0, mixed(counter)), one)
        size += 1
    return writes, last
