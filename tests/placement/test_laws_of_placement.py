"""The five laws of tests/README.md, over the placement schemes, their analyses and the topology."""

import json
from functools import partial
from inspect import signature
from itertools import pairwise, product
from uuid import UUID

import numpy as np
import pandas as pd
import pytest
from reference import tablets as exact_tablets
from support.laws import (
    Refused,
    assert_arguments_count,
    assert_displays,
    assert_same,
    assert_units_agree,
    names_without_law,
    round_draws,
    seeds,
)
from trip_matrices import trips_of

import scalemodel.placement as pl
from scalemodel.errors import InputError, InputTypeError
from scalemodel.hashing import ALGORITHMS, hash_keys, key_bytes, prepare
from scalemodel.placement import BoundedLoad, Crush, HashRing, Limits, TabletPlacement, Tablets, Topology
from scalemodel.placement.rebalancing import one_fewer, one_more
from scalemodel.topology import RoundTrips
from scalemodel.workload import Empirical, Uniform, Zipf

KEYS = [f"user:{number}" for number in range(1000)]
NAMES = list("abcdef")
WEIGHTS = dict(zip(NAMES, (1, 1, 2, 2, 3, 5), strict=True))
SIX = Topology(NAMES, places={"zone": list("xxyyzz")})
RING = HashRing(SIX, 10)
POPULARITY = Zipf(100, 1)
TABLETS = Tablets(KEYS, reads=range(1000), writes=1, bytes=range(1000, 0, -1)).even(20)

WEIGHTED = {"weights": WEIGHTS}
SCHEMES = {  # how to build each, and other values of its arguments
    "ring": (HashRing, WEIGHTED | {"vnodes": 10, "hash": "murmur2"}),
    "ketama": (pl.Ketama, WEIGHTED | {"mode": "md5"}),
    "rendezvous": (pl.Rendezvous, WEIGHTED | {"variant": "murmur3"}),
    "multiprobe": (pl.MultiProbe, {"probes": 2, "variant": "independent"}),
    # Exception: as in Cassandra, only the allocator reads replication_factor and spread.
    "cassandra": (pl.CassandraRing, WEIGHTED | {"num_tokens": 2, "tokens": [[token] for token in range(6)]}),
    "bounded": (
        partial(BoundedLoad, partitions=100),
        WEIGHTED | {"load_factor": 1.01, "partitions": 50, "vnodes": 2, "variant": "buraksezer"},
    ),
    "maglev": (partial(pl.Maglev, table_size=101), WEIGHTED | {"table_size": 211, "scheme": "siphash"}),
    "jump": (pl.JumpHash, {}),  # Exception: the variant of Guava differs only for rare keys.
    "jumpback": (pl.JumpBackHash, {"variant": "xorshift_l7r9"}),
    "flip": (pl.FlipHash, {}),
    "binomial": (pl.BinomialHash, {}),
    "power": (pl.PowerHash, {}),
    "anchor": (pl.AnchorHash, {"capacity": 7}),
    "dx": (pl.DxHash, {"capacity": 8}),
    "memento": (pl.MementoHash, {"buckets": [5, 4, 3, 2, 1, 0]}),
    "table": (partial(pl.PartitionTable, partitions=30, replicas=1), WEIGHTED | {"partitions": 20, "replicas": 2}),
    "crush": (
        partial(Crush, pg_num=100),
        WEIGHTED | {"pg_num": None, "levels": [], "ids": [("node", "a", 9)], "reweights": [("a", 0.5)]},
    ),
    "redis": (pl.RedisSlots, WEIGHTED),
    "copysets": (partial(pl.Copysets, replicas=1), {"backup": Refused("x", "tiered")}),
    "modulo": (pl.ModuloHash, {}),
    "kafka": (pl.KafkaPartitioner, {}),
    "librdkafka": (pl.LibrdkafkaPartitioner, {}),
    "sarama": (pl.SaramaPartitioner, {}),
    "elasticsearch": (pl.ElasticsearchRouting, {"routing_shards": 6}),
    "spark": (pl.SparkPartitioner, {}),
    "postgresql": (pl.PostgreSQLPartitioner, {}),
    "nginx": (pl.NginxHash, WEIGHTED | {"consistent": True, "seed": Refused(1, "only for its ring")}),
    "nginx's ring": (partial(pl.NginxHash, consistent=True), WEIGHTED),
    "haproxy": (pl.HAProxyHash, WEIGHTED | {"consistent": True}),
    "HAProxy's ring": (partial(pl.HAProxyHash, consistent=True), WEIGHTED),
    "twemproxy": (pl.Twemproxy, WEIGHTED),
    "tablets": (
        partial(TabletPlacement, tablets=TABLETS),
        WEIGHTED | {"replicas": 2, "by": "bytes", "seed": Refused(1, "seed of the tablets")},
    ),
}
for_every_scheme = pytest.mark.parametrize("scheme", [row[0] for row in SCHEMES.values()], ids=list(SCHEMES))


def shown(result):
    assert_displays(result)
    return result


def owners(placement):
    return np.array(placement.nodes)[placement.lookup(KEYS)].tolist()


def assert_all_agree(call, seed, rel=1e-9):
    expected, *others = call(round_draws(seed)(2, 10))
    for figures in others:
        assert_same(figures, expected, rel, margin=1e-12)


def test_every_model_has_a_law():
    """The laws read a result through the call that returns it."""
    results = ["Balance", "BalanceOverSeeds", "BalanceReport", "BoundedAssignment", "Comparison", "DiskUse"]
    results += ["FanOut", "HotKeyRelief", "HotTablets", "JoinCost", "Movement", "Neighbours"]
    results += ["RebalanceTime", "ShardLoads"]
    abstract = ["Placement"]
    assert names_without_law(pl, __file__) == sorted(results + abstract)
    for name in pl.SCHEMES:
        assert set(SCHEMES[name][1]) <= {*pl.scheme_options(name), "scheme"}


# --- units ------------------------------------------------------------------------------------------------------------


def round_trips(draw, time, unit):
    near = time(draw())
    far = time(10 * draw())
    tables = [
        RoundTrips({("x", "y"): far}, near),
        trips_of(["x", "y"], [[near, far], [far, near]]),
        RoundTrips.from_frame(pd.DataFrame({"src": ["x"], "dst": ["y"], "rtt_ms": [5]}), unit=time(1), within=near),
    ]
    states = [json.dumps(Topology.grid(4, zones=["x", "y"], round_trips=table).state()) for table in tables]
    return [Topology.from_state(json.loads(state)).round_trip_matrix() / unit for state in states]


def outages(draw, time, unit):
    return pl.outage_rate(draw(), 0.001 / unit, time(draw()), draw()) * unit


@seeds()
@pytest.mark.parametrize("call", [round_trips, outages])
def test_units_of_time(call, seed):
    assert_units_agree(call, seed)


def balanced_tablets(n, unit):
    tablets = Tablets(range(6 * n + 1), writes=unit, order="key").even(6 * n + 1)
    before = TabletPlacement(3, tablets)
    return [before.movement(after, "tablets").moved for after in (before.rebalanced(), before.add("x"))]


def fullest_disk(n, unit):
    use = shown(pl.disk_use(HashRing(NAMES, n), 3 * unit, unit))
    return [NAMES.index(use.worst_failure), use.fullest_after, use.gain]


SIZED_CALLS = {
    "split": lambda n, unit: [
        Tablets(KEYS[: 32 * n], writes=unit).split(Limits(writes=n * unit), at).starts for at in ("half", "all")
    ],
    "over": lambda n, unit: np.sort(
        shown(Tablets(range(60), writes=np.tile([1, 2, 3], 20) * n * unit).over(Limits(writes=n * unit))).to_frame()[
            "pieces"
        ]
    ),
    "TabletPlacement": balanced_tablets,
    "disk_use": fullest_disk,
    "rebalance_time": lambda n, unit: (
        shown(pl.rebalance_time(pl.movement(RING, RING.remove("a")), n * unit, unit)).longest
    ),
}


@seeds()
@pytest.mark.parametrize("name", SIZED_CALLS)
def test_units_of_size_and_load(name, seed):
    assert_all_agree(lambda n: [SIZED_CALLS[name](n, unit) for unit in (1024, 1, 0.1, 0.001, 1e9)], seed)


# --- order and form ---------------------------------------------------------------------------------------------------


# Exception: the other schemes number their nodes, or let them take turns, as their originals do.
@pytest.mark.parametrize(
    "name", ["ring", "ketama", "rendezvous", "multiprobe", "cassandra", "bounded", "nginx's ring", "twemproxy"]
)
def test_the_order_of_nodes(name):
    scheme, _ = SCHEMES[name]
    assert owners(scheme(NAMES)) == owners(scheme(NAMES[::-1]))


@for_every_scheme
def test_the_form_of_nodes_and_keys(scheme):
    placement = scheme(NAMES)
    addresses = {name: f"{name}.example" for name in NAMES}
    for nodes in (pd.Series(NAMES), dict.fromkeys(NAMES), dict.fromkeys(NAMES, 6379), addresses):
        assert owners(scheme(nodes)) == owners(placement)
    assert owners(scheme(SIX.to_frame())) == owners(scheme(SIX))
    assert owners(pl.restore(json.loads(json.dumps(placement.state())))) == owners(placement)
    for keys in (np.array(KEYS), pd.Series(KEYS), [key.encode() for key in KEYS]):
        assert_same(placement.lookup(keys[::-1])[::-1], placement.lookup(KEYS))


@for_every_scheme
def test_a_mapping_of_nodes_warns_of_its_values_and_keeps_its_lookups(scheme):
    for nodes in (WEIGHTS, {name: [f"{name}1"] for name in NAMES}, {name: {"weight": WEIGHTS[name]} for name in NAMES}):
        with pytest.warns(UserWarning, match="weights=") as warnings:
            assert owners(scheme(nodes)) == owners(scheme(NAMES))
        assert len(warnings) == 1


@pytest.mark.parametrize("name", [name for name, row in SCHEMES.items() if "weights" in row[1]])
def test_the_form_of_weights(name):
    scheme, _ = SCHEMES[name]
    expected = owners(scheme(NAMES, weights=list(WEIGHTS.values())))
    assert owners(scheme(WEIGHTS, weights=WEIGHTS)) == expected
    assert owners(scheme(NAMES, weights=pd.Series(WEIGHTS)[::-1])) == expected
    assert owners(scheme(pd.Series(WEIGHTS))) == expected


@for_every_scheme
def test_a_single_key_is_a_list_of_one(scheme):
    placement = scheme(NAMES)
    for key in ("user:42", b"user:1", "", np.str_("x"), 42, np.int64(7)):
        assert type(placement.lookup(key)) is int
        assert placement.lookup(key) == placement.lookup([key])[0]
    hashes = hash_keys(KEYS[:5])
    assert [placement.lookup(key, hashed=True) for key in hashes] == placement.lookup(hashes, hashed=True).tolist()
    for keys in (UUID(int=1), [UUID(int=1)], pd.Series([UUID(int=1)])):
        with pytest.raises(InputTypeError, match=r"str\(key\) or key.bytes"):
            placement.lookup(keys)


@for_every_scheme
def test_a_list_of_nodes_is_one_call_for_each(scheme):
    placement = scheme(SIX)
    assert placement.add(["h", "g"], zone="x").state() == placement.add("h", zone="x").add("g", zone="x").state()
    assert placement.remove(pd.Series(["f", "e"])).state() == placement.remove("f").remove("e").state()
    assert placement.add([]) == placement.remove([]) == placement


def test_the_nodes_of_a_list_share_their_weight_and_domains():
    assert repr(RING.add(np.array(["g", "h"]), 2, zone="x")) == repr(RING.add("g", 2, zone="x").add("h", 2, zone="x"))
    with pytest.raises(InputTypeError, match="zone must be one value"):
        RING.add(["g", "h"], zone=["x", "y"])


@pytest.mark.parametrize("change", [RING.add, RING.remove])
def test_a_frame_is_no_list_of_nodes(change):
    with pytest.raises(InputTypeError, match="column of names"):
        change(pd.DataFrame({"node": ["g", "h"]}))


def test_other_mappings_are_not_read_as_lists():
    with pytest.warns(UserWarning, match="only the keys of zones"):
        assert Topology.grid(6, zones={"x": 2, "y": 4}) == Topology.grid(6, zones=["x", "y"])
    with pytest.raises(InputError, match="node 'b' has no zone"):
        Topology(["a", "b"], places={"zone": {"a": "x", "B": "x"}})
    for counts in (WEIGHTS, pd.Series(KEYS).value_counts()):
        with pytest.warns(UserWarning, match="reads="):
            Tablets(counts, order="key")


def forms(mapping):
    return [mapping, dict(reversed(mapping.items())), pd.Series(mapping)[::-1]]


FORMS = {
    "join_cost": lambda n: [
        np.sort(shown(pl.join_cost(n, *sizes)).to_frame().iloc[:, 1:], axis=0) for sizes in [(1e9, 1e12), (1e12, 1e9)]
    ],
    "arrays of sizes": lambda n: [
        pl.expected_peak_to_mean([[n]], pd.Series([1, 16]))[0],
        [pl.expected_peak_to_mean(n, vnodes) for vnodes in (1, 16)],
    ],
    "unused nodes": lambda n: [pl.transaction_fan_out(shares, n).law for shares in ([0.2, 0.8], [0.8, 0, 0.2])],
    "reweights": lambda n: [
        Crush(SIX, reweights=shares).lookup(KEYS) for shares in ([("a", 1 / n), ("b", 0)], *forms({"a": 1 / n, "b": 0}))
    ],
    "loads of keys": lambda n: [Tablets(NAMES, reads).reads for reads in (list(WEIGHTS.values()), *forms(WEIGHTS))],
    "loads of numbered keys": lambda n: [
        Tablets([1, 0], reads).reads
        for reads in ([n, 1], pd.Series([n, 1]), pd.Series([1, n], pd.Index([0, 1], name="key")))
    ],
    "bandwidths": lambda n: [
        pl.rebalance_time(pl.movement(RING, RING.remove("a")), n, rates).seconds for rates in forms(WEIGHTS)
    ],
    "dead nodes": lambda n: [
        pl.rebalance_time(pl.movement(RING, RING.remove("a")), n, 1, dead=dead).sent
        for dead in (["a"], pd.Series(["a"]))
    ],
    "capacities": lambda n: [pl.balance(RING, capacity=weights).relative for weights in forms(WEIGHTS)],
    "counts": lambda n: [
        pl.balance(RING, requests).share for requests in (["x"] * n + ["y"], *forms({"x": n, "y": 1}))
    ],
    "round trips": lambda n: [
        RoundTrips.from_frame(pd.DataFrame({"src": ["x"], "dst": ["y"], "rtt_ms": [time]})).between("y", "x")
        for time in (n, pd.Timedelta(milliseconds=n))
    ],
    "hash_keys": lambda n: [
        [key_bytes(keys)[0], *(hash_keys(keys, name) % 1000 for name in ALGORITHMS)]
        for keys in (range(n), pd.Series(range(n)), prepare(range(n)))
    ],
}


@seeds(default=1)
@pytest.mark.parametrize("name", FORMS)
def test_order_and_form(name, seed):
    assert_all_agree(FORMS[name], seed)


def test_a_join_moves_the_smaller_table():
    assert "at least 858 MiB (shuffling the left table)" in pl.join_cost(10, 1e9, 1e12).title


# --- two routes -------------------------------------------------------------------------------------------------------


@seeds(default=1)
@for_every_scheme
def test_ownership_is_the_share_of_looked_up_keys(scheme, seed):
    placement = scheme(round_draws(seed)(2, 10))
    # Exception: twemproxy's hash hardly spreads keys that differ only at their end, as its recorded answers show.
    keys = [key[::-1] for key in KEYS] if scheme is pl.Twemproxy else KEYS
    shares = np.bincount(placement.lookup(keys), minlength=len(placement.nodes)) / len(KEYS)
    assert shares == pytest.approx(placement.ownership(), abs=4 * np.sqrt(shares.max() / len(KEYS)))
    assert_same(placement.replicas(KEYS, 1), placement.lookup(KEYS))


@seeds(default=6, weekly=40)
@pytest.mark.parametrize("unit", [1, 0.1])
def test_tablets_split_as_with_exact_fractions(unit, seed):
    draw = round_draws(seed)
    loads = [(draw(1, 3), draw(1, 3) - 1) for _ in range(100)]
    bounds = (draw(3, 30), draw(3, 10))
    limits = Limits(reads=bounds[0] * unit, writes=bounds[1] * unit)
    tablets = Tablets(range(100), *np.transpose(loads) * unit, order="key")
    assert list(pairwise(tablets.split(limits).starts)) == exact_tablets.halve(loads, 0, 100, bounds)
    assert not len(tablets.split(limits).over(limits))


def shards_of_a_pool(n):
    """Ceph folds a hash onto the lower half of the groups if its own group does not exist."""
    groups = hash_keys(range(100)).astype(np.int64) % 32
    groups[groups >= 20 + n] -= 16
    loads = shown(pl.shard_loads(Crush(SIX, pg_num=20 + n), POPULARITY))
    return [loads.share, np.bincount(groups, POPULARITY.pmf(np.arange(100)), 20 + n)]


def rule_of_a_map(n):
    crush = Crush(SIX, [0.1, 0.2, 0.3, 0.5, 1, n / 10], reweights=[("a", 0), ("e", 0.5)])
    inputs = np.arange(300, dtype=np.uint64)
    rule = pl.CrushMap.from_text(crush.map.to_text()).place(inputs, 2, "zone", {"a": 0, "e": 0.5})
    return [crush.replicas(inputs, 2, "zone", hashed=True), rule]


def migration(before, after, share_of_plan):
    return [shown(pl.movement(before, after)).moved, pl.movement(after, before).moved, share_of_plan(before, after)]


def peak_loads(n):
    ring = HashRing(n, 10)
    over_seeds = shown(pl.balance_over_seeds(ring, KEYS, seeds=1))
    shards = pl.shard_loads(ring, KEYS)
    return [
        np.bincount(ring.lookup(KEYS)).max() * n / len(KEYS),
        shown(pl.balance(ring, KEYS)).peak_to_mean,
        shown(pl.BalancesCompared({"ring": over_seeds})).to_frame()["peak_to_mean"],
        shown(pl.balance_report(ring, Empirical.from_trace(KEYS), seeds=1)).rows[-1].peak_to_mean,
        shown(pl.hot_key_relief(ring, KEYS, [1], [2])).remedies[0][-1],
        np.bincount(shards.primary, shards.share).max() * n,
    ]


def compared_movement(n):
    ring = HashRing(3, 10, [1, n, 2])
    rows = [shown(pl.compare({"ring": ring}, change)).rows[0] for change in ("add", "remove")]
    changes = [pl.movement(ring, change(ring)) for change in (one_more, one_fewer)]
    return [[(row["moved"], row["even"]) for row in rows], [(change.moved, change.minimum) for change in changes]]


# Exception: Movement.minimum is that of nodes without domains, as its docstring says.
ROUTES = {
    "balance": peak_loads,
    "compare": compared_movement,
    "shards of a pool": shards_of_a_pool,
    "rule of a map": rule_of_a_map,
    "ranges": lambda n: migration(
        HashRing(n), pl.build("ring", n + 1), lambda *pair: pl.moved_ranges(*pair)["share"].sum()
    ),
    "slots": lambda n: migration(
        pl.Maglev(n, 101), pl.Maglev(n + 1, 101), lambda *pair: len(pl.moved_slots(*pair)) / 101
    ),
    "fan-out": lambda n: [shown(pl.transaction_fan_out(RING, n)).mean, pl.expected_touched(n, RING.ownership())],
    "traced fan-out": lambda n: [
        shown(pl.traced_fan_out(RING, list(product(range(3 * n), repeat=2)))).law,
        pl.transaction_fan_out(RING, 2, Uniform(3 * n)).law,
    ],
    "fullest": lambda n: [pl.expected_fullest(3, n), sum(size * p for size, p in exact_tablets.fullest(3, n).items())],
    "birthdays": lambda n: [pl.fullest_law(2, n)[1][0], pl.touched_law(2, n)[2], 1 - 1 / n],
    "vnodes": lambda n: [pl.vnodes_for_peak(pl.expected_peak_to_mean(n, 2), n), 2],
    "vnode target": lambda n: [pl.VnodeTarget(n, pl.expected_peak_to_mean(n, 2)).vnodes, 2],
    "any workload": lambda n: [pl.cache_entries_for_any_workload(n, pl.worst_peak_with_cache(n, 2)), 2],
    "known workload": lambda n: [
        pl.cache_entries_for_peak(
            HashRing(1), POPULARITY, pl.hot_key_relief(HashRing(1), POPULARITY, [n], []).remedies[1][-1]
        ),
        n,
    ],
    "shuffled shards": lambda n: [
        pl.ShuffleSharding(20, n).overlap(),
    ],
}


@seeds(default=1)
@pytest.mark.parametrize("name", ROUTES)
def test_two_routes(name, seed):
    assert_all_agree(ROUTES[name], seed)


def test_a_custom_client_that_asks_a_scheme_is_that_scheme():
    """Exception to the laws for every scheme: a function cannot be saved, and a client gets bytes as they are."""

    def client(nodes, weights, seed):
        return HashRing(nodes, weights=weights, seed=seed).get_node

    for options in ({}, {"weights": WEIGHTS}, {"seed": 1}):
        assert owners(pl.Custom(NAMES, client, **options).add("x")) == owners(HashRing(NAMES, **options).add("x"))


# --- arguments count --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("name", SCHEMES)
def test_arguments_of_schemes_count(name):
    scheme, other_values = SCHEMES[name]
    seed = {"seed": 1} if "seed" in signature(scheme).parameters else {}
    assert_arguments_count(lambda **options: scheme(SIX, **options).lookup(KEYS), {}, seed | other_values)


BALANCE_OPTIONS = {"replicas": 3, "spread": "zone", "sizes": range(100), "capacity": WEIGHTS}

ARGUMENTS = {
    # Exception: the key space has equally popular keys, so "keys" and "requests" are the same.
    "balance of the key space": (
        lambda **arguments: pl.balance(RING, **arguments).relative,
        {"replicas": 2},
        BALANCE_OPTIONS
        | {
            "by": Refused("bytes", "needs a workload"),
            "sizes": Refused(range(100), "needs a workload"),
            "workload": POPULARITY,
        },
    ),
    "balance": (
        lambda **arguments: pl.balance(RING, POPULARITY, **arguments).relative,
        {"replicas": 2},
        BALANCE_OPTIONS | {"by": "keys"},
    ),
    "balance_over_seeds": (
        lambda **arguments: pl.balance_over_seeds(RING, POPULARITY, **arguments).cv,
        {"replicas": 2, "seeds": 1},
        BALANCE_OPTIONS | {"by": "keys", "seeds": [5]},
    ),
    "movement": (
        lambda **arguments: pl.movement(RING, RING.remove("a"), **arguments).matrix,
        {"replicas": 2},
        {"replicas": 3, "spread": "zone"},
    ),
    "rebalance_time": (
        lambda **arguments: pl.rebalance_time(pl.movement(RING, RING.remove("a")), **arguments).longest,
        {"bytes": 1000, "bandwidth_per_node": 100},
        {"bytes": 1, "bandwidth_per_node": 1, "receive": 1, "network": 1, "dead": ["a"]},
    ),
    "disk_use": (
        lambda **arguments: pl.disk_use(RING, **arguments).fullest_after,
        {"data": 10, "disk": 10, "replicas": 2},
        {"data": 1, "disk": 1, "replicas": 3, "spread": "zone"},
    ),
    "hot_key_relief": (
        lambda **arguments: [row[-1] for row in pl.hot_key_relief(RING, POPULARITY, **arguments).remedies],
        {"keys": [10], "copies": [2]},
        {"keys": [20], "copies": [5], "suffixes": [2]},
    ),
    "transaction_fan_out": (
        lambda **arguments: pl.transaction_fan_out(RING, **arguments).law,
        {"keys": 3},
        {"keys": 2, "workload": POPULARITY, "together": 0.5},
    ),
    "compare": (
        lambda **arguments: pl.compare({"ring": RING}, **arguments).to_frame().iloc[:, 1:],
        {"replicas": 2},
        {"workload": POPULARITY, "nodes": 20, "replicas": 3, "spread": "zone"},
    ),
    "neighbours": (
        lambda **arguments: pl.neighbours(RING, **arguments).sets,
        {"replicas": 2},
        {"replicas": 3, "spread": "zone"},
    ),
    "Copysets": (
        lambda **arguments: pl.Copysets(SIX, **arguments).sets,
        {"scatter_width": 10},
        {"replicas": 2, "scatter_width": 2, "method": "random", "spread": "zone"},
    ),
    "ShuffleSharding": (
        lambda **arguments: pl.ShuffleSharding(SIX, **arguments).shards(KEYS),
        {"shard_size": 2},
        {"shard_size": 3, "spread": "zone", "seed": 1},
    ),
    "Limits": (
        lambda **arguments: TABLETS.used(Limits(**arguments)),
        {"requests": 10_000},
        {"bytes": 1, "reads": 1, "writes": 1, "requests": 1, "read_unit": 1, "write_unit": 1},
    ),
    "a table of tablets": (
        lambda **arguments: TabletPlacement(SIX, TABLETS, table=[[0, 1]] * 20, **arguments).table,
        {"replicas": 2},
        {"replicas": 3, "spread": Refused("zone", "same zone")},
    ),
}


@pytest.mark.parametrize("name", ARGUMENTS)
def test_arguments_count(name):
    assert_arguments_count(*ARGUMENTS[name])


# --- ends -------------------------------------------------------------------------------------------------------------


@for_every_scheme
def test_one_node_has_every_key(scheme):
    assert set(owners(scheme(["a"]))) == {"a"}


def node_that_is_out(n):
    crush = Crush(n, pg_num=100)
    changes = [pl.movement(crush, after) for after in (crush.remove("n0"), crush.reweight("n0", 0))]
    return [(change.moved, change.minimum, change.needless) for change in changes]


ENDS = {
    "one vnode": lambda n: [pl.expected_peak_to_mean(n, 1), sum(1 / rank for rank in range(1, n + 1))],
    "two points cut a ring uniformly": lambda n: [
        [
            pl.peak_to_mean_cdf(1 + 1 / n, 2, 1),
            pl.peak_to_mean_quantile(1 / n, 2, 1),
            pl.ownership_cv(2, 1),
        ],
        [1 / n, 1 + 1 / n, 3**-0.5],
    ],
    "all nodes are neighbours": lambda n: [
        shown(pl.neighbours(HashRing(n, 200), 2)).counts.mean(),
        pl.expected_neighbours(n - 1, 200, 2),
    ],
    "a bound that is never reached": lambda n: [shown(BoundedLoad(n, n + 1).assign(KEYS)).displaced, 0],
    # Exception: the cap of partitions keeps its rounding error, or a saved placement would move keys.
    "a bound of whole keys": lambda n: [BoundedLoad(n, 1.1).assign(KEYS[: 100 * n]).caps, np.full(n, 110)],
    "a node that is out is removed": node_that_is_out,
    "tablets at their limit": lambda n: [
        len(shown(Tablets(range(100 * n), writes=100, order="key").even(10 * n).split(pl.LIMITS["dynamodb"]))),
        10 * n,
    ],
    "tablets without requests": lambda n: [
        TabletPlacement(2, Tablets(KEYS, bytes=1).even(6 * n)).add("x").load("tablets"),
        [2 * n] * 3,
    ],
    "a node without data": lambda n: [
        pl.disk_use(Crush(3, pg_num=1), n, 100).gain,
        np.inf,
    ],
}


@seeds()
@pytest.mark.parametrize("name", ENDS)
def test_ends(name, seed):
    assert_all_agree(ENDS[name], seed, rel=1e-8)


def test_a_node_that_is_out_holds_no_replica():
    with pytest.raises(InputError, match="could not place 3 replicas"):
        Crush(3, pg_num=10).reweight("n0", 0).ownership(3)
