"""The cells that notebooks/README.md tells a reader to copy together run in an empty folder."""

import re

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from notebooks.test_other_clusters import code_cells, run_for_text
from notebooks.test_own_numbers import path_of

pytestmark = pytest.mark.slow

OPTIONAL_CELL = re.compile(r"lesson\.show_(drawing|verdict|options)\(.*\)")


@pytest.mark.weekly(unless=["08"])
@pytest.mark.parametrize("number", ["01", "04", "05", "08", "10", "18"])
def test_the_first_three_cells_give_the_answer_and_later_ones_need_no_drawing_or_verdict(number, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    copied = [cell.source for cell in code_cells(path_of(number)) if not OPTIONAL_CELL.fullmatch(cell.source)]
    names, texts = {}, []
    for source in copied:
        with mpl.rc_context({"backend": "agg"}):
            texts.append(run_for_text(source, names))
        plt.close("all")
    assert re.search(r"\*\*\d", texts[2])
