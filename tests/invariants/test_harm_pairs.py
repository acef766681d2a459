"""Seeded samples of the pairs and triples of `harm_pairs.py`, and the pairs that must be among them."""

import random
from itertools import islice

import pytest
from harm_pairs import JUDGES, outcomes, passes_check
from harms import CURES, facts, harms, plain_keys, regressions

from scalemodel.stores import all_stores

STORES = sorted(all_stores(), key=lambda store: store != "kafka")


def assert_harms_stay(combinations, count):
    results = dict(islice(combinations, count))
    assert len(results) == count
    assert [names for names, passes in results.items() if passes] == []


@pytest.mark.slow
@pytest.mark.weekly(unless=["mongodb", "kafka", "rds"])
@pytest.mark.parametrize("store", STORES)
def test_a_harm_stays_beside_a_fact(store, tmp_path):
    assert_harms_stay(outcomes(store, "cluster", tmp_path), 20)


@pytest.mark.slow
@pytest.mark.weekly(unless=["cassandra-system", "postgresql-base", "redis-base"])
@pytest.mark.parametrize("judge", ["system", "base"])
@pytest.mark.parametrize("store", ["cassandra", "postgresql", "redis", "elasticsearch"])
def test_a_harm_stays_in_a_system_and_in_a_review(store, judge, tmp_path):
    assert_harms_stay(outcomes(store, judge, tmp_path), 15)


@pytest.mark.weekly
@pytest.mark.parametrize(("judge", "count"), [("cluster", 40), ("system", 10), ("base", 10)])
@pytest.mark.parametrize("store", STORES)
def test_a_harm_stays_beside_two_facts(store, judge, count, tmp_path):
    assert_harms_stay(outcomes(store, judge, tmp_path, fact_count=2, seed=1), count)


@pytest.mark.slow(after=9)
@pytest.mark.parametrize(
    ("store", "harm", "fact", "judge"),
    [
        ("kafka", "no spread", "partitions", "cluster"),
        ("elasticsearch", "no spread", "partitions", "cluster"),
        ("cockroachdb", "no spread", "partitions", "cluster"),
        ("cassandra", "no spread", "a listing", "cluster"),
        ("cassandra", "slow disk", "observed IOPS", "cluster"),
        ("cassandra", "a weak table", "a table", "cluster"),
        ("cassandra", "a table that writes to all", "only reads", "cluster"),
        ("dynamodb", "a table over the write quota", "growth", "cluster"),
        ("kafka", "reads on followers", "a second region", "cluster"),
        ("etcd", "reads on followers", "an idle region", "cluster"),
        ("rds", "reads on followers", "a second region", "cluster"),
        ("etcd", "a table that writes to all", "only reads", "system"),
        ("memcached", "hot key", "any replica", "cluster"),
        ("spanner", "errors", "a listing", "cluster"),
        ("postgresql", "few IOPS", "observed CPU", "base"),
        ("kafka", "no spread", "partitions", "system"),
        ("postgresql", "remote clients time out", "a table", "system"),
        ("cassandra", "unreplicated writes", "a weak table", "base"),
        ("kafka", "no spread", "partitions", "base"),
    ],
)
def test_a_known_pair_fails(store, harm, fact, judge, tmp_path):
    plain = plain_keys(store, random.Random(0))
    keys, context = (harms(plain) | regressions())[harm]
    base = plain | context | facts(plain, tmp_path)[fact]
    passes = passes_check if judge == "base" else JUDGES[judge]
    assert passes(base, base, tmp_path)
    assert not passes(base | keys, base, tmp_path)


def test_the_cures_name_existing_harms_and_facts(tmp_path):
    plain = plain_keys("cassandra", random.Random(0))
    for cure in CURES:
        assert set(cure.harms) <= set(harms(plain) | regressions())
        assert set(cure.facts) <= set(facts(plain, tmp_path))
