"""The waits that a store's latency includes."""

import math

import pytest

from scalemodel.latency import Exponential
from scalemodel.services import Part
from scalemodel.services.store_times import time_map


@pytest.mark.parametrize("utilisation", [0.0005, 0.1, 0.5, 0.9])
def test_the_included_wait_is_the_p999_of_the_wait(utilisation):
    """In M/M/1, a wait exceeds t service times with the probability u exp(-(1 - u) t)."""
    latency = Exponential(0.010)
    expected = 0.010 * max(math.log(1000 * utilisation), 0.0) / (1 - utilisation)
    included_wait = time_map(Part("db", latency=latency), utilisation, latency).included_wait
    assert included_wait == pytest.approx(expected, rel=0.03)
