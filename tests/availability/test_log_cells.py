"""The cells of a table as a frame."""

import pytest

from scalemodel._tables.table import Table


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
@pytest.mark.parametrize("last_row", ["c,5,6", '"c",5,6', "c,5,6,"])
def test_the_cells_are_those_of_the_rows(tmp_path, last_row, line_end):
    path = tmp_path / "log.csv"
    path.write_bytes(line_end.join(["node,start,end", "a, 1,2", "", "NA,3,", last_row, ""]).encode())
    table = Table(path, ["node", "start", "end"], named=True, has_short_rows=True)
    assert table.cells().to_dict("index") == dict(table.rows())
    assert len(table.cells()) == 3
