"""Consumers of a whole system whose number follows the lag of their queue."""

import pytest
from verdicts import advised_change

from scalemodel.plan import Plan
from scalemodel.services import cross_check
from scalemodel.services.saturation import full_at

MAILER = {"nodes": 3, "workers": 4, "latency": "200 ms"}


def emails(scale=None, queue=None, peak=4.0, tolerate=(), **mailer):
    """60 emails/s, of which one consumer sends 20/s."""
    return Plan.of(
        workload={"peak": peak},
        targets={"utilisation": 0.8, "tolerate": tolerate},
        requests={"POST /": {"rate": 60, "service": "web", "calls": ["emails"]}},
        services={
            "web": {"nodes": 90, "capacity": 400, "latency": "5 ms"},
            "mailer": MAILER | mailer | ({"scale": scale} if scale else {}),
        },
        queues={"emails": {"system": "sqs", "consumer": "mailer"} | (queue or {})},
    )


def nodes(plan):
    rows = plan.evaluate().components
    return rows[rows.component == "mailer"].set_index("situation").nodes.to_dict()


def test_there_are_as_many_consumers_as_the_load_needs():
    """240/s at 80% of 20/s: 15."""
    assert not emails().evaluate().holds
    plan = emails({"max_replicas": 50}, tolerate="zone")
    assert plan.evaluate().holds
    assert nodes(plan) == {"today": 4, "the peak": 15, "a zone lost": 15}


def test_autoscaling_stops_at_max_replicas():
    few = emails({"max_replicas": 14})
    assert nodes(few)["the peak"] == 14
    assert advised_change(few.evaluate()) == {"services.mailer.scale.max_replicas": 15}
    assert few.replace(**advised_change(few.evaluate())).evaluate().holds
    log = {"system": "kafka", "nodes": 3, "partitions": 40}
    assert nodes(emails({"max_replicas": 50}, log))["the peak"] == 10  # 4 partitions each


def test_headroom_of_autoscaled_consumers_is_set_by_the_highest_load():
    """Autoscaling keeps them 80% busy at lower loads; 16 of them do 256/s at that, and the sale brings 240/s."""
    sale = emails({"max_replicas": 16}, peak=2.0, tolerate="zone").replace(**{"events.sale": 4.0})
    assert sale.evaluate()._finding == ("All targets met. Headroom: 7% (limit: utilisation of mailer on sale).")


def test_saturation_assumes_the_maximum_number_of_consumers():
    assert full_at(emails({"max_replicas": 50}).system).load * 60 == pytest.approx(1000)


def test_the_simulation_scales_consumers_like_the_model():
    """At the peak, 15 are 80% busy; 3 would be overloaded."""
    checked = cross_check(emails({"max_replicas": 50}).system, duration=300, progress=False)
    lag = next(pair for pair in checked.pairs if (pair.subject, pair.measure) == ("emails", "p50"))
    assert lag.simulated == pytest.approx(lag.modelled, rel=0.05)


def test_backlog_and_drain_time_after_an_outage():
    """Of 12 consumers of 20/s, none works for 60 s at 180/s: 10,800 wait, and 60/s more are done than come."""
    found = emails(peak=3.0, nodes=12).recovery(outage=60).to_frame().iloc[0]
    assert found[["largest_backlog", "drain_seconds"]].tolist() == pytest.approx([10_800, 180])


def test_the_recommended_lag_threshold_stops_the_oscillation():
    scale = {"max_replicas": 50, "lag_threshold": 100}
    answer = emails(scale).recovery()
    assert "services.mailer.scale.lag_threshold = 3" in answer.reasons[-1]
    assert list(answer.to_frame().after) == ["1 min without consumers", "a jump from the mean load to peak"]
    steady = emails(scale | {"lag_threshold": 3}).recovery()
    assert not any("comes back" in reason for reason in steady.reasons)


@pytest.mark.parametrize(
    ("tables", "said"),
    [
        (
            {"mailer": MAILER | {"scale": {"max_replicas": 2}}},
            r"services.mailer.scale.max_replicas must be at least nodes, 3 \(got 2\)",
        ),
        ({"mailer": MAILER | {"scale": {"max": 9}}}, "services.mailer.scale.max"),
    ],
)
def test_invalid_autoscaling_settings_are_rejected(tables, said):
    with pytest.raises(ValueError, match=said):
        Plan.of(
            requests={"POST /": {"rate": 60, "service": "emails"}},
            services=tables,
            queues={"emails": {"system": "sqs", "consumer": "mailer"}},
        )
