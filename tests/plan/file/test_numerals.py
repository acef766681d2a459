"""Numbers in the forms of many countries are read back, or have two readings of which one is right."""

from contextlib import suppress
from decimal import Decimal

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from scalemodel._values.quantity import quantity, readings

STYLES = [
    (",", "."),
    (".", ","),
    (" ", ","),
    ("\u00a0", ","),
    ("\u202f", ","),
    ("'", "."),
    ("’", "."),
    ("_", "."),
    ("", "."),
]
"""What stands between thousands, and before decimals."""


@pytest.mark.slow
@given(
    st.decimals(0, 10**12, places=2) | st.integers(0, 10**12).map(Decimal),
    st.sampled_from([*STYLES, ("", ",")]),
    st.sampled_from(["", "-", "−"]),
)
@settings(derandomize=True, max_examples=200, deadline=None)
def test_a_number_is_read_back(number, style, sign):
    thousands, point = style
    text = f"{number:,}".replace(",", "\0").replace(".", point).replace("\0", thousands)
    assume(text.count(".") != 1 or point == ".")  # a single point is a decimal point, and counts are asked about
    found = readings(sign + text)
    assert (-number if sign else number) in found
    assert len(found) == 1 or (thousands, number < 10**6) == (",", True)


@given(st.text(max_size=12))
@settings(derandomize=True, max_examples=200, deadline=None)
def test_any_text_is_a_finite_number_or_refused(text):
    for kind in ("seconds", "bytes", "share", "count", "rate", "money", "times"):
        with suppress(ValueError):
            assert abs(quantity(text, kind, "it")) <= 1e150
