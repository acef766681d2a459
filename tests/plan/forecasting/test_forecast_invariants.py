"""A forecast is `evaluate` on the grown plan. Generated plans are grown here through their keys, and evaluated."""

import random

import pytest

from scalemodel.plan import Plan

STORES = {
    "cassandra": {"nodes": 6, "machine": "m7i.2xlarge", "disk": 1e12, "iops": 6000},
    "postgresql": {"nodes": 3, "machine": "r7g.2xlarge", "disk": 1e12, "iops": 6000},
    "redis": {"nodes": 6, "machine": "r7g.xlarge"},
    "mongodb": {"nodes": 6, "machine": "r7i.2xlarge", "disk": 1e12},
    "elasticsearch": {"nodes": 6, "machine": "r6g.2xlarge", "disk": 1e12},
    "scylladb": {"nodes": 6, "machine": "i4i.2xlarge"},
    "mysql": {"nodes": 3, "machine": "r6i.xlarge", "disk": 5e11},
    "memcached": {"nodes": 6, "machine": "r7g.large"},
    "cockroachdb": {"nodes": 9, "machine": "m6i.2xlarge", "disk": 1e12},
    "aurora": {"nodes": 3, "machine": "r7g.2xlarge"},
}
TARGETS = {"utilisation": 0.7, "tolerate": "zone"}


def generated_plan(system, seed):
    """Return a plan with up to 50% of headroom for its load, and for its data."""
    generator = random.Random(f"{system} {seed}")
    workload = {
        "rate": 1000,
        "peak": generator.choice([1.0, 1.5, 2.2]),
        "read_fraction": generator.choice([0.5, 0.8, 0.95]),
        "objects": 10_000_000,
        "object_bytes": generator.choice([300, 1000, 4000]),
        "alpha": generator.choice([0.0, 0.5, 0.7]),
    }
    plan = Plan.of(system=system, workload=workload, cluster=STORES[system] | {"zones": 3}, targets=TARGETS)
    disk_shares = [check.used for check in plan.evaluate().checks if check.target.metric.name == "disk" and check.used]
    if disk_shares:
        objects = round(workload["objects"] / disk_shares[0] / generator.uniform(1.05, 1.5))
        workload["objects"] = objects  # in a new plan, because a changed one keeps the shards of its index
        plan = Plan.of(system=system, workload=workload, cluster=plan.value("cluster"), targets=TARGETS)
    rate = round(workload["rate"] * plan.evaluate()._decision.limit.factor / generator.uniform(1.05, 1.5))
    return plan.replace(rate=rate, growth=generator.choice([0.3, 0.6, 1.0]))


def grown(plan, month):
    """Return a plan with the load and the data of the end of a month. Now is the middle of month 0."""
    factor = (1 + plan.value("workload.growth")) ** ((month + 0.5) / 12)
    rate, objects = (factor * plan.value(f"workload.{key}") for key in ("rate", "objects"))
    return plan.replace(**{"workload.rate": rate, "workload.objects": round(objects), "workload.growth": 0.0})


def as_only_store(plan):
    """Return a system in which a service of ample capacity passes each request to the plan's store."""
    keys = {key: plan.value(f"workload.{key}") for key in ("objects", "object_bytes", "alpha")}
    system = plan.value("system")
    rate, read_fraction = plan.value("workload.rate"), plan.value("workload.read_fraction")
    return Plan.of(
        workload={"peak": plan.value("workload.peak"), "growth": plan.value("workload.growth")},
        targets=TARGETS,
        requests={
            "read": {"rate": rate * read_fraction, "service": "app", "calls": ["db"]},
            "write": {"rate": rate * (1 - read_fraction), "service": "app", "calls": ["db.write"]},
        },
        services={"app": {"nodes": 3, "capacity": 1e9, "latency": 1e-6}},
        stores={"db": {"system": system, "zones": 3, **STORES[system], **keys}},
    )


def check_run_out(plan):
    month = plan.evaluate()._decision.outlook.runs_out()
    assert grown(plan, month).evaluate()._decision.missed
    assert month == 0 or not grown(plan, month - 1).evaluate()._decision.missed


def check_steps(plan):
    evaluation = plan.evaluate()
    steps = evaluation.to_dict()["forecast"]["steps"]
    months = [int(step["month"]) for step in steps]
    assert months[:1] == [month for month in [evaluation._decision.outlook.runs_out()] if month < 12]
    for step, month, next_month in zip(steps, months, [*months[1:], 12], strict=False):
        changed_plan = plan.replace(**step["change"])
        assert grown(changed_plan, month).evaluate().cost == pytest.approx(step["cost"], rel=1e-6)
        assert not grown(changed_plan, next_month - 1).evaluate()._decision.missed
    for key in ("cluster.machine", "cluster.disk", "cluster.iops"):
        values = {step["change"][key] for step in steps if key in step["change"]}
        assert values <= {evaluation.recommended.change.get(key)}


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["cassandra", "elasticsearch"])
@pytest.mark.parametrize("system", STORES)
def test_the_grown_plan_passes_until_it_runs_out(system):
    check_run_out(generated_plan(system, 0))


@pytest.mark.weekly
@pytest.mark.parametrize("system", list(STORES)[:3])
def test_with_its_steps_a_plan_passes_in_every_month(system):
    check_steps(generated_plan(system, 1))


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["postgresql", "elasticsearch"])
@pytest.mark.parametrize("system", list(STORES)[1:7])
def test_a_store_runs_out_in_the_same_month_inside_a_system(system):
    plan = generated_plan(system, 2)
    assert as_only_store(plan).evaluate()._decision.outlook.runs_out() == plan.evaluate()._decision.outlook.runs_out()
