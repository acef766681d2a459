"""The lessons on caches, quorums, failovers, data loss and headroom have the reader's numbers."""

import math
import re

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from notebooks.test_other_clusters import UNKNOWN, code, drawn_in_full, run, run_for_text
from notebooks.test_own_numbers import path_of
from paths import TEST_PLANS

from scalemodel import Plan
from scalemodel.errors import InputError
from scalemodel.plan import CacheTarget

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run_notebook(number, *, whole=True, **parameters):
    """Return the variables of a notebook and its text, after all cells or after its first answer."""
    first, *cells = code(path_of(number))
    names = {}
    run(first.source, names)
    assert parameters.keys() <= names.keys()
    names |= parameters
    texts = []
    for cell in cells if whole else cells[:1]:
        with mpl.rc_context({"backend": "agg"}):
            texts.append(run_for_text(cell.source, names))
            for figure in plt.get_fignums():
                drawn_in_full(plt.figure(figure))
        plt.close("all")
    text = " ".join(" ".join(texts).split())
    assert not UNKNOWN.search(text), text
    return names, text


def saved(**tables):
    Plan.of(**tables).to_toml("mine.toml")
    return "mine.toml"


def log_with(header, size=""):
    """Write 20 passes over 100 keys. A cache of all keys has 95% hits, and a smaller one has none."""
    with open("log.csv", "w", encoding="utf-8") as file:
        file.write(f"{header}\n")
        file.writelines(f"{second},key{second % 100},{size}\n" for second in range(2000))
    return "log.csv"


def test_a_size_with_a_unit_gets_the_stated_overhead():
    _, text = run_notebook("08", whole=False, log=log_with("time,key,note"), object_bytes="4 kB")
    assert "**100 objects**, about **452 kB** with an overhead of 10% and 120 bytes per object" in text
    assert "From the first cell: log log.csv, hit ratio 90%, object bytes 4 kB." in text


def test_the_stated_overhead_is_that_of_the_plan():
    plan = saved(
        system="cassandra",
        workload={"rate": 5000, "read_fraction": 1, "objects": 10**6, "object_bytes": 100, "alpha": 1},
        cluster={"nodes": 3, "machine": "i4i.xlarge"},
        cache={"objects": 10**5, "object_overhead": 40},
    )
    names, text = run_notebook("08", whole=False, plan=plan)
    assert "10% and 40 bytes per object" in text
    assert names["target"].memory == pytest.approx(names["target"].objects * 150)


@pytest.mark.parametrize("column", ["size", "value_len"])
def test_the_sizes_in_a_log_replace_that_of_the_example(column):
    _, text = run_notebook("08", whole=False, log=log_with(f"time,key,{column}", 4000))
    assert "about **452 kB**" in text
    assert "object bytes" not in text


def test_an_unused_column_of_sizes_is_named():
    _, text = run_notebook("08", whole=False, log=log_with("time,key,size_kb", 4))
    assert "**452 kB**" in text or "It does not use 'size_kb'" in text


def test_a_log_without_a_key_column_gets_a_remedy_for_a_notebook():
    with pytest.raises(InputError, match="name the column of the keys 'key' in a header line") as raised:
        run_notebook("08", log=log_with("time,thing,note"))
    assert not re.search("--key|workload.trace", str(raised.value))


def test_the_log_of_a_redis_plan_has_the_size_of_its_objects():
    plan = saved(
        system="redis",
        workload={"rate": 1000, "objects": 10**6, "object_bytes": 300},
        cluster={"nodes": 6, "machine": "r7g.large"},
    )
    _, text = run_notebook("08", whole=False, plan=plan, log=log_with("time,key,note"))
    assert "about **45 kB**" in text
    assert "From your plan: object bytes 300 B" in text


def test_a_log_of_commands_is_replayed_as_it_is():
    commands = ["GET", "SET", "GET", "GET", "GET", "DEL", "GET"]
    with open("monitor.log", "w", encoding="utf-8") as file:
        for second in range(2000):
            command = commands[second % 7]
            value = ' "value"' * (command == "SET")
            file.write(f'{1700000000 + second}.000000 [0 127.0.0.1:5000] "{command}" "key{second**2 % 53}"{value}\n')
    target = run_notebook("08", whole=False, log="monitor.log", hit_ratio=0.5)[0]["target"]
    replayed = CacheTarget.of_log("monitor.log", 0.5, 1000)
    assert (target.objects, target.memory, target.basis) == (replayed.objects, replayed.memory, replayed.basis)


def test_a_share_of_the_cache_is_read_as_in_a_plan():
    names, text = run_notebook("09", whole=False, lost="10%")
    assert "From the first cell: lost 10%." in text
    assert names["lesson"].answer.worst.hit_ratio(0) == pytest.approx(0.9 * 0.88)


def test_a_primary_that_is_busy_with_writes_has_a_real_capacity_for_misses():
    plan = saved(
        system="postgresql",
        workload={"rate": 20_000, "peak": 2, "read_fraction": 0.8, "objects": 5e7, "object_bytes": 1000, "alpha": 0.9},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.2xlarge", "iops": 12_000},
        cache={"objects": 5e6},
    )
    names, text = run_notebook("09", plan=plan)
    assert names["rate"] == 32_000
    reads = names["planned"].capacity
    saturating = {"rate": reads + 8000, "peak": 1, "read_fraction": reads / (reads + 8000)}
    resources = names["lesson"].plan.replace(cache=None, **saturating).evaluate().resources
    assert re.search(r"CPU +100%", resources.in_words.to_string())
    assert "can serve all 32k reads" in text


def test_the_quorums_are_those_of_the_plans_replicas():
    plan = saved(
        workload={"rate": 1000, "read_fraction": 0.6},
        cluster={"nodes": 4, "zones": 4, "capacity": 9000},
        placement={"replicas": 4},
        risks={"down": {"node": "1%"}},
    )
    names, _ = run_notebook("07", plan=plan)
    choices = names["choices"](0.6, 0.01)
    assert list(choices["quorums"]) == ["majority", "R=2, W=3", "R=1, W=4"]
    assert list(choices["requests/s"]) == pytest.approx([4 * 9000 / (0.6 * r + 0.4 * 4) for r in (3, 2, 1)])
    two_down = 1 - 0.99**4 - 4 * 0.01 * 0.99**3
    downtimes = choices["writes down (min/year)"] / (365.25 * 24 * 60)
    assert list(downtimes) == pytest.approx([two_down, two_down, 1 - 0.99**4])


def test_the_timeouts_surround_that_of_the_plan_and_reach_beyond_its_pauses():
    plan = saved(
        system="etcd",
        workload={"rate": 100},
        cluster={"nodes": 5, "zones": 5, "machine": "m6i.xlarge"},
        risks={"election": {"members": 5, "heartbeat": "50 ms", "timeout": "500 ms"}},
    )
    names, _ = run_notebook("11", plan=plan, restarts=2, pause="1 s")
    timers = names["timers"]
    assert timers.loc[0.5, "downtime_per_loss_ms"] == pytest.approx(500 + 500 / 5 - 25, rel=0.05)
    assert set(timers["losses_per_year"]) == {2}
    assert timers.index.max() >= 50


def test_no_restarts_and_no_pauses_give_a_sentence_in_place_of_an_empty_chart():
    names, _ = run_notebook("11", restarts=0, pauses=0)
    assert "no timeout causes even a millisecond" in names["plot_timeouts"]().text
    assert not plt.get_fignums()


@pytest.mark.parametrize("plan", [None, TEST_PLANS / "notebooks" / "postgresql.toml"], ids=["example", "postgresql"])
def test_the_lesson_on_data_loss_has_the_losses_of_its_answer(plan):
    names, _ = run_notebook("12", plan=plan, mistakes=0, outages=2)
    planned = list(names["lesson"].answer.parts["causes"].to_frame()["losses_per_year"])
    assert list(names["rates"]["model"]) == pytest.approx(planned, rel=1e-9, abs=0)
    assert names["rates"]["by hand"].iloc[0] == pytest.approx(planned[0], rel=0.01, abs=0)


def test_the_spike_is_that_of_the_first_cell():
    names, text = run_notebook("13", spike=5, duration="2 min")
    peak, capacity = names["given"].peak_rate, 18_300 / 0.4
    row = names["drains"].iloc[0]
    assert row["longest wait (s)"] == pytest.approx((5 * peak / capacity - 1) * 120)
    assert row["model (min)"] == pytest.approx((5 * peak - capacity) * 2 / (capacity - peak))
    assert math.isclose(names["planned_share"], 0.74, abs_tol=0.01)
    assert "From the first cell: spike 5, duration 2 min." in names["lesson"].sources
    assert "From the first cell" not in text, "the first answer does not depend on the spike"


def test_the_rate_of_a_stream_is_no_default_and_a_harmless_spike_says_so():
    _, text = run_notebook("13", plan=TEST_PLANS / "notebooks" / "kafka.toml")
    assert "From your plan: peak rate 120k requests/s" in text
    assert "The spike reaches 360k and leaves no backlog. In a made-up spike" in text


def test_a_store_that_splits_its_partitions_has_no_fixed_spare_capacity():
    _, text = run_notebook("13", plan=TEST_PLANS / "questions" / "dynamodb.toml")
    assert "The provider splits them as the load grows" in text
    assert "more requests/s" not in text


def test_a_hosted_store_gets_its_own_answer_and_a_lesson_on_the_example():
    names, text = run_notebook("12", whole=False, plan=TEST_PLANS / "questions" / "dynamodb.toml")
    assert "For your plan: **The provider replaces failed disks" in text
    assert names["lesson"].is_example
