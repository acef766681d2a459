"""An option is not sized if its replicas and their regions rule out a target. All others are."""

import pytest

from scalemodel._planner.moves import ALL_MOVES, RESIZES
from scalemodel.plan import Plan
from scalemodel.plan.evaluation.decision import Decision
from scalemodel.plan.search.comparison import alternatives
from scalemodel.plan.search.comparison.replica_bounds import target_beyond_resizes

ONE_REGION = {
    "system": "cassandra",
    "workload": {"rate": 1_000, "read_fraction": 0.5},
    "cluster": {"nodes": 3, "zones": 3, "capacity": 5_000, "price": 100},
    "latency": {"read": {"p50": "1 ms", "p99": "3 ms"}, "write": {"p50": "1 ms", "p99": "3 ms"}},
    "targets": {"utilisation": "70%"},
}
TWO_REGIONS = {
    "cluster.nodes": 6,
    "cluster.regions": ["a", "b"],
    "cluster.round_trips": [{"between": ["a", "b"], "seconds": "30 ms"}],
    "placement.replicas": 6,
}
CACHED_READS = TWO_REGIONS | {"consistency": "QUORUM", "workload.objects": 10**6, "cache.objects": 10}
REGION_FAILURES = {"risks.down": {"node": 0.0, "zone": 0.01, "region": 0.001}}
NODE_FAILURES = {"risks.down": {"node": 0.01, "zone": 0.01}}


def plan_with(keys):
    return Plan.of(**ONE_REGION).replace(**keys)


def ruled_out(keys, choice=RESIZES):
    """Return the target that no size meets, for a plan that fails as it is."""
    evaluation = plan_with(keys).evaluate()
    assert not evaluation.holds
    target = target_beyond_resizes(evaluation._decision.planned, choice)
    return target and target.metric.name


@pytest.mark.parametrize(
    ("level", "name"), [({"consistency": "QUORUM"}, "read_p99"), ({"consistency.writes": "EACH_QUORUM"}, "write_p99")]
)
def test_a_round_trip_rules_out_only_a_lower_latency(level, name):
    assert ruled_out(TWO_REGIONS | level | {f"targets.{name}": "29.9 ms"}) == name
    assert ruled_out(TWO_REGIONS | level | {f"targets.{name}": "30.1 ms"}) is None


@pytest.mark.parametrize(
    "keys",
    [{"consistency": "LOCAL_QUORUM"}, {"consistency": "QUORUM", "placement.replicas": {"a": 3, "b": 1}}, CACHED_READS],
    ids=["local quorum", "local majority", "cache"],
)
def test_a_round_trip_that_a_read_can_avoid_rules_out_nothing(keys):
    assert ruled_out(TWO_REGIONS | keys | {"targets.read_p99": "1 ms"}) is None


@pytest.mark.parametrize(
    ("keys", "bound"),
    [
        (REGION_FAILURES, 0.999),
        (REGION_FAILURES | TWO_REGIONS | {"consistency.writes": "EACH_QUORUM"}, 0.999**2),
        (REGION_FAILURES | TWO_REGIONS | {"consistency": "LOCAL_QUORUM"}, 1 - 0.001**2),
        (NODE_FAILURES, 0.99**3 + 3 * 0.99**2 * 0.01),
    ],
    ids=["one region", "both regions", "either region", "two of three nodes"],
)
def test_failures_of_nodes_and_regions_rule_out_only_a_higher_availability(keys, bound):
    assert ruled_out(keys | {"targets.availability": bound + 1e-8}) == "availability"
    assert ruled_out(keys | {"targets.availability": bound - 1e-8}) is None


def test_nothing_is_ruled_out_where_the_replicas_may_change():
    keys = NODE_FAILURES | {"targets.availability": "99.99%"}
    assert ruled_out(keys) == "availability"
    assert ruled_out(keys, ALL_MOVES) is None
    assert ruled_out(keys | {"system": "etcd"}) is None


def test_a_hopeless_option_gets_the_size_for_its_load_without_a_search(monkeypatch):
    plan = plan_with(REGION_FAILURES | {"targets.availability": "99.99%", "workload.rate": 6_000})
    with monkeypatch.context() as patch:
        patch.setattr(alternatives, "target_beyond_resizes", lambda *_: None)
        searched = plan.compare(sized=True)
    with monkeypatch.context() as patch:
        patch.delattr(Decision, "search_with")
        patch.delattr(alternatives, "size_with_quorum")
        comparison = plan.compare(sized=True)
    (option,) = comparison.options
    assert (option.has_no_size, option.plan.design.nodes) == (True, 6)
    assert comparison.to_dict() == searched.to_dict()


@pytest.mark.parametrize("target", [{"targets.tolerate": "zone"}, {"targets.availability": "99.9%"}])
def test_five_replicas_in_three_zones_shrink_to_a_size_that_passes(target):
    plan = plan_with({"cluster.nodes": 12, "placement.replicas": 5, "risks.down": {"zone": 0.01}} | target)
    assert not plan.evaluate().holds
    (option,) = plan.compare(sized=True).options
    assert (option.holds, option.nodes) == (True, 6)


def test_the_resizes_of_a_plan_do_not_depend_on_its_failure_rates():
    evaluation = plan_with(NODE_FAILURES | {"targets.availability": "99.99%"}).evaluate()
    resizes = dict.fromkeys(move.name for move in evaluation._decision.planned.moves if RESIZES.allows(move))
    assert evaluation._decision.move_names(RESIZES) == list(resizes)
