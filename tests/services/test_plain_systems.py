"""Plans with users, pools and partitions, against a model in SimPy that shares no code with the library."""

import pytest
from reference.plain_systems import PlainSystem

from scalemodel.plan import Plan
from scalemodel.services.state import SystemState

OPEN = {"rate": 200}
USERS = {"users": 60, "think_time": 0.25}
WEB = {"nodes": 2, "workers": 4, "latency": 0.004}
REQUESTS = 40_000
QUICK_PLANS = ["users with pools", "more threads than workers"]


def pooled(load, pool, **db):
    requests = {"page": load | {"service": "web", "calls": ["db"]}}
    return {"requests": requests, "services": {"web": WEB | {"pool": pool}}, "stores": {"db": db}}


def partitioned(load, partitions, **worker):
    return {
        "requests": {"post": load | {"service": "web", "calls": ["page"]}},
        "services": {"web": WEB, "worker": {"nodes": 2, "latency": 0.006, "calls": ["db"]} | worker},
        "stores": {"db": {"nodes": 1, "workers": 50, "latency": 0.012}},
        "queues": {
            "page": {"nodes": 1, "workers": 8, "latency": 0.001, "consumer": "worker", "partitions": partitions}
        },
    }


PLANS = {
    "pools before a busy store": pooled(OPEN, 3, nodes=1, workers=4, latency=0.013),
    "pools to each node": pooled(OPEN, 2, nodes=2, workers=4, latency=0.02),
    "users with pools": pooled(USERS, 1, nodes=2, workers=2, latency=0.014),
    "more threads than workers": partitioned(OPEN, 12, workers=2, threads=4),
    "fewer threads than workers": partitioned(OPEN, 12, workers=8, threads=3),
    "users with partitions": partitioned(USERS, 16, workers=1, threads=4),
}


@pytest.mark.slow
@pytest.mark.weekly(unless=QUICK_PLANS)
@pytest.mark.parametrize("name", PLANS)
def test_the_percentiles_agree(name):
    """The p99 of 40,000 correlated responses has a standard error of up to 8%. Weekly runs are twice as long."""
    tables = PLANS[name]
    plain = PlainSystem(tables, REQUESTS / 200 * (1 if name in QUICK_PLANS else 2))
    state = SystemState(Plan.of(**tables).system)
    times = state.lag("page") if "queues" in tables else state.response("page")
    assert times.quantile(0.5) == pytest.approx(plain.percentile("page", 0.5), rel=0.1)
    assert times.quantile(0.99) == pytest.approx(plain.percentile("page", 0.99), rel=0.15)
