"""The notebook on replicas counts its options as the store does."""

import pytest

from scalemodel import Plan
from scalemodel.plan.lessons.replica_options import replica_options

REGIONS = ["us-east-1", "us-west-2", "eu-west-1"]
ONE_TO_FIVE = [1, 2, 3, 4, 5]
UNEVEN = dict(zip(REGIONS, (3, 3, 2), strict=True))


@pytest.mark.parametrize(
    ("system", "regions", "replicas", "varied"),
    [
        ("cassandra", REGIONS, 9, {"rf": ONE_TO_FIVE}),
        ("scylladb", REGIONS, UNEVEN, {"rf": [*ONE_TO_FIVE, UNEVEN]}),
        ("cassandra", REGIONS[:1], 3, {"replicas": ONE_TO_FIVE}),
        ("cockroachdb", REGIONS, 7, {"replicas": [*ONE_TO_FIVE, 7]}),
        ("mongodb", REGIONS, 3, {"replicas": ONE_TO_FIVE}),
        ("kafka", REGIONS, 3, {"replicas": ONE_TO_FIVE}),
    ],
    ids=["cassandra", "uneven", "one region", "cockroachdb", "mongodb", "kafka"],
)
def test_the_options_count_per_region_where_the_store_does(system, regions, replicas, varied):
    cluster = {"nodes": 9, "zones": 3, "regions": regions, "capacity": 5000}
    plan = Plan.of(system=system, workload={"rate": 100}, cluster=cluster, placement={"replicas": replicas})
    assert replica_options(plan) == varied
