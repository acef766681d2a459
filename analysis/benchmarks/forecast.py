"""The accuracy of the forecast on public traffic series. docs/accuracy/forecasts.md describes the protocol.

`python analysis/benchmarks/forecast.py accuracy FOLDER` reads the `*_daily.csv.gz` and `*_hourly.csv.gz` of a folder.
`short FOLDER` cuts them to a few weeks, and prints how often the band holds.
"""

import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from statistics import NormalDist

import numpy as np
import pandas as pd

from scalemodel._arrays import Floats
from scalemodel.plan.history.history import History, HistorySource, read_history
from scalemodel.plan.history.months import EPOCH, first_day
from scalemodel.plan.history.trend import BAND, Trend, trials

QUANTILES = np.array([0.025, 0.1, 0.5, 0.9, 0.975])
FIRST_ORIGIN, ORIGIN_STEP = 12, 3
FIRST_HORIZON, LAST_HORIZON = 3, 12

SHORT_WEEKS = (8, 16, 26, 52)
LEAD_MONTHS = 3
"""The months ahead that decide whether an order is too late."""


def histories(folder: Path) -> Iterator[tuple[str, History]]:
    """Yield the series of a folder with their names."""
    for path in sorted([*folder.glob("*_daily.csv.gz"), *folder.glob("*_hourly.csv.gz")]):
        yield path.name.removesuffix(".csv.gz"), read_history(HistorySource(str(path)))


def naive(history: History, origin: int, month: int) -> Floats:
    """Return the quantiles of the log peak for a random walk from the last month's peak."""
    past = Trend(history.before(origin))
    logs = np.log(past.past_peaks)
    spread = np.sqrt(np.mean(np.diff(logs) ** 2) * (month - past.months[-1]))
    return logs[-1] + spread * np.array([NormalDist().inv_cdf(share) for share in QUANTILES])


def pinball(actual: Floats, quantiles: Floats) -> float:
    miss = actual[:, None] - quantiles
    return float(np.maximum(QUANTILES * miss, (QUANTILES - 1) * miss).mean())


def accuracy(folder: Path) -> None:
    print(
        "| series | forecasts | peaks | loss / naive | median error | in 80% band | in 95% band |\n|---|" + "---:|" * 6
    )
    ratios, pooled, forecasts = [], [], 0
    for name, history in histories(folder):
        months = history.usable_months
        origins = range(months[0] + FIRST_ORIGIN, months[-1] - LAST_HORIZON + 2, ORIGIN_STEP)
        tried = [t for t in trials(history, origins, LAST_HORIZON) if t.month - t.origin + 1 >= FIRST_HORIZON]
        actual = np.log([trial.actual for trial in tried])
        ours = np.array([np.quantile(np.log(trial.paths), QUANTILES) for trial in tried])
        walk = np.array([naive(history, trial.origin, trial.month) for trial in tried])
        ratios.append(pinball(actual, ours) / pinball(actual, walk))
        pooled.append(ours - actual[:, None])
        forecasts += len(origins)
        print(row(name, len(origins), ratios[-1], pooled[-1]))
    print(row("all", forecasts, float(np.exp(np.mean(np.log(ratios)))), np.concatenate(pooled)))
    print(f"\nIn the 80% band, mean over series: {np.mean([inside(misses, 1) for misses in pooled]):.0%}")
    print(f"Above the 80% band: {np.mean(np.concatenate(pooled)[:, 3] < 0):.0%}")


def inside(misses: Floats, low: int) -> float:
    return float(np.mean((misses[:, low] <= 0) & (misses[:, -1 - low] >= 0)))


def row(name: str, forecasts: int, ratio: float, misses: Floats) -> str:
    error = np.median(np.abs(np.expm1(misses[:, 2])))
    figures = f"{ratio:.2f} | {error:.0%} | {inside(misses, 1):.0%} | {inside(misses, 0):.0%}"
    return f"| {name} | {forecasts} | {len(misses)} | {figures} |"


def short_trials(history: History, weeks: int) -> Iterator[dict[str, float]]:
    """Yield the outcome of a forecast from the last weeks before each month. All lengths have the same origins."""
    months = history.usable_months
    for origin in range(months[0] + FIRST_ORIGIN, months[-1] - LAST_HORIZON + 2):
        is_kept = history.days >= (first_day(origin) - EPOCH).days - 7 * weeks
        cut = replace(history, days=history.days[is_kept], peaks=history.peaks[is_kept], means=history.means[is_kept])
        tried = list(trials(cut, [origin], LAST_HORIZON))
        actual = np.array([trial.actual for trial in tried])
        paths = np.array([trial.paths for trial in tried])
        is_near = np.array([trial.month < origin + LEAD_MONTHS for trial in tried])
        low, high = np.quantile(paths, BAND, axis=1)
        is_inside = (low <= actual) & (actual <= high)
        median_peak, ordered_peak = np.quantile(paths[is_near].max(axis=0), (0.5, BAND[1]))
        yield {
            "near": is_inside[is_near].mean(),
            "far": is_inside[~is_near].mean(),
            "shortage": float(actual[is_near].max() > ordered_peak),
            "margin": ordered_peak / median_peak - 1,
        }


def short(folder: Path) -> None:
    """Print the coverage of the band for each length of history, pooled and as a mean over the series."""
    series = dict(histories(folder))
    bands = f"in band, months 1 to {LEAD_MONTHS} | months {LEAD_MONTHS + 1} to {LAST_HORIZON}"
    print(f"| weeks | forecasts | {bands} | shortages | margin |\n|" + "---:|" * 6)
    for weeks in SHORT_WEEKS:
        outcomes = pd.concat({name: pd.DataFrame(short_trials(history, weeks)) for name, history in series.items()})
        by_series = outcomes.groupby(level=0).mean()
        shares = [f"{outcomes[name].mean():.0%} ({by_series[name].mean():.0%})" for name in ("near", "far", "shortage")]
        print(f"| {weeks} | {len(outcomes)} | {' | '.join(shares)} | {outcomes['margin'].median():.0%} |")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["accuracy", folder]:
            accuracy(Path(folder))
        case ["short", folder]:
            short(Path(folder))
        case _:
            sys.exit(__doc__)
