"""Quorum latency and staleness of replicated stores.

Start with `compare_replicas`, which turns the measured latency of one replica into a table of replication factors,
placements and consistency levels, with their latency, stale reads and downtime.

A `Replication` waits for `r` of `n` replicas to read and for `w` to write. `Cassandra` models consistency levels across
data centres, and `DynamoDB` has a leader. All implement `Store`: latency (`read_latency`, `write_latency`), staleness
(`staleness`, `t_visibility`) and fault tolerance (`read_resilience`, `write_resilience`). The t-visibility is the time
after a write until reads are fresh. Latency is exact. Staleness is integrated numerically, or simulated for measured
delays. `Simulated` provides a Monte Carlo cross-check. `replication_table` compares many settings of a store whose
reads ask all replicas. `compare_replicas` supersedes `QuorumSizes`.

`write`, `ack`, `read` and `response` are one-way latencies. `write` is required, and each of the others defaults to the
one before it, so with only `write`, a request takes two such times. If you have a replica's whole response time,
the latency of a quorum is ``latency.kth_of(r, [replica] * n)``. The load of a quorum's busiest node is in
`scalemodel.quorum`. ``Replication(...).strict`` says whether reads and writes overlap, and
``answers_needed("QUORUM", {"dc": 5}, "dc")`` gives the replicas that a level waits for: ``{"any": 3}``.

>>> from scalemodel.replication import Replication
>>> from scalemodel.latency import Exponential
>>> from scalemodel.units import ms
>>> store = Replication(3, r=1, w=1, write=Exponential(10 * ms), ack=Exponential(2 * ms))
>>> f"{store.staleness(0.0):.1%} of the reads are stale at once, {store.staleness(0.050):.1%} after 50 ms"
'51.3% of the reads are stale at once, 0.3% after 50 ms'
"""

from .._base.type_checks import check_kinds
lazy from .cassandra import LEVELS as LEVELS
lazy from .cassandra import Cassandra as Cassandra
lazy from .cassandra import Level as Level
lazy from .cassandra import answers_needed as answers_needed
lazy from .comparison.compare import compare_replicas as compare_replicas
lazy from .comparison.result import ReplicaComparison as ReplicaComparison
lazy from .quorum_sizes import QuorumSizes as QuorumSizes
lazy from .replicated import Replicated as Replicated
lazy from .replication import DynamoDB as DynamoDB
lazy from .replication import Replication as Replication
lazy from .replication import ReplicationMixture as ReplicationMixture
lazy from .simulation import Simulated as Simulated
lazy from .store import Store as Store
lazy from .table import replication_table as replication_table

check_kinds(__name__)
