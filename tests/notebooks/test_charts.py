"""The charts, tables and sliders that notebooks draw with."""

import math

import matplotlib as mpl
import matplotlib.pyplot as plt
import nbformat
import pandas as pd
import pytest
import seaborn as sns
from jupyter_client.manager import run_kernel
from nbclient import NotebookClient

from scalemodel.charts import Slider, chart, heat_map, mark, sliders, table, widget_box

WAITING = """
from time import monotonic
from scalemodel._base import progress as _progress
from scalemodel.charts import sliders

def draw(nodes=5):
    with _progress.Stage("Sizing"):
        for seconds in (2, 3):
            _progress.draw(monotonic() + seconds)
    return 1000 // nodes

draw()
sliders(draw, nodes=[4, 8])
"""

MOVED = """
import ipywidgets
from scalemodel.charts import chart, sliders, table

made, original = [], ipywidgets.SelectionSlider
ipywidgets.SelectionSlider = lambda **options: made.append(original(**options)) or made[-1]

requests = 1000

def share(nodes):
    return requests // nodes

def draw(nodes=5):
    if nodes > 8:
        raise ValueError("too many nodes")
    with chart("Load") as ax:
        ax.bar(range(nodes), 1)
    return table({"per node": [share(nodes)]})

for _ in range(3):
    sliders(draw, nodes=[4, 8, 16])
share = requests = None  # as a later cell may
made[1].value, made[2].value = 8, 16
"""


def test_the_lines_of_seaborn_are_labelled_in_their_order_and_without_overlap():
    frame = {"load": [0.1, 0.9] * 3, "p99": [1, 9, 1, 2, 1, 2], "reads": ["a", "a", "b", "b", "c", "c"]}
    with mpl.rc_context({"backend": "agg"}), chart("Title", percent="x") as ax:
        sns.lineplot(frame, x="load", y="p99", hue="reads", ax=ax)
        mark(ax, 0.5, 5)
    ax.figure.canvas.draw()
    plt.close(ax.figure)
    assert [(text.get_text(), text.get_color()) for text in ax.texts] == [
        (name, ax.lines[index].get_color()) for name, index in [("b", 1), ("c", 2), ("a", 0)]
    ]
    lower, middle, upper = (text.get_window_extent() for text in ax.texts)
    assert lower.y1 <= middle.y0 < upper.y0
    assert upper.x1 < ax.figure.bbox.x1
    assert [text.get_text() for text in ax.figure.legends[0].get_texts()] == ["your plan"]
    assert "60%" in [label.get_text() for label in ax.get_xticklabels()]


def test_a_chart_has_its_labels_plain_ticks_and_one_legend():
    with mpl.rc_context({"backend": "agg"}), chart("Title", x="nodes", y="load", log="x") as ax:
        ax.plot([1, 1000], [1, 2], label="curve")
        mark(ax, 10, 1.5)
    ax.figure.canvas.draw()
    plt.close(ax.figure)
    assert (ax.get_title(), ax.get_xlabel(), ax.get_ylabel()) == ("Title", "nodes", "load")
    assert {"1", "10", "100", "1,000"} <= {tick.get_text() for tick in ax.get_xticklabels()}
    (legend,) = ax.figure.legends
    assert [text.get_text() for text in legend.get_texts()] == ["curve", "your plan"]


def test_a_mark_without_x_is_a_horizontal_line():
    with mpl.rc_context({"backend": "agg"}), chart("Title") as ax:
        mark(ax, y=0.0)
        with pytest.raises(ValueError, match="needs x, y or both"):
            mark(ax)
    assert ax.get_lines()[0].get_ydata() == [0, 0]


def test_long_labels_and_a_long_legend_fit_the_figure():
    with mpl.rc_context({"backend": "agg"}), chart("A long title " * 6, x="seconds", y="failure") as ax:
        for name in ("a zone and one more node are down", "none", "a region"):
            ax.barh(name, 1_000_000, label=name)
    drawn, (width, height) = ax.figure.get_tightbbox(), ax.figure.get_size_inches()
    assert min(drawn.x0, drawn.y0, width - drawn.x1, height - drawn.y1) >= 0
    assert ax.figure.legends[0].get_window_extent().y1 <= ax.xaxis.label.get_window_extent().y0


def test_a_heat_map_has_readable_texts_and_leaves_missing_cells_empty():
    values = pd.DataFrame({"a": [0.0, 1.0], "b": [math.nan, 0.0]})
    with mpl.rc_context({"backend": "agg"}), chart("Title") as ax:
        heat_map(ax, values, values.map("{:.0f}".format), cmap="Greys")
    cells = [(*map(int, text.get_position()), text.get_text(), text.get_color()) for text in ax.texts]
    assert cells == [(0, 0, "0", "black"), (0, 1, "1", "white"), (1, 1, "0", "black")]


def test_a_slider_shows_units_and_has_one_position_for_its_default():
    options = Slider("load", [0.5, 0.7], "{:.0%}").options(0.701)
    assert dict(options) == pytest.approx({"50%": 0.5, "70%": 0.701})
    assert Slider("machine", ["small", "large"]).options("large") == [("small", "small"), ("large", "large")]
    assert Slider("joins", [False, True]).options(default=False) == [("no", False), ("yes", True)]


def test_a_table_rounds_for_display_and_keeps_its_numbers():
    shown = table({"rate": [12345.6, 0.012345, math.nan, math.inf], "hit ratio": [0.5] * 4}, hit_ratio=".0%")
    assert repr(shown).split()[3:] == ["12,300", "50%", "0.0123", "50%", "–", "50%", "∞", "50%"]
    assert shown.to_frame()["rate"][0] == pytest.approx(12345.6)


def test_text_in_a_table_stays_text():
    assert "<b>" not in table({"name": ["<b>"]})._repr_html_()


def test_a_name_that_does_not_exist_is_refused():
    with pytest.raises(ValueError, match="no column 'rates'"):
        table({"rate": [1]}, rates=".0f")
    with pytest.raises(ValueError, match="'zones' needs a parameter"):
        sliders(lambda nodes=3: nodes, zones=[1, 2])


def test_a_widget_is_displayed_without_the_methods_of_ipywidgets_8(monkeypatch):
    displayed = []
    monkeypatch.setattr("IPython.display.display", lambda contents, raw: displayed.append(contents))
    box = widget_box([])
    expected = box._repr_mimebundle_()
    del expected["text/plain"]
    monkeypatch.delattr("ipywidgets.Widget._repr_mimebundle_")
    box._ipython_display_()
    assert displayed[1:] == [expected]


@pytest.mark.slow
def test_a_moved_slider_shows_its_result_and_leaves_the_stored_outputs_alone():
    """nbval compares the stored outputs with a run in which no slider moves."""
    book = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(MOVED)])
    NotebookClient(book, timeout=120, kernel_name="python3").execute()
    stored = [output.data for output in book.cells[0].outputs if "data" in output]
    assert all("Run this cell" in style["text/html"] for style in stored[::4]), "for a notebook without its kernel"
    del stored[::4]
    assert len(stored) == 9
    assert [list(box) for box in stored[::3]] == [["application/vnd.jupyter.widget-view+json"]] * 3  # no text
    assert stored[1:3] == stored[4:6] == stored[7:9]
    assert stored[2]["text/plain"].split()[-1] == "200"

    widgets = book.metadata.widgets["application/vnd.jupyter.widget-state+json"]["state"].values()
    results = [widget["state"]["outputs"] for widget in widgets if widget["model_name"] == "OutputModel"]
    nothing, (picture, moved), (error,) = ([output["data"] for output in outputs] for outputs in results)
    assert not nothing
    assert picture["image/png"] != stored[1]["image/png"]
    assert (moved["text/plain"].split()[-1], error["text/plain"]) == ("125", "too many nodes")


@pytest.mark.weekly
def test_sliders_leave_no_progress_line():
    """Progress is shown only to a client that allows input, as JupyterLab does."""
    messages = []
    with run_kernel(kernel_name="python3") as client:
        client.execute_interactive(WAITING, allow_stdin=True, output_hook=messages.append, timeout=120)
    updates = [
        (message["content"]["transient"].get("display_id"), message["content"]["data"].get("text/plain", ""))
        for message in messages
        if message["msg_type"] in ("display_data", "update_display_data")
    ]
    assert "Sizing" in updates[0][1], "the call before the sliders shows its progress"
    assert [text for text in dict(updates).values() if text] == ["200"]
