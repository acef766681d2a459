"""A measured hit ratio in clusters and systems: its invariants, the answers that follow it, and its refusals."""

import random
import tomllib

import numpy as np
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from repositories import change, review, start_repository
from wording import says

from scalemodel import read_plan
from scalemodel.cache import observed_curve
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan import Model, Plan

CLUSTER = """
system = "postgresql"
workload = { rate = 60_000, read_fraction = 0.98, objects = 400_000_000, object_bytes = "1 kB" }
cluster = { nodes = 3, machine = "r6i.2xlarge" }
cache = { bytes = "26 GB" }
observed = { rate = 60_000, nodes = 3, machine = "r6i.2xlarge", cpu = "55%", hits = "87%", cache.bytes = "26 GB" }
targets = { utilisation = "70%" }
"""
UNMEASURED = CLUSTER.replace(' hits = "87%",', "")
SYSTEM = """
requests.item = { rate = 20_000, service = "web", calls = ["items"] }
services.web = { nodes = 12, capacity = 4_000, latency = "2 ms", price = 2_000 }
stores.db = { nodes = 3, capacity = 1_400, latency = "3 ms", price = 2_000 }
targets = { utilisation = "70%" }
[caches.items]
system = "memcached"
nodes = 4
machine = "cache.r6g.xlarge"
calls = ["db"]
hits = "87%"
"""
OBSERVATION = 'observed = { rate = 20_000, nodes = 4, machine = "cache.r6g.xlarge", hits = "87%" }'
OBSERVED_SYSTEM = SYSTEM.replace('hits = "87%"', OBSERVATION)

seeds = pytest.mark.parametrize("seed", range(8))
systems = pytest.mark.parametrize("text", [SYSTEM, OBSERVED_SYSTEM], ids=["stated", "observed"])


@pytest.fixture
def read(tmp_path):
    def read_text(text):
        (tmp_path / "plan.toml").write_text(text, "utf-8")
        return read_plan(tmp_path / "plan.toml")

    return read_text


def output(*arguments):
    return " ".join(CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False).output.split())


def by_rule(hits, factor):
    return 1 - (1 - hits) ** factor**0.2


def random_tables(seed, **cache):
    draw = random.Random(seed)
    cache = {"objects": 4 * draw.randint(10_000, 500_000), **cache}
    measured = {"cpu": draw.uniform(0.2, 0.6), "hits": draw.uniform(0.3, 0.98)}
    return {
        "system": ("cassandra", "postgresql", "mongodb")[seed % 3],
        "workload": {"rate": 50_000, "read_fraction": 1.0, "objects": 10**7, "alpha": 0.2 * seed},
        "cluster": {"nodes": 6},
        "cache": cache,
        "observed": {"rate": 50_000, "nodes": 6, "cache": dict(cache), **measured},
    }


def state(plan, cold=False):
    return Model(plan.design, plan.workload).under(plan.workload.load.peak(), cold=cold)


def resized(plan, factor):
    return plan.replace(**{"cache.objects": round(factor * plan.design.cache.size)})


def guesses(plan):
    return {row["default"] for row in plan.evaluate().to_dict()["estimates"] if row["decides"] == "verdict"}


# ---- invariants


@seeds
@pytest.mark.parametrize("cache", [{}, {"ttl": 20, "writes": "write-through"}, {"policy": "lfu"}], ids=str)
def test_the_observed_design_reproduces_its_hits_and_cpu(seed, cache):
    tables = random_tables(seed, **cache)
    tables["workload"]["read_fraction"] = 0.8
    observed = state(Plan.of(**tables))
    assert [observed.hit_ratio, 1 - observed.hits.miss_ratio] == pytest.approx([tables["observed"]["hits"]] * 2)
    assert observed.cpu.utilisation.median == pytest.approx(tables["observed"]["cpu"])


@seeds
def test_library_cluster_and_system_agree_by_edit_or_replace(seed, read):
    tables = random_tables(seed)
    hits = tables["observed"]["hits"]
    nodes = (1, 2, 8, 16)[seed % 4]
    expected = by_rule(hits, nodes / 4)
    assert 1 - observed_curve(4000, hits).at(1000 * nodes) == pytest.approx(expected)
    plan = Plan.of(**tables)
    edited = Plan.of(**tables | {"cache": {"objects": plan.design.cache.size * nodes / 4}})
    for cluster in (edited, resized(plan, nodes / 4)):
        assert state(cluster).hit_ratio == pytest.approx(expected)
        reads = state(cluster).operations.profile.total / state(plan).operations.profile.total
        assert reads == pytest.approx((1 - expected) / (1 - hits), rel=1e-3)
    text = OBSERVED_SYSTEM.replace('"87%"', str(hits))
    for system in (
        read(text.replace("nodes = 4\n", f"nodes = {nodes}\n")),
        read(text).replace(**{"items.nodes": nodes}),
    ):
        assert system.system.parts["items"].hits == pytest.approx(expected)
        assert system.evaluate()._decision.limit.factor == pytest.approx(
            0.7 * min(0.21 / (1 - expected), 2.4), rel=0.01
        )


@seeds
def test_hits_never_change_the_popularity(seed):
    tables = random_tables(seed)
    del tables["observed"]["cpu"]
    tables["cluster"]["capacity"] = 50_000
    observed = Plan.of(**tables)
    del tables["observed"]
    modelled = Plan.of(**tables)
    assert state(observed, cold=True).utilisation == state(modelled, cold=True).utilisation
    after, before = state(observed).hits, state(modelled).hits
    assert np.array_equal(after.probabilities, before.probabilities)
    assert after.hits[0] >= before.hits[0], "the hottest key stays cached"
    assert (np.diff(after.hits) <= 1e-9).all()


@seeds
def test_a_cache_that_its_ttl_keeps_from_filling_gains_nothing_from_memory(seed):
    tables = random_tables(seed, ttl=0.5)  # at most 17,500 insertions for 40,000 objects or more
    hits = tables["observed"]["hits"]
    plan = Plan.of(**tables)
    assert [state(resized(plan, factor)).hit_ratio for factor in (0.5, 2, 4)] == pytest.approx([hits] * 3)
    assert state(plan.replace(**{"cache.ttl": 2})).hit_ratio > hits
    half_of_the_contents = 50_000 * (1 - hits) * 0.5 / 2
    smaller = plan.replace(**{"cache.objects": half_of_the_contents})
    assert state(smaller).hit_ratio == pytest.approx(by_rule(hits, 0.5))


@pytest.mark.weekly
@seeds
def test_the_guess_is_named_only_where_it_decides(seed):
    tables = random_tables(seed) | {"system": "postgresql", "cluster": {"nodes": 3}}
    tables["observed"] |= {"nodes": 3, "cpu": 0.25}
    misses = 1 - tables["observed"]["hits"]
    plan = Plan.of(**tables, targets={"utilisation": 0.251})
    assert "hit_ratio" not in guesses(plan)
    assert "observed.hits" not in str(plan.evaluate())
    highest_cpu = 0.25 * misses**0.5**0.5 / misses
    for limit, decides in [(0.24, False), (0.251, True), (0.99 * highest_cpu, True), (1.01 * highest_cpu, False)]:
        assert ("hit_ratio" in guesses(resized(plan, 0.5).replace(**{"targets.utilisation": limit}))) == decides


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["-nodes = NODES0-0", "-nodes = NODES0-1", "-nodes = NODES1-1"])
@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize(
    ("text", "edits"),
    [
        (SYSTEM, [("nodes = 4", "nodes = NODES")]),
        (SYSTEM, [("xlarge", "large")]),
        (OBSERVED_SYSTEM, [("nodes = 4\n", "nodes = NODES\n")]),
        (OBSERVED_SYSTEM, [("nodes = 4", "nodes = NODES")]),
        (OBSERVED_SYSTEM, [("xlarge", "large")]),
        (OBSERVED_SYSTEM, [(OBSERVATION, 'hits = "87%"'), ("nodes = 4", "nodes = NODES")]),
        (CLUSTER, [('{ bytes = "26', '{ bytes = "SIZE')]),
        (CLUSTER, [("26 GB", "SIZE GB")]),
        (CLUSTER, [('bytes = "26 GB"', "objects = SIZE_000_000")]),
        (CLUSTER, [("{ bytes", '{ ttl = "SIZE s", bytes'), ("cache.bytes", 'cache.ttl = "SIZE s", cache.bytes')]),
        (CLUSTER, [("400_000_000", "SIZE_400_000_000")]),
    ],
    ids=lambda value: "" if isinstance(value, str) else value[0][1].strip(),
)
def test_a_review_catches_a_smaller_cache_even_with_an_edited_context(text, edits, seed, tmp_path, monkeypatch):
    start_repository(tmp_path, monkeypatch, text)
    size = str(random.Random(seed).randint(1, 9))
    change(*((old, new.replace("NODES", str(seed + 1)).replace("SIZE", size)) for old, new in edits), text=text)
    assert not review()["passed"]


@systems
def test_a_review_accepts_a_new_measurement(text, tmp_path, monkeypatch):
    start_repository(tmp_path, monkeypatch, text)
    change(("nodes = 4", "nodes = 2"), ("87%", "86%"), text=text)
    result = review()
    assert result["holds"]
    assert all("passes only with its new [" in problem for problem in result["problems"])  # it is merged first


# ---- clusters


def test_the_database_follows_the_misses(read):
    plan = read(CLUSTER)
    states = [state(plan.replace(**{"cache.bytes": size})) for size in ("6.5 GB", "13 GB", "52 GB")]
    assert [peak.hit_ratio for peak in states] == pytest.approx([0.79, 0.83, 0.90], abs=0.005)
    assert [peak.utilisation.median for peak in states] == pytest.approx([0.83, 0.68, 0.45], abs=0.005)
    assert plan.cold_cache().busiest_utilisation_without_cache == pytest.approx(3.21, abs=0.005)


def test_a_refill_takes_one_miss_for_each_object(read):
    refill = read(CLUSTER).cold_cache().worst
    times = np.linspace(0, refill.time_to(0.99999), 5000)
    assert np.trapezoid(58_800 * (1 - refill.hit_ratio(times)), times) == pytest.approx(26e9 / 1220, rel=0.01)


@pytest.mark.parametrize(
    ("values", "hits"),
    [
        ({"workload.objects": 800_000_000}, by_rule(0.87, 0.5)),
        ({"object_bytes": 500}, by_rule(0.87, 1220 / 670)),  # the memory of an object, with its overhead
        ({"read_fraction": 0.49}, 0.435),
        ({"read_fraction": 1}, 0.87),
        ({"rate": 6000}, 0.87),
        ({"system": "mysql"}, 0.87),
        ({"cache.policy": "lfu"}, 0.87),
    ],
    ids=str,
)
def test_other_changes(values, hits, read):
    assert state(read(CLUSTER).replace(**values)).hit_ratio == pytest.approx(hits)


def test_a_forecast_loses_hits_as_the_data_grows(read):
    plan = read(CLUSTER.replace('machine = "r6i.2xlarge"', "vcpu = 8").replace("0.98", '1, growth = "30%"'))
    growth = 1.3 ** (np.arange(24) / 12)
    month = np.interp(0.7, 0.55 * growth * (1 - by_rule(0.87, 1 / growth)) / 0.13, np.arange(24))
    assert plan.forecast().months == pytest.approx(month, abs=1)  # 11 months with constant hits


def test_another_policy_says_that_it_keeps_the_hits(read):
    assert says(
        output("evaluate", read(CLUSTER).file, "--set", "cache.policy=lfu"), snapshot("Only a trace can compare")
    )


def test_a_cache_without_objects_is_listed_as_not_checked(read):
    plan = read(UNMEASURED.replace("objects = 400_000_000, ", ""))
    assert "cache" in plan.evaluate().to_dict()["unchecked_resources"]
    assert "workload.objects" in str(plan.cold_cache())


@pytest.mark.slow
def test_an_unmeasured_cache_tries_a_typical_hit_ratio(read):
    assert "hit_ratio" in guesses(read(UNMEASURED).replace(**{"cache.bytes": "6.5 GB"}))
    assert "hit_ratio" not in guesses(read(UNMEASURED))


@pytest.mark.weekly
def test_advice_keeps_a_running_cache(read):
    plan = read(CLUSTER)
    assert plan.replace(**plan.cache_size().change).design.cache is not None
    plan = read(UNMEASURED)
    assert not plan.cache_size().change
    assert plan.cache_size().cost_without_cache > 0, "programs compute with this figure"
    assert plan.optimize(cache=[0, 1000]).design.cache == plan.design.cache
    tables = tomllib.loads(UNMEASURED.replace("60_000", "600"))
    del tables["observed"]
    answer = Plan.of(**tables | {"cache": {"bytes": 26e9, "price": 5000}}).cache_size()
    assert not answer.pays
    assert not answer.change


@pytest.mark.weekly
def test_a_new_cache_must_beat_the_recommended_option():
    cluster = {"nodes": 3, "machine": "m6i.2xlarge"}
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 5000, "peak": 2, "read_fraction": 0.8, "growth": "30%"},
        cluster=cluster | {"zones": 3, "disk": "1 TB", "iops": 9000},
        observed=cluster | {"rate": 10_000, "cpu": "64%", "disk": "600 GB", "iops": 3000},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    answer = plan.cache_size()
    assert answer._analysis.best.cost > plan.evaluate().options[0].cost
    assert not answer.pays
    assert "not advised" in " ".join(plan.cold_cache().reasons)


@pytest.mark.slow
def test_a_comparison_shows_the_hits(read, tmp_path):
    text = output("compare", read(CLUSTER).file, "--vary", "cache.bytes=6.5GB,13GB,52GB", "--all")
    assert "verdict fail ✗ not confirmed ? not confirmed ?" in text
    assert "hit ratio 79% 83% 90%" in text
    (tmp_path / "half.toml").write_text(SYSTEM.replace("nodes = 4", "nodes = 2"), "utf-8")
    assert "83.07%" in output("compare", read(SYSTEM).file, tmp_path / "half.toml", "--all")


# ---- systems


@systems
def test_a_quarter_of_the_memory_overloads_the_store(text, read):
    printed = output("evaluate", read(text).file, "--set", "items.nodes=2", "--set", "items.machine=cache.r6g.large")
    assert "db 102% ✗" in printed
    assert ("hits is lowered to 78.6" in printed) == (text == SYSTEM)


@pytest.mark.slow
@systems
def test_a_search_pays_for_the_misses(text, read):
    plan = read(text + '[explore]\n"items.nodes" = [1, 2, 4]')
    parts = plan.replace(**plan.optimize().change).system.parts
    assert (parts["items"].nodes, parts["db"].nodes) == (2, 4)
    assert parts["items"].hits == pytest.approx(by_rule(0.87, 0.5), abs=1e-4)


@systems
def test_restated_hits_are_kept(text, read):
    assert read(text).replace(**{"items.nodes": 2, "items.hits": 0.87}).system.parts["items"].hits == pytest.approx(
        0.87
    )


@pytest.mark.parametrize("hits", ["87", "0.87", '"87 %"'])
def test_a_store_with_a_cache_follows_the_rule_inside_a_system(hits, read):
    store = (
        'system = "postgresql", objects = 1e8, cache.objects = 1e6, '
        f"observed = {{ rate = 2600, nodes = 3, cpu = 50, hits = {hits}, cache.objects = 2e6 }}"
    )
    plan = read(SYSTEM.replace("capacity = 1_400", store))
    assert plan.evaluate()._decision.limit.factor == pytest.approx(0.7 / 0.5 * 0.13 / 0.13**0.5**0.2, rel=0.01)


def test_stated_hits_do_not_rise(read):
    assert read(SYSTEM).replace(**{"items.nodes": 8}).system.parts["items"].hits == pytest.approx(0.87)


@pytest.mark.slow
def test_a_trace_is_replayed_with_the_remaining_memory(read, tmp_path):
    (tmp_path / "loop.txt").write_text("\n".join(f"key{number % 80}" for number in range(8000)), "utf-8")
    plan = read(SYSTEM.replace('"87%"', '{ trace = "loop.txt", objects = 100 }'))
    assert plan.system.parts["items"].hits == pytest.approx(0.99)
    assert plan.replace(**{"items.nodes": 2}).system.parts["items"].hits == 0


def test_the_band_decides_a_system_only_at_another_size(read):
    plan = read(OBSERVED_SYSTEM)
    assert ["hit_ratio" in guesses(plan.replace(**{"items.nodes": nodes})) for nodes in (3, 4, 8)] == [1, 0, 0]


@pytest.mark.parametrize(
    ("text", "old", "new", "message"),
    [
        (CLUSTER, "87%", "0%", "observed.hits must be above 0% and below 100%"),
        (CLUSTER, "87%", "100%", "observed.hits must be above 0% and below 100%"),
        (CLUSTER, ', cache.bytes = "26 GB"', "", 'observed.cache.bytes is missing.*"26 GB"'),
        (CLUSTER, "{ bytes", '{ ttl = "1 min", bytes', "observed.cache.ttl is missing"),
        (CLUSTER, 'cache.bytes = "26 GB"', 'cache = "not set"', "observed.hits needs a cache"),
        (CLUSTER, "objects = 400_000_000,", "", "set workload.objects"),
        (CLUSTER, "0.98", "0", "has no reads"),
        (CLUSTER, "objects = 400_000_000", 'trace = "plan.toml"', "cannot be combined with workload.trace"),
        (CLUSTER, "hits", "hit_rate", "write hits"),
        (UNMEASURED, "{ bytes", '{ hits = "87%", bytes', "set observed.hits"),
        (OBSERVED_SYSTEM, "87%", "100%", "observed.hits must be above 0% and below 100%"),
        (OBSERVED_SYSTEM, "observed", "hits = 0.5\nobserved", "cannot be combined with hits"),
        (OBSERVED_SYSTEM, ' machine = "cache.r6g.xlarge",', "", "observed.machine is missing"),
        (OBSERVED_SYSTEM, ', hits = "87%"', "", "add cpu or hits"),
        (OBSERVED_SYSTEM, "nodes = 4\n", "nodes = 0\n", "nodes must"),
        (SYSTEM, 'hits = "87%"', "", "caches.items.hits is missing"),
        (SYSTEM, "capacity = 4_000", OBSERVATION, "only for a cache"),
    ],
    ids=lambda value: "" if "\n" in value else value,
)
def test_a_bad_value_gets_one_sentence(text, old, new, message, read):
    with pytest.raises(InputError, match=message):
        read(text.replace(old, new))


LARGE_CACHE = """
workload = { rate = 3_000, objects = 60_000_000, object_bytes = "35 kB" }
cluster = { nodes = 100, price = 3_000 }
placement = { replicas = 1 }
cache = { bytes = "70 GB" }
observed = { rate = 3_000, nodes = 100, replicas = 1, cpu = "70%", hits = "30%", cache.bytes = "70 GB" }
targets = { utilisation = "70%" }
"""


def test_a_comparison_gives_the_band_where_the_estimate_is_capped(read):
    comparison = read(LARGE_CACHE).compare(**{"cache.bytes": ["70 GB", "280 GB", "2100 GB"]})
    assert comparison.to_frame().hit_ratio.tolist() == pytest.approx([0.3, by_rule(0.3, 4), by_rule(0.3, 4)])
    (note,) = (note for note in comparison.notes if "precaution" in note)
    assert note.startswith(f'"{comparison.options[2].name}": The hit ratio of 38%')
    assert note.endswith(f"30% to {1 - 0.7**30**0.5:.0%}.")
    assert note in " ".join(str(comparison).split())


@pytest.mark.weekly
def test_the_cache_size_and_a_system_name_the_cap_too(read):
    text = " ".join(read(LARGE_CACHE).cache_size().full_text().split())
    assert says(text, snapshot("only up to {} times the observed memory"), 4)
    comparison = read(OBSERVED_SYSTEM).compare(**{"items.nodes": [16, 64]})
    assert comparison.to_frame()["items hit_ratio"].tolist() == pytest.approx([by_rule(0.87, 4)] * 2)
    assert any(note.startswith('"nodes 64": items: The hit ratio of 93%') for note in comparison.notes)


@pytest.mark.parametrize(
    ("planned_gb", "largest_gb"),
    [(13, [104]), (52, [104]), (100, [100, 104]), (200, [100, 104, 200]), (300, [104, 300])],
)
def test_the_tried_sizes_end_at_four_times_the_observed_cache_or_at_the_planned_one(read, planned_gb, largest_gb):
    sizing = read(CLUSTER).replace(**{"cache.bytes": planned_gb * 1e9}).cache_size()._analysis
    tried_gb = [objects * sizing.object_memory / 1e9 for objects in sizing.tried_sizes]
    assert tried_gb[-len(largest_gb) :] == pytest.approx(largest_gb)


def test_the_tried_sizes_grow_with_the_data(read):
    sizing = read(CLUSTER).replace(**{"workload.growth": "50%", "explore.horizon": "1 year"}).cache_size()._analysis
    assert sizing.tried_sizes[-1] * sizing.object_memory == pytest.approx(1.5 * 4 * 26e9, rel=0.01)


@pytest.mark.weekly
def test_the_costs_are_drawn_for_a_plan_that_removes_its_observed_cache(read):
    answer = read(CLUSTER).replace(**{"cache": None}).cache_size()
    assert answer.plot().lines[0].get_xdata()[-1] == pytest.approx(answer.to_frame()["cache_gib"].max())


def test_no_larger_cache_is_suggested_once_all_objects_fit(read):
    assert read(CLUSTER.replace("400_000_000", "40_000_000")).cache_size()._analysis.end_of_range is None
