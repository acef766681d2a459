"""Plans with a scheme that a user has registered."""

import pickle
from functools import partial

import numpy as np
import pytest
from own_algorithms import linear, modulo, raised_by, successors

from scalemodel.errors import InputError
from scalemodel.placement import SCHEMES, Custom, HashRing, JumpHash, Maglev, MultiProbe, Placement, build
from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.design.imbalance import EVEN_SCHEMES, MAX_EVEN_RATIO


@pytest.fixture
def register(monkeypatch):
    return lambda builder: monkeypatch.setitem(SCHEMES, "mine", builder)


def plan_of(scheme="mine", nodes=12, zones=1, replicas=1):
    """With 12 even nodes and one replica, each node is half busy."""
    return Plan.of(
        workload={"rate": 60_000, "objects": 10**9, "alpha": 0, "read_fraction": 1},
        cluster={"nodes": nodes, "zones": zones, "capacity": 10_000},
        placement={"scheme": scheme, "replicas": replicas},
        targets={"utilisation": 0.6},
    )


def busiest(plan):
    checks = plan.evaluate().checks
    return max(check.value for check in checks if check.binding and check.target.metric.name == "utilisation")


def test_linear_hashing_is_measured_at_the_size_of_the_plan(register):
    register(lambda nodes: Custom(nodes, linear))
    assert busiest(plan_of()) == pytest.approx(6 * 2 / 16, rel=0.02)
    assert not plan_of().evaluate().holds
    assert busiest(plan_of(nodes=16)) == pytest.approx(6 / 16, rel=0.002)


def test_a_large_cluster_is_measured_at_its_own_size_too(register):
    sizes = []
    register(lambda nodes: sizes.append(len(Maglev(nodes).nodes)) or Maglev(nodes))
    busiest(plan_of(nodes=250))
    assert max(sizes) == 250


@pytest.mark.parametrize("layout", [(10, 4, 3), (10, 3, 3), (10, 2, 3)], ids=str)
def test_unequal_zones_count_once(register, layout):
    register(lambda nodes: Maglev(nodes))
    assert busiest(plan_of("mine", *layout)) == pytest.approx(busiest(plan_of("table", *layout)))


def test_a_client_that_ignores_zones_overloads_the_first_node_of_each(register):
    """A key starts at any of 6 nodes. A zone's second node gets it only if it starts there, and the first otherwise."""
    register(lambda nodes: Custom(nodes, successors, samples=6000))
    even = busiest(plan_of("maglev", 6, 3, 3))
    assert busiest(plan_of("mine", 6, 3, 3)) == pytest.approx(even * (5 / 6) / (1 / 2), rel=0.02)


@pytest.mark.parametrize("name", ["mine", "maglev"])
def test_a_scheme_is_measured_under_any_name(monkeypatch, name):
    monkeypatch.setitem(SCHEMES, name, lambda nodes: Custom(nodes, linear, samples=5000))
    assert busiest(plan_of(name)) > 0.7


@pytest.mark.weekly
def test_a_built_in_scheme_under_another_name_is_measured(register):
    register(MultiProbe)
    assert busiest(plan_of(nodes=40)) == busiest(plan_of("multiprobe", 40))


@pytest.mark.weekly
@pytest.mark.parametrize("name", sorted(set(EVEN_SCHEMES) - {"redis_slots"}))
def test_the_schemes_that_a_plan_takes_for_even_are_so(name):
    assert 12 * build(name, 12).ownership().max() < MAX_EVEN_RATIO


def test_a_new_definition_gives_new_results_and_leaves_the_old_plan(register):
    register(lambda nodes: Custom(nodes, linear, samples=5000))
    old_plan = plan_of()
    register(lambda nodes: JumpHash(nodes))
    assert busiest(old_plan) > 0.7
    assert busiest(plan_of()) == pytest.approx(0.5, rel=0.002)


def test_a_new_client_behind_the_same_lambda_gives_new_results(register):
    client = linear
    register(lambda nodes: Custom(nodes, client, samples=5000))
    assert busiest(plan_of()) > 0.7
    client = modulo
    assert busiest(plan_of()) < 0.6


def test_a_new_constant_behind_the_same_lambda_gives_new_results(register):
    options = {"vnodes": 1}
    register(lambda nodes: HashRing(nodes, **options))
    assert busiest(plan_of()) > 0.7
    options["vnodes"] = 2000
    assert busiest(plan_of()) < 0.55


class Remainder(Placement):
    def _lookup(self, hashes):
        return (hashes % np.uint64(len(self.nodes))).astype(np.int32)


@pytest.mark.parametrize(
    ("builder", "nodes"),
    [(Remainder, 300), (Remainder, 1000), (partial(Custom, client=modulo, samples=600), 6)],
    ids=range(3),
)
def test_the_noise_of_the_sample_is_no_imbalance(register, builder, nodes):
    register(builder)
    assert busiest(plan_of(nodes=nodes)) == pytest.approx(busiest(plan_of("jump", nodes)))


@pytest.mark.parametrize(("heavy_nodes", "excess"), [(1, 0.3), (500, 0.04)])
def test_one_full_node_and_a_wide_spread_both_show_through_the_noise(register, heavy_nodes, excess):
    class Skewed(Placement):
        def _lookup(self, hashes):
            weights = 1 + excess * (np.arange(len(self.nodes)) < heavy_nodes)
            return np.searchsorted(np.cumsum(weights) / weights.sum(), hashes / 2.0**64).astype(np.int32)

    register(Skewed)
    true_ratio = (1 + excess) / (1 + excess * heavy_nodes / 1000)
    assert busiest(plan_of(nodes=1000)) / busiest(plan_of("jump", 1000)) == pytest.approx(true_ratio + 0.04, abs=0.12)
    assert busiest(plan_of(nodes=1000)) > 1.02 * busiest(plan_of("jump", 1000))


def test_a_plan_with_a_lambda_pickles_and_is_never_taken_for_even(register, monkeypatch):
    register(lambda nodes: Custom(nodes, linear, samples=5000))
    pickled = pickle.dumps(plan_of())
    assert busiest(pickle.loads(pickled)) > 0.7
    monkeypatch.delitem(SCHEMES, "mine")
    with pytest.raises(InputError, match="unknown placement scheme 'mine'"):
        busiest(pickle.loads(pickled))


@pytest.mark.parametrize("error_type", [ValueError, TypeError, KeyError])
def test_an_exception_of_a_client_keeps_its_traceback(register, error_type):
    def client(nodes):
        raise error_type("mine")

    register(lambda nodes: Custom(nodes, client))
    assert raised_by(lambda: plan_of().evaluate().holds) == (error_type, "client")


def test_a_misspelled_name_and_missing_replicas_are_refused(register):
    register(lambda nodes: Custom(nodes, linear))
    with pytest.raises(InputError, match="did you mean 'mine'"):
        plan_of("mien")
    with pytest.raises(InputError, match="too few nodes for 3"):
        busiest(plan_of(replicas=3))
