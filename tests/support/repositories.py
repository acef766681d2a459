"""Real git repositories with plans, and `scalemodel check` on them."""

import json
import os
import subprocess
from pathlib import Path

from click.testing import CliRunner
from paths import ROOT

from scalemodel.cli import main

BASE = (ROOT / "tests/data/starter/orders.toml").read_text("utf-8").replace("nodes = 36", "nodes = 60")
SMALL = 'workload.rate = 1000\ncluster = { nodes = 6, zones = 3, capacity = 5000 }\n[targets]\nutilisation = "70 %"\n'
PLAN = Path("plans/orders.toml")


def git(*arguments):
    subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t@example.org", *arguments], check=True)


def commit(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text, "utf-8")
    git("add", "-A")
    git("commit", "-qm", "change")


def start_repository(folder, monkeypatch, text=BASE):
    monkeypatch.chdir(folder)
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    git("init", "-q", "-b", "main")
    commit({PLAN: text})


def check(*arguments, path=PLAN):
    return CliRunner().invoke(main, ["check", str(path), *arguments], catch_exceptions=False)


def review(*arguments, path=PLAN):
    result = check("--base", "main", "--output-format", "json", *arguments, path=path)
    (plan,) = json.loads(result.stdout)
    assert result.exit_code == int(not plan["passed"])
    return plan


def weaker(plan):
    return {target["name"] for target in plan["base"]["targets"] if target["weaker"]}


def change(*pairs, text=BASE):
    for old, new in pairs:
        assert old in text
        text = text.replace(old, new)
    PLAN.write_text(text, "utf-8")
