"""Simulation of first-come, first-served queues, where a request's outcome is known as soon as it arrives.

A node's state is the time at which each of its servers becomes free (Kiefer and Wolfowitz, 1955). Arrivals are
therefore the only events, and `serve` processes them in order. If responses cause new requests, as with retries, the
arrivals have to come from a heap instead of an array.
"""

from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from scalemodel._base.jit import bare, kernel
from scalemodel.latency._kernels.draws import BINS, STEP, bin_of, mixed, quantile

TURNED_AWAY = -np.inf
"""The response instant of a rejected request. An abandoned request has ``inf``."""

SORTED = 16
"""Heaps up to this size are kept sorted, which is faster."""

PART_OF_ONE = 2.0**-53

U64 = np.uint64


class Nodes(NamedTuple):
    """The state of the nodes. The rows of `free` and `places` are min-heaps."""

    servers: NDArray
    free: NDArray
    """The time at which each server becomes free, ``float64[nodes, most servers]``."""
    room: NDArray
    """The queue limit, or -1 for none."""
    places: NDArray
    """The time at which each queue slot becomes free, ``float64[nodes, most places]``."""
    speeds: NDArray
    network: NDArray
    """The quantile table of the network delay, or -1."""
    busy: NDArray
    """Seconds of service so far."""


class Requests(NamedTuple):
    """One row per kind of request: the nodes that it goes to, and the number of responses that it needs."""

    ends: NDArray
    """The cumulative fraction of requests up to each row."""
    guide: NDArray
    """The row at which to start searching, for each equal interval of [0, 1)."""
    holders: NDArray
    asked: NDArray
    needed: NDArray
    any_holder: NDArray
    """Whether the request goes to random replicas instead of the first ones."""
    service: NDArray
    """The quantile table of the service time."""
    front: NDArray
    """The quantile table of the delay before any node is contacted, or -1."""
    group: NDArray
    """The group in which the request is counted."""


@bare
def replace_first(heaps, row, size, value):
    """Replace the smallest value of a heap."""
    if size <= SORTED:
        larger = value
        for i in range(1, size):  # no branches, because the new value's position is unpredictable
            old = heaps[row, U64(i)]
            heaps[row, U64(i - 1)], larger = min(old, larger), max(old, value)
        heaps[row, U64(size - 1)] = larger
    else:
        at, child = 0, 1
        while child < size:
            if child + 1 < size and heaps[row, child + 1] < heaps[row, child]:
                child += 1
            if heaps[row, child] >= value:
                break
            heaps[row, at] = heaps[row, child]
            at, child = child, 2 * child + 1
        heaps[row, at] = value


def serve(times, came, patience, counter, cells, requests, nodes, rounding):
    """Serve requests that reach the nodes at ascending `times`, and abandon a queue `patience` after they `came`.

    Return the random counter and three arrays: each request's response instant (`TURNED_AWAY` or infinity if it has
    none), its waiting time, and its group. Instants within `rounding` seconds are the same.
    """
    answered, waited, group = np.empty(len(times)), np.empty(len(times)), np.full(len(times), requests.group[0])
    arguments = times, came, patience, rounding, counter, cells
    if _is_one_station(requests, nodes):
        counter = _serve_one_station(*arguments, requests.service[0], nodes.free[0], nodes.busy, answered, waited)
    else:  # numba finds the types of plain tuples much faster than those of named ones
        counter = _serve_any(*arguments, tuple(requests), tuple(nodes), answered, waited, group)
    return counter, answered, waited, group


def _is_one_station(requests, nodes):
    """Return whether all requests go straight to a single node with few servers and no queue limit."""
    return (
        requests.holders.size == len(nodes.servers) == requests.asked[0] == requests.needed[0] == nodes.speeds[0] == 1
        and max(requests.front[0], nodes.network[0], nodes.room[0]) < 0
        and not requests.any_holder[0]
        and nodes.servers[0] <= SORTED
    )


@kernel
def _serve_any(times, came, patience, rounding, counter, cells, requests, nodes, answered, waited, group):
    servers, free, room, places, speeds, network, busy = nodes
    ends, guide, holders, asks, needs, any_holder, services, front, groups = requests
    most = holders.shape[1]
    answers, waits = np.empty(most + 1), np.empty(most + 1)
    order = np.arange(most)
    for i in range(len(times)):
        now = times[i]
        row = 0
        if len(ends) > 1:
            counter += STEP
            u = np.float64(mixed(counter) >> np.uint64(11)) * PART_OF_ONE
            row = guide[np.int64(u * len(guide))]
            while u >= ends[row]:
                row += 1
        asked, needed = asks[row], needs[row]
        deadline = came[i] + patience
        answers[0], waits[0] = now, 0.0
        accepted = served = 0
        for j in range(asked):
            if any_holder[row]:
                counter += STEP
                other = j + np.int64((mixed(counter) >> np.uint64(32)) * np.uint64(most - j) >> np.uint64(32))
                order[j], order[other] = order[other], order[j]
            node = U64(holders[row, order[j] if any_holder[row] else j])
            counter += STEP
            service = quantile(cells, services[row], mixed(counter)) / speeds[node]
            trip = 0.0
            if network[node] >= 0:
                counter += STEP
                trip = quantile(cells, network[node], mixed(counter))
            start = max(now, free[node, 0])
            if room[node] >= 0 and start > now:
                if start <= now + rounding:
                    start = now  # or the rounding would add up from request to request
                elif room[node] == 0 or places[node, 0] > now + rounding:
                    continue
                else:
                    replace_first(places, node, room[node], min(start, deadline))
            accepted += 1
            if start > deadline + rounding:
                continue
            replace_first(free, node, servers[node], start + service)
            busy[node] += service
            answer = start + service + trip
            served += 1
            at = served
            while at > 1 and answers[at - 1] > answer:
                answers[at], waits[at] = answers[at - 1], waits[at - 1]
                at -= 1
            answers[at], waits[at] = answer, start - now
        answered[i] = answers[needed] if served >= needed else np.inf if accepted >= needed else TURNED_AWAY
        waited[i] = waits[needed]
        if front[row] >= 0:
            counter += STEP
            answered[i] += quantile(cells, front[row], mixed(counter))
        group[i] = groups[row]
    return counter


@kernel
def _serve_one_station(times, came, patience, rounding, counter, cells, table, free, busy, answered, waited):
    servers = len(free)
    ends = np.full(SORTED + 1, np.inf)  # `free`, padded so that it can be updated four entries at a time
    for k in range(servers):
        ends[k] = free[k]
    total = busy[0]
    for i in range(len(times)):
        counter += STEP
        service = quantile(cells, table, mixed(counter))
        start = max(times[i], ends[0])
        waited[i] = start - times[i]
        if start > came[i] + (patience + rounding):
            answered[i] = np.inf
            continue
        answered[i] = end = larger = start + service
        total += service
        for k in range(0, servers, 4):
            a, b, c, d = ends[U64(k + 1)], ends[U64(k + 2)], ends[U64(k + 3)], ends[U64(k + 4)]
            ends[U64(k)] = min(a, larger)
            ends[U64(k + 1)] = min(b, max(a, end))
            ends[U64(k + 2)] = min(c, max(b, end))
            ends[U64(k + 3)] = min(d, max(c, end))
            larger = max(d, end)
    for k in range(servers):
        free[k] = ends[k]
    busy[0] = total
    return counter


@kernel
def gaps_to_times(gaps, rate, clock):
    """Return the arrival times after `clock` for gaps in units of 1 / `rate`."""
    times = np.empty(len(gaps))
    for i in range(len(gaps)):
        clock += gaps[i] / rate
        times[i] = clock
    return times


@kernel
def count(came, answered, waited, group, slices_per_second, timeout, responses, waits, sums, lost):
    """Add each request's response time and waiting time to the histograms of its group and time slice.

    ``sums[slice, group]`` holds the totals of both times. ``lost[slice, group]`` counts the rejected requests and those
    that timed out.
    """
    slices, groups, wait_bins = waits.shape  # one bin is enough where all waits are zero
    responses, waits, sums, lost = responses.reshape(-1), waits.reshape(-1), sums.reshape(-1), lost.reshape(-1)
    for i in range(len(came)):
        response, wait = answered[i] - came[i], waited[i]
        cell = min(np.int64(came[i] * slices_per_second), slices - 1) * groups + group[i]
        if 0 <= response <= timeout and response < np.inf:
            responses[U64(cell * BINS) + bin_of(response)] += 1
            waits[U64(cell * wait_bins) + bin_of(wait)] += 1
            sums[U64(2 * cell)] += response
            sums[U64(2 * cell + 1)] += wait
        else:
            lost[U64(2 * cell + (response >= 0))] += 1
