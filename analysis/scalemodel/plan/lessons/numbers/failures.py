"""The numbers of the lessons on failovers and on data loss."""

from dataclasses import replace
from functools import cached_property
from typing import Any

from .base import BaseNumbers
lazy from ....consensus import RaftElection
lazy from ...questions.data_loss.analysis import failures_per_year, wiped_share


class FailureNumbers(BaseNumbers):
    """How a plan replaces a leader, and how its nodes lose data."""

    @cached_property
    def has_election(self) -> bool:
        """Whether the plan describes an election."""
        return self._plan.design.election is not None

    @cached_property
    def election(self) -> RaftElection:
        """The plan's election or else etcd's, with timeouts between the shortest and twice that, in seconds."""
        election = self._plan.design.election or RaftElection.etcd(3)
        shortest = float(election.spans[0][0])
        timeout: Any = shortest, 2 * shortest  # the constructor gives this range to each member
        return replace(election, tick=0.0, timeout=timeout)

    @cached_property
    def election_timeout(self) -> float:
        """The shortest timeout of `election`, in seconds."""
        return float(self.election.spans[0][0])

    @cached_property
    def failures_per_year(self) -> float:
        """How often a node loses its data."""
        return failures_per_year(self._plan.design)

    @cached_property
    def wiped_share(self) -> float:
        """The share of the nodes that lose their data in an outage."""
        return wiped_share(self._plan.design)
