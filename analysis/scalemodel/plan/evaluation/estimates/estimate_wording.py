"""The words for a verdict that is an estimate: the default that decides it, its value, and how to replace it."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ....display import format_bytes, format_count, format_share, format_time
from ....stores.resources import CPU_UNCERTAINTY, PAGE_CACHE_SHARE, CpuCost
from ....workload import Uniform
from ...cluster_model.moves.sizes import MAX_NODES_FOR_EXACT_NOTES
from ...cluster_model.state.state import Model
from ...cluster_model.state.uncertain_defaults import (
    DOWNTIME_IMPROVEMENT,
    DOWNTIME_UNCERTAINTY,
    FAILOVER_RANGE,
    LATENCY_UNCERTAINTY,
    SKEWED_ALPHA,
    DefaultName,
    basic_volume,
)
from ...values.text import counted, joined, listed
from ..display.wording import MAX_NAMES_LISTED
from .estimates import DecisiveDefault


class DefaultText(NamedTuple):
    """What a default is called, how far it may be off, and the line of [observed] that replaces it, if any."""

    label: str
    doubt: str
    line: str = ""


TEXTS: Mapping[DefaultName, DefaultText] = {
    "cpu": DefaultText("CPU cost", f"It is uncertain by a factor of {CPU_UNCERTAINTY:g}.", 'cpu = "45%"'),
    "page_cache": DefaultText("page cache", "Disk operations can differ several times from it.", "iops = 2_400"),
    "popularity": DefaultText(
        "key popularity", f"With skewed keys (alpha = {SKEWED_ALPHA:g}), hot keys set the limit.", 'cpu = "45%"'
    ),
    "volume": DefaultText("volume performance", "A volume has that much only if it is provisioned."),
    "downtime": DefaultText(
        "downtime", f"A node may be down {DOWNTIME_IMPROVEMENT:g} times less, or {DOWNTIME_UNCERTAINTY:g} times more."
    ),
    "failovers": DefaultText(
        "number of failovers", f"From {FAILOVER_RANGE[0]} to {FAILOVER_RANGE[1]} are plausible, counting restarts."
    ),
    "latency": DefaultText(
        "node latency", f"It is uncertain by a factor of {LATENCY_UNCERTAINTY:g}.", 'read_p99 = "4 ms"'
    ),
}


def title_suffix(defaults: Sequence[DecisiveDefault]) -> str:
    """Write the words that follow the verdict in a title, or an empty text."""
    if not defaults:
        return ""
    decides_verdict = any(default.decides == "verdict" for default in defaults)
    return "(an estimate)" if decides_verdict else "(the advice is an estimate)"


def estimate_sentence(defaults: Sequence[DecisiveDefault], subject: str = "") -> str:
    """Say that the verdict or the advice is an estimate, and why. Return an empty text if it is none."""
    if not defaults:
        return ""
    verdict_defaults = [default for default in defaults if default.decides == "verdict"]
    subject = subject or ("This" if verdict_defaults else "The advice")
    labels = listed(dict.fromkeys(TEXTS[default.default].label for default in verdict_defaults or defaults))
    return f"{subject} is an estimate, because it depends on the default {labels}."


def default_note(default: DecisiveDefault, values: Mapping[str, str], action: str, effect: str = "") -> str:
    """Name a default with its value for each component, and say what it decides and how to replace it.

    The value for a cluster, or for a whole system, has an empty name.
    """
    text = TEXTS[default.default]
    component_texts = [f"{name} ({value})" for name, value in list(values.items())[:MAX_NAMES_LISTED]]
    if len(values) > MAX_NAMES_LISTED:
        component_texts.append(counted(len(values) - MAX_NAMES_LISTED, "other component"))
    value_text = f"({values['']})" if "" in values else f"of {listed(component_texts)}"
    return joined(
        f"The {default.decides} depends on the default {text.label} {value_text}.", text.doubt, effect, action
    )


def store_value(default: DefaultName, model: Model) -> str:
    """Write the value of a default that a store uses."""
    design = model.design
    node = design.node
    if default == "cpu":
        return _cpu_value(model)
    if default == "page_cache":
        popularity_clause = ", equally popular keys" if isinstance(model.workload.popularity, Uniform) else ""
        return f"{format_share(PAGE_CACHE_SHARE)} of the memory{popularity_clause}"
    if default == "popularity":
        return "uniform"
    if default == "failovers":
        return f"{design.risks.failovers_per_year:g} per year"
    if default == "volume":
        limits = f"{node.iops_limits[0] or 0:,.0f} IOPS", f"{format_bytes(node.bandwidth_limits[0] or 0)}/s"
        texts = dict(zip(("iops", "disk_bandwidth"), limits, strict=True))
        return f"{listed(texts[key] for key in basic_volume(model))}, the most that {design.machine} allows"
    if default == "latency":
        assert design.latency.read is not None
        return f"a p99 of {format_time(float(design.latency.read.quantile(0.99)))}"
    failures = design.risks.failures
    assert failures is not None
    return downtime_value({"node": failures.node, **failures.levels})


def _cpu_value(model: Model) -> str:
    design = model.design
    node = design.node
    if node.calibration is not None and node.calibration.of("cpu") and node.calibration.design.machine:
        return f"as observed on {node.calibration.design.machine.name}, for another family of machines"
    cost = node.cpu_cost(design.placing)
    return capacity_value(design.capacity) if cost is None else cpu_times(cost, design.item_bytes)


def cpu_times(cost: CpuCost, object_bytes: float) -> str:
    """Write the CPU time of a read and of a write."""
    read, write = cost.at(object_bytes)
    return f"{format_time(read)} per read, {format_time(write)} per write"


def capacity_value(capacity: float) -> str:
    """Write the speed of a node."""
    return f"{format_count(capacity)} operations/s per node"


def downtime_value(down: Mapping[str, object]) -> str:
    """Write the share of the time that a node and a zone are down."""
    return ", ".join(
        f"{format_share(share)} for a {level}" for level, share in down.items() if isinstance(share, float) and share
    )


def action_text(default: DefaultName, model: Model | None, component: str = "") -> str:
    """Say which key replaces a default. `component` is the table of a system's component, such as "stores.db"."""
    if default == "downtime":
        return "Set risks.down to your own figures."
    if default == "failovers":
        return "Set risks.failovers_per_year to your own figure."
    if default == "volume" and model is not None:
        keys = [f"{component or 'cluster'}.{key}" for key in basic_volume(model)]
        return f"Set {listed(keys)}."
    if component.startswith("queues."):
        return f"Measure a broker and set {component}.capacity."
    alpha_key = f"{component or 'workload'}.alpha"
    if default == "popularity" and model is not None and model.design.placing.partition:
        return f"Set {alpha_key}."  # a provider's partitions have no CPU to observe
    table = f"[{component}.observed]" if component else "[observed]"
    calibration = None if model is None else model.design.node.calibration
    if default == "cpu" and calibration is not None and calibration.of("cpu"):
        return f"To settle it, run the load on a machine of the new family, and write that measurement into {table}."
    context = "" if calibration is not None else " with the rate, nodes and machine of that moment"
    other_ways = {"cpu": "Or use `scalemodel bench` or `scalemodel fit`.", "popularity": f"Or set {alpha_key}."}
    action = f"To replace the default, add a measurement such as {TEXTS[default].line} to {table}{context}."
    return joined(action, other_ways.get(default, ""))


def node_range(fewest: int | None, most: int | None, when: str = "") -> str:
    """Say how many nodes a cluster needs at both ends of a range. Return an empty text if they do not differ."""
    if fewest is None or fewest == most:
        return ""
    needs = "the plan needs about" if (most or fewest) > MAX_NODES_FOR_EXACT_NOTES else "the plan needs"
    if most is None:
        return joined(f"At best, {needs}", counted(fewest, "node"), when) + ". At worst, no number is enough."
    return joined(f"Within that range, {needs} {fewest:,} to {most:,} nodes", when) + "."
