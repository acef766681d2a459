"""A file with [requests] becomes a system: its components, their numbers, and what is said about mistakes."""

import pytest
from paths import ROOT
from verdicts import advised_change

from scalemodel.plan import Plan, SystemPlan, read_plan
from scalemodel.plan.file.descriptions.system_defaults import store_tables
from scalemodel.services import Call

WEB = {"nodes": 2, "capacity": 100, "latency": "5 ms"}
GET = {"GET /": {"rate": 10, "service": "web"}}


def test_calls_are_read_as_sequential_steps_of_parallel_calls():
    system = read_plan(ROOT / "data/systems/shop.toml").system
    order = next(request for request in system.requests if request.name == "POST /order")
    assert order.calls == (
        (Call("cart"),),
        (Call("stock"), Call("payment")),
        (Call("orders", write=True),),
        (Call("emails"),),
    )
    assert system.order.index("catalog") < system.order.index("products")
    assert (system.peak, system.tolerate, system.utilisation) == (2.0, ("zone",), 0.8)


def test_workers_follow_from_capacity_and_latency():
    """Little's law: 85 payments/s of 187 ms each (log-normal with p50 150 ms and p99 700 ms) take 15.9 workers."""
    parts = read_plan(ROOT / "data/systems/shop.toml").system.parts
    assert parts["payment"].workers == 16
    assert parts["payment"].occupied == pytest.approx(16 / (85 * 0.186769), rel=1e-5)
    assert parts["web"].workers == 4
    assert parts["mailer"].routing == "shared"  # takes the next message of a queue
    assert parts["products"].routing == "key"


def test_messages_go_to_a_consumer_and_a_cache_keeps_its_hits():
    parts = read_plan(ROOT / "data/systems/feed.toml").system.parts
    assert parts["fan-out"].consumer == Call("writer", times=100)
    assert parts["posts"].hits == 0.98
    assert parts["posts"].latency.quantile(0.99) == pytest.approx(0.0003, rel=1e-12)


def test_a_file_without_requests_is_a_cluster_plan():
    assert not isinstance(read_plan(ROOT / "data/designs/session_store.toml"), SystemPlan)


@pytest.mark.parametrize(
    ("tables", "said"),
    [
        ({"services": {"wob": WEB}}, "did you mean 'wob'"),
        ({"services": {"web": WEB | {"calls": ["db"]}}}, "a call of web is 'db'"),
        (
            {"services": {"web": WEB | {"calls": ["api"]}, "api": WEB | {"calls": "web"}}},
            "web -> api -> web form a cycle",
        ),
        ({"services": {"web": {"nodes": 2, "latency": "5 ms"}}}, "neither capacity nor workers"),
        ({"services": {"web": {"nodes": 2, "capacity": 9}}}, "services.web.latency is missing: add it"),
        ({"services": {"web": WEB | {"cals": "db"}}}, "did you mean 'calls'"),
        (
            {"services": {"web": WEB}, "stores": {"web": WEB}},
            r"stores.web has the same name as a service: rename one of them",
        ),
        ({"services": {"web": WEB}, "workload": {"peak": 0.5}}, r"workload.peak must .*got 0.5"),
        (
            {"services": {"web": WEB}, "stores": {"db": {"system": "redis", "nodes": 3, "workers": 8}}},
            r"^stores.db: workers cannot be combined with system: .* instead, such as capacity = 15_000$",
        ),
        (
            {"services": {"web": WEB}, "stores": {"db": {"system": "redis", "capacity": 9_000, "workers": 8}}},
            r"^stores.db: workers cannot be combined with system: remove one of them$",
        ),
        (
            {"services": {"web": WEB}, "stores": {"db": {"system": "cassandra", "nodes": 3}}},
            r"^stores.db: capacity is missing: set the operations per second",
        ),
        (
            {"services": {"web": WEB}, "stores": {"db": {"system": "redis", "nodes": 3, "down": "0.1 %"}}},
            r"^stores.db: down cannot be combined with system: remove one of them$",
        ),
        ({"services": {"web": {"replicas": 3}}}, "^services.web.replicas is not a known key; did you mean 'nodes'"),
        ({"services": {"web": WEB | {"retries": 2}}}, "did you mean 'attempts'"),
        ({"services": {"web": WEB}, "targets": {"latency_ms": 5}}, r"choose from utilisation, .*, tolerate$"),
        (
            {"services": {"web": WEB}, "caches": {"pages": {"system": "mysql", "nodes": 3, "hits": 0.9}}},
            "unknown cache system .*caches.pages.*redis",
        ),
        (
            {"services": {"web": WEB, "db": {"system": "postgresql", "nodes": 3}}},
            r"services.db cannot have the key system: move the component to \[stores\] or \[queues\]",
        ),
    ],
)
def test_invalid_system_tables_are_rejected(tables, said):
    with pytest.raises(ValueError, match=said):
        Plan.of(requests=GET, **tables)


def test_more_nodes_do_not_help_a_component_in_a_single_zone():
    plan = Plan.of(requests=GET, services={"web": WEB | {"zones": 1}}, targets={"tolerate": "zone"})
    assert advised_change(plan.evaluate()) == {"services.web.zones": 3}


def test_a_latency_without_a_unit_is_rejected(tmp_path):
    path = tmp_path / "system.toml"
    path.write_text(
        """
        [requests]
        "GET /" = { rate = 10, service = "web" }
        [services]
        web = { nodes = 2, capacity = 100, latency = { p50 = 5, p99 = 40 } }
        """,
        encoding="utf-8",
    )
    with pytest.raises(ValueError, match=r'services.web.latency.p50 is 5 without a unit: write "5 ms" or "5 s"'):
        read_plan(path)


@pytest.mark.parametrize(
    ("latency", "median"),
    [("10 ms", 0.00693), ({"constant": "10 ms"}, 0.010), ({"p50": "4 ms", "p99": "40 ms"}, 0.004)],
)
def test_a_store_with_rules_accepts_the_same_latency_forms_as_other_components(latency, median):
    """Its own work is all of the request; one duration is the mean of an exponential distribution."""
    store = {"system": "postgresql", "nodes": 1, "zones": 1, "capacity": 9_000, "latency": latency}
    fast = {"nodes": 3, "capacity": 9_000, "latency": "1 us"}
    get = {"rate": 1, "service": "web", "calls": ["db"]}
    found = Plan.of(requests={"GET /": get}, services={"web": fast}, stores={"db": store}).evaluate()
    assert found.requests.p50[0] == pytest.approx(median, rel=0.02)


@pytest.mark.parametrize("order", [("replicas", "placement"), ("placement", "replicas")])
def test_a_stores_table_keeps_the_keys_that_stand_beside_it(order):
    values = {"replicas": 5, "placement": {"num_tokens": 4}}
    tables = store_tables({"system": "cassandra", "nodes": 6} | {key: values[key] for key in order})
    assert tables["placement"] == {"replicas": 5, "num_tokens": 4}
    assert values["placement"] == {"num_tokens": 4}


@pytest.mark.parametrize(
    ("with_table", "loose"),
    [
        ({"nodes": 6, "cluster": {"price": 100}}, {"nodes": 6, "price": 100}),
        ({"replicas": 2, "cluster": {"nodes": 2}}, {"replicas": 2, "nodes": 2}),
        ({"nodes": 6, "cluster": {"azs": 2}}, {"nodes": 6, "zones": 2}),
        ({"nodes": 6, "workload": {"objects": 100}}, {"nodes": 6, "objects": 100}),
        ({"nodes": 6, "replicas": 3, "placement": {"rf": 3}}, {"nodes": 6, "replicas": 3}),
        ({"nodes": 6, "replicas": 1, "placement": {"replicas": 3}}, {"nodes": 6, "replicas": 3}),
        ({"nodes": 6, "placement": {"replicas": 3}, "replicas": 1}, {"nodes": 6, "replicas": 1}),
    ],
)
def test_a_stores_key_means_the_same_in_its_table(with_table, loose):
    def figures(keys):
        stores = {"db": {"system": "cassandra", "capacity": 500} | keys}
        requests = {"GET /": {"rate": 10, "service": "web", "calls": ["db"]}}
        verdict = Plan.of(requests=requests, services={"web": WEB}, stores=stores).evaluate()
        return verdict.cost, verdict.requests.to_csv(), verdict.components.to_csv()

    assert figures(with_table) == figures(loose)
