"""Values as a notebook has them: labelled columns, summaries, rows of floats, narrow integers and texts as flags."""

import numpy as np
import pandas as pd
import pytest

from scalemodel import availability, cache, capacity, latency, placement, quorum, replication, resilience, workload
from scalemodel.consensus import RaftElection
from scalemodel.errors import InputError, InputTypeError
from scalemodel.sweep import seeds_of
from scalemodel.topology import Topology

S = pd.Series

# ---------------------------------------------------------------- percentages


def test_a_fraction_above_one_keeps_its_meaning_and_warns():
    code = availability.Replicas(3)
    for call in (
        lambda afr: availability.durability(code, afr=afr, repair=21600),
        lambda afr: availability.mttdl(code, afr, 21600),
        lambda afr: availability.window_loss_probability(code, afr, 21600),
    ):
        call(0.02), call(1)
        with pytest.warns(UserWarning, match="afr is 2, which is 200%: for 2%, give 0.02"):
            call(2)
    with pytest.warns(UserWarning, match="for 5%, give 0.05"):
        assert latency.optimal_hedge(latency.LogNormal(0.002, 1), budget=5).extra_load == pytest.approx(1)


def test_a_node_may_fail_every_month():
    assert availability.down_from_afr(12, 3600) == pytest.approx(12 / 8766, rel=0.01)


# ---------------------------------------------------------------- labels


def test_parallel_columns_are_matched_by_label():
    means, weights = S({"hit": 0.001, "miss": 0.1}), S({"miss": 0.1, "hit": 0.9})
    assert latency.Hyperexponential(means, weights).mean() == pytest.approx(0.0109)
    assert latency.Mixture(means.map(latency.Constant), weights).mean() == pytest.approx(0.0109)
    assert latency.Empirical(means, weights).mean() == pytest.approx(0.0109)
    assert workload.EmpiricalSize(means * 1000, weights).mean() == pytest.approx(10.9)
    zipf = workload.Zipf(1000, 0.9)
    tree = cache.cache_tree(zipf, S({"eu": 10, "us": 500}), 200, S({"us": 0.9, "eu": 0.1}))
    assert tree.miss_ratio == cache.cache_tree(zipf, [10, 500], 200, [0.1, 0.9]).miss_ratio
    assert workload.Trace(S({"x": "a", "y": "b"}), sizes=S({"y": 20, "x": 10})).sizes.tolist() == [10, 20]
    assert capacity.erlang_c(S({"a": 1, "b": 2}), S({"b": 1.0, "a": 0.5})) == pytest.approx([1 / 2, 1 / 3])


def test_a_column_is_matched_with_names():
    assert workload.Empirical(S({"c": 9, "a": 1}), keys=["a", "c"]).keys.tolist() == ["c", "a"]
    assert workload.Empirical(S({"y": 9, "x": 1}), keys=S({"x": "a", "y": "c"})).keys.tolist() == ["c", "a"]
    assert RaftElection(["a", "b", "c"], priorities=S({"c": 9, "b": 2, "a": 1})).priorities == (1, 2, 9)


@pytest.mark.parametrize(
    ("means_index", "weights_index"),
    [
        ([0, 1], [1, 0]),
        (None, ["b", "a"]),
        (["a", "a"], ["a", "a"]),
        (["a", "b"], ["c", "d"]),
        (["a", "b"], ["a", "c"]),
    ],
    ids=["row numbers", "a list", "repeated labels", "no common label", "a common label in its place"],
)
def test_other_columns_are_read_by_position(means_index, weights_index):
    means = S([0.001, 0.1], means_index) if means_index else [0.001, 0.1]
    assert latency.Hyperexponential(means, S([0.9, 0.1], weights_index)).mean() == pytest.approx(0.0109)


def test_labels_that_contradict_the_positions_but_cannot_be_matched():
    with pytest.warns(UserWarning, match="only some of its labels match"):
        latency.Hyperexponential(S({"hit": 0.001, "miss": 0.1}), S({"mis": 0.1, "hit": 0.9}))
    with pytest.raises(InputError, match="repeated labels in another order"):
        latency.Hyperexponential(S([1, 2, 3], list("aab")), S([1, 2, 3], list("baa")))


# ---------------------------------------------------------------- summaries


def test_value_counts_are_a_histogram():
    sizes = S([100] * 90 + [2000] * 10)
    for counts in (sizes.value_counts(), sizes.value_counts(normalize=True), sizes.rename("size").value_counts()):
        assert workload.EmpiricalSize(counts).mean() == pytest.approx(290)
    assert workload.EmpiricalSize(S([100, 300], name="count")).mean() == 200


def test_a_fit_counts_the_samples_behind_value_counts():
    samples = S([0.001] * 500 + [0.002] * 400 + [0.01] * 100)
    counted, plain = latency.fit(samples.value_counts(), "lognormal"), latency.fit(samples, "lognormal")
    assert counted.title == plain.title
    assert counted.candidates.equals(plain.candidates)


@pytest.mark.parametrize("model", [latency.Empirical, latency.fit, workload.EmpiricalSize, workload.Empirical])
def test_the_result_of_describe_is_no_sample(model):
    with pytest.raises(InputError, match="is a summary"):
        model(S([0.001, 0.002, 0.004, 0.05]).describe())


def test_rotated_labels_are_matched():
    model = latency.Hyperexponential(S({"a": 1.0, "b": 2.0, "c": 4.0}), S({"b": 0.3, "c": 0.1, "a": 0.6}))
    assert model.mean() == pytest.approx(0.6 * 1 + 0.3 * 2 + 0.1 * 4)


def test_samples_may_have_labels():
    assert latency.Empirical(S({"count": 0.001, "search": 0.003})).mean() == pytest.approx(0.002)
    with pytest.warns(UserWarning, match="read as samples"):
        assert latency.Empirical(S({"min": 0.001, "max": 0.003})).mean() == pytest.approx(0.002)


def test_numbered_partitions_are_no_percentiles():
    assert list(workload.Empirical(S({"p0": 1, "p1": 5, "p2": 3})).keys) == ["p1", "p2", "p0"]
    assert workload.EmpiricalSize(S({f"p{number}": 100 for number in range(100)})).mean() == pytest.approx(100)
    with pytest.warns(UserWarning, match="read as samples"):
        latency.Empirical(S({"p50": 0.001, "p99": 0.003, "p99.9": 0.01}))


def test_any_percentile_is_one_beside_another_statistic():
    with pytest.raises(InputError, match="is a summary"):
        latency.Empirical(S({"count": 9000, "mean": 0.01, "p80": 0.02, "p99": 0.05}))
    with pytest.warns(UserWarning, match="read as samples"):
        latency.Empirical(S({"p1": 0.001, "median": 0.003, "p99": 0.01}))


# ---------------------------------------------------------------- flags


@pytest.mark.parametrize(
    ("nodes", "is_quorum"),
    [
        ({"a": 0, "b": 0, "c": 1}, False),
        ({"a": 1.0, "b": 0.0, "c": 1.0}, True),
        ({"a": np.nan, "b": pd.NA, "c": 1}, False),
        ({"a": np.nan, "b": 12}, False),
        (S({"a": 0, "b": 0, "c": 1}), False),
        (S({"a": 1, "b": np.nan, "c": 1}), True),
        (dict.fromkeys("ab"), True),
        ({"a": 0, "b": 12}, True),
    ],
)
def test_a_node_with_a_flag_of_zero_is_down(nodes, is_quorum):
    majority = quorum.parse("a * b + a * c + b * c")
    assert majority.is_quorum(nodes) is is_quorum
    assert quorum.QuorumSystem(reads=majority).is_read_quorum(nodes) is is_quorum


def hit_ratio(reset):
    return cache.ttl_cache(workload.Uniform(100), 1000, 3.0, reset=reset).hit_ratio


def test_flags_may_be_numbers():
    hits_per_miss = 10 * 3.0
    for reset in (False, 0, 0.0, None, np.False_, np.float64(0), np.int8(0)):
        assert hit_ratio(reset) == pytest.approx(hits_per_miss / (hits_per_miss + 1))
    for reset in (True, 1, 1.0, np.True_):
        assert hit_ratio(reset) == pytest.approx(1)


@pytest.mark.parametrize(("value", "flag"), [("no", False), ("False", False), ("yes", True), (0.5, True)])
def test_another_flag_says_how_it_is_read(value, flag):
    with pytest.warns(UserWarning, match=f"reset is .*, which is read as {flag}") as caught:
        assert hit_ratio(value) == hit_ratio(flag)
    assert [warning.filename for warning in caught] == [__file__]


@pytest.mark.parametrize("missing", [np.nan, pd.NA, np.float32("nan")])
def test_a_missing_flag_is_refused(missing):
    with pytest.raises(InputTypeError, match="pre_vote must be True or False"):
        RaftElection(3, pre_vote=missing)


# ---------------------------------------------------------------- options


@pytest.mark.parametrize("scheme", [placement.FlipHash, placement.PowerHash, placement.BinomialHash])
def test_numbered_buckets_do_not_swallow_options(scheme):
    assert scheme(4, weights=None) == scheme(4, weights=[1, 1, 1, 1]) == scheme(4)
    with pytest.raises(InputError, match="does not support different node weights"):
        scheme(4, weights=[1, 1, 1, 5])
    with pytest.warns(UserWarning, match="has no option 'vnodes'"):
        assert scheme(4, vnodes=64).lookup("a") == scheme(4).lookup("a")


def test_a_subclass_keeps_its_own_fields():
    class Salted(placement.FlipHash):
        pass

    assert Salted(4, salt=7).salt == 7


def test_a_wrong_option_of_a_policy_is_bad_input():
    with pytest.raises(InputError, match="has no option 'sizes'") as caught:
        cache.simulate([1, 2, 1], "lru", 200, sizes=[1, 1, 1])
    assert type(caught.value) is InputError


def test_only_models_with_weights_ask_for_them():
    nodes = pd.DataFrame({"node": list("abc"), "zone": list("xyz"), "down": [0.01, 0.02, 0.03]})
    availability.unavailability(availability.replica_quorums(nodes, 3, 2, 2), nodes, availability.Failures(0.01))
    with pytest.warns(UserWarning, match="equal weights"):
        placement.HashRing(nodes)


# ---------------------------------------------------------------- numbers


def test_a_count_may_be_a_whole_float():
    law = latency.Exponential(0.001)
    assert replication.QuorumSizes(3.0, law).title == replication.QuorumSizes(3, law).title
    ring = placement.HashRing(np.ceil(11.5))
    assert ring == placement.HashRing(12)
    assert placement.balance(ring, replicas=3.0).to_frame().equals(placement.balance(ring, replicas=3).to_frame())
    assert availability.spread_unavailability(2.0, 3.0, p_node=0.1) == pytest.approx(3 * 0.1**2 - 2 * 0.1**3)


@pytest.mark.parametrize("count", [4.5, True])
def test_a_count_is_no_fraction_and_no_flag(count):
    for call in (placement.HashRing, lambda n: placement.balance(placement.HashRing(6), replicas=n), seeds_of):
        with pytest.raises((InputError, InputTypeError)):
            call(count)


def test_a_narrow_integer_does_not_overflow():
    narrow, plain = (quorum.QuorumWays([15000, 15000, 7500], 0.7, rate=rate) for rate in (np.int16(10000), 10000))
    assert narrow.to_frame().equals(plain.to_frame())


def test_numbers_print_as_they_were_given():
    assert repr(resilience.Delivery(0, 0, 3)) == "Delivery(request_lost=0, response_lost=0, retries=3)"
    for kind in (np.int32, np.int64):  # a stored sweep identifies a model by the types of its fields too
        assert type(resilience.Delivery(0, 0, kind(3)).retries) is kind


def test_a_generator_is_read_once():
    failures = availability.Failures(node=1e-3, zone=1e-4)
    generated, listed = (availability.replica_counts(1e-6, failures, counts) for counts in (iter([3, 5]), [3, 5]))
    assert generated.table.equals(listed.table)


def test_columns_and_numbers_of_numpy_are_taken():
    zones = S(["a", "b", "a"])
    for names in (zones.unique(), zones.drop_duplicates(), np.array(["a", "b"]), pd.Index(["a", "b"])):
        assert Topology.grid(6, zones=names) == Topology.grid(6, zones=["a", "b"])
    assert seeds_of(np.int64(3)) == seeds_of(3.0) == [0, 1, 2]
    station = capacity.Station(latency.Exponential(0.01))
    tables = [capacity.simulate(50, station, duration=5, seeds=seeds).to_frame() for seeds in (np.int64(2), 2)]
    assert tables[0].equals(tables[1])


@pytest.mark.parametrize("times", [0, 0.4])
def test_two_objects_do_not_shrink(times):
    assert workload.Empirical([5, 3]).grown(times).counts.tolist() == [5, 3]


@pytest.mark.parametrize("value", [np.nan, -1.0])
def test_missing_and_negative_values_are_refused(value):
    law = latency.Exponential(0.001)
    run = replication.Replication(3, 1, 1, write=law).simulate(100)
    for call in (
        lambda: capacity.LagScaler().desired(3, value),
        lambda: resilience.critical_load(resilience.Policy(), value),
        lambda: run.staleness(value),
    ):
        with pytest.raises(InputError):
            call()


def test_one_weight_is_no_list():
    with pytest.raises(InputError, match="one weight per node"):
        placement.HashRing(3, weights=2)


def test_the_unit_of_a_curve_is_checked():
    with pytest.raises(InputError, match="by must be 'objects' or 'bytes'"):
        cache.miss_ratio_curve([1, 2, 1], by="size")


def test_the_times_of_a_load_may_be_durations():
    hour = pd.Timedelta(hours=1)
    day = workload.DiurnalLoad(100, 1.5, period=24 * hour, peak_at=14 * hour)
    assert day.requests(hour, 25 * hour) == pytest.approx(100 * 86_400)
    assert workload.SpikeLoad(100, hour, hour, 3) == workload.SpikeLoad(100, 3600, 3600, 3)
