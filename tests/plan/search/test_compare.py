"""`compare`, and the regions of a whole system."""

import json
import math
import re
import tomllib

import pytest
from click.testing import CliRunner
from paths import TEST_PLANS

import scalemodel as sm
from scalemodel.cli import main
from scalemodel.plan import Plan, read_plan

SHOP = (TEST_PLANS / "shop_in_regions.toml").read_text(encoding="utf-8")
TWO, THREE = ["us-east-1", "us-west-2"], ["us-east-1", "us-west-2", "us-east-2"]
CLUSTER = """system = "cassandra"
workload = { rate = 9000, read_fraction = 0.8 }
cluster = { nodes = 6, zones = 3, capacity = 5000, price = 1000 }
targets = { utilisation = "70 %", read_p99 = "20 ms", tolerate = "node" }
"""


def run(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False)


def written(folder, text, name="plan.toml"):
    (folder / name).write_text(text, "utf-8")
    return folder / name


def assert_equal_to_evaluate(option, path):
    answer = read_plan(path).evaluate()
    assert option["holds"] == answer.holds
    assert (option["cost"], option["headroom"]) == pytest.approx((answer.cost, answer._decision.limit.factor - 1))
    assert [check["limit"] for check in option["checks"]] == pytest.approx([c.target.limit for c in answer.checks])
    values = [None if check.value in (None, math.inf) else check.value for check in answer.checks]
    assert [check["value"] for check in option["checks"]] == pytest.approx(values)


@pytest.mark.weekly
def test_one_command_compares_the_alternatives_of_one_file(tmp_path):
    answer = json.loads(run("compare", written(tmp_path, SHOP), "--json").stdout)
    assert answer["best"] == "current"
    assert all("region" in option["tolerates"] for option in answer["options"])
    for option, (regions, replicas) in zip(answer["options"], [(2, 6), (2, 10), (3, 9), (3, 15)], strict=True):
        text = SHOP.partition("[alternatives")[0].replace("replicas = 6", f"replicas = {replicas}")
        text = text.replace(json.dumps(TWO), json.dumps(THREE[:regions]))
        assert_equal_to_evaluate(option, written(tmp_path, text.replace("nodes = 6,", f"nodes = {3 * regions},")))


@pytest.mark.slow
def test_each_column_equals_its_own_file(tmp_path):
    alternatives = {
        "cluster.nodes = 12": ("nodes = 6", "nodes = 12"),
        'system = "scylladb"': ("cassandra", "scylladb"),
        'targets.read_p99 = "2 s"': ("20 ms", "2 s"),
        "rps = 3000": ("9000", "3000"),
    }
    text = CLUSTER + "".join(f"[alternatives.a{number}]\n{line}\n" for number, line in enumerate(alternatives))
    path = written(tmp_path, text)
    options = read_plan(path).compare().to_dict()["options"]
    assert options[1]["changes"] == {"cluster.nodes": 12}
    assert_equal_to_evaluate(options[0], path)
    for option, (old, new) in zip(options[1:], alternatives.values(), strict=True):
        assert_equal_to_evaluate(option, written(tmp_path, CLUSTER.replace(old, new), "own.toml"))


def test_sized_options_have_their_fewest_nodes(tmp_path):
    plan = read_plan(written(tmp_path, CLUSTER))
    comparison = plan.compare(sized=True, replicas=[5, 3])
    assert comparison.best == "replicas 3"
    for option in comparison.options:
        assert option.holds
        assert not option.plan.replace(nodes=option.plan.design.nodes - 3).evaluate().holds


@pytest.mark.weekly
def test_files_and_varied_values(tmp_path):
    small, large = written(tmp_path, CLUSTER, "a.toml"), written(tmp_path, CLUSTER.replace("= 6", "= 12"), "b.toml")
    answer = sm.compare([read_plan(small), read_plan(large)]).to_dict()
    assert (answer["best"], answer["options"][1]["changes"]) == ("b", {"cluster.nodes": 12})
    vary = ["--vary", "nodes=2,6,12", "--vary", 'cluster.regions=["us-east-1"],[us-east-1,us-west-2]']
    assert len(json.loads(run("compare", small, *vary, "--json").stdout)["options"]) == 4
    assert max(map(len, run("compare", small, *vary).stdout.splitlines())) <= 80
    assert json.loads(run("compare", small, "--vary", "nodes=3,6", "--json").stdout)["best"] is None


@pytest.mark.parametrize(
    ("more", "options", "message"),
    [
        ("", [], "nothing to compare"),
        ("[alternatives.big]\ncluster.nodez = 9", [], "alternatives.big: cluster.nodez"),
        ("[alternatives.slow]\ntargets.read_p99 = 20", [], "alternatives.slow: targets.read_p99"),
        ("", ["--vary", "nodes"], "KEY=V1,V2"),
        ("", ["--vary", "rate=40,000"], "40_000"),
        ("", ["--vary", f"nodes={','.join(map(str, range(3, 40)))}"], "32 options"),
    ],
)
def test_mistakes_are_named_and_do_not_affect_the_plan(tmp_path, more, options, message):
    path = written(tmp_path, CLUSTER + more)
    result = run("compare", path, *options)
    assert result.exit_code == 2
    assert message in result.stderr
    assert read_plan(path).design.nodes == 6


@pytest.mark.slow
def test_the_report_shows_the_alternatives_as_text(tmp_path):
    text = (
        'services.web = { nodes = 3, capacity = 900, latency = "1 ms" }\nrequests.get = { rate = 9, service = "web" }'
    )
    path = written(tmp_path, text + '\n[alternatives."<b>$x$"]\nweb.nodes = 2')
    page = read_plan(path).report(tmp_path / "plan.html").read_text("utf-8")
    assert "Which alternative is best?" in page
    assert "&lt;b&gt;$x$" in page
    assert "<b>$x$" not in page


def shop(**values):
    return Plan.of(**tomllib.loads(SHOP)).replace(**values)


def test_regions_apply_to_components_without_their_own():
    parts = shop(**{"services.indexer.regions": 1, "stores.db.regions": 1}).system.parts
    assert {name for name, part in parts.items() if part.regions != 2} == {"indexer", "db"}


def test_a_queue_in_each_region_or_stretched():
    queue = shop().system.parts["events"].rules
    one_region = {"queues.events.regions": 1, "queues.events.nodes": 3, "queues.events.partitions": 12}
    alone = shop(**one_region).system.parts["events"].rules
    assert queue.through(1000, ["region"]) == pytest.approx(alone.through(1000, []))
    assert queue.through(1000, ["node"]) == pytest.approx(alone.through(500, ["node"]))
    two, three = (
        shop(regions=regions, **{"queues.events.span": "stretched"}).system.parts["events"].rules
        for regions in (TWO, THREE)
    )
    assert math.isinf(two.under(0, 1000, ("region",)).utilisation)  # 1 replica is left, and 2 must be in sync
    assert three.under(0, 1000, ("region",)).utilisation < 1
    assert three.latency.mean() - queue.latency.mean() == pytest.approx(1.5 * 0.0725, rel=0.01)
    with pytest.raises(ValueError, match=r"queues\.events\.nodes .* need 9 "):
        shop(regions=THREE)


def test_default_round_trips_and_the_split_of_replicas():
    tables = tomllib.loads(CLUSTER)
    plan = Plan.of(**tables).replace(**{"cluster.regions": TWO, "placement.replicas": 3, "consistency": "QUORUM"})
    assert plan.design.trip("us-west-2") == pytest.approx(0.0725)
    assert "cluster.round_trips" in [default.key for default in plan.assumed]
    assert re.search(
        r"2 \+ 1 .*reach a quorum .*us-west-2\. The quorum is lost if us-east-1 fails", " ".join(plan.notes)
    )
    own = plan.replace(**{"cluster.round_trips": [{"between": TWO[::-1], "seconds": 0.06}]})
    assert own.design.trip("us-west-2") == pytest.approx(0.06)


def test_a_cache_takes_the_defaults_of_its_system():
    cache = {"system": "Redis", "nodes": 6, "machine": "r7a.large", "hits": 0.9, "capacity": None}
    plan = shop(**{"caches.cache": cache})
    redis = Plan.of(
        system="redis", workload={"rate": 1, "read_fraction": 1}, cluster={"nodes": 6, "machine": "r7a.large"}
    )
    assert plan.system.parts["cache"].capacity == pytest.approx(redis.design.capacity)
