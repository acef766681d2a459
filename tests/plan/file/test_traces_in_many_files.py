"""A plan whose trace is a list, a folder or a pattern against the plan with the whole trace."""

import os
import pickle
import shutil
from pathlib import Path

import pytest
from repositories import PLAN, commit, review, start_repository
from split_traces import drifting_requests, split, write_parts

from scalemodel import read_plan
from scalemodel._sweeps.stated import stated_keys
from scalemodel.errors import InputError
from scalemodel.plan.cluster_model.wording.notes import trace_note

REQUESTS = drifting_requests()

CLUSTER = """
workload = {{ rate = 1000, trace = {} }}
cluster = {{ nodes = 3, capacity = 5000 }}
cache.objects = 30
"""
SYSTEM = """
requests.page = {{ rate = 1000, service = "web" }}
services.web = {{ nodes = 2, latency = "1 ms", capacity = 9000, calls = ["hot"] }}
caches.hot = {{ nodes = 2, latency = "1 ms", capacity = 9000, calls = ["db"], hits = {{ trace = {}, objects = 30 }} }}
services.db = {{ nodes = 2, latency = "5 ms", capacity = 9000 }}
"""
FORMS = {
    "list": '{ file = ["logs/part-2.csv", "logs/part-0.csv", "logs/part-1.csv"] }',
    "folder": '"logs"',
    "pattern": '{ file = "logs/part-*.csv", column = "key" }',
}


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """The folder of the plans, which is not the working directory, and whose name is no pattern."""
    monkeypatch.chdir(tmp_path)
    (folder := Path("plans[1]")).mkdir()
    write_parts(folder / "logs", split(REQUESTS, "at random", 3))
    REQUESTS.to_csv(folder / "whole.csv", index=False)
    return folder


def plan_with(folder, trace, text=CLUSTER):
    (folder / "plan.toml").write_text(text.format(trace), encoding="utf-8")
    return read_plan(folder / "plan.toml")


def requests_of(plan):
    return plan.workload.popularity.recording.trace.requests


@pytest.mark.parametrize("text", [CLUSTER, SYSTEM], ids=["cluster", "system"])
@pytest.mark.parametrize("form", FORMS)
def test_the_plan_is_that_of_the_whole_trace_wherever_it_is_used(folder, form, text):
    whole = plan_with(folder, '"whole.csv"', text)
    plan = plan_with(folder, FORMS[form], text)
    assert plan == whole
    os.chdir(folder / "logs")
    saved = plan.to_toml("../../saved/plan.toml")
    assert read_plan(saved) == plan
    assert ("part-*" in saved.read_text("utf-8")) == (form == "pattern")
    os.chdir("../..")
    shutil.rmtree(folder)
    for same_plan in (plan, pickle.loads(pickle.dumps(plan))):
        assert same_plan.replace(title="new") == whole.replace(title="new")


@pytest.mark.parametrize("form", FORMS)
def test_a_change_sees_a_file_that_has_changed(folder, form):
    plan = plan_with(folder, FORMS[form])
    digests = [value for key, value in stated_keys(plan).items() if "trace" in key and value != "key"]
    assert len(set(digests)) == 3
    pickled = pickle.dumps(plan)
    last = folder / "logs/part-1.csv"
    last.write_text("".join(last.read_text("utf-8").splitlines(keepends=True)[:-1]), encoding="utf-8")
    changed = plan.replace(rate=2000)
    assert (requests_of(plan), requests_of(changed)) == (len(REQUESTS), len(REQUESTS) - 1)
    assert stated_keys(plan) is None
    assert len(pickle.dumps(changed)) < 1.2 * len(pickled)
    with pytest.warns(UserWarning, match="a pickle keeps the old content"):
        pickle.dumps(plan)
    with pytest.raises(InputError, match="the report would replace"):
        plan.report(last)


def test_a_change_sees_a_new_file(folder):
    plan = plan_with(folder, '"logs"')
    REQUESTS[-1:].assign(key=0).to_csv(folder / "logs/new.csv", index=False)
    assert requests_of(plan.replace(rate=2000)) == len(REQUESTS) + 1


def test_python_names_files_from_the_working_directory(folder):
    whole = plan_with(folder, '"whole.csv"')
    paths = sorted((folder / "logs").iterdir())
    for trace in (folder / "logs", f"{folder}/logs/*.csv", {"file": paths}, {"file": tuple(map(str, paths))}):
        assert whole.replace(trace=trace) == whole
    assert "3 files overlap" in trace_note(whole.replace(trace=folder / "logs").workload)


def test_a_list_of_keys_is_still_one(folder):
    plan = plan_with(folder, '"whole.csv"')
    assert requests_of(plan.replace(trace=[str(folder / "whole.csv")] * 101)) == 101
    with pytest.raises(InputError, match=r"file = \["):
        plan_with(folder, '["logs/part-0.csv", "logs/part-1.csv"]')


def test_without_times_a_list_states_the_order(folder):
    write_parts(folder / "keys", split(REQUESTS[["key"]], "by time", 2))
    with pytest.raises(InputError, match=r"workload\.trace: the order of the files is unknown.*trace\.time in a plan"):
        plan_with(folder, '"keys"')
    listed = plan_with(folder, '{ file = ["keys/part-0.csv", "keys/part-1.csv"] }')
    assert listed != plan_with(folder, '{ file = ["keys/part-1.csv", "keys/part-0.csv"] }')


@pytest.mark.parametrize("trace", ['"logs/*.gz"', '{ file = ["logs", "gone.csv"] }', '""', "{ file = [] }"])
def test_missing_files_are_refused(folder, trace):
    with pytest.raises(InputError, match=r"workload\.trace(\.file is an empty list| must be a file)"):
        plan_with(folder, trace)


@pytest.mark.slow
def test_a_saved_alternative_finds_its_pattern(folder):
    plan = plan_with(folder, '"whole.csv"', CLUSTER + 'alternatives.week = {{ "workload.trace" = "logs/*.csv" }}')
    assert '"plans[1]/logs/*.csv"' in plan.to_toml("saved.toml").read_text("utf-8")


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("is_committed", [True, False])
@pytest.mark.parametrize("trace", ['"logs/*.csv"', '"logs"', '"**/part-?.csv"'])
def test_the_base_has_the_files_of_its_revision(tmp_path, monkeypatch, trace, is_committed):
    start_repository(tmp_path, monkeypatch, CLUSTER.format(trace) + 'targets.utilisation = "70%"')
    first, second = split(REQUESTS, "by time", 2)
    write_parts(PLAN.parent / "logs", split(first, "by key", 2))
    if is_committed:
        commit({})
    write_parts(PLAN.parent / "logs", split(second.assign(key=range(len(second))), "by key", 2))
    result = review()
    assert (result["base"]["headroom"] > result["headroom"]) == is_committed
    assert ("the current version is used" in str(result)) != is_committed
