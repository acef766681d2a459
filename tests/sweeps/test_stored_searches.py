"""A stored search opens its own folder, whatever the process has computed before."""

import os
import subprocess
import sys
from dataclasses import dataclass, field
from functools import cached_property, partial

import numpy as np
import pandas as pd
import pytest

from scalemodel._sweeps.value_digest import library_digest
from scalemodel.cache import Trace
from scalemodel.latency import Exponential
from scalemodel.placement import JumpHash, movement
from scalemodel.plan import Plan, explore, optimize
from scalemodel.sweep import sweep
from scalemodel.workload import Zipf


def cluster_plan(alpha=0.8):
    return Plan.of(
        system="cassandra",
        workload={"rate": 20_000, "read_fraction": 0.8, "objects": 1_000_000, "alpha": alpha},
        cluster={"nodes": 6, "zones": 3, "capacity": 15_000},
        targets={"utilisation": "70%", "read_p99": "50 ms"},
    )


def system_plan(rate=500):
    return Plan.of(
        requests={"GET /": {"rate": rate, "service": "web", "calls": ["db.read"], "p99": "200 ms"}},
        services={"web": {"nodes": 3, "capacity": 1000, "latency": "5 ms"}},
        stores={"db": {"system": "cassandra", "nodes": 3, "capacity": 5000, "objects": 100_000, "alpha": 0.8}},
    )


def block_times(folder):
    return {path.name: path.stat().st_mtime_ns for path in folder.glob("block-*")}


def node_count(system, factor, seed):
    return {"nodes": factor * sum(part.nodes for part in system.parts.values())}


def verdict(plan, seed):
    return {"holds": plan.evaluate().holds}


@pytest.mark.slow
@pytest.mark.weekly(unless=["optimize"])
@pytest.mark.parametrize("search", [explore, optimize])
def test_a_search_resumes_after_its_plan_was_evaluated(tmp_path, search):
    first_table = search(cluster_plan(), replicas=[3, 5], store=tmp_path).to_frame()
    first_times = block_times(tmp_path)
    used_plan = cluster_plan()
    assert used_plan.evaluate().verdict
    assert search(used_plan, replicas=[3, 5], store=tmp_path).to_frame().equals(first_table)
    assert block_times(tmp_path) == first_times != {}
    with pytest.raises(ValueError, match="holds a different sweep"):
        search(cluster_plan(alpha=0.81), replicas=[3, 5], store=tmp_path)


@pytest.mark.weekly
def test_a_sweep_of_a_system_resumes_after_the_system_was_evaluated(tmp_path):
    plan = system_plan()
    for _ in range(2):
        sweep(partial(node_count, plan.system), {"factor": [1, 2]}, store=tmp_path / "system")
        sweep(verdict, {"plan": [plan]}, store=tmp_path / "plans")
        assert plan.evaluate().verdict
    with pytest.raises(ValueError, match="holds a different sweep"):
        sweep(partial(node_count, system_plan(rate=501).system), {"factor": [1, 2]}, store=tmp_path / "system")


def test_the_digest_ignores_which_parts_are_the_same_object():
    latency = Exponential(0.01)
    assert library_digest([latency, latency]) == library_digest([latency, Exponential(0.01)])


def test_the_digest_sees_what_a_repr_leaves_out():
    counts = np.zeros(10_000)
    changed_counts = np.where(np.arange(10_000) == 5000, 1.0, 0.0)
    assert library_digest([Zipf(10, 1.0), counts]) != library_digest([Zipf(10, 1.0), changed_counts])


@dataclass
class Study:
    popularity: Zipf

    @cached_property
    def head(self):
        return self.popularity.head(3)


def test_a_users_object_may_cache_results_too():
    study = Study(Zipf(100, 1.0))
    digest = library_digest(study)
    assert study.head > 0
    assert library_digest(study) == digest is not None


@dataclass
class MeasuredStudy(Study):
    head: float = field()


def test_a_field_counts_even_if_a_base_class_computes_it():
    assert library_digest(MeasuredStudy(Zipf(100, 1.0), 0.1)) != library_digest(MeasuredStudy(Zipf(100, 1.0), 0.2))


@pytest.mark.slow
def test_the_digest_is_the_same_in_every_process():
    program = (
        "from scalemodel._sweeps.value_digest import library_digest; from scalemodel.units import GB; "
        "from scalemodel._base.mapping import FrozenMapping; "
        "print(library_digest(FrozenMapping({GB: set('abcdefgh')})))"
    )
    command = [sys.executable, "-c", program]
    digests = {subprocess.check_output(command, env=os.environ | {"PYTHONHASHSEED": seed}) for seed in "12"}
    assert len(digests) == 1
    assert len(digests.pop().strip()) == 64


def test_the_digest_of_a_trace_depends_only_on_its_requests():
    keys = ["a", "b", "a"]
    traces = [Trace(keys), Trace(pd.Series(keys, dtype="category"))]
    digests = set(map(library_digest, traces))
    assert [trace.names.tolist() for trace in traces] == [["a", "b"]] * 2
    assert {*digests, *map(library_digest, traces)} == {library_digest(Trace(keys))}
    assert library_digest(Trace(["a", "c", "a"])) not in digests


def test_the_digest_of_a_movement_is_the_same_after_its_matrix_was_read():
    change = movement(JumpHash(3), JumpHash(4))
    digest = library_digest(change)
    assert change.matrix.shape == (3, 4)
    assert library_digest(change) == digest != library_digest(movement(JumpHash(3), JumpHash(5)))
