"""Options beside the TTLs of a cache's log, beside a sweep's own options, and beside sampling."""

from contextlib import nullcontext

import numpy as np
import pandas as pd
import pytest

from scalemodel.cache import AdaptSize, compare_curves, miss_ratio_curve, simulate, sweep
from scalemodel.errors import InputTypeError

KEYS = (500 ** np.random.default_rng(0).random(10_000)).astype(int)
READS = pd.DataFrame({"key": KEYS, "time": np.arange(10_000) / 5})


@pytest.fixture(scope="module")
def log():
    fills = READS[simulate(READS, "lru", 500, ttl=60).hit == 0].assign(op="set", ttl=60)
    return pd.concat([READS.assign(op="get"), fills]).sort_index(kind="stable")


def misses(log, **options):
    return miss_ratio_curve(log, sizes=[500], **options).at(500)


def job_log():
    """Each key is written every 100 s with a TTL of 60 s, and is read 10 and 30 s later."""
    steps = [(0, "set", 60), (10, "get", np.nan), (30, "get", np.nan)]
    rows = [
        (key, start + key + delay, op, ttl)
        for key in range(9)
        for start in range(0, 3000, 100)
        for delay, op, ttl in steps
    ]
    return pd.DataFrame(rows, columns=["key", "time", "op", "ttl"]).sort_values("time", kind="stable")


@pytest.mark.parametrize("options", [{"ttl": 3600}, {"ttl": "1 h"}, {"ttl": 60, "renew": True}, {"ttl": 20}], ids=str)
def test_a_number_replaces_the_ttls_of_the_log(log, options):
    right = simulate(READS, "lru", 500, **options).miss_ratio
    assert abs(misses(log) - right) > 0.04
    assert misses(log, **options) == pytest.approx(right, abs=0.005)
    assert compare_curves(log, ["lru"], sizes=[500], **options).curves[0].at(500) == misses(log, **options)


def test_a_column_is_no_ttl(log):
    with pytest.raises(InputTypeError, match="ttl must be"):
        misses(log, ttl=log["time"], renew=True)


def test_renew_warns_that_it_cannot_apply_to_logged_ttls(log):
    with pytest.warns(UserWarning, match="renew has no effect"):
        assert misses(log, ttl="trace", renew=True) == pytest.approx(misses(log))


@pytest.mark.parametrize("ttl", [45, 60, "trace"])
def test_the_logged_ttls_still_decide_which_writes_create_a_key(ttl):
    assert misses(job_log(), ttl=ttl) == 0


def test_logged_ttls_are_not_applied_twice_to_overwritten_keys():
    log = job_log().replace({"ttl": {60: 115}})
    assert misses(log, ttl="trace") == misses(log) == 0


def test_the_ttls_of_reads_apply_on_request(log):
    log = log.assign(ttl=np.where(log["op"] == "get", 60, np.nan))
    assert misses(log, ttl="trace") == pytest.approx(simulate(READS, "lru", 500, ttl=60).miss_ratio, abs=0.005)


def test_a_curve_with_the_ttls_of_the_trace_is_replayed_on_the_grid(log):
    curve = miss_ratio_curve(log, ttl="trace")
    assert curve.method == "estimated"
    assert curve.sizes.tolist() == miss_ratio_curve(log, ttl=60).sizes.tolist()


def test_a_common_option_warns_if_it_replaces_another_value():
    policies = {"lru": {}, "short": {"policy": "lru", "ttl": 10}}
    with pytest.warns(UserWarning, match="ttl of 'short' has no effect"):
        assert len(set(sweep(READS, policies, [500], ttl=3600)["misses"])) == 1
    assert len(set(sweep(READS, policies, [500], ttl="10 s")["misses"])) == 1


@pytest.mark.parametrize(("interval", "method"), [(2_000, "exact"), (10_000, "minisim")])
def test_adaptsize_is_sampled_only_if_it_never_adapts(interval, method):
    trace = READS.assign(size=np.random.default_rng(0).lognormal(7, 2, 501).astype(int)[KEYS] + 1)
    options = {"by": "bytes", "admission": AdaptSize(interval)}
    with pytest.warns(UserWarning, match="not the smaller cache of a sample") if method == "minisim" else nullcontext():
        curve = miss_ratio_curve(trace, "minisim", sizes=[200_000], rate=0.2, **options)
    assert curve.method == method
    if method == "exact":
        assert curve.at(200_000) == pytest.approx(simulate(trace, "lru", 200_000, **options).miss_ratio)
