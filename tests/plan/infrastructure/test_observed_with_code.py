"""[observed] in a plan whose size comes from infrastructure code, or from a listing of the nodes."""

import pytest
from code_files import cluster_plan, database, terraform_state, write

from scalemodel.plan import Plan


def cpu_of(plan):
    return plan.evaluate().model.under(1000).resources["CPU"]


def test_a_smaller_class_in_the_code_does_not_calibrate_again(tmp_path):
    observed = {"rate": 1000, "nodes": 3, "machine": "db.r6g.xlarge", "cpu": 0.3}
    shares = []
    for size in ("xlarge", "large"):
        file = write(tmp_path / f"{size}.json", terraform_state(*database(f"db.r6g.{size}")))
        shares.append(cpu_of(cluster_plan(file, tables={"observed": observed})))
    assert shares == pytest.approx([0.3, 0.6])


def test_code_does_not_supply_the_observed_size(tmp_path):
    file = write(tmp_path / "state.json", terraform_state(*database()))
    with pytest.raises(ValueError, match=r"observed\.nodes is missing"):
        cluster_plan(file, tables={"observed": {"rate": 1000, "machine": "db.r6g.xlarge", "cpu": 0.3}})


@pytest.mark.slow
@pytest.mark.weekly(unless=["size1-0.2"])
@pytest.mark.parametrize(("size", "cpu"), [({}, 0.4), ({"nodes": 12}, 0.2)])
def test_a_listing_supplies_the_observed_size(size, cpu, tmp_path):
    rows = [
        f"UN  10.0.0.{number}  100 GiB  16  50.0%  00000000-0000-4000-8000-{number:012}  {rack}"
        for number, rack in enumerate("aabbcc", 1)
    ]
    head = ["Datacenter: west", "--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"]
    (tmp_path / "status.txt").write_text("\n".join([*head, *rows]), encoding="utf-8")
    cluster = {"from": str(tmp_path / "status.txt"), **size}
    plan = Plan.of(system="cassandra", workload={"rate": 1000}, cluster=cluster, observed={"rate": 1000, "cpu": 0.4})
    assert cpu_of(plan) == pytest.approx(cpu, rel=0.02)
