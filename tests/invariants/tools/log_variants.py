"""A plan of a log as the only queue of a system."""

from plan_variants import TARGETS_OF_A_SYSTEM

from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.state.resources import CPU, NETWORK_OUT
from scalemodel.stores import store_of

QUEUE = "log"
PARTITIONS_PER_BROKER = 60
KEYS_OF_A_QUEUE = ("nodes", "zones", "machine", "disk", "disk_bandwidth", "vcpu", "price")


def with_keys_of_a_queue(plan):
    """Return a log with only the keys that a queue can state too, or None for any other plan."""
    workload = plan.workload
    if not store_of(plan.value("system") or "custom").is_log or workload.retention is None or plan.design.regions:
        return None
    if plan.value("workload.read_fraction") is not None:
        return None
    cluster = {key: value for key, value in plan.value("cluster").items() if key in KEYS_OF_A_QUEUE}
    if "machine" not in cluster or "nodes" not in cluster:
        return None
    load = {
        "rate": workload.load.mean() * (1 - workload.read_fraction),
        "object_bytes": workload.mean_object_size,
        "retention": workload.retention,
        "groups": plan.value("workload.groups") or 1,
    }
    load |= {key: plan.value(f"workload.{key}") for key in ("peak", "growth", "as_of") if plan.value(f"workload.{key}")}
    return Plan.of(
        system=plan.value("system"),
        workload=load,
        cluster=cluster | {"zones": plan.design.zones},
        placement={"replicas": plan.design.replicas, "partitions": PARTITIONS_PER_BROKER * plan.design.nodes},
        targets={key: value for key, value in (plan.value("targets") or {}).items() if key in TARGETS_OF_A_SYSTEM},
    )


def is_limited_by_leaders(plan, evaluation):
    """Return whether the work of leaders limits the load of a log, as it is or with all or part of its fix."""
    evaluations = [evaluation]
    if evaluation.recommended is not None:
        change = evaluation.recommended.change
        volume_change = {key: value for key, value in change.items() if key == "cluster.disk"}
        evaluations += [plan.replace(**keys).evaluate() for keys in (change, volume_change)]
    return any(
        other._decision.limit.target.metric.name == "utilisation"
        and other._decision.planned.state(other._decision.limit.situation).named_bottleneck in (CPU, NETWORK_OUT)
        for other in evaluations
    )


def as_only_queue(plan, **keys):
    """Return a system in which services that are free and never busy produce and consume the messages of a log."""
    workload = dict(plan.value("workload"))
    queue = {"system": plan.value("system"), **plan.value("cluster"), "replicas": plan.design.replicas}
    queue |= {"message": workload.pop("object_bytes"), "partitions": PARTITIONS_PER_BROKER * plan.design.nodes}
    queue |= {key: workload.pop(key) for key in ("retention", "groups")}
    service = {"nodes": 9, "capacity": 1e9, "latency": 1e-6, "price": 1e-9}
    return Plan.of(
        requests={"publish": {"rate": workload.pop("rate"), "service": "app", "calls": [QUEUE]}},
        workload=workload,
        services={"app": service, "worker": service},
        queues={QUEUE: queue | {"consumer": "worker"} | keys},
        targets=plan.value("targets") or {},
    )
