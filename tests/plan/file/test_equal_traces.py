"""Plans are equal if their traces have the same requests, whatever the names of their files."""

import pickle

import pytest

from scalemodel import read_plan
from scalemodel.plan.file.inputs import equality
from scalemodel.workload import traced

PLAN = 'workload = {{ rate = 900, trace = "{}.csv" }}\ncluster = {{ nodes = 3, capacity = 5000 }}'
LOG = "key,op,size\nab,get,10\nc,set,20\nab,get,10\nd,get,30\n"


@pytest.fixture
def plan_with(tmp_path, monkeypatch):
    monkeypatch.setattr(equality, "VALUES_PER_BLOCK", 2)

    def read(name, log):
        (tmp_path / f"{name}.csv").write_text(log, encoding="utf-8")
        (tmp_path / f"{name}.toml").write_text(PLAN.format(name), encoding="utf-8")
        return read_plan(tmp_path / f"{name}.toml")

    return read


def test_the_same_log_under_another_name_or_in_a_pickle_is_equal(plan_with):
    plan = plan_with("first", LOG)
    assert len({plan, plan_with("second", LOG), pickle.loads(pickle.dumps(plan))}) == 1


@pytest.mark.parametrize(
    "log",
    [
        LOG.replace("d,get", "e,get"),
        LOG.replace("ab,", "a,").replace("c,", "bc,"),
        LOG.replace("c,set", "c,get").replace("d,get", "d,set"),
        LOG.replace(",20", ",30").replace("d,get,30", "d,get,20"),
        "key,op,size\nab,get,10\nc,set,20\nd,get,30\nab,get,10\n",
    ],
    ids=["a name", "the end of a name", "a write", "a size", "the order"],
)
def test_a_log_with_one_difference_is_unequal(plan_with, log):
    assert plan_with("first", LOG) != plan_with("second", log)


def test_the_first_part_of_a_longer_log_is_unequal_to_the_same_requests_alone(plan_with, monkeypatch):
    monkeypatch.setattr(traced, "MAX_REQUESTS", 4)
    assert plan_with("first", LOG) != plan_with("second", LOG + "ab,get,10\n")


def test_changed_plans_do_not_read_the_keys_again(plan_with, monkeypatch):
    plan = plan_with("first", LOG)
    hash(plan)
    monkeypatch.delattr(equality, "_column_parts")
    assert plan.replace(**{"cluster.nodes": 4}) == plan.replace(**{"cluster.nodes": 4}) != plan
