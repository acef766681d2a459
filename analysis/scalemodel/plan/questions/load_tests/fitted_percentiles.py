"""The latency percentiles that a measurement supports, with their ranges."""

import math
from collections.abc import Mapping
from typing import NamedTuple

import numpy as np

from ....display import format_time
from ....latency import Latency, from_percentiles
from ....measured import Measurement
from ....measured.means import MAX_RANGE_RATIO
from ....units import ms
from ...cluster_model.guesses import MIN_SLOWER_REQUESTS
from .fitted_popularity import Z_90_INTERVAL

PERCENTILES = {"p50": 0.5, "p90": 0.9, "p95": 0.95, "p99": 0.99, "p999": 0.999}
"""The percentiles that a plan may get. It has p95 where a report lacks p90 or p99."""

MAX_MEASURED_RATIO = 1.1
"""A percentile whose upper bound exceeds its lower bound by more than this factor is an estimate."""

MIN_TAIL_JUMP = 1.5
"""A percentile that exceeds the previous one by more than this factor cannot be extrapolated from the lower ones."""


class _Candidate(NamedTuple):
    """A latency percentile in seconds. Histograms and summary reports only bound it between `low` and `high`."""

    seconds: float
    low: float
    high: float
    jumps_above_previous: bool

    @property
    def is_vague(self) -> bool:
        """Whether both bounds are known, and they are too far apart to be useful."""
        return self.low > 0 and math.isfinite(self.high) and self.high > MAX_RANGE_RATIO * self.low


def plan_percentiles(sample: Measurement) -> dict[str, float]:
    """Return the latency percentiles to write into a plan, in seconds.

    A vague percentile is left out, with two exceptions. A distribution needs at least two percentiles. And a jump in
    the tail must stay, because an extrapolation from the lower percentiles would miss it.
    """
    candidates = _candidate_percentiles(sample)
    reliable_names = [name for name, candidate in candidates.items() if name == "p50" or not candidate.is_vague]
    return {
        name: candidate.seconds
        for name, candidate in candidates.items()
        if name in reliable_names or len(reliable_names) < 2 or candidate.jumps_above_previous
    }


def _candidate_percentiles(sample: Measurement) -> dict[str, _Candidate]:
    """Return the percentiles that enough requests support, in increasing order."""
    has_latencies = np.isfinite(sample.high).any() or sample.low.any()
    if not has_latencies:
        return {}
    timeouts = _timeouts(sample)
    skipped_name = None if timeouts else _redundant_percentile(sample)  # interpolating up to a timeout is too high
    candidates = {}
    previous_seconds = 0.0
    for name, share in PERCENTILES.items():
        low, high = percentile_range(sample, share)
        is_reported = is_summary_report(sample) and _is_measured(sample, share)
        seconds = (low + high) / 2 if is_reported else float(sample.law.quantile(share))
        jumps = low > MIN_TAIL_JUMP * previous_seconds
        has_enough_requests = round((1 - share) * sample.requests, 6) >= MIN_SLOWER_REQUESTS
        # Each percentile among the timeouts is stated. Otherwise the plan would extrapolate a tail beyond them.
        is_timeout = timeouts >= MIN_SLOWER_REQUESTS and math.isinf(high)
        is_supported = is_timeout or (has_enough_requests and (jumps or math.isfinite(high)))
        if name != skipped_name and is_supported and seconds > 0:
            seconds = max(seconds, previous_seconds)  # percentiles must not decrease
            candidates[name] = _Candidate(seconds, low, high, jumps_above_previous=jumps)
            previous_seconds = seconds
    if timeouts and "p50" not in candidates and all(math.isinf(candidate.high) for candidate in candidates.values()):
        return {}  # the successes are logged as 0 ms, and the timeouts alone are not the latency
    return candidates


def _timeouts(sample: Measurement) -> float:
    """Return the number of failed requests whose latency has only a lower bound."""
    return float(sample.count[~sample.ok & np.isinf(sample.high)].sum())


def timed_out(sample: Measurement, percentiles: Mapping[str, float]) -> dict[str, float]:
    """Return those percentiles of a sample that lie among its timeouts."""
    if not _timeouts(sample):
        return {}
    return {
        name: seconds
        for name, seconds in percentiles.items()
        if math.isinf(percentile_range(sample, PERCENTILES[name])[1])
    }


def _redundant_percentile(sample: Measurement) -> str | None:
    """Return the percentile to leave out. That is the p95, unless it stands in for a p90 or a p99 that is missing."""
    if not _is_measured(sample, 0.95):
        return "p95"
    if not _is_measured(sample, 0.9):
        return "p90"
    report_lacks_p99 = is_summary_report(sample) and not _is_measured(sample, 0.99)
    return None if report_lacks_p99 else "p95"


def is_summary_report(sample: Measurement) -> bool:
    """Return whether the sample is a load test tool's summary of each run, as opposed to a log of requests."""
    return bool(sample._runs)


def percentile_range(sample: Measurement, share: float) -> tuple[float, float]:
    """Return the lower and the upper bound of a latency percentile in seconds. `share` is 0.99 for the p99.

    A report fixes the latency only at the ranks of its percentiles, and leaves wide bounds between those ranks. Tools
    round the rank differently, so this takes the tightest bounds among the four nearest ranks.
    """
    last_rank = max(sample.requests - 1, 1)
    rank_below = math.floor(share * last_rank)
    nearest_ranks = np.clip([rank_below - 1, rank_below, rank_below + 1, rank_below + 2], 0, last_rank)
    bounds = (sample.percentile(float(rank / last_rank)) for rank in nearest_ranks)
    return min(bounds, key=lambda ends: ends[1] - ends[0])


def confidence_interval(sample: Measurement, share: float) -> tuple[float, float]:
    """Return the 90% confidence interval of a percentile in seconds. The number of faster requests is binomial."""
    share_margin = Z_90_INTERVAL * np.sqrt(share * (1 - share) / sample.requests)
    low, _ = sample.percentile(float(max(share - share_margin, 0)))
    _, high = sample.percentile(float(min(share + share_margin, 1)))
    return low, high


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
    """Return whether the bounds of a percentile are tight, or only reflect the rounding to whole ms of ab or Locust."""
    low, high = percentile_range(sample, share)
    is_rounded_to_ms = math.isclose(high - low, ms) and math.isclose(low / ms % 1, 0.5)  # such as 2.5 to 3.5 ms
    return is_rounded_to_ms or 0 < high <= MAX_MEASURED_RATIO * low


def distribution_of(percentiles: Mapping[str, float]) -> Latency:
    """Return the distribution that a plan makes of some percentiles."""
    return from_percentiles({PERCENTILES[name]: seconds for name, seconds in percentiles.items()})
