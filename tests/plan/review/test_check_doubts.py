"""What a review takes from its base: the doubts that both have, and the replicas of a reading."""

import json

import pytest
from repositories import check

GUESSED = """\
system = "cassandra"
workload = { rate = 30_000, peak = 2, read_fraction = 0.5, data = "1 GB", object_bytes = "1 kB", alpha = 0 }
cluster = { nodes = 9, zones = 3, machine = "i4i.2xlarge" }
targets = { utilisation = "70%" }
"""
OBSERVED = GUESSED + 'observed = { rate = 60_000, nodes = 9, machine = "i4i.2xlarge", cpu = "30%" }\n'


@pytest.fixture
def reviewed(tmp_path):
    def review(base, text):
        (tmp_path / "base.toml").write_text(base, encoding="utf-8")
        (tmp_path / "plan.toml").write_text(text, encoding="utf-8")
        result = check("--base", str(tmp_path / "base.toml"), "--output-format", "json", path=tmp_path / "plan.toml")
        return result.exit_code, json.loads(result.stdout)[0]

    return review


@pytest.mark.parametrize(
    ("old", "new", "status"),
    [
        ("nodes = 9", "nodes = 9", 0),
        ("nodes = 9", "nodes = 12", 0),
        ("30_000", "28_000", 0),
        ("nodes = 9", "nodes = 6", 1),
        ("30_000", "32_000", 1),
        ("70%", "68%", 1),
    ],
)
def test_a_doubt_of_the_base_stops_only_a_change_that_deepens_it(reviewed, old, new, status):
    """The nodes need 31.8 of 72 vCPUs by default, and 17 nodes at three times that."""
    exit_code, review = reviewed(GUESSED, GUESSED.replace(old, new))
    assert (exit_code, review["holds"], review["confirmed"]) == (status, True, False)
    assert review["keys_to_state"] == {"observed.cpu": None}
    assert any("not confirmed (state observed.cpu)" in note for note in review["notes"]) == (status == 0)


def test_a_doubt_that_the_base_lacks_stops_a_change(reviewed):
    exit_code, review = reviewed(GUESSED.replace("nodes = 9", "nodes = 24"), GUESSED.replace("nodes = 9", "nodes = 12"))
    assert (exit_code, review["keys_to_state"]) == (1, {"observed.cpu": None})


def test_first_replicas_are_reviewed_with_the_reading_of_the_base(reviewed):
    changed = OBSERVED + "placement.replicas = 4\n"
    exit_code, review = reviewed(OBSERVED, changed)
    assert (exit_code, review["holds"]) == (1, True)
    assert review["problems"] == [
        "observed.replicas is missing, so the reading is judged with the replicas of the base."
    ]
    assert [row["key"] for row in review["base"]["inputs"]] == ["placement.replicas"]
    _, completed = reviewed(OBSERVED, changed.replace('cpu = "30%"', 'cpu = "30%", replicas = 3'))
    assert completed["problems"] == []
    assert completed["headroom"] == review["headroom"] < review["base"]["headroom"]


def test_a_first_single_replica_is_a_weaker_target(reviewed):
    exit_code, review = reviewed(OBSERVED, OBSERVED + "placement.replicas = 1\n")
    assert exit_code == 1
    assert [target["name"] for target in review["base"]["targets"] if target["weaker"]] == ["acknowledged writes"]
