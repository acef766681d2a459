"""`check --fix`, new observations at another rate, full disks, and the first sentence of a review."""

import codecs
import datetime
import tomllib
from pathlib import Path

import pytest
from repositories import PLAN, check, commit, review, start_repository

from scalemodel import read_plan
from scalemodel.plan.review.missing_lines import with_lines, write_lines

FITS = "The change fits: run `check --fix`"
EVENTS = """system = "msk"  # the clicks
workload = { ingest = "18 MB/s", peak = 1.8, retention = "1 day", groups = 2, object_bytes = "1 kB" }
cluster = { nodes = 6, zones = 3, machine = "kafka.m5.2xlarge", disk = "4 TB" }
placement = { partitions = 120, min_in_sync = 2 }

[observed]
rate = 32_000
nodes = 6
machine = "kafka.m5.2xlarge"
cpu = "33%"  # on a Monday

# Agreed with the team.
[targets]
utilisation = "60%"
tolerate = "zone"
"""
CARTS = """system = "cassandra"
workload = { rate = 24_000, peak = 2, read_fraction = 0.7, data = "2 TB", object_bytes = "1 kB", alpha = 0.6 }
cluster = { nodes = 12, zones = 3, machine = "i4i.2xlarge" }
targets = { utilisation = "70%", tolerate = "zone" }

[observed]
rate = 46_000
nodes = 12
machine = "i4i.2xlarge"
cpu = "36%"
iops = 5_000
"""
BOOKINGS = """system = "postgresql"
workload = { rate = 1000, peak = 1.5, read_fraction = 0.9, data = "600 GB", growth = "60%", as_of = "2026-01-04" }
cluster = { nodes = 2, zones = 2, machine = "r6i.2xlarge", disk = "1200 GB", iops = 12_000 }
observed = { rate = 1500, nodes = 2, machine = "r6i.2xlarge", cpu = "15%", iops = 1500 }
targets = { utilisation = "70%" }
"""
SHRINK = {"{ nodes = 12": "{ nodes = 6"}
NEW_RATE = {"24_000": "25_500", "46_000": "49_000", "5_000": "5_200"}


@pytest.fixture
def propose(tmp_path, monkeypatch):
    """Commit a base, and edit its file."""

    def edit(text, edits):
        start_repository(tmp_path, monkeypatch, text)
        for old, new in edits.items():
            assert text.count(old) == 1, old
            text = text.replace(old, new)
        PLAN.write_text(text, "utf-8")
        return text

    return edit


def reviewed(*options):
    """Return the exit status, and the review without its heading."""
    result = check("--base", "main", *options)
    return result.exit_code, " ".join(result.output.partition("\n")[2].split())


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("base", "edits", "line"),
    [
        (EVENTS, {"groups = 2": "groups = 3"}, "workload.groups = 2"),
        (EVENTS, {"1 kB": "2 kB"}, 'workload.object_bytes = "1 kB"'),
        (CARTS, {"0.7,": "0.6,"}, "workload.read_fraction = 0.7"),
        (
            CARTS.replace('"zone"', '"node"'),
            {"targets =": "placement.replicas = 5\ntargets =", "{ nodes = 12": "{ nodes = 30"},
            "replicas = 3",
        ),
    ],
    ids=["groups", "object_bytes", "read_fraction", "replicas"],
)
def test_an_honest_edit_fails_until_fix_has_written_its_line(propose, base, edits, line):
    text = propose(base, edits)
    status, said = reviewed("--allow-weaker-targets")
    assert (status, said.startswith(FITS), PLAN.read_text("utf-8")) == (1, True, text), said
    fixed = review("--fix", "--allow-weaker-targets")
    assert fixed["passed"]
    last_line = "Monday\n" if base == EVENTS else "5_000\n"
    assert PLAN.read_text("utf-8") == text.replace(last_line, f"{last_line}{line}\n")
    assert read_plan(PLAN).evaluate().headroom == pytest.approx(fixed["headroom"])


@pytest.mark.slow
def test_a_shrink_is_judged_with_the_old_observation_also_after_fix(propose):
    """Half the nodes at 36%, a third of them down, and 48,000 requests/s in place of 46,000 are far above 70%."""
    propose(CARTS, SHRINK | {"0.7,": "0.6,", "\nnodes = 12": "\nnodes = 6"})
    for options in ([], ["--fix"], []):
        status, said = reviewed(*options)
        assert (status, "Missed target" in said, FITS in said) == (1, True, False)
    assert tomllib.loads(PLAN.read_text("utf-8"))["observed"]["nodes"] == 6


@pytest.mark.slow
def test_a_change_that_needs_its_lower_load_is_not_said_to_fit(propose):
    propose(CARTS, SHRINK | {"0.7,": "0.6,", "24_000": "10_000", "2 TB": "1 TB"})
    for options in ([], ["--fix"]):
        status, said = reviewed(*options)
        assert (status, said.startswith("This change passes only with its new")) == (1, True), said


@pytest.mark.slow
def test_fix_writes_into_the_file_of_a_store(propose):
    propose(CARTS, {})
    system = Path("plans/shop.toml")
    commit({system: 'requests.page = { rate = 40_000, service = "db" }\nstores.db = "orders.toml"\n'})
    text = CARTS.replace("targets =", 'consistency.reads = "ALL"\ntargets =')
    PLAN.write_text(text, "utf-8")
    check("--base", "main", "--fix", path=system)
    assert PLAN.read_text("utf-8").startswith(f"{text}consistency.reads = ")
    assert "observed" not in system.read_text("utf-8")


@pytest.mark.slow
def test_other_replicas_in_a_shared_file_show_only_the_edit_and_name_their_line_once(propose):
    propose(CARTS, {})
    system = Path("plans/shop.toml")
    requests = 'requests = { a = { rate = 9_000, service = "a" }, b = { rate = 9_000, service = "b" } }\n'
    commit({system: requests + 'stores = { a = "orders.toml", b = "orders.toml" }\n'})
    PLAN.write_text(CARTS.replace("targets =", "placement.replicas = 6\ntargets ="), "utf-8")
    said = " ".join(check("--base", "main", path=system).output.split())
    assert "orders.toml, placement.replicas: not set → 6" in said
    assert ("stores.a.plan" in said, "observed.rate" in said, FITS in said) == (False, False, False), said
    assert said.count("`replicas = 3` to [observed] of orders.toml") == 1


def test_fix_needs_a_base(propose):
    propose(CARTS, {})
    assert check("--fix").exit_code == 2


def test_a_first_plan_may_state_the_default_replicas_but_no_others(propose):
    propose(EVENTS, {"120,": "120, replicas = 3,"})
    assert read_plan(PLAN).design.replicas == 3
    PLAN.write_text(EVENTS.replace("120,", "120, replicas = 4,"), "utf-8")
    assert "observed.replicas is missing" in check().output


@pytest.mark.slow
def test_the_replicas_of_a_new_observation_are_not_taken_from_the_base(propose):
    text = propose(EVENTS, {"120,": "120, replicas = 4,", "33%": "40%"})
    assert (reviewed("--fix")[0], PLAN.read_text("utf-8")) == (2, text)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("observed = { rate = 1 }  # old\n", "observed = { rate = 1, workload = { groups = 2 } }  # old\n"),
        ("observed.rate = 1\ntitle = 'A'\n", "observed.rate = 1\nobserved.workload.groups = 2\ntitle = 'A'\n"),
        ("[observed]\nrate = 1", "[observed]\nrate = 1\nworkload.groups = 2\n"),
        ("[observed.workload]\nalpha = 1\n\n[targets]\n", "[observed.workload]\nalpha = 1\ngroups = 2\n\n[targets]\n"),
    ],
)
def test_a_line_follows_the_layout_of_its_table(text, expected):
    assert with_lines(text, ("observed",), {"workload.groups": 2}) == expected


@pytest.mark.parametrize(
    "text",
    [
        "stores.db = { observed = {\n  rate = 1,  # old\n} }\n",
        "stores = { db = { observed.rate = 1, observed.cpu = 2 } }\n",
        "[stores.db]\nobserved = { rate = 1, workload.alpha = 1 }\n",
        "[stores.db]\nnodes = 1\n[caches.a]\n[stores.db.observed]\nrate = 1\n",
    ],
)
def test_a_store_gets_its_line_in_any_layout(text):
    new_text = with_lines(text, ("stores", "db", "observed"), {"workload.groups": 2})
    assert tomllib.loads(new_text)["stores"]["db"]["observed"]["workload"]["groups"] == 2
    assert new_text.count("#") == text.count("#")


def test_a_file_from_windows_keeps_its_mark_and_its_line_endings(tmp_path):
    path = tmp_path / "plan.toml"
    content = codecs.BOM_UTF8 + b"[observed]\r\nrate = 1\r\n"
    path.write_bytes(content)
    write_lines(path, {"": {"replicas": 3}})
    assert path.read_bytes() == content + b"replicas = 3\r\n"


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("edits", "passed"),
    [
        (NEW_RATE, True),
        ({"24_000": "60_000", "46_000": "115_000", "= 5_000": "= 12_500"}, False),
        ({"24_000": "28_000", "46_000": "56_000"}, False),
        ({"24_000": "28_000", "46_000": "56_000", "5_000": '5_000\nread_p99 = "7 ms"'}, False),
        (NEW_RATE | SHRINK | {"\nnodes = 12": "\nnodes = 6"}, False),
    ],
    ids=["rate and IOPS", "forgotten CPU", "rate alone", "rate and an added figure", "shrink"],
)
def test_the_same_cpu_at_another_rate_passes_only_if_the_old_observation_meets_the_targets(propose, edits, passed):
    propose(CARTS, edits)
    result = review()
    assert (result["passed"], bool(result["problems"])) == (passed, not passed)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "passed"),
    [
        ({"1200 GB": "700 GB"}, False),
        ({"1200 GB": "780 GB"}, True),
        ({"600 GB": "1030 GB"}, True),
        ({"600 GB": "1030 GB", "12_000": "14_000"}, True),
        ({"600 GB": "860 GB", "1200 GB": "1000 GB"}, False),
    ],
    ids=["cut to February", "cut to May", "more data", "more data and IOPS", "more data and a cut"],
)
def test_only_a_design_fails_for_a_disk_that_runs_out_by_next_month(propose, edits, passed):
    """The data grows by 4% per month. 600 GB are 622 GB on 1 February and 645 GB on 1 March, and 90% may be used."""
    propose(BOOKINGS, edits)
    status, said = reviewed()
    assert status == int(not passed), said
    if passed:
        assert "That misses no target, because the plan does not set targets.lead_time" in said
    else:
        assert said.startswith("With this change, the space for the data runs out soon"), said
        assert "February 2026" in said


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("day", "disk", "month"),
    [("01", "705 GB", "February"), ("31", "690 GB", "February"), ("01", "730 GB", ""), ("31", "705 GB", "")],
)
def test_the_next_month_counts_and_no_later_one_on_any_day(propose, day, disk, month):
    """600 GB grow to 90% of 690 GB in 27 days, of 705 GB in 43 days, and of 730 GB in 71 days."""
    propose(BOOKINGS.replace("01-04", f"01-{day}"), {"1200 GB": disk})
    status, said = reviewed()
    assert (status, f"runs out soon: the fullest disk exceeds 90% in {month}" in said) == (bool(month),) * 2, said


@pytest.mark.slow
def test_an_order_that_became_overdue_after_the_date_of_the_plan_says_why_it_passes(propose):
    propose(BOOKINGS, {"600 GB": "860 GB", '"70%"': '"70%", lead_time = "1 week"'})
    status, said = reviewed()
    assert (status, f"judged on its own date, {datetime.date(2026, 1, 4)}" in said) == (0, True), said


@pytest.mark.slow
def test_a_review_that_passes_leaves_out_what_decided_nothing(propose):
    propose(BOOKINGS, {"600 GB": "660 GB"})
    status, said = reviewed()
    assert (status, "[observed]" in said) == (0, False)


@pytest.mark.slow
def test_a_missed_target_comes_before_the_lines_of_the_observation(propose):
    propose(CARTS, {"zones = 3": "zones = 2"})
    assert "of the keys lose their quorum" in reviewed()[1].partition(". ")[0]


@pytest.mark.slow
def test_a_new_risk_to_writes_is_the_first_sentence(propose):
    propose(EVENTS, {"\n\n[observed]": '\nconsistency.writes = "ONE"\n\n[observed]'})
    _, said = reviewed()
    assert said.startswith("Target weakened: acknowledged writes are now at risk if a node fails.")
    assert "busiest broker is at" not in said


@pytest.mark.slow
def test_an_assumed_volume_has_its_speed(propose):
    propose(EVENTS.replace('"msk"', '"kafka"').replace("kafka.m5", "m5"), {})
    assert "a basic volume of 125 MiB/s" in " ".join(check().output.split())


@pytest.mark.weekly
def test_a_smaller_pool_that_passes_is_not_called_the_least_change(propose):
    """Pools of 19 pass too, and are closer to the 30 of the file."""
    base = """workload = { peak = 1, growth = "90%" }
targets.utilisation = "80%"
requests.page = { rate = 5000, service = "api", calls = ["db"] }
services.api = { nodes = 15, capacity = 500, latency = "8 ms", pool = 12 }
stores.db = { nodes = 1, capacity = 30_000, latency = "1 ms", max_connections = 300 }
"""
    propose(base, {"pool = 12": "pool = 30"})
    status, said = reviewed()
    assert (status, "A change that passes: pools of" in said, "least" in said) == (1, True, False), said


@pytest.mark.slow
@pytest.mark.parametrize("key", ["rf", "replicas"])
def test_a_second_region_does_not_double_the_observed_replicas(tmp_path, monkeypatch, key):
    base = f"""system = "cassandra"
workload = {{ rate = 3000, peak = 1 }}
cluster = {{ nodes = 6, zones = 3, capacity = 20000, disk = "2 TB" }}
placement = {{ rf = 3 }}
observed = {{ rate = 3000, nodes = 6, {key} = 3, disk = "490 GiB" }}
"""
    start_repository(tmp_path, monkeypatch, base)
    PLAN.write_text(base.replace("zones = 3", 'zones = 3, regions = ["us-east-1", "eu-west-1"]'), "utf-8")
    assert FITS in " ".join(review("--allow-weaker-targets")["problems"])
    assert check("--base", "main", "--allow-weaker-targets", "--fix").exit_code == 0
    assert read_plan(PLAN).evaluate().model.largest_node == pytest.approx(980 * 2**30, rel=0.001)
