"""Fit a plan's load, latency percentiles and node capacity to load test results, each with its uncertainty."""

import math
from bisect import bisect_left
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

import numpy as np

from ..._base.lazy import Axes, pd
from ..._base.mapping import without_none
from ..._io.toml import comment, commented, toml
from ...capacity import USLFit, fit_usl
from ...capacity.load_curve import stretch
from ...display import Shown, axes, format_count, format_time
from ...errors import InputError
from ...latency import Latency, from_percentiles
from ...measured import Measurement
from ...measured.load import Estimate, MeasuredLoad
from ...measured.load_steps import load_steps
from ...measured.means import MAX_RANGE_RATIO
from ...measured.runs import runs_of
from ...units import ms
from ...workload import Trace
from ..cluster_model.state.state import Model
from ..file import PlanTables
from ..file.inputs.defaults import fill_in
from ..values.guesses import MIN_SLOWER_REQUESTS
from .fitted_contention import MAX_STEP_UTILISATION, MIN_STEPS, MeasuredCurve, best_contention

PERCENTILES = {"p50": 0.5, "p90": 0.9, "p95": 0.95, "p99": 0.99, "p999": 0.999}
"""The percentiles that a plan may get. It has p95 where a report lacks p90 or p99."""

MAX_MEASURED_RATIO = 1.1
"""A percentile whose range is wider than this factor is an estimate."""

Z_95 = 1.645
"""The 95th percentile of the standard normal distribution."""

MIN_UNCERTAIN_RATIO = 1.02
"""An interval narrower than this factor is written as a single number."""

DEFAULT_REPLICAS = 3
ZIPF_NOISE = 1e-9
"""A smaller Zipf exponent is the rounding error of a fit to uniform keys."""

JACKKNIFE_BLOCKS = 10
MAX_LISTED_RUNS = 24

LATENCY_TOLERANCE = 0.03
"""Relative difference up to which two latencies count as equal."""

CAPACITY_FACTORS = np.geomspace(1, 100, 21)
"""Candidates for the capacity of an unsaturated node, as multiples of the throughput that it reached."""

UNKNOWN_LIMIT_CLAUSE = "the test does not show whether that is its limit"


class FittedValue(NamedTuple):
    """A fitted value: its plan key, its estimate, and a note on its source."""

    key: str
    estimate: Estimate
    note: str
    most: float = np.inf
    """The largest possible value."""

    @property
    def value(self) -> Any:
        """The value for a plan file: a number, or its quantiles if it is uncertain."""
        low, middle, high = (_rounded(number) for number in self.estimate)
        if not low > 0 or high / low < MIN_UNCERTAIN_RATIO:
            return middle
        if middle * (high / middle) ** 3 > self.most:  # the log-normal tail would exceed the maximum
            return middle
        return {"p5": low, "p50": middle, "p95": high}


@dataclass(frozen=True, eq=False, repr=False)
class FittedNode(Shown):
    """The plan values that are fitted to measurements.

    Attributes
    ----------
    load : MeasuredLoad
        The load that was measured.
    nodes : int
        Number of nodes tested.
    operations : float
        Node operations per request.
    trace : Trace, optional
        Which objects were requested.
    """

    load: MeasuredLoad
    nodes: int = 1
    operations: float = 1.0
    trace: Trace | None = None

    @cached_property
    def scaling(self) -> USLFit | None:
        """Throughput over requests in flight; None if the concurrency hardly varied or there are too few points."""
        usable_points = (self.load.in_flight >= 1) & (self.load.throughput > 0) & self.load._undisturbed
        in_flight = self.load.in_flight[usable_points]
        if len(in_flight) < 4 or in_flight.max() < 2 * in_flight.min():
            return None
        return fit_usl(in_flight, self.load.throughput[usable_points], unit="requests")

    @cached_property
    def _reached_saturation(self) -> bool:
        """Whether the test reached the limit of the nodes."""
        if self.load._collapsed_window is not None:
            return True
        if self.load.measured._runs:
            return self.load._has_saturated_run
        usl = self.scaling
        return usl is not None and min(usl.half_load, usl.peak_load) <= usl.most_measured

    @cached_property
    def capacity(self) -> FittedValue:
        """Operations per second that one node reached."""
        throughput, in_flight = self.load.sustained
        node_throughput = throughput.times(self.operations / self.nodes)
        if self._reached_saturation:
            note = f"saturated at {_rounded(node_throughput.value):,g} with a concurrency of {in_flight:,.0f}"
        elif self.load._shows_spare_capacity:
            note = "at least this much, as the test did not reach the limit"
        else:
            note = f"at least this much; {UNKNOWN_LIMIT_CLAUSE}"
        return FittedValue("cluster.capacity", node_throughput, note)

    @cached_property
    def planned_capacity(self) -> FittedValue:
        """Operations per second of one node for a plan; an estimate if the test never reached the limit.

        The estimate is the lowest capacity at which random arrivals would not have queued noticeably at this load.
        """
        if self._reached_saturation or not self._measured_percentiles:
            return self.capacity
        reached_capacity = self.capacity.estimate.value
        unqueued_latencies = self._latencies(reached_capacity * 10 * CAPACITY_FACTORS[-1])

        def is_enough(factor: float) -> bool:
            return np.allclose(
                self._latencies(reached_capacity * float(factor)), unqueued_latencies, rtol=LATENCY_TOLERANCE
            )

        index = bisect_left(CAPACITY_FACTORS[:-1].tolist(), True, key=is_enough)
        if index == 0:
            return self.capacity
        estimated_capacity = reached_capacity * float(CAPACITY_FACTORS[index])
        note = f"estimated: the node handled {_rounded(reached_capacity):,g} operations/s"
        note += " without saturating" if self.load._shows_spare_capacity else f"; {UNKNOWN_LIMIT_CLAUSE}"
        return FittedValue(
            "cluster.capacity",
            Estimate(reached_capacity, estimated_capacity, estimated_capacity**2 / reached_capacity),
            note,
        )

    def _latencies(self, capacity: float) -> list[float]:
        """Return the model's percentiles at the mean load, for a given node capacity."""
        values = {fitted_value.key: fitted_value.estimate.value for fitted_value in self._direct_values()}
        plan = PlanTables.model_validate(
            fill_in(self._tables(values | {"cluster.capacity": capacity}, self._measured_percentiles))[0]
        )
        workload = plan.workload.build(plan.events)
        state = Model(plan.design(), workload).under(workload.load.mean())
        distributions = {"read": state.reads, "write": state.writes}
        return [
            np.inf if (latency := distributions[side]) is None else float(latency.quantile(PERCENTILES[name]))
            for side, percentiles in self._measured_percentiles.items()
            for name in percentiles
        ]

    @cached_property
    def known(self) -> tuple[FittedValue, ...]:
        """Every fitted number except the latencies."""
        fitted_values = [*self._direct_values(), self.planned_capacity]
        if self._contention is not None:
            note = (
                f"fitted to the p99 of {max(len(curve.p99s) for curve in self._curves.values())} steps below saturation"
            )
            fitted_values.append(FittedValue("latency.contention", _exact(self._contention), note))
        if self.load.everything.failures:
            failure_share = self.load.everything.failures / self.load.everything.requests
            fitted_values.append(
                FittedValue("risks.errors", _exact(failure_share), "share of requests that failed", most=1.0)
            )
        return tuple(fitted_values)

    def _direct_values(self) -> Iterator[FittedValue]:
        """Yield the numbers that need no model."""
        load = self.load
        yield FittedValue("workload.rate", load.rate, "mean requests per second")
        if load.peak is not None:
            yield FittedValue("workload.peak", load.peak, "peak-to-mean ratio")
        if load.read_fraction is not None:
            yield FittedValue("workload.read_fraction", load.read_fraction, "from the request labels", most=1.0)
        if self.trace is not None:
            yield FittedValue("workload.objects", _exact(self.trace.objects), "seen in the trace; there may be more")
            yield FittedValue(
                "workload.alpha", zipf_exponent(self.trace), "Zipf exponent, fitted to the top 10% of keys"
            )
        yield FittedValue("cluster.nodes", _exact(self.nodes), "nodes tested")

    @cached_property
    def samples(self) -> Mapping[str, Measurement]:
        """The requests whose latencies the plan takes: reads, and writes if there were any."""
        sides = ("read", "write") if self.load.read_fraction is not None else ("",)
        samples = {side or "read": self.load.at_low_load(side) or self.load.served(side) for side in sides}
        return without_none(samples)

    @cached_property
    def laws(self) -> Mapping[str, Latency]:
        """The latency distributions of the plan."""
        return {side: _law_of(percentiles) for side, percentiles in self._percentiles.items()}

    @cached_property
    def _steps(self) -> Mapping[str, MeasuredCurve]:
        """The steps of the test that have a p99, for reads and for writes."""
        saturation_rate = self.planned_capacity.estimate.value * self.nodes / self.operations
        curves = {}
        for side in self._measured_percentiles:
            steps = load_steps(self.load, "" if self.load.read_fraction is None else side)
            p99s = without_none({step.throughput: plan_percentiles(step.requests).get("p99") for step in steps})
            if p99s:
                curves[side] = MeasuredCurve(np.array(list(p99s)) / saturation_rate, np.array(list(p99s.values())))
        return curves

    @cached_property
    def _curves(self) -> Mapping[str, MeasuredCurve]:
        """The steps below saturation, for the sides that have enough of them for a fit."""
        curves = {}
        for side, steps in self._steps.items():
            is_unsaturated = steps.utilisations <= MAX_STEP_UTILISATION
            if len(steps.p99s) >= MIN_STEPS and is_unsaturated.sum() > 1:
                curves[side] = MeasuredCurve(steps.utilisations[is_unsaturated], steps.p99s[is_unsaturated])
        return curves

    @cached_property
    def _contention(self) -> float | None:
        """The contention that reproduces the steps; 0 if a plain queue does so as well, and None without steps."""
        if not self._curves:
            return None
        capacity = self.planned_capacity.estimate.value

        def error(contention: float) -> float:
            idle_percentiles = self._idle_percentiles(contention)
            return sum(
                curve.error_of_node(capacity, _law_of(idle_percentiles[side]), contention)
                for side, curve in self._curves.items()
            )

        return min(0.0, best_contention(list(self._curves.values())), key=error)

    def _idle_percentiles(self, contention: float) -> dict[str, dict[str, float]]:
        """Return the percentiles of an idle node that has the measured ones under load, with a contention."""
        return {
            side: {name: self._idle_share(side, contention) * seconds for name, seconds in percentiles.items()}
            for side, percentiles in self._measured_percentiles.items()
        }

    def _idle_share(self, side: str, contention: float) -> float:
        """Return the latency of an idle node as a share of that at the lowest load of the test."""
        curve = self._curves.get(side) or self._steps.get(side) or next(iter(self._steps.values()), None)
        if not contention or curve is None or curve.utilisations[0] > MAX_STEP_UTILISATION:
            return 1.0
        exact_share = float(1 / stretch(contention, curve.utilisations[0]))
        if side not in self._curves:
            return exact_share
        # The steps leave out pauses, so their p99 may only adjust the measured latencies, and not replace them.
        share = curve.idle_p99(contention) / float(_law_of(self._measured_percentiles[side]).quantile(0.99))
        return float(np.clip(share, exact_share / MAX_MEASURED_RATIO, exact_share * MAX_MEASURED_RATIO))

    @cached_property
    def _percentiles(self) -> Mapping[str, Mapping[str, float]]:
        by_side = self._idle_percentiles(self._contention or 0.0)
        return {side: _of_one_replica(percentiles, side, self._replicas) for side, percentiles in by_side.items()}

    @property
    def _replicas(self) -> int:
        """The replicas of the plan. With one operation per request, more would add work that the capacity omits."""
        return 1 if self.operations <= 1 else min(self.nodes, DEFAULT_REPLICAS)

    @cached_property
    def _measured_percentiles(self) -> Mapping[str, Mapping[str, float]]:
        by_side = {side: plan_percentiles(sample) for side, sample in self.samples.items()}
        return {side: percentiles for side, percentiles in by_side.items() if len(percentiles) > 1}

    @property
    def tables(self) -> dict[str, dict[str, Any]]:
        """The tables of the plan, as `Plan.of` takes them."""
        return self._tables({fitted_value.key: fitted_value.value for fitted_value in self.known}, self._percentiles)

    def _tables(
        self, values: Mapping[str, Any], latencies: Mapping[str, Mapping[str, float]]
    ) -> dict[str, dict[str, Any]]:
        tables: dict[str, dict[str, Any]] = {"workload": {}, "cluster": {}}
        for key, value in values.items():
            table, _, name = key.partition(".")
            tables.setdefault(table, {})[name] = int(value) if name in ("nodes", "objects") else value
        if self._replicas < DEFAULT_REPLICAS:
            tables["placement"] = {"replicas": self._replicas}
        if latencies:
            tables["latency"] = {side: dict(percentiles) for side, percentiles in latencies.items()} | tables.pop(
                "latency", {}
            )
        return tables

    def to_toml(self) -> str:
        """Return the plan file, with the source of each number as a comment."""
        notes = {fitted_value.key: fitted_value.note for fitted_value in self.known}
        notes["placement.replicas"] = "limited by the number of nodes tested"
        if self.nodes > 1 and self._replicas == 1:
            notes["placement.replicas"] = "if the test had more replicas, state its --operations"
        lines = [*comment(f"from {self.load.counted}"), *(line for note in self.load.notes for line in comment(note))]
        lines += self._run_lines()
        for side, sample in self.samples.items():
            if side not in self._percentiles and (percentile_texts := measured_text(sample)):
                lines += comment(f"too few percentiles for latency.{side}; measured: {', '.join(percentile_texts)}")
        if self.load.read_fraction is None and any(self.load.measured.labels):
            lines += comment("The labels do not show the share of reads: name those that read with --reads PATTERN.")
        lines += comment("The load and the node count are those of the test. Replace them with your own.")
        for table, values in self.tables.items():
            lines += ["", f"[{table}]"]
            if table == "latency":
                lines[-1] += "  # one idle replica" if self._contention else "  # one replica, measured at low load"
            for name, value in values.items():
                if table == "latency" and name in self.samples:
                    percentiles = {p: format_time(seconds, digits=3) for p, seconds in value.items()}
                    sample = self.samples[name]
                    lines += commented(f"{name} = {toml(percentiles)}", sample.title + estimates_text(sample, value))
                else:
                    lines += commented(f"{name} = {toml(value, grouped=True)}", notes[f"{table}.{name}"])
        return "\n".join(lines) + "\n"

    def _run_lines(self) -> list[str]:
        """Return a comment for each run, to compare with what the tool printed."""
        if not 1 < len(self.load.measured._runs) <= MAX_LISTED_RUNS:
            return []
        lines = []
        for run_number, (run, requests) in enumerate(runs_of(self.load.measured), 1):
            labels = {requests.labels[label] for label in requests.label} - {""}
            facts = [f"{requests.count.sum() / run.seconds:,.0f} requests/s", *measured_text(requests)]
            if np.isfinite(users := requests.concurrency.max()):
                facts.insert(0, f"concurrency {users:,.0f}")
            if len(labels) == 1:
                facts.insert(0, labels.pop())
            lines += comment(f"run {run_number}: {', '.join(facts)}")
        return lines

    @property
    def title(self) -> str:
        """The capacity of a node, with its interval."""
        low, value, high = self.capacity.estimate
        interval = f" ({format_count(low)} to {format_count(high)})" if high > low else ""
        return f"Node capacity is {format_count(value)} operations/s{interval}: {self.capacity.note}"

    def to_frame(self) -> "pd.DataFrame":
        """Return a row for each number: its key, the estimate with its 90% interval, and its source."""
        rows = [(fitted_value.key, *fitted_value.estimate, fitted_value.note) for fitted_value in self.known]
        for side, percentiles in self._percentiles.items():
            for name, seconds in percentiles.items():
                scale = seconds / self._measured_percentiles[side][name]
                low, high = (scale * end for end in confidence_interval(self.samples[side], PERCENTILES[name]))
                note = f"seconds; {format_count(self.samples[side].requests)} requests"
                rows.append((f"latency.{side}.{name}", min(low, seconds), seconds, max(high, seconds), note))
        return pd.DataFrame(rows, columns=["key", "low", "value", "high", "known"])

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the fitted latency distributions at low load over the 90% band of the measured ones."""
        ax = axes(ax)
        min_share = min(0.3 / sample.requests for sample in self.samples.values()) if self.laws else 1e-3
        for side, percentiles in self._measured_percentiles.items():
            _law_of(percentiles).plot(ax, f"{side}s, fitted", min_share)
            colour = ax.lines[-1].get_color()
            tail_shares = np.geomspace(0.99, max(min_share, 10 / self.samples[side].requests), 100)
            intervals = np.array([confidence_interval(self.samples[side], 1 - share) for share in tail_shares])
            ax.fill_betweenx(
                tail_shares, *intervals.T, alpha=0.25, color=colour, linewidth=0, label=f"{side}s, measured"
            )
        ax.legend(loc="lower left")
        ax.set_title("Latency at low load")
        return ax

    def plot_throughput(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the throughput over the requests in flight, and the capacity."""
        ax = axes(ax)
        ax.plot(self.load.in_flight, self.load.throughput, "o", color="black", label="measured")
        throughput = self.planned_capacity.estimate.value * self.nodes / self.operations
        label = f"capacity used: {format_count(throughput)}/s"
        ax.axhline(throughput, color="C3", linewidth=1.2, linestyle="--", label=label)
        ax.set_ylim(0, max(ax.get_ylim()[1], 1.05 * throughput))
        ax.legend(loc="lower right")
        ax.set(xlabel="requests in flight", ylabel="responses per second", title="Measured throughput")
        return ax


def _law_of(percentiles: Mapping[str, float]) -> Latency:
    return from_percentiles({PERCENTILES[name]: seconds for name, seconds in percentiles.items()})


def _of_one_replica(percentiles: Mapping[str, float], side: str, replicas: int) -> Mapping[str, float]:
    """Return the percentiles of a replica, given those of requests that wait for a quorum of up to three replicas."""
    if replicas == 1:
        return percentiles
    shares = np.array([PERCENTILES[name] for name in percentiles])
    waits_for_two_of_three = side == "write" and replicas == DEFAULT_REPLICAS  # other requests ask only two
    request_shares = 3 * shares**2 - 2 * shares**3 if waits_for_two_of_three else shares**2
    return dict(zip(percentiles, np.asarray(_law_of(percentiles).quantile(request_shares)).tolist(), strict=True))


class _Candidate(NamedTuple):
    """A percentile in seconds, the range that the file leaves for it, and whether that lies far above the others."""

    seconds: float
    low: float
    high: float
    is_far: bool


def plan_percentiles(sample: Measurement) -> dict[str, float]:
    """Return the percentiles for a plan, in seconds. Poorly known ones are used only if fewer than two others exist."""
    candidates = _candidate_percentiles(sample)
    well_known = [name for name, candidate in candidates.items() if name == "p50" or _is_well_known(candidate)]
    return {
        name: candidate.seconds
        for name, candidate in candidates.items()
        if len(well_known) < 2 or name in well_known or candidate.is_far  # an extrapolation would stay below a far one
    }


def _is_well_known(candidate: _Candidate) -> bool:
    """Return whether the range of a percentile is narrow. One that is only bounded on one side counts as well."""
    return math.isinf(candidate.high) or not candidate.low or candidate.high <= MAX_RANGE_RATIO * candidate.low


def _candidate_percentiles(sample: Measurement) -> dict[str, _Candidate]:
    """Return the percentiles that enough requests support, in increasing order."""
    if not (np.isfinite(sample.high).any() or sample.low.any()):
        return {}  # requests were counted, not timed
    skipped_name = _redundant_percentile(sample)
    candidates = {}
    highest = 0.0
    for name, share in PERCENTILES.items():
        low, high = percentile_range(sample, share)
        is_reported = sample._runs and _is_measured(sample, share)
        seconds = (low + high) / 2 if is_reported else float(sample.law.quantile(share))
        is_far = low > 1.5 * highest
        has_enough_requests = round((1 - share) * sample.requests, 6) >= MIN_SLOWER_REQUESTS
        if name != skipped_name and has_enough_requests and seconds > 0 and (is_far or math.isfinite(high)):
            highest = max(seconds, highest)
            candidates[name] = _Candidate(highest, low, high, is_far=is_far)
    return candidates


def _redundant_percentile(sample: Measurement) -> str:
    """Return the percentile to leave out. That is the p95, unless it stands in for a p90 or a p99 that is missing."""
    if not _is_measured(sample, 0.95):
        return "p95"
    if not _is_measured(sample, 0.9):
        return "p90"
    return "" if sample._runs and not _is_measured(sample, 0.99) else "p95"


def percentile_range(sample: Measurement, share: float) -> tuple[float, float]:
    """Return the range of a percentile, or that of a neighbouring request if it is narrower."""
    last_rank = max(sample.requests - 1, 1)
    neighbours = np.clip(np.floor(share * last_rank) + np.arange(-1, 3), 0, last_rank) / last_rank
    return min((sample.percentile(float(rank)) for rank in neighbours), key=lambda ends: ends[1] - ends[0])


def confidence_interval(sample: Measurement, share: float) -> tuple[float, float]:
    """Return the 90% confidence interval of a percentile, from order statistics."""
    margin = Z_95 * np.sqrt(share * (1 - share) / sample.requests)
    low, high = (sample.percentile(float(np.clip(share + offset, 0, 1))) for offset in (-margin, margin))
    return low[0], high[1]


def measured_text(sample: Measurement) -> list[str]:
    """Return p50 and p99 as text, where the file gives them."""
    ranges = {name: percentile_range(sample, PERCENTILES[name]) for name in ("p50", "p99")}
    return [
        f"{name} {format_time((low + high) / 2)}"
        for name, (low, high) in ranges.items()
        if _is_measured(sample, PERCENTILES[name])
    ]


def estimates_text(sample: Measurement, percentiles: Mapping[str, float]) -> str:
    """Return a remark with the range of each percentile that is an estimate; empty if all are measured."""
    remarks = []
    for name in percentiles:
        low, high = percentile_range(sample, PERCENTILES[name])
        if np.isinf(high):
            remarks.append(f"{name} {format_time(low)} or more")
        elif not _is_measured(sample, PERCENTILES[name]):
            lower_end_text = f"from {format_time(low)}" if low else "up"
            remarks.append(f"{name} {lower_end_text} to {format_time(high)}")
    return f"; estimates: {', '.join(remarks)}" if remarks else ""


def _is_measured(sample: Measurement, share: float) -> bool:
    low, high = percentile_range(sample, share)
    is_rounded_to_ms = math.isclose(high - low, ms) and math.isclose(
        low / ms % 1, 0.5
    )  # ab and Locust round to whole ms
    return is_rounded_to_ms or 0 < high <= MAX_MEASURED_RATIO * low


def zipf_exponent(trace: Trace) -> Estimate:
    """Return the Zipf exponent of key popularity, fitted to the most popular keys of a trace.

    The interval is a jackknife estimate over ten blocks of the trace.
    """
    value = trace.describe().zipf_alpha
    if not np.isfinite(value):
        raise InputError(f"the trace must have at least 20 distinct objects (got {trace.objects})")
    block = np.arange(len(trace)) * JACKKNIFE_BLOCKS // len(trace)
    leave_one_out = np.array([trace.take(block != i).describe().zipf_alpha for i in range(JACKKNIFE_BLOCKS)])
    margin = Z_95 * float(np.sqrt((JACKKNIFE_BLOCKS - 1) * leave_one_out.var()))
    low, middle, high = (x if x > ZIPF_NOISE else 0.0 for x in (value - margin, value, value + margin))
    return Estimate(low, middle, high)


def _exact(value: float) -> Estimate:
    return Estimate(float(value), float(value), float(value))


def _rounded(value: float) -> float:
    return float(f"{value:.4g}")
