"""The same answers as quoracle, for random systems."""

import random
from datetime import timedelta

import pytest
import quoracle
from quorum_examples import close

from scalemodel.quorum import Node, QuorumSystem, choose, search

of_quoracle = pytest.mark.filterwarnings("ignore::DeprecationWarning:quoracle", "ignore::DeprecationWarning:pulp")


def random_system(seed):
    """A random system of up to seven nodes, as ours and as quoracle's."""
    rng = random.Random(seed)
    n = rng.randint(3, 7 if seed % 3 else 5)
    spec = [(f"n{i}", rng.choice((1, 2, 4)), rng.choice((1, 2, 3)), rng.choice((1, 2, 3, 5, 8))) for i in range(n)]
    ours = [Node(name, r, w, t) for name, r, w, t in spec]
    theirs = [
        quoracle.Node(name, read_capacity=r, write_capacity=w, latency=timedelta(seconds=t)) for name, r, w, t in spec
    ]
    repeated = seed % 3 == 0  # only where the dual stays small: quoracle does not minimise it
    leaves = [rng.randrange(n) for _ in range(rng.randint(3, 5))] if repeated else rng.sample(range(n), n)

    def build(items):
        if len(items) == 1:
            return ours[items[0]], theirs[items[0]]
        size = rng.randint(2, min(len(items), 4))
        cuts = sorted(rng.sample(range(1, len(items)), size - 1))
        parts = [build(items[a:b]) for a, b in zip([0, *cuts], [*cuts, len(items)], strict=True)]
        k = rng.randint(1, size)
        return choose(k, [p for p, _ in parts]), quoracle.choose(k, [p for _, p in parts])

    mine, its = build(leaves)
    return QuorumSystem(reads=mine), quoracle.QuorumSystem(reads=its), rng


def its_metric(ask, **options):
    try:
        return ask(**options)
    except quoracle.NoStrategyFoundError:
        return None


@pytest.mark.slow(after=3)
@pytest.mark.weekly(unless=["0", "1", "2", "4"])
@of_quoracle
@pytest.mark.parametrize("seed", range(36))
def test_as_quoracle(seed):
    ours, its, rng = random_system(seed)
    assert ours.read_resilience == its.read_resilience()
    assert ours.write_resilience == its.write_resilience()
    assert set(ours.minimal_quorums()) == set(map(frozenset, its._minimize(list(its.read_quorums()))))
    mix = rng.choice([0.5, 0.8, {0.1: 0.5, 0.75: 0.5}])
    assert ours.load(mix) == close(its.load(read_fraction=mix))
    uniform, its_uniform = ours.uniform_strategy(), its.uniform_strategy()
    assert uniform.load(mix) == close(its_uniform.load(read_fraction=mix))
    assert uniform.capacity(mix) == close(its_uniform.capacity(read_fraction=mix))
    assert uniform.network_load(mix) == close(its_uniform.network_load(read_fraction=mix))
    assert uniform.latency(mix) == close(its_uniform.latency(read_fraction=mix).total_seconds())
    best = ours.strategy(mix)
    limit = best.load(mix) * rng.choice([1.1, 1.4])
    least = its.strategy(read_fraction=mix, optimize="network", load_limit=limit)
    assert ours.network_load(mix, optimize="network", load_limit=limit) == close(least.network_load(read_fraction=mix))
    fast = its.strategy(read_fraction=mix, optimize="latency", load_limit=limit)
    seconds = fast.latency(read_fraction=mix).total_seconds()
    assert ours.latency(mix, optimize="latency", load_limit=limit) == pytest.approx(seconds, rel=2e-6)
    within = rng.choice([1.02, 1.3]) * ours.latency(mix, optimize="latency")
    expected = its.load(read_fraction=mix, latency_limit=timedelta(seconds=within))
    assert ours.load(mix, latency_limit=within) == pytest.approx(expected, rel=2e-6)
    if ours.resilience:
        assert ours.load(mix, f=1) == close(its.load(read_fraction=mix, f=1))
        assert ours.uniform_strategy(f=1).load(mix) == close(its.uniform_strategy(f=1).load(read_fraction=mix))
    else:
        with pytest.raises(ValueError, match=r"f must be at most 0, the (read|write) resilience of the system"):
            ours.load(mix, f=1)


@pytest.mark.weekly
@of_quoracle
@pytest.mark.parametrize("seed", range(3))
def test_searches_as_quoracle(seed):
    rng = random.Random(seed)
    spec = [(f"n{i}", rng.choice((1, 2, 4)), rng.choice((1, 2)), rng.choice((1, 2, 5))) for i in range(4)]
    ours = [Node(name, r, w, t) for name, r, w, t in spec]
    its = [quoracle.Node(n, read_capacity=r, write_capacity=w, latency=timedelta(seconds=t)) for n, r, w, t in spec]
    found = search(ours, 0.6, resilience=1, progress=False)
    assert found.best.value == close(quoracle.search(its, read_fraction=0.6, resilience=1)[1].load(read_fraction=0.6))
    limit = 1.2 * found.best.value
    fast = search(ours, 0.6, "latency", resilience=1, load_limit=limit, progress=False)
    _, expected = quoracle.search(its, read_fraction=0.6, resilience=1, optimize="latency", load_limit=limit)
    assert fast.best.value == pytest.approx(expected.latency(read_fraction=0.6).total_seconds(), rel=2e-6)
