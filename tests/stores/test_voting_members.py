"""At most seven members of a MongoDB replica set vote, so further ones add no tolerance."""

import pytest

from scalemodel.plan import Plan, compare

REGIONS = ["us-east-1", "us-west-2", "us-east-2"]


def replica_set(members, system="mongodb", **cluster):
    return Plan.of(
        system=system,
        workload={"rate": 1_000},
        cluster={"nodes": members, "zones": 3, "capacity": 10_000, **cluster},
        placement={"replicas": members},
        risks={"down": {"node": 0.05, "zone": 0.0}},
    )


@pytest.mark.parametrize("members", [8, 9, 12])
def test_members_without_a_vote_add_no_availability(members):
    seven, more = compare({"seven": replica_set(7), "more": replica_set(members)}).options
    assert more._record.figures.downtime == pytest.approx(seven._record.figures.downtime)
    guarantees = more._record.guarantees[""]
    assert (guarantees.nodes, guarantees.write_copies) == (3, 4)


def test_the_votes_are_spread_over_the_regions():
    guarantees = replica_set(9, regions=REGIONS)._model._guarantees[""]
    assert (guarantees.nodes, guarantees.regions) == (3, 1)


def test_all_members_of_another_store_vote():
    assert replica_set(9, "etcd")._model._guarantees[""].nodes == 4
