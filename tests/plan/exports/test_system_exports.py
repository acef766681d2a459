"""The alert rules and the load test of a whole system, read by promtool and run by Locust."""

import ast
import re
import shutil
import subprocess
import sys
from collections import Counter

import pytest
import yaml
from live_server import serving

from scalemodel.plan import Metrics, Plan, export
from scalemodel.plan.questions.load_tests import load_profile

WEB = {"web": {"nodes": 3, "capacity": 100, "latency": "5 ms"}}
SHOP = Plan.of(
    title="Shop",
    workload={"peak": 2},
    targets={"utilisation": "80 %", "tolerate": "node"},
    requests={
        "GET /items/{id}": {"rate": 45, "service": "web", "p99": "100 ms"},
        "POST /order": {"rate": 15, "service": "web", "p99": "500 ms", "availability": "99.9 %"},
    },
    services=WEB,
)
ODD = 'a "b" {{c}} \\ §d """\n$e'
HISTOGRAM = "http_request_duration_seconds"

promtool = pytest.mark.skipif(shutil.which("promtool") is None, reason="Debian's package prometheus is not installed")


def alerts(plan, name):
    return [rule for rule in yaml.safe_load(export(plan, "rules"))["groups"][0]["rules"] if rule.get("alert") == name]


def threshold(rule):
    return float(rule["expr"].rpartition(" > ")[2])


def test_the_load_alerts_are_at_the_planned_load_and_at_the_headroom():
    """With a node down, two nodes of 100 requests/s may be 80% busy."""
    assert list(map(threshold, alerts(SHOP, "MoreLoadThanPlanned"))) == pytest.approx([94.5, 31.5])
    patient = SHOP.replace(**{"GET /items/{id}.p99": "1 s"})
    assert list(map(threshold, alerts(patient, "NoHeadroom"))) == pytest.approx([160], rel=0.01)
    load = threshold(*alerts(SHOP, "NoHeadroom")) / 60  # the p99 is missed first
    assert [SHOP.replace(peak=factor * load).evaluate().holds for factor in (0.99, 1.01)] == [True, False]


def test_each_target_of_a_request_alerts_at_three_burn_rates():
    expected = [rate * budget for budget in (0.01, 0.01, 0.001) for rate in (14.4, 6, 1)]
    assert list(map(threshold, alerts(SHOP, "PromiseBreaks"))) == pytest.approx(expected)


@pytest.mark.slow
@promtool
def test_only_the_request_that_burns_its_budget_alerts(tmp_path):
    """Of 100 requests in two minutes, 5 orders are too slow, and no read of an item is."""
    (tmp_path / "rules.yml").write_text(export(SHOP, "rules", Metrics(route="uri")), encoding="utf-8")
    series = []
    for labels, bucket, fast in (('method="get",uri="/items/{id}"', 0.1, 100), ('method="POST",uri="/order"', 0.5, 95)):
        series += [
            {"series": f'{HISTOGRAM}_bucket{{{labels},le="{bucket}"}}', "values": f"0+{fast}x200"},
            {"series": f"{HISTOGRAM}_count{{{labels}}}", "values": "0+100x200"},
        ]
    labels = {"plan": "Shop", "request": "POST /order", "promise": "p99", "severity": "ticket", "window": "3d"}
    summary = "5% of the POST /order requests took longer than 500 ms in the last 3 days. The target allows 1%."
    burning = [{"exp_labels": labels, "exp_annotations": {"summary": summary, "target": "p99"}}]
    expected = {"PromiseBreaks": burning, "BucketMissing": [], "RequestsMissing": [], "NoHeadroom": []}
    cases = [{"eval_time": "6h", "alertname": name, "exp_alerts": firing} for name, firing in expected.items()]
    test = {"interval": "2m", "input_series": series, "alert_rule_test": cases}
    document = {"rule_files": ["rules.yml"], "evaluation_interval": "1h", "tests": [test]}
    (tmp_path / "test.yml").write_text(yaml.safe_dump(document), encoding="utf-8")
    run = subprocess.run(["promtool", "test", "rules", "test.yml"], cwd=tmp_path, capture_output=True, text=True)
    assert run.returncode == 0, run.stdout + run.stderr


@pytest.mark.slow
@promtool
def test_any_name_gives_rules_and_a_load_test_that_can_be_read(tmp_path):
    plan = Plan.of(
        title=ODD,
        targets={"availability": "99 %", "utilisation": "80 %"},
        requests={ODD: {"rate": 1, "service": ODD, "p50": "1 s"}, "GET /": {"users": 2, "service": ODD}},
        services={ODD: WEB["web"]},
    )
    (tmp_path / "rules.yml").write_text(export(plan, "rules", Metrics(where='job="web"')), encoding="utf-8")
    run = subprocess.run(["promtool", "check", "rules", tmp_path / "rules.yml"], capture_output=True, text=True)
    assert run.returncode == 0, run.stdout + run.stderr
    tables = {
        node.targets[0].id: node.value for node in ast.parse(export(plan, "locust")).body if type(node) is ast.Assign
    }
    assert ast.literal_eval(tables["HOSTS"]) == {ODD: ""}


@pytest.mark.weekly
def test_locust_sends_each_request_at_its_rate(tmp_path, monkeypatch):
    """Five seconds on the loopback, at half of the load: 45 and 15 requests/s, and 10 users who think for 0.5 s."""
    monkeypatch.setattr(load_profile, "DAY_SECONDS", 5.0)
    requests = {
        "GET /items/{id}": {"rate": 90, "service": "web"},
        "POST /order": {"rate": 30, "service": "web"},
        "admin": {"users": 20, "think_time": "0.5 s", "service": "web"},
    }
    path = tmp_path / "locustfile.py"
    path.write_text(export(Plan.of(requests=requests, services=WEB), "locust", share=0.5), encoding="utf-8")
    seen = []

    def answer(method, path, headers, rng):
        seen.append(f"{method} {re.sub('[0-9]+', 'N', path)}")
        return 200, b"ok"

    with serving(answer) as url:
        command = [sys.executable, "-m", "locust", "-f", path, "--headless", "--host", url]
        run = subprocess.run(command, capture_output=True, text=True, timeout=90)
    assert run.returncode == 0, run.stderr
    shares = {name: count / len(seen) for name, count in Counter(seen).items()}
    assert shares == pytest.approx({"GET /items/N": 45 / 80, "POST /order": 15 / 80, "GET /admin": 20 / 80}, abs=0.12)
    assert 0.4 * 400 < len(seen) < 1.6 * 400  # a busy machine starts its users late
