"""Power of choices and its rivals against their slow twins, exact chains of two nodes, and the laws of many nodes."""

from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from reference import load_balancing as reference
from reference.load_balancing import choices_queue_tail, choices_tail
from scipy.stats import poisson

from scalemodel.capacity import dispatch, dispatch_queue
from scalemodel.capacity import load_balancing as module
from scalemodel.capacity._kernels import load_balancing as kernels
from scalemodel.placement import Topology

POLICIES = ("random", "choices", "round_robin", "least_loaded")


def quiet(*arguments, **options):
    return dispatch(*arguments, progress=False, **options)


def quiet_queue(*arguments, **options):
    return dispatch_queue(*arguments, progress=False, **options)


# --- the twins --------------------------------------------------------------------------------------------------------


@st.composite
def runs(draw):
    """A policy, weights whose multiples are exact, d, and the random numbers of some jobs."""
    policy = draw(st.sampled_from(POLICIES))
    weights = draw(st.lists(st.sampled_from([0.25, 0.5, 1.0, 2.0, 4.0]), min_size=1, max_size=6))
    numbers = draw(st.lists(st.integers(0, 2**64 - 1), min_size=1, max_size=60))
    return policy, weights, draw(st.integers(1, 4)), numbers


def arguments(policy, weights, d):
    shares = np.array(weights) / sum(weights)
    return (
        module._POLICY_CODES[policy],
        1 if policy == "random" else d,
        np.array(weights),
        module._share_thresholds(shares),
    )


@settings(max_examples=60, deadline=None)
@given(runs())
def test_dispatch_kernel_matches_the_reference(run):
    policy, weights, d, numbers = run
    loads = kernels.dispatch(np.array(numbers, np.uint64), *arguments(policy, weights, d))
    assert loads.tolist() == reference.dispatch(numbers, policy, d, weights)


@settings(max_examples=60, deadline=None)
@given(runs(), st.floats(0.05, 0.95), st.integers(0, 30))
def test_queue_kernel_matches_the_reference(run, utilisation, skipped):
    policy, weights, d, numbers = run
    skipped = min(skipped, len(numbers) - 1)
    arrival = int(utilisation / (1 + utilisation) * 2.0**64)
    chosen = arguments(policy, weights, d)
    found = kernels.dispatch_queue(np.array(numbers, np.uint64), *chosen, np.uint64(arrival), skipped, 8)
    assert found.tolist() == pytest.approx(
        reference.dispatch_queue(numbers, policy, d, weights, arrival, skipped, 8), abs=1e-12
    )


def test_queues_beyond_the_last_level_count_towards_it():
    numbers, policy = np.zeros(50, np.uint64), arguments("random", [1.0], 1)
    found = kernels.dispatch_queue(numbers, *policy, np.uint64(1), 0, 5)
    assert found.tolist() == pytest.approx([1.0, 1.0, 49 / 50, 48 / 50, 47 / 50])


def test_nodes_are_drawn_by_weight():
    weights = [1.0, 3.0, 0.5]
    ends = module._share_thresholds(np.array(weights) / 4.5)
    for number in (0, 2**62, int(ends[0]) - 1, int(ends[0]), int(ends[1]) - 1, int(ends[1]), 2**64 - 1):
        assert kernels.by_weight(np.uint64(number), ends) == reference.by_weight(number, weights)


# --- jobs that stay ---------------------------------------------------------------------------------------------------


@pytest.mark.weekly
def test_random_jobs_have_the_exact_maximum():
    result = quiet("random", 20, 60, seeds=3000)
    for most in (5, 6, 7, 8):
        exact = reference.chance_that_all_have_at_most(most, 60, 20)
        found = np.mean(result.most <= most)
        assert abs(found - exact) < 4 * np.sqrt(exact * (1 - exact) / 3000)


@pytest.mark.parametrize("mean_load", [0.5, 1.0, 4.0, 30.0])
def test_one_choice_has_poisson_loads(mean_load):
    tail = choices_tail(mean_load, 1)
    np.testing.assert_allclose(tail[1:], poisson.sf(np.arange(len(tail) - 1), mean_load), atol=1e-9)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["1-1", "0.5-4"])
@pytest.mark.parametrize(("mean_load", "d"), [(1, 1), (1, 2), (1, 3), (5, 2), (0.5, 4)])
def test_loads_of_many_nodes_are_the_fluid_limits(mean_load, d):
    nodes, seeds = 10_000, 10
    result = quiet("choices", nodes, int(mean_load * nodes), d=d, seeds=seeds)
    limit = choices_tail(mean_load, d)
    assert limit.sum() - 1 == pytest.approx(mean_load, rel=1e-9)
    for level in range(1, len(result.tail)):
        error = np.sqrt(limit[level] / (nodes * seeds)) + 2 / nodes
        assert abs(result.tail[level] - limit[level]) < 5 * error


@pytest.mark.weekly
def test_two_choices_are_exponentially_better():
    """Azar et al.: ln ln n / ln 2 + O(1) instead of ln n / ln ln n, jobs as many as nodes."""
    for nodes in (100, 10_000, 100_000):
        two, one = (quiet("choices", nodes, nodes, d=d, seeds=5).most.mean() for d in (2, 1))
        assert abs(two - np.log(np.log(nodes)) / np.log(2)) < 1.5
        assert one > np.log(nodes) / np.log(np.log(nodes))
    assert quiet("choices", 10_000, 10_000, d=4, seeds=5).most.max() <= 3


@pytest.mark.weekly
def test_excess_with_two_choices_is_independent_of_the_job_count():
    """Berenbrink et al., STOC 2000: the excess over the mean is that of n jobs, however many there are."""
    few, many = (quiet("choices", 100, 100 * mean, seeds=20).excess.mean() for mean in (10, 2000))
    assert many == pytest.approx(few, abs=0.5)
    by_chance = quiet("random", 100, 200_000, seeds=20).excess.mean()
    assert by_chance == pytest.approx(np.sqrt(2 * 2000 * np.log(100)), rel=0.25)


@pytest.mark.parametrize("policy", ["round_robin", "least_loaded"])
def test_round_robin_and_least_loaded_are_even(policy):
    assert quiet(policy, 7, 100, seeds=3).loads.max() == 15
    weighted = quiet(policy, Topology(list("abc"), [1, 2, 5]), 800, seeds=3)
    assert (weighted.loads == [100, 200, 500]).all()
    assert np.abs(quiet(policy, Topology(list("abc"), [1, 2, 5]), 13, seeds=3).excess).max() < 1


def test_weighted_round_robin_matches_nginx():
    """The example in nginx's change of 2012: weights 5, 1, 1 take turns a a b a c a a."""
    turns, credits = [], np.zeros(3)
    for _ in range(7):
        turns.append("abc"[kernels.next_turn(credits, np.array([5.0, 1.0, 1.0]))])
    assert "".join(turns) == "aabacaa"


# --- jobs that leave --------------------------------------------------------------------------------------------------


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["random-weights0", "choices-weights1", "least_loaded-weights3"])
@pytest.mark.parametrize(
    ("policy", "weights"),
    [(policy, [1, 1]) for policy in POLICIES] + [(policy, [1, 3]) for policy in POLICIES if policy != "round_robin"],
)
def test_two_queues_match_the_exact_markov_chain(policy, weights):
    result = quiet_queue(policy, Topology(["a", "b"], weights), 0.6, 100_000, seeds=10)
    exact = np.array(reference.two_queues(policy, 0.6, weights))
    for level in range(1, 8):
        error = np.std(result.tails[:, level], ddof=1) / np.sqrt(10)
        assert abs(result.tail[level] - exact[level]) < 5 * error + 1e-5


def test_reference_markov_chain_matches_closed_forms():
    np.testing.assert_allclose(reference.two_queues("random", 0.5)[:10], 0.5 ** np.arange(10.0), atol=1e-8)
    np.testing.assert_allclose(
        reference.two_queues("round_robin", 0.5)[:10], reference.round_robin_tail(0.5, 2, 10), atol=1e-8
    )


@pytest.mark.weekly
@pytest.mark.parametrize("d", [1, 2, 3])
def test_queues_of_many_nodes_are_the_fixed_point(d):
    """Mitzenmacher: utilisation^((d^k - 1)/(d - 1)); of 1000 nodes the distance is about their inverse."""
    result = quiet_queue("choices", 1000, 0.9, 600_000, d=d, seeds=4)
    limit = choices_queue_tail(0.9, d)
    for level in range(1, 6):
        error = np.std(result.tails[:, level], ddof=1) / 2
        assert abs(result.tail[level] - limit[level]) < 5 * error + 0.003


def test_round_robin_queues_match_erlang_arrivals():
    result = quiet_queue("round_robin", 10, 0.8, 200_000, seeds=10)
    exact = reference.round_robin_tail(0.8, 10, 8)
    for level in range(1, 8):
        error = np.std(result.tails[:, level], ddof=1) / np.sqrt(10)
        assert abs(result.tail[level] - exact[level]) < 5 * error + 1e-5


@pytest.mark.weekly
def test_policies_rank_by_response_time():
    """At 0.8 on 50 equal nodes: chance waits longest, then turns, two choices, and the least loaded."""
    policies = ("random", "round_robin", "choices", "least_loaded")
    responses = [quiet_queue(policy, 50, 0.8, 100_000, seeds=5).response for policy in policies]
    assert (np.diff(responses) < 0).all()
    assert responses[0] == pytest.approx(5, rel=0.05)  # M/M/1: 1 / (1 - 0.8)


# --- reproducible, and shown ------------------------------------------------------------------------------------------


def test_results_are_identical_on_any_executor():
    with ThreadPoolExecutor(2) as pool:
        for policy, nodes in (("choices", 10), ("random", 10)):
            alone = quiet(policy, nodes, 1000, seeds=[3, 1, 4])
            assert np.array_equal(alone.loads, quiet(policy, nodes, 1000, seeds=[3, 1, 4], executor=pool).loads)
        one, other = (quiet_queue("choices", 10, 0.5, 1000, seeds=3, executor=e) for e in (None, pool))
        assert np.array_equal(one.tails, other.tails)
    assert not np.array_equal(alone.loads[0], alone.loads[1])


def test_results_have_a_title_and_a_table():
    stay = quiet("choices", 10, 100, d=3, seeds=5)
    assert stay.title.startswith("3 choices: 100 jobs over 10 nodes, 5 runs: peak-to-mean 1.")
    frame = stay.to_frame().set_index("measure")
    assert frame.loc["most", "mean"] == stay.most.mean()
    assert (frame["value_low"] <= frame["value_high"]).all()
    assert stay.tail[0] == 1
    assert stay.tail.sum() == pytest.approx(11)
    leave = quiet_queue("least_loaded", 10, 0.5, 5000, seeds=5)
    assert leave.title.startswith("least loaded: 10 nodes at utilisation 0.5, 5 runs: mean response 1.0")
    table = leave.to_frame()
    assert table.loc[1, "share_of_nodes"] == pytest.approx(0.5, abs=0.05)
    assert (table["share_low"] <= table["share_high"]).all()
    assert np.isnan(quiet("random", 3, 10, seeds=1).to_frame()["standard_error"]).all()


# --- bad input --------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("policy", "nodes", "options", "message"),
    [
        ("two", 3, {}, r"policy must be 'random', 'choices', 'round_robin' or 'least_loaded' \(got 'two'\)"),
        ("choices", 3, {"d": 0}, r"d must be an integer from 1 to 64 \(got 0\)"),
        ("choices", 3, {"d": 2.5}, r"d must be an integer from 1 to 64 \(got 2.5\)"),
        ("random", 0, {}, r"number of nodes must .*got 0"),
    ],
)
def test_bad_input(policy, nodes, options, message):
    for ask in (
        lambda **more: quiet(policy, nodes, 10, **more),
        lambda **more: quiet_queue(policy, nodes, 0.5, **more),
    ):
        with pytest.raises(ValueError, match=message):
            ask(**options)


@pytest.mark.parametrize("jobs", [0, -1, 1.5, True, "9", 10**9 + 1])
def test_invalid_job_counts_are_rejected(jobs):
    for ask in (lambda: quiet("random", 3, jobs), lambda: quiet_queue("random", 3, 0.5, jobs)):
        with pytest.raises(ValueError, match="jobs must be an integer from 1 to 1000000000"):
            ask()


@pytest.mark.parametrize("utilisation", [0, 1, -0.5, 1.5, float("nan")])
def test_utilisations_are_checked(utilisation):
    with pytest.raises(ValueError, match=r"utilisation must be (greater than 0 and less than 1|a finite number)"):
        quiet_queue("random", 3, utilisation)
