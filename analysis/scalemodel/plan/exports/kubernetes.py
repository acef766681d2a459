"""A Kubernetes HorizontalPodAutoscaler for a plan."""

from dataclasses import replace
from typing import Any

from ...capacity import Autoscaler, ScalingRules
from ...capacity.autoscaler import DEFAULT_SCALE_UP
from ...errors import InputError
from ...stores import store_of
from ..cluster_model.model import ClusterModel, fewest_nodes
from ..cluster_model.wording.wording import infeasible_reason
from ..plan import Plan
from .escaping import dns_label


def autoscaler(plan: Plan) -> Autoscaler:
    """Return an autoscaler that ranges from the node count for the mean load to that for the highest load.

    An autoscaler sees the mean utilisation of all nodes. The busiest node is above that mean, most of all during a
    tolerated failure, so the autoscaler's target is lower than the plan's by the same factor. It is also lower
    by the autoscaler's tolerance, within which no node is added.

    Examples
    --------
    >>> plan = Plan.of(
    ...     workload={"rate": 10_000, "peak": 2, "objects": 10**8, "alpha": 0.8},
    ...     cluster={"nodes": 24, "zones": 3, "capacity": 2000},
    ...     targets={"utilisation": "70%"},
    ... )
    >>> chosen = autoscaler(plan)
    >>> chosen.min_replicas, chosen.max_replicas, chosen.target
    (15, 33, 0.59)
    """
    design = plan.design
    workload = plan.workload
    targets = replace(plan.targets.least, cost=None)
    max_nodes = fewest_nodes(design, workload, targets)
    min_nodes = fewest_nodes(design, replace(workload, rate=workload.load.mean(), events={}), targets)
    if max_nodes is None or min_nodes is None:
        reason = infeasible_reason(ClusterModel.of(design, workload, targets)) or "they need too many nodes"
        raise InputError(f"no node count meets the plan's targets, because {reason} (see `scalemodel evaluate`)")
    states = replace(plan, design=replace(design, nodes=max_nodes)).evaluate()._decision.states
    mean_state = next(iter(states.values()))
    failure_states = [state for situation, state in states.items() if situation.asked and situation.lost and state.rate]
    failure_utilisations = [state.loaded.utilisation.median * mean_state.rate / state.rate for state in failure_states]
    busiest_utilisation = max(mean_state.loaded.utilisation.median, *failure_utilisations, 0.0)
    cpu_per_bottleneck = (
        mean_state.cpu.mean_utilisation / busiest_utilisation if busiest_utilisation else 1.0
    )  # the autoscaler sees mean CPU
    max_mean_cpu = (targets.utilisation or 1.0) * cpu_per_bottleneck
    target = max(int(100 * max_mean_cpu / (1 + DEFAULT_SCALE_UP.tolerance)), 1) / 100
    return Autoscaler(target, max_nodes, min_nodes)


def manifest(plan: Plan) -> dict[str, Any]:
    """Return the manifest of a HorizontalPodAutoscaler, whose target has the plan's name.

    A cluster with replicas is a StatefulSet. It never scales down by itself, because its data would have to move first.
    """
    store = store_of(plan.design.placing.system)
    if store.managed:
        raise InputError(f"{store.title} is a managed service with no pods to scale: use --to rules instead")
    scaler = autoscaler(plan)
    is_stateful = plan.design.replicas > 1
    max_replicas = max(scaler.max_replicas, plan.design.nodes)
    name = dns_label(plan.title)
    cpu_resource = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": round(100 * scaler.target)}}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": name},
        "spec": {
            "scaleTargetRef": {
                "apiVersion": "apps/v1",
                "kind": "StatefulSet" if is_stateful else "Deployment",
                "name": name,
            },
            "minReplicas": scaler.min_replicas,
            "maxReplicas": max_replicas,
            "metrics": [{"type": "Resource", "resource": cpu_resource}],
            "behavior": {
                "scaleUp": _behaviour(scaler.up),
                "scaleDown": {"selectPolicy": "Disabled"} if is_stateful else _behaviour(scaler.down),
            },
        },
    }


def _behaviour(rules: ScalingRules) -> dict[str, Any]:
    policy_types = {"pods": "Pods", "percent": "Percent"}
    return {
        "stabilizationWindowSeconds": round(rules.window),
        "selectPolicy": rules.select.capitalize(),
        "policies": [
            {"type": policy_types[kind], "value": value, "periodSeconds": round(period)}
            for kind, value, period in rules.policies
        ],
    }
