"""Made-up exports of a dashboard, whose true CPU and p99 at the users' peak are known.

`python tests/plan/file/made_exports.py FIRST_SEED SEEDS` prints how plans do on that many exports of each kind.
"""

import sys
from typing import NamedTuple

import numpy as np
import pandas as pd

from scalemodel import Plan

KINDS = ("clean", "dearer deploy", "cheaper deploy", "import", "backup", "short peak", "spikes")
PEAK_RATE = 10_000
IDLE_P99 = 0.002
TOLERANCE = 1.1


class Export(NamedTuple):
    frame: pd.DataFrame
    cpu: float
    read_p99: float


def made_export(kind, seed, minutes=None, days=None):
    """Return 1 to 140 days in steps of 1 to 60 minutes, with noise, idle CPU, weekends, growth and gaps."""
    random = np.random.default_rng([KINDS.index(kind), seed])
    minutes = minutes or random.choice([1, 5, 15, 30, 60])
    days = days or random.choice([1, 3, 7, 7, 14, 28, 140])
    end = pd.Timestamp("2026-03-02") + pd.Timedelta(hours=random.integers(7 * 24))
    times = pd.date_range(end=end, periods=days * 24 * 60 // minutes, freq=f"{minutes}min")
    age = np.asarray((end - times) / pd.Timedelta(days=1))
    hour = np.asarray(times.hour + times.minute / 60)
    peak_cpu = random.uniform(0.35, 0.6)
    idle_share = random.choice([0, 0.1, 0.35])
    noise = random.choice([0.01, 0.02, 0.05])
    peak_hour = random.integers(11, 21)

    def noisy(size):
        hourly, daily = (np.interp(age * n, range(days * n + 1), random.normal(size=days * n + 1)) for n in (24, 1))
        return np.exp(size * (random.normal(size=len(times)) + 0.5 * hourly + 0.3 * daily))

    def every_day(start_hour, duration_minutes):
        return (hour - start_hour) % 24 < max(duration_minutes, minutes) / 60

    swing = random.uniform(0.15, 0.7)
    load = (1 + swing * np.cos(2 * np.pi * (hour - peak_hour) / 24)) / (1 + swing)
    is_burst = every_day(peak_hour, random.uniform(20, 45))
    slowdown = 1
    if kind == "short peak":
        load = np.where(is_burst, 1, 0.75 * load)
        slowdown = random.choice([1, 10])
    load *= np.where(times.day_of_week >= 5, random.choice([1, 0.85, 0.6]), 1)
    load *= random.choice([1, 1.5]) ** (-age / 365) * noisy(noise)
    cpu = peak_cpu * (idle_share + (1 - idle_share) * load)
    if kind.endswith("deploy"):
        factor = random.uniform(1.15, 1.5) ** (1 if kind == "dearer deploy" else -1)
        cpu *= np.where(age < random.choice([1, 2, 3, 5, 9]), factor, 1)
        peak_cpu *= factor
    elif kind == "import":
        imported = every_day(peak_hour + 12, random.uniform(60, 180)) * random.uniform(1, 3)
        load += imported
        cpu += imported * peak_cpu * random.uniform(0.05, 0.15)
    elif kind == "backup":
        cpu += every_day(peak_hour + 12, random.uniform(30, 180)) * random.uniform(0.2, 0.5)
    elif kind == "spikes":
        for start in random.integers(len(times), size=max(days * random.integers(1, 4) // 7, 1)):
            rows = slice(start, start + max(random.integers(1, 11) // minutes, 1))
            cpu[rows] += 0.35
            load[rows] *= random.choice([1, 1.6])
    p99 = IDLE_P99 / (1 - cpu.clip(max=0.95)) * np.where(is_burst, slowdown, 1) * noisy(2 * noise)
    frame = pd.DataFrame({"rate": PEAK_RATE * load, "cpu": (cpu * noisy(noise)).clip(max=1), "read_p99": p99}, times)
    if random.random() < 0.3:
        gap_end = random.uniform(0, min(days, 7))
        is_in_gap = (age > gap_end) & (age < gap_end + random.uniform(0, min(1, days / 4)))
        frame = frame[~is_in_gap & (random.random(len(times)) > 0.03)]
    return Export(frame, peak_cpu, IDLE_P99 / (1 - peak_cpu) * slowdown)


def plan_of(export):
    return Plan.of(
        system="postgresql",
        workload={"rate": PEAK_RATE, "peak": 1, "read_fraction": 1},
        cluster={"nodes": 1},
        observed={**dict(export.frame.items()), "nodes": 1},
        targets={"utilisation": "70%"},
    )


def outcome(kind, seed):
    """Return whether a plan warns, and whether it is over 10% too low without a warning."""
    export = made_export(kind, seed)
    evaluation = plan_of(export).evaluate()
    state = evaluation.model.under(PEAK_RATE)
    cpu = state.cpu.utilisation.median
    is_low = cpu < 1 and (export.cpu > TOLERANCE * cpu or export.read_p99 > TOLERANCE * state.reads.quantile(0.99))
    warns = bool(evaluation.file_warnings)
    return {"kind": kind, "silent pass": is_low and not warns, "warns": warns}


def outcomes(seeds, kinds=KINDS):
    return pd.DataFrame([outcome(kind, seed) for kind in kinds for seed in seeds])


if __name__ == "__main__":
    first_seed, seed_count = map(int, sys.argv[1:])
    results = outcomes(range(first_seed, first_seed + seed_count))
    print((100 * results.pivot_table(index="kind", margins=True)).astype(float).round(1))
