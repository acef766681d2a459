"""Stale reads hide no graver drawback of a consistency level."""

from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan
from scalemodel.plan.questions.consistency.wording import other_level_text


def pair(writes):
    return Plan.of(
        system="postgresql",
        workload={"rate": 3000, "read_fraction": 0.7},
        cluster={"nodes": 2, "zones": 2, "capacity": 30_000},
        targets={"tolerate": "zone"},
        consistency={"writes": writes},
    ).consistency()


def drawbacks(answer):
    return answer.to_frame().set_index("consistency")["drawback"]


def test_a_synchronous_pair_stops_wherever_it_reads():
    answer = pair("sync")
    assert "lose their quorum" in drawbacks(answer)["reads from any replica, 1 synchronous standby"]
    assert says(other_level_text(answer._analysis), snapshot("reads from the primary, asynchronous replication"))


def test_an_asynchronous_pair_can_lose_writes_wherever_it_reads():
    text = drawbacks(pair("async"))["reads from any replica, asynchronous replication"]
    assert "stale" in text
    assert "lose acknowledged writes" in text
