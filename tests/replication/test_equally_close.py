"""Reads that choose among replicas with the same median round trip."""

from itertools import combinations

import numpy as np
import pytest

from scalemodel.latency import Constant, Empirical, Exponential, LogNormal, correlated, slowest
from scalemodel.replication import Replication

TIMES = [0.001, 0.002, 0.005, 0.02]
NEAREST = Exponential(0.001)


def read_latency(reads, r):
    store = Replication(len(reads), r, 1, write=NEAREST, read=reads, response=Constant(0), send_to="closest")
    return store.read_latency()


@pytest.mark.parametrize(
    "reads", [[{0.5: 0.002, 0.99: 0.02}] * 17, [np.array(TIMES)] * 17, correlated([NEAREST] * 17, 0.5)]
)
def test_the_choice_among_many_like_replicas_does_not_matter(reads):
    np.testing.assert_allclose(read_latency(reads, 9).sf(TIMES), slowest(reads[:9]).sf(TIMES), rtol=1e-9)


@pytest.mark.parametrize("chosen_count", [1, 2, 3, 5])
@pytest.mark.parametrize(
    "reads",
    [
        [NEAREST, *(LogNormal(0.002, sigma) for sigma in (0.5, 0.5, 0.5, 1, 1))],
        [NEAREST, *(Empirical([0.001, 0.002, slow / 1000]) for slow in range(3, 8))],
        correlated([NEAREST, *(LogNormal(0.002, sigma) for sigma in (0.2, 0.4, 0.6, 0.8, 1))], 0.5),
    ],
)
def test_it_is_the_average_over_all_choices(reads, chosen_count):
    nearest, *others = reads
    expected = np.mean([slowest([nearest, *chosen]).sf(TIMES) for chosen in combinations(others, chosen_count)], axis=0)
    np.testing.assert_allclose(read_latency(reads, 1 + chosen_count).sf(TIMES), expected, rtol=1e-9)


def test_a_read_is_stale_unless_it_chooses_the_replica_with_the_write():
    writes = [Constant(seconds) for seconds in (1, 1, 0.001)]
    hops = [Constant(seconds) for seconds in (0.001, 0.002, 0.002)]
    assert Replication(3, 2, 1, write=writes, ack=hops, send_to="closest").staleness(0) == pytest.approx(0.5)
