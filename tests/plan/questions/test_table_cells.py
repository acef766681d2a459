"""How the table of an answer displays a number."""

import math

import pandas as pd
import pytest

from scalemodel.plan.questions.answer.tables import in_words


@pytest.mark.parametrize("column", ["lag_seconds", "read_p99_ms", "busiest_percent"])
@pytest.mark.parametrize("value", [0.001, 0.125, 2.0, 60.0, 100.0, 1000.0, 12_250.0])
def test_the_last_bit_does_not_change_how_a_cell_is_displayed(column, value):
    neighbours = [math.nextafter(value, 0), value, math.nextafter(value, math.inf)]
    assert len(set(in_words(pd.DataFrame({column: neighbours})).iloc[:, 0])) == 1
