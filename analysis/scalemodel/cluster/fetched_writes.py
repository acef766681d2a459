"""The latency of writes that the followers fetch from their leader, as those of Kafka do.

A follower has one fetch in flight, and acknowledges a message with its next fetch. If the fetch is waiting at the
leader, a message takes one cycle: a round trip and the follower's response. Otherwise the message first waits for the
rest of the current cycle, which is uniformly distributed. The followers' cycles are independent.

A fetch covers all partitions and topics of a pair of brokers. Every write of the cluster is therefore assumed to keep
it busy, and more brokers do not shorten the wait.
"""

from dataclasses import dataclass, field
from functools import cached_property

import numpy as np

from .._arrays import Floats
from .responses import ClusterLatency, MemberGroup, _MemberCdf, _StandbyLatency

_POINTS, _WEIGHTS = np.polynomial.legendre.leggauss(5)
_WAIT_FRACTIONS = np.append(((_POINTS + 1) / 2) ** 2, 1.0)
_WAIT_WEIGHTS = _WEIGHTS * (_POINTS + 1) / 2
"""A quadrature over the wait. It is dense where the wait leaves the follower little time to respond.

The last fraction has no weight, and stands for a message that does not wait."""


def with_fetches(writes: ClusterLatency, writes_per_rate: float) -> ClusterLatency:
    """Return the latency of writes if followers fetch them. `writes_per_rate` converts its `rate` to writes/s."""
    if len(writes.parts) == 1:
        return writes
    return _FetchedLatency(
        writes.weight, writes.parts, writes.rate, writes.hot, writes.others, writes_per_rate=writes_per_rate
    )


def _with_second_trip(times: Floats, trips: Floats) -> Floats:
    """Return a grid of times that also covers the wait for the farthest follower."""
    trip = trips[np.isfinite(trips)].max(initial=0.0)
    return np.unique(np.concatenate([times, times + trip, times[-1] * np.array([1.5, 2.0])]))


@dataclass(frozen=True, eq=False)
class _Followers(ClusterLatency):
    """The time from the leader's append until enough followers have acknowledged it."""

    writes_per_rate: float = field(kw_only=True)

    @cached_property
    def _grid(self) -> Floats:
        return _with_second_trip(super()._grid, self.parts[0].later)

    def _member_cdf(self, t: Floats, times: Floats | float = 1.0) -> _MemberCdf:
        cdf_without_wait = super()._member_cdf

        def p_acknowledged(part: MemberGroup, busy: Floats, trip: Floats) -> Floats:
            cycle = np.nan_to_num(trip, posinf=0.0) + max(float(part.node._own_service.quantile(0.5)), 1e-9)
            writes_per_cycle = self.writes_per_rate * self.rate * times * cycle
            p_in_flight = writes_per_cycle / (writes_per_cycle + np.exp(-writes_per_cycle))
            time_left = np.maximum(t - trip, 0.0)
            max_wait = np.minimum(time_left, cycle)
            times_left = time_left - max_wait * (1 - _WAIT_FRACTIONS[:, None, None, None])
            p_responded = cdf_without_wait(times_left, times)(part, busy, np.zeros(1))
            p_after_wait = np.tensordot(_WAIT_WEIGHTS, p_responded[:-1], axes=1)
            return (1 - p_in_flight) * p_responded[-1] + p_in_flight * max_wait / cycle * p_after_wait

        return p_acknowledged

    def _late(self, t: Floats, times: Floats | float = 1.0) -> Floats:
        if t.size > len(self._grid) and np.all(times == 1):
            return self.weight @ self._interpolated_late(t)
        return super()._late(t, times)


@dataclass(frozen=True, eq=False)
class _FetchedLatency(_StandbyLatency):
    """The latency of writes whose second part, the followers, fetches them from the first part, the leader."""

    writes_per_rate: float = field(kw_only=True)

    @cached_property
    def _stages(self) -> tuple[ClusterLatency, ClusterLatency]:
        leader, followers = super()._stages
        writes_per_rate = self.writes_per_rate / self._speedup
        return leader, _Followers(followers.weight, followers.parts, self.rate, writes_per_rate=writes_per_rate)

    @property
    def _serial_responses(self) -> float:
        return 1 + 2 / self._speedup

    @cached_property
    def _grid(self) -> Floats:
        client_trip = np.nan_to_num(self.parts[0].later[:, :1], posinf=0.0)
        return _with_second_trip(super()._grid, self.parts[-1].later - client_trip)
