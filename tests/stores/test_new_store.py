"""A store owns its facts: a registered product needs no edit elsewhere, and inherits nothing by accident."""

from collections.abc import Iterator

import pytest
from asked import plan
from verdicts import note_texts

from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.state.connection_load import limit_of
from scalemodel.plan.file.tables.names import store_name
from scalemodel.plan.machines.managed_machines import offering_of, system_machine
from scalemodel.stores import STORES, all_stores, store_of
from scalemodel.stores.connection_limits import DefaultLimit
from scalemodel.stores.machine_classes import Family, MachineClasses
from scalemodel.stores.products import PRODUCTS
from scalemodel.stores.service_terms import NO_TERMS, ServiceTerms, VolumePrices
from scalemodel.stores.systems import default_connection_limit

ACME_SQL = STORES["postgresql"].product(
    "acme-sql",
    "Acme Managed SQL",
    also=("acmedb",),
    managed=True,
    machine_classes=MachineClasses("acme.{}", (Family("m6g", ("large", "xlarge"), factor=3.0),)),
    terms=ServiceTerms(sla=0.995, free_replication=True, volume=VolumePrices(0.5, 0.0, 0.0)),
    connection_limit=DefaultLimit("Acme", 250, "Acme's manual"),
    manages=("postgresql",),
)
ACME_CACHE = STORES["redis"].product("acme-cache", "Acme Cache")
ACME_LOG = STORES["kafka"].product("acme-log", "Acme Log")


@pytest.fixture
def registered(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    for product in (ACME_SQL, ACME_CACHE, ACME_LOG):
        monkeypatch.setitem(PRODUCTS, product.name, product)
    yield
    offering_of.cache_clear()


def acme_plan(system: str = "AcmeDB 2", machine: str = "acme.m6g.large", **tables: object) -> Plan:
    cluster = {"machine": machine, "disk": "100 GB", "pricing": "on-demand"}
    return plan(system, 100, 0.5, 2, 2, cluster=cluster, workload={"object_bytes": "1 kB"}, **tables)


@pytest.mark.usefixtures("registered")
def test_a_registered_store_gets_its_terms_limit_and_classes():
    acme = acme_plan(clients={"processes": 30, "pool": 10}, targets={"availability": 0.999})
    answer = acme.evaluate()
    assert acme.design.placing.system == "acme-sql"
    assert answer._decision.bill.parts["nodes"] == pytest.approx(2 * 3.0 * system_machine("m6g.large").on_demand, abs=2)
    assert answer._decision.bill.parts["storage"] == pytest.approx(2 * 100 * 0.5 * 12)
    assert any("99.5%" in note for note in note_texts(answer))
    assert limit_of(acme.design).connections == 250
    assert not answer.holds


@pytest.mark.usefixtures("registered")
def test_the_classes_of_a_registered_store_are_known_to_other_stores():
    assert acme_plan("postgresql").design.machine_system == "acme-sql"
    with pytest.raises(ValueError, match='needs system = "acme-sql"'):
        acme_plan("cassandra")


@pytest.mark.usefixtures("registered")
def test_a_registered_product_can_be_a_cache_or_a_queue():
    service = {"nodes": 3, "latency": "5 ms", "capacity": 500}
    system = Plan.of(
        requests={"read": {"rate": 100, "service": "web"}},
        services={"web": service | {"calls": ["sessions", "events"]}, "worker": service},
        caches={"sessions": {"system": "Acme Cache", "nodes": 3, "machine": "r7g.large", "hits": 1.0}},
        queues={"events": {"system": "Acme Log", "nodes": 3, "partitions": 12, "consumer": "worker"}},
    )
    assert system.evaluate().holds


def test_a_product_inherits_no_terms_and_no_connection_limit():
    product = ACME_SQL.product("acme-lite", "Acme Lite")
    assert (product.terms, product.connection_limit, product.manages) == (NO_TERMS, None, ())
    assert default_connection_limit("redis").connections == 10_000
    assert default_connection_limit("memorydb") is default_connection_limit("Memorystore for Redis") is None


def test_fields_name_only_known_stores_and_engines():
    for store in all_stores().values():
        assert {*store.manages, store.family} <= all_stores().keys()
        assert {*store.connection_limit_by_engine, *store.terms.write_price_by_engine} <= set(store.engines)


def test_each_name_selects_its_own_store():
    for store in all_stores().values():
        for name in (store.name, store.title, *store.also):
            assert store_of(name).name == store_name(name) == store.name


def test_dynamo_is_dynamodb_in_python_as_in_a_plan():
    assert store_of("dynamo").name == plan("dynamo", 100, 0.5, None).design.placing.system == "dynamodb"
