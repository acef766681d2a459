"""The `observe` and `export` commands, which compare a running cluster with its plan and generate monitoring files."""

import sys
from pathlib import Path
from typing import Any

import click

from .._base.terminal import wrap
from .arguments import SHARE, plan_file
from .base import command
from .output import echo
from .plan_values import load_plan, set_option
lazy from ..plan import export as export_plan
lazy from ..plan import observe as observe_cluster
lazy from ..plan.evaluation.evaluate import caveats_of
lazy from ..plan.file.tables.amounts import argument
lazy from ..plan.monitoring.metrics import NO_EXPORTER, Metrics


def _metric_options(command: Any) -> Any:
    """Add the options for the Prometheus metrics of a cluster."""
    for option in (
        click.option(
            "--busy",
            metavar="PROMQL",
            help="Query for node utilisation (default: CPU usage, from the store's exporter, cAdvisor or "
            "node_exporter).",
        ),
        click.option(
            "--exporter",
            metavar="NAME",
            help="The store's exporter, if it has several, such as mcac for Cassandra; or native, if --requests is a "
            "native histogram.",
        ),
        click.option("--failed", metavar="LABEL", help='Failures in --requests (default: code=~"5..").'),
        click.option("--reads", metavar="LABEL", help='Reads in --requests (default: method=~"GET|HEAD").'),
        click.option(
            "--where",
            metavar="LABELS",
            help="""Labels of this cluster, such as job="orders" (default: the plan's selector).""",
        ),
        click.option(
            "--requests",
            metavar="NAME",
            help="Latency histogram to use instead of the store's exporter (default for a store without one: "
            "http_request_duration_seconds).",
        ),
    ):
        command = option(command)
    return command


def _metrics(options: dict[str, Any]) -> Metrics:
    """Return the metrics that the options name. A named histogram replaces the exporter, even the default one."""
    names = {name: value for name, value in options.items() if value is not None}
    if names.keys() & {"requests", "reads", "failed"}:
        names.setdefault("exporter", NO_EXPORTER)
    return Metrics(**names)


@command()
@plan_file
@click.option(
    "--prometheus",
    required=True,
    metavar="URL",
    help="Prometheus server. For credentials, set PROMETHEUS_TOKEN, or PROMETHEUS_USERNAME and PROMETHEUS_PASSWORD. "
    "For a Mimir tenant, set PROMETHEUS_TENANT.",
)
@click.option("--last", default="1 d", show_default=True, help="How far back to query.")
@click.option("--step", default="5 min", show_default=True, help="Window of the PromQL rate() function.")
@_metric_options
@set_option
def observe(path: Path, prometheus: str, last: str, step: str, overrides: dict[str, Any], **names: Any) -> None:
    """Compare a running cluster with its plan.

    Reads the metrics of the store's exporter from Prometheus. Exits with status 1 if a target is missed, and with 2 if
    no value could be compared.
    """
    metrics = _metrics(names)
    time_arguments = {"last": argument(last, "--last"), "step": argument(step, "--step")}
    answer = observe_cluster(load_plan(path, overrides), prometheus, metrics=metrics, **time_arguments)
    echo(str(answer))
    sys.exit(int(not answer.holds) if answer.is_compared else 2)


@command()
@plan_file
@click.option(
    "--to",
    required=True,
    type=click.Choice(["rules", "dashboard", "locust", "jmeter", "hpa"]),
    help="Prometheus alert rules, Grafana dashboard, load test, or Kubernetes autoscaler (hpa).",
)
@click.option(
    "--share", type=SHARE, default=1.0, show_default=True, help="Share of the plan's load to generate in load tests."
)
@click.option(
    "--route", metavar="NAME", help="For a whole system, the label that holds the request path (default: handler)."
)
@_metric_options
@set_option
def export(path: Path, to: Any, share: float, overrides: dict[str, Any], **names: Any) -> None:
    """Generate alerts, dashboards and load tests.

    For a whole system, only rules and locust are supported.
    """
    metrics = _metrics(names)
    if share > 1:
        echo(f'The test generates {share:g} times the planned load. For {share:g}%, write "{share:g}%".', err=True)
    plan = load_plan(path, overrides)
    echo(export_plan(plan, to, metrics, share), nl=False)
    for doubt in caveats_of(plan).doubts:
        echo(wrap(doubt.text, others="  "), err=True)
