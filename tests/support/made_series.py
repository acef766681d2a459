"""Made series whose trend, season, shifts and gaps are known."""

import numpy as np

from scalemodel.plan.history.history import History, daily

DAY = 86_400
JANUARY_2024 = 12 * (2024 - 1970)


def series(start="2024-01-01", end="2026-01-01", step=3600, growth=0.4, season=0.0, noise=0.02, seed=0):
    """Return times in seconds and a load of 10,000 requests/s at the end, with a daily peak of 1.5 times the mean."""
    first, last = (np.datetime64(day, "s").astype(np.int64) for day in (start, end))
    times = np.arange(first, last, step)
    years = (times - last) / (365.25 * DAY)
    cycle = 1 + 0.5 * np.sin(2 * np.pi * times / DAY)
    load = 10_000 * (1 + growth) ** years * cycle * (1 + season * np.cos(2 * np.pi * (years - 0.54)))  # high in July
    return times, np.round(load * np.random.default_rng(seed).lognormal(0, noise, len(times)), 1)


def history(times, load):
    return daily(times.astype(float), load, float(times[1] - times[0]))


def day_number(text):
    return int(np.datetime64(text, "D").astype(np.int64))


def monthly_history(levels):
    """Return a history from January 2024 on. Each day peaks at its month's level, which is 1.6 times the mean."""
    starts = (JANUARY_2024 + np.arange(len(levels) + 1)).astype("datetime64[M]").astype("datetime64[D]").astype(int)
    peaks = np.repeat(np.array(levels, float), np.diff(starts))
    return History(np.arange(starts[0], starts[-1]), peaks, peaks / 1.6, step=3600, recent=peaks[-1] / 1.6)


def between(times, first, last):
    return (times >= np.datetime64(first, "s").astype(np.int64)) & (times < np.datetime64(last, "s").astype(np.int64))


def stamps(times):
    return [text.replace("T", " ") for text in np.datetime_as_string(times.astype("datetime64[s]")).tolist()]


def write_csv(path, times, values, name="requests_per_second"):
    rows = "".join(f"{stamp},{value}\n" for stamp, value in zip(stamps(times), values.tolist(), strict=True))
    path.write_text(f"time,{name}\n{rows}", encoding="utf-8")
    return path
