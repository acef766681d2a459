"""A user's policy class, against the built-in policies and with the mistakes that users make."""

import random
import threading
from dataclasses import dataclass, field
from functools import partial

import numpy as np
import pytest
from own_algorithms import MyArc, MyFifo, MyLru, MySieve, raised_by

from scalemodel import cache
from scalemodel._base import progress
from scalemodel.cache import (
    Probability,
    Trace,
    compare_curves,
    exact_curves,
    irm_trace,
    miss_ratio_curve,
    own_policy,
    simulate,
    sweep,
)
from scalemodel.errors import InputError, InputTypeError
from scalemodel.sweep import PointFailed
from scalemodel.workload import Zipf

KEYS = irm_trace(Zipf(300, 0.8), 3000).ids
TRACE = Trace(KEYS, times=np.arange(3000.0), sizes=1 + KEYS * 37 % 90)
TWINS = {"lru": MyLru, "fifo": MyFifo, "sieve": MySieve}


def books(result):
    return result.hit.tolist(), result.evictions, result.resident, result.occupied


@pytest.mark.parametrize("name", TWINS)
@pytest.mark.parametrize(("size", "by"), [(1, "objects"), (40, "objects"), (60, "bytes"), (2000, "bytes")])
@pytest.mark.parametrize("options", [{}, {"admission": "bloom"}, {"admission": Probability(0.3), "ttl": 50}], ids=str)
def test_a_class_equals_its_built_in_twin_in_every_request(name, size, by, options, monkeypatch):
    monkeypatch.setattr(own_policy, "BATCH_REQUESTS", 700)
    own, built_in = (simulate(TRACE, policy, size, by, **options) for policy in (TWINS[name], name))
    assert books(own) == books(built_in)


def test_an_object_keeps_the_size_with_which_it_entered():
    trace = Trace(KEYS, sizes=np.random.default_rng(0).integers(1, 90, len(KEYS)))
    assert books(simulate(trace, MyLru, 900, "bytes")) == books(simulate(trace, "lru", 900, "bytes"))


@pytest.mark.parametrize("size", [1, 2, 40])
def test_arc_learns_of_a_miss_before_the_evictions(size):
    assert books(simulate(TRACE, MyArc, size)) == books(simulate(TRACE, "arc", size))


@pytest.mark.parametrize("options", [{}, {"by": "bytes"}, {"method": "minisim", "rate": 0.25}], ids=str)
def test_curves_equal_those_of_the_built_in_twin(options):
    own, built_in = (miss_ratio_curve(TRACE, policy=policy, **options) for policy in (MyFifo, "fifo"))
    assert own.policy == "MyFifo"
    assert own.miss_ratios.tolist() == built_in.miss_ratios.tolist()
    assert own.size_for(miss_ratio=0.5) == built_in.size_for(miss_ratio=0.5)


def test_the_curve_of_a_log_takes_a_class():
    log = Trace(KEYS, writes=np.arange(len(KEYS)) % 7 == 0, count="reads")
    own, built_in = (miss_ratio_curve(log, policy=policy, sizes=[10, 90]) for policy in (MyFifo, "fifo"))
    assert (own.policy, own.misses.tolist()) == ("MyFifo", built_in.misses.tolist())


def test_a_comparison_searches_between_its_sizes():
    sizes = compare_curves(TRACE, [MyFifo, "FIFO"], sizes=[10, 200]).sizes_for(miss_ratio=0.5)
    assert 10 < sizes["MyFifo"] == sizes["fifo"] < 200


@pytest.mark.parametrize("policies", [MyLru, [MyLru], {MyLru: {}}, {"MyLru": {"policy": MyLru}}], ids=range(4))
def test_a_sweep_names_a_class(policies):
    table = sweep(TRACE, policies, [30])
    assert table[["policy", "misses"]].to_numpy().tolist() == [["MyLru", simulate(TRACE, "lru", 30).misses]]


@dataclass
class Sampled:
    """Evicts the lowest of `k` random keys."""

    capacity: int
    seed: int
    k: int = 1
    name: str = "a"
    keys: list = field(default_factory=list)

    def __post_init__(self):
        self.random = random.Random(self.seed)

    def hit(self, key):
        pass

    def insert(self, key, size):
        self.keys.append(key)

    def evict(self):
        victim = min(self.random.choices(self.keys, k=self.k))
        self.keys.remove(victim)
        return victim


def test_options_and_the_seed_reach_the_constructor():
    results = [simulate(TRACE, Sampled, 30, **options) for options in ({}, {"name": "b"}, {"seed": 1}, {"k": 3})]
    assert [result.policy for result in results] == ["Sampled", "Sampled(name=b)", "Sampled", "Sampled(k=3)"]
    assert [books(result) == books(results[0]) for result in results] == [True, True, False, False]
    assert miss_ratio_curve(TRACE, policy=Sampled, sizes=[30], k=3).misses == [results[3].misses]


def variant(class_name="Mine", **members):
    return type(class_name, (MyLru,), members)


def test_an_option_without_a_default_must_be_given():
    policy = variant(__init__=lambda self, capacity, k: MyLru.__init__(self, capacity))
    assert simulate(TRACE, policy, 30, k=2).policy == "Mine(k=2)"
    with pytest.raises(InputTypeError, match="Mine needs its option k"):
        simulate(TRACE, policy, 30)


@pytest.mark.parametrize("victim", [None, 7, (0, None), [0]], ids=str)
def test_a_wrong_victim_names_the_class_the_value_and_the_request(victim):
    with pytest.raises(InputError) as error:
        simulate(Trace([5, 6, 5, 7]), variant(evict=lambda self: victim), 2)
    assert f"Mine.evict() returned {victim} at request 3" in str(error.value)


def refuse(self):
    raise InputError("of my own")


@pytest.mark.parametrize(("evict", "message"), [(lambda self: -1, "returned -1"), (refuse, "of my own")])
def test_a_search_takes_no_error_of_a_class_for_a_cache_that_is_too_small(evict, message):
    curves = compare_curves(TRACE, [variant(evict=evict)], sizes=[TRACE.objects])
    with pytest.raises(InputError, match=message):
        curves.sizes_for(miss_ratio=0.5)


@pytest.mark.parametrize("error_type", [KeyError, TypeError, ValueError])
def test_an_exception_of_a_class_keeps_its_traceback(error_type):
    def evict(self):
        raise error_type("mine")

    for call in (simulate, lambda trace, policy, size: compare_curves(trace, [policy], sizes=[size])):
        assert raised_by(call, TRACE, variant(evict=evict), 2) == (error_type, "evict")
    with pytest.raises(PointFailed) as failure:
        sweep(TRACE, [variant(evict=evict)], [2])
    assert type(failure.value.__cause__) is error_type


@pytest.mark.parametrize(
    ("policy", "message"),
    [
        (MyLru(2), "pass the class MyLru, not an instance"),
        (partial(Sampled, k=2), "class itself"),
        (variant(evict=None), r"Mine needs a method evict\(self\)"),
        (variant(insert=lambda self, key: None), r"Mine needs a method insert\(self, key, size\)"),
        (variant(miss=0), r"Mine needs a method miss\(self, key\)"),
        (variant(__init__=lambda self: None), r"Mine needs a method __init__\(self, capacity\)"),
        (variant("lru"), "name of a built-in policy"),
        (variant(__init__=lambda self, capacity, window=3: None), "option 'window' of Mine"),
    ],
    ids=range(8),
)
def test_what_is_no_policy_is_refused(policy, message):
    with pytest.raises((InputError, InputTypeError), match=message):
        simulate(TRACE, policy, 2)


def test_two_classes_cannot_share_a_name():
    with pytest.raises(InputError, match="two policies are named 'Mine'"):
        compare_curves(TRACE, [variant(), variant()])
    with pytest.raises(InputError, match="two policies are named 'Mine'"):
        sweep(TRACE, {variant(): {}, variant(): {}}, [2])


def test_a_long_curve_stays_in_the_thread_that_ctrl_c_reaches_and_counts_its_requests(monkeypatch):
    monkeypatch.setattr(exact_curves, "MIN_REQUESTS_FOR_THREADS", 1)
    monkeypatch.setattr(own_policy, "BATCH_REQUESTS", 1000)
    seen = set()

    def hit(self, key):
        seen.add((threading.current_thread(), progress._stages[-1].text()))
        if len(seen) == 2:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        miss_ratio_curve(TRACE, policy=variant(hit=hit), sizes=[10, 20, 30])
    assert seen == {(threading.main_thread(), f"Replaying Mine {done}/3,000 requests") for done in ("0", "1,000")}
    assert not progress._stages


def test_an_option_may_be_text_also_after_the_class_of_policies_has_got_its_checks():
    class Labelled:
        def __init__(self, capacity, label="a"):
            self.keys = []

        def hit(self, key):
            pass

        def insert(self, key, size):
            self.keys.append(key)

        def evict(self):
            return self.keys.pop(0)

    assert cache.Policy.__init__.__wrapped__
    assert simulate(TRACE, Labelled, 30, label="b").misses == simulate(TRACE, "fifo", 30).misses
