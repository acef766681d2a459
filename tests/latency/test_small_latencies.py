"""Latencies that are typed as lists, and the size up to which Python computes phases."""

import os
from unittest.mock import Mock, patch

import numpy as np
import pandas as pd
import pytest

from scalemodel.errors import InputError
from scalemodel.latency import Discrete, PhaseType
from scalemodel.latency._kernels import panels, phases
from scalemodel.latency._kernels.phases import survival


@pytest.mark.parametrize("form", [list, tuple, pd.Series])
def test_a_discrete_latency_takes_any_sequence(form):
    latency = Discrete(form([0.002, 0.001, 0.003]), form([3, 1, 0]))
    assert latency.quantile([0.25, 0.5]) == pytest.approx([0.001, 0.002])
    assert latency.mean() == pytest.approx(0.00175)


@pytest.mark.parametrize("weights", [[1], [0, 0], [1, -1]], ids=str)
def test_each_time_needs_a_weight(weights):
    with pytest.raises(InputError, match="weights"):
        Discrete([0.001, 0.002], weights)


@pytest.mark.parametrize(("states", "times", "needs_kernel"), [(9, 4000, True), (3, 2000, False)])
def test_python_takes_only_little_work(states, times, needs_kernel, monkeypatch):
    monkeypatch.setattr(survival, "as_written", lambda *_: "computed")
    assert (survival.few(np.zeros(times), np.eye(states)[0]) is NotImplemented) == needs_kernel


@pytest.mark.parametrize(("times", "needs_kernel"), [(3, False), (5000, True)])
def test_python_looks_up_only_few_times_in_a_long_table(times, needs_kernel, monkeypatch):
    monkeypatch.setattr(panels.tails, "_left", 10.0)
    monkeypatch.setattr(panels.tails, "_is_saved", False)
    monkeypatch.setattr(panels.tails, "as_written", lambda *_: "Python")
    monkeypatch.setattr(panels.tails, "_run", lambda *_: "kernel")
    assert panels.tails(np.zeros((400, 25)), np.zeros(times), False) == ("kernel" if needs_kernel else "Python")


def test_python_and_the_kernel_give_phases_the_same_bits():
    with patch.object(phases, "survival", Mock(wraps=survival)) as spy:
        PhaseType([1, 0, 0], 400 * np.eye(3, k=1) - np.diag([500, 900, 2000])).sf(np.linspace(0, 0.02, 9))
    arguments = spy.call_args.args
    rounding = 1e-14 if "ELSEWHERE_SEED" in os.environ else 0  # there, the two sides can get other last bits of exp
    np.testing.assert_allclose(survival.few(*arguments), survival._run(*arguments), rtol=rounding, atol=0)
