"""A report in a code fence is read like the report itself."""

import pytest

from scalemodel.errors import InputError
from scalemodel.measured import read

REPORT = """\
transaction type: <builtin: select only>
number of clients: 8
duration: 60 s
number of transactions actually processed: 240000
latency average = 2.000 ms
tps = 4000.000000 (without initial connection time)
"""


def test_the_closing_fence_leaves_the_last_line_whole(tmp_path):
    path = tmp_path / "report.md"
    path.write_text(f"```\n{REPORT}```\n", encoding="utf-8")
    measured = read(path)
    assert measured.requests / measured.duration == pytest.approx(4000)
    path.write_text("```\n" + REPORT[: REPORT.index("00.000000")], encoding="utf-8")
    with pytest.raises(InputError):
        read(path)
