"""Queues event by event, and the exact response of M/M/c."""

import heapq
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .hashing import M64, splitmix64

GAMMA = 0x9E3779B97F4A7C15

TURNED_AWAY = -math.inf
GAVE_UP = math.inf

Law = Callable[[float], float]
"""From a share to a quantile."""


class Draws:
    """The random numbers of the simulator."""

    def __init__(self, state: int) -> None:
        self.state = state

    def bits(self) -> int:
        drawn = splitmix64(self.state)
        self.state = (self.state + GAMMA) & M64
        return drawn

    def share(self) -> float:
        return self.bits() / 2**64


@dataclass
class Node:
    servers: int = 1
    queue: float = math.inf
    speed: float = 1.0
    trip: Law | None = None
    visits: list[tuple[float, float, float]] = field(default_factory=list)

    def starts(self) -> list[float]:
        """When each visit (time, deadline, service) begins to be served, by events: ends, then deadlines, arrivals."""
        events = [(time, 2, i) for i, (time, _, _) in enumerate(self.visits)]
        heapq.heapify(events)
        starts = [math.nan] * len(self.visits)
        waiting: list[int] = []
        busy = 0
        while events:
            now, kind, i = heapq.heappop(events)
            if kind == 0:
                busy -= 1
            elif kind == 1 and i in waiting:
                waiting.remove(i)
                starts[i] = GAVE_UP
            elif kind == 2 and busy == self.servers and len(waiting) >= self.queue:
                starts[i] = TURNED_AWAY
            elif kind == 2 and now > self.visits[i][1]:
                starts[i] = GAVE_UP
            elif kind == 2:
                waiting.append(i)
                heapq.heappush(events, (self.visits[i][1], 1, i))
            while waiting and busy < self.servers:
                first = waiting.pop(0)
                starts[first] = now
                busy += 1
                heapq.heappush(events, (now + self.visits[first][2], 0, first))
        return starts


@dataclass
class Kind:
    """Requests of one kind: for which part, how many of which nodes are asked, and for how many answers they wait."""

    share: float
    part: str
    holders: Sequence[int]
    ask: int
    wait_for: int
    service: Law
    front: Law | None = None


def serve(
    times: Sequence[float],
    came: Sequence[float],
    patience: float,
    draws: Draws,
    kinds: Sequence[Kind],
    nodes: list[Node],
) -> list[tuple[str, float]]:
    """Return the part of each request, and when it is answered."""
    order = list(range(len(kinds[0].holders)))
    plans = []
    for now, first in zip(times, came, strict=True):
        kind = kinds[0]
        if len(kinds) > 1:
            u = draws.share() * sum(kind.share for kind in kinds)
            for kind in kinds:
                if u < kind.share:
                    break
                u -= kind.share
        asked = []
        for j in range(kind.ask):
            if kind.ask < len(order):
                other = j + ((draws.bits() >> 32) * (len(order) - j) >> 32)
                order[j], order[other] = order[other], order[j]
            number = kind.holders[order[j] if kind.ask < len(order) else j]
            node = nodes[number]
            service = kind.service(draws.share()) / node.speed
            trip = node.trip(draws.share()) if node.trip else 0.0
            node.visits.append((now, first + patience, service))
            asked.append((number, len(node.visits) - 1, service + trip))
        plans.append((kind, now, asked, kind.front(draws.share()) if kind.front else 0.0))
    starts = [node.starts() for node in nodes]
    results = []
    for kind, now, asked, front in plans:
        answers = sorted(starts[node][visit] + rest for node, visit, rest in asked)
        accepted = [answer for answer in answers if answer != TURNED_AWAY]
        if len(accepted) < kind.wait_for:
            results.append((kind.part, TURNED_AWAY))
        else:
            results.append((kind.part, front + (accepted[kind.wait_for - 1] if kind.wait_for else now)))
    return results


def erlang(servers: int, offered: float) -> tuple[float, Callable[[float], float]]:
    """Mean response of M/M/c, and the share of responses above a time, in service times (Kleinrock 1975, 3.5)."""
    terms = [offered**k / math.factorial(k) for k in range(servers)]
    last = offered**servers / math.factorial(servers) * servers / (servers - offered)
    waits, spare = last / (sum(terms) + last), servers - offered

    def slower(t: float) -> float:
        return math.exp(-t) * (1 - waits) + waits * (spare * math.exp(-t) - math.exp(-spare * t)) / (spare - 1)

    return 1 + waits / spare, slower
