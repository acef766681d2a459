"""The schemes that are named after a program, against its recorded answers, and what follows from a remainder."""

import json
import pickle
from functools import cache

import mmh3
import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
import xxhash
from paths import GOLDEN
from schemes import PROGRAMS

from scalemodel.errors import InputError
from scalemodel.hashing import hash_keys, prepare
from scalemodel.placement import (
    balance,
    balance_over_seeds,
    balance_report,
    build,
    compare,
    movement,
    restore,
    shard_loads,
)
from scalemodel.workload import Empirical, Zipf

RECORDS = GOLDEN / "partitioners"
KEYS = json.loads((RECORDS / "keys.json").read_text(encoding="utf-8"))
KEYS["longs"] = [key.to_bytes(8, signed=True) for key in KEYS["integers"]]
TEXTS = KEYS["texts"]
TENANTS = [f"tenant-{number}" for number in range(1, 25)]
RING = {"consistent": True}


@cache
def cases(program):
    rows = [json.loads(line) for line in (RECORDS / f"{program}.jsonl").read_text(encoding="utf-8").splitlines()]
    return [row | {"answers": list(map(int, row["answers"].split()))} for row in rows]


def recorded(program, count, **options):
    """Return the first case with text keys, this number of nodes and these options."""
    return next(
        case
        for case in cases(program)
        if case["keys"] == "texts" and len(built(program, case).nodes) == count
        if options.items() <= case["options"].items()
    )


def built(program, case):
    return build(program, case["nodes"], **case["options"])


# --- the real programs ------------------------------------------------------------------------------------------------


def test_the_keys_include_long_and_non_ascii_ones():
    assert len(set(TEXTS)) >= 1000
    assert max(map(len, TEXTS)) >= 1000
    assert {len(letter.encode()) for letter in "".join(TEXTS)} == {1, 2, 3, 4}


@pytest.mark.parametrize("program", PROGRAMS)
def test_every_key_goes_where_the_program_put_it(program):
    sizes = set()
    for case in cases(program):
        placement = built(program, case)
        sizes.add(len(placement.nodes))
        assert placement.lookup(KEYS[case["keys"]]).tolist() == case["answers"], (placement.description, case["keys"])
    assert len(sizes) >= 4


@pytest.mark.parametrize("program", ["kafka", "librdkafka", "sarama", "elasticsearch", "spark", "postgresql"])
def test_partitions_are_added_and_removed_as_in_the_program(program):
    names = [f"n{number}" for number in range(12, 16)]
    grown = build(program, 12).add(names)
    assert grown.lookup(TEXTS).tolist() == recorded(program, 16)["answers"]
    assert grown.remove(names[::-1]).lookup(TEXTS).tolist() == recorded(program, 12)["answers"]
    with pytest.raises(InputError, match="only its last node"):
        grown.remove("n3")


@pytest.mark.parametrize(
    ("program", "options"), [("nginx", {}), ("nginx", RING), ("haproxy", {}), ("haproxy", RING), ("twemproxy", {})]
)
def test_servers_are_added_and_removed_as_in_the_program(program, options):
    before = built(program, recorded(program, 12, **options))
    grown = recorded(program, 13, **options)
    assert before.add(grown["nodes"][-1]).lookup(TEXTS).tolist() == grown["answers"]
    assert before.remove(before.nodes[4]).lookup(TEXTS).tolist() == recorded(program, 11, **options)["answers"]


@pytest.mark.parametrize(
    ("program", "options"), [(name, {}) for name in PROGRAMS] + [("nginx", RING), ("haproxy", RING)]
)
def test_the_movement_is_that_of_the_recorded_keys(program, options):
    sizes = (12, 13) if program in ("nginx", "haproxy", "twemproxy") else (12, 16)
    before, after = (recorded(program, size, **options) for size in sizes)
    change = movement(built(program, before), built(program, after))
    assert change.standard_error == 0
    assert change.moved == pytest.approx(np.mean(np.not_equal(before["answers"], after["answers"])), abs=0.05)


def test_an_index_keeps_its_routing_shards_in_a_split_and_a_shrink():
    index = build("elasticsearch", 12, routing_shards=768)
    split = index.add([f"n{number}" for number in range(12, 24)])
    shrunk = index.remove(index.nodes[:3:-1])
    for resized in (split, shrunk):
        case = recorded("elasticsearch", len(resized.nodes), routing_shards=768)
        assert resized.lookup(TEXTS).tolist() == case["answers"]
    assert index.add("n12") == build("elasticsearch", 13)
    assert build("elasticsearch", 12, routing_shards=12).add("n12").routing_shards == 13


def test_any_text_is_hashed_as_utf16_and_stray_bytes_are_replaced():
    keys = ["", "\0", "a\0b", "\x7f\x80", "\u07ff\u0800", "\uffff\U00010000", "a\U0010ffff"]
    keys = [key.encode() for key in keys] + [b"\xff", b"a\x80b", b"\xc3(", b"ab\xc3"]
    expected = [mmh3.hash(key.decode(errors="replace").encode("utf-16-le"), signed=False) for key in keys]
    assert hash_keys(keys, "murmur3_utf16").tolist() == expected


def test_modulo_is_the_remainder_of_xxh64():
    placement = build("modulo", 12, seed=5)
    assert placement.lookup(TEXTS).tolist() == [xxhash.xxh64_intdigest(key.encode(), 5) % 12 for key in TEXTS]
    assert placement.lookup(42) == xxhash.xxh64_intdigest((42).to_bytes(8, "little"), 5) % 12


# --- integers ---------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("scheme", "options"),
    [("ketama", {}), ("ketama", {"mode": "default"}), ("kafka", {}), ("twemproxy", {}), ("redis", {})],
)
@pytest.mark.parametrize(
    "keys",
    [
        range(-20, 20),
        [-1, 2**64 - 1],
        [2**63, 2**64 - 1, 7],
        np.arange(-20, 20, dtype=">i4"),
        pd.Series([2**64 - 1, 2**63, 1], dtype="UInt64"),
        pd.Series([5, 7, 5], dtype="category"),
    ],
    ids=["range", "both signs", "unsigned", "big-endian", "nullable", "categories"],
)
def test_integers_go_where_their_text_goes(scheme, options, keys):
    placement = build(scheme, 31, **options)
    expected = placement.lookup([str(key) for key in keys]).tolist()
    assert placement.lookup(keys).tolist() == expected
    assert [placement.lookup(key) for key in keys] == expected


def test_prepared_and_arrow_integers_keep_their_signs():
    placement = build("ketama", 31)
    for keys in (np.arange(-20, 0), np.arange(2**63, 2**63 + 20, dtype=np.uint64)):
        for form in (prepare, pa.array):
            assert np.array_equal(placement.lookup(form(keys)), placement.lookup(keys.astype(str)))


# --- balance and movement ---------------------------------------------------------------------------------------------


@pytest.mark.parametrize("scheme", ["modulo", "kafka", "haproxy"])
@pytest.mark.parametrize(("count", "kept"), [(13, 1 / 13), (16, 1 / 4), (24, 1 / 2), (8, 1 / 3), (12, 1)])
def test_a_key_stays_if_both_remainders_are_equal(scheme, count, kept):
    assert movement(build(scheme, 12), build(scheme, count)).moved == pytest.approx(1 - kept)


@pytest.mark.slow
def test_the_movement_between_two_clients_is_sampled():
    change = movement(build("kafka", 12), build("librdkafka", 12))
    assert change.moved == pytest.approx(11 / 12, abs=5 * change.standard_error)


def test_the_shares_follow_the_weights_as_far_as_the_hash_allows():
    assert build("haproxy", 3, weights=[10, 20, 50]).ownership() == pytest.approx([1 / 8, 2 / 8, 5 / 8])
    assert build("nginx", 3).ownership() * 2**15 == pytest.approx([10923, 10923, 10922])
    lopsided = build("nginx", 2, weights=[2**15, 1])
    assert lopsided.ownership().tolist() == [1, 0]
    with pytest.raises(InputError, match="2 domains that get keys"):
        lopsided.replicas(["a"], 2)


@pytest.mark.parametrize(("scheme", "fullest"), [("kafka", 5), ("librdkafka", 4), ("sarama", 3)])
def test_the_fullest_partition_of_a_few_tenants(scheme, fullest):
    topic = build(scheme, 12)
    assert balance(topic, TENANTS).peak_to_mean == pytest.approx(fullest / 2)
    assert shard_loads(topic, TENANTS).share * 24 == pytest.approx(np.bincount(topic.lookup(TENANTS), minlength=12))


@pytest.mark.parametrize(
    ("scheme", "nodes", "options"),
    [
        ("kafka", 12, {}),
        ("redis", 12, {}),
        ("redis", 2, {"ranges": [[(0, 99)], [(100, 16383)]]}),
        ("nginx", 12, {}),
        ("haproxy", 12, RING),
        ("nginx", list("abc"), RING),
        ("twemproxy", list("abc"), {}),
    ],
)
def test_a_determined_placement_has_no_range_over_seeds(scheme, nodes, options):
    placement = build(scheme, nodes, **options)
    peak = balance(placement, TENANTS).peak_to_mean
    over_seeds = balance_over_seeds(placement, TENANTS, seeds=3)
    report = balance_report(placement, Empirical.from_trace(TENANTS))
    assert over_seeds.peak_to_mean == pytest.approx([peak] * 3)
    assert report.to_dict()["balance"][-1]["peak_to_mean"] == pytest.approx(peak)
    assert report.to_dict()["seeds"] == 1
    for word in ("random", "seed", "interval", "median", "p95"):
        assert word not in f"{over_seeds} {report}"


@pytest.mark.parametrize("scheme", ["kafka", "redis", "haproxy"])
def test_unknown_keys_give_the_range_of_any_good_hash(scheme):
    popularity = Zipf(300, 1.0)
    placement = build(scheme, 8)
    peaks, expected = (balance_over_seeds(p, popularity, seeds=100) for p in (placement, build("modulo", 8)))
    assert "interval" in peaks.title
    assert peaks.peak_to_mean[0] == pytest.approx(balance(placement, popularity).peak_to_mean)
    quartiles = np.percentile([peaks.peak_to_mean, expected.peak_to_mean], [25, 75], axis=1)
    assert quartiles[:, 0] == pytest.approx(quartiles[:, 1], rel=0.1)


@pytest.mark.parametrize(("scheme", "options"), [("nginx", RING), ("twemproxy", {}), ("modulo", {})])
def test_unknown_names_or_a_free_seed_give_a_range(scheme, options):
    assert np.ptp(balance_over_seeds(build(scheme, 12, **options), TEXTS, seeds=5).peak_to_mean) > 0


@pytest.mark.slow
def test_the_features_in_a_comparison():
    rings = {f"{name} ring": build(name, 10, **RING) for name in ("nginx", "haproxy")}
    table = compare({name: build(name, 10) for name in ("kafka", "nginx")} | rings).to_frame()
    assert table["weights"].tolist() == table["any_node_may_leave"].tolist() == [False, True, True, True]
    assert table["own_replicas"].tolist() == [False, False, True, True]
    assert table["monotone"].tolist() == [False, False, True, False]  # HAProxy renumbers its servers


# --- saving, and bad input --------------------------------------------------------------------------------------------


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_placement_survives_saving_and_pickling(program):
    case = cases(program)[-1]
    placement = built(program, case)
    for copy in (restore(json.loads(json.dumps(placement.state()))), pickle.loads(pickle.dumps(placement))):
        assert copy == placement
        assert copy.lookup(KEYS[case["keys"]]).tolist() == case["answers"]


@pytest.mark.parametrize(
    ("scheme", "nodes", "options", "message"),
    [
        ("kafka", pd.Series({"a": 1, "b": 2}), {}, "does not support different node weights"),
        ("kafka", 3, {"seed": 1}, "no option 'seed'; valid options: none"),
        ("elasticsearch", 12, {"routing_shards": 1024}, "multiple of the 12 shards"),
        ("nginx", 2, {"weights": [0.5, 1]}, r"whole weights .*got 0\.5"),
        ("nginx", 2, {"weights": [10**7, 1], **RING}, "the limit is"),
        ("haproxy", 2, {"weights": [257, 1]}, "from 1 to 256"),
        ("twemproxy", 2, {"weights": [1.5, 1]}, "whole weights"),
    ],
)
def test_what_the_program_cannot_do_is_refused(scheme, nodes, options, message):
    with pytest.raises(InputError, match=message):
        build(scheme, nodes, **options)


def test_a_scheme_without_a_seed_refuses_another():
    with pytest.raises(InputError, match="has no seed"):
        build("haproxy", 3).with_seed(1)
