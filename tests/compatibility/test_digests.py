"""The digests by which stored sweeps of 0.13.0 identify objects whose classes have gained a field since."""

from dataclasses import replace

import pytest

from scalemodel._sweeps.value_digest import library_digest
from scalemodel.latency import Exponential
from scalemodel.plan import Plan
from scalemodel.services import Call, Part, Request, System
from scalemodel.workload import Workload


def test_a_new_field_with_its_default_leaves_the_digest():
    web = Part("web", latency=Exponential(0.005), calls=((Call("db"),),))
    system = System("Shop", (Request("GET /", 400, "web"),), {"web": web, "db": Part("db", "store")})
    assert library_digest(Workload(1000)) == "8370b0ba57979c852ac82e738573e2c3bf6c47d36731c8c68183249abf47ea13"
    assert library_digest(system) == "9526b7611a0d3f6bbf34bb80b5fe560358d6fb26f57d55f527d026ccd8c82679"


@pytest.mark.parametrize(
    ("value", "change"), [(Workload(1000), {"_earlier_caches": ((1.0, (0.8,)),)}), (Call("db"), {"_trip": 0.07})]
)
def test_a_new_field_with_another_value_changes_the_digest(value, change):
    assert library_digest(replace(value, **change)) != library_digest(value)


def test_a_plan_without_the_new_fields_equals_the_same_plan_with_them():
    old, new = (Plan.of(workload={"rate": 1000}, cluster={"nodes": 3, "capacity": 5000}) for _ in range(2))
    for part in old._built:
        for name in ("_earlier_caches", "kept_season"):
            getattr(part, "__dict__", {}).pop(name, None)
    vars(old).pop("_digest", None)
    assert old == new


def test_the_round_trips_of_a_system_are_in_its_digest():
    def digest(seconds):
        plan = Plan.of(
            regions=["east", "west"],
            round_trips=[{"between": ["east", "west"], "seconds": seconds}],
            requests={"GET /": {"rate": 300, "service": "web"}},
            services={"web": {"nodes": 2, "capacity": 900, "latency": "5 ms"}},
        )
        return library_digest(replace(plan.system, peak=2.0))

    assert digest(0.07) == digest(0.07) != digest(0.14)
