"""Sums of series, histories of the data, and the plans that `fit` writes from them."""

import datetime
import json
import tomllib

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan
from scalemodel.plan.fitting.history import are_histories, history_plan
from scalemodel.plan.history import readers

START = datetime.date(2025, 6, 2)
CLUSTER = {"nodes": 3, "zones": 3, "capacity": 1e6, "disk": "3.75 TB"}


def write(path, header, cells, rows=180, step=1):
    lines = [f"{START + datetime.timedelta(step * row)},{cells(row)}" for row in range(rows)]
    path.write_text("\n".join([f"Time,{header}", *lines]), encoding="utf-8")
    return path


def plan_of(**workload):
    return Plan.of(system="postgresql", workload=workload, cluster=CLUSTER, targets={"disk": "80%"})


def test_reads_and_writes_are_added_and_give_the_read_fraction(tmp_path):
    path = write(tmp_path / "load.csv", "Reads,Writes", lambda row: f"{800 + row % 2},200")
    with pytest.raises(ValueError, match="sum = true"):
        plan_of(history=str(path))
    plan = plan_of(history={"file": str(path), "sum": True})
    for workload in (plan.workload, plan.replace(growth=0.1).workload):
        assert (workload.read_rate, workload.write_rate) == pytest.approx((800.5, 200))
    assert plan.replace(read_fraction=0.5).workload.read_fraction == pytest.approx(0.5)


@pytest.mark.parametrize("header", ["a,b,c,d,e,f,g,h", "host,value", "host,reads,writes"])
def test_many_series_are_added_in_two_passes_over_the_rows(tmp_path, monkeypatch, header):
    values = np.random.default_rng(0).integers(100, 200, (300, 8))
    width = len(header.removeprefix("host,").split(","))
    lines = [
        ",".join(map(str, [START + datetime.timedelta(day), *([f"host {host}x"] if width < 8 else []), *cells]))
        for day, row in enumerate(values)
        for host, cells in enumerate(row.reshape(-1, width))
    ]
    content = "\n".join([f"Time,{header}", *lines]).encode()
    all_series = readers.series_in(content)
    passes = []
    rows_of = readers._rows
    monkeypatch.setattr(readers, "_rows", lambda *arguments: passes.append(arguments) or rows_of(*arguments))
    columns = [list(values) for _, _, values, _ in (series.read() for series in all_series)]
    assert sorted(columns) == sorted(values.T.tolist())
    assert len(passes) == 2


def test_nodes_that_come_and_go_are_added(tmp_path):
    """Node b replaces node a, and node c is scraped 7 seconds later."""
    spans = {"a": (range(100), 0), "b": (range(100, 200), 0), "c": (range(200), 7)}
    result = [
        {"metric": {"instance": name}, "values": [[1.75e9 + 43_200 * row + delay, "50"] for row in rows]}
        for name, (rows, delay) in spans.items()
    ]
    path = tmp_path / "load.json"
    path.write_text(json.dumps({"data": {"resultType": "matrix", "result": result}}), encoding="utf-8")
    history = plan_of(history={"file": str(path), "sum": True})._timeline.load.history
    assert history.peaks.min() == history.peaks.max() == history.recent == 100


def test_a_total_is_not_added_to_its_parts(tmp_path):
    path = write(tmp_path / "load.csv", "a,b,Total", lambda row: "1,2,3")
    with pytest.raises(ValueError, match="one of them a total"):
        plan_of(history={"file": str(path), "sum": True})


@pytest.fixture
def sizes(tmp_path):
    """One copy that grows by 0.9 TB per year, to 2.4 TB on 2026-11-30."""
    return write(tmp_path / "size.csv", "invoices", lambda week: f"{2.4 - 0.9 * (78 - week) * 7 / 365:.3f} TB", 79, 7)


def test_a_history_of_one_copy_is_extended_as_a_straight_line(sizes):
    """80% of 3.75 TB is reached after 8 months, and there are 3.3 TB after a year."""
    plan = plan_of(rate=100, data="2.4 TB", data_history={"file": str(sizes), "copies": 1})
    forecast = plan._ask("forecast")
    assert plan._model.model.disk_use == pytest.approx(0.64)
    assert forecast._numbers["runs_out"] in ("2027-07", "2027-08")
    assert forecast.to_frame()["data_p50"].iloc[11] == pytest.approx(3.3e12, rel=0.01)
    assert not any("Warning" in note for note in plan.notes)


def test_exponential_growth_stays_exponential(tmp_path):
    path = write(tmp_path / "size.csv", "used (GB)", lambda week: f"{500 * 1.5 ** (week / 52):.1f}", 79, 7)
    timeline = plan_of(rate=100, data_history=str(path))._timeline
    assert timeline.data_per_year is None
    assert timeline.data_growth == pytest.approx(0.5, rel=0.1)


def test_a_history_far_from_the_stated_size_is_reported(sizes):
    plan = plan_of(rate=100, objects=24e9, object_bytes=1000, data_history=str(sizes))
    assert sum("Check both sizes" in note for note in plan.notes) == 1


def test_a_history_that_fits_one_copy_is_not_confirmed_if_all_copies_would_not_fit(sizes):
    """One copy of 2.4 TB fills 64% of a disk, and a third of it 21%."""
    plan = plan_of(rate=100, objects=2.4e9, object_bytes=1000, data_history=str(sizes))
    assert plan.evaluate().confirmed
    assert list(plan.replace(**{"targets.disk": "60%"}).evaluate().to_dict()["keys_to_state"]) == [
        "workload.data_history.copies"
    ]


def test_fit_tells_traffic_from_sizes(tmp_path, sizes):
    traffic = write(tmp_path / "traffic.csv", "requests/s", lambda row: 1000 + row % 7)
    for paths in ([traffic, sizes], [sizes, traffic]):
        assert are_histories(paths)
        workload = tomllib.loads(history_plan(paths, {"copies": 1}))["workload"]
        assert workload == {"history": traffic.as_posix(), "data_history": {"file": sizes.as_posix(), "copies": 1}}
    assert plan_of(**workload)._model.model.disk_use == pytest.approx(0.64)
    assert tomllib.loads(history_plan([sizes], {}))["workload"] == {"data_history": sizes.as_posix()}


def made_nodes(random):
    """Return 20 weeks of the hourly load of some nodes, with days, weekends, growth and noise."""
    times = pd.date_range("2026-08-10", periods=20 * 7 * 24, freq="h")
    load = (1 + 0.5 * np.cos(times.hour / 12 * np.pi)) * np.where(times.day_of_week >= 5, 0.7, 1)
    load *= np.linspace(0.9, 1, len(times)) * random.lognormal(0, 0.02, len(times))
    weights = random.uniform(800, 1200, random.integers(3, 16))
    return pd.DataFrame(np.outer(load, weights), times, [f"node {index} (rps)" for index in range(len(weights))])


def summed(frame):
    return Plan.of(workload={"history": {"file": frame, "sum": True}}, cluster={"nodes": 3, "capacity": 10**6})


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("seed", range(30))
def test_a_missing_series_is_not_zero_unless_the_others_took_over(seed):
    random = np.random.default_rng(seed)
    frame = made_nodes(random)
    hours = random.integers(24, 20 * 24)
    end = len(frame) - random.choice([0, 24 * 5])
    with_gap = frame.copy()
    with_gap.iloc[end - hours : end, : random.integers(1, 3)] = np.nan
    taken_over = with_gap.mul(frame.sum(axis=1) / with_gap.sum(axis=1), axis=0)
    complete, filled, rebalanced = map(summed, (frame, with_gap, taken_over))
    for plan in (filled, rebalanced):
        assert plan.workload.load.mean() == pytest.approx(complete.workload.load.mean(), rel=0.01)
        assert plan.workload.load.peak() == pytest.approx(complete.workload.load.peak(), rel=0.02)
    assert says(filled.evaluate().file_warnings[0], snapshot("has no values from"))
    assert rebalanced.evaluate().file_warnings == []
