"""A name in a plan can hold any character, and none of them commands a terminal or a CI log."""

import re

import pytest
from click.testing import CliRunner

from scalemodel import read_plan
from scalemodel.cli import main

NAME = r"A\u001b]0;t\u0007\u009b\r\n::error::ev"

CLUSTER = f"""
title = "{NAME}"
workload = {{ rate = 1000 }}
cluster = {{ nodes = 3, capacity = 2000 }}
targets = {{ utilisation = "70%" }}
events = {{ "{NAME}" = 3.0, "::warning::sale" = 1.5 }}
"""

SYSTEM = f"""
title = "::error::shop"
requests = {{ "{NAME}" = {{ rate = 100, service = "web", p99 = "1 s" }} }}
services = {{ web = {{ nodes = 3, capacity = 100, latency = "5 ms" }} }}
"""


def assert_is_only_text(text):
    assert not re.search(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]|^\s*::", text, re.MULTILINE)


@pytest.mark.parametrize("text", [CLUSTER, SYSTEM], ids=["cluster", "system"])
@pytest.mark.parametrize("command", ["evaluate", "evaluate --all", "check"])
def test_a_command_prints_names_as_text(tmp_path, text, command):
    path = tmp_path / "plan.toml"
    path.write_text(text, encoding="utf-8")
    result = CliRunner().invoke(main, [*command.split(), str(path)], catch_exceptions=False)
    assert result.exit_code < 2
    assert_is_only_text(result.output)


def test_python_prints_names_as_text_and_keeps_them_as_they_are(tmp_path):
    path = tmp_path / "plan.toml"
    path.write_text(CLUSTER, encoding="utf-8")
    plan = read_plan(path)
    verdict = plan.evaluate()
    for text in str(plan), str(verdict), verdict.full_text():
        assert_is_only_text(text)
    lines = str(verdict).splitlines()
    assert lines[0].startswith(r"A\x1b]0;t\x07\x9b\r\n::error::ev: ")
    assert any(line[2:].startswith(r"A\x1b]0;t\x07\x9b\r\n::error::ev  ") and "3k" in line for line in lines)
    assert plan.title == "A\x1b]0;t\x07\x9b\r\n::error::ev"


@pytest.mark.parametrize("form", ["text", "github", "markdown"])
def test_a_check_of_several_plans_prints_the_names_in_their_errors_as_text(tmp_path, form):
    (tmp_path / "overloaded.toml").write_text(CLUSTER.replace("3.0", "30.0"), encoding="utf-8")
    (tmp_path / "unreadable.toml").write_text(CLUSTER.replace("3.0", '"soon"'), encoding="utf-8")
    result = CliRunner().invoke(main, ["check", str(tmp_path), "--output-format", form], catch_exceptions=False)
    assert result.output.endswith("1 unreadable, 1 failed\n")
    assert_is_only_text(re.sub(r"(?m)^::\w+ file=", "", result.output))
