"""A real power of a transform, against numpy's complex power."""

import numpy as np
import pytest

from scalemodel.services.grid import power


@pytest.mark.parametrize("exponent", [0.0, 0.15, 1.0, 2.5, 40.0])
def test_the_polar_form_is_the_principal_power(exponent):
    rng = np.random.default_rng(0)
    values = np.append(rng.normal(size=500) + 1j * rng.normal(size=500), [0, 1, -1])
    assert power(values, exponent) == pytest.approx(values**exponent, rel=1e-12, abs=0)
