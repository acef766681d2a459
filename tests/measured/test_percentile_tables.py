"""A table of HdrHistogram's percentiles is complete if it reaches 100%, even without its footer."""

import pytest

from scalemodel import measured
from scalemodel.errors import InputError

LINES = [
    "       Value     Percentile TotalCount 1/(1-Percentile)\n\n",
    "       1.000 0.000000000000          1           1.00\n",
    "       2.000 0.500000000000        200           2.00\n",
    "       9.000 1.000000000000        400\n",
]


def test_the_last_line_has_the_total_count(tmp_path):
    path = tmp_path / "latency.hgrm"
    path.write_text("".join(LINES), encoding="utf-8")
    assert measured.read(path).requests == 400
    path.write_text("".join(LINES[:-1]), encoding="utf-8")
    with pytest.raises(InputError, match="cut off"):
        measured.read(path)
