"""Quorum systems: the nodes that serve reads and writes, and their load, latency and fault tolerance.

For the quorum latency and staleness of a store that waits for `r` or `w` of `n` replicas, see `scalemodel.replication`.

An expression defines which sets of nodes are quorums. A `QuorumSystem` pairs read quorums with write quorums, and a
`Strategy` sets how often each quorum is used. `search` finds the best system for a set of nodes, and `QuorumWays`
compares the options that common stores offer. Load, capacity, latency percentiles, resilience and unavailability are
computed exactly.

>>> from scalemodel.quorum import Node, QuorumSystem
>>> a, b, c, d, e = map(Node, "abcde")
>>> system = QuorumSystem(reads=a * b + c * d * e)
>>> round(system.capacity(read_fraction=0.5), 3), system.resilience, f"{system.unavailability(0.01).read:.3e}"
(2.182, 1, '5.910e-04')
"""

from .._base.type_checks import check_kinds
lazy from .best_systems import pareto as pareto
lazy from .best_systems import search as search
lazy from .builders import aurora_quorums as aurora_quorums
lazy from .builders import grid as grid
lazy from .builders import hierarchical as hierarchical
lazy from .builders import paths as paths
lazy from .builders import primary_backup_quorums as primary_backup_quorums
lazy from .builders import read_one_write_all as read_one_write_all
lazy from .builders import tree as tree
lazy from .expression import Expression as Expression
lazy from .expression import Node as Node
lazy from .expression import choose as choose
lazy from .expression import majority as majority
lazy from .expression import parse as parse
lazy from .expression import weighted as weighted
lazy from .search_results import Found as Found
lazy from .search_results import ParetoFront as ParetoFront
lazy from .search_results import SearchResult as SearchResult
lazy from .strategy import Strategy as Strategy
lazy from .system import QuorumSystem as QuorumSystem
lazy from .unavailability import Thresholds as Thresholds
lazy from .unavailability import Unavailability as Unavailability
lazy from .unavailability import thresholds as thresholds
lazy from .ways import QuorumWays as QuorumWays
lazy from .ways import Way as Way

check_kinds(__name__)
