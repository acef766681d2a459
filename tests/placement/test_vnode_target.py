"""`VnodeTarget` states and draws the vnodes that a limit needs."""

import matplotlib.pyplot as plt
import numpy as np
import pytest

from scalemodel.errors import InputError
from scalemodel.placement import VnodeTarget


def sampled_peaks(nodes, vnodes):
    shares = np.random.default_rng(0).gamma(vnodes, size=(5000, nodes))
    return shares.max(axis=1) / shares.mean(axis=1)


def test_sampled_rings_meet_the_limit_on_average_and_nine_times_of_ten():
    target = VnodeTarget(20, 1.2)
    assert sampled_peaks(20, target.vnodes).mean() == pytest.approx(1.2, abs=0.004)
    assert np.mean(sampled_peaks(20, target.safe_vnodes) <= 1.2) == pytest.approx(0.9, abs=0.02)
    assert f"**{target.vnodes} vnodes**" in target.markdown
    assert f"**{target.safe_vnodes}**" in target.markdown


def test_the_table_starts_at_the_harmonic_number_and_passes_the_answer():
    target = VnodeTarget(4, 1.1)
    rings = target.to_frame()
    assert rings["peak_to_mean"].iloc[0] == pytest.approx(1 + 1 / 2 + 1 / 3 + 1 / 4, rel=1e-3)
    assert rings["vnodes"].iloc[-1] > target.vnodes


@pytest.mark.slow
def test_the_limit_has_the_unit_of_its_axis():
    ax = VnodeTarget(12, 1.2).plot()
    (limit,) = (line for line in ax.lines if line.get_label().startswith("limit"))
    assert limit.get_label() == f"limit of {ax.yaxis.get_major_formatter()(limit.get_ydata()[0])}" == "limit of 20%"
    plt.close(ax.figure)


@pytest.mark.parametrize(("nodes", "limit", "meant"), [(39, 20, "1.2"), (12, 5, "1.05"), (1000, 10, "1.1")])
def test_a_percentage_gets_the_multiple_to_type(nodes, limit, meant):
    with pytest.raises(InputError, match=f"write {meant}$"):
        VnodeTarget(nodes, limit)


@pytest.mark.parametrize(("nodes", "limit", "vnodes"), [(1, 1.1, 1), (3, 2, 1), (6, 3, 1), (300, 5, 2)])
def test_a_loose_limit_is_still_answered(nodes, limit, vnodes):
    assert VnodeTarget(nodes, limit).vnodes == vnodes


@pytest.mark.parametrize("limit", [1.05, "1.05", "5%", " 5 % ", "+5%", "105%"])
def test_a_limit_is_a_multiple_of_the_mean_or_a_percentage(limit):
    assert VnodeTarget(12, limit).max_imbalance == pytest.approx(1.05)


@pytest.mark.parametrize("limit", [0.05, 1, "0%", "-5%"])
def test_a_limit_at_or_below_the_mean_gets_examples(limit):
    with pytest.raises(InputError, match=r'such as 1\.05 or "5%"'):
        VnodeTarget(12, limit)
