"""The kinds of change that a search can make, how disruptive each is, and which of them a command allows."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

Change = Mapping[str, Any]
"""Keys of the plan's file with their new values, as `replace` accepts them."""

Disruption = Literal["none", "resize", "migrate", "redesign"]

DISRUPTIONS: tuple[Disruption, ...] = ("none", "resize", "migrate", "redesign")
"""A resize is routine. A migration needs a test and a planned move. A redesign changes the guarantees."""


class Move(NamedTuple):
    """A kind of change, and its class of disruption. The class can depend on the store."""

    name: str
    disruption: Disruption
    can_lose_writes: bool = False

    def classed(self, disruption: Disruption) -> Move:
        """Return the same kind of change in another class."""
        return self._replace(disruption=disruption)


NODES = Move("nodes", "resize")
UNEVEN_ZONES = Move("uneven zones", "resize")
VOLUME = Move("volume", "resize")
MACHINE_SIZE = Move("machine size", "resize")
REBALANCING = Move("rebalancing", "resize")
BILLING = Move("billing mode", "resize")
QUOTA = Move("quota", "resize")
CLIENT_SETTINGS = Move("client settings", "resize")
CONNECTION_SETTINGS = Move("connections", "resize")
ELECTION_TIMERS = Move("election timers", "resize")
MACHINE_FAMILY = Move("machine family", "migrate")
ARCHITECTURE = Move("CPU architecture", "migrate")
RESHARDING = NODES.classed("migrate")
PARTITIONS = Move("partitions", "migrate")
ZONES = Move("zones", "migrate")
TOKENS = Move("tokens", "migrate")
LEADER_REGION = Move("leader region", "migrate")
POOLER_MOVE = CONNECTION_SETTINGS.classed("migrate")
REGIONS = Move("regions", "redesign")
HOT_KEY_CACHE = Move("hot-key cache", "redesign")
CACHE = Move("cache", "redesign")
HEDGE = Move("speculative reads", "redesign")  # its gain rests on a guessed correlation
REPLICA_READS = Move("replica reads", "redesign")
REPLICAS = Move("replicas", "redesign")
CONSISTENCY = Move("consistency", "redesign")
WEAK_CONSISTENCY = Move(CONSISTENCY.name, "redesign", can_lose_writes=True)
SETTINGS = Move("store settings", "redesign")

REVERSIBLE_MOVES = frozenset({NODES, MACHINE_SIZE})
"""The moves that are routinely undone after an event."""


def rank_of(disruption: Disruption) -> int:
    """Return the position of a class, the least disruptive first."""
    return DISRUPTIONS.index(disruption)


def highest_disruption(moves: Iterable[Move]) -> Disruption:
    """Return the class of a combination of moves.

    Examples
    --------
    >>> highest_disruption([NODES, ZONES]), highest_disruption([])
    ('migrate', 'none')
    """
    return DISRUPTIONS[max((rank_of(move.disruption) for move in moves), default=0)]


class KeyChange(NamedTuple):
    """A move that a command supplies as keys of the plan's file. The search adds the nodes that it needs."""

    move: Move
    label: str
    change: Change
    tradeoff: str = ""


@dataclass(eq=False)
class DesignAllowance:
    """The designs that one search may still size before it leaves out its optional parts.

    It counts designs and not seconds, so that an answer is the same on any computer.
    """

    designs: int
    left_out: list[str] = field(default_factory=list)

    def spend(self, part: str) -> bool:
        """Count a design of an optional part of the search, or record that the part is left out."""
        if self.designs > 0:
            self.designs -= 1
            return True
        if part not in self.left_out:
            self.left_out.append(part)
        return False


@dataclass(frozen=True)
class MoveChoice:
    """The moves that a search may make. It may always change the number of nodes.

    Attributes
    ----------
    names : frozenset of str, optional
        The names of the model's moves that are allowed; all by default.
    max_disruption : {"resize", "migrate", "redesign"}
    shrink : bool
        Whether nodes may get fewer or smaller. Otherwise they do so only to meet the cost target.
    suggestions : tuple of KeyChange
        Further moves, which are tried one at a time.
    machines : tuple of str, optional
        The machines that a cluster may move to, also below its store's minimum. By default, all suitable ones.
    needs_suggestion : bool
        Whether every change must make one of the suggestions.
    protects_writes : bool
        Whether to leave out the moves after which a failure can lose acknowledged writes.
    is_over_budget : bool
        Whether the system around a member misses its cost target, which the member does not know.
    allowance : DesignAllowance, optional
        By default, the search is complete.
    """

    names: frozenset[str] | None = None
    max_disruption: Disruption = "redesign"
    shrink: bool = False
    suggestions: tuple[KeyChange, ...] = ()
    machines: tuple[str, ...] | None = None
    needs_suggestion: bool = False
    protects_writes: bool = False
    is_over_budget: bool = False
    allowance: DesignAllowance | None = None

    def spend_design(self, part: str) -> bool:
        """Take one design from the allowance for an optional part of a search. Return False if none is left."""
        return self.allowance is None or self.allowance.spend(part)

    def allows(self, move: Move) -> bool:
        """Return whether a search may make one of the model's moves."""
        is_named = self.names is None or move.name in self.names or move.name == NODES.name
        is_safe = not (self.protects_writes and move.can_lose_writes)
        is_mild = move == RESHARDING or rank_of(move.disruption) <= rank_of(self.max_disruption)
        return is_named and is_safe and is_mild


OTHER_MACHINES = "other machines"
SAVINGS = "cheaper settings"
"""The optional parts of a search."""

ALL_MOVES = MoveChoice()
RESIZES = MoveChoice(max_disruption="resize", shrink=True)
