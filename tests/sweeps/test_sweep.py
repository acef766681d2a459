"""Sweeps: one table, whoever computes it, however it is cut, and however often it was interrupted."""

import itertools
import json
import multiprocessing
import threading
from concurrent.futures import BrokenExecutor, Executor, Future, ProcessPoolExecutor, ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scalemodel._sweeps import manifest as manifests
from scalemodel._sweeps import store
from scalemodel.errors import InputError
from scalemodel.latency import Exponential
from scalemodel.streams import stream
from scalemodel.sweep import TASKS, PointFailed, read, sweep

# Functions that other processes import stand at the top level.


def simulate(policy, nodes, seed):
    """Return many rows: text, integers, floats, and a column that only some points have."""
    draws = stream(seed).exponential(nodes, size=3)
    rows = [{"draw": i, "latency": x, "late": bool(x > nodes)} for i, x in enumerate(draws)]
    if policy == "lru":
        rows[0]["note"] = f"{policy}{nodes}"
    return rows


def area(width, height=1):
    return {"area": width * height}


def ratio(a, b, seed):
    return {"ratio": a / b}


GRID = {"policy": ["lru", "fifo"], "nodes": [3, 5, 7]}


def same(left, right):
    pd.testing.assert_frame_equal(left, right, check_exact=True)
    for name in left.select_dtypes("number"):
        assert left[name].to_numpy().tobytes() == right[name].to_numpy().tobytes()


# ---------------------------------------------------------------- the table


def test_rows_are_those_of_nested_loops():
    expected = [
        {"policy": policy, "nodes": nodes, "seed": seed, **row}
        for policy in ["lru", "fifo"]
        for nodes in [3, 5, 7]
        for seed in [4, 2]
        for row in simulate(policy, nodes, seed)
    ]
    frame = sweep(simulate, GRID, seeds=[4, 2])
    assert list(frame) == ["policy", "nodes", "seed", "draw", "latency", "late", "note"]
    same(frame, pd.DataFrame(expected))


def test_points_may_be_given_one_by_one():
    frame = sweep(area, [{"width": 3, "height": 2}, {"height": 5, "width": 1}], seeds=None)
    assert frame.to_dict("list") == {"width": [3, 1], "height": [2, 5], "area": [6, 5]}


def test_a_function_may_return_a_frame_or_nothing():
    def table(n, seed):
        return pd.DataFrame({"i": np.arange(n, dtype=np.int8), "hash": np.full(n, 2**63, np.uint64)}, index=["x"] * n)

    frame = sweep(table, {"n": [2, 0, 1]})
    assert frame["n"].tolist() == [2, 2, 1]
    assert frame["i"].tolist() == [0, 1, 0]
    assert frame.dtypes[["i", "hash"]].tolist() == [np.dtype("int8"), np.dtype("uint64")]
    assert len(sweep(lambda n, seed: [], {"n": [1, 2]})) == 0


def test_types_do_not_depend_on_the_blocks():
    def kinds(n, seed):
        return {"mixed": n if n < 2 else n / 2, "gap": None if n == 0 else n, "text": None if n else "x"}

    whole = sweep(kinds, {"n": range(4)}, block=4)
    assert whole["mixed"].dtype == np.float64
    assert whole["gap"].isna().tolist() == [True, False, False, False]
    for block in 1, 2, 3, 9:
        same(sweep(kinds, {"n": range(4)}, block=block), whole)


@dataclass(frozen=True)
class Ring:
    vnodes: int


def test_non_scalar_values_appear_by_name():
    def study(ring, how, limit, seed):
        return {"got": how(ring.vnodes, 9)}

    frame = sweep(study, {"ring": [Ring(8), Ring(16)], "how": [max, min], "limit": [10, "none"]})
    assert frame["ring"].unique().tolist() == ["Ring(vnodes=8)", "Ring(vnodes=16)"]
    assert frame["how"].unique().tolist() == ["max", "min"]
    assert frame["limit"].unique().tolist() == ["10", "none"]
    assert frame["got"].tolist() == [9, 9, 8, 8, 16, 16, 9, 9]


@pytest.mark.slow
@settings(max_examples=25, deadline=None)
@given(
    axes=st.lists(
        st.lists(st.integers(-9, 9) | st.floats(-1, 1), min_size=1, max_size=4, unique=True), min_size=1, max_size=3
    ),
    seeds=st.lists(st.integers(0, 99), min_size=1, max_size=3, unique=True),
    block=st.integers(1, 7),
)
def test_any_grid_gives_its_product_in_order(axes, seeds, block):
    grid = {f"axis{i}": values for i, values in enumerate(axes)}

    def echo(seed, **point):
        return {"total": float(sum(point.values()) + seed)}

    with ThreadPoolExecutor(3) as pool:
        frame = sweep(echo, grid, seeds, executor=pool, block=block)
    expected = [(*point, seed) for *point, seed in itertools.product(*axes, seeds)]
    assert list(zip(*(frame[name] for name in [*grid, "seed"]), strict=True)) == expected
    assert frame["total"].tolist() == [float(sum(point) + seed) for *point, seed in expected]


# ---------------------------------------------------------------- executors


def test_threads_give_the_same_bytes():
    with ThreadPoolExecutor(3) as pool:
        same(sweep(simulate, GRID, 3, executor=pool, block=2), sweep(simulate, GRID, 3))


@pytest.mark.slow
def test_processes_give_the_same_bytes_and_name_the_failing_point():
    with ProcessPoolExecutor(2, mp_context=multiprocessing.get_context("spawn")) as pool:
        same(sweep(simulate, GRID, 3, executor=pool, block=5), sweep(simulate, GRID, 3))
        with pytest.raises(PointFailed, match="a=1, b=0, seed=0: ZeroDivisionError") as failure:
            sweep(ratio, {"a": [1], "b": [1, 0]}, executor=pool)
        assert "ZeroDivisionError" in str(failure.value.__cause__)
        with pytest.raises(TypeError, match=r"the function cannot be sent to another process.*use threads"):
            sweep(lambda a, seed: {}, {"a": [1]}, executor=pool)
        with pytest.raises(TypeError, match="a value of the grid cannot be sent to another process"):
            sweep(ratio, {"a": [threading.Lock()], "b": [1]}, executor=pool)


@pytest.mark.weekly
def test_a_dask_client_gives_the_same_bytes():
    distributed = pytest.importorskip("distributed")
    with (
        distributed.LocalCluster(n_workers=1, threads_per_worker=2, processes=False, dashboard_address=None) as cluster,
        distributed.Client(cluster) as client,
    ):
        same(sweep(simulate, GRID, 3, executor=client, block=4), sweep(simulate, GRID, 3))


@pytest.mark.weekly
def test_loky_gives_the_same_bytes():
    loky = pytest.importorskip("loky")
    with loky.ProcessPoolExecutor(2) as pool:  # the reusable one warns when its workers were idle for long
        same(sweep(simulate, GRID, 3, executor=pool), sweep(simulate, GRID, 3))


class Backwards(Executor):
    """Waits for three tasks, and finishes the last one first."""

    def __init__(self):
        self.futures = []

    def submit(self, function, /, *args, **kwargs):
        self.futures.append((Future(), partial(function, *args, **kwargs)))
        if len(self.futures) == 3:
            for future, task in reversed(self.futures):
                future.set_result(task())
        return self.futures[-1][0]


def test_the_order_of_finishing_does_not_matter():
    executor = Backwards()
    same(sweep(simulate, GRID, executor=executor, block=2), sweep(simulate, GRID))
    assert len(executor.futures) == 3


def test_a_point_that_kills_each_dask_worker_is_explained():
    distributed = pytest.importorskip("distributed")

    class Killing(Executor):
        def submit(self, *task):
            future = Future()
            future.set_exception(distributed.KilledWorker("block", None, 3))
            return future

    with pytest.raises(RuntimeError, match="a worker process died"):
        sweep(area, {"width": [1, 2]}, seeds=None, executor=Killing())


def test_a_dead_worker_is_explained():
    def fail():
        raise OSError("no room")

    with (
        ThreadPoolExecutor(1, initializer=fail) as pool,
        pytest.raises(RuntimeError, match="a worker process died") as failure,
    ):
        sweep(area, {"width": [1, 2]}, seeds=None, executor=pool)
    assert isinstance(failure.value.__cause__, BrokenExecutor)


@pytest.mark.slow
def test_the_number_of_tasks_is_bounded():
    class Counting(ThreadPoolExecutor):
        tasks = 0

        def submit(self, *args, **kwargs):
            self.tasks += 1
            return super().submit(*args, **kwargs)

    with Counting(2) as pool:
        frame = sweep(area, {"width": range(TASKS + 1)}, seeds=None, executor=pool)
    assert pool.tasks == TASKS // 2 + 1
    assert frame["area"].tolist() == list(range(TASKS + 1))


# ---------------------------------------------------------------- the store


class Flaky:
    """A function that fails at n=3 until it is mended, keeps a list of its calls, and is always the same to a store."""

    def __init__(self, error=None, after=None):
        self.error, self.after, self.calls = error, after, []

    def __reduce__(self):
        return Flaky, ()

    def __call__(self, n, seed):
        self.calls.append((n, seed))
        if n == 3 and self.error:
            raise self.error
        if n > 3 and self.after:
            self.after.wait()
        return [{"x": n / 7, "label": None if n < 3 else f"n{n}"}] * (n % 3)


def test_a_sweep_resumes_where_it_stopped(tmp_path):
    grid, flaky = {"n": range(6)}, Flaky(ZeroDivisionError("no nodes"))
    with pytest.raises(PointFailed, match="n=3, seed=1: ZeroDivisionError: no nodes") as failure:
        sweep(flaky, grid, [1, 8], store=tmp_path / "runs" / "n=6", block=2)
    assert failure.value.__cause__ is flaky.error
    mended = Flaky()
    resumed = sweep(mended, grid, [1, 8], store=tmp_path / "runs" / "n=6", block=2)
    assert mended.calls == [(n, seed) for n in (3, 4, 5) for seed in (1, 8)]  # the first three blocks were there
    same(resumed, sweep(Flaky(), grid, [1, 8]))
    again = Flaky()
    same(sweep(again, grid, [1, 8], store=tmp_path / "runs" / "n=6", block=2), resumed)
    assert again.calls == []
    assert sorted(p.name for p in (tmp_path / "runs" / "n=6").iterdir()) == [
        *(f"block-{i:05d}.parquet" for i in range(6)),
        "manifest.json",
    ]


@pytest.mark.slow
def test_an_interrupted_sweep_keeps_its_blocks_and_cancels_the_rest(tmp_path):
    grid, released = {"n": range(200)}, threading.Event()
    flaky = Flaky(KeyboardInterrupt(), after=released)
    with ThreadPoolExecutor(1) as pool:
        with pytest.raises(KeyboardInterrupt):
            sweep(flaky, grid, store=tmp_path, executor=pool, block=1)
        released.set()
    assert len(flaky.calls) <= 5  # the fifth may have begun
    assert sorted(p.name for p in tmp_path.glob("block*")) == [f"block-0000{i}.parquet" for i in range(3)]
    mended = Flaky()
    same(sweep(mended, grid, store=tmp_path, block=1), sweep(Flaky(), grid))
    assert len(mended.calls) == 197


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("damage", [b"", b"PAR1 nonsense PAR1"])
def test_a_damaged_block_is_computed_again(tmp_path, damage):
    first = sweep(simulate, GRID, store=tmp_path, block=2)
    (tmp_path / "block-00001.parquet").write_bytes(damage)
    same(sweep(simulate, GRID, store=tmp_path, block=2), first)


def test_a_truncated_block_is_computed_again(tmp_path):
    first = sweep(simulate, GRID, store=tmp_path, block=2)
    path = tmp_path / "block-00002.parquet"
    path.write_bytes(path.read_bytes()[:-20])
    same(sweep(simulate, GRID, store=tmp_path, block=2), first)


def test_a_block_copied_over_another_is_computed_again(tmp_path):
    first = sweep(simulate, GRID, store=tmp_path / "here", block=2)
    sweep(simulate, GRID, seeds=[7], store=tmp_path / "there", block=2)
    for other in ("here/block-00002.parquet", "there/block-00001.parquet"):
        (tmp_path / "here" / "block-00001.parquet").write_bytes((tmp_path / other).read_bytes())
        same(sweep(simulate, GRID, store=tmp_path / "here", block=2), first)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("change", "named"),
    [
        ({"grid": {"a": [1, 2], "b": [1.5]}}, r'grid is \{"a": \[1, 2\].*but was \{"a": \[1\]'),
        ({"seeds": 2}, r"seeds is \[0, 1\], but was \[0\]"),
        ({"block": 7}, "block is 7, but was 1"),
        ({"function": area, "grid": {"width": [1], "height": [2]}}, "function is .*test_sweep.area"),
        ({"function": partial(ratio, b=2.0), "grid": {"a": [1]}}, 'bound is {"b": 2.0}, but was {}'),
    ],
)
def test_a_store_of_another_sweep_is_refused(tmp_path, change, named):
    call = {"function": ratio, "grid": {"a": [1], "b": [1.5]}, "seeds": 1, "store": tmp_path}
    sweep(**call)
    if change.get("function") is area:
        change = {**change, "seeds": None}
    with pytest.raises(ValueError, match=f"holds a different sweep .*{named}.*to resume it, or use another folder"):
        sweep(**{**call, **change})


def test_changed_inputs_are_noticed(tmp_path):
    class Trace:
        """Two of these print alike."""

        def __init__(self, keys):
            self.keys = keys

        def __reduce__(self):
            return list, (self.keys,)

        def __repr__(self):
            return "Trace"

    def length(trace, seed):
        return {"length": len(trace.keys)}

    sweep(length, {"trace": [Trace([1, 2])]}, store=tmp_path)
    sweep(length, {"trace": [Trace([1, 2])]}, store=tmp_path)
    with pytest.raises(ValueError, match=r"holds a different sweep \(inputs is"):
        sweep(length, {"trace": [Trace([1, 3])]}, store=tmp_path)
    manifest = json.loads((tmp_path / "manifest.json").read_text(encoding="utf-8"))
    assert manifest["function"].endswith("length")
    assert {"scalemodel", "scalemodel_sha256", "function_sha256", "seeds", "block"} <= manifest.keys()


@pytest.mark.slow
def test_a_store_needs_a_manifest_it_can_read(tmp_path):
    sweep(area, {"width": [float("nan"), 1]}, seeds=None, store=tmp_path)
    sweep(area, {"width": [float("nan"), 1]}, seeds=None, store=tmp_path)  # NaN is NaN here
    manifest = tmp_path / "manifest.json"
    manifest.write_text("{", encoding="utf-8")
    with pytest.raises(ValueError, match=r"manifest.json cannot be read"):
        sweep(area, {"width": [1]}, seeds=None, store=tmp_path)
    manifest.unlink()
    with pytest.raises(ValueError, match="no manifest"):
        sweep(area, {"width": [1]}, seeds=None, store=tmp_path)
    with pytest.raises(ValueError, match="is a file"):
        sweep(area, {"width": [1]}, seeds=None, store=tmp_path / "block-00000.parquet")
    with pytest.raises(ValueError, match="memory address"):
        sweep(area, {"width": [object()]}, seeds=None, store=tmp_path / "new")


def double(x):
    return {"double": 2 * x}


@pytest.mark.parametrize("is_same_sweep", [False, True])
def test_of_two_sweeps_that_start_together_only_one_begins_the_folder(tmp_path, monkeypatch, is_same_sweep):
    write_first = store.write_first

    def after_a_rival(path, text):
        monkeypatch.setattr(store, "write_first", write_first)
        sweep(double, {"x": [1 if is_same_sweep else 5]}, None, store=tmp_path)
        return write_first(path, text)

    monkeypatch.setattr(store, "write_first", after_a_rival)
    if is_same_sweep:
        assert sweep(double, {"x": [1]}, None, store=tmp_path)["double"].item() == 2
    else:
        with pytest.raises(InputError, match="holds a different sweep"):
            sweep(double, {"x": [1]}, None, store=tmp_path)
        assert json.loads((tmp_path / "manifest.json").read_text("utf-8"))["grid"] == {"x": [5]}
        assert pd.read_parquet(tmp_path / "block-00000.parquet")["double"].item() == 10


def test_a_block_that_another_process_replaces_does_not_enter_the_table(tmp_path, monkeypatch):
    sweep(double, {"x": [5]}, None, store=tmp_path / "rival")
    replace = type(tmp_path).replace

    def replace_twice(source, target):
        replace(source, target)
        target.write_bytes((tmp_path / "rival" / target.name).read_bytes())

    monkeypatch.setattr(type(tmp_path), "replace", replace_twice)
    assert sweep(double, {"x": [1]}, None, store=tmp_path / "own")["double"].item() == 2


def test_the_order_of_the_axes_counts(tmp_path):
    sweep(area, {"width": [1, 2], "height": [1, 2]}, None, store=tmp_path)
    with pytest.raises(InputError, match=r"holds a different sweep \(grid is"):
        sweep(area, {"height": [1, 2], "width": [1, 2]}, None, store=tmp_path)


def late(law, load, seed):
    return {"p99": law.quantile(0.99) * load}


def test_an_object_counts_by_its_value(tmp_path):
    sweep(late, {"law": [Exponential(0.01)], "load": [1]}, store=tmp_path)
    with pytest.raises(InputError, match=r"holds a different sweep \(inputs is"):
        sweep(late, {"law": [Exponential(0.02)], "load": [1]}, store=tmp_path)


# ---------------------------------------------------------------- the store, in later releases


@pytest.fixture
def release(monkeypatch):
    """Make this library another release of itself."""

    def become(version):
        code = {"scalemodel": version, "scalemodel_sha256": version.replace(".", "") * 32}
        monkeypatch.setattr(manifests, "describe_code", lambda: code)

    return become


def test_the_sources_are_read_once_and_each_caller_gets_its_own_description(monkeypatch):
    code = dict(manifests.describe_code())
    manifests.describe_code().clear()
    with monkeypatch.context() as patch:
        patch.setattr("pathlib.Path.read_bytes", None)
        assert manifests.describe_code() == code


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_each_release_resumes_only_its_own_rows(tmp_path, release, caplog):
    def calls(version):
        release(version)
        function = Flaky()
        same(sweep(function, grid, store=tmp_path), sweep(Flaky(), grid))
        return [n for n, _ in function.calls]

    grid = {"n": range(6)}
    release("0.8")
    with pytest.raises(PointFailed):
        sweep(Flaky(ZeroDivisionError()), grid, store=tmp_path)
    old_files = contents(tmp_path)
    assert calls("0.9") == [0, 1, 2, 3, 4, 5]
    subfolder = tmp_path / "0.9-09090909"
    assert contents(tmp_path) == old_files | contents(subfolder)
    assert caplog.messages == [
        f"{tmp_path}: another release of scalemodel (0.8-08080808) computed this folder. "
        f"Its files are kept, and the sweep is computed in {subfolder}"
    ]
    (subfolder / "block-00001.parquet").unlink()
    assert calls("0.9") == [1]
    assert calls("1.0") == [0, 1, 2, 3, 4, 5]
    assert calls("0.8") == [3, 4, 5]
    assert sorted(path.name for path in tmp_path.iterdir() if path.is_dir()) == ["0.9-09090909", "1.0-10101010"]


def test_other_sources_of_one_version_are_another_release(tmp_path, monkeypatch):
    sweep(Flaky(), {"n": [1]}, store=tmp_path)
    code = manifests.describe_code() | {"scalemodel_sha256": "f" * 64}
    monkeypatch.setattr(manifests, "describe_code", lambda: code)
    function = Flaky()
    sweep(function, {"n": [1]}, store=tmp_path)
    assert function.calls == [(1, 0)]


def test_a_folder_that_an_earlier_release_has_continued_is_computed_again(tmp_path):
    sweep(Flaky(), {"n": [1]}, store=tmp_path)
    (tmp_path / "releases.csv").write_text("block,release\n0,0.14.0 (04040404)\n", encoding="utf-8")
    function = Flaky()
    for _ in range(2):
        sweep(function, {"n": [1]}, store=tmp_path)
    assert function.calls == [(1, 0)]


def test_a_changed_sweep_is_refused_in_the_subfolder_of_its_release(tmp_path, release):
    for version in ("0.8", "0.9"):
        release(version)
        sweep(area, {"width": [1]}, None, store=tmp_path)
    with pytest.raises(InputError, match=r"0\.9-09090909 holds a different sweep"):
        sweep(area, {"width": [2]}, None, store=tmp_path)


def test_read_returns_the_rows_of_one_folder_and_names_the_others(tmp_path, release, caplog):
    release("0.8")
    old_table = sweep(simulate, GRID, store=tmp_path, block=2)
    same(read(tmp_path), old_table)
    assert not caplog.messages
    release("0.9")
    new_table = sweep(simulate, GRID, [7], store=tmp_path)
    files = contents(tmp_path)
    caplog.clear()
    same(read(str(tmp_path)), old_table)
    same(read(tmp_path / "0.9-09090909"), new_table)
    assert caplog.messages == [f"{tmp_path}: other rows are in {tmp_path / '0.9-09090909'}"]
    assert contents(tmp_path) == files


def test_read_names_the_subfolders_of_subfolders(tmp_path, caplog):
    inner_folder = tmp_path / "0.9-09090909" / "recomputed"
    for folder in (tmp_path, inner_folder.parent, inner_folder):
        sweep(area, {"width": [1]}, None, store=folder)
    read(tmp_path)
    assert caplog.messages == [f"{tmp_path}: other rows are in {inner_folder.parent}, {inner_folder}"]


def test_read_counts_the_blocks_that_are_missing(tmp_path, caplog):
    sweep(area, {"width": range(7)}, None, store=tmp_path, block=2)
    (tmp_path / "block-00000.parquet").unlink()
    (tmp_path / "block-00002.parquet").write_bytes((tmp_path / "block-00001.parquet").read_bytes())
    assert read(tmp_path)["area"].tolist() == [2, 3, 6]
    assert caplog.messages == [f"{tmp_path}: 2 of 4 blocks are unfinished or damaged"]
    for path in tmp_path.glob("block-*"):
        path.unlink()
    assert read(tmp_path).empty


@pytest.mark.parametrize(
    ("manifest", "cause"),
    [(None, "has no manifest.json"), ("{}", "cannot be read"), ('{"points": 1, "block": 0}', "cannot be read")],
)
def test_read_refuses_a_folder_without_a_sweep(tmp_path, manifest, cause):
    if manifest:
        (tmp_path / "manifest.json").write_text(manifest, encoding="utf-8")
    with pytest.raises(InputError, match=cause):
        read(tmp_path)


# ---------------------------------------------------------------- bad input


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"grid": {}}, "grid is empty"),
        ({"grid": []}, "grid is empty"),
        ({"grid": [{}]}, "grid is empty"),
        ({"grid": {"width": []}}, "axis 'width' is empty"),
        ({"grid": {"width": "wide"}}, r"axis 'width' must be a list of values, such as \['wide'\] \(got 'wide'\)"),
        ({"grid": {"width": 3}}, r"axis 'width' must be a list of values, such as \[3\] \(got 3\)"),
        ({"grid": {"width": {1, 2}}}, r"axis 'width' must be a list of values, such as \[\{1, 2\}\] \(got \{1, 2\}\)"),
        ({"grid": {1: [1]}}, r"each axis must be named after an argument of the function \(got 1\)"),
        ({"grid": {"width": [1, 2, 1]}}, "width=1, seed=0|width=1 twice"),
        (
            {"grid": [{"width": 1}, {"height": 1}]},
            r"all points of the grid must be mappings with the same keys \(got \{'height': 1\}\)",
        ),
        ({"grid": ["width"]}, r"grid must be mappings with the same keys \(got 'width'\)"),
        ({"grid": {"seed": [1]}}, "axis 'seed'"),
        ({"seeds": 0}, r"seeds must .*got 0"),
        ({"seeds": -1}, r"seeds must .*got -1"),
        ({"seeds": 10**400}, r"seeds must .*got 1000"),
        ({"seeds": True}, r"seeds must .*got True"),
        ({"seeds": 2.5}, r"seeds must .*got 2.5"),
        ({"seeds": []}, r"seeds must .*got \[\]"),
        ({"seeds": [3, 3]}, r"seeds must be distinct and not empty \(got \[3, 3\]\)"),
        ({"block": 0}, r"block must .*got 0"),
        ({"block": 1.5}, r"block must .*got 1.5"),
        ({"function": lambda width, seed: {"width": 2}}, "at width=1, seed=0 the function returned a column 'width'"),
        ({"function": lambda width, seed: [{"seed": 2}]}, "column 'seed'"),
        ({"function": lambda width, seed: {3: 2}}, "column 3"),
        (
            {"function": lambda width, seed: pd.DataFrame([[1, 2]], columns=["a", "a"])},
            r"at width=1, seed=0 the function returned two columns with the same name: \['a', 'a'\]",
        ),
    ],
)
def test_bad_values(arguments, message):
    call = {"function": lambda width, seed: {"area": width}, "grid": {"width": [1]}, **arguments}
    with pytest.raises(ValueError, match=message):
        sweep(**call)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"function": 3}, r"function must be callable \(got int\)"),
        ({"function": area}, "cannot be called with width, seed.*seeds=None"),
        ({"grid": {"depth": [1]}}, "cannot be called with depth, seed"),
        ({"executor": 4}, r"executor must .*got 4"),
        ({"executor": ThreadPoolExecutor}, r"executor must .*got <class"),
        ({"function": lambda width, seed: 3.5}, "at width=1, seed=0 the function returned a float"),
        ({"function": lambda width, seed: "text"}, "returned a str"),
        ({"function": lambda width, seed: {"x": object()}}, "at width=1, seed=0 column 'x'"),
        ({"function": lambda width, seed: {"x": 2**70}}, "column 'x'"),
        ({"function": lambda width, seed: [{"x": 1}, {"x": "a"}]}, "column 'x'"),
        (
            {"function": lambda width, seed: {"x": [1, "a"][width]}, "grid": {"width": [0, 1]}},
            "different types of values in one column .*Field x",
        ),
    ],
)
def test_bad_types(arguments, message):
    call = {"function": lambda width, seed: {"area": width}, "grid": {"width": [1]}, **arguments}
    with pytest.raises(TypeError, match=message):
        sweep(**call)
