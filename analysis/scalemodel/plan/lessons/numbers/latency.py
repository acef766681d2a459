"""The numbers of the lessons on hedging, consistency levels and leaders."""

from dataclasses import replace
from functools import cached_property
from itertools import combinations

from ....units import ms
from .base import BaseNumbers
lazy from ....resilience import SpeculativeReads
lazy from ....topology import RoundTrips
lazy from ...questions.tail_latency.idle import IdleHedge

# A lesson without a plan has these, so that no figure for the reader's numbers depends on the example's.
UTILISATION_WITHOUT_PLAN = 0.4
READ_FRACTION_WITHOUT_PLAN = 0.9
STALE_AFTER_WITHOUT_PLAN = 10 * ms


class LatencyNumbers(BaseNumbers):
    """What follows from the replicas and the regions of a plan."""

    @cached_property
    def reads(self) -> SpeculativeReads:
        """The model of hedged reads at the peak of the reader's plan, or else at 40% utilisation with 90% reads."""
        reads: SpeculativeReads = self._answer.speculative
        if self._is_example:
            return replace(reads, busy=UTILISATION_WITHOUT_PLAN, read_fraction=READ_FRACTION_WITHOUT_PLAN)
        return reads

    @cached_property
    def waits_for(self) -> int:
        """The responses that a read needs."""
        return self.reads.waits_for

    @cached_property
    def idle_hedge(self) -> IdleHedge:
        """The part "idle" of the answer, with the load of `reads`."""
        idle: IdleHedge = self._answer._idle
        return replace(idle, reads=self.reads)

    @cached_property
    def stale_after(self) -> float:
        """The seconds after a write from which an old value counts as stale."""
        return STALE_AFTER_WITHOUT_PLAN if self._is_example else self._plan.targets.stale_after

    @cached_property
    def client_shares(self) -> dict[str, float]:
        """The share of the requests from each region. The first region has the leader."""
        design = self._plan.design
        shares = design.sent_from or [1 / len(design.regions)] * len(design.regions)
        return dict(zip(design.regions, shares, strict=True))

    @cached_property
    def network(self) -> RoundTrips:
        """The round trips between the regions. Those within a region take no time."""
        design = self._plan.design
        if design.round_trips is None:
            return RoundTrips({}, within=0)
        pairs = combinations(design.regions, 2)
        return RoundTrips({pair: design.round_trips.between(*pair) for pair in pairs}, within=0)
