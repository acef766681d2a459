"""The table of replication factors, against closed forms, a simulation, sums over all failures and real Cassandra."""

import math

import numpy as np
import pandas as pd
import pytest
from paths import ROOT
from reference import replica_designs as reference

from scalemodel.availability import Failures
from scalemodel.datasets import cassandra_levels
from scalemodel.latency import Constant, Empirical, Exponential, Mixture, Uniform
from scalemodel.replication import compare_replicas
from scalemodel.units import ms

TRIPS = {("east", "west"): 0.065, ("east", "eu"): 0.080, ("west", "eu"): 0.140}
FAILURES = {"node": "0.5%", "zone": "0.01%", "region": "0.001%"}
FIXED = Constant(2 * ms)


def stalling_sample(median_ms, size, seed):
    """Return seconds of which 1.2% stall for 20 to 120 ms."""
    rng = np.random.default_rng(seed)
    stalls = (rng.random(size) < 0.012) * rng.uniform(20, 120, size)
    return (rng.lognormal(math.log(median_ms), 0.55, size) + stalls) * ms


def trip(a, b):
    return TRIPS.get((a, b), TRIPS.get((b, a), 0.0))


def row_of(*latencies, level="QUORUM", replicas=3, **options):
    (row,) = compare_replicas(*latencies, replicas=[replicas], levels=[level], **options).to_frame().itertuples()
    return row


def test_a_quorum_adds_a_second_hop_to_a_fixed_time():
    quorum, one = (row_of(FIXED, level=level) for level in ("QUORUM", "ONE"))
    assert (quorum.read_p99_ms, quorum.write_p99_ms) == pytest.approx((4, 3.6))
    assert (one.read_p99_ms, one.write_p99_ms) == pytest.approx((2, 2))


def test_exponential_replicas_without_a_coordinator():
    row = row_of(Exponential(2 * ms), with_coordinator=False)
    assert row.read_p99_ms == pytest.approx(-2 * math.log(1 - math.sqrt(0.99)))
    assert (row.read_p99_ms, row.write_p99_ms) == pytest.approx((10.59, 5.664), rel=3e-4)
    assert row_of(Exponential(2 * ms), with_coordinator=False, send_to="all").read_p99_ms == row.write_p99_ms


@pytest.mark.parametrize(("writes", "share"), [("ONE", 2 / 3), ("QUORUM", 1 / 3)])
@pytest.mark.parametrize(("targets", "decay"), [(None, 1 / math.e), ({"stale_after": 0}, 1)])
def test_stale_reads_of_memoryless_replicas(writes, share, targets, decay):
    row = row_of(Exponential(10 * ms), level=("ONE", writes), targets=targets)
    assert row.stale_share == pytest.approx(share * decay, rel=1e-4)


def test_five_replicas_in_a_ring_of_three_zones_are_down_longer_than_three():
    independent = {"failures": Failures(0.005, zone=1e-4)}
    designs = [{"replicas": 3}, {"replicas": 5}, {"replicas": 5, "spread": "even"}]
    rows = [row_of(FIXED, **design) for design in designs]
    assert [row.downtime_min for row in rows] == pytest.approx([40.9, 54.0, 2.63], rel=2e-3)
    assert [row.survives_zone for row in rows] == [True, False, True]
    assert math.isnan(rows[1].read_p99_zone_down_ms)
    minutes = [row_of(FIXED, **design, **independent).downtime_min for design in designs]
    assert minutes == pytest.approx([40.9, 53.3, 2.25], rel=2e-3)


def test_two_regions_survive_one_only_with_local_quorums():
    options = {"replicas": {"us": 3, "eu": 3}, "round_trips": "80 ms", "failures": FAILURES | {"region": "0.01%"}}
    local, whole = (row_of(FIXED, level=level, **options) for level in ("LOCAL_QUORUM", "QUORUM"))
    assert (local.downtime_min, whole.downtime_min) == pytest.approx((40.9, 106.6), rel=1e-3)
    assert (local.survives_region, local.stale_share, local.strict, local.strict_locally) == (True, 0.5, False, True)
    assert (whole.survives_region, whole.stale_share, whole.strict) == (False, 0, True)
    assert (local.writes_lost_with, whole.writes_lost_with) == ("region", "none")


def test_a_sample_without_slow_writes_does_not_make_one_replica_safe():
    samples = Empirical(np.linspace(1 * ms, 9 * ms, 50))
    designs = compare_replicas(samples, targets={"availability": "99.99%"})
    assert designs.to_frame()["stale_share"].max() == 0
    assert (designs.best.placement, designs.best.reads, designs.best.writes) == ("3", "QUORUM", "QUORUM")
    relaxed = compare_replicas(samples, targets={"stale_reads": "1%"}).best
    assert relaxed.writes == "QUORUM", "a tie goes to writes that survive a node"
    assert compare_replicas(samples, targets={"stale_reads": 0}).best.reads == "QUORUM"


def test_one_replica_keeps_the_percentiles_that_were_stated_or_sampled():
    assert row_of({"p50": "1 ms", "p99": "8 ms"}, level="ONE").write_p99_ms == pytest.approx(8, rel=1e-12)
    seconds = stalling_sample(1.4, 20_000, seed=0)
    row = row_of(seconds, level="ONE")
    expected = np.quantile(seconds, [0.5, 0.99], method="inverted_cdf") / ms
    assert (row.read_p50_ms, row.write_p99_ms) == pytest.approx(expected, rel=1e-12)


def test_a_point_mass_beside_a_density_is_not_moved_by_the_bins():
    replica = Mixture([Constant(2 * ms), Uniform(20 * ms, 30 * ms)], [0.9, 0.1])
    assert row_of(replica).write_p50_ms == pytest.approx(3.6, rel=1e-12)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("replicas", "reads", "writes", "options"),
    [
        ({"east": 3}, "ONE", "QUORUM", {}),
        ({"east": 2, "west": 2, "eu": 1}, "QUORUM", "TWO", {}),
        ({"east": 3, "eu": 3}, "LOCAL_QUORUM", "EACH_QUORUM", {}),
        ({"east": 3, "west": 3}, "LOCAL_ONE", "LOCAL_QUORUM", {}),
        ({"east": 1, "west": 1, "eu": 1}, "ONE", "QUORUM", {}),
        ({"east": 3, "eu": 2}, 2, 3, {"with_coordinator": False}),
        ({"east": 3, "eu": 1}, 2, 2, {"send_to": "all"}),
    ],
    ids=str,
)
def test_latency_and_staleness_are_those_of_a_simulation(replicas, reads, writes, options):
    rng = np.random.default_rng(1)
    size = 60_000
    samples = {"read": stalling_sample(1.4, size, seed=2), "write": stalling_sample(0.7, size, seed=3)}
    designs = compare_replicas(
        *samples.values(), replicas=replicas, levels=[(reads, writes)], round_trips=TRIPS, **options
    )
    row = designs.to_frame().iloc[0]
    places = [region for region, count in replicas.items() for _ in range(count)]
    model = {"coordinator": options.get("with_coordinator", True), "ask_all": "send_to" in options}
    for side, level in (("read", reads), ("write", writes)):
        for situation, outages in (("", [()]), ("_zone_down", [(places.index(region),) for region in replicas])):
            times = [
                reference.request_times(
                    lambda side=side: rng.permutation(samples[side]),
                    side,
                    level,
                    places,
                    client,
                    trip,
                    down=down,
                    **model,
                )
                for client in replicas
                for down in outages
            ]
            for p in (0.5, 0.99, 0.999):
                error = 4 * math.sqrt(p * (1 - p) / size)
                low, high = np.quantile(times, [p - error, p + error], axis=1).max(axis=1) / ms
                assert 0.995 * low <= row[f"{side}_p{100 * p:g}{situation}_ms"] <= 1.005 * high, (side, p, situation)
    stale = reference.stale_share(lambda: rng.permutation(samples["write"]), reads, writes, places, trip, 10 * ms)
    assert row.stale_share == pytest.approx(stale, abs=3 * math.sqrt(stale / size) + 2 / size)


@pytest.mark.parametrize(
    ("zones", "spread"),
    [
        ({"a": [0, 0, 0, 1, 2]}, "ring"),
        ({"a": [0, 0, 1, 1, 2]}, "even"),
        ({"a": [0, 0, 1], "b": [0, 1]}, "ring"),
        ({"a": [0, 1], "b": [0], "c": [0]}, "ring"),
    ],
    ids=str,
)
def test_downtime_is_the_sum_over_all_failures(zones, spread):
    rates = {"node": 0.03, "zone": 0.02, "region": 0.01}
    frame = compare_replicas(
        FIXED,
        replicas={region: len(used) for region, used in zones.items()},
        zones=len(set(zones["a"])),
        levels=[("LOCAL_ONE", "LOCAL_QUORUM"), ("QUORUM", "EACH_QUORUM")],
        round_trips="50 ms",
        failures=Failures(**rates),
        spread=spread,
    ).to_frame()
    orders = [[client, *(region for region in zones if region != client)] for client in zones]
    for row in frame.itertuples():
        for level, minutes in ((row.reads, row.read_downtime_min), (row.writes, row.write_downtime_min)):
            expected = max(
                reference.downtime_minutes(level, [(name, zone) for name in order for zone in zones[name]], **rates)
                for order in (orders if "LOCAL" in level else orders[:1])
            )
            assert minutes == pytest.approx(expected, rel=1e-9), level
        assert row.downtime_min == max(row.read_downtime_min, row.write_downtime_min)


@pytest.mark.parametrize(
    ("replicas", "zones", "level", "fatal_zones"), [(6, 2, "QUORUM", 2), (7, 3, 5, 2), (5, 3, 3, 1)]
)
def test_the_worst_key_of_a_ring_is_not_always_the_most_crowded(replicas, zones, level, fatal_zones):
    """These keys have 3 + 3, 3 + 3 + 1 and 3 + 1 + 1 replicas."""
    row = row_of(FIXED, replicas=replicas, zones=zones, level=level, failures=Failures(zone=1e-6))
    assert row.downtime_min == pytest.approx(fatal_zones * 1e-6 * reference.MINUTES_PER_YEAR, rel=1e-5)


def test_the_sixty_designs_of_three_regions():
    designs = compare_replicas(
        stalling_sample(1.4, 200_000, seed=0),
        stalling_sample(0.7, 200_000, seed=10),
        round_trips=TRIPS,
        failures=FAILURES,
        targets={"availability": "99.999%", "tolerate": "zone", "write_p99": "200 ms"},
    )
    frame = designs.to_frame()
    assert frame["regions"].value_counts(sort=False).to_dict() == {1: 12, 2: 24, 3: 24}
    assert (designs.best.placement, designs.best.writes, designs.best.copies) == ("2+2+1", "QUORUM", 5)
    rows = frame[frame["reads"] == frame["writes"]].set_index(["placement", "reads"])
    misses = {
        ("3", "ONE"): "availability, stale_reads",
        ("3", "QUORUM"): "availability",
        ("5", "QUORUM"): "availability, tolerate",
        ("3+3", "LOCAL_QUORUM"): "availability, stale_reads",
        ("1+1+1", "QUORUM"): "write_p99, availability",  # only with a zone down
        ("2+2+1", "QUORUM"): "",
    }
    assert rows.loc[list(misses), "misses"].to_dict() == misses
    assert (frame["holds"] == (frame["misses"] == "")).all()
    assert rows.loc[[("3", "QUORUM"), ("3+3", "LOCAL_QUORUM"), ("2+2+1", "QUORUM")], "on_frontier"].all()
    assert not rows.xs("ALL", level="reads")["on_frontier"].any()


@pytest.mark.parametrize(
    ("tolerate", "column", "placement"),
    [
        ("node", "write_p99_node_down_ms", "3"),
        ("2 nodes", "write_p99_2_nodes_down_ms", "5"),
        ("region", "write_p99_region_down_ms", "1+1+1"),
        (["node", "zone"], "write_p99_zone_and_node_down_ms", "3+2"),
    ],
)
def test_the_cheapest_design_that_tolerates_a_failure(tolerate, column, placement):
    best = compare_replicas(FIXED, replicas=[3, 5], round_trips=TRIPS, targets={"tolerate": tolerate}).best
    assert best.placement == placement
    assert best[column] >= best.write_p99_ms


def test_a_region_that_is_down_has_no_clients_and_no_replicas():
    row = row_of(
        FIXED, replicas=dict.fromkeys(["east", "west", "eu"], 1), round_trips=TRIPS, targets={"tolerate": "region"}
    )
    assert (row.read_p99_ms, row.read_p99_region_down_ms) == pytest.approx((82, 142))


def test_a_figure_that_equals_its_target_meets_it():
    assert row_of(FIXED, targets={"write_p90": "3.6 ms", "read_p999": 4 * ms}).holds
    assert row_of(FIXED, targets={"write_p90": "3.59 ms", "read_p999": 4 * ms}).misses == "write_p90"
    assert row_of(FIXED, replicas=1, failures=Failures("99.9%"), targets={"availability": "99.9%"}).holds


def test_a_share_of_stale_reads_above_its_target_misses_it():
    """The share is 2/(3e), or 24.5%."""
    rows = [row_of(Exponential(10 * ms), level="ONE", targets={"stale_reads": limit}) for limit in ("24%", "25%")]
    assert [row.misses for row in rows] == ["stale_reads", ""]


def test_clients_leave_a_region_whose_only_zone_is_down():
    options = {"replicas": {"us": 3, "eu": 3}, "zones": 1, "round_trips": "80 ms", "failures": Failures(zone=0.01)}
    row = row_of(FIXED, level="LOCAL_QUORUM", **options)
    assert row.survives_zone
    assert row.downtime_min == pytest.approx(0.01**2 * reference.MINUTES_PER_YEAR)


def test_the_fullest_zone_and_the_stricter_level_decide_what_is_survived():
    rows = [row_of(FIXED, level=("ONE", "QUORUM"), zones=zones) for zones in (2, 3)]
    assert [(row.writes_lost_with, row.node_failures_survived) for row in rows] == [("zone", 1), ("region", 1)]


def test_the_operations_are_the_replicas_that_work_for_a_request():
    options = {"replicas": {"us": 3, "eu": 3}, "round_trips": "80 ms"}
    rows = [
        row_of(FIXED, level=level, send_to=asked, **options)
        for level in ("LOCAL_QUORUM", "QUORUM")
        for asked in ("closest", "all")
    ]
    assert [(row.read_operations, row.write_operations) for row in rows] == [(2, 6), (3, 6), (4, 6), (6, 6)]


def errors_against_cassandra(**options):
    """Return the factor between each recorded percentile at QUORUM or ALL, and its prediction from those at ONE."""
    files = [f"{folder}cassandra_{name}.csv" for folder in ("", "readings/") for name in ("levels", "held_out")]
    runs = pd.concat(pd.read_csv(ROOT / "data/measured" / file, index_col="quantity") for file in files)["measured"]
    factors = []
    for condition in runs.filter(like=": write ONE p50").index.str.removesuffix(": write ONE p50"):
        readings = [
            {p: f"{runs[f'{condition}: {side} ONE {p}']} ms" for p in ("p50", "p90", "p99")}
            for side in ("read", "write")
        ]
        replicas = 5 if "five" in condition else 3
        for row in (
            compare_replicas(*readings, replicas=replicas, levels=["QUORUM", "ALL"], **options).to_frame().itertuples()
        ):
            factors += [
                getattr(row, f"{side}_{p}_ms") / runs[f"{condition}: {side} {row.reads} {p}"]
                for side in ("read", "write")
                for p in ("p50", "p99")
            ]
    return np.exp(np.abs(np.log(factors)))


def test_the_defaults_predict_the_recorded_runs_of_cassandra():
    factors = errors_against_cassandra()
    plain = errors_against_cassandra(with_coordinator=False)
    for name, errors in (("default", factors), ("without a coordinator", plain)):
        print(f"{name}: {len(errors)} percentiles, median factor {np.median(errors):.2f}, worst {errors.max():.2f}")
    assert len(factors) == 48
    assert np.median(factors) < 1.11
    assert factors.max() < 2.6
    assert np.median(plain) > 1.5


def test_the_stale_reads_bound_those_of_the_recorded_runs():
    runs = cassandra_levels()["measured"]
    replica = {"p50": "20 ms", "p99": "100 ms"}  # the delay that was injected into the storage
    for reads, writes in [("ONE", "ONE"), ("ONE", "QUORUM"), ("QUORUM", "ONE")]:
        measured = runs[f"stale reads: write {writes}, read {reads}"] / 100
        assert measured < row_of(replica, level=(reads, writes)).stale_share < 1.4 * measured
