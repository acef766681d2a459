"""Exports of a plan for other tools: alert rules, a dashboard, load tests and an autoscaler."""

import json
from typing import Any, Literal, get_args

lazy import yaml

from ..._base import check as _check
from ...errors import InputError
from ..cluster_model.model import has_bounded_capacity
from ..file.descriptions.plan_type import only_for_clusters
from ..monitoring.metrics import Metrics
from ..monitoring.store_metrics import StoreMetrics, metrics_of, with_selector
from ..plan import Plan
from .alert_rules import BOUND_TEXT, comment_lines, exporter_comment, header_comment, rules
from .grafana import dashboard
from .kubernetes import autoscaler, manifest
from .load_test import LoadTest
lazy from ..file.descriptions.system_description import SystemDescription
lazy from .system_exports import rules_comment, system_locust, system_rules

Target = Literal["rules", "dashboard", "locust", "jmeter", "hpa"]


def export(plan: Plan | SystemDescription, to: Target, metrics: Metrics | None = None, share: float = 1.0) -> str:
    """Export a plan as a file for another tool.

    Parameters
    ----------
    plan : Plan or SystemPlan
        Its targets become the thresholds of alerts, and its workload becomes the profile of a load test.
    to : {"rules", "dashboard", "locust", "jmeter", "hpa"}
        The format: Prometheus recording and alerting rules, a Grafana dashboard, a load test for Locust or JMeter, or
        a Kubernetes autoscaler. A whole system supports only "rules" and "locust".
    metrics : Metrics, optional
        The names of the Prometheus metrics, for rules and dashboards. By default, those of the store's exporter.
    share : float
        The fraction of the plan's load that a load test generates, for a smaller test system.

    Returns
    -------
    str
        The content of the file: YAML for "rules" and "hpa", JSON for "dashboard", Python for "locust", and XML for
        "jmeter". Nothing is written to disk.

    Examples
    --------
    >>> plan = Plan.of(workload={"rate": 1000}, cluster={"nodes": 3, "capacity": 2000})
    >>> print(export(plan, "hpa").splitlines()[0])
    apiVersion: autoscaling/v2
    """
    _check.one_of(to, "the target", get_args(Target))
    if not isinstance(plan, Plan):
        return _export_system(plan, to, metrics or Metrics(), share)
    if to == "locust":
        return LoadTest(plan, share).locust()
    if to == "jmeter":
        return LoadTest(plan, share).jmeter()
    if to == "dashboard":
        return json.dumps(dashboard(plan, metrics), indent=2, ensure_ascii=False) + "\n"
    if to == "rules":
        return _comment(plan, metrics or Metrics()) + _yaml(rules(plan, metrics))
    return (comment_lines(BOUND_TEXT) if has_bounded_capacity(plan._model) else "") + _yaml(manifest(plan))


def _comment(plan: Plan, metrics: Metrics) -> str:
    plan_metrics = metrics_of(plan, metrics)
    return (
        exporter_comment(plan, plan_metrics)
        if isinstance(plan_metrics, StoreMetrics)
        else header_comment(with_selector(plan, metrics))
    )


def _export_system(plan: SystemDescription, to: Target, metrics: Metrics, share: float) -> str:
    if to == "rules":
        return rules_comment(plan, metrics) + _yaml(system_rules(plan, metrics))
    if to == "locust":
        return system_locust(plan, share)
    raise InputError(f"{only_for_clusters(f'the export to {to}')}: use --to rules or --to locust")


def _yaml(document: dict[str, Any]) -> str:
    return yaml.safe_dump(document, sort_keys=False, allow_unicode=True, width=1000)


__all__ = ["LoadTest", "Target", "autoscaler", "dashboard", "export", "manifest", "rules"]
