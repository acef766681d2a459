"""A cache refuses an object that exceeds it, so one large object must not hide the smaller caches."""

import json
from collections import OrderedDict

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner

from scalemodel.cache import PolicyCurves, cache_cost, compare_curves, miss_ratio_curve, simulate
from scalemodel.cli import main

EXPORT = 50_000_000
TARGET = 0.4


def requests(largest=None):
    users = (2000 ** np.random.default_rng(0).random(3000)).astype(int)
    log = pd.DataFrame({"key": [f"user:{user}" for user in users], "size": 100 + users})
    if largest:
        log.loc[1500] = ["export", largest]
    return log


def filled(log):
    """Return the log of a cache, in which a set follows each first get."""
    fills = log.drop_duplicates("key").assign(op="set")
    return pd.concat([log.assign(op="get"), fills]).sort_index(kind="stable")


def plain_miss_ratio(log, capacity):
    cached = OrderedDict()
    used = misses = 0
    for key, size in zip(log["key"], log["size"], strict=True):
        if key in cached:
            cached.move_to_end(key)
            continue
        misses += 1
        if size <= capacity:
            cached[key] = size
            used += size
        while used > capacity:
            used -= cached.popitem(last=False)[1]
    return misses / len(log)


def test_the_curve_of_a_log_warns_below_its_largest_object():
    log = requests(EXPORT)
    curve = miss_ratio_curve(filled(log), by="bytes")
    with pytest.warns(UserWarning, match="largest object.*sizes="):
        curve.at(200_000)
    assert curve.at([0, log["size"].min() - 1]).tolist() == [1, 1]
    assert curve.at(EXPORT) == plain_miss_ratio(log, EXPORT)
    assert miss_ratio_curve(filled(log), by="bytes", sizes=[200_000]).at(200_000) == plain_miss_ratio(log, 200_000)


@pytest.mark.parametrize(
    ("form", "options"), [(filled, {}), (pd.DataFrame, {"policy": "fifo"}), (filled, {"warmup": 9})]
)
def test_an_answer_that_is_mostly_the_largest_object_warns(form, options):
    curve = miss_ratio_curve(form(requests(EXPORT)), by="bytes", **options)
    with pytest.warns(UserWarning, match="can be enough.*sizes="):
        curve.size_for(TARGET)
    with pytest.warns(UserWarning, match="can cost less.*sizes="):
        cache_cost(curve, 100, 4000, 0.1)


@pytest.mark.parametrize(("form", "policy"), [(filled, "lru"), (pd.DataFrame, "lru"), (pd.DataFrame, "fifo")])
def test_ordinary_objects_draw_no_warning(form, policy):
    curve = miss_ratio_curve(form(requests()), by="bytes", policy=policy)
    assert curve.at(curve.size_for(TARGET)) == pytest.approx(TARGET, abs=0.01)
    assert cache_cost(curve, 100, 4000, 0.1).pays


@pytest.mark.parametrize(("form", "policy"), [(filled, "lru"), (pd.DataFrame, "fifo"), (pd.DataFrame, "s3fifo")])
def test_a_curve_that_begins_at_the_smallest_possible_cache_draws_no_warning(form, policy):
    curve = miss_ratio_curve(form(requests()[:500].assign(size=EXPORT)), by="bytes", policy=policy)
    assert curve.size_for(curve.miss_ratios[0]) == curve.sizes[0]
    assert not cache_cost(curve, 1, 4000, 0.1).pays


@pytest.mark.parametrize("form", [filled, pd.DataFrame])
@pytest.mark.parametrize("target", [TARGET, 0.29], ids=["first size is enough", "the export empties the first size"])
def test_a_comparison_searches_below_the_largest_object(form, target):
    log = requests(EXPORT)
    assert (plain_miss_ratio(log, EXPORT) <= target) == (target == TARGET)
    curves = compare_curves(form(log), ["lru"], by="bytes")
    size = curves.sizes_for(target)["lru"]
    assert plain_miss_ratio(log, size) <= target < plain_miss_ratio(log, 0.99 * size)
    assert size < EXPORT / 10
    assert "or less" not in curves.enough_for(target)
    assert curves.to_frame()["size_bytes"].min() == EXPORT


@pytest.mark.parametrize("operation", ["set", "delete"])
def test_a_refused_object_leaves_the_other_hits_of_a_log_with_writes(operation):
    keys = np.random.default_rng(1).integers(1, 300, 3000)
    writes = pd.DataFrame({"key": [f"user:{key}" for key in keys], "size": 100 + keys, "op": operation})
    sessions = writes.assign(key=writes["key"].str.replace("user", "session"), op="set")
    log = pd.concat([filled(requests(EXPORT)), writes[::5], sessions]).sort_index(kind="stable")
    others = miss_ratio_curve(log[log["key"] != "export"], by="bytes", sizes=[50_000, 150_000], warmup=9)
    curve = miss_ratio_curve(log, by="bytes", sizes=[50_000, 150_000, EXPORT], warmup=9)
    whole = miss_ratio_curve(log, by="bytes", sizes=[EXPORT], warmup=9)
    assert curve.misses.tolist() == [*(others.misses + 1), *whole.misses]


def test_a_value_that_outgrows_the_cache_drops_its_key():
    log = pd.DataFrame({"key": "a", "size": [10, 10, 999, 999, 999], "op": ["set", "get", "set", "get", "get"]})
    assert miss_ratio_curve(log, by="bytes", sizes=[10, 998, 999]).misses.tolist() == [2, 2, 0]


def test_a_comparison_searches_below_a_chosen_size_with_any_policy():
    log = requests(EXPORT)
    size = compare_curves(log, ["fifo"], by="bytes", sizes=[10**6, 10**8]).sizes_for(TARGET)["fifo"]
    assert size < 10**6
    assert simulate(log, "fifo", size, "bytes").miss_ratio == pytest.approx(TARGET, abs=0.005)


def test_a_popular_large_object_stays_in_the_answer():
    log = pd.DataFrame({"key": ["large", "small"] * 50, "size": [600, 300] * 50})
    assert compare_curves(log, ["lru"], by="bytes").sizes_for(0.1) == {"lru": 900}


def test_chosen_sizes_draw_no_warning():
    curve = miss_ratio_curve(filled(requests(EXPORT)), by="bytes", sizes=[10**6, 10**8])
    assert curve.size_for(TARGET) == cache_cost(curve, 100, 4000, 0.1).best == 10**6


def test_a_size_that_cannot_be_refined_is_an_upper_bound():
    sampled = compare_curves(requests(), ["lru"], "minisim", "bytes", rate=0.5, sizes=[10**6])
    by_hand = PolicyCurves((miss_ratio_curve(requests(), by="bytes", sizes=[10**6]),))
    for curves in (sampled, by_hand):
        assert curves.sizes_for(0.9) == {"lru": 10**6}
        assert "or less" in curves.enough_for(0.9)


def test_the_exact_curve_of_a_log_keeps_no_trace():
    assert miss_ratio_curve(filled(requests(EXPORT)), by="bytes")._misses_at is None


def test_mrc_advises_a_server_without_room_for_the_largest_object(tmp_path):
    filled(requests(EXPORT)).to_csv(tmp_path / "log.csv", index=False)
    result = CliRunner().invoke(main, ["mrc", str(tmp_path / "log.csv"), "--bytes", "--miss", "40%", "--json"])
    answer = json.loads(result.stdout)
    assert plain_miss_ratio(requests(EXPORT), answer["enough"]["lru"]) == pytest.approx(TARGET, abs=0.002)
    assert answer["enough"]["lru"] < answer["server_bytes"] < 2 * answer["enough"]["lru"]
