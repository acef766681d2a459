"""Bounds, errors and tables of data loss, by enumeration and by hand."""

import itertools
import math
from importlib import import_module

import numpy as np
import pytest
from scipy import integrate, stats

from scalemodel.availability import (
    ReedSolomon,
    Replicas,
    copyset_loss,
    durability,
    latent_errors,
    simulate_durability,
)
from scalemodel.latency import Weibull
from scalemodel.placement import Copysets
from scalemodel.units import years

PLACEMENT = Copysets(12, scatter_width=4, seed=1)
SETS = {frozenset(members) for members in PLACEMENT.sets.tolist()}


def lost_sets(failed):
    """Count the lost sets for every choice of the failed nodes."""
    return np.array([sum(map(set(down).issuperset, SETS)) for down in itertools.combinations(range(12), failed)])


@pytest.mark.parametrize("failed", [6, 8])
def test_bounds_follow_from_two_moments_of_the_lost_sets(monkeypatch, failed):
    monkeypatch.setattr(import_module("scalemodel.placement.neighbourhood"), "MAX_STEPS", 1)
    counts = lost_sets(failed)
    loss = copyset_loss(PLACEMENT, failed)
    bonferroni = np.mean(counts * (3 - counts) / 2)
    cauchy_schwarz = counts.mean() ** 2 / np.mean(counts**2)
    assert loss.low == pytest.approx(max(bonferroni, cauchy_schwarz))
    assert loss.high == pytest.approx(min(np.mean(counts * (len(SETS) + 1 - counts)) / len(SETS), 1))
    assert loss.share_lost_if_any == pytest.approx(counts[counts > 0].mean() / len(SETS), rel=0.01)


@pytest.mark.parametrize("per_year", [3e-4, 6.0])
def test_latent_errors_accumulate_between_scrubs(per_year):
    expected = 4 * integrate.quad(lambda age: -math.expm1(-per_year * age), 0, 1 / 4)[0]
    assert latent_errors(per_year, years / 4) == pytest.approx(expected, rel=1e-12, abs=0)


def test_a_rebuild_reads_all_remaining_shards():
    """Per year: 4 · 0.5 first failures, 3 · 0.5 second ones, and 10 repairs. A cycle ends in a repair or a loss."""
    readable = 0.9**3
    cycle_years = 1 / 2 + readable / 11.5
    row = durability(ReedSolomon(3, 1), afr=0.5, repair=years / 10, latent=0.1).to_frame().iloc[0]
    assert row["mttdl_years"] == pytest.approx(cycle_years / (1 - readable * 10 / 11.5))


def test_frequent_losses_are_simulated_with_the_binomial_error():
    """A disk that is 1 year old wears out within 2 more years with probability 1 - e^-(9 - 1)/4."""
    lifetime = Weibull(scale=2 * years, shape=2)
    simulated = simulate_durability(Replicas(1), lifetime, years, mission=2 * years, age=years, samples=10_000)
    loss = stats.bernoulli(1 - math.exp(-2))
    row = simulated.to_frame().iloc[0]
    assert row["loss_probability"] == pytest.approx(loss.mean(), abs=0.012)
    assert row["relative_error"] == pytest.approx(loss.std() / 100 / loss.mean(), rel=0.05)
    interval = stats.norm.interval(0.95, simulated.loss_probability, simulated.standard_error)
    assert (row["loss_probability_low"], row["loss_probability_high"]) == pytest.approx(interval)
    assert row["mission_years"] == 2
