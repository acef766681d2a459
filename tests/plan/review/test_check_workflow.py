"""The shell steps of the sample workflow, with a stand-in for GitHub's command."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from paths import ROOT
from repositories import PLAN, SMALL, check, commit, start_repository

JOB = yaml.safe_load((ROOT / "data" / "check_plans.yml").read_text(encoding="utf-8"))["jobs"]["check"]
STEPS = {step.get("name"): step for step in JOB["steps"]}

GH = """
import json, pathlib, subprocess, sys

url = sys.argv[2]
options = dict(zip(sys.argv[3:], sys.argv[4:]))
store = pathlib.Path("comments.json")
comments = json.loads(store.read_text())
if "--jq" in options:
    sys.exit(subprocess.run(["jq", options["--jq"], store]).returncode)
body = pathlib.Path(options["--field"].removeprefix("body=@")).read_text()
if (options["--method"], url) == ("POST", "issues/7/comments"):
    comments.append({"id": len(comments), "user": {"login": "github-actions[bot]"}, "body": body})
elif options["--method"] == "PATCH":
    comments[int(url.removeprefix("issues/comments/"))]["body"] = body
store.write_text(json.dumps(comments))
"""


@pytest.fixture(autouse=True)
def repository(tmp_path, monkeypatch):
    start_repository(tmp_path, monkeypatch, SMALL)


def test_the_options_of_the_workflow_review_the_last_commit():
    commit({PLAN: SMALL.replace("70 %", "95 %")})
    options = JOB["env"]["OPTIONS"].partition("${{")[0].split()
    for name in ("Write the job summary", "Check the plans"):
        path, *arguments = re.search(r"scalemodel check (.*?) <<<", STEPS[name]["run"])[1].split()
        assert check(*arguments, *options, path=path).exit_code == 1


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("jq") is None, reason="needs jq")
def test_a_pull_request_gets_one_comment_and_other_comments_stay(tmp_path):
    step = STEPS["Add or update the comment"]
    Path("gh").write_text(f"#!{sys.executable}{GH}", encoding="utf-8")
    Path("gh").chmod(0o755)
    others = [
        {"id": 0, "user": {"login": "reviewer"}, "body": step["env"]["MARKER"]},
        {"id": 1, "user": {"login": "github-actions[bot]"}, "body": "Coverage: 90%"},
    ]
    Path("comments.json").write_text(json.dumps(others), encoding="utf-8")
    variables = {"ISSUES": "issues", "NUMBER": "7", "RUN": "run", "RUNNER_TEMP": str(tmp_path)}
    environment = os.environ | step["env"] | variables | {"PATH": f"{tmp_path}{os.pathsep}{os.environ['PATH']}"}
    for text in ("FAIL $(id) `id`\n", "PASS\n" * 20_000):
        Path("review.md").write_text(text, encoding="utf-8")
        subprocess.run(["bash", "-e", "-c", step["run"]], env=environment, check=True)
        *unchanged, comment = json.loads(Path("comments.json").read_text(encoding="utf-8"))
        assert unchanged == others
        assert text[:100] in comment["body"]
        assert len(comment["body"]) < 65_536
