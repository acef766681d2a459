"""A proposed volume can be ordered as it is named."""

import pytest

from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.moves.volume_orders import orderable
from scalemodel.units import GB, GiB, MiB


def rds(disk, data, observed_iops, **cluster):
    return Plan.of(
        system="rds",
        workload={"rate": 6_000, "read_fraction": 0.6, "data": data},
        cluster={"nodes": 2, "zones": 2, "machine": "db.r6g.2xlarge", "disk": disk, "iops": 3_000} | cluster,
        observed={"rate": 6_000, "nodes": 2, "machine": "db.r6g.2xlarge", "cpu": "35%", "iops": observed_iops},
        targets={"utilisation": "70%"},
    )


def test_more_iops_on_rds_need_a_striped_volume():
    """Below 400 GiB, RDS has 3,000 IOPS and no more. From there on it has at least 12,000."""
    plan = rds("200 GB", "100 GB", 2_800)
    change = plan.evaluate().recommended.change
    assert change == {"cluster.disk": 500 * GB, "cluster.iops": 12_000}
    assert plan.replace(**change).evaluate().holds


@pytest.mark.parametrize(("disk", "additions"), [(200 * GB, {"disk": 500 * GB}), (400 * GB, {})])
def test_a_proposed_striped_volume_has_400_gib_but_a_stated_one_of_400_gb_stays(disk, additions):
    design = rds(disk, "100 GB", 500, iops=12_000).design
    needs = {"iops": 14_000, "disk_bandwidth": 0.0}
    assert orderable(design, {"iops": 14_000}, needs, disk) == {"iops": 14_000} | additions


def test_a_volume_that_counts_as_striped_is_not_called_too_small_for_that():
    workload = {"rate": 6_000, "peak": 1, "read_fraction": 0.1, "data": "200 GB", "object_bytes": "100 kB"}
    cluster = {"nodes": 2, "machine": "db.r6i.8xlarge", "disk": "400 GB", "iops": 12_000}
    verdict = Plan.of(system="rds", workload=workload, cluster=cluster).evaluate().verdict
    assert "assumes a volume with 500 MiB/s." in verdict


def test_a_volume_that_grows_past_the_threshold_states_the_included_speeds():
    change = rds("380 GB", "370 GB", 500, disk_bandwidth="125 MiB/s").evaluate().recommended.change
    assert change == {"cluster.disk": 500 * GB, "cluster.iops": 12_000, "cluster.disk_bandwidth": 500 * MiB}


@pytest.mark.parametrize(("disk", "data"), [(199 * GB, 180 * GB), (999 * GB, 900 * GB)])
def test_rds_storage_grows_by_at_least_a_tenth(disk, data):
    change = rds(disk, data, 500).evaluate().recommended.change
    assert list(change) == ["cluster.disk"]
    assert change["cluster.disk"] >= 1.1 * disk


def test_gp3_keeps_its_ratios():
    """A volume takes 500 IOPS for each GiB, and 0.25 MiB/s for each of them."""
    cluster = {"nodes": 1, "machine": "m7i.16xlarge", "disk": "50 GB", "iops": 3_000}
    design = Plan.of(system="postgresql", workload={"rate": 100}, cluster=cluster).design
    needs = {"iops": 0.0, "disk_bandwidth": 0.0}
    assert orderable(design, {"iops": 23_000}, needs, 50 * GB) == {"iops": 23_000}
    assert orderable(design, {"iops": 60_000}, needs, 50 * GB)["disk"] >= 120 * GiB
    assert orderable(design, {"disk_bandwidth": 1_000 * MiB}, needs, 50 * GB)["iops"] == 4_000
