"""The staleness of a read, summed over a lattice of times. It needs only the `cdf` and `sf` of each leg.

For each set of r replicas, it sums the probability that they are the ones that respond, and that all are stale. Such
replicas have not acknowledged the write, so the commit comes from the others.

The probability between two points of the lattice stands at their middle, and a point mass stays at its point. If every
step and kink of the legs is such a point, the error is a series in the square of the spacing. The results for three
spacings are therefore extrapolated to a spacing of 0. No sum subtracts, so small results keep their digits.
"""

import math
from collections import Counter
from dataclasses import dataclass
from functools import cache, partial
from itertools import combinations
from typing import Any, NamedTuple

import numpy as np

NUDGE = 1e-14
"""Seconds before or after a point, at which a distribution has its limit from that side."""


class Replica(NamedTuple):
    write: Any
    ack: Any
    read: Any
    response: Any
    handoff: Any = None
    site: str = "any"


@dataclass(frozen=True)
class Lattice:
    """The widest spacing, and the times after which a commit or a response is too unlikely to matter."""

    spacing: float
    last_commit: float
    last_response: float

    def staleness(self, replicas, needed, r, times, read_sets=None):
        """Return the share of stale reads at each time, which must be a point of the lattice.

        `needed` has the acknowledgements that a write waits for, by site or under "any". A read goes to one of the
        `read_sets` of replicas at random. By default, it goes to all, and the first r responses count.
        """
        coarse, medium, fine = (
            _Sums(self, parts).staleness(replicas, needed, r, times, read_sets) for parts in (1, 2, 4)
        )
        return (64 * fine - 20 * medium + coarse) / 45


class _Sums:
    """One spacing. Times are counted in half cells: the points are even, and the middles are odd."""

    def __init__(self, lattice, parts):
        self.unit = lattice.spacing / parts / 2
        self.commit_end = 2 * parts * round(lattice.last_commit / lattice.spacing)
        self.response_end = 2 * parts * round(lattice.last_response / lattice.spacing)
        self.tie_parts = 2 * parts
        self.limits = cache(self._limits)
        self.trip = cache(self._trip)

    def _limits(self, tail, end, shift=0.0):
        """Return a `cdf` or `sf` just before and just after each time."""
        times = shift + self.unit * np.arange(end + 1)
        return np.array([tail(times - NUDGE), tail(times + NUDGE)])

    def masses(self, leg, end):
        """Return the times of a leg that have a probability, and that probability."""
        return _masses(self.limits(leg.cdf, end)[:, ::2])

    def _trip(self, there, back, end, is_upper):
        """Return P(trip <= t) or P(trip > t), just before and just after each point."""
        times, masses = self.masses(there, end)
        weights = np.bincount(times, masses, end + 1)
        tails = self.limits(back.sf if is_upper else back.cdf, end)
        sums = np.array([np.convolve(weights, tail)[: end + 1 : 2] for tail in tails])
        return sums + self.limits(there.sf, end)[1, ::2] if is_upper else sums

    def commits(self, replicas, needed):
        """Return the times at which these replicas commit a write, and their probabilities."""
        p_committed = 1.0
        for site, count in needed.items():
            p_at_least = np.zeros((count + 1, 2, self.commit_end // 2 + 1))
            p_at_least[0] = 1
            for replica in replicas:
                if site in ("any", replica.site):
                    p_acked = self.trip(replica.write, replica.ack, self.commit_end, False)
                    p_at_least[1:] = p_at_least[1:] * (1 - p_acked) + p_at_least[:-1] * p_acked
            p_committed = p_committed * p_at_least[count]
        return _masses(p_committed)

    def stale_reads(self, replica, commits, t):
        """Return the probability that a read takes each time and misses the write, by the time of the commit."""
        reads, masses = self.masses(replica.read, self.response_end)
        arrival = replica.handoff or replica.write
        before, after = self.limits(arrival.sf, self.commit_end + self.response_end, t)
        # A read that meets the write at a point sees it. Of two times that only stand for their cells, half do.
        p_missing = np.where(
            commits[:, None] % 2, *(p[commits[:, None] + reads] for p in ((before + after) / 2, after))
        )
        return p_missing * masses

    def response_axis(self, replicas):
        """Return points, and how much of a point mass there has passed. Ties so come in random order."""
        jumps = sum(np.diff(self.trip(*replica[2:4], self.response_end, False), axis=0)[0] for replica in replicas)
        shares = [np.linspace(0, 1, self.tie_parts + 1) if jump > 1e-9 else [1.0] for jump in jumps]
        return np.repeat(np.arange(len(jumps)), [len(share) for share in shares]), np.concatenate(shares)

    def responded(self, replica, points, shares):
        """Return the probability of a response by each time of the axis, for each time that the read takes."""
        reads, _ = self.masses(replica.read, self.response_end)
        left = 2 * points - reads[:, None]
        before, after = self.limits(replica.response.cdf, self.response_end)[:, left.clip(0)] * (left >= 0)
        return before + shares * (after - before)

    def staleness(self, replicas, needed, r, times, read_sets):
        points, shares = self.response_axis(replicas)
        responded = cache(partial(self.responded, points=points, shares=shares))
        cases = Counter()
        for chosen in read_sets or combinations(range(len(replicas)), r):
            order = sorted(range(len(replicas)), key=lambda i: (i not in chosen, replicas.index(replicas[i])))
            cases[tuple(replicas[i] for i in order)] += 1 / len(read_sets) if read_sets else 1
        totals = np.zeros(len(times))
        for case, weight in cases.items():
            readers, others = Counter(case[:r]), case[r:]
            commits, p_commit = self.commits([replica for replica in case[:r] if replica.handoff] + [*others], needed)
            p_others_later = np.ones(len(points))
            for replica in others:
                before, after = self.trip(replica.read, replica.response, self.response_end, True)[:, points]
                p_others_later *= before + shares * (after - before)
            p_others_later = (p_others_later[1:] + p_others_later[:-1]) / 2
            for i, t in enumerate(times):
                stale = {replica: self.stale_reads(replica, commits, t) for replica in readers}
                if read_sets:
                    p_stale = math.prod(stale[replica].sum(axis=1) ** count for replica, count in readers.items())
                else:
                    by = math.prod((stale[replica] @ responded(replica)) ** count for replica, count in readers.items())
                    p_stale = np.diff(by) @ p_others_later
                totals[i] += weight * p_commit @ p_stale
        return totals


def _masses(cdf):
    """Return times in half cells and their probabilities, from a `cdf` just before and just after each point."""
    masses = np.diff(cdf.T.ravel())
    is_point = np.arange(len(masses)) % 2 == 0
    is_density = is_point & (masses < 1e-9)  # what lies within a nudge belongs to the next cell
    masses[1:] += (masses * is_density)[:-1]
    times = np.flatnonzero((masses > 0) & ~is_density)
    return times, masses[times]
