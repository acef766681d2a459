"""A verdict hides nothing, and is the same for a cluster alone and as the only store of a system."""

import pytest
from verdicts import advised_change, failure, overloaded

from scalemodel._planner.checks import holds
from scalemodel.plan import Plan
from scalemodel.plan.system_model import measurements

ORDERS = {"nodes": 36, "zones": 3, "capacity": 15_000}
KEYS = {"objects": 400_000_000, "alpha": 0.99}


def alone(rate=40_000, system="cassandra", nodes=ORDERS, keys=KEYS, **tables):
    workload = {"rate": rate, "peak": 2.2, "read_fraction": 0.7} | keys | tables.pop("workload", {})
    return Plan.of(system=system, workload=workload, cluster=nodes, **tables)


def within(rate=40_000, system="cassandra", nodes=ORDERS, keys=KEYS, **tables):
    """Return the same cluster behind a gateway that takes no time, and that a provider runs."""
    calls = [[{"to": "db", "share": 0.7}, {"to": "db.write", "share": 0.3}]]
    return Plan.of(
        workload={"peak": 2.2} | tables.pop("workload", {}),
        requests={"any": {"rate": rate, "service": "gateway", "calls": calls}},
        services={"gateway": {"nodes": 1, "capacity": 1e8, "workers": 1, "latency": 1e-8, "down": 0.0, "price": 0}},
        stores={"db": {"system": system} | nodes | keys},
        **tables,
    )


TARGETS = {"utilisation": "70 %", "tolerate": "zone"}
SMALL = {"nodes": 3, "zones": 3, "capacity": 15_000}


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["zone down", "holds"])
@pytest.mark.parametrize(
    "tables",
    [
        {"targets": TARGETS, "events": {"Black Friday": 3.0}},
        {"targets": TARGETS, "rate": 20_000, "events": {"Sale": {"times": 5, "tolerate": "zone"}}},
        {"targets": TARGETS, "rate": 10_000},
        {"targets": TARGETS, "rate": 6_000, "system": "postgresql", "nodes": SMALL, "keys": {}},
        {"targets": TARGETS, "rate": 100, "system": "etcd", "nodes": SMALL | {"zones": 2}, "keys": {}},
        {"rate": 100, "nodes": SMALL | {"disk": "100 GB"}, "keys": KEYS | {"object_bytes": 1_000}},
    ],
    ids=["zone down", "event", "holds", "primary", "two zones", "full disks"],
)
def test_a_cluster_gets_the_same_verdict_alone_and_within_a_system(tables):
    own, whole = alone(**tables).evaluate(), within(**tables).evaluate()
    assert own.holds == whole.holds
    assert own._decision.planned.demand.situations == whole._decision.planned.demand.situations
    assert own._decision.uncovered == whole._decision.uncovered
    assert own.cost == pytest.approx(whole.cost)
    if own.holds:
        assert (own._decision.limit.situation, own._decision.limit.factor) == (
            whole._decision.limit.situation,
            pytest.approx(whole._decision.limit.factor),
        )
        return
    assert own._decision.failure.situation == whole._decision.failure.situation
    for ours, theirs in zip(
        (own._decision.fix, *own._decision.search.alternatives),
        (whole._decision.fix, *whole._decision.search.alternatives),
        strict=True,
    ):
        short = {key.removeprefix("cluster.").removeprefix("placement."): value for key, value in ours.change.items()}
        assert {f"stores.db.{key}": value for key, value in short.items()} == theirs.change
        assert ours.model.cost == pytest.approx(theirs.model.cost)


def test_requests_that_fail_outside_the_targets_are_reported():
    """A quorum of 2 is 2, and each of 4 nodes has half of the keys."""
    placement = {"replicas": 2, "replication_factor": 2}
    plan = alone(1_000, nodes={"nodes": 4, "capacity": 10_000}, keys={}, placement=placement)
    answer = plan.evaluate()
    assert answer.holds
    assert answer.to_dict()["uncovered"] == ["a node lost"]
    assert [check.value for check in answer._decision.shown_checks if check.target.metric.name == "without_quorum"] == [
        pytest.approx(0.5)
    ]
    assert "one node down" in answer.verdict


@pytest.mark.weekly
@pytest.mark.parametrize("kind", [alone, within])
def test_an_event_can_make_its_failure_binding(kind):
    """With a zone down, the busiest node is at 109% of its capacity in the event, and at 80% at peak."""
    shown = kind(targets={"tolerate": "zone"}, events={"Sale": 3}).evaluate()
    assert shown.holds
    assert shown.to_dict()["uncovered"] == ["Sale, a zone lost"]
    binding = kind(events={"Sale": {"times": 3, "tolerate": "zone"}}).evaluate()
    assert failure(binding)[1:] == overloaded("", "Sale, a zone lost", 1.094)[1:]
    assert not binding._decision.uncovered
    assert (
        kind(events={"Sale": 3}).replace(**{"events.Sale.tolerate": "zone"}).evaluate()._decision.fix.change
        == binding._decision.fix.change
    )


@pytest.mark.slow
@pytest.mark.parametrize("kind", [alone, within])
def test_the_verdict_reports_that_a_plan_has_no_targets(kind):
    answer = kind().evaluate()
    assert (answer.holds, answer.to_dict()["has_targets"]) == (True, False)
    assert "no targets" in answer.title
    assert "All targets met" not in answer.verdict
    assert kind(targets={"tolerate": "node"}).evaluate()._decision.has_targets


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("kind", [alone, within])
def test_the_fix_for_a_growing_plan_covers_one_year(kind):
    tables = {"rate": 30_000, "targets": TARGETS}
    growing = kind(**tables, workload={"growth": "50 %"}).evaluate()
    assert growing.holds
    later = kind(**tables | {"rate": 45_000}, keys=KEYS | {"objects": 600_000_000}).evaluate()
    assert growing._decision.fix.change == later._decision.fix.change


@pytest.mark.slow
def test_the_headroom_ends_where_retries_prevent_recovery():
    """The nodes serve 12,000 requests/s. With 3 attempts, they do not recover from a third of that."""
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 2_500, "read_fraction": 0.5},
        cluster={"nodes": 6, "capacity": 5_000},
        clients={"attempts": 3, "timeout": "500 ms"},
    )
    limit = plan.evaluate()._decision.limit
    assert (limit.target.metric.name, limit.factor) == ("recovery", pytest.approx(1.6, rel=0.04))
    assert plan.headroom()._numbers["alert_rate"] == pytest.approx(4_000, rel=0.04)
    assert not plan.replace(rate=2_500 * 1.7).evaluate().holds


def groups(number, **gateway):
    """Return groups of a front and a busy back service, each with its own request whose p99 is missed."""
    node = {"nodes": 3, "workers": 1, "latency": "10 ms"}
    services = {f"front{i}": node | {"workers": 4, "calls": [f"back{i}"]} for i in range(number)}
    services |= {f"back{i}": node for i in range(number)} | gateway
    requests = {f"r{i}": {"rate": 250, "p99": "80 ms", "service": f"front{i}"} for i in range(number)}
    if gateway:
        requests = {name: keys | {"service": "gateway", "calls": [keys["service"]]} for name, keys in requests.items()}
    return Plan.of(requests=requests, services=services)


@pytest.mark.parametrize("gateway", [{}, {"gateway": {"nodes": 9, "workers": 50, "latency": "0.1 ms"}}])
def test_a_fix_changes_only_what_a_missed_check_depends_on(gateway):
    one, three = groups(1, **gateway).evaluate(), groups(3, **gateway).evaluate()
    assert advised_change(three) == {
        key.replace("0", str(i)): nodes for i in range(3) for key, nodes in advised_change(one).items()
    }
    assert holds(three._decision.fix.model)


def test_groups_that_share_nothing_are_not_computed_together(monkeypatch):
    computed, state_in = [], measurements.state_in
    monkeypatch.setattr(
        measurements, "state_in", lambda system, at: computed.append(len(system.parts)) or state_in(system, at)
    )
    work = []
    for number in (1, 4):
        computed.clear()
        measurements._measurements_of.cache_clear()  # an earlier test has measured some of these groups
        assert groups(number).evaluate()._decision.fix
        work.append(sum(computed))
    assert work[1] <= 4 * work[0]
