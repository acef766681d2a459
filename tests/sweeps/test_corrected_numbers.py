"""An unchanged program opens its stored sweep, although a later release computes one of its inputs differently."""

import json
import time
from dataclasses import dataclass
from functools import partial

import numpy as np
import pandas as pd
import pytest
from scipy import stats

from scalemodel import Plan
from scalemodel._sweeps import manifest, store
from scalemodel.capacity import USL, LagScaler
from scalemodel.errors import InputError
from scalemodel.sweep import sweep

EARLIER = 2.9980000000000008e-06
LATER = 2.9980000000000003e-06


@dataclass
class Settings:
    down: float


FORMS = {
    "float": float,
    "numpy": np.float64,
    "array": lambda down: np.array([down, 1.0]),
    "float32 array": lambda down: np.array([down == EARLIER, down], np.float32),
    "list": lambda down: [3, down],
    "Series": lambda down: pd.Series([down], ["a"]),
    "Series of Arrow": lambda down: pd.Series([down], dtype="float64[pyarrow]"),
    "list of float32": lambda down: [np.float32(down)],
    "frame": lambda down: pd.DataFrame({"name": ["a"], "down": [down]}),
    "own object": Settings,
}


def stamp(subject, x=0):
    return {"computed_at": time.perf_counter_ns()}


def bound(subject, folder):
    return list(sweep(partial(stamp, subject), {"x": [1, 2]}, None, store=folder)["computed_at"])


def on_axis(subject, folder):
    return list(sweep(stamp, {"subject": [subject], "x": [1, 2]}, None, store=folder)["computed_at"])


def contents(folder):
    return {path: path.read_bytes() for path in folder.glob("*.*")}


@pytest.fixture
def upgrade(monkeypatch):
    return partial(
        monkeypatch.setattr, manifest, "describe_code", lambda: {"scalemodel": "9", "scalemodel_sha256": "9"}
    )


@pytest.mark.parametrize("run", [bound, on_axis])
@pytest.mark.parametrize(("form", "later"), [*((form, 0.5) for form in FORMS), ("float", LATER), ("array", LATER)])
def test_another_float_is_computed_again_only_after_an_upgrade(tmp_path, upgrade, run, form, later):
    first = run(FORMS[form](EARLIER), tmp_path)
    old_files = contents(tmp_path)
    with pytest.raises(InputError, match="holds a different sweep"):
        run(FORMS[form](later), tmp_path)
    upgrade()
    second = run(FORMS[form](later), tmp_path)
    assert set(second).isdisjoint(first)
    assert run(FORMS[form](later), tmp_path) == second
    with pytest.raises(InputError, match="recomputed holds a different sweep"):
        run(FORMS[form](0.25), tmp_path)
    assert run(FORMS[form](EARLIER), tmp_path) == first
    assert contents(tmp_path) == old_files


def test_the_table_has_the_new_values_of_an_axis(tmp_path, upgrade):
    def labels(*values):
        return list(sweep(stamp, {"subject": values}, None, store=tmp_path / str(type(values[0]).__name__))["subject"])

    labels(0.1, 0.2)
    labels(stats.expon(scale=0.1))
    upgrade()
    assert labels(0.2, 0.1) == pytest.approx([0.2, 0.1])
    assert labels(stats.expon(scale=0.2)) == ["scipy.stats.expon(scale=0.2)"]


def test_a_plan_may_state_a_number_whose_last_digits_have_changed(tmp_path, upgrade):
    def plan(down):
        return Plan.of(workload={"rate": 1}, cluster={"nodes": 3, "capacity": 9}, risks={"down": {"node": down}})

    first = bound(plan(EARLIER), tmp_path)
    upgrade()
    assert set(bound(plan(LATER), tmp_path)).isdisjoint(first)


def unconverted(make, fields):
    """Return a model as 0.13.0 built it, which kept the type of each number."""
    model = make(**fields)
    vars(model).update(fields)
    return model


@pytest.mark.parametrize("run", [bound, on_axis])
@pytest.mark.parametrize(
    ("make", "fields", "is_resumed"),
    [
        (USL, {"alpha": np.float32(0.1), "beta": np.float32(1e-7), "gamma": 100}, True),
        (USL, {"alpha": 0.1, "beta": 0.0, "gamma": np.int32(100)}, True),
        (USL, {"alpha": 0.1, "beta": 0.0, "gamma": np.int16(100)}, False),
        (USL, {"alpha": np.float16(0.1), "beta": 0.0, "gamma": 100}, False),
        (LagScaler, {"max_replicas": np.float64(30)}, True),
        (LagScaler, {"max_replicas": 30.0}, True),
        (LagScaler, {"max_replicas": np.uint8(30)}, False),
    ],
)
def test_a_model_with_narrow_numbers_resumes_unless_they_could_overflow(
    tmp_path, upgrade, run, make, fields, is_resumed
):
    first = run(unconverted(make, fields), tmp_path)
    old_files = contents(tmp_path)
    upgrade()
    second = run(make(**fields), tmp_path)
    assert (second == first) == is_resumed
    assert run(make(**fields), tmp_path) == second
    assert contents(tmp_path) == old_files


def test_another_narrow_number_is_another_sweep(tmp_path, upgrade):
    bound(unconverted(partial(USL, 0.1, gamma=100), {"beta": np.float32(0.1)}), tmp_path)
    upgrade()
    with pytest.raises(InputError, match="holds a different sweep"):
        bound(USL(0.1, np.float32(0.2), 100), tmp_path)


def test_an_unchanged_float_resumes_half_way(tmp_path, upgrade):
    first = bound(np.array([0.1]), tmp_path)
    (tmp_path / "block-00001.parquet").unlink()
    upgrade()
    second = bound(np.array([0.1]), tmp_path)
    assert second[0] == first[0]
    assert second[1] != first[1]
    assert not (tmp_path / "recomputed").exists()


@pytest.mark.parametrize(
    ("first", "second"),
    [([1], [2]), ([0.1], [0.1, 0.2]), (["v0.1"], ["v0.2"]), ([np.arange(2)], [np.arange(1, 3)]), ([0.1], [[0.1]])],
)
def test_other_changes_are_still_refused(tmp_path, upgrade, first, second):
    sweep(stamp, {"subject": first}, None, store=tmp_path)
    upgrade()
    with pytest.raises(InputError, match="holds a different sweep"):
        sweep(stamp, {"subject": second}, None, store=tmp_path)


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
