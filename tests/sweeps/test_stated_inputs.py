"""A stored sweep is identified by what the user stated, and not by what the library computed from it."""

import dataclasses
import gc
import json
import math
import os
import pickle
import shutil
import threading
import time
from functools import partial

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from scipy import stats
from wording import says

from scalemodel._sweeps import manifest, stated
from scalemodel._sweeps.printed_values import is_shown_by
from scalemodel._sweeps.store import BlockStore
from scalemodel.errors import InputError
from scalemodel.latency import Empirical, Exponential
from scalemodel.measured import fit_cpu
from scalemodel.plan import Plan, explore, optimize, read_plan
from scalemodel.plan.cluster_model.design import search_space
from scalemodel.stores import STORES
from scalemodel.sweep import sweep


def cluster(**tables):
    workload = {"rate": 9000, "objects": 10**6, "alpha": 0.8}
    nodes = {"nodes": 6, "zones": 3, "machine": "i4i.xlarge"}
    return Plan.of(**{"system": "cassandra", "workload": workload, "cluster": nodes} | tables)


def system(store=None):
    return Plan.of(
        requests={"get": {"rate": 500, "service": "api", "calls": ["db"]}},
        services={"api": {"nodes": 3, "workers": 8, "latency": "5 ms"}},
        stores={"db": store or {"system": "cassandra", "nodes": 6, "machine": "i4i.xlarge"}},
    )


def stamp(subject, x=0):
    return {"computed_at": time.perf_counter_ns()}


def run(subject, folder):
    """Sweep with a bound argument, and return when the result was computed."""
    return sweep(partial(stamp, subject), {"x": [1]}, None, store=folder)["computed_at"].item()


def files_in(folder):
    return {path: path.stat().st_mtime_ns for path in folder.rglob("*")}


@pytest.fixture
def correct(monkeypatch):
    """Become a later release, in which Cassandra has another default."""

    def become(key, value):
        store = STORES["cassandra"]
        rule = store.rules[0]._replace(key=key, value=value, unless="")
        monkeypatch.setitem(STORES, "cassandra", dataclasses.replace(store, rules=(rule, *store.rules)))
        monkeypatch.setattr(manifest, "describe_code", lambda: {"scalemodel": "9", "scalemodel_sha256": "9" * 64})

    return become


SUBJECTS = {
    "plan": cluster,
    "design": lambda: cluster().design,
    "changed plan": lambda: cluster().replace(nodes=9),
    "plans": lambda: {"today": cluster(), "larger": cluster().replace(nodes=9)},
    "system": lambda: system().system,
    "observed": lambda: cluster(observed={"rate": 8000, "nodes": 6, "cpu": "40%", "machine": "i4i.xlarge"}),
}


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("name", SUBJECTS)
def test_a_sweep_resumes_after_a_corrected_default(tmp_path, correct, name):
    def results():
        table = sweep(stamp, {"subject": [SUBJECTS[name]()]}, None, store=tmp_path / "axis")
        return table.to_dict(), run(SUBJECTS[name](), tmp_path / "bound")

    first_results = results()
    correct("placement.replicas", 5)
    assert cluster().design.replicas == 5
    assert results() == first_results


@pytest.mark.parametrize(
    ("first", "second", "cause"),
    [
        (lambda: cluster(workload={"rate": 1}), lambda: cluster(workload={"rate": 2}), "rate is 2, but was 1"),
        (lambda: cluster(placement={"max_fill": 0.5}), cluster, "max_fill is not set, but was 0.5"),
        (lambda: cluster().replace(rf=2), lambda: cluster().replace(rf=5), "replicas is 5, but was 2"),
        (cluster, lambda: cluster().replace(alpha=None), "alpha is null"),
        (cluster, lambda: cluster(alternatives={"nine": {"nodes": 9}}), "nine.nodes is 9"),
        (system, lambda: system().replace(**{"db.replicas": 5}), "db.replicas is 5"),
        (lambda: cluster().design, lambda: cluster().workload, "class is"),
        (lambda: cluster().design, lambda: dataclasses.replace(cluster().design, price=1.0), "bound is"),
        (cluster, lambda: dataclasses.replace(cluster(), design=cluster().replace(nodes=9).design), "bound is"),
    ],
)
@pytest.mark.parametrize("is_later", [False, True])
def test_a_changed_input_is_refused_and_named(tmp_path, correct, first, second, cause, is_later):
    run(first(), tmp_path)
    if is_later:
        correct("placement.replicas", 3)
    with pytest.raises(ValueError, match=f"holds a different sweep .*{cause}") as refusal:
        run(second(), tmp_path)
    assert "delete" not in str(refusal.value)


@pytest.mark.slow
def test_files_count_by_their_contents(tmp_path):
    here = tmp_path / "here"
    here.mkdir()
    (here / "keys.txt").write_text("a\nb\na\nc\n" * 50, encoding="utf-8")
    text = 'workload = { rate = 900, trace = "keys.txt" }\ncluster = { nodes = 3, capacity = 5000 }'
    (here / "db.toml").write_text(text, encoding="utf-8")
    there = shutil.copytree(here, tmp_path / "there")
    for name, read in {"cluster": read_plan, "system": lambda path: system(str(path))}.items():
        shutil.copy(here / "keys.txt", there)
        assert run(read(here / "db.toml"), tmp_path / name) == run(read(there / "db.toml"), tmp_path / name)
        (there / "keys.txt").write_text("a\nb\nd\nc\n" * 60, encoding="utf-8")
        with pytest.raises(ValueError, match=r"workload\.trace is"):
            run(read(there / "db.toml"), tmp_path / name)
    os.utime(here / "keys.txt", (time.time() + 3600, time.time() + 3600))
    plan = read_plan(here / "db.toml")
    assert stated.stated_keys(plan), "a file from another time zone has not changed"
    time.sleep(0.02)  # the clock of a file system is coarse
    shutil.copy(there / "keys.txt", here)
    assert stated.stated_keys(plan) is None, "the plan has not read these contents"


@pytest.fixture
def run_in_0_3(monkeypatch):
    """Store a sweep as 0.3.0 did: without stated keys, and with digests of other classes."""

    def run_then(subject, folder):
        with monkeypatch.context() as earlier:
            earlier.setattr(manifest, "stated_keys", lambda value: None)
            earlier.setattr(manifest, "library_digest", lambda value: "3" * 64)
            earlier.setattr(manifest, "describe_code", lambda: {"scalemodel": "0.3.0", "scalemodel_sha256": "3" * 64})
            return run(subject, folder)

    return run_then


def test_a_folder_in_doubt_keeps_its_blocks_and_is_reported_once(tmp_path, run_in_0_3, correct, caplog):
    computed_at = run_in_0_3(cluster().design, tmp_path)
    old_files = files_in(tmp_path)
    assert run(cluster().design, tmp_path) == computed_at
    correct("placement.io_per_read", 7.0)
    caplog.clear()
    assert run(cluster().design, tmp_path) == run(cluster().design, tmp_path) != computed_at
    (message,) = caplog.messages
    assert str(tmp_path / "recomputed") in message
    assert old_files.items() < files_in(tmp_path).items()
    with pytest.raises(ValueError, match=r"recomputed holds a different sweep .*io_per_read is 6"):
        run(cluster(placement={"io_per_read": 6.0}).design, tmp_path)


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (lambda: cluster().replace(**{"cluster.price": 9000}), cluster),
        (lambda: cluster().replace(**{"cluster.price": 9000}).design, lambda: cluster().design),
        (lambda: cluster(targets={"lead_time": "3 months"}), cluster),
        (cluster, lambda: cluster(explore={"horizon": "2 years"})),
        (lambda: system().replace(**{"db.replicas": 5}).system, lambda: system().system),
    ],
)
def test_a_change_that_an_old_manifest_cannot_show_does_not_resume_it(tmp_path, run_in_0_3, first, second):
    assert run_in_0_3(first(), tmp_path) != run(second(), tmp_path)


def test_an_object_without_stated_keys_is_not_refused_for_a_corrected_default(tmp_path, correct):
    computed_at = run(dataclasses.replace(cluster().design, nodes=9), tmp_path)
    correct("placement.io_per_read", 7.0)
    assert run(dataclasses.replace(cluster().design, nodes=9), tmp_path) != computed_at


def cpu_fit(base_load):
    reads, writes = np.random.default_rng(1).uniform(1e3, 9e3, (2, 60))
    return fit_cpu(base_load + 2e-4 * reads + 4e-4 * writes, reads, writes)


@pytest.mark.slow
@pytest.mark.parametrize("result", [cpu_fit, lambda load: cpu_fit(load).cpu, lambda n: Empirical(np.arange(1, 9 * n))])
@pytest.mark.parametrize("is_axis", [False, True])
def test_a_result_that_another_release_has_corrected_is_computed_again(tmp_path, correct, result, is_axis):
    def computed_at(subject):
        if is_axis:
            return sweep(stamp, {"subject": [subject]}, None, store=tmp_path)["computed_at"].item()
        return run(subject, tmp_path)

    first_time = computed_at(result(1))
    old_files = files_in(tmp_path)
    with pytest.raises(ValueError, match="holds a different sweep"):
        computed_at(result(2))
    correct("placement.replicas", 3)
    assert computed_at(result(2)) == computed_at(result(2)) != first_time
    assert old_files.items() < files_in(tmp_path).items()
    assert (tmp_path / "recomputed").exists()


def test_a_bound_method_counts_with_its_object(tmp_path):
    assert run(Exponential(0.001).quantile, tmp_path) == run(Exponential(0.001).quantile, tmp_path)
    for other in (Exponential(0.5).quantile, Exponential(0.001).cdf):
        with pytest.raises(ValueError, match="holds a different sweep"):
            run(other, tmp_path)


def test_the_method_of_a_plan_counts_with_the_stated_keys(tmp_path, correct):
    computed_at = run(cluster().evaluate, tmp_path)
    correct("placement.replicas", 5)
    assert run(cluster().evaluate, tmp_path) == computed_at
    with pytest.raises(ValueError, match="nodes is 9"):
        run(cluster().replace(nodes=9).evaluate, tmp_path)


def test_the_method_of_an_object_without_a_pickle_or_a_repr_counts_by_its_name(tmp_path):
    assert run(threading.Event().is_set, tmp_path) == run(threading.Event().is_set, tmp_path)


@pytest.mark.slow
def test_the_times_of_a_log_count_where_they_reorder_it(tmp_path, correct):
    def plan(times):
        return cluster(workload={"rate": 100, "trace": pd.DataFrame({"key": list("aabc"), "time": times})})

    computed_at = run(plan([1, 2, 3, 4]), tmp_path)  # 0.4.0 wrote this manifest for any times
    with pytest.raises(ValueError, match="order_of_times is"):
        run(plan([1, 4, 2, 3]), tmp_path)
    correct("placement.replicas", 3)
    assert run(plan([1, 2, 3, 5]), tmp_path) == computed_at != run(plan([1, 4, 2, 3]), tmp_path)


@pytest.mark.slow
def test_another_release_may_take_another_reading_from_series(tmp_path, correct):
    def plan(cpu=0.4, nodes=6, machine="i4i.xlarge"):
        samples = pd.DataFrame({"rate": np.linspace(4000, 8000, 50), "cpu": np.linspace(cpu / 2, cpu, 50)})
        return cluster(observed=samples.assign(nodes=nodes, machine=machine))

    computed_at = run(plan(), tmp_path)
    with pytest.raises(ValueError, match=r"observed\.cpu is"):
        run(plan(cpu=0.5), tmp_path)
    correct("placement.replicas", 3)
    assert run(plan(), tmp_path) == computed_at
    with pytest.raises(ValueError, match=r"observed\.machine is"):
        run(plan(machine="i4i.2xlarge"), tmp_path)
    assert run(plan(cpu=0.5, nodes=9), tmp_path) != computed_at


def test_pickles_find_what_has_moved():
    assert pickle.loads(b"cscalemodel._sweep_store\nStore\n.") is BlockStore
    assert pickle.loads(b"cscalemodel._stated\nstated_keys\n.") is stated.stated_keys


@pytest.mark.slow
def test_another_processor_may_round_a_field_differently(tmp_path):
    design = cluster().design
    computed_at = run(dataclasses.replace(design, capacity=1e4 / 3), tmp_path)
    assert run(dataclasses.replace(design, capacity=math.nextafter(1e4 / 3, 0)), tmp_path) == computed_at
    with pytest.raises(ValueError, match="holds a different sweep"):
        run(dataclasses.replace(design, capacity=3333.33), tmp_path)


def test_an_object_beside_a_plan_counts_by_its_value(tmp_path):
    run([cluster(), Exponential(0.01)], tmp_path)
    with pytest.raises(ValueError, match="holds a different sweep"):
        run([cluster(), Exponential(0.02)], tmp_path)


@dataclasses.dataclass
class Machine:
    speed: object
    disks: int = 1
    cores: int = dataclasses.field(default=1, repr=False)


@pytest.mark.parametrize(
    ("value", "old", "is_shown"),
    [
        (Machine(5687.381333333335), "Machine(speed=5687.381333333334, disks=1)", True),
        (Machine(5), "Machine(speed=5)", True),
        (Machine(5), "Machine(speed=6)", False),
        (Machine(5), "Machine(speed=5, racks=2)", False),
        (Machine(5, disks=2), "Machine(speed=5)", False),
        (Machine(5, cores=2), "Machine(speed=5, disks=1)", False),
        ([Machine(5), Machine(5, disks=2)], "[Machine(speed=5), Machine(speed=5)]", False),
        (Machine(np.zeros(2)), "Machine(speed=array([0., 0.]))", True),
        (Machine(np.zeros(2000)), repr(Machine(np.zeros(2000))), False),
        (Machine(print), repr(Machine(print)), False),
    ],
)
def test_an_old_repr_must_show_all_of_a_value(value, old, is_shown):
    assert is_shown_by(value, repr(value), old) is is_shown


@pytest.mark.slow
@pytest.mark.weekly(unless=["optimize"])
@pytest.mark.parametrize("search", [explore, optimize])
def test_the_search_of_another_release_is_computed_again_and_then_resumes(tmp_path, correct, search, caplog):
    def table(store=tmp_path, zones=(1, 3)):
        return search(cluster().replace(rate=90_000), zones=list(zones), store=store).to_frame()

    old_table = table()
    (tmp_path / "block-00001.parquet").unlink()
    old_files = files_in(tmp_path)
    correct("placement.replicas", 5)
    with pytest.raises(ValueError, match="holds a different sweep"):
        table(zones=(2, 3))
    new_table = table(store=None)
    assert not new_table.equals(old_table)
    pd.testing.assert_frame_equal(table(), new_table)
    (tmp_path / "recomputed" / "block-00001.parquet").unlink()
    kept_files = old_files | files_in(tmp_path / "recomputed")
    pd.testing.assert_frame_equal(table(), new_table)
    assert kept_files.items() < files_in(tmp_path).items()
    assert len(list(tmp_path.rglob("block-*"))) == 3
    assert len(caplog.messages) == 1


@pytest.mark.slow
def test_a_key_that_changes_no_design_does_not_bring_back_the_old_rows(tmp_path, correct):
    explore(cluster(), zones=[1, 3], store=tmp_path)
    correct("placement.replicas", 3)
    explore(cluster(title="Orders"), zones=[1, 3], store=tmp_path)
    assert len(list(tmp_path.glob("recomputed/block-*"))) == 2


@pytest.mark.slow
def test_a_search_that_another_release_has_continued_is_computed_again(tmp_path):
    explore(cluster(), zones=[1, 3], store=tmp_path)
    (tmp_path / "releases.csv").write_text("block,release\n1,0.4.0 (04040404)\n", encoding="utf-8")
    explore(cluster(), zones=[1, 3], store=tmp_path)
    assert len(list(tmp_path.glob("recomputed/block-*"))) == 2


@pytest.mark.slow
@pytest.mark.parametrize(("then", "now"), [(3, 6), (6, 3), (6, "3")])
def test_another_release_may_have_counted_rf_differently(tmp_path, correct, then, now):
    plan = cluster(cluster={"nodes": 12, "regions": ["us-east-1", "eu-west-1"], "capacity": 9000})
    computed_at = run(plan.replace(replicas=then), tmp_path)
    run(cluster().replace(replicas=then), tmp_path / "one region")
    with pytest.raises(ValueError, match=f"but was {then}"):
        run(plan.replace(replicas=now), tmp_path)
    correct("placement.io_per_read", 7.0)
    with pytest.raises(ValueError, match="replicas is 4"):
        run(plan.replace(replicas=4), tmp_path)
    with pytest.raises(ValueError, match=f"but was {then}"):
        run(cluster().replace(replicas=now), tmp_path / "one region")
    assert run(plan.replace(replicas=now), tmp_path) == run(plan.replace(replicas=now), tmp_path) != computed_at


@pytest.mark.slow
def test_a_search_goes_on_if_its_pattern_matches_other_machines(tmp_path, monkeypatch):
    def table(*catalogue, store=tmp_path):
        monkeypatch.setattr(search_space, "candidate_machines", lambda *arguments: catalogue)
        return explore(cluster(), machine=["i4i.*"], store=store).table[["machine", "cost"]].to_dict()

    table("i4i.xlarge", "i4i.4xlarge")
    first_files = files_in(tmp_path)
    assert table("i4i.xlarge", "i4i.2xlarge") == table("i4i.xlarge", "i4i.2xlarge", store=None)
    files = files_in(tmp_path)
    table("i4i.xlarge", "i4i.2xlarge")
    assert files_in(tmp_path) == files
    assert first_files.items() < files.items()


@pytest.mark.slow
@pytest.mark.parametrize("search", [explore, optimize])
def test_a_search_keeps_the_rows_of_caches_that_it_does_not_recommend(tmp_path, search):
    observed = {"rate": 9000, "nodes": 6, "cpu": "5%", "machine": "i4i.xlarge"}
    plan = cluster(cache={"objects": 50_000, "price": 5000}, observed=observed)
    result = search(plan, cache=[0, 1000], store=tmp_path)
    assert json.loads((tmp_path / "manifest.json").read_text(encoding="utf-8"))["points"] == 2
    assert plan.with_values(result.change).design.cache == plan.design.cache
    if search is explore:
        assert result.table["cache"].tolist() == ["none", "1 k objects"]
        assert says(result.title, snapshot("not in the table"))


@pytest.mark.weekly
def test_an_origin_ends_with_its_object():
    identity = id(cluster().space)
    gc.collect()
    assert identity not in stated._origins


@pytest.mark.parametrize(
    ("module", "name"),
    [
        ("_mapping", "FrozenMapping"),
        ("_files", "HeldData"),
        ("_check", "NeedsOption"),
        ("_keys", "MalformedKeys"),
        ("plan.questions.cache_search", "CacheOption"),
        ("plan.questions.headroom", "HeadroomRow"),
        ("plan.questions.consistency", "ConsistencyOption"),
        ("plan.search.comparison.alternatives", "Figures"),
    ],
)
def test_a_pickle_finds_a_class_in_its_former_module(module, name):
    assert pickle.loads(f"cscalemodel.{module}\n{name}\n.".encode()).__name__ == name


def highest_draw(law, n):
    return {"highest": law.rvs(n).max()}


def test_the_global_seed_is_an_input_of_a_bound_scipy_distribution(tmp_path):
    def run(seed):
        law = stats.gamma(2)
        law.random_state.seed(seed)  # numpy's global state
        return sweep(partial(highest_draw, law), {"n": [3, 5]}, None, store=tmp_path / "runs")

    assert run(0).equals(run(0))
    with pytest.raises(InputError, match="different sweep"):
        run(1)
