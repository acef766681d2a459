"""Round robin at a load that differs from the capacity only by rounding."""

import pytest

from scalemodel.services.round_robin import _geometric_ratio


@pytest.mark.parametrize("utilisation", [1 - 1e-16, 1 - 1e-13, 1 - 1e-9])
@pytest.mark.parametrize("scv", [0.0, 1.0, 4.0])
def test_the_tail_of_the_wait_stops_decaying(utilisation, scv):
    assert _geometric_ratio(utilisation, 6.0, scv) == pytest.approx(1, abs=1e-6)
