"""What people type into a plan's file: read as it is meant, or asked about in one sentence that says what to write."""

import datetime
import math
import re

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from verdicts import note_texts
from wording import says

from scalemodel._values.quantity import quantity
from scalemodel.cli import balance, main
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.file.tables.amounts import argument
from scalemodel.plan.file.tables.names import store_name
from scalemodel.stores import STORES
from scalemodel.units import days, years

TABLES = {
    "": {"title": '"Shop"'},
    "workload": {"rate": "40_000", "objects": "1_000_000", "object_bytes": '"2 kB"', "read_fraction": "0.7"},
    "cluster": {"nodes": "12", "zones": "3", "capacity": "15_000"},
    "placement": {},
    "latency": {"read": '{ p50 = "1 ms", p99 = "9 ms" }'},
    "cache": {"bytes": '"1 GB"'},
    "risks": {},
    "clients": {},
    "targets": {"read_p99": '"20 ms"'},
    "events": {},
}


def plan(folder, table, line):
    """Read the plan with another line in one of its tables."""
    key = line.partition("=")[0].strip()
    text = ""
    for name, lines in TABLES.items():
        kept = {each: value for each, value in lines.items() if name != table or each != key}
        if (table, key) == ("cache", "objects"):
            kept.pop("bytes", None)
        text += f"[{name}]\n" * bool(name) + "".join(f"{each} = {value}\n" for each, value in kept.items())
        text += f"{line}\n" * (name == table)
    path = folder / "shop.toml"
    path.write_text(text, encoding="utf-8")
    return read_plan(path)


READ = [
    ("workload", 'rate = "1,000,000"', "workload.load.mean", 1e6),
    ("workload", 'rate = "40K"', "workload.load.mean", 40_000),
    ("workload", 'rate = "40 000 requests/s"', "workload.load.mean", 40_000),
    ("workload", 'rate = "864 M/day"', "workload.load.mean", 10_000),
    ("workload", 'read_fraction = "99,5 %"', "workload.read_fraction", 0.995),
    ("workload", "read_fraction = 95", "workload.read_fraction", 0.95),
    ("workload", "growth = 0.4", "workload.growth", 0.4),
    ("workload", 'growth = "120 percent"', "workload.growth", 1.2),
    ("workload", 'growth = "50 % per year"', "workload.growth", 0.5),
    ("workload", 'rate = "40 k events/s"', "workload.load.mean", 40_000),
    ("cluster", 'nodes = "1,200"', "design.nodes", 1200),
    ("cluster", 'disk = "900gb"', "design.disk", 900e9),
    ("cluster", 'disk = "2 TiB"', "design.disk", 2 * 2**40),
    ("cluster", 'disk = "1 PB"', "design.disk", 1e15),
    ("cluster", 'price = "$1,210"', "design.price", 1210),
    ("cluster", 'price = "100 EUR / month"', "design.price", 1200),
    (
        "cluster",
        'traffic_prices = { zone = "$0.02 per GB" }',
        "design.traffic_prices",
        {"zone": 2e-11, "region": 2e-11},
    ),
    ("cluster", 'rebalance_bandwidth = "400 Mbit"', "design.bandwidth", 50e6),
    ("cluster", 'rebalance_bandwidth = "50 MB/s"', "design.bandwidth", 50e6),
    ("cluster", 'rebalance_bandwidth = "50 MBps"', "design.bandwidth", 50e6),
    ("cluster", 'rebalance_bandwidth = "400 Mbps"', "design.bandwidth", 50e6),
    ("cluster", 'regions = "us-east-1"', "design.regions", ("us-east-1",)),
    ("cluster", "zones = 3.0", "design.zones", 3),
    ("cache", 'policy = "LRU"', "design.cache.policy", "lru"),
    ("cache", 'writes = "Write Back"', "design.cache.writes", "write-back"),
    ("cache", 'ttl = "1 hour"', "design.cache.ttl", 3600),
    ("cache", 'ttl = "1h30m"', "design.cache.ttl", 5400),
    ("cache", "ttl = 300", "design.cache.ttl", 300),
    ("placement", "rf = 5", "design.replicas", 5),
    ("placement", 'scheme = "Ring"', "design.placing.scheme", "ring"),
    ("targets", "availability = 99.9", "targets.availability", 0.999),
    ("targets", 'availability = "99,9 %"', "targets.availability", 0.999),
    ("targets", "availability = 1", "targets.availability", 1.0),
    ("targets", "utilisation = 70", "targets.utilisation", 0.7),
    ("targets", "read_p99 = 0.02", "targets.read_p99", 0.02),
    ("targets", 'read_p99 = "20 MS"', "targets.read_p99", 0.02),
    ("targets", 'tolerate = "AZ"', "targets.tolerate", "zone"),
    ("targets", 'cost = "120,000"', "targets.cost", 120_000),
    ("risks", 'down = { node = "0.5 %" }', "design.risks.failures.node", 0.005),
    ("risks", 'down = { node = "99.5 %" }', "design.risks.failures.node", 0.005),
    ("risks", "down = { node = 99.5 }", "design.risks.failures.node", 0.005),
    ("risks", "down = { node = 0.005 }", "design.risks.failures.node", 0.005),
    ("clients", "timeout = 2", "design.clients.policy.timeout", 2),
    ("workload", 'rate = "5 per ms"', "workload.load.mean", 5000.0),
    ("events", 'Sale = "300 %"', "workload.events", {"Sale": 3.0}),
    ("events", 'Sale = "3x"', "workload.events", {"Sale": 3.0}),
    ("events", 'Sale = "+50 %"', "workload.events", {"Sale": 1.5}),
    ("events", 'Sale = "-20 %"', "workload.events", {"Sale": 0.8}),
    ("workload", 'peak = "+120 %"', "workload.load.peak", 88_000.0),
    ("cache", 'ttl = "5m"', "design.cache.ttl", 300),
]


@pytest.mark.slow(after=11)
@pytest.mark.parametrize(("table", "line", "where", "value"), READ, ids=[each[1] for each in READ])
def test_typed_values_are_parsed_as_intended(tmp_path, table, line, where, value):
    found = plan(tmp_path, table, line)
    for part in where.split("."):
        found = getattr(found, part)
    found = found() if callable(found) else found
    assert found == (pytest.approx(value) if isinstance(value, float) else value)


ASKED = [
    ("targets", "read_p99 = 5", '"5 ms" or "5 s"'),
    ("targets", 'read_p99 = "20"', '"20 ms" or "20 s"'),
    ("targets", 'read_p99 = "1,500 ms"', '"1500 ms" or "1.5 ms"'),
    ("targets", 'read_p99 = "15 m"', '"15 ms" or "15 min"'),
    ("events", 'Sale = { times = 2, in = "3 m" }', '"3 months" or "3 min"'),
    ("cluster", 'price = "1.000 €"', '"1 €" or "1000 €"'),
    ("targets", "stale_reads = 1", '"1%" or "100%"'),
    ("latency", "read = { p50 = 0.8, p99 = 9 }", '"0.8 ms" or "0.8 s"'),
    ("latency", 'read = { law = "lognormal", median = 2, sigma = 0.5 }', "latency.read.median is 2 without a unit"),
    ("workload", "peak = 220", '"220 %" or "220 x"'),
    ("workload", "growth = 60", '"60%" or "6000%"'),
    ("workload", "growth = { p5 = 20, p50 = 40, p95 = 60 }", '"20%" or "2000%"'),
    ("workload", "object_bytes = 2", '"2 kB" or "2 B"'),
    ("workload", 'rate = "150.000"', '"150" or "150000"'),
    ("cluster", "disk = 2000", '"2000 GB" or "2000 B"'),
    ("cluster", 'disk = "900 Gb"', "cluster.disk is ambiguous"),
    ("cluster", 'disk = "900 Gbs"', "cluster.disk is ambiguous"),
    ("cluster", "price = 0.688", '"0.688 / h" or "0.688 / year"'),
    ("cluster", "rebalance_bandwidth = 50", '"50 MB/s" or "50 B/s"'),
    ("cache", "bytes = 8", '"8 GB" or "8 B"'),
    ("clients", "timeout = 500", '"500 ms" or "500 s"'),
    ("clients", "hedge = 50", '"50 ms" or "50 s"'),
    ("risks", "repair = 1", '"1 h" or "1 s"'),
    (
        "risks",
        "down = { node = 0.995 }",
        'risks.down.node is 0.995 without a unit: write "99.5%" for uptime or "0.5%" for downtime',
    ),
    ("risks", "election = { heartbeat = 100, timeout = 1000 }", '"100 ms" or "100 s"'),
    ("events", "Sale = { times = 2, in = 4 }", '"4 months" or "4 days"'),
    ("events", 'Sale = { times = 2, in = "03/05/2099" }', "write 2099-05-03 or 2099-03-05"),
]


@pytest.mark.parametrize(("table", "line", "says"), ASKED, ids=[each[1] for each in ASKED])
def test_an_ambiguous_value_is_refused(tmp_path, table, line, says):
    with pytest.raises(ValueError, match=re.escape(says)) as refused:
        plan(tmp_path, table, line)
    assert f"shop.toml: {table}." in str(refused.value)


@pytest.mark.parametrize(
    ("table", "line"),
    [(table, line) for table, line, _ in ASKED if "without" not in line and "/" not in line and "Gb" not in line],
)
def test_the_spellings_that_an_error_suggests_are_valid(tmp_path, table, line):
    """Each text that a question offers is one that is read."""
    with pytest.raises(ValueError, match="write") as refused:
        plan(tmp_path, table, line)
    offered = re.findall(r'"([^"]+)"', str(refused.value).partition("write")[2])
    assert len(offered) == 2
    for text in offered:
        if text.endswith("B/s"):  # only a key for a bandwidth reads a period
            assert plan(tmp_path, table, f'{line.partition(" =")[0]} = "{text}"').design.bandwidth in (50, 50e6)
            continue
        assert any(_reads(text, kind) for kind in ("seconds", "bytes", "share", "rate", "money", "times"))


def _reads(text, kind):
    try:
        return math.isfinite(quantity(text, kind, "it"))
    except ValueError:
        return False


REFUSED = [
    ("placement", 'scheme = "rign"', "did you mean 'ring'?"),
    (
        "placement",
        'scheme = "cassandra"\nreplication_factor = 5',
        "placement.replication_factor is 5 but placement.replicas is 3: set `replicas` to the total over all regions",
    ),
    (
        "placement",
        "replication_factor = 5",
        "placement.replication_factor is 5 but placement.replicas is 3: set `replicas` to the total over all regions",
    ),
    ("placement", 'scheme = "ring"\nreplication_factor = 5', "did you mean 'replicas'?"),
    ("placement", "vnode = 5", "placement.vnode is not a known key"),
    ("cluster", "traffic_prices = { zone = 0.02 }", 'is 0.02 without a unit: write "0.02 / GB"'),
    ("clients", 'timeout = "15 mss"', "the units are ns, us, µs, ms"),
    ("clients", 'timeout = "15 ds"', "the units are ns, us, µs, ms"),
    ("cluster", 'price = "$100/m"', "the units are k, M, /year, /month, /h"),
    ("targets", 'cost = "$1m"', "the units are k, M, /year, /month, /h"),
    ("cluster", 'disk = "15 ms"', "the units are kB, MB"),
    ("cluster", "replicas = 3", "cluster.replicas is a key of [placement]: move it there"),
    ("cluster", "rf = 3", "cluster.rf is a key of [placement] as `replicas`: move it there"),
    ("cluster", "rate = 3", "cluster.rate is a key of [workload]: move it there"),
    ("events", 'system = "cassandra"', "events.system is a top-level key: move it above the first table"),
    ("targets", 'title = "Shop"', "targets.title is a top-level key: move it above the first table"),
    ("", "nodes = 3", "nodes is a key of [cluster]: move it there"),
    ("cluster", "azs = 3", "cluster.azs and cluster.zones are the same key"),
    ("cache", 'policy = "ARC"', "which needs a trace"),
    (
        "events",
        'Sale = { times = 2, in = "2020-11-27" }',
        "events.Sale.in must be a date in the future (got 2020-11-27)",
    ),
    ("", 'system = "CouchDB"', "unknown system 'couchdb'"),
]


@pytest.mark.parametrize(("table", "line", "says"), REFUSED, ids=[each[1] for each in REFUSED])
def test_an_invalid_value_is_reported_with_its_key(tmp_path, table, line, says):
    with pytest.raises(ValueError, match=re.escape(says)):
        plan(tmp_path, table, line)


def test_an_event_may_have_a_date(tmp_path):
    day = datetime.date.today() + datetime.timedelta(days=200)
    for text in (str(day), f'"{day}"', f'"{day:%d %b %Y}"', f'"{day:%d.%m.%Y}"'):
        found = plan(tmp_path, "events", f"Sale = {{ times = 2, in = {text} }}\n[explore]\n")
        assert found.workload.events["Sale"] == pytest.approx(2.0)
    tables = {"workload": {"rate": 1, "growth": 0.5}, "cluster": {"nodes": 3, "capacity": 9}}
    found = Plan.of(**tables, events={"Sale": {"times": 2, "in": day}}).workload.events["Sale"]
    left = {200, (day - datetime.date.today()).days}  # it may be midnight
    assert any(found == pytest.approx(2 * 1.5 ** (each * days / years)) for each in left)


def test_a_float_in_python_is_in_seconds():
    found = Plan.of(
        workload={"rate": 1},
        cluster={"nodes": 3, "capacity": 9},
        latency={"read": {"p50": 0.8, "p99": 9.0}},
        targets={"read_p99": 20.0, "write_p99": "20 s"},
    )
    assert (found.targets.read_p99, found.targets.write_p99) == (20, 20)
    assert float(found.design.latency.read.quantile(0.99)) == pytest.approx(9)
    assert found.replace(**{"targets.read_p99": 30.0}).targets.read_p99 == 30


def test_a_replication_factor_counts_one_region_or_all():
    where = {"nodes": 12, "capacity": 9, "regions": ["a", "b"]}
    with pytest.raises(
        ValueError,
        match=r"`replicas = 6` for 3 in each region, or `replicas = 3` for the total",
    ):
        Plan.of(workload={"rate": 1}, cluster=where, placement={"rf": 3})
    assert Plan.of(workload={"rate": 1}, cluster=where | {"regions": "a"}, placement={"rf": 3}).design.replicas == 3


@pytest.mark.parametrize("name", STORES)
def test_a_store_is_known_in_any_spelling(name):
    plain = (name, name.upper(), f" {name} ", name.replace("-", " "), f"Amazon {name} 7.2", STORES[name].title)
    for text in (*plain, *STORES[name].also):
        assert store_name(text) == name, text


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["observe", "PLAN", "--prometheus", "x", "--last", "7"], '--last is 7 without a unit: write "7 d" or "7 s"'),
        (["balance", "--nodes", "1.5", "--keys", "PLAN"], "'1.5' is not a valid integer"),
        (["balance", "--nodes", "1,5", "--keys", "PLAN"], "'1,5' is not a valid integer"),
        (
            ["optimize", "PLAN", "--confidence", "many"],
            "--confidence must be a share, such as 0.7 or \"70%\" (got 'many')",
        ),
    ],
)
def test_the_command_line_is_read_as_a_plan_is(tmp_path, arguments, says):
    path = tmp_path / "plan.toml"
    path.write_text("workload = { rate = 10 }\ncluster = { nodes = 3, capacity = 900 }\n", encoding="utf-8")
    answer = CliRunner().invoke(main, [str(path) if each == "PLAN" else each for each in arguments])
    assert answer.exit_code == 2
    assert says in answer.output


def test_options_may_have_commas_and_units(tmp_path):
    path = tmp_path / "plan.toml"
    path.write_text("workload = { rate = 1000 }\ncluster = { nodes = 3, capacity = 900 }\n", encoding="utf-8")
    tests = [["export", str(path), "--to", "locust", "--share", share] for share in ("0.1", "10 %", "10,0%")]
    assert len({CliRunner().invoke(main, each).stdout for each in tests}) == 1
    twice = CliRunner().invoke(main, [*tests[0][:-1], "2"])
    assert says(
        twice.stderr, snapshot('The test generates {} times the planned load. For {}, write "{}".'), 2, "2%", "2%"
    )
    assert [argument(miss, "--miss") for miss in ("0.3", "30", "30 %", "30,0%")] == [0.3] * 4
    nodes = next(each for each in balance.params if each.name == "nodes")
    assert [nodes.type.convert(text, nodes, None) for text in ("1000", "1,000", "1k", "1_000")] == [1000] * 4


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("workload.peak = 88_000", "workload.peak must be a multiple of the mean load, such as 2.2 (got 88000)"),
        ('workload.reads = "70 %"', "workload.reads is not a known key; did you mean 'read_fraction'?"),
        ('risks.election = { heartbeat = 0.1, timeout = 1, disk = "2 ms" }', "risks.election.disk must be a table"),
    ],
)
def test_a_message_says_what_to_write_instead(tmp_path, line, says):
    path = tmp_path / "plan.toml"
    path.write_text(f"{line}\nworkload.rate = 10\ncluster = {{ nodes = 3, capacity = 900 }}\n", encoding="utf-8")
    with pytest.raises(ValueError, match=re.escape(says)):
        read_plan(path)


def test_zones_may_be_listed_in_one_text():
    found = Plan.of(workload={"rate": 1}, cluster={"nodes": 3, "capacity": 9, "zones": "a, b, c"})
    assert found.design.zone_names == ("a", "b", "c")


def test_a_point_that_may_separate_thousands_gets_a_note(tmp_path):
    """TOML has no other reading, so the plan is answered, and says what was read."""
    path = tmp_path / "plan.toml"
    path.write_text("[workload]\nrate = 40.000\npeak = 2.200\n[cluster]\nnodes = 3\ncapacity = 900\n", encoding="utf-8")
    said = "`rate = 40.000` is 40, because a dot is a decimal point in TOML. For thousands, write 40_000."
    assert [note for note in note_texts(read_plan(path).evaluate()) if "thousands" in note] == [said]
