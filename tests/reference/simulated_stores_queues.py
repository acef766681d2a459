"""The event loop: requests come one after the other, each of their operations waits for a server of its node."""

import numba
import numpy as np


@numba.njit(cache=True)
def serve(
    rng,
    count,
    rate,
    read_fraction,
    likely,  # of each shard: the chance to stay when it is drawn evenly, and who is taken otherwise
    instead,
    clients,  # cumulative shares of the requests; latency is that of the first
    row_groups,  # rows are (read or write, shard, client); groups of row i: row_groups[i] to row_groups[i + 1]
    row_trip,
    row_answered,
    row_sequential,  # the times of the groups add up; a delay does not change the queue that a later group meets
    row_overlap,  # if above 0, a coordinator asks the rest of its group this long before it has finished
    row_fetched,  # the members of the later groups fetch from the first, each with one fetch in flight
    group_members,
    group_ask,
    group_need,
    member_node,  # -1: nobody waits there
    member_trip,
    servers,
    slower,  # factor on the time of service of each node
    laws,  # quantiles of the time of service, of reads and of writes
):
    """Return the latency and kind of each request of the first clients, and how many operations each node got."""
    shards, regions, nodes = len(likely), len(clients), len(servers)
    free = np.zeros((nodes, max(1, servers.max())))  # heaps: when each server of a node is free
    worked = np.zeros((nodes, 2), np.int64)
    latency, kinds = np.empty(count), np.empty(count, np.int8)
    longest = 1
    for group in range(len(group_ask)):
        longest = max(longest, group_members[group + 1] - group_members[group])
    order, took = np.empty(longest, np.int64), np.empty(longest)
    fetching = nodes if row_fetched.any() else 0
    sent = np.full((fetching, fetching), -np.inf)  # by leader and follower: when the last batch left
    fetched_again = np.zeros((fetching, fetching))  # and when the next fetch arrives
    now, seen = 0.0, 0
    for _ in range(count):
        now -= np.log(1 - rng.random()) / rate
        kind = 0 if rng.random() < read_fraction else 1
        shard = int(rng.random() * shards)
        if rng.random() >= likely[shard]:
            shard = instead[shard]
        client, drawn = 0, rng.random()
        while client < regions - 1 and drawn >= clients[client]:
            client += 1
        row = (kind * shards + shard) * regions + client
        if not row_answered[row]:
            if client == 0:
                latency[seen], kinds[seen] = np.inf, kind
                seen += 1
            continue
        answer = 0.0
        for group in range(row_groups[row], row_groups[row + 1]):
            first, size = group_members[group], group_members[group + 1] - group_members[group]
            ask, need = group_ask[group], group_need[group]
            for i in range(size):
                order[i] = first + i
            is_coordinated, forwarded = row_overlap[row] > 0 and need > 0, 0.0
            if is_coordinated:
                nearest = np.argmin(member_trip[first : first + size] + 1e-9 * rng.random(size))
                order[0], order[nearest] = order[nearest], order[0]
            for i in range(ask):
                if ask < size:
                    j = i + int(rng.random() * (size - i))
                    order[i], order[j] = order[j], order[i]
                member = order[i]
                node = member_node[member]
                time = laws[kind, int(rng.random() * laws.shape[1])]
                if node >= 0:
                    worked[node, kind] += 1
                    time *= slower[node]
                    if servers[node] > 0:
                        end = max(now, free[node, 0]) + time
                        _replace_first(free[node], servers[node], end)
                        time = end - now
                if is_coordinated and i == 0:
                    answer, forwarded, took[0] = time + member_trip[member], time - row_overlap[row], 0.0
                    continue
                time += forwarded + member_trip[member]
                if row_fetched[row] and group > row_groups[row]:
                    pair = member_node[group_members[row_groups[row]]], node
                    if sent[pair] < now:  # otherwise the message joins the batch that waits for a fetch
                        sent[pair] = max(now, fetched_again[pair])
                        fetched_again[pair] = sent[pair] + time
                    time += sent[pair] - now
                place = i  # kept in order
                while place > 0 and took[place - 1] > time:
                    took[place] = took[place - 1]
                    place -= 1
                took[place] = time
            if need > 0:
                answer = answer + took[need - 1] if row_sequential[row] else max(answer, took[need - 1])
        if client == 0:
            latency[seen], kinds[seen] = answer + row_trip[row], kind
            seen += 1
    return latency[:seen], kinds[:seen], worked, now


@numba.njit(cache=True)
def _replace_first(heap, size, value):
    """Put a value in the place of the smallest."""
    place = 0
    while True:
        child = 2 * place + 1
        if child >= size:
            break
        if child + 1 < size and heap[child + 1] < heap[child]:
            child += 1
        if heap[child] >= value:
            break
        heap[place] = heap[child]
        place = child
    heap[place] = value


def alias(shares: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Walker's tables, to draw a shard in constant time."""
    scaled = shares / shares.sum() * len(shares)
    likely, instead = np.ones(len(shares)), np.arange(len(shares))
    small = [int(i) for i in np.flatnonzero(scaled < 1)]
    large = [int(i) for i in np.flatnonzero(scaled >= 1)]
    while small and large:
        few, many = small.pop(), large[-1]
        likely[few], instead[few] = scaled[few], many
        scaled[many] -= 1 - scaled[few]
        if scaled[many] < 1:
            small.append(large.pop())
    return likely, instead
