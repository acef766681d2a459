"""`check --base` on edits that would calibrate a plan again."""

import re

import pytest
from repositories import PLAN, check, review, start_repository

CLUSTER = """system = "cassandra"
workload = { rate = 8000, read_fraction = 0.7, data = "34 GB" }
cluster = { nodes = 6, zones = 3, machine = "i4i.xlarge" }
consistency = { reads = "QUORUM" }
targets = { utilisation = "70%" }
[observed]
rate = 12_000
nodes = 6
machine = "i4i.xlarge"
cpu = "45%"
iops = 2400
"""

SYSTEM = """services.web = { nodes = 3, latency = "1 ms", workers = 4 }
requests.page = { rate = 1000, service = "web", calls = ["db", { to = "db.write", share = 0.25 }] }
[stores.db]
system = "cassandra"
nodes = 6
[stores.db.observed]
rate = 1250
nodes = 6
cpu = "20%"
"""


@pytest.fixture
def edit(tmp_path, monkeypatch):
    def start(text, old, new):
        start_repository(tmp_path, monkeypatch, text)
        assert old in text
        PLAN.write_text(text.replace(old, new, 1), "utf-8")

    return start


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("text", "old", "new", "lines"),
    [
        (CLUSTER, '"QUORUM"', '"ONE"', ['consistency.reads = "QUORUM"']),
        (CLUSTER, '"34 GB" }', '"34 GB", alpha = 0.99 }\ncache.bytes = "9 GB"', None),
        (CLUSTER, '"34 GB"', '"41 GB"', ['workload.data = "31.7 GiB"']),
        (SYSTEM, "share = 0.25", "share = 1.0", ["workload.read_fraction = 0.8"]),
    ],
    ids=["consistency", "cache", "data", "mix of a store"],
)
def test_an_edit_that_moves_a_correction_fails_until_the_named_lines_are_added(edit, text, old, new, lines):
    edit(text, old, new)
    result = check("--base", "main")
    assert result.exit_code == 1
    named_lines = re.findall(r"`([\w.]+ = [^`]+)`", " ".join(result.stdout.split()))
    assert named_lines == lines or (lines is None and 'cache = "not set"' in named_lines)
    PLAN.write_text(PLAN.read_text("utf-8") + "\n".join(named_lines), "utf-8")
    assert review()["problems"] == []


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("nodes = 6,", "nodes = 9,"),
        ("i4i.xlarge", "i4i.2xlarge"),
        ("8000", "9000"),
        ('"45%"', '"55%"'),
        ("0.7", "0.701"),
    ],
)
def test_sizes_loads_and_new_observations_are_ordinary_changes(edit, old, new):
    edit(CLUSTER, old, new)
    plan = review()
    assert plan["passed"]
    assert len(plan["base"]["inputs"]) == 1
