"""The choices are valid ones, and a result that hangs on them is found out."""

import numpy as np
import pandas as pd
import pytest
from elsewhere import free_choices

from scalemodel.placement.evenness import HeavyKeys


@pytest.mark.parametrize("axis", [0, 1, -1])
def test_sorts_sort_and_partitions_part(axis):
    given = np.random.default_rng(0).integers(0, 9, (30, 40))
    ordered = np.sort(given, axis)
    assert np.array_equal(np.take_along_axis(given, free_choices.argsort(given, axis), axis), ordered)
    for kth in (3, [2, 9], -1):
        parted = free_choices.partition(given, kth, axis)
        assert np.array_equal(np.take(parted, kth, axis), np.take(ordered, kth, axis))
        assert np.array_equal(np.sort(parted, axis), ordered)
    assert not np.array_equal(free_choices.partition(given, 20, axis), np.partition(given, 20, axis))


def test_tables_are_sorted_with_equals_in_another_order():
    values = pd.Series([2.0, 1.0, np.nan, 1.0, 2.0, 1.0, 2.0, 1.0]).to_numpy()
    order = free_choices.nargsort(values, ascending=False)
    assert values[order[:-1]].tolist() == [2, 2, 2, 1, 1, 1, 1]
    assert order[:-1].tolist() != sorted(order[:3]) + sorted(order[3:-1])


@pytest.mark.slow
def test_the_fault_it_was_made_for_is_found(monkeypatch):
    """What chance does to balance once hung on the order of the heaviest keys, as `np.partition` left them."""
    shares = np.random.default_rng(0).exponential(size=40_000)
    shares /= shares.sum()

    def drawn():
        return HeavyKeys.of(shares, float(np.sum(shares**2)), 1).random_loads(np.full(10, 0.1))

    here = drawn()
    monkeypatch.setattr(np, "partition", free_choices.partition)
    np.testing.assert_allclose(drawn(), here, rtol=1e-12)
    monkeypatch.setattr(np, "sort", np.asarray)  # the fault: nobody sorts them
    assert np.abs(drawn() - here).max() > 1e-6
