"""A stated amount of a resource on another machine: all of the machine's follows it, and less is a cap."""

import pytest

from scalemodel import Plan
from scalemodel.plan.evaluation.display.wording import keys_text
from scalemodel.units import MB, GiB


def database(**cluster):
    return Plan.of(
        system="postgresql",
        workload={"rate": 90_000, "read_fraction": 0.8, "objects": "50M", "object_bytes": "1 kB", "alpha": 0.9},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.2xlarge", "iops": 12_000} | cluster,
        cache={"objects": "5M"},
        targets={"utilisation": "70%"},
    )


@pytest.mark.parametrize(
    ("stated", "moved"),
    [("61 GiB", 128 * 1024 * MB), ("64 GiB", 128 * 1024 * MB), ("64 GB", 128 * 1024 * MB), ("59 GiB", 59 * GiB)],
)
def test_memory_follows_the_machine_unless_it_is_a_cap(stated, moved):
    assert database(memory=stated).design.on_machine("r6i.4xlarge").node.memory == moved


@pytest.mark.parametrize(("stated", "moved"), [(8, 16), (7, 7)])
def test_vcpus_follow_the_machine_unless_they_are_a_cap(stated, moved):
    assert database(vcpu=stated).design.on_machine("r6i.4xlarge").node.vcpu == moved


def test_a_machine_of_the_same_size_changes_no_key():
    assert database(memory="61 GiB").design.on_machine("r7i.2xlarge").node.memory == 61 * GiB


@pytest.mark.slow
def test_stating_the_memory_of_the_machine_keeps_the_advice():
    plan = database(memory="61 GiB")
    change = plan.evaluate().recommended.change
    assert database().evaluate().recommended.change == {"cluster.machine": "r6i.4xlarge"}
    assert keys_text(change) == 'cluster.machine = "r6i.4xlarge", cluster.memory = "131.072 GB"'
    assert plan.replace(**change).evaluate().holds


@pytest.mark.parametrize("share", [1.0, 0.9])
def test_the_network_follows_the_machine_unless_it_is_a_cap(share):
    design = database().design
    stated = share * design.node.network_limit
    moved = design.on_machine("r6i.4xlarge").node.network_limit if share == 1 else stated
    assert database(network=stated).design.on_machine("r6i.4xlarge").node.network == moved
