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

from .._base.type_checks import check_kinds
lazy from ..latency.outage_budget import outages_within_budget as outages_within_budget
lazy from ..latency.outage_budget import overrun_probability as overrun_probability
lazy from .deployment import Deployment as Deployment
lazy from .detectors import FailureDetector as FailureDetector
lazy from .detectors import FixedTimeout as FixedTimeout
lazy from .detectors import PhiAccrual as PhiAccrual
lazy from .detectors import Swim as Swim
lazy from .detectors import compare_detectors as compare_detectors
lazy from .election_timers import ElectionTuning as ElectionTuning
lazy from .election_timers import tune_election as tune_election
lazy from .elections import Election as Election
lazy from .elections import LeaseElection as LeaseElection
lazy from .elections import RaftElection as RaftElection
lazy from .failover import FailoverBudget as FailoverBudget
lazy from .failover import failover_budget as failover_budget
lazy from .failover_steps import FailoverTimeline as FailoverTimeline
lazy from .failover_steps import failover_timeline as failover_timeline
lazy from .leader_based import Batch as Batch
lazy from .leader_based import FlexiblePaxos as FlexiblePaxos
lazy from .leader_based import MultiPaxos as MultiPaxos
lazy from .leader_based import Raft as Raft
lazy from .leader_search import Placements as Placements
lazy from .leader_search import place_replicas as place_replicas
lazy from .leaderless import EPaxos as EPaxos
lazy from .leaderless import FastPaxos as FastPaxos
lazy from .primary_backup import Aurora as Aurora
lazy from .primary_backup import Chain as Chain
lazy from .primary_backup import PrimaryBackup as PrimaryBackup
lazy from .protocols import Protocol as Protocol
lazy from .protocols import compare_protocols as compare_protocols
lazy from .time_without_leader import ElectionDowntime as ElectionDowntime
lazy from .time_without_leader import election_downtime as election_downtime
lazy from .time_without_leader import expected_downtime as expected_downtime
lazy from .time_without_leader import split_vote_probability as split_vote_probability
lazy from .transactions import Spanner as Spanner
lazy from .transactions import TrueTime as TrueTime
lazy from .transactions import TwoPhaseCommit as TwoPhaseCommit
lazy from .transactions import TwoPhaseFit as TwoPhaseFit
lazy from .transactions import fit_two_phase_commit as fit_two_phase_commit

check_kinds(__name__)
