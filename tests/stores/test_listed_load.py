"""A listed `Load` is a measurement of the disks, and an observed `rf` counts as the plan's does."""

import pytest

from scalemodel import Plan, read_plan
from scalemodel.plan import SystemPlan
from scalemodel.plan.cluster_model.state.resources import stored_bytes
from scalemodel.plan.cluster_model.state.state import Model

GIB = 2**30
REGIONS = ["us-east-1", "eu-west-1"]


def status(folder, loads, owns="50.0%", heading="Owns (effective)", regions=("dc1",)):
    """Write the output of `nodetool status` for the same loads in GiB in each region."""
    lines = []
    for number, region in enumerate(regions):
        lines += [f"Datacenter: {region}", f"--  Address  Load  Tokens  {heading}  Host ID  Rack"]
        lines += [
            f"UN  10.{number}.0.{n}  {load} GiB  16  {owns}  id{number}{n}  r{n % 3}" for n, load in enumerate(loads)
        ]
    (folder / "status.txt").write_text("\n".join(lines), encoding="utf-8")
    return folder / "status.txt"


def plan_of(source, data=None, disk="1 TB", workload=(), **tables):
    workload = {"rate": 3000, "peak": 1, **dict(workload)} | ({"data": data} if data else {})
    return Plan.of(
        system="cassandra", workload=workload, cluster={"from": source, "capacity": 20_000, "disk": disk}, **tables
    )


def fullest(plan):
    """Return the GiB on the fullest disk."""
    return Model(plan.design, plan.workload).largest_node / GIB


def size_notes(plan):
    return [note for note in plan.notes if "The Load in the node list" in note]


def test_full_disks_fail_whatever_size_the_plan_states(tmp_path):
    plan = plan_of(status(tmp_path, [88] * 3, "100.0%"), "30 GB", disk="100 GB")
    evaluation = plan.evaluate()
    assert evaluation.model.disk_use == pytest.approx(0.945, abs=0.001)
    assert [check.target.metric.name for check in evaluation._decision.missed] == ["disk"]
    assert "88 GiB per replica, but the plan has 27.9 GiB" in " ".join(str(evaluation).split())
    assert stored_bytes(plan.design, plan.workload) == pytest.approx(3 * 30e9, rel=0.001)


def test_planned_data_above_the_listing_counts_without_a_warning(tmp_path):
    plan = plan_of(status(tmp_path, [88] * 3, "100.0%"), "200 GiB")
    assert (fullest(plan), size_notes(plan)) == (pytest.approx(200), [])


def test_the_load_is_the_data_if_the_plan_states_none(tmp_path):
    source = status(tmp_path, [400] * 6)
    plan = plan_of(source)
    assert plan.workload == plan_of(source, "800 GiB").workload
    assert any("Assumed: the listed Load as the data (800 GiB per replica)" in note for note in plan.notes)


def test_a_nearly_empty_cluster_sets_no_size(tmp_path):
    plan = plan_of(status(tmp_path, [0.2] * 6))
    assert Model(plan.design, plan.workload).disk_use is None


@pytest.mark.parametrize("data", [None, "100 GB"])
@pytest.mark.parametrize("owns", ["50.0%", "?"])
def test_the_load_is_rescaled_for_other_nodes_and_replicas(tmp_path, owns, data):
    plan = plan_of(status(tmp_path, [400] * 6, owns), data)
    assert fullest(plan.replace(nodes=12)) == pytest.approx(200, rel=0.05)
    assert fullest(plan.replace(replicas=6)) == pytest.approx(800)
    assert fullest(plan.replace(**{"cluster.from": [], "nodes": 3, "zones": 3})) == pytest.approx(800)


def test_a_size_that_a_user_sets_overrides_the_load(tmp_path):
    status(tmp_path, [88] * 3, "100.0%")
    text = 'system = "cassandra"\nworkload = { rate = 100, data = "30 GiB" }\n'
    text += 'cluster = { from = "status.txt", capacity = 9000, disk = "100 GB" }'
    (tmp_path / "plan.toml").write_text(text, encoding="utf-8")
    plan = read_plan(tmp_path / "plan.toml")
    purged = plan.replace(data="20 GiB")
    assert fullest(purged) == fullest(read_plan(tmp_path / "plan.toml", {"data": "20 GiB"})) == pytest.approx(20)
    assert fullest(purged.replace(rate=200)) == pytest.approx(20)
    assert fullest(purged.replace(data=None)) == pytest.approx(88)
    assert fullest(plan.replace(**{"workload.objects": 10**6})) == pytest.approx(88)
    assert list(plan.compare(data=["20 GiB", "90 GiB"]).to_frame()["holds"])[-2:] == [True, False]


def test_a_saved_purge_warns_that_the_file_has_the_listed_size(tmp_path):
    plan = plan_of(status(tmp_path, [88] * 3, "100.0%"), "30 GiB", disk="100 GB")
    with pytest.warns(UserWarning, match="a listed Load outranks a smaller size in a file"):
        saved = read_plan(plan.replace(data="20 GiB").to_toml(tmp_path / "purged.toml"))
    assert (saved.value("workload.data"), fullest(saved)) == pytest.approx((20 * GIB, 88))
    assert fullest(read_plan(plan.replace(data="90 GiB").to_toml(tmp_path / "grown.toml"))) == pytest.approx(90)


@pytest.mark.parametrize("data", [None, "100 GiB"])
def test_a_plan_that_is_saved_with_more_replicas_keeps_the_listed_size(tmp_path, data):
    plan = plan_of(status(tmp_path, [400] * 6, "?"), data).replace(replicas=6)
    assert fullest(read_plan(plan.to_toml(tmp_path / "six.toml"))) == pytest.approx(800)


def test_a_stated_size_that_equals_the_load_is_no_assumption(tmp_path):
    assert not any("listed Load" in note for note in plan_of(status(tmp_path, [400] * 6), "800 GiB").notes)


def test_a_size_that_a_user_sets_overrides_the_load_of_a_store_in_a_system(tmp_path):
    store = {"system": "cassandra", "from": str(status(tmp_path, [88] * 3, "100.0%")), "capacity": 9000}
    plan = SystemPlan.of(
        {
            "requests": {"get": {"rate": 300, "service": "web"}},
            "services": {"web": {"nodes": 3, "capacity": 9000, "latency": "2 ms", "calls": ["db"]}},
            "stores": {"db": store | {"data": "30 GiB", "disk": "100 GB"}},
        }
    )
    purged = plan.replace(**{"db.data": "20 GiB"})
    plans = plan, purged, purged.replace(**{"web.nodes": 6}), plan.replace(**{"db.objects": 10**6})
    assert [fullest(one.system.parts["db"].rules) for one in plans] == pytest.approx([88, 20, 20, 88], rel=0.001)
    assert (len(size_notes(plan)), size_notes(purged)) == (1, [])
    with pytest.warns(UserWarning, match="a listed Load outranks"):
        purged.to_toml(tmp_path / "purged.toml")


@pytest.mark.parametrize("data", [{}, {"data": "100 GiB"}, {"data": "800 GiB"}])
@pytest.mark.parametrize("regions", [("dc1",), REGIONS])
def test_the_load_of_a_store_in_a_system_is_rescaled_for_other_replicas(tmp_path, regions, data):
    store = {"system": "cassandra", "from": str(status(tmp_path, [400] * 6, "?", regions=regions)), "capacity": 9000}
    plan = SystemPlan.of(
        {
            "requests": {"get": {"rate": 300, "service": "web"}},
            "services": {"web": {"nodes": 3, "capacity": 9000, "latency": "2 ms", "calls": ["db"]}},
            "stores": {"db": store | data | {"disk": "2 TB", "replicas": 3 * len(regions)}},
        }
    )
    doubled = plan.replace(**{"db.replicas": 6 * len(regions)})
    restored = doubled.replace(**{"db.replicas": 3 * len(regions)})
    saved = read_plan(doubled.to_toml(tmp_path / "doubled.toml"))
    assert fullest(saved.system.parts["db"].rules) == pytest.approx(800, rel=0.05)
    plans = plan, doubled, doubled.replace(**{"web.nodes": 6}), restored
    assert [fullest(one.system.parts["db"].rules) for one in plans] == pytest.approx([400, 800, 800, 400], rel=0.05)


def test_each_region_holds_its_own_load(tmp_path):
    source = status(tmp_path, [600] * 6, regions=REGIONS)
    source.write_text(source.read_text("utf-8").replace("600 GiB", "200 GiB", count=6), encoding="utf-8")
    plan = plan_of(source)
    assert fullest(plan) == pytest.approx(600)
    assert stored_bytes(plan.design, plan.workload) == pytest.approx(6 * 400 * GIB, rel=0.001)


@pytest.mark.slow
def test_a_range_of_sizes_does_not_override_the_load(tmp_path):
    data = {"p5": "20 GB", "p50": "30 GB", "p95": "45 GB"}
    plan = plan_of(status(tmp_path, [88] * 3, "100.0%"), data, disk="100 GB")
    assert fullest(plan._varied({"workload.data": 20e9})) == pytest.approx(88)
    assert not plan.evaluate().holds


@pytest.mark.slow
def test_the_fix_makes_room_for_the_load(tmp_path):
    plan = plan_of(status(tmp_path, [88] * 3, "100.0%"), "30 GB", disk="100 GB")
    fixed = plan.replace(**plan.evaluate().options.recommended.change)
    assert fixed.evaluate().holds
    assert fullest(fixed) * fixed.design.nodes == pytest.approx(3 * 88, rel=0.1)


@pytest.mark.parametrize("data", [None, "100 GB"])
def test_a_saved_new_layout_keeps_the_listed_size(tmp_path, data):
    plan = plan_of(status(tmp_path, [400] * 6), data).replace(**{"cluster.from": [], "nodes": 3, "zones": 3})
    plan.to_toml(tmp_path / "new.toml")
    assert fullest(read_plan(tmp_path / "new.toml")) == pytest.approx(800)


@pytest.mark.parametrize(("observed", "expected"), [(300, 440), (500, 500), (9000, 9000)])
def test_the_fuller_of_an_observed_and_a_listed_disk_decides(tmp_path, observed, expected):
    source = status(tmp_path, [440] + [400] * 5)
    plan = plan_of(source, disk="20 TB", observed={"rate": 3000, "disk": f"{observed} GiB"})
    assert fullest(plan) == pytest.approx(expected, rel=0.001)
    assert bool(size_notes(plan)) == (observed < expected)


@pytest.mark.parametrize("owns", ["50.0%", "?"])
def test_the_shares_of_test_data_do_not_skew_a_planned_cluster(tmp_path, owns):
    plan = plan_of(status(tmp_path, [4.9] + [3.2] * 5, owns), "2.4 TB", disk="2 TB")
    assert fullest(plan) * GIB == pytest.approx(1.2e12, rel=0.05)
    assert not any("Load" in note for note in plan.notes)


def test_the_shares_of_real_data_count_at_any_later_size(tmp_path):
    plan = plan_of(status(tmp_path, [820] + [460] * 5), "2.4 TB", disk="2 TB")
    skew = 820 / 520
    assert fullest(plan) * GIB == pytest.approx(skew * 1.2e12, rel=0.001)
    assert fullest(plan._varied({"workload.data": 48e12})) * GIB == pytest.approx(skew * 24e12, rel=0.001)


@pytest.mark.parametrize(("heading", "replicas"), [("Owns (effective)", 1), ("Owns", 3)])
def test_an_effective_ownership_of_100_percent_is_one_replica(tmp_path, heading, replicas):
    plan = plan_of(status(tmp_path, [40] * 6, "16.7%", heading), targets={"tolerate": "node"})
    assert plan.design.replicas == replicas
    assert Model(plan.design, plan.workload).under(3000, "node").without_quorum == pytest.approx(
        1 / 6 if replicas == 1 else 0, abs=0.01
    )


@pytest.mark.parametrize(
    ("placement", "context"),
    [
        ({"rf": 3}, {"rf": 3}),
        ({"rf": 3}, {"replicas": 3}),
        ({"rf": 3}, {"replicas": 6}),
        ({"rf": 3}, {"rf": 6}),
        ({}, {"rf": 3}),
    ],
)
@pytest.mark.parametrize("is_listed", [True, False])
def test_an_observed_rf_means_what_the_plans_rf_means(tmp_path, is_listed, placement, context):
    layout = {"from": status(tmp_path, [490] * 6, regions=REGIONS)} if is_listed else {"nodes": 12, "regions": REGIONS}
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 3000},
        cluster=layout | {"capacity": 20_000, "disk": "1 TB"},
        placement=placement,
        observed={"rate": 3000, "nodes": 12, "disk": "490 GiB"} | context,
    )
    assert plan.design.node.calibration.design.replicas == 6
    assert fullest(plan) == pytest.approx(490, rel=0.001)


@pytest.mark.parametrize("context", [{"rf": 3}, {"replicas": 3}, {"rf": 3, "cluster": {"regions": REGIONS[:1]}}])
def test_an_observation_from_before_the_second_region_has_the_replicas_of_one(context):
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 3000},
        cluster={"nodes": 12, "zones": 3, "regions": REGIONS, "capacity": 20_000, "disk": "1 TB"},
        placement={"rf": 3},
        observed={"rate": 3000, "nodes": 6, "disk": "490 GiB"} | context,
    )
    assert plan.design.node.calibration.design.replicas == 3
    if "cluster" in context:
        assert fullest(plan) == pytest.approx(490, rel=0.001)


def observed_plan(**cluster):
    return Plan.of(
        system="cassandra",
        workload={"rate": 3000},
        cluster={"nodes": 6, "zones": 3, "capacity": 20_000, "disk": "2 TB", **cluster},
        placement={"rf": 3},
        observed={"rate": 3000, "nodes": 6, "rf": 3, "disk": "490 GiB"},
    )


def test_a_change_of_the_regions_never_reaches_the_observation(tmp_path):
    spread = observed_plan().replace(**{"cluster.regions": REGIONS, "rf": 3})
    plans = spread, spread.replace(rate=100), read_plan(spread.to_toml(tmp_path / "spread.toml"))
    assert list(map(fullest, plans)) == pytest.approx([980] * 3, rel=0.001)


def test_an_observed_rf_can_be_replaced():
    plan = observed_plan(regions=REGIONS).replace(**{"observed.rf": 2})
    assert fullest(plan) == pytest.approx(490 * 3 / 2, rel=0.001)
