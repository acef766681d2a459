"""Count the LRU stack distances of a trace or a sample whose requests arrive in batches."""

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Ints
from ..errors import InputError
from ..workload.columns import AMBIGUOUS_CLOCK, IGNORED_TTLS, Columns
from ..workload.numbering import Numbering
from ..workload.operations import COUNTS, GET
from .curve import MissRatioCurve, with_limits
from .replay_limits import first_reads
from .served import ServedStack, stack_distances


class StreamedStack:
    """Takes requests that reach the cache, with integers as their keys, and gives their LRU curve in objects."""

    def __init__(self) -> None:
        self.numbering = Numbering()  # the stack needs objects that are numbered without gaps
        self._read_count = 0
        self._rows = 0
        self._held_batches: list[Columns] = []
        self._ignored: frozenset[str] = frozenset()
        self._distance_counts: Ints = np.zeros(1, np.int64)
        self._lru_order = np.empty(0, np.int32)
        self._served: ServedStack | None = None  # from the first batch that has more than plain reads
        self._is_known = np.zeros(0, np.bool_)
        self._first_reads = 0
        self._has_ttls = False
        self._has_fill_ttls = False

    def add(self, batch: Columns) -> None:
        """Take the next requests. A few of them wait for more, because each pass also takes time for every object."""
        if len(batch.keys):
            self._held_batches.append(batch._replace(keys=self.numbering.number(batch.keys)))
        if sum(len(rows.keys) for rows in self._held_batches) >= 2 * self.numbering.count:
            self._replay()

    def curve(self) -> MissRatioCurve:
        """Return the curve of all requests so far."""
        self._replay()
        requests = self._read_count or self._rows
        misses = requests - np.cumsum(self._distance_counts[1:])
        curve = MissRatioCurve(
            sizes=np.arange(1, len(self._distance_counts)),
            miss_ratios=misses / requests,
            policy="lru",
            method="estimated" if self._has_fill_ttls else "exact",
            by="objects",
            requests=requests,
            compulsory=int(misses[-1]) / requests,
            misses=misses,
            steps=True,
            count="reads" if requests < self._rows else "requests",
        )
        first_read_count = self._first_reads if self._served and self._read_count else None
        ignored = self._ignored - {IGNORED_TTLS} if self._has_ttls else self._ignored  # some batches may start no TTL
        return with_limits(curve, ignored=ignored, first_reads=first_read_count)

    def _replay(self) -> None:
        if not self._held_batches:
            return
        batch = Columns.joined(self._held_batches).as_applied()
        self._held_batches.clear()
        self._ignored |= batch.ignored
        if AMBIGUOUS_CLOCK in batch.ignored:
            raise InputError(AMBIGUOUS_CLOCK)
        self._has_ttls |= batch.ttls is not None
        self._has_fill_ttls |= batch.has_fill_ttls
        if not self._served and batch.operations is not None and (self._has_ttls or (batch.operations != GET).any()):
            self._served = ServedStack()
            self._served.distances(Columns(self._lru_order))  # the plain reads so far have left this order
            self._is_known = np.ones(len(self._lru_order), np.bool_)
            self._first_reads = len(self._lru_order)
        if self._served:
            distances = self._served.distances(batch)
            self._is_known = np.pad(self._is_known, (0, self.numbering.count - len(self._is_known)))
            self._first_reads += len(first_reads(batch, distances, self._is_known))
            distances = distances[batch.operations & COUNTS > 0]
        else:
            distances = self._plain_distances(batch.keys)
        if len(distances) and not self._read_count:
            self._distance_counts[:] = 0
        self._read_count += len(distances)
        if not self._read_count:  # in a log without reads, every request counts
            distances = self._plain_distances(batch.keys)
        counts = np.bincount(distances, minlength=self.numbering.count + 1)
        counts[: len(self._distance_counts)] += self._distance_counts
        self._distance_counts = counts
        self._rows += len(batch.keys)

    def _plain_distances(self, ids: NDArray[np.int32]) -> NDArray[np.signedinteger]:
        """Replay reads after one request per known object, in the order of their last uses. That is faster."""
        prefixed_ids = np.concatenate([self._lru_order, ids])
        last_use = np.empty(self.numbering.count, np.int64)
        last_use[prefixed_ids] = np.arange(len(prefixed_ids))  # for a repeated index, the last assignment wins
        self._lru_order = np.argsort(last_use).astype(np.int32)
        return stack_distances(Columns(prefixed_ids), self.numbering.count)[-len(ids) :]
