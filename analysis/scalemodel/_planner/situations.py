"""The loads and failures under which a plan is checked."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal

Level = Literal["node", "zone", "region"]
Lost = tuple[Level, ...]

LEVELS: Lost = ("node", "zone", "region")
"""Failure domains, the smallest first."""

MEAN = "today"
PEAK = "the peak"
"""Names of the situations without a failure or an event."""


@dataclass(frozen=True)
class Situation:
    """A load, and what is down meanwhile.

    Attributes
    ----------
    name : str
        The identifier for programs: "today" for the mean load, "the peak", "a zone lost", or the name of an event.
    label : str
        The heading in a table: "peak, 1 zone down".
    load : float
        A multiple of today's mean load.
    lost : tuple of {"node", "zone", "region"}
        What is down. Of each kind it is the one whose loss is worst.
    cold : bool
        Whether the caches are empty.
    binding : bool
        Whether the targets apply. Other situations are only shown.
    event : str
        The event that causes the load, if any.
    node_term : str
        The word for a failed node in labels and sentences.
    """

    name: str
    label: str
    load: float
    lost: Lost = ()
    cold: bool = False
    binding: bool = True
    event: str = ""
    node_term: str = field(default="node", compare=False)

    @property
    def when(self) -> str:
        """The situation as a part of a sentence: "at peak", "with one zone down". Empty for a constant load."""
        conditions = ["a cold cache"] if self.cold else []
        if self.lost:
            conditions.append(down(self.lost, node_term=self.node_term))
        condition = f"with {' and '.join(conditions)}" if conditions else ""
        if condition and not self.event and self.label != self.name:  # failures are at peak by default
            return condition
        return f"{self._occasion} {condition}".strip()

    @property
    def _occasion(self) -> str:
        name = self.event or self.name
        if not self.event and name == MEAN:
            return "" if self.label == "load" else "at the mean load"
        if not self.event and name == PEAK:
            return "at peak"
        return name if name.startswith(("in ", "at ", "after ", "during ")) else f"on {name}"


def hardest_first(situations: Sequence[Situation]) -> tuple[Situation, ...]:
    """Return some situations with the failures first, and then by falling load. Of equal ones, the later is harder."""
    mildest_first = sorted(situations, key=lambda situation: (bool(situation.lost), situation.load))
    return tuple(reversed(mildest_first))


def down(lost: tuple[str, ...], one: str = "one", node_term: str = "node") -> str:
    """Write what is lost.

    Examples
    --------
    >>> down(("zone", "node")), down(("node", "node"), one="1")
    ('one zone and one node down', '2 nodes down')
    """
    phrases = []
    for part, count in Counter(lost).items():
        noun = node_term if part == "node" else part
        if part not in LEVELS:  # the name of a node, zone or region
            phrases.append(part)
        elif count == 1:
            phrases.append(f"{one} {noun}")
        else:
            phrases.append(f"{count} {noun}s")
    return f"{' and '.join(phrases)} down"


@dataclass(frozen=True, eq=False)
class Demand:
    """The loads that a plan must serve, and the failures that it must tolerate.

    Attributes
    ----------
    peak : float
        A multiple of the mean load.
    events : mapping of str to float
        Expected loads by name, as multiples of the mean load.
    tolerate : tuple of {"node", "zone", "region"}
        What may be down at the same time at peak.
    tolerate_during : mapping of str to tuple
        What may be down during an event, by the name of the event.
    domains : mapping of str to float
        How many nodes, zones and regions there are. The loss of all of them is not a situation.
    cached : bool
        Whether there is a cache that can be cold.
    growth : float
        Growth of the load per year: 0.4 is 40%.
    once : set of str
        Events that happen once, and so do not grow with the load.
    node_term : str
        The word for a failed node. A managed table has replicas instead of nodes.
    """

    peak: float = 1.0
    events: Mapping[str, float] = field(default_factory=dict)
    tolerate: Lost = ()
    tolerate_during: Mapping[str, Lost] = field(default_factory=dict)
    domains: Mapping[Level, float] = field(default_factory=dict)
    cached: bool = False
    growth: float = 0.0
    once: frozenset[str] = frozenset()
    node_term: str = "node"

    @cached_property
    def situations(self) -> tuple[Situation, ...]:
        """The mean load, the peak, failures and a cold cache at peak, and the events."""
        load_situations = [Situation(MEAN, "mean" if self.peak > 1 else "load", 1.0)]
        if self.peak > 1:
            load_situations.append(self.at_peak)
        cold_situations = [self.cold] if self.cached else []
        return *load_situations, *self._failures(), *cold_situations, *self._events()

    @cached_property
    def hardest_first(self) -> tuple[Situation, ...]:
        """The binding situations, those most likely to miss a target first."""
        return hardest_first([situation for situation in self.situations if situation.binding])

    @cached_property
    def at_peak(self) -> Situation:
        """The peak load without a failure."""
        return Situation(PEAK, "peak", self.peak) if self.peak > 1 else Situation(MEAN, "load", 1.0)

    @property
    def cold(self) -> Situation:
        """The peak load with empty caches."""
        return Situation("an empty cache", self._label("cold cache"), self.peak, cold=True, binding=False)

    @property
    def tolerated(self) -> tuple[Lost, ...]:
        """Every failure that must be tolerated, at peak or during an event."""
        return tuple(lost for lost in (self.tolerate, *self.tolerate_during.values()) if lost)

    def exhausted(self, lost: Lost) -> Level | None:
        """Return the kind of failure domain of which a failure leaves none."""
        return next((level for level in lost if lost.count(level) >= self.domains.get(level, 1)), None)

    def failure(self, lost: Lost, *, binding: bool = True) -> Situation:
        """Return the peak load with something down."""
        label = self._label(down(lost, "1", self.node_term))
        return Situation(_failure_name(lost), label, self.peak, lost, binding=binding, node_term=self.node_term)

    def _label(self, condition: str) -> str:
        return f"peak, {condition}" if self.peak > 1 else condition

    def _failures(self) -> Iterator[Situation]:
        """Yield each single failure, and the tolerated combination. Tolerating a zone implies a node."""
        for level in LEVELS:
            if not self.exhausted((level,)):
                yield self.failure((level,), binding=(level,) in implied_failures(self.tolerate))
        if len(self.tolerate) > 1 and not self.exhausted(self.tolerate):
            yield self.failure(self.tolerate)

    def _events(self) -> Iterator[Situation]:
        """Yield each event, then the failures that it tolerates. The largest is also shown with the plan's failure."""
        for event, load in self.events.items():
            yield Situation(event, event, load, event=event)
        largest_event = max(self.events, key=self.events.__getitem__, default=None)
        for event, load in self.events.items():
            event_failures = implied_failures(self.tolerate_during.get(event, ()))
            plan_failure = self.tolerate if event == largest_event else ()
            for lost in dict.fromkeys((*event_failures, plan_failure)):
                if lost and not self.exhausted(lost):
                    name = f"{event}, {_failure_name(lost)}"
                    label = f"{event}, {down(lost, '1', self.node_term)}"
                    yield Situation(
                        name, label, load, lost, binding=lost in event_failures, event=event, node_term=self.node_term
                    )


def implied_failures(tolerated: Lost) -> list[Lost]:
    """Return each single failure up to the largest of a tolerated combination, and that combination."""
    largest_level = max(map(LEVELS.index, tolerated), default=-1)
    return [*((level,) for level in LEVELS[: largest_level + 1]), tolerated]


def _failure_name(lost: Lost) -> str:
    return " and ".join(f"a {level}" for level in lost) + " lost"
