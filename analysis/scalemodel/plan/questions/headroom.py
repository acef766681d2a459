"""How much more load can the cluster take, and at which load should it alert?"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from ... import _check
from ..._lazy import Axes, pd
from ..._planner.headroom import limits
from ...capacity import Overload, overloaded
from ...display import PALETTE, Shown, axes, format_count, format_share, format_time, html_table
from ...units import hours, minutes
from ...workload import SpikeLoad
from ..cluster_model.checks.highest_rates import highest_rate
from ..cluster_model.checks.situations import ClusterSituation, cannot_lose, down
from ..cluster_model.checks.targets import Targets
from ..cluster_model.design.clients import STALL, client_timeout
from ..cluster_model.design.failures import Lost
from ..cluster_model.state.state import Model
from ..evaluation.display.wording import headroom_text
from ..evaluation.figures import percent_text
from ..evaluation.verdict import Verdict
from ..forecasting.data_alert import alert_order, data_alert
from ..history.months import month_name
from ..values.shape import Detail, Essential, paragraph
from ..values.text import joined, sentence
from .answer_estimates import Gist
from .charts import label
from .figure import Figure
from .result import AnswerWithFix, NotApplicable, in_words, question

if TYPE_CHECKING:
    from ..file.descriptions.cluster_description import ClusterDescription

MAX_BAR_LENGTH = 1.5
"""Share of the highest load at which a bar ends."""

CURVE_POINTS = 40
"""Loads at which the latency is drawn."""


class HeadroomRow(NamedTuple):
    """The load at which a target is missed in a situation.

    Attributes
    ----------
    situation : ClusterSituation
    rate : float
        The rate in requests per second above which the target is missed. It is 0 if the target is always missed.
    promise : str
        The target that is missed first.
    above : str
        A description of what happens above that rate.
    """

    situation: ClusterSituation
    rate: float
    promise: str
    above: str = ""

    @property
    def room(self) -> float:
        """The multiple of the situation's load that the cluster can take."""
        return self.rate / self.situation.rate


@dataclass(frozen=True, eq=False, repr=False)
class Headroom(AnswerWithFix):
    """The maximum load that meets all targets in each situation, and the effect of a spike above it.

    Attributes
    ----------
    plan : Plan
    spike : float
        The load of the spike, as a multiple of the peak.
    duration : float
        The duration of the spike, in seconds.
    """

    plan: "ClusterDescription" = field(repr=False)
    spike: float
    duration: float

    _taught = (*AnswerWithFix._taught, "capacity")
    headroom = Figure[float | None]("The share by which the load can grow before a target is missed.")
    situation = Figure[str | None]("The situation in which a target is missed first.")
    first_missed = Figure[str | None]("The target that is missed first.")
    alert_rate = Figure[float | None]("The lowest requests per second at which a target is missed.")
    alert_data = Figure[float | None]("The multiple of today's data to alert at, if the data ends the plan.")
    spike_overloaded = Figure[float]("Seconds for which the spike overloads the nodes.")
    spike_longest_wait = Figure[float]("The longest wait of a request in the spike, in seconds.")

    @property
    def _tries_all_moves(self) -> bool:
        return True

    @cached_property
    def model(self) -> Model:
        """The plan's design under its workload."""
        return Model(self.plan.design, self.plan.workload)

    @cached_property
    def limits(self) -> list[HeadroomRow]:
        """The highest load of each situation in which the targets apply."""
        if cannot_lose(self.plan.design, self.plan.targets):
            return []
        rows = []
        words = self.evaluation.words
        for limit in limits(self.evaluation.planned):
            situation = ClusterSituation.under(self.plan.workload, limit.situation)
            rate = limit.factor * situation.rate
            above = words.reached(limit) if math.isfinite(limit.factor) else ""
            rows.append(HeadroomRow(situation, rate, limit.target.metric.name, above=above))
        return rows

    @cached_property
    def lowest(self) -> HeadroomRow | None:
        """The lowest of the limits, or None if there is no finite limit."""
        finite_limits = [limit for limit in self.limits if 0 < limit.rate < math.inf]
        return min(finite_limits, key=lambda limit: limit.rate, default=None)

    @cached_property
    def capacity(self) -> float:
        """The rate in requests per second that saturates the busiest node, with all nodes up."""
        return highest_rate(self.model, Targets(utilisation=1.0))[0]

    @property
    def _spike_backlog(self) -> float:
        """The requests that are queued at the end of the spike, without timeouts or retries."""
        return max(self.spike * self.plan.workload.load.peak() - self.capacity, 0.0) * self.duration

    @cached_property
    def queue(self) -> Overload | None:
        """The requests that wait during the spike and after it; None where a cache serves any load."""
        if math.isinf(self.capacity):
            return None
        design = self.plan.design
        peak = self.plan.workload.load.peak()
        timeout = math.inf if design.clients is None else design.clients.policy.timeout
        backlog = 0.0 if design.placing.partition else min(self._spike_backlog, timeout * self.capacity)
        drain_time = backlog / (self.capacity - peak) if self.capacity > peak else 2 * hours
        lead_time = min(self.duration, 10 * minutes)
        spike = SpikeLoad(
            peak, lead_time, self.duration, self.spike, period=self.duration + 1.1 * drain_time + 2 * lead_time
        )
        return overloaded(spike, self.capacity, timeout=0.0 if design.placing.partition else timeout)

    @property
    def _decision(self) -> str:
        """How much more load the cluster can take."""
        return headroom_decision(self.evaluation)

    @property
    def _findings(self) -> tuple[str, ...]:
        return self.evaluation.lasts, Essential(self._alert), Essential(self._spike_effect)

    @property
    def beyond(self) -> str:
        """A description of what happens above the lowest limit."""
        if self.lowest is None:
            return ""
        when = f" with {down(self.lowest.situation.lost)}" if self.lowest.situation.lost else ""
        return f"{self.lowest.above}{when}"

    @property
    def _alert(self) -> str:
        if self.lowest is None:
            return ""
        alert = alert_order(self.evaluation.outlook, f"at {format_count(self.lowest.rate)} requests/s")
        if not self.plan.design.placing.partition:
            utilisation = self.lowest.situation.then(self.model).under(self.lowest.rate).cpu.mean_utilisation
            alert += f" ({format_share(utilisation)} average node utilisation)"
        return paragraph(f"{alert}.", Detail(f"At that load, {self.beyond}."))

    @property
    def _spike_effect(self) -> str:
        clients = self.plan.design.clients
        peak = self.plan.workload.load.peak()
        unit = "partition" if self.plan.design.placing.partition else "node"
        spike = f"a {format_time(self.duration)} spike to {self.spike:g} times the peak load"
        if self.queue is None or not self.queue.overloaded:
            return f"The {unit}s can absorb {spike}."
        if peak >= self.capacity:
            return f"The busiest {unit} is overloaded at peak, even without a spike."
        effect: str = Detail(f"Requests wait up to {format_time(self.queue.longest_wait)}.")
        condition = ""
        if self.queue.refused_share:
            refused_share = format_share(min(self.queue.refused.sum() / (self.spike * peak * self.duration), 1.0))
            outcome = "are throttled" if unit == "partition" else "time out"
            effect = f"During the spike, {refused_share} of requests {outcome}."
            if clients is not None and clients.policy.calls_per_request > 1:
                condition = "without retries,"
        elif self.queue.longest_wait > client_timeout(clients):
            condition = "without timeouts or retries,"
        overload = joined(condition, f"{spike} overloads the {unit}s for {format_time(self.queue.overloaded)}")
        return paragraph(sentence(overload), effect, self._retry_warning if condition else "")

    @property
    def _retry_warning(self) -> str:
        """Warn if retries keep the nodes overloaded after the spike.

        The spike is simulated as an outage that leaves the same backlog. The outage is capped at 10 seconds, which is
        enough to decide and agrees with `Plan.recovery`.
        """
        from .recovery import DEFAULT_CLIENTS  # imported late, as alert rules need no simulation

        peak, capacity, service_time = self.model.at_peak
        clients = self.plan.design.clients or DEFAULT_CLIENTS
        recovery_seconds, _ = clients.after_stall(capacity, peak, service_time, min(self._spike_backlog / peak, STALL))
        if math.isfinite(recovery_seconds):
            return ""
        policy = clients.policy
        clients_label = "default clients" if clients is DEFAULT_CLIENTS else "plan's clients"
        settings = f"{format_time(policy.timeout)} timeout, {policy.calls_per_request} attempts"
        effect = f"With the {clients_label} ({settings}), retries keep the nodes overloaded afterwards."
        return paragraph(effect, Detail("See `scalemodel ask recovery`."))

    @property
    def _gist(self) -> Gist:
        return headroom_gist(self.evaluation)

    @property
    def numbers(self) -> Mapping[str, Any]:
        """Loads in requests per second, and the durations of the spike's effects in seconds."""
        tightest = min(self.limits, key=lambda limit: limit.room, default=None)
        return {
            "headroom": None if tightest is None else tightest.room - 1,
            "situation": None if tightest is None else tightest.situation.name,
            "first_missed": None if tightest is None else tightest.promise,
            "alert_rate": None if self.lowest is None else self.lowest.rate,
            "alert_data": alert.multiple if (alert := data_alert(self.evaluation.outlook)) else None,
            "capacity": self.capacity,
            "spike_overloaded": 0.0 if self.queue is None else self.queue.overloaded,
            "spike_longest_wait": 0.0 if self.queue is None else self.queue.longest_wait,
        }

    def to_frame(self) -> "pd.DataFrame":
        """Return the load, the maximum load and the limiting target of each situation."""
        return pd.DataFrame(
            {
                "situation": limit.situation.label,
                "requests_per_s": limit.situation.rate,
                "highest_requests_per_s": limit.rate,
                "headroom_percent": 100 * (limit.room - 1),
                "above it": limit.above,
            }
            for limit in self.limits
        )

    @property
    def parts(self) -> Mapping[str, Shown]:
        """The latency up to saturation, and the effect of the spike."""
        has_read_latency = self.limits and self.plan.design.latency.read is not None and math.isfinite(self.capacity)
        return {
            "latency": LatencyByLoad(self) if has_read_latency else NotApplicable(),
            "spike": NotApplicable() if self.queue is None else self.queue,
        }

    def plot(self, ax: "Axes | None" = None) -> "Axes | None":
        """Draw the share of the highest load that each situation uses."""
        if not self.limits:
            return None
        ax = axes(ax, height=1.4 + 0.4 * len(self.limits))
        shares_used = [min(1 / limit.room if limit.room else math.inf, MAX_BAR_LENGTH) for limit in self.limits]
        texts = [f"{format_count(limit.situation.rate)} of {_max_rate_text(limit.rate)}" for limit in self.limits]
        colours = [PALETTE[0] if limit.room >= 1 else PALETTE[3] for limit in self.limits]
        bars = ax.barh(
            [label(limit.situation.label) for limit in self.limits],
            [100 * share for share in shares_used],
            color=colours,
        )
        ax.bar_label(bars, texts, padding=4, bbox={"facecolor": "white", "edgecolor": "none", "pad": 1})
        ax.axvline(100, color="black", linewidth=1.2, zorder=0.5)
        ax.set(xlim=(0, 100 * (MAX_BAR_LENGTH + 0.4)), xlabel="load (% of the maximum that meets all targets)")
        ax.set(title="Planned and maximum load (requests/s)")
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
        return ax


def headroom_gist(evaluation: Verdict[Any]) -> Gist:
    """Return the gist of `headroom_decision`."""
    if not evaluation.holds:
        return Gist("none", "there is no headroom")
    if evaluation.words.unlimited(evaluation.limit):
        return Gist("unlimited", "no target limits the load")
    return Gist("some", f"the headroom is {percent_text(evaluation.headroom)}", evaluation.headroom)


def headroom_decision(evaluation: Verdict[Any]) -> str:
    """Return the verdict's sentence on the headroom, without a full stop."""
    if evaluation.holds:
        text = headroom_text(evaluation.words, evaluation.limit, evaluation._data_factor)
        if evaluation.outlook is not None and (past := evaluation.outlook.past_excess):
            return f"{text} That is too little for another peak like that of {month_name(past.month)}"
        return text.removesuffix(".")
    return f"No headroom: {next(iter(evaluation.breaches), 'the plan misses its targets')}"


def _max_rate_text(rate: float) -> str:
    return "unlimited" if math.isinf(rate) else format_count(rate)


@dataclass(frozen=True, eq=False, repr=False)
class LatencyByLoad(Shown):
    """The read p99 against the load, with all nodes up and with each tolerated failure."""

    headroom: Headroom = field(repr=False)

    @property
    def title(self) -> str:
        """The title of the table."""
        return "Read p99 by load"

    @cached_property
    def losses(self) -> tuple[Lost | None, ...]:
        """The failures that are compared."""
        return tuple(dict.fromkeys(limit.situation.lost for limit in self.headroom.limits))

    def to_frame(self, loads: int = 10) -> "pd.DataFrame":
        """Return the read p99 in milliseconds up to saturation. It is infinite where a node is overloaded."""
        rates = np.linspace(1 / loads, 1.0, loads) * self.headroom.capacity
        table = {"requests_per_s": rates}
        for lost in self.losses:
            latencies = [self.headroom.model.under(rate, lost).reads for rate in rates]
            name = "all nodes up" if lost is None else down(lost)
            table[f"{name}_ms"] = np.array(
                [math.nan if latency is None else 1e3 * latency.quantile(0.99) for latency in latencies]
            )
        return pd.DataFrame(table)

    def _repr_html_(self) -> str:
        return html_table(in_words(self.to_frame()), self.title)

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the read p99 against the load, with the target and the peak load."""
        ax = axes(ax)
        table = self.to_frame(CURVE_POINTS)
        plan = self.headroom.plan
        rates = table["requests_per_s"]
        p99_by_failure = table.drop(columns="requests_per_s")
        target = plan.targets.read_p99
        axis_limit = 3 * max(1e3 * (target or 0.0), float(p99_by_failure.iloc[0].min()))
        for name in p99_by_failure:
            ax.plot(rates, np.minimum(p99_by_failure[name], 2 * axis_limit), label=str(name).removesuffix("_ms"))
        if target is not None:
            ax.axhline(1e3 * target, color="black", linestyle="--", linewidth=1.2, label="target")
        ax.axvline(plan.workload.load.peak(), color="0.4", linestyle=":", label="peak load")
        ax.set(xlim=(0, None), ylim=(0, axis_limit), xlabel="requests/s", ylabel="read p99 (ms)")
        ax.set_title("Read p99 by load")
        ax.xaxis.set_major_formatter(lambda value, _: format_count(value))
        ax.legend(loc="upper left", bbox_to_anchor=(1, 1))
        return ax


@question("headroom")
def headroom_of(plan: "ClusterDescription", spike: float = 3.0, duration: float = 10 * minutes) -> Headroom:
    """Find how much more load the cluster can take; the options are those of `Plan.headroom`."""
    return Headroom(plan, _check.number(spike, "spike", 1.0), _check.positive(duration, "duration", " of seconds"))
