"""The regions, the `Owns` and the `Load` of a listing count like stated keys."""

import pandas as pd
import pytest
from click.testing import CliRunner

from scalemodel import Plan, read_plan
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan.cluster_model.state.consistency import always_fresh
from scalemodel.plan.cluster_model.state.guarantees import write_copies
from scalemodel.plan.cluster_model.state.state import Model

WORKLOAD = {"rate": 5000, "peak": 1, "read_fraction": 0.8, "data": "450 GB"}
REGIONS = ("us-east-1", "eu-west-1")
GIB_OF_DISK = 2**30 / 500e9

each_form = pytest.mark.parametrize("form", ["status", "ring"])


def listing(folder, owns_by_region, form="status", loads=None):
    """Write the output of nodetool for nodes with evenly spaced tokens, which take turns in three racks."""
    lines = []
    for number, (region, owns) in enumerate(owns_by_region.items()):
        lines.append(f"Datacenter: {region}")
        for node, share in enumerate(owns):
            name = f"10.{number}.0.{node}"
            load = loads[node] if loads else "400 GiB"
            rack = "abc"[node % 3]
            token = -(2**63) + node * 2**64 // len(owns) + number
            status = f"UN  {name}  {load}  16  {share}  id-{name}  {rack}"
            lines.append(status if form == "status" else f"{name}  {rack}  Up  Normal  {load}  {share}  {token}")
    path = folder / "nodes.txt"
    path.write_text("\n".join(lines), encoding="utf-8")
    return path


def plan_of(source, system="cassandra", cluster=(), **tables):
    cluster = {"from": source, "capacity": 20_000, "disk": "500 GB", **dict(cluster)}
    return Plan.of(system=system, workload=WORKLOAD, cluster=cluster, **tables)


def replicas_of(plan):
    return list(plan.design.held.values())


def fullest_disk(plan):
    return Model(plan.design, plan.workload).disk_use


@each_form
@pytest.mark.parametrize("system", ["cassandra", "scylladb"])
@pytest.mark.parametrize("owns", ["100.0%", "?"])
def test_two_datacenters_have_three_replicas_each(tmp_path, form, system, owns):
    plan = plan_of(listing(tmp_path, dict.fromkeys(REGIONS, [owns] * 3), form), system)
    assert replicas_of(plan) == [3, 3]
    assert fullest_disk(plan) == pytest.approx(0.9)
    assert plan == plan.replace(**{"cluster.regions": list(REGIONS)})


@pytest.mark.parametrize(("system", "expected"), [("cassandra", [3, 3]), ("kafka", [2, 1])])
def test_the_regions_of_a_table_count_in_every_form(tmp_path, system, expected):
    names = [f"10.0.0.{node}" for node in range(6)]
    frame = pd.DataFrame({"node": names, "zone": list("abcabc"), "region": [REGIONS[0]] * 3 + [REGIONS[1]] * 3})
    frame.to_csv(tmp_path / "zones.csv", index=False)
    without_regions = listing(tmp_path, {"dc1": ["?"] * 6})
    for source in (frame, tmp_path / "zones.csv", [without_regions, tmp_path / "zones.csv"]):
        cluster = {"from": source, "capacity": 20_000}
        plan = Plan.of(system=system, workload={"rate": 100, "object_bytes": "1 kB"}, cluster=cluster)
        assert replicas_of(plan) == expected


def test_a_table_of_zones_keeps_the_listed_regions(tmp_path):
    rows = [f"10.{region}.0.{node},zone-{node}" for region in range(2) for node in range(3)]
    (tmp_path / "zones.csv").write_text("\n".join(["node,zone", *rows]), encoding="utf-8")
    source = [listing(tmp_path, dict.fromkeys(REGIONS, ["100%"] * 3)), tmp_path / "zones.csv"]
    assert plan_of(source).design.held == dict.fromkeys(REGIONS, 3)


def test_unknown_regions_still_need_round_trips(tmp_path):
    with pytest.raises(InputError, match="needs round_trips"):
        plan_of(listing(tmp_path, dict.fromkeys(["dc1", "dc2"], ["100%"] * 3)))


@pytest.mark.parametrize(
    ("placement", "expected"),
    [({"replicas": 3}, [2, 1]), ({"replicas": {"us-east-1": 1, "eu-west-1": 2}}, [1, 2]), ({"rf": 2}, [2, 2])],
)
def test_stated_replicas_outrank_the_listing(tmp_path, placement, expected):
    plan = plan_of(listing(tmp_path, dict.fromkeys(REGIONS, ["100%"] * 3)), placement=placement)
    assert replicas_of(plan) == expected
    assert not any("Owns" in note for note in plan.notes)


@pytest.mark.parametrize(
    ("owns", "rf", "expected"),
    [
        (["100%"] * 3, 6, [3, 3]),
        (["?"] * 6, "6", [3, 3]),
        (["50%"] * 4, 4, [2, 2]),
        (["100%"] * 6, 6, [6, 6]),
        (["50%"] * 6, 5, [5, 5]),
        (["25%"] * 4, 2, [2, 2]),
    ],
)
def test_an_rf_that_only_the_total_of_the_listing_explains_is_that_total(tmp_path, owns, rf, expected):
    assert replicas_of(plan_of(listing(tmp_path, dict.fromkeys(REGIONS, owns)), placement={"rf": rf})) == expected


@pytest.mark.parametrize(
    ("owns", "default"),
    [({"dc1": ["50%"] * 4}, 2), (dict.fromkeys(REGIONS, ["100%"] * 3), 6), (dict.fromkeys(REGIONS, ["?"] * 3), 6)],
)
def test_an_observation_needs_the_replicas_unless_they_are_the_listed_ones(tmp_path, owns, default):
    source = listing(tmp_path, owns)
    observed = {"rate": 5000, "disk": "400 GB"}

    def observed_plan(replicas):
        tables = {"workload": {"rate": 5000}, "cluster": {"from": source, "capacity": 20_000}, "observed": observed}
        return Plan.of(system="cassandra", placement={"replicas": replicas}, **tables)

    assert observed_plan(default).design.replicas == default
    with pytest.raises(InputError, match=rf"replicas = {default} \(the default\) or 3"):
        observed_plan(3)


def test_the_rf_of_a_file_applies_to_each_listed_datacenter(tmp_path):
    listing(tmp_path, dict.fromkeys(REGIONS, ["100%"] * 3))
    text = (
        'system = "cassandra"\nworkload.rate = 100\nplacement.rf = 2\ncluster = { from = "nodes.txt", capacity = 900 }'
    )
    (tmp_path / "plan.toml").write_text(text, encoding="utf-8")
    assert replicas_of(read_plan(tmp_path / "plan.toml")) == [2, 2]
    assert replicas_of(read_plan(tmp_path / "plan.toml", {"rf": 1})) == [1, 1]
    assert replicas_of(read_plan(tmp_path / "plan.toml").replace(rf=3)) == [3, 3]


@each_form
@pytest.mark.parametrize(
    ("owns", "expected"),
    [
        (["50.00%"] * 4, 2),
        (["100.0%"] * 5, 5),
        (["66,6%"] * 3, 2),
        (["25.0%"] * 4, 3),  # old versions print the shares of one copy
        (["?"] * 4, 3),
        (["60.0%"] * 4, 3),  # one of five lines is missing
    ],
)
def test_the_sum_of_owns_is_the_default_of_the_replicas(tmp_path, form, owns, expected):
    plan = plan_of(listing(tmp_path, {"dc1": owns}, form))
    assert replicas_of(plan) == [expected]
    assert any(f"{expected} replicas from the listed Owns" in note for note in plan.notes) == (expected != 3)


def test_two_listed_replicas_lose_their_quorum_with_a_node(tmp_path):
    plan = plan_of(listing(tmp_path, {"dc1": ["50.00%"] * 4}, "ring"), targets={"tolerate": "node", "disk": "100%"})
    assert not plan.evaluate().holds
    assert plan.replace(replicas=3, data="450 GB").evaluate().holds


@each_form
@pytest.mark.parametrize(
    ("second_owns", "expected"), [(["66.7%"] * 3, [3, 2]), (["33.3%"] * 3, [3, 1]), (["0.0%"] * 3, [3, 0])]
)
def test_each_datacenter_has_its_own_replicas(tmp_path, form, second_owns, expected):
    plan = plan_of(listing(tmp_path, {REGIONS[0]: ["100.0%"] * 3, REGIONS[1]: second_owns}, form))
    assert replicas_of(plan) == expected
    assert fullest_disk(plan) == pytest.approx(0.9)
    assert plan.replace(**{"cluster.disk": "1 TB"}).evaluate().holds


@each_form
def test_a_nearly_empty_cluster_shows_neither_replicas_nor_data(tmp_path, form):
    plan = plan_of(listing(tmp_path, {"dc1": ["33.3%"] * 6}, form, ["900 KiB"] + ["70 KiB"] * 5))
    assert replicas_of(plan) == [3]
    assert fullest_disk(plan) == fullest_disk(plan_of(listing(tmp_path, {"dc1": ["33.3%"] * 6}, form, ["9 KiB"] * 6)))


@each_form
@pytest.mark.parametrize("owns", ["50.0%", "?"])
def test_the_fullest_disk_follows_the_load(tmp_path, form, owns):
    plan = plan_of(listing(tmp_path, {"dc1": [owns] * 6}, form, ["840 GiB"] * 3 + ["360 GiB"] * 3))
    assert fullest_disk(plan) == pytest.approx(840 * GIB_OF_DISK, rel=1e-3)
    plan = plan.replace(data="450 GB")
    assert fullest_disk(plan) == pytest.approx(0.45 * 1.4, rel=1e-3)
    assert fullest_disk(plan.replace(nodes=12)) == pytest.approx(0.225 * 1.4, rel=0.1)


@pytest.mark.slow
@each_form
def test_requests_follow_the_keys_and_data_follows_the_load(tmp_path, form):
    plan = plan_of(listing(tmp_path, {"dc1": ["50.0%"] * 6}, form, ["840 GiB"] * 3 + ["360 GiB"] * 3))
    answer = plan.load_balance()
    assert answer.busy[0] == pytest.approx(answer.busy[-1], rel=0.01)
    assert answer.fullest_to_mean == pytest.approx(1.4)
    assert plan.moving_data().fullest_disk == pytest.approx(840 * GIB_OF_DISK)


def test_an_observed_disk_is_that_of_the_fullest_listed_node(tmp_path):
    source = listing(tmp_path, {"dc1": ["50.0%"] * 6}, loads=["400 GiB"] * 3 + ["200 GiB"] * 3)
    cluster = {"from": source, "capacity": 20_000, "disk": "500 GB"}
    plan = Plan.of(
        system="cassandra", workload={"rate": 100}, cluster=cluster, observed={"rate": 100, "disk": "450 GB"}
    )
    assert fullest_disk(plan) == pytest.approx(0.9)


def init_from(tmp_path, source, *options):
    result = CliRunner().invoke(main, ["init", str(tmp_path / "plan.toml"), "--from", str(source), *options])
    assert result.exit_code == 0, result.output
    return read_plan(tmp_path / "plan.toml")


@each_form
@pytest.mark.parametrize("regions", [REGIONS, ("dc1", "dc2")])
def test_init_takes_a_listing(tmp_path, form, regions):
    plan = init_from(tmp_path, listing(tmp_path, dict.fromkeys(regions, ["50%"] * 4), form))
    assert (plan.value("system"), plan.design.nodes, replicas_of(plan)) == ("cassandra", 8, [2, 2])


@pytest.mark.parametrize(
    ("text", "options", "system"),
    [
        ("node,zone\na,1\nb,2\nc,3\n", ["--system", "kafka"], "kafka"),
        ("".join(f"{n}f, started, m{n}, http://h{n}:2380, http://h{n}:2379, false\n" for n in range(3)), [], "etcd"),
    ],
)
def test_init_takes_the_listings_of_other_stores(tmp_path, text, options, system):
    (tmp_path / "nodes.txt").write_text(text, encoding="utf-8")
    plan = init_from(tmp_path, tmp_path / "nodes.txt", *options)
    assert (plan.value("system"), plan.design.nodes) == (system, 3)


@pytest.mark.parametrize(("system", "copies"), [("kafka", (3, 0)), ("cassandra", (0, 0))])
def test_only_a_ring_can_leave_a_region_without_replicas(system, copies):
    cluster = {"nodes": 6, "regions": list(REGIONS), "capacity": 1000}
    placement = {"replicas": dict(zip(REGIONS, copies, strict=True))}
    with pytest.raises(InputError, match="at least 1"):
        Plan.of(system=system, workload={"rate": 10, "object_bytes": "1 kB"}, cluster=cluster, placement=placement)


def test_a_datacenter_without_replicas_weakens_no_guarantee(tmp_path):
    design = plan_of(listing(tmp_path, {REGIONS[0]: ["0%"] * 3, REGIONS[1]: ["100%"] * 3})).design
    assert (design.regions[0], write_copies(design), always_fresh(design)) == (REGIONS[1], 2, True)


def table_of_nodes(*sizes):
    rows = [
        (f"{region}-{n}", "abc"[n % 3], region)
        for region, size in zip(REGIONS, sizes, strict=True)
        for n in range(size)
    ]
    return pd.DataFrame(rows, columns=["node", "zone", "region"])


@each_form
def test_a_small_datacenter_without_owns_has_a_replica_on_each_node(tmp_path, form):
    source = listing(tmp_path, {REGIONS[0]: ["?"] * 6, REGIONS[1]: ["?"] * 2}, form)
    assert replicas_of(plan_of(source)) == [3, 2]
    assert replicas_of(plan_of(source, cluster={"regions": dict.fromkeys(REGIONS, 6)})) == [3, 3]


@pytest.mark.parametrize("system", ["custom", "cassandra", "mongodb"])
def test_the_default_replicas_fit_the_regions_of_a_table(system):
    assert replicas_of(plan_of(table_of_nodes(2, 1), system)) == [2, 1]


@each_form
def test_an_rf_without_a_system_follows_the_tool_of_the_listing(tmp_path, form):
    for source, expected in (
        (listing(tmp_path, dict.fromkeys(REGIONS, ["?"] * 3), form), [3, 3]),
        (table_of_nodes(3, 3), [2, 1]),
    ):
        plan = Plan.of(workload=WORKLOAD, cluster={"from": source, "capacity": 20_000}, placement={"rf": 3})
        assert replicas_of(plan) == expected


@each_form
def test_nodes_with_an_unknown_load_do_not_make_a_cluster_empty(tmp_path, form):
    plan = plan_of(listing(tmp_path, {"dc1": ["66.7%"] * 3}, form, ["400 GiB", "?", "?"]))
    assert (replicas_of(plan), fullest_disk(plan)) == ([2], pytest.approx(400 * GIB_OF_DISK, rel=0.01))


def test_a_stale_load_does_not_fill_the_other_disks(tmp_path):
    plan = plan_of(listing(tmp_path, {"dc1": ["50.0%"] * 6}, loads=["400 GiB"] * 5 + ["2 GiB"]))
    assert fullest_disk(plan) == pytest.approx(400 * GIB_OF_DISK, rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize(("owns", "words"), [("50.0%", "The tokens explain 0%"), ("?", "With the listed tokens")])
def test_other_tokens_are_not_said_to_cure_what_the_tokens_do_not_cause(tmp_path, owns, words):
    plan = plan_of(listing(tmp_path, {"dc1": [owns] * 6}, loads=["840 GiB"] * 3 + ["360 GiB"] * 3))
    assert words in " ".join(str(plan.load_balance()).split())


@each_form
def test_the_fullest_disk_can_be_in_the_second_datacenter(tmp_path, form):
    source = listing(
        tmp_path, {REGIONS[0]: ["50.0%"] * 6, REGIONS[1]: ["100.0%"] * 3}, form, ["440 GiB"] + ["380 GiB"] * 5
    )
    assert fullest_disk(plan_of(source)) == pytest.approx(0.9 * 1.1)
