"""The failures that a design faces, and the time to recover from them."""

from dataclasses import dataclass, replace
from functools import lru_cache

from ....errors import InputError
from ....failures import FAILOVERS_PER_YEAR, Failures
lazy from ....consensus import RaftElection, election_downtime

type LazyRaftElection = RaftElection  # in a field, the name itself would be imported at once


@dataclass(frozen=True)
class Risks:
    """How often things fail, and how fast they are repaired.

    Attributes
    ----------
    failures : Failures, optional
        The fractions of the time in which nodes, zones and regions are down. Without it, the availability is unknown.
    failures_per_year : float, optional
        Failures with data loss per node and year.
    repair : float, optional
        Mean seconds to restore a lost replica. Set it together with `failures_per_year`.
    election : RaftElection, optional
        How a leader is elected, if there is one.
    errors : float
        Fraction of requests that fail while all nodes are up.
    failovers_per_year : float
        How often the leader of a key fails or restarts, and must be replaced.
    """

    failures: Failures | None = None
    failures_per_year: float | None = None
    repair: float | None = None
    election: LazyRaftElection | None = None
    errors: float = 0.0
    failovers_per_year: float = FAILOVERS_PER_YEAR

    def __post_init__(self) -> None:
        if (self.failures_per_year is None) != (self.repair is None):
            raise InputError("durability needs both failures_per_year and repair: set both, or neither")


@lru_cache(maxsize=64)
def election_time(election: RaftElection) -> float:
    """Return the mean seconds from the failure of a leader to the first commit of its successor."""
    return election_downtime(replace(election, until="commit"), trials=20_000).mean
