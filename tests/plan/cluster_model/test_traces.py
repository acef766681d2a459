"""Plans whose key popularity and cache hits come from a trace."""

import json
import re
from collections import OrderedDict
from typing import get_args

import numpy as np
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from outside_data import dataset
from paths import ROOT
from verdicts import note_texts
from wording import says, starts_with

from scalemodel.cache import POLICIES, che, freshness, simulate
from scalemodel.cache.traced_hits import short_trace_warning
from scalemodel.cli import main
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.cluster_model.state.state import Model
from scalemodel.plan.cluster_model.state.uncertain_defaults import FORMULA_HITS
from scalemodel.plan.cluster_model.wording.notes import trace_note
from scalemodel.plan.file.tables.trace import ReplayedPolicy
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.report.sliders import controls
from scalemodel.workload import Trace, Zipf, streaming, traced

REQUESTS = 20_000


@pytest.fixture(scope="module")
def keys():
    """Keys that are requested for a short time and never again, which the formula cannot know, and one hot key."""
    rng = np.random.default_rng(0)
    keys = np.arange(REQUESTS) // 10 + rng.integers(1, 60, REQUESTS)
    keys[::20] = 0
    return keys


@pytest.fixture(scope="module")
def path(keys, tmp_path_factory):
    path = tmp_path_factory.mktemp("trace") / "requests.txt"
    path.write_text("".join(f"user:{key}\n" for key in keys), encoding="utf-8")
    return path


def plan_of(path, cache=None, **workload):
    tables = {"cluster": {"nodes": 6, "zones": 3, "capacity": 10_000, "price": 2000}}
    tables |= {"cache": cache} if cache else {}
    return Plan.of(system="cassandra", workload={"rate": 10_000, "trace": str(path)} | workload, **tables)


def hits_of(plan):
    return Model(plan.design, plan.workload).hits(plan.workload.load.mean())


def lru_hit_ratio(keys, size, lifetime=np.inf):
    cache, hits = OrderedDict(), 0
    for now, key in enumerate(keys.tolist()):
        if key in cache and now - cache[key] < lifetime:
            hits += 1
        else:
            cache[key] = now
        cache.move_to_end(key)
        if len(cache) > size:
            cache.popitem(last=False)
    return hits / len(keys)


def run(*arguments):
    result = CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False)
    assert result.exit_code == 0, result.output
    return result.stdout


def mrc_hit_ratio(path, size, *options):
    """Return the size of the curve of `mrc` that is nearest to a size, and its hit ratio."""
    curve = json.loads(run("mrc", path, "--json", *options))["curve"]
    size_column = next(name for name in curve[0] if "size" in name)
    row = min(curve, key=lambda row: abs(row[size_column] - size))
    return row[size_column], 1 - row["miss_ratio"]


def test_the_nodes_get_the_misses_of_a_replay(keys, path):
    cached, plain = plan_of(path, {"objects": 50}), plan_of(path)
    expected = lru_hit_ratio(keys, 50)
    assert hits_of(cached).hit_ratio == pytest.approx(expected)
    loads = [Model(plan.design, plan.workload).under(1000).loaded.profile.total for plan in (cached, plain)]
    assert loads[0] / loads[1] == pytest.approx(1 - expected)


@pytest.mark.parametrize("policy", ["lru", "fifo", "s3fifo"])
def test_the_hit_ratio_is_that_of_mrc(path, policy):
    size, expected = mrc_hit_ratio(path, 60, "--policy", policy)
    assert hits_of(plan_of(path, {"objects": size, "policy": policy})).hit_ratio == pytest.approx(expected)


@pytest.fixture(params=["cache2k_web07", "cache2k_web12", "cache2k_orm_busy", "twitter_cluster52"])
def real_trace(request):
    return dataset(request.param)


def test_the_manual_has_the_error_of_the_formula_on_real_traces(real_trace):
    trace = Trace.read(real_trace, keys_only=True)
    law, ratios = Zipf(trace.objects, trace.describe().zipf_alpha), []
    for size in (round(share * trace.objects) for share in (0.001, 0.01, 0.1)):
        ratios += [simulate(trace, "lru", size).hit_ratio, che(law, size).hit_ratio]
    page = (ROOT / "tests" / "comparisons.md").read_text(encoding="utf-8")
    row = next(line for line in page.splitlines() if line.startswith(f"| `{real_trace.stem}`"))
    assert [int(percent) / 100 for percent in re.findall(r"(\d+)%", row)] == pytest.approx(ratios, abs=0.0051)


def test_evaluate_has_the_hit_ratio_of_mrc_on_real_traces(real_trace, tmp_path):
    path = real_trace
    size, expected = mrc_hit_ratio(path, 2000)
    (tmp_path / "plan.toml").write_text(
        f"[workload]\nrate = 1000\ntrace = '{path}'\n"
        f"[cluster]\nnodes = 3\ncapacity = 5000\n[cache]\nobjects = {size}\n",
        encoding="utf-8",
    )
    numbers = read_plan(tmp_path / "plan.toml").evaluate()._numbers
    assert next(number.value for number in numbers if number.name == "hit ratio") == pytest.approx(expected, abs=1e-6)


def test_every_policy_that_can_be_built_can_be_named():
    assert set(POLICIES) - set(get_args(ReplayedPolicy)) == {"belady", "beladysize"}


def test_a_ttl_counts_at_the_rate_of_the_plan(keys, path):
    plan = plan_of(path, {"objects": 500, "ttl": 0.01})
    assert hits_of(plan).hit_ratio == pytest.approx(lru_hit_ratio(keys, 500, lifetime=100), abs=1e-3)


def test_writes_that_the_trace_does_not_mark_remove_copies(path):
    reads_only = hits_of(plan_of(path, {"objects": 500})).hit_ratio
    aside = hits_of(plan_of(path, {"objects": 500}, read_fraction=0.7))
    through = hits_of(plan_of(path, {"objects": 500, "writes": "write-through"}, read_fraction=0.7))
    assert aside.hit_ratio == pytest.approx(0.7 * reads_only, abs=0.01), "a read hits if the request before was a read"
    assert through.hit_ratio == pytest.approx(reads_only, abs=0.01)
    assert aside.miss_ratio == pytest.approx(1 - aside.hit_ratio)


def test_a_table_gives_sizes_and_writes(keys, tmp_path):
    sizes, writes = 100 + 50 * (keys % 7), keys % 5 == np.arange(REQUESTS) % 11
    rows = (f"{key},{size},{write}" for key, size, write in zip(keys, sizes, writes, strict=True))
    (tmp_path / "requests.csv").write_text("\n".join(["item,size,write", *rows]) + "\n", encoding="utf-8")
    (tmp_path / "plan.toml").write_text(
        '[workload]\nrate = 1000\ntrace = { file = "requests.csv", column = "item" }\n'
        '[cluster]\nnodes = 3\ncapacity = 5000\n[cache]\nbytes = "10 kB"\n',
        encoding="utf-8",
    )
    plan = read_plan(tmp_path / "plan.toml")
    expected = freshness(
        Trace(keys, sizes + sizes // 10 + 120, writes=writes), 10_000, by="bytes", strategy="cache-aside"
    )
    assert plan.workload.read_fraction == pytest.approx(1 - writes.mean())
    assert plan.workload.mean_object_size == pytest.approx(250, rel=0.01)
    assert hits_of(plan).hit_ratio == pytest.approx(expected.hits / expected.reads)
    assert hits_of(plan).miss_ratio == pytest.approx(1 - expected.hits / expected.reads)


def test_objects_that_the_trace_has_not_seen_count_for_storage_only(keys, path):
    plan = plan_of(path, {"objects": 50}, objects=10**9, object_bytes=1000)
    law = plan.workload.popularity
    assert plan.workload.data_bytes == 10**12
    assert law.head([1, law.n]) == pytest.approx([0.05, 1])
    assert np.mean(law.sample(10_000) == 0) == pytest.approx(0.05, abs=0.01)
    assert hits_of(plan).hit_ratio == pytest.approx(lru_hit_ratio(keys, 50))
    assert "'user:0', receives 5" in trace_note(plan.workload)


def test_a_trace_is_too_short_if_filling_the_cache_takes_much_of_it(path):
    def note(size):
        plan = plan_of(path, {"objects": size})
        return " ".join(note for note in note_texts(plan.evaluate()) if "too short" in note)

    assert note(300) == ""
    assert says(note(1000), snapshot("up to {} points too low"), 5)
    assert says(note(10**7), snapshot("never fill the cache"))


def test_the_verdict_warns_once_of_a_short_trace_for_the_largest_cache_that_it_proposes(tmp_path):
    path = tmp_path / "keys.txt"
    path.write_text("\n".join(map(str, Zipf(20_000, 0.9).sample(30_000))), encoding="utf-8")
    answer = Plan.of(
        workload={"rate": 60_000, "read_fraction": 0.99, "object_bytes": "1 kB", "trace": str(path)},
        cluster={"nodes": 6, "zones": 3, "capacity": 8_000, "price": 9_000},
        cache={"objects": 1_000},
        targets={"utilisation": "70%"},
    ).evaluate()
    assert answer.options.recommended.change["cache.objects"] == 4_000
    assert re.findall(r"too short for a cache of (\w+)", " ".join(str(answer).split())) == ["4k"]


def test_a_comparison_and_the_json_keep_the_warning_of_a_short_trace(path):
    plan = plan_of(path, {"objects": 1000})
    (warning,) = (text for text in plan.evaluate().to_dict()["warnings"] if "too short" in text)
    comparison = plan.compare(**{"cache.objects": [300, 1000]})
    assert [note for note in comparison.notes if "too short" in note] == [f'"objects 1,000": {warning}']
    assert "too short" in " ".join(str(comparison).split())


def test_a_long_trace_is_read_up_to_the_limit(path, tmp_path, monkeypatch):
    monkeypatch.setattr(traced, "MAX_REQUESTS", 500)
    (tmp_path / "long.txt").write_bytes(path.read_bytes())
    plan = plan_of(tmp_path / "long.txt")
    assert "its first 500 requests" in trace_note(plan.workload)
    (warning,) = (text for text in plan.evaluate().to_dict()["warnings"] if "long.txt" in text)
    assert says(warning, snapshot("only the first {} requests of long.txt were read"), 500)


def test_a_system_warns_that_it_has_read_only_the_start_of_a_trace(path, tmp_path, monkeypatch):
    monkeypatch.setattr(traced, "MAX_REQUESTS", 500)
    (tmp_path / "long.txt").write_bytes(path.read_bytes())
    plan = tmp_path / "system.toml"
    plan.write_text(
        '[requests.page]\nrate = 100\nservice = "web"\n'
        '[services.web]\nnodes = 3\nworkers = 4\nlatency = "5 ms"\ncalls = ["pages"]\n'
        '[caches.pages]\nnodes = 3\nworkers = 1\nlatency = "1 ms"\nhits = { trace = "long.txt", objects = 5 }\n',
        encoding="utf-8",
    )
    assert "only the first 500 requests of long.txt" in run("check", plan)
    assert "only the first 500 requests of long.txt" in run("check", plan, "--output-format", "json")


def test_a_trace_that_ends_at_the_limit_draws_no_warning(path, tmp_path, monkeypatch):
    monkeypatch.setattr(traced, "MAX_REQUESTS", REQUESTS)
    (tmp_path / "whole.txt").write_bytes(path.read_bytes())
    assert "only the first" not in str(plan_of(tmp_path / "whole.txt").evaluate().to_dict()["warnings"])


def test_a_short_trace_is_not_advised_to_grow_past_the_limit(path, monkeypatch):
    monkeypatch.setattr(traced, "MAX_REQUESTS", 2 * REQUESTS)
    popularity = plan_of(path).workload.popularity
    assert short_trace_warning(popularity, 800).endswith("Record 40k requests or more.")
    assert says(short_trace_warning(popularity, 1000), snapshot("It takes {} requests, but a plan reads only"), "50k")
    assert "--stream --method minisim" in short_trace_warning(popularity, 1000)


@pytest.mark.slow
def test_searches_and_questions_read_the_trace_once(path, tmp_path, monkeypatch):
    reads, read_blocks = [], streaming.read_blocks
    monkeypatch.setattr(
        "scalemodel.workload.traced.read_blocks", lambda *args, **named: reads.append(1) or read_blocks(*args, **named)
    )
    (tmp_path / "requests.txt").write_bytes(path.read_bytes())
    plan = tmp_path / "plan.toml"
    plan.write_text(
        'system = "cassandra"\n[workload]\nrate = 30_000\nread_fraction = 0.9\nobject_bytes = "1 kB"\n'
        'trace = "requests.txt"\n[cluster]\nnodes = 6\nzones = 3\ncapacity = 10_000\n[cache]\nobjects = 100\n'
        '[targets]\nutilisation = "70 %"\n',
        encoding="utf-8",
    )
    assert "trace replay" in " ".join(run("evaluate", plan, "--all").split())
    run("optimize", plan)
    run("sensitivity", plan)
    for question in {"cache-size", "cold-cache", "hot-keys", "load-balance"} & set(QUESTIONS):
        run("ask", question, plan)
    assert "workload.alpha" not in [control.key for control in controls(read_plan(plan))]
    assert reads == [1]


def test_a_cache_of_a_system_takes_its_hits_from_a_trace(keys, path):
    plan = path.with_name("system.toml")
    plan.write_text(
        '[requests.page]\nrate = 100\nservice = "web"\n'
        '[services.web]\nnodes = 3\nworkers = 4\nlatency = "5 ms"\ncalls = ["pages"]\n'
        '[caches.pages]\nnodes = 3\nworkers = 1\nlatency = "1 ms"\nhits = { trace = "requests.txt", objects = 1000 }\n',
        encoding="utf-8",
    )
    assert read_plan(plan).system.parts["pages"].hits == pytest.approx(lru_hit_ratio(keys, 1000))
    assert "too short" in run("evaluate", plan)


@pytest.mark.slow
@pytest.mark.weekly(unless=["ask hot-keys --all"])
@pytest.mark.parametrize(
    "command",
    [["evaluate", "--all"], ["optimize"], ["explore"], ["ask", "hot-keys", "--all"], ["ask", "cache-size", "--all"]],
    ids=" ".join,
)
def test_without_a_trace_a_recommended_cache_is_called_an_estimate(command):
    assert FORMULA_HITS in " ".join(run(*command, ROOT / "tests/data/starter/orders.toml").split())


@pytest.mark.slow
@pytest.mark.weekly
def test_the_note_on_a_cache_does_not_displace_an_unconfirmed_pass():
    choice, *_ = run("optimize", ROOT / "tests/data/starter/orders.toml").split("Change:")
    assert "Its pass is not confirmed (state targets.confidence)." in " ".join(choice.split())


def test_no_estimate_is_mentioned_with_a_trace_or_without_a_cache(path):
    assert FORMULA_HITS not in " ".join(note_texts(plan_of(path, {"objects": 50}).evaluate()))
    idle = Plan.of(workload={"rate": 10, "objects": 1000, "alpha": 0.5}, cluster={"nodes": 3, "capacity": 1000})
    assert FORMULA_HITS not in " ".join(note_texts(idle.evaluate()))


def test_mistakes_name_the_key(path):
    with pytest.raises(ValueError, match=r"workload\.trace must be a file"):
        plan_of(path.with_name("absent.txt"))
    with pytest.raises(ValueError, match=r"workload\.trace and workload\.alpha"):
        plan_of(path, alpha=0.0)


@pytest.mark.filterwarnings("default:whole lines")
def test_keys_that_contain_a_time_are_read_with_advice_that_a_plan_can_take(tmp_path):
    path = tmp_path / "rooms.txt"
    path.write_text("".join(f"room {i % 150} 2026-03-02T06:00:00\n" for i in range(600)), encoding="utf-8")
    traces = [str(path), {"file": str(path), "format": "txt"}, {"file": str(path), "column": 2}]
    with pytest.warns(UserWarning, match='key = NUMBER }, or format = "txt"') as caught:
        assert [plan_of(path, trace=trace).workload.popularity.n for trace in traces] == [150] * 3
    assert len(caught) == 1
    answer = CliRunner().invoke(main, ["mrc", str(path)])
    assert answer.exit_code == 0
    assert starts_with(answer.output, snapshot("scalemodel: warning: whole lines of the trace are read as keys"))
