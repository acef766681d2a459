"""Staleness with unequal replicas, summed over all cases in which the first r responses are all stale or all fresh."""

from collections import defaultdict
from collections.abc import Iterator
from functools import cache, partial
from itertools import product
from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Floats

MAX_CELLS_PER_BLOCK = 2**14
"""Pairs of a commit time and a read time that are computed at once, so that they stay in the CPU cache."""

AT, BY, BEFORE, AFTER, NOT_BEFORE = range(5)
"""The rows for an event and a time: at that time (a weight), at or before, before, after, and at or after."""


class Events(NamedTuple):
    """The probabilities that each of n replicas acknowledges and responds, for s commit times and v read times."""

    acks: Floats
    """When it acknowledges the write: ``float64[n, 5, s]``."""
    answers: Floats
    """When it responds to the read: ``float64[n, 5, v]``."""
    stale: Floats
    """That it responds with the old version at, by or before the read time: ``float64[n, 3, s, v]``."""
    handed_over: Bools
    """Whether another node acknowledges in its place."""


def with_random_ties(events: Events, is_atom: Bools, preferred: int | None) -> Events:
    """Return the events with simultaneous responses in random order, except that the `preferred` replica is first.

    Each point mass is spread evenly over an instant. Within it, the probabilities of n replicas multiply to a
    polynomial of degree n - 1, which Gauss-Legendre nodes integrate exactly.
    """
    replica_count = len(events.answers)
    nodes, weights = np.polynomial.legendre.leggauss((replica_count + 1) // 2)
    shares = np.zeros((replica_count, 3, 1 + len(nodes)))  # of a point mass: at, by and before each part of the instant
    shares[:, AT, 1:] = weights / 2
    shares[:, [BY, BEFORE], 1:] = (1 + nodes) / 2
    if preferred is not None:
        shares[preferred, :, 0] = 1, 1, 0
        shares[preferred, :, 1:] = [[0], [1], [1]]

    def spread(rows: Floats) -> Floats:
        """Spread ``[replicas, rows, commit times, read times]``."""
        atoms = rows[..., is_atom, None]
        parts = atoms[:, [AT]] * shares[:, :, None, None]
        parts[:, BY:] += atoms[:, [BEFORE]]
        if rows.shape[1] > AFTER:
            later_parts = atoms[:, [AFTER]] + atoms[:, [AT]] * (1 - shares[:, BY:, None, None])
            parts = np.concatenate([parts, later_parts], axis=1)
        return np.concatenate([rows[..., ~is_atom], parts.reshape(*rows.shape[:3], -1)], axis=3)

    return events._replace(answers=spread(events.answers[:, :, None])[:, :, 0], stale=spread(events.stale))


class Tally(NamedTuple):
    """The replicas so far that belong to a quorum, and whether the one that completes it is among them."""

    members: int
    has_last: bool

    def steps(self, quorum: int, remaining: int) -> Iterator[tuple[Tally, int]]:
        """Yield each tally after one more replica from which the quorum can still follow, and the row of its event.

        Simultaneous events are ordered by the number of the replica.
        """
        steps = [
            (self, NOT_BEFORE if self.has_last else AFTER),
            (Tally(self.members + 1, self.has_last), BEFORE if self.has_last else BY),
        ]
        if not self.has_last:
            steps.append((Tally(self.members + 1, has_last=True), AT))
        for tally, row in steps:
            if quorum - remaining <= tally.members < quorum + tally.has_last:
                yield tally, row


def agreeing(events: Events, w: int, r: int, *, fresh: bool, timed: bool) -> float:
    """Return the probability that a write is committed and the first r responses to a read are all stale, or all fresh.

    With `timed`, the read time is that of the next response, which is the last in the tally of the read and need not
    agree. Otherwise, there is one read time and no response is the last.
    """
    step = max(MAX_CELLS_PER_BLOCK // events.answers.shape[2], 1)
    total = 0.0
    for start in range(0, events.acks.shape[2], step):
        times = slice(start, start + step)
        block = events._replace(acks=events.acks[:, :, times, None], stale=events.stale[:, :, times])
        total += _agreeing_in_block(block, w, r, fresh=fresh, timed=timed)
    return total


def _agreeing_in_block(events: Events, w: int, r: int, *, fresh: bool, timed: bool) -> float:
    """Add one replica at a time to the probabilities of each pair of tallies, of the write and of the read."""
    chances: dict[tuple[Tally, Tally], Floats | float] = {(Tally(0, has_last=False), Tally(0, has_last=not timed)): 1.0}
    responses = r + 1 if timed else r
    for replica, (ack, answer, stale, is_handed_over) in enumerate(zip(*events, strict=True)):
        remaining = len(events.acks) - 1 - replica
        any_answer = answer[: BEFORE + 1, None]
        # The probability of an agreeing response, given an acknowledgement, and together with none.
        if is_handed_over:  # what the replica holds has nothing to do with who has acknowledged
            given_ack = any_answer - stale if fresh else stale
            without_ack = {row: ack[row] * given_ack for row in (AFTER, NOT_BEFORE)}
        else:  # a replica that has acknowledged is never stale
            given_ack = any_answer if fresh else None
            without_ack = {row: ack[row] * any_answer - stale if fresh else stale for row in (AFTER, NOT_BEFORE)}
        independent = cache(partial(_product, ack, answer))
        earlier_chances = chances
        chances = defaultdict(float)
        for (write, read), chance in earlier_chances.items():
            for (new_write, ack_row), (new_read, row) in product(
                write.steps(w, remaining), read.steps(responses, remaining)
            ):
                if new_read == read or row == AT:
                    chances[new_write, new_read] += chance * independent(ack_row, row)
                elif new_write == write:
                    chances[write, new_read] += chance * without_ack[ack_row][row]
                elif given_ack is not None:
                    chances[new_write, new_read] += chance * ack[ack_row] * given_ack[row]
    return float(np.sum(chances[Tally(w, has_last=True), Tally(responses, has_last=True)]))


def _product(ack: Floats, answer: Floats, ack_row: int, answer_row: int) -> Floats:
    """Return the probability of two events of a replica whose version does not matter. Many tallies share it."""
    return ack[ack_row] * answer[answer_row]
