"""Hedging where it adds load, and where its delay is learnt from latencies that it shortens."""

import math

import numpy as np
import pytest

from scalemodel.latency import Exponential, LogNormal, p95
from scalemodel.resilience import break_even_utilisation, hedged_under_load, learned_hedge


def mm1(utilisation):
    """Response of one server that takes 1 ms a request."""
    return Exponential(0.001 / (1 - utilisation))


def test_hedging_raises_server_utilisation():
    """After the p95, one request in twenty is sent twice: P(T > t) = S(t) S(t - d) at 1.05 times the load."""
    hedge = hedged_under_load(mm1, 0.6, after=p95)
    assert hedge.loaded == pytest.approx(0.6 * 1.05)
    delay = -math.log(0.05) * 0.001 / (1 - 0.63)
    assert hedge.law.delay == pytest.approx(delay)
    t = 0.01
    assert hedge.law.sf(t) == pytest.approx(math.exp(-(1 - 0.63) * (2 * t - delay) / 0.001))
    assert hedge.plain.sf(t) == pytest.approx(math.exp(-(1 - 0.6) * t / 0.001))
    assert hedge.to_frame()["utilisation"].tolist() == [hedge.utilisation, hedge.loaded]


def test_a_fixed_hedging_delay_reaches_a_load_equilibrium():
    hedge = hedged_under_load(mm1, 0.5, after=0.004)
    assert hedge.loaded == pytest.approx(0.5 * (1 + mm1(hedge.loaded).sf(0.004)))


def test_hedging_breaks_even_where_its_load_costs_what_it_gains():
    at = break_even_utilisation(mm1, p95, percentile=0.99)
    hedge = hedged_under_load(mm1, at, p95)
    assert hedge.law.quantile(0.99) == pytest.approx(hedge.plain.quantile(0.99))
    # rates 1 - 1.05 u and 1 - u: (ln 100 - ln 0.05) / 2 is the hedged p99, ln 100 the plain one
    ratio = (math.log(100) + math.log(20)) / 2 / math.log(100)
    assert at == pytest.approx((1 - ratio) / (1.05 - ratio))


def test_a_learnt_delay_creeps_up_to_the_percentile_of_what_is_not_hedged():
    part = LogNormal(2.0, 1.0)
    learnt = learned_hedge(part, 0.95, start=1.0)
    assert learnt.settled
    assert (np.diff(learnt.delays) > 0).all()
    assert learnt.delays[-1] == pytest.approx(part.quantile(0.95), rel=1e-4)
    assert learnt.laws[-1].quantile(0.95) == pytest.approx(learnt.laws[-1].delay, rel=1e-5)


def test_hedging_that_overloads_the_servers_is_rejected():
    with pytest.raises(
        ValueError, match=r"hedging overloads servers at a utilisation of 0\.7: use a longer delay, or do not"
    ):
        hedged_under_load(mm1, 0.7, after=0.0)
    with pytest.raises(ValueError, match=r"the utilisation must be greater than 0 and less than 1 \(got 1.0\)"):
        hedged_under_load(mm1, 1.0, after=p95)
    with pytest.raises(
        ValueError,
        match="the delay of a hedge must be a non-negative number of seconds, or a",
    ):
        break_even_utilisation(mm1, after=-1)
