"""The fast kernel for a single station agrees with the general one, bit for bit."""

import math

import numpy as np
import pytest

from scalemodel.capacity.simulator import simulate
from scalemodel.capacity.stations import Station
from scalemodel.latency import Exponential


@pytest.mark.slow(after=4)
@pytest.mark.parametrize("servers", [1, 3, 4, 5, 16])
@pytest.mark.parametrize("timeout", [2.0, math.inf])
def test_no_queue_limit_equals_one_that_is_never_reached(servers, timeout):
    fast, general = (
        simulate(0.9 * servers, Station(Exponential(1.0), servers, queue), 80_000 / servers, timeout=timeout)
        for queue in (None, 1000)
    )
    for ours, expected in zip((*fast.slices, fast.utilisation), (*general.slices, general.utilisation), strict=True):
        np.testing.assert_array_equal(ours, expected)
