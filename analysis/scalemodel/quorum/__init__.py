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

from typing import TYPE_CHECKING

from .._base.type_checks import check_kinds

if TYPE_CHECKING:
    from .best_systems import pareto as pareto
    from .best_systems import search as search
    from .builders import aurora_quorums as aurora_quorums
    from .builders import grid as grid
    from .builders import hierarchical as hierarchical
    from .builders import paths as paths
    from .builders import primary_backup_quorums as primary_backup_quorums
    from .builders import read_one_write_all as read_one_write_all
    from .builders import tree as tree
    from .expression import Expression as Expression
    from .expression import Node as Node
    from .expression import choose as choose
    from .expression import majority as majority
    from .expression import parse as parse
    from .expression import weighted as weighted
    from .search_results import Found as Found
    from .search_results import ParetoFront as ParetoFront
    from .search_results import SearchResult as SearchResult
    from .strategy import Strategy as Strategy
    from .system import QuorumSystem as QuorumSystem
    from .unavailability import Thresholds as Thresholds
    from .unavailability import Unavailability as Unavailability
    from .unavailability import thresholds as thresholds
    from .ways import QuorumWays as QuorumWays
    from .ways import Way as Way

check_kinds(__name__)
