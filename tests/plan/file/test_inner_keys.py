"""Messages about the keys inside an inline table name the right key, and advise a spelling that is accepted."""

import re

import pytest
from small_plans import read

from scalemodel.errors import InputError
from scalemodel.plan import Plan, read_plan

CLUSTER = "cluster = { nodes = 6, zones = 3, capacity = 500 }\nworkload.rate = 100\nworkload.objects = 1000\n"
SYSTEM = 'requests.a = { rate = 10, service = "web" }\nservices.web = { nodes = 3, latency = "5 ms", capacity = 100 }\n'


def node_downtime(plan):
    return plan.system.down["node"] if hasattr(plan, "system") else plan.design.risks.failures.node


@pytest.mark.parametrize(
    ("table", "message"),
    [
        ('{ law = "zipf" }', "workload.popularity.alpha is missing"),
        ('{ law = "hotset" }', "workload.popularity.hot_share is missing"),
        ('{ law = "hotset", hot_share = "1%" }', "workload.popularity.hot_requests is missing"),
        ('{ law = "zipf", alpha = -1 }', "workload.popularity.alpha must be 0 or more"),
        ('{ law = "zipf", alhpa = 1 }', "workload.popularity.alhpa is not a known key; did you mean 'alpha'"),
        ('{ law = "zipf", alpha = 1, hot_share = 0.1 }', "workload.popularity.hot_share is not a known key"),
        ('{ law = "pareto" }', "workload.popularity.law must be one of uniform, zipf, hotset"),
        ("{ law = [1] }", "workload.popularity.law must be one of uniform, zipf, hotset"),
        ("{ alpha = 1 }", "workload.popularity.law is missing"),
        ('"zipf"', 'workload.popularity must be a table such as { law = "zipf", alpha = 0.9 }'),
    ],
)
def test_an_error_in_a_popularity_is_about_the_stated_law(table, message, tmp_path):
    with pytest.raises(InputError, match=re.escape(message)):
        read(tmp_path, f"{CLUSTER}workload.popularity = {table}")


@pytest.mark.parametrize("plan", [CLUSTER, SYSTEM], ids=["cluster", "system"])
@pytest.mark.parametrize("share", [0.1, 0.2, 0.49, 0.8])
def test_both_spellings_that_are_advised_for_a_downtime_are_accepted(plan, share, tmp_path):
    with pytest.raises(InputError, match="without a unit") as refusal:
        read(tmp_path, f"{plan}risks.down.node = {share}")
    spellings = re.findall(r'"\d+%"', str(refusal.value))
    downtimes = [node_downtime(read(tmp_path, f"{plan}risks.down.node = {text}")) for text in spellings]
    assert downtimes == pytest.approx([min(share, 1 - share)] * 2)


def test_the_quantiles_of_a_downtime_can_be_large_percentages(tmp_path):
    plan = read(tmp_path, f'{CLUSTER}risks.down.node = {{ p5 = "1%", p50 = "20%", p95 = "30%" }}')
    assert node_downtime(plan) == pytest.approx(0.2)


def test_a_large_downtime_survives_saving(tmp_path):
    plan = Plan.of(workload={"rate": 100}, cluster={"nodes": 6, "capacity": 500}, risks={"down": {"node": 0.2}})
    plan.to_toml(tmp_path / "saved.toml")
    assert node_downtime(read_plan(tmp_path / "saved.toml")) == pytest.approx(0.2)


def test_a_number_in_place_of_a_table_with_free_names_gets_an_example(tmp_path):
    with pytest.raises(InputError, match=re.escape("workload.hot_keys must be a table such as { NAME = … }")):
        read(tmp_path, f"{CLUSTER}workload.hot_keys = 5")


def test_no_unit_is_advised_for_a_share_that_is_too_large_in_any_unit(tmp_path):
    with pytest.raises(InputError, match=re.escape("hot_share must be between 0% and 100% (got 200)")):
        read(tmp_path, f'{CLUSTER}workload.popularity = {{ law = "hotset", hot_share = 200, hot_requests = "50%" }}')


@pytest.mark.parametrize("ratio", [1.5, 6, 20])
def test_a_saved_plan_opens_with_indices_that_are_larger_than_their_data(ratio, tmp_path):
    """0.14.0 saved "600%" as 6, and a table of DynamoDB can have 20 global indices."""
    plan = read(tmp_path, f"{CLUSTER}placement.index_overhead = {ratio}")
    assert plan.design.placing.index_overhead == pytest.approx(ratio)


STORE = (
    SYSTEM.replace('service = "web"', 'service = "web", calls = ["db"]')
    + '[stores.db]\nsystem = "cassandra"\nnodes = 3\nmachine = "i4i.large"\n'
)


@pytest.mark.parametrize(
    ("key", "number", "readings"),
    [
        ("disk", 500, '"500 GB" or "500 B"'),
        ("cluster.memory", 64, '"64 GB" or "64 B"'),
        ("object_bytes", 2, '"2 kB" or "2 B"'),
        ("cpu.read", 80, '"80 us" or "80 ms"'),
    ],
)
def test_an_ambiguous_number_is_refused_in_the_store_of_a_system_too(key, number, readings, tmp_path):
    with pytest.raises(InputError, match=f"stores.db.{key} is {number} without a unit: write {readings}"):
        read(tmp_path, f"{STORE}{key} = {number}")
    (tmp_path / "system.toml").write_text(STORE, encoding="utf-8")
    with pytest.raises(InputError, match=f"stores.db.{key} is {number} without a unit: write {readings}"):
        read_plan(tmp_path / "system.toml", {f"stores.db.{key}": number})
    for index, spelling in enumerate(readings.split(" or ")):
        plan = read(tmp_path, f"{STORE}{key} = {spelling}")
        plan.to_toml(tmp_path / f"{index}.toml")
        assert read_plan(tmp_path / f"{index}.toml") == plan


@pytest.mark.parametrize("line", ["disk = 5e8", "memory = 67108864", "cpu.read = 0.2", "read_fraction = 0.7"])
def test_a_store_keeps_the_plain_numbers_that_python_takes(line, tmp_path):
    plan = read(tmp_path, STORE + line)
    plan.to_toml(tmp_path / "saved.toml")
    assert read_plan(tmp_path / "saved.toml") == plan


def test_the_small_price_that_advice_gives_the_cache_of_a_store_is_yearly(tmp_path):
    store = f"{STORE}objects = 1e6\nalpha = 1\n"
    advised = read(tmp_path, store + 'cache = { objects = 4_000, price = "5.2 / year" }')
    plan = read(tmp_path, store + 'cache = { objects = 1_000, price = "1.3 / year" }')
    assert plan.replace(**{"stores.db.cache.objects": 4000, "stores.db.cache.price": 5.2}) == advised
    assert read(tmp_path, store + "cache = { objects = 4_000, price = 5.2 }") == advised  # as 0.14 saved it
    with pytest.raises(InputError, match=re.escape('"5.2 / h"')):
        plan.replace(**{"stores.db.cache.price": 5.2})


def test_a_small_number_that_a_search_gave_a_store_is_saved_with_its_unit(tmp_path):
    plan = read(tmp_path, STORE)._varied({"stores.db.object_bytes": 4})
    assert 'object_bytes = "4 B"' in plan.to_toml(tmp_path / "saved.toml").read_text(encoding="utf-8")
