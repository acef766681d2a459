"""The part of `fit` that derives CPU costs from the metrics of a node in production."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

_OPTIONS: dict[str, dict[str, Any]] = {
    "cpu": {"metavar": "COLUMN|PROMQL", "help": "CPU usage of a node, to fit cluster.cpu."},
    "read_rate": {"metavar": "COLUMN|PROMQL", "help": "Reads per second of the same node."},
    "write_rate": {"metavar": "COLUMN|PROMQL", "help": "Writes per second of the same node."},
    "cpu_unit": {"metavar": "UNIT", "help": "Unit of --cpu: cores, millicores, percent (0 to 100) or share (0 to 1)."},
    "vcpu": {"type": float, "help": "vCPUs of the node; required if --cpu-unit is percent or share."},
    "prometheus": {"metavar": "URL", "help": "Query this Prometheus server instead of reading files."},
    "last": {"metavar": "TIME", "help": "How far back to query (default: 7 d)."},
    "step": {"metavar": "TIME", "help": "Time between samples (default: 5 min)."},
}


def cpu_options(command: Any) -> Any:
    """Add the options of the regression to a command."""
    for name, settings in reversed(_OPTIONS.items()):
        command = click.option(f"--{name.replace('_', '-')}", **settings)(command)
    return command


def fitted_cpu(paths: Sequence[Path], kind: str, options: dict[str, Any]) -> str | None:
    """Return `cluster.cpu` as TOML if the arguments of `fit` ask for it, or else None.

    The options of the regression are removed from `options`.
    """
    from dataclasses import replace

    from ..measured import PrometheusServer, fit_cpu
    from ..measured.cpu_samples import Sources, has_cpu_samples, query_cpu_samples, read_cpu_table
    from ..measured.files import File
    from ..plan.file.amounts import argument

    given = {name: value for name in _OPTIONS if (value := options.pop(name)) is not None}
    sources = Sources(**{name: value for name, value in given.items() if name in Sources._fields})
    warnings: list[str] = []
    if "prometheus" in given:
        if paths:
            raise ValueError("fit reads either files or --prometheus, not both")
        last, step = argument(given.get("last", "7 d"), "--last"), argument(given.get("step", "5 min"), "--step")
        samples, warnings = query_cpu_samples(PrometheusServer(given["prometheus"]), sources, last, step)
    elif not paths:
        raise click.UsageError("Missing argument 'FILE...'.")
    elif given.keys() & {"last", "step"}:
        raise ValueError("--last and --step need --prometheus")
    else:
        files = [File(path, options.get("dates"), options.get("decimal")) for path in paths]
        if not given and not (kind == "auto" and all(file.path.is_file() and has_cpu_samples(file) for file in files)):
            return None
        samples = read_cpu_table(files, sources)
    fit = fit_cpu(*samples)
    return replace(fit, notes=(*fit.notes, *(f"Prometheus warned: {warning}" for warning in warnings))).to_toml()
