"""Consensus protocols: commit latency and leader failover time.

A `Deployment` gives the locations of replicas and clients. The protocols (`Raft`, `MultiPaxos`, `EPaxos`, `Spanner`,
...) give the commit latency in a deployment, and `place_replicas` finds the best locations. For leader failures, the
detectors (`PhiAccrual`, `Swim`, ...) give the detection time, `election_downtime` the time without a leader, and
`failover_budget` the number of failovers per year that an SLO allows.

>>> from scalemodel.consensus import Deployment, Raft, RaftElection, election_downtime
>>> from scalemodel.topology import RoundTrips
>>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
>>> round(Raft(Deployment(trips), leader="us").commit_latency("asia").mean(), 3)  # to the leader, and on to a majority
0.23
>>> round(election_downtime(RaftElection(5, timeout=(0.15, 0.3), heartbeat=0.075)).quantile(0.99), 3)
0.229
"""

from typing import TYPE_CHECKING

from .._base.type_checks import check_kinds

if TYPE_CHECKING:
    from ..latency.outage_budget import outages_within_budget as outages_within_budget
    from ..latency.outage_budget import overrun_probability as overrun_probability
    from .deployment import Deployment as Deployment
    from .detectors import FailureDetector as FailureDetector
    from .detectors import FixedTimeout as FixedTimeout
    from .detectors import PhiAccrual as PhiAccrual
    from .detectors import Swim as Swim
    from .detectors import compare_detectors as compare_detectors
    from .election_timers import ElectionTuning as ElectionTuning
    from .election_timers import tune_election as tune_election
    from .elections import Election as Election
    from .elections import LeaseElection as LeaseElection
    from .elections import RaftElection as RaftElection
    from .failover import FailoverBudget as FailoverBudget
    from .failover import failover_budget as failover_budget
    from .failover_steps import FailoverTimeline as FailoverTimeline
    from .failover_steps import failover_timeline as failover_timeline
    from .leader_based import Batch as Batch
    from .leader_based import FlexiblePaxos as FlexiblePaxos
    from .leader_based import MultiPaxos as MultiPaxos
    from .leader_based import Raft as Raft
    from .leader_search import Placements as Placements
    from .leader_search import place_replicas as place_replicas
    from .leaderless import EPaxos as EPaxos
    from .leaderless import FastPaxos as FastPaxos
    from .primary_backup import Aurora as Aurora
    from .primary_backup import Chain as Chain
    from .primary_backup import PrimaryBackup as PrimaryBackup
    from .protocols import Protocol as Protocol
    from .protocols import compare_protocols as compare_protocols
    from .time_without_leader import ElectionDowntime as ElectionDowntime
    from .time_without_leader import election_downtime as election_downtime
    from .time_without_leader import expected_downtime as expected_downtime
    from .time_without_leader import split_vote_probability as split_vote_probability
    from .transactions import Spanner as Spanner
    from .transactions import TrueTime as TrueTime
    from .transactions import TwoPhaseCommit as TwoPhaseCommit
    from .transactions import TwoPhaseFit as TwoPhaseFit
    from .transactions import fit_two_phase_commit as fit_two_phase_commit

check_kinds(__name__)
