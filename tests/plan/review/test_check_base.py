"""`check --base` on changes to a plan in a real git repository."""

import re
import shlex
from pathlib import Path

import pytest
from repositories import BASE, PLAN, SMALL, change, check, commit, git, review, start_repository, weaker


@pytest.fixture(autouse=True)
def repository(tmp_path, monkeypatch):
    start_repository(tmp_path, monkeypatch)


def test_less_headroom_is_shown_and_can_be_limited():
    change(("nodes = 60", "nodes = 54"))
    plan = review()
    assert (plan["holds"], plan["problems"]) == (True, [])
    assert plan["base"]["inputs"] == [{"key": "cluster.nodes", "old": "60", "new": "54"}]
    assert (plan["base"]["headroom"], plan["headroom"]) == pytest.approx((0.095, 0.037), abs=0.005)
    text = check("--base", "main", "--min-headroom", "10%")
    assert text.exit_code == 1
    assert re.search(r"headroom: 9\.5% → 3\.\d%", text.stdout)
    assert max(map(len, text.stdout.splitlines())) <= 80


@pytest.mark.weekly
def test_a_higher_cost_is_shown_and_can_be_limited():
    change(("nodes = 60", "nodes = 600"))
    plan = review("--max-cost-increase", "10%")
    assert plan["cost"] == pytest.approx(10 * plan["base"]["cost"])
    assert (plan["holds"], plan["passed"]) == (True, False)
    assert review("--max-cost-increase", "900%")["passed"]


@pytest.mark.slow
def test_weakened_targets_fail_unless_they_are_allowed():
    change(("nodes = 60", "nodes = 30"), ('"70%"', '"99 %"'), ('tolerate = "zone"', ""))
    plan = review()
    assert (plan["holds"], plan["passed"], weaker(plan)) == (True, False, {"utilisation", "tolerate"})
    assert review("--allow-weaker-targets")["problems"] == []
    assert "FAIL" not in check().stdout


def test_deleted_targets_fail():
    PLAN.write_text(re.sub(r"(?s)\[targets\].*?\n\n", "", BASE).replace("nodes = 60", "nodes = 36"), "utf-8")
    assert weaker(review()) == {"read_p99", "utilisation", "tolerate"}
    alone = check()
    assert "FAIL" not in alone.stdout
    assert "no targets" in alone.stdout


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=['read_p99 = "20 ms"-read_p99 = "0.02 s"-False', '-disk = "99 %"-True'])
@pytest.mark.parametrize(
    ("old", "new", "weakened"),
    [
        ('read_p99 = "20 ms"', 'read_p99 = "0.02 s"', False),
        ('read_p99 = "20 ms"', 'read_p99 = "10 ms"', False),
        ('write_p95 = "20 ms"', 'write_p95 = "30 ms"', True),
        ('availability = "99.9 %"', 'availability = "99 %"', True),
        ('tolerate = "node"', 'tolerate = "zone"', False),
        ('tolerate = ["zone", "node"]', 'tolerate = "zone"', True),
        ('lead_time = "3 months"', 'lead_time = "1 month"', True),
        ('confidence = "99 %"', 'confidence = "60 %"', True),
        ("", 'disk = "99 %"', True),
    ],
)
def test_the_direction_of_each_kind_of_target(old, new, weakened):
    commit({PLAN: SMALL + old})
    change(text=SMALL + new)
    assert bool(weaker(review())) == weakened


@pytest.mark.slow
def test_annotations_mark_the_line_of_the_key():
    change(("nodes = 60", "nodes = 36"), ('"20 ms"', '"30 ms"'))
    lines = PLAN.read_text("utf-8").splitlines()
    output = check("--base", "main", "--output-format", "github").stdout
    marked = re.findall(r"^::(\w+) file=plans/orders.toml,line=(\d+),", output, re.MULTILINE)
    keys = [(level, lines[int(number) - 1].split()[0]) for level, number in marked]
    assert keys == [("notice", "nodes"), ("error", "utilisation"), ("error", "read_p99"), ("warning", "nodes")]
    change(("nodes = 60", "nodes = 600"))
    assert check("--output-format", "github").stdout.startswith("::notice ")


def test_names_stay_text_in_markdown_and_annotations():
    commit({PLAN: SMALL})
    change(text=SMALL + '[events]\n"<img> | [a](b) @all\\n::error::x" = 50.0\n')
    markdown = check("--base", "main", "--output-format", "markdown").stdout
    assert not re.search(r"(?<!\\)[<\[]|@all|^::", markdown, re.MULTILINE)
    rows = [line for line in markdown.splitlines() if line.startswith("|")]
    assert [len(re.findall(r"(?<!\\)\|", row)) for row in rows] == [4] * 4
    *annotations, _ = check("--base", "main", "--output-format", "github").stdout.splitlines()
    assert [line.partition(",")[0] for line in annotations] == [f"::{kind} file={PLAN}" for kind in ("notice", "error")]


@pytest.mark.slow
def test_a_folder_argument_checks_all_its_plans():
    commit({f"plans/more/{name}.toml": SMALL for name in "abcde"} | {"plans/pyproject.toml": "[project]\n"})
    change(("nodes = 60", "nodes = 36"))
    result = check(path="plans")
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (1, "1 failed, 5 passed")
    PLAN.write_text("nodes: 3", encoding="utf-8")
    result = check(path="plans")
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (2, "1 unreadable, 5 passed")


@pytest.mark.weekly
def test_named_files_are_read_at_the_revision():
    system = 'stores.db = "stores/db.toml"\nservices.web = { nodes = 3, capacity = 900, latency = "1 ms", price = 0 }\n'
    system += 'requests.get = { rate = 100, service = "web", calls = ["db"], p99 = "50 ms" }\n'
    store = SMALL.replace("capacity = 5000", 'capacity = 5000, machine = "box", machines = "../../prices.csv"')
    prices = "name,vcpu,memory (GiB),price per year\nbox,8,32,{}\n"
    commit({PLAN: system, "plans/stores/db.toml": store, "prices.csv": prices.format(1000)})
    Path("prices.csv").write_text(prices.format(1500), encoding="utf-8")
    Path("plans/stores/db.toml").write_text(store.replace("nodes = 6", "nodes = 12"), encoding="utf-8")
    change(("50 ms", "80 ms"), text=system)
    plan = review()
    assert (plan["base"]["cost"], plan["cost"]) == pytest.approx((6_000, 18_000))
    assert [key["key"] for key in plan["base"]["inputs"]] == ["db.toml, cluster.nodes", "db.toml, cluster.machines"]
    assert weaker(plan) == {"get p99"}


def test_a_new_plan_and_an_unreadable_base_are_checked_alone():
    commit({PLAN: "nodes: 3"})
    change(text=SMALL)
    Path("new.toml").write_text(SMALL, encoding="utf-8")
    for plan in (review(), review(path="new.toml")):
        assert (plan["passed"], plan["base"], len(plan["notes"])) == (True, None, 1)


def test_a_renamed_plan_keeps_its_base_and_the_base_can_be_a_file():
    Path("old.toml").write_text(BASE, "utf-8")
    change(('"20 ms"', '"30 ms"'))
    assert check("--base", "old.toml").exit_code == 1
    git("mv", PLAN, "moved.toml")
    assert weaker(review(path="moved.toml")) == {"read_p99"}


def test_a_shallow_clone_gets_a_fetch_hint(tmp_path):
    commit({PLAN: SMALL})
    git("clone", "-q", "--depth", "1", tmp_path.as_uri(), "clone")
    result = check("--base", "HEAD^1", path="clone" / PLAN)
    assert result.exit_code == 2
    assert "git fetch --unshallow" in result.stderr


@pytest.mark.parametrize("options", ["--min-headroom 10", "--max-cost-increase 10%", "--base nowhere", "--base ''"])
def test_unclear_options_are_refused(options):
    assert check(*shlex.split(options)).exit_code == 2
