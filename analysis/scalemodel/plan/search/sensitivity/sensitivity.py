"""Sensitivity analysis: which input changes the number of nodes most."""

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, cast

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ...._base.arrays import LazyFrame
from ...._base.mapping import without_none
from ...._base.progress import steps
from ...._base.terminal import bullet, table_text, wrap
from ...._planner.fix import Fix
from ....display import PALETTE, Shown, axes, format_bytes, format_count, format_time, html_table, plot_text, small
from ...evaluation.decision import Decision
from ...evaluation.evaluate import caveats_of, decide
from ...file.descriptions.cluster_description import ClusterDescription
from ...file.inputs.editing import BaseDescription
from ...forecasting.outlook import at_horizon
from ...forecasting.wording import horizon_of
from ...wording.note import texts_of
from ...wording.text import counted, joined
from .sensitivity_inputs import SystemVariations, VariedInput, cluster_inputs, display_value
lazy from ...file.descriptions.system_description import SystemDescription

DEFAULT_SWING = 0.25
"""Share by which the sensitivity analysis varies an input without quantiles."""

INFEASIBLE_NODES = 1e9
"""Stands for an infeasible design when inputs are ranked."""

DEFAULTS_NOTE = "Inputs marked * are not set in the plan, so they are varied over a plausible range."


@dataclass(frozen=True, eq=False, repr=False)
class Tornado(Shown):
    """Sensitivity analysis: the nodes needed with each input lower and higher.

    Attributes
    ----------
    table : DataFrame
        A row for each input, the most sensitive first. `to_frame` describes the columns.
    nodes : float
        The nodes needed with the plan's own values. It is infinite if nodes alone are not enough.
    """

    table: LazyFrame
    nodes: float
    _horizon: str = ""
    _note: str = ""
    _resizes: Mapping[tuple[str, float] | None, str] = field(default_factory=dict)
    """Where nodes alone are not enough, the resize that is: by key and value, and under None for the plan itself."""
    _input_notes: tuple[str, ...] = ()
    _unit: str = "node"
    """What is counted. A serverless store has partitions."""

    @property
    def title(self) -> str:
        """The input with the largest effect, and the nodes needed at both ends."""
        top_input = self.table.iloc[0]
        low, high = top_input["nodes_low"], top_input["nodes_high"]
        low_resize, high_resize = (self._resizes.get((top_input["key"], top_input[end])) for end in ("low", "high"))
        if low == high and low_resize == high_resize:
            if math.isinf(low):
                cases = [(row["key"], row[end]) for row in self.table.to_dict("records") for end in ("low", "high")]
                has_resizes = all(case in self._resizes for case in cases)
                claim = "A resize besides nodes is needed" if has_resizes else f"No number of {self._unit}s is enough"
                return f"{self._horizon}{claim}, whichever input is varied"
            return f"{self._horizon}{self._needed_text(low)}, whichever input is varied"
        end_sentences = [
            f"If it is {_value_text(top_input['key'], top_input[end])}, "
            + self._needed_text(top_input[f"nodes_{end}"], self._resizes.get((top_input["key"], top_input[end])))
            for end in ("low", "high")
        ]
        return f"{self._horizon}Input with the largest effect: {top_input['key']}. {'. '.join(end_sentences)}"

    def _needed_text(self, count: float, resize: str | None = None) -> str:
        if math.isinf(count):
            return f"the plan needs {resize}" if resize else f"no number of {self._unit}s is enough"
        return f"{counted(count, self._unit)} {'is' if count == 1 else 'are'} enough"

    def to_frame(self) -> pd.DataFrame:
        """Return `table`, which has a row for each input, the most sensitive first.

        Returns
        -------
        DataFrame
            The columns are:

            - ``key``: the input, such as ``"workload.rate"``.
            - ``low`` and ``high``: its two values, in base units. A latency with percentiles is shown by its p99, and
              a CPU cost by that of a read.
            - ``nodes_low`` and ``nodes_high``: the nodes needed with each value, over all components of a system. They
              are infinite where nodes alone are not enough.
            - ``default``: whether the plan leaves the input at its default.
        """
        return self.table

    @property
    def _columns(self) -> dict[str, list[str]]:
        rows = self.table.to_dict("records")
        columns = {"input": [f"{row['key']} *" if row.get("default") else row["key"] for row in rows]}
        for end, nodes_heading in (("low", f"{self._unit}s"), ("high", f"{self._unit}s ")):
            columns[f"{end} value"] = [_value_text(row["key"], row[end]) for row in rows]
            columns[nodes_heading] = [
                self._resizes.get((row["key"], row[end]), "infeasible")
                if math.isinf(count := row[f"nodes_{end}"])
                else f"{count:,.0f}"
                for row in rows
            ]
        return columns

    @property
    def in_words(self) -> pd.DataFrame:
        """A formatted version of `table`."""
        return pd.DataFrame(self._columns)

    @property
    def _notes(self) -> list[str]:
        defaults_note = DEFAULTS_NOTE if any(self.table.get("default", ())) else ""
        need = self._needed_text(self.nodes, self._resizes.get(None))
        return list(filter(None, [f"With all inputs as in the plan, {need}.", defaults_note, self._note]))

    def _repr_html_(self) -> str:
        return html_table(self.in_words, self.title, rows=60) + small(joined(*self._input_notes, *self._notes))

    def __str__(self) -> str:
        columns = dict(self._columns)
        table = table_text([("", columns.pop("input")), *columns.items()])
        warnings = (wrap(note, others="  ") for note in self._input_notes)
        return "\n".join([wrap(f"{self.title}."), *warnings, "", table, "", "Notes:", *map(bullet, self._notes)])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw a tornado chart: the nodes needed at both ends of each input. An infeasible end leaves the axes.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        ax = axes(ax, height=max(3.0, 1.2 + 0.25 * len(self.table)))
        node_counts = np.append(self.table[["nodes_low", "nodes_high"]].to_numpy(), self.nodes)
        axis_limit = 1.3 * node_counts[np.isfinite(node_counts)].max(initial=1.0)
        baseline = min(self.nodes, axis_limit)
        names = list(map(plot_text, self._columns["input"]))
        for end, colour in (("low", PALETTE[7]), ("high", PALETTE[1])):
            widths = self.table[f"nodes_{end}"].clip(upper=axis_limit) - baseline
            bars = ax.barh(names, widths, left=baseline, color=colour, label=f"{end} value")
            is_cut = np.isinf(self.table[f"nodes_{end}"]) & (widths > 0)
            if is_cut.any():
                ax.bar_label(
                    bars, np.where(is_cut, "nodes alone are not enough", ""), label_type="center", fontsize="small"
                )
        ax.axvline(baseline, color="black", linewidth=1)
        ax.invert_yaxis()
        ax.legend()
        ax.set(xlabel=f"{self._unit}s needed", xlim=(None, axis_limit), title=f"Sensitivity of the {self._unit} count")
        return ax


def _value_text(key: str, value: float) -> str:
    if key.endswith("latency.contention"):
        return f"{value:.3g}"
    if key.endswith("observed.cpu"):
        return f"{100 * value:.3g}%"
    if {"latency", "cpu", "read_p99", "write_p99"} & set(key.split(".")[-2:]):
        return format_time(value)
    if key.rpartition(".")[2] in ("growth", "hits", "read_fraction", "down"):
        return f"{100 * value:.3g}%"
    if key.endswith((".bandwidth", ".ingest")):
        return f"{value / 1e6:.4g} MB/s"
    if key == "workload.retention":
        return format_time(value)
    if key == "workload.data":
        return format_bytes(value)
    return format_count(value)


def sensitivity(plan: BaseDescription, swing: float = DEFAULT_SWING) -> Tornado:
    """Vary one input at a time, and find the nodes needed at the plan's horizon.

    Uncertain inputs vary from their 5th to their 95th percentile, and defaults over their range of uncertainty.

    Parameters
    ----------
    plan : Plan or SystemPlan
        In a large system, only the busiest requests and the largest components are varied.
    swing : float
        The fraction by which each other input is lowered and raised, between 0 and 1 exclusive.

    Returns
    -------
    Tornado
        `table` has a row for each input, the most sensitive first, with the nodes needed at both ends. `nodes` is the
        number needed with the plan's own values.

    Examples
    --------
    >>> from scalemodel.plan import Plan
    >>> plan = Plan.of(workload={"rate": 9000}, cluster={"nodes": 3, "capacity": 5000}, targets={"utilisation": 0.7})
    >>> sensitivity(plan).table[["key", "nodes_low", "nodes_high"]]
                    key  nodes_low  nodes_high
    0     workload.rate        4.0         7.0
    1  cluster.capacity        7.0         5.0
    """
    return tornado_of(plan, _check.share(swing, "swing", ends=False))


def tornado_of(plan: BaseDescription, swing: float = DEFAULT_SWING, decision: Decision[Any] | None = None) -> Tornado:
    """Return the `sensitivity` of a plan. A caller that has the plan's `decision` saves a search."""
    if isinstance(plan, ClusterDescription):
        inputs = cluster_inputs(plan, swing)
        nodes = _cluster_nodes(plan)
        note = _order_note(plan, nodes, decision)
        unit = "partition" if plan.design.placing.is_serverless else "node"
        tornado = Tornado(_table(inputs, partial(_cluster_nodes_with, plan)), nodes, _note=note, _unit=unit)
    else:
        variations = SystemVariations(cast("SystemDescription", plan), swing)
        inputs = list(variations.inputs())
        tornado = Tornado(_table(inputs, variations.nodes_with), variations.nodes, _note=variations.note)
    resizes = _resizes(plan, inputs, tornado)
    labels = {case: fix.label for case, fix in resizes.items()}
    table = _by_resizes(tornado.table, resizes)
    notes = tuple(texts_of(caveats_of(plan).on_input))
    return replace(tornado, table=table, _horizon=horizon_of(plan), _resizes=labels, _input_notes=notes)


def _by_resizes(table: pd.DataFrame, resizes: Mapping[tuple[str, float] | None, Fix[Any]]) -> pd.DataFrame:
    """Rank the inputs by how much their two resizes differ in cost, if nodes alone are enough in no case."""
    if not np.isinf(table[["nodes_low", "nodes_high"]].to_numpy()).all():
        return table
    rows = table.to_dict("records")

    def effect(row: Mapping[Any, Any]) -> tuple[bool, float]:
        low, high = (resizes.get((row["key"], row[end])) for end in ("low", "high"))
        if low is None or high is None:
            return (False, 0.0) if low is high else (True, math.inf)
        if low.label == high.label:
            return False, 0.0
        return True, abs((high.hardware_cost or high.nodes) - (low.hardware_cost or low.nodes))

    rows.sort(key=effect, reverse=True)
    return pd.DataFrame(rows)


def _resizes(
    plan: BaseDescription, inputs: Sequence[VariedInput], tornado: Tornado
) -> dict[tuple[str, float] | None, Fix[Any]]:
    """Return the resize that `evaluate` finds for each variation for which nodes alone are not enough."""
    plans: dict[tuple[str, float] | None, BaseDescription] = {None: plan} if math.isinf(tornado.nodes) else {}
    rows = tornado.table.set_index("key")
    for varied_input in inputs:
        key = varied_input.key
        for column, value in (("nodes_low", varied_input.low), ("nodes_high", varied_input.high)):
            if math.isinf(rows[column][key]):
                plans[key, display_value(value)] = varied_input.applied_to(plan, value)
    fixes = {case: decide(plans[case]).best_resize for case in steps(list(plans), "Resizing")}
    return without_none(fixes)


def _cluster_nodes(plan: ClusterDescription) -> float:
    minimal_model = at_horizon(plan)[0].minimal()
    return math.inf if minimal_model is None else float(minimal_model.design.nodes)


def _order_note(plan: ClusterDescription, nodes: float, decision: Decision[Any] | None) -> str:
    """Explain why the forecast of a plan with a history orders more nodes. Empty if it does not."""
    order = (decision or decide(plan)).larger_order if plan._timeline.load or plan._timeline.data else None
    if order is None or order.nodes <= nodes:
        return ""
    return f"The forecast orders {counted(order.nodes, 'node')}, because it counts the risks of all demands together."


def _cluster_nodes_with(plan: ClusterDescription, varied_input: VariedInput, value: Any) -> float:
    return _cluster_nodes(varied_input.applied_to(plan, value))


def _table(inputs: Sequence[VariedInput], nodes_with: Callable[[VariedInput, Any], float]) -> pd.DataFrame:
    """Return a row for each input, the most sensitive first. Of equally sensitive ones, defaults come first."""
    rows = []
    for varied_input in steps(inputs, "Varying inputs"):
        nodes = nodes_with(varied_input, varied_input.low), nodes_with(varied_input, varied_input.high)
        rows.append(
            (
                varied_input.key,
                display_value(varied_input.low),
                display_value(varied_input.high),
                *nodes,
                varied_input.default,
            )
        )

    def rank(row: tuple[Any, ...]) -> tuple[float, bool]:
        *_, low, high, default = row
        return -abs(min(high, INFEASIBLE_NODES) - min(low, INFEASIBLE_NODES)), not default

    rows.sort(key=rank)
    return pd.DataFrame(rows, columns=["key", "low", "high", "nodes_low", "nodes_high", "default"])
