"""The plans that `init` writes from a survey of Cassandra or Kafka, and the alerts that follow from them."""

import math
import random

import numpy as np
import pytest

from scalemodel.plan import Metrics, Model, Plan, export, read_plan
from scalemodel.plan.file.starters.starters import store_kind
from scalemodel.plan.monitoring.survey import Log, Peak, Survey, TimeSeries
from scalemodel.plan.monitoring.survey_plan import _PlanWriter
from scalemodel.plan.monitoring.topics import BusyTopics, _hot_keys

TIMES = 1.79e9 + 300.0 * np.arange(50)


def written_plan(folder, system, nodes, peak, zones=(), log=None):
    kind = store_kind(system)
    survey = Survey(
        exporter=kind.store.exporters[0],
        window=300,
        load=TimeSeries(TIMES, np.full(len(TIMES), 5e4)),
        data=TimeSeries(TIMES, np.full(len(TIMES), 1e12)),
        peak=Peak(TIMES[-1], 5e4, nodes, 0.4, None, 2e11, None)._replace(**peak),
        mean_rate=5e4,
        read_fraction=None if kind.is_log else 0.7,
        object_bytes=1000 if kind.is_log else None,
        nodes=nodes,
        most_nodes=nodes,
        primaries=None,
        vcpus=8,
        max_connections=None,
        has_fixed_pools=False,
        replica_reads=0,
        max_data=None,
        evicts=False,
        zones=zones,
        log=log or Log(),
    )
    path = folder / "plan.toml"
    path.write_text(_PlanWriter(path, system, kind, survey, "").files()[path], encoding="utf-8")
    return read_plan(path)


def test_unequal_racks_may_have_grown_since_the_peak(tmp_path):
    plan = written_plan(tmp_path, "cassandra", 10, {"nodes": 9}, zones=(("a", 4), ("b", 3), ("c", 3)))
    assert (plan.design.nodes, plan.value("observed.nodes")) == (10, 9)


def test_the_bytes_sent_are_the_observed_network_only_if_they_exceed_the_bytes_received(tmp_path):
    def network(reads_per_byte):
        log = Log(BusyTopics(4, 36, 3.0, 0), reads_per_byte, 2.0)
        return written_plan(tmp_path, "kafka", 9, {"sent_bytes": 3e7}, log=log).value("observed.network")

    assert network(2.0) == 3e7
    assert network(0.0) is None


def bytes_sent(folder, brokers, topics, led_share, sizes):
    """Return the share of all bytes that the busiest broker sends at some sizes, in the plan of an observed log."""
    zones = tuple(zip("abc", np.bincount(np.arange(brokers) % 3).tolist(), strict=True))
    plan = written_plan(folder, "kafka", brokers, {"sent_bytes": 2e8 * led_share}, zones, Log(topics, 2.0, 2.0))
    plan = plan.replace(**{"cluster.network": 1e9, "cluster.zones": 3, "cluster.nodes": brokers})
    plans = [plan.replace(nodes=size) for size in (brokers, *sizes)]
    today, *uses = (Model(plan.design, plan.workload).under(1e4).resources["network out"] for plan in plans)
    return [led_share * use / today for use in uses]


def topics_with(partitions, rates):
    names = [f"shop.topic{number}" for number in range(len(rates))]
    hot_keys = tuple(_hot_keys(names, np.array(rates), np.array(partitions)))
    return BusyTopics(len(partitions), sum(partitions), 3.0, 0, hot_keys)


def test_the_other_partitions_spread_beside_a_busy_one(tmp_path):
    """The busiest of n brokers has 9% + 91% / n of the bytes, less the partition that the busy one displaces."""
    shares = bytes_sent(tmp_path, 6, topics_with([1, *[12] * 10], [9, *[9.1] * 10]), 0.09 + 0.91 / 6, (9, 18, 60))
    assert shares == pytest.approx(0.09 + 0.91 / np.array([9, 18, 60]), abs=0.01)
    plan = read_plan(tmp_path / "plan.toml").replace(**{"cluster.network": 1e9})
    model = Model(plan.design, plan.workload)
    healthy, degraded = (model.under(1e4, lost).resources["network out"] for lost in (None, "node"))
    assert 1.12 < degraded / healthy < 1.33  # it takes over a fifth to a half of another broker's partitions


def test_the_busy_partitions_of_a_topic_have_different_leaders(tmp_path):
    (share,) = bytes_sent(tmp_path, 4, topics_with([4, 120], [72, 28]), 1 / 4, (12,))
    assert 0.18 <= share <= 0.18 + 0.28 / 12 + 0.003


def test_brokers_that_were_balanced_by_bytes_gain_nothing_from_a_guess(tmp_path):
    shares = bytes_sent(tmp_path, 6, topics_with([1, 120], [9, 91]), 1 / 6, (3, 60))
    assert shares == pytest.approx([1 / 3, 0.09], rel=0.01)


def test_a_dominant_topic_keeps_its_leaders_busy(tmp_path):
    """One of 11 topics has 80% of the bytes in its six partitions."""
    assert min(bytes_sent(tmp_path, 6, topics_with([6] * 11, [80, *[2] * 10]), 1 / 6, (12, 18))) >= 0.8 / 6
    assert read_plan(tmp_path / "plan.toml").value("placement.partitions") == 66


def test_equal_topics_gain_from_more_brokers(tmp_path):
    shares = bytes_sent(tmp_path, 6, topics_with([6] * 11, [1] * 11), 1 / 6, (12, 18))
    assert shares == pytest.approx([6 / 66, 4 / 66], rel=0.01)


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["0", "1", "7"])
@pytest.mark.parametrize("seed", range(12))
def test_no_broker_is_less_busy_than_the_busiest_partition(tmp_path, seed):
    generator = random.Random(seed)
    brokers = generator.choice([3, 4, 6, 9])
    partitions = [generator.choice([1, 3, 6, 12, 30]) for _ in range(generator.randint(2, 8))]
    rates = [math.exp(generator.gauss(0, 1.5)) for _ in partitions]
    busiest = max(rate / count for rate, count in zip(rates, partitions, strict=True)) / sum(rates)
    topics = topics_with(partitions, rates)
    shares = bytes_sent(tmp_path, brokers, topics, max(busiest, 1 / brokers), (brokers + 1, 2 * brokers, 60))
    assert min(shares) >= 0.99 * busiest


def test_the_network_alert_selects_brokers_by_the_plan_if_the_labels_are_those_of_clients():
    plan = Plan.of(
        system="kafka",
        selector='job="brokers"',
        workload={"rate": 10_000, "object_bytes": 1000},
        cluster={"nodes": 6, "zones": 3, "machine": "m6i.2xlarge"},
        targets={"utilisation": "70%"},
    )
    rules = export(plan, "rules", Metrics(requests="send_seconds", where='job="app"'))
    queries = [line for line in str(rules).splitlines() if "bytesout" in line]
    assert queries
    assert all("brokers" in query and "app" not in query for query in queries)
