"""Titles and names of events in files for other programs: each program reads them as they were written."""

import ast
import json
import re
import shutil
import subprocess
import sys
import xml.etree.ElementTree as ET

import pytest
import yaml

from scalemodel.plan import Plan, export

TEXTS = [
    '"""',
    "a\\",
    "§x $y",
    "ünï 注文 🛒",
    "Orders {{region}}",
    "{{ $value }} {{{x}}}",
    "$5 and $6",
    "${__time()} ${x}",
    "[[x]] {0} %s %(x)s",
    "it's <b>&amp; --> ]]>",
    "one\ntwo\tthree",
    "\x01 \x7f",
    "null",
    "12: #3",
    "",
]
promtool = pytest.mark.skipif(shutil.which("promtool") is None, reason="Debian's package prometheus is not installed")


def plan(text):
    return Plan.of(
        title=text,
        workload={"rate": 1000, "peak": 2.0},
        cluster={"nodes": 12, "zones": 3, "capacity": 2000},
        targets={"read_p99": 0.1},
        events={text: 2.0},
    )


@pytest.mark.slow(after=3)
@pytest.mark.parametrize("text", TEXTS)
def test_every_file_has_the_text(text):
    made = plan(text)
    title = made.title  # one that is empty gets a name
    locust = ast.get_docstring(ast.parse(export(made, "locust")), clean=False)
    assert locust.startswith(f'Load test for "{title}": one compressed day')
    jmeter = ET.fromstring(export(made, "jmeter").encode()).find(".//TestPlan").get("testname")
    assert jmeter.replace("\u2060", "") == title.replace("\x01", "\ufffd")
    assert "${" not in jmeter
    group = yaml.safe_load(export(made, "rules"))["groups"][0]
    assert group["name"] == (title or "plan")
    assert {rule["labels"]["plan"] for rule in group["rules"] if "record" in rule} == {title}
    board = json.loads(export(made, "dashboard"))
    assert board["title"].startswith(title)
    legends = [target["legendFormat"] for target in board["panels"][0]["targets"]]
    assert f"planned for {text}" in [legend.replace("\u2060", "") for legend in legends]
    assert not re.search(r"\{\{|\[\[|\$[\w{]", "".join(legends))
    name = yaml.safe_load(export(made, "hpa"))["metadata"]["name"]
    assert re.fullmatch(r"[a-z0-9]([-a-z0-9]{0,50}[a-z0-9])?", name)


@pytest.mark.weekly
@promtool
def test_prometheus_gives_alerts_the_title_as_a_label(tmp_path):
    tests, names = [], []
    for number, text in enumerate(TEXTS):
        name = f"{number}.yml"
        (tmp_path / name).write_text(export(plan(text), "rules"), encoding="utf-8")
        names.append(tmp_path / name)
        labels = {"severity": "ticket"} | {"plan": plan(text).title}
        summary = (
            "The load is 3k requests/s. This exceeds the highest planned load (2k requests/s) by over 5%. "
            "Update the plan."
        )
        expected = {"exp_labels": labels, "exp_annotations": {"summary": summary}}
        test = {
            "rule_files": [name],
            "evaluation_interval": "5m",
            "tests": [
                {
                    "interval": "1m",
                    "input_series": [{"series": "http_request_duration_seconds_count", "values": "0+180000x100"}],
                    "alert_rule_test": [
                        {"eval_time": "1h", "alertname": "MoreLoadThanPlanned", "exp_alerts": [expected]}
                    ],
                }
            ],
        }
        tests.append(tmp_path / f"test{number}.yml")
        tests[-1].write_text(yaml.safe_dump(test), encoding="utf-8")
    for command in (["check", "rules", *names], ["test", "rules", *tests]):
        run = subprocess.run(["promtool", *command], capture_output=True, text=True)
        assert run.returncode == 0, run.stdout + run.stderr


@pytest.mark.slow
def test_locust_loads_the_file(tmp_path):
    path = tmp_path / "locustfile.py"
    path.write_text(export(plan(" ".join(TEXTS)), "locust"), encoding="utf-8")
    run = subprocess.run(
        [sys.executable, "-m", "locust", "-f", path, "--list"], capture_output=True, text=True, timeout=90
    )
    assert run.returncode == 0, run.stderr
    assert "Client" in run.stdout


@pytest.mark.weekly
def test_kubernetes_has_such_an_autoscaler():
    """By the schemas that Kubernetes publishes."""
    validate = pytest.importorskip("kubernetes_validate")
    for text in TEXTS:
        manifest = yaml.safe_load(export(plan(text), "hpa"))
        validate.validate(manifest, "1.30", strict=True)
    manifest["spec"]["maxReplica"] = 3
    with pytest.raises(validate.ValidationError):
        validate.validate(manifest, "1.30", strict=True)


def test_a_dashboard_with_many_events_names_each_query_once():
    tables = {"workload": {"rate": 1000}, "cluster": {"nodes": 12, "capacity": 2000}}
    board = json.loads(export(Plan.of(**tables, events={f"e{i}": 2.0 for i in range(30)}), "dashboard"))
    names = [target["refId"] for target in board["panels"][0]["targets"]]
    assert len(set(names)) == len(names)
    assert all(re.fullmatch("[A-Z]+", name) for name in names)
