"""A lesson interrupts a notebook only to say that an example replaces the reader's plan."""

import pytest

from scalemodel.plan import Lesson, Plan


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(("reason", "notice_count"), [("", 0), ("your plan has no spare replica", 1)])
def test_a_notice_is_displayed_only_for_an_example(reason, notice_count, monkeypatch):
    displayed = []
    monkeypatch.setattr("IPython.display.display", displayed.append)
    plan = Plan.of(system="cassandra", workload={"rate": 1000}, cluster={"nodes": 6, "capacity": 9000})
    Lesson.of(plan.load_balance(), "profiles.toml", Plan.load_balance, unless=reason)._ipython_display_()
    assert len(displayed) == notice_count
    assert all("describes an example instead" in notice.text for notice in displayed)
