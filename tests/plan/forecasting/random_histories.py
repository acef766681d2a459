"""Seeded histories of daily peaks with what real traffic has: trends, seasons, level shifts and spikes."""

import numpy as np

from scalemodel.plan.history.history import History

YEAR = 365
DAYS = 4 * YEAR + 62


def random_history(seed: int) -> History:
    """Return a little over four years of daily peaks. None of the parts is drawn from the forecast's own model."""
    rng = np.random.default_rng(seed)
    days = 50 * YEAR + rng.integers(YEAR) + np.arange(DAYS)

    periods = np.cumsum(rng.random(DAYS) < 1 / (2 * YEAR))  # the growth changes every two years
    growth = rng.uniform(-0.2, 1.0, periods[-1] + 1)[periods]
    trend = np.cumsum(np.log1p(growth)) / YEAR
    season = rng.uniform(0, 0.2) * np.sin(2 * np.pi * (days / 365.25 + rng.random()))
    weekends = -rng.uniform(0, 0.3) * (days % 7 < 2)
    shifts = np.cumsum((rng.random(DAYS) < 1 / (2 * YEAR)) * rng.normal(0.05, 0.25, DAYS))
    scatter = rng.uniform(0.02, 0.1)
    noise = scatter * rng.standard_t(4, DAYS)
    spikes = (rng.random(DAYS) < rng.uniform(0, 4) / YEAR) * rng.exponential(0.3, DAYS)

    peaks = 10_000 * np.exp(trend + season + weekends + shifts + noise + spikes)
    return History(days, peaks, peaks / 1.6, step=3600, recent=peaks[-28:].mean() / 1.6)
