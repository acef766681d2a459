"""Tables of round trips."""

import pandas as pd
import pytest

from scalemodel.topology import RoundTrips


def test_a_round_trip_table_is_read_by_its_labels():
    trips = pd.DataFrame([[0.08, 0.001], [0.002, 0.05]], index=["eu", "us"], columns=["us", "eu"])
    found = RoundTrips.from_matrix(pd.Index(["us", "eu"]), trips)
    ways = [found.between(*ends) for ends in (("eu", "us"), ("eu", "eu"), ("us", "eu"))]
    assert ways == pytest.approx([0.08, 0.001, 0.05], rel=1e-12, abs=0)
