"""How often too few are up."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from reference import availability as reference

from scalemodel.availability import k_of_n_unavailability, spread_unavailability


@settings(max_examples=60, deadline=None)
@given(down=st.lists(st.floats(0, 1), min_size=1, max_size=9), data=st.data())
@pytest.mark.filterwarnings("ignore:.*almost always down")
def test_unavailability_matches_enumeration_of_all_states(down, data):
    k = data.draw(st.integers(1, len(down)))
    exact = reference.fewer_up(k, down)
    if float(exact) > 1e-290:
        assert k_of_n_unavailability(k, down) == pytest.approx(float(exact), rel=1e-14, abs=0)
        assert k_of_n_unavailability(k, [down, down[::-1]]) == pytest.approx(float(exact), rel=1e-14, abs=0)


@pytest.mark.slow(after=4)
@pytest.mark.weekly(after=4)
@pytest.mark.parametrize(
    ("k", "n", "p"), [(3, 5, 1e-6), (16, 31, 1e-3), (51, 101, 1e-2), (2, 300, 0.3), (500, 1000, 0.4)]
)
def test_tiny_probabilities_stay_accurate(k, n, p):
    exact = float(reference.fewer_up_by_count(k, [p] * n))
    assert k_of_n_unavailability(k, [p] * n) == pytest.approx(exact, rel=2e-13 if n > 200 else 1e-14, abs=0)


@settings(max_examples=40, deadline=None)
@given(n=st.integers(1, 60), p=st.floats(1e-5, 1), data=st.data())
@pytest.mark.filterwarnings("ignore:.*almost always down")
def test_identical_nodes_match_the_reference(n, p, data):
    k = data.draw(st.integers(1, n))
    exact = float(reference.fewer_up_by_count(k, [p] * n))
    assert k_of_n_unavailability(k, p, n=n) == pytest.approx(exact, rel=2e-14, abs=0)


def test_many_identical_nodes():
    shares = np.array([[0.2, 0.3], [0.4, 0.5]])
    answers = k_of_n_unavailability(50, shares, n=100)
    assert answers.shape == (2, 2)
    assert answers.ravel().tolist() == [k_of_n_unavailability(50, [p] * 100) for p in shares.ravel()]


@pytest.mark.filterwarnings("ignore:.*almost always down")
def test_a_batch_matches_its_rows_one_by_one():
    rows = np.random.default_rng(1).random((600, 4))
    answers = k_of_n_unavailability(2, rows)
    assert [k_of_n_unavailability(2, row) for row in rows] == answers.tolist()


def test_published_figures():
    write, read, everything = spread_unavailability([4, 3, 1], 6, 3, 1e-3, 1e-4)
    assert (write, read) == (pytest.approx(1.2479e-6, rel=5e-5), pytest.approx(3.181e-8, rel=5e-4))
    assert everything == pytest.approx(1.03e-12, rel=1e-2, abs=0)
    need, replicas, zones = [2, 2, 2, 3, 3], [3, 3, 3, 5, 5], [3, 2, 1, 3, 5]
    expected = [3.627e-6, 1.0320e-4, 1.0300e-4, 6.399e-7, 1.328e-8]
    assert spread_unavailability(need, replicas, zones, 1e-3, 1e-4) == pytest.approx(expected, rel=5e-4)
    common = spread_unavailability([2, 3], [3, 5], 1, 0.95e-3, 0.0, 0.05e-3)
    assert common == pytest.approx([5.2706e-5, 5.0009e-5], rel=1e-5)


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(replicas=st.integers(1, 9), zones=st.integers(1, 4), data=st.data())
@pytest.mark.filterwarnings("ignore:.*almost always down")
def test_spread_unavailability_is_a_mixture_over_zone_states(replicas, zones, data):
    need = data.draw(st.integers(1, replicas))
    node, zone, common = (data.draw(st.floats(0, 1)) for _ in range(3))
    place = sorted(i % zones for i in range(replicas))
    total = common
    for state in np.ndindex(*(2,) * zones):
        weight = np.prod([zone if gone else 1 - zone for gone in state])
        down = [1.0 if state[z] else node for z in place]
        total += (1 - common) * weight * float(reference.fewer_up(need, down))
    assert spread_unavailability(need, replicas, zones, node, zone, common) == pytest.approx(
        total, rel=1e-12, abs=1e-300
    )


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda: k_of_n_unavailability(4, [0.1] * 3), "from 1 to 3"),
        (lambda: k_of_n_unavailability(0, [0.1] * 3), "from 1 to 3"),
        (lambda: k_of_n_unavailability(2, [0.1, 99.9, 0.1]), r"did you mean 0.999"),
        (lambda: k_of_n_unavailability(2, [0.1, -0.1, 0.1]), "between 0 and 1"),
        (lambda: k_of_n_unavailability(2, [0.1, float("nan"), 0.1]), "must be"),
        (lambda: k_of_n_unavailability(1, []), "shape"),
        (lambda: k_of_n_unavailability(1, [], n=2), "empty"),
        (lambda: k_of_n_unavailability(3, 0.1, n=2), "from 1 to 2"),
        (lambda: k_of_n_unavailability(1, [0.1, 99.9], n=2), r"did you mean 0.999"),
        (lambda: k_of_n_unavailability(1, [0.1, 1e-200], n=2), "1e-308"),
        (lambda: k_of_n_unavailability(1, [1e-200, 1e-200]), "1e-308"),
        (lambda: spread_unavailability(4, 3), r"need must not exceed the number of replicas \(got 4 of 3\)"),
        (lambda: spread_unavailability(2, 3, 0), r"zones must be from 1 to 10000 \(got 0\)"),
        (lambda: spread_unavailability(2, 3, 1, 1.5), r"p_node must .*got 1.5"),
    ],
)
def test_invalid_input_is_rejected(call, words):
    with pytest.raises(ValueError, match=words):
        call()


def test_certain_outcomes_are_exactly_zero_or_one():
    assert k_of_n_unavailability(1, [0.0, 0.5]) == 0.0
    assert k_of_n_unavailability(2, [1.0, 0.5]) == 1.0
    with pytest.raises(TypeError, match="integers"):
        spread_unavailability(2.5, 3)


def test_a_design_does_not_depend_on_the_designs_before_it():
    rng = np.random.default_rng(0)
    replicas = rng.integers(1, 12, 100)
    designs = np.array([rng.integers(1, replicas + 1), replicas, rng.integers(1, 6, 100)])
    alone = [spread_unavailability(*design, 0.1, 0.01) for design in designs.T.tolist()]
    np.testing.assert_allclose(spread_unavailability(*designs, 0.1, 0.01), alone, rtol=1e-13)


@pytest.mark.parametrize(("designs", "max_replicas"), [(40_000, 3), (3_000, 24)])
def test_a_design_has_the_same_result_among_others_as_alone(designs, max_replicas):
    """Few layouts fill their queues. Many layouts take each other's queues."""
    generator = np.random.default_rng(0)
    replicas, zones = generator.integers(1, max_replicas + 1, (2, designs))
    columns = [generator.integers(1, replicas + 1), replicas, zones, *generator.uniform(0, 0.3, (3, designs))]
    together = spread_unavailability(*columns)
    for index in [*range(0, designs, designs // 150), designs - 1]:
        assert together[index] == spread_unavailability(*(column[index].item() for column in columns))
