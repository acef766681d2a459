"""`CacheTarget` sizes a cache from the columns of a log, and states and draws that size."""

import matplotlib.pyplot as plt
import pytest

from scalemodel import Plan
from scalemodel.cache import Trace
from scalemodel.errors import InputError
from scalemodel.plan import CacheTarget


def log(folder, header, value):
    path = folder / "log.csv"
    path.write_text(f"{header}\n" + "".join(f"{key},{value}\n" for key in "abc" * 100), encoding="utf-8")
    return path


@pytest.mark.parametrize(
    ("name", "value"),
    [("size", 4000), ("value_len", 4000), ("valueSize", 4000), ("size_kb", 4), ("Object size in kB", 4)],
)
def test_a_column_of_sizes_is_used(tmp_path, name, value):
    target = CacheTarget.of_log(log(tmp_path, f"key,{name}", value), 0.9)
    assert target.memory == pytest.approx(3 * (1.1 * 4000 + 120))


@pytest.mark.parametrize(("name", "is_named"), [("key_size", True), ("resp_len", True), ("client", False)])
def test_a_column_that_may_hold_sizes_is_named_as_unused(tmp_path, name, is_named):
    target = CacheTarget.of_log(log(tmp_path, f"key,{name}", 4000), 0.9, object_bytes=1000)
    assert target.memory == pytest.approx(3 * (1.1 * 1000 + 120))
    assert (f"does not use '{name}'" in target.basis) == is_named


@pytest.mark.parametrize(
    ("text", "fields"),
    [
        ("user,page\nann,home\nbob,cart\n", "user, page"),
        ("1,101,4608\n2,102,4608\n3,101,512\n", "2='102'"),
        ("1700000000 get user:1\n1700000001 get user:2\n", "3='user:"),
    ],
)
def test_a_missing_key_column_gets_the_remedy_of_its_caller(tmp_path, text, fields):
    path = tmp_path / ("log.csv" if "," in text else "log.txt")
    path.write_text(text, encoding="utf-8")
    with pytest.raises(InputError, match=rf"{fields}.*Trace\.read\(FILE, key=FIELD\)") as of_log:
        CacheTarget.of_log(path, 0.9)
    with pytest.raises(InputError, match=rf"{fields}.*trace = \{{ file") as of_plan:
        Plan.of(workload={"rate": 1, "trace": str(path)}, cluster={"nodes": 3, "capacity": 10})
    assert "--key" not in f"{of_log.value} {of_plan.value}"


def test_a_plan_that_reads_fields_without_a_key_gets_its_own_remedy(tmp_path):
    trace = {"file": str(log(tmp_path, "a b", "1 2")), "format": "fields"}
    with pytest.raises(InputError, match=r"no key field.*trace = \{ file"):
        Plan.of(workload={"rate": 1, "trace": trace}, cluster={"nodes": 3, "capacity": 10})


def loop(requests):
    """Three keys in turn: a cache of all three misses only their first requests."""
    return Trace(list("abc") * (requests // 3))


def test_a_target_states_its_objects_and_its_memory():
    text = CacheTarget.of_log(loop(300), "90%", object_bytes=1000).markdown
    assert text.startswith("A hit ratio of 90% needs **3 objects**, about **3.66 kB** with an overhead")
    assert "(3 kB without)" in text


def test_a_target_beyond_the_log_states_the_best_ratio():
    text = CacheTarget.of_log(loop(12), "90%").markdown
    assert text.startswith("No size reaches the target. The best hit ratio that the log allows is **75%**")


@pytest.mark.slow
def test_the_chart_marks_the_answer_on_the_curve_of_its_table():
    target = CacheTarget.of_log(loop(300), "90%", object_bytes=1000)
    ax = target.plot()
    plt.close(ax.figure)
    assert ax.collections[0].get_offsets().tolist() == [pytest.approx([3660, 0.9])]
    assert ax.lines[0].get_xydata() == pytest.approx(target.to_frame().to_numpy())
    assert target.to_frame()["hit_ratio"].iloc[[0, -1]].tolist() == pytest.approx([0, 0.99])
