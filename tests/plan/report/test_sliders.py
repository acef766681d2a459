"""Sliders for any plan: what can be moved, what follows at once, and what follows after a pause."""

import asyncio

import pytest
from inline_snapshot import snapshot
from paths import TEST_PLANS
from wording import starts_with

from scalemodel.plan import read_plan
from scalemodel.plan.report import sliders

PLANS = {path.stem: path for path in (TEST_PLANS / "questions").glob("*.toml")}


def moved(box, name):
    return next(each for each in box.children if each.description == name)


@pytest.mark.parametrize(
    ("plan", "absent"),
    [
        ("cassandra", set()),
        ("redis", {"consistency"}),
        ("etcd", {"replicas", "consistency"}),
        ("dynamodb", {"nodes", "zones", "replicas", "consistency"}),
    ],
)
def test_only_configurable_settings_have_sliders(plan, absent):
    found = {control.name for control in sliders.controls(read_plan(PLANS[plan]))}
    every = {"nodes", "zones", "replicas", "consistency", "requests/s", "read fraction", "key skew (Zipf)"}
    assert every - found == absent


def test_a_log_has_sliders_for_what_fills_its_disks_and_none_for_a_cache():
    plan = read_plan(TEST_PLANS / "notebooks" / "kafka.toml")
    controls = {control.key: control for control in sliders.controls(plan)}
    assert "cache" not in controls
    assert ("4 TB", 4e12) in controls["cluster.disk"].values
    assert ("250 MB/s", 250e6) in controls["cluster.disk_bandwidth"].values
    usage = 20e6 * 86_400 * 3 / (6 * 4e12)  # three copies of a day's ingest on six disks
    for key, factor in {"cluster.disk": 0.1, "workload.retention": 10}.items():
        change = controls[key].change(controls[key].values[-1][1])
        checks = plan.replace(**change).evaluate().checks.to_frame().set_index("target")
        assert checks["value"]["disk"] == pytest.approx(factor * usage, rel=0.01)


def test_an_invalid_value_shows_an_error_message():
    box = read_plan(PLANS["etcd"]).interactive()
    moved(box, "zones").value = 6
    assert starts_with(
        box.children[-1].value, snapshot("<p>there must be at least one node per zone (got {} nodes in {} zones)"), 3, 6
    )


@pytest.mark.weekly
def test_the_verdict_updates_at_once_and_the_advice_after_a_pause(monkeypatch):
    monkeypatch.setattr(sliders, "DEBOUNCE_SECONDS", 0.0)
    plan = read_plan(PLANS["redis"])
    box = plan.interactive()
    answer, more = box.children[-1], max(value for _, value in moved(box, "requests/s").options)

    async def move():  # as in a notebook, where a loop runs
        moved(box, "requests/s").value = more
        shown = answer.value
        await asyncio.sleep(0.01)
        return shown

    at_once, after = asyncio.run(move()), plan.replace(rate=more).evaluate()
    assert "misses its targets" in at_once
    assert after._advice_sentences not in at_once
    assert answer.value.endswith(after._repr_html_())
    assert f"Headroom: <b>{after._decision.limit.factor - 1:.0%}</b>" in answer.value
    assert f"Cost: <b><span>$</span>{round(after.cost, -1):,.0f}/year (assumed node price)</b>" in answer.value
