"""Today's model against the recorded runs of real Kafka. The predictions are computed again from the readings."""

import pytest
from lab.harness.findings import read_findings
from lab.kafka import kafka_model as model
from paths import DATA
from recorded_runs import factor, measured, readings

FIGURES = measured("kafka_acks", "kafka_partitions", "kafka_failures")
READING = {label: readings("kafka_acks")[model.READING.format(label)] for label in model.PERCENTILES}


@pytest.mark.parametrize("distance", model.DISTANCES[1:], ids=lambda distance: distance.name)
def test_writes_over_distance_wait_for_the_next_fetch(distance):
    for label, seconds in model.write_latency(READING, distance).items():
        assert factor(1000 * seconds, FIGURES.loc[f"{distance.name}: acks=all {label}", "measured"]) < 1.3


@pytest.fixture(scope="module")
def predicted():
    return {quantity: value for quantity, (value, _) in model.partition_predictions().items()}


@pytest.mark.parametrize("brokers", model.PLACEMENT_BROKERS)
@pytest.mark.parametrize("figure", [model.FULLEST_BROKER, model.BUSIEST_LEADER])
def test_the_placement_is_within_the_spread_between_topics(predicted, figure, brokers):
    quantity = figure.format(brokers)
    assert FIGURES.loc[quantity, "low"] <= predicted[quantity] <= FIGURES.loc[quantity, "high"]


@pytest.mark.parametrize("quantity", [model.STALLED, model.DISK])
def test_the_stalled_partitions_and_the_disks_agree(predicted, quantity):
    assert factor(predicted[quantity], FIGURES.loc[quantity, "measured"]) < 1.05


@pytest.mark.parametrize("quantity", [*map(model.STALL.format, model.ROLES), model.CATCH_UP])
def test_a_stall_and_a_catch_up_take_about_as_long_as_predicted(predicted, quantity):
    assert factor(predicted[quantity], FIGURES.loc[quantity, "measured"]) < 1.5


def test_a_broker_that_copies_more_slowly_than_producers_write_never_catches_up():
    (finding,) = (row for row in read_findings(DATA / "measured" / "rules") if row["question"] == model.SLOW_CATCH_UP)
    assert finding["measured"] == "no"
    assert not model.catches_up_with_faster_ingest()


@pytest.mark.parametrize("topics", model.TOPICS, ids=lambda topics: topics.name)
def test_a_failure_and_its_return_raise_the_bytes_of_the_busiest_broker_as_predicted(topics):
    predicted_bytes = model.bytes_out(topics)
    real_bytes = {
        state: FIGURES.loc[model.BYTES_OUT.format(topics.name, state), "measured"] for state in predicted_bytes
    }
    for state in model.FAILURE_STATES[1:]:
        real_ratio = real_bytes[state] / real_bytes["healthy"]
        assert predicted_bytes[state] / predicted_bytes["healthy"] == pytest.approx(real_ratio, rel=0.12), state


def test_a_write_meets_the_pause_of_each_broker_once():
    paused_readings = readings("kafka_pauses")
    reading = {label: paused_readings[model.PAUSED_READING.format(label)] for label in model.PAUSED_READING_PERCENTILES}
    figures = measured("kafka_pauses")
    for quantity, (value, _) in model.paused_writes(reading).items():
        assert factor(value, figures.loc[quantity, "measured"]) < 1.4
        assert value == pytest.approx(figures.loc[quantity, "predicted"], rel=0.01)
