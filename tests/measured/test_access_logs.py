@pytest.mark.parametrize("stamp", ["end", "start"])
def test_a_sorted_log_that_stops_during_an_overload_keeps_its_capacity_and_peak(log, stamp):
    rng = np.random.default_rng(0)
    starts = arrivals(rng, (60, 50), (90, 140))
    latencies = queued(starts, rng.gamma(3, 4 / 300, len(starts)), 4)
    fitted = fit_plan(written(log, starts, latencies, stamp, None, is_sorted=True))
    assert fitted.capacity.estimate.value == pytest.approx(100, rel=0.06)
    assert fitted.load.rate.value * fitted.load.peak.value == pytest.approx(140, rel=0.15)
