"""Round robin at a load that differs from the capacity only by rounding."""

import pytest

from scalemodel.services.round_robin import _geometric_ratio


@pytest.mark.parametrize("utilisation", [1 - 1e-16, 1 - 1e-13, 1 - 1e-9])
@pytest.mark.parametrize("scv", [0.0, 1.0, 4.0])
def test_the_tail_of_the_wait_stops_decaying(utilisation, scv):
    assert _geometric_ratio(utilisation, 6.0, scv) == pytest.approx(1, abs=1e-6)


@pytest.mark.parametrize("scv", [0.0, 1.0, 4.0])
@pytest.mark.parametrize(("idle_share", "is_rounding"), [(1e-10, False), (1e-14, True)])
def test_regular_arrivals_shorten_the_wait_up_to_a_rounding_error_from_capacity(idle_share, is_rounding, scv):
    """In heavy traffic, the wait is proportional to the sum of both squared coefficients of variation (Kingman)."""
    utilisation = 1 - idle_share
    shortening = (1 - utilisation) / (1 - _geometric_ratio(utilisation, 6.0, scv))
    assert shortening == pytest.approx(1 if is_rounding else (1 / 6 + scv) / (1 + scv), rel=0.01)
