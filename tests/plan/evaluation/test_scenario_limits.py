"""The limits of sampled plans are those of the verdict."""

import pytest

from scalemodel.plan import Plan
from scalemodel.plan.evaluation.scenarios.scenarios import Scenarios


def test_no_scenario_reaches_into_the_reserve_of_opensearch_service():
    plan = Plan.of(
        system="opensearch-service",
        workload={"rate": {"p5": 30, "p50": 50, "p95": 80}, "data": "100 GB"},
        cluster={"nodes": 6, "zones": 3, "machine": "r6g.large.search", "disk": "80 GB"},
        targets={"disk": "100%"},
    )
    assert max(limits.disk for limits in Scenarios.of(plan, 100).limits) == pytest.approx(0.95 * 0.8)
