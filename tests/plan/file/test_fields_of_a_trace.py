"""A plan names the fields of its log as `Trace.read` does, and says how the log was read."""

from pathlib import Path

import pytest
from http_logs import ROLES, START, access_line, log_lines, saved, whole_gets
from repositories import PLAN, check, commit, review, start_repository

from scalemodel import Plan, read_plan
from scalemodel.cache import miss_ratio_curve
from scalemodel.errors import InputError
from scalemodel.plan.cluster_model.state.state import Model
from scalemodel.workload import Trace

REQUESTS = whole_gets()
EXPECTED = Trace(REQUESTS["path"], REQUESTS["bytes"])


def cluster_with(trace, **cache):
    workload = {"rate": 1000, "trace": trace}
    return Plan.of(workload=workload, cluster={"nodes": 3, "capacity": 5000}, cache=cache or {"objects": 20})


def system_with(trace, objects=20):
    part = {"nodes": 2, "latency": "1 ms", "capacity": 9000}
    return Plan.of(
        requests={"page": {"rate": 1000, "service": "web"}},
        services={"web": part | {"calls": ["hot"]}, "db": part},
        caches={"hot": part | {"calls": ["db"], "hits": {"trace": trace, "objects": objects}}},
    )


def hits_of(system):
    return system.system.parts["hot"].hits


def notes_of(plan, kind):
    return " ".join(note.text for note in plan.evaluate()._caveats.notes() if note.kind == kind)


def table_for(tmp_path, server, parts=1):
    for part in range(parts):
        saved(tmp_path / "logs", log_lines(server, REQUESTS[part::parts]), f"{part}.log")
    return {"file": str(tmp_path / "logs"), **ROLES[server]}


@pytest.mark.parametrize("parts", [1, 3])
@pytest.mark.parametrize("server", ROLES)
def test_each_servers_log_gives_the_same_hits(tmp_path, server, parts):
    table = table_for(tmp_path, server, parts)
    trace = cluster_with(table).workload.popularity.recording.trace
    assert (trace.ids.tolist(), trace.sizes.tolist()) == (EXPECTED.ids.tolist(), EXPECTED.sizes.tolist())
    assert hits_of(system_with(table)) == pytest.approx(1 - miss_ratio_curve(EXPECTED).at(20))


def test_count_and_order_are_those_of_mrc(tmp_path):
    for part, operations in enumerate([("get", "set"), ("get",)]):
        saved(tmp_path, [f"cart:{cart} {operation}" for cart in range(40) for operation in operations], f"{part}.log")
    table = {"file": str(tmp_path), "key": 1, "operation": 2, "order": "given"}
    hits = [hits_of(system_with(table | {"count": count}, 40)) for count in ("reads", "requests")]
    assert hits == pytest.approx([1 / 2, 2 / 3])


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("plan_with", [cluster_with, system_with])
def test_a_plan_says_how_its_log_was_read_and_what_that_assumes(tmp_path, plan_with):
    plan = plan_with(table_for(tmp_path, "nginx", 3))
    assert "every response can be stored" in notes_of(plan, "assumed")
    assert "3 files overlap from 2026-03-02" in notes_of(plan, "other")
    assert "read as access-log: key from path (guessed)" in notes_of(plan, "other")
    assert "A trace in 3 files is too short" in notes_of(plan, "doubt")
    plan = plan_with(table_for(tmp_path, "squid", 3) | {"ttl": 2})
    assert "trace.status" in notes_of(plan, "assumed")
    assert "Fields left out: 3, 4, 8, 9, 10." in notes_of(plan, "other")
    assert "ignores its TTLs" not in notes_of(plan, "doubt")
    without_operations = {name: value for name, value in table_for(tmp_path, "squid", 3).items() if name != "operation"}
    assert "ignores its TTLs" not in notes_of(plan_with(without_operations | {"ttl": 2}), "doubt")
    assert "ignores its TTLs" in notes_of(plan_with(without_operations | {"ttl": 2, "count": "requests"}), "doubt")


@pytest.mark.slow
@pytest.mark.parametrize("plan_with", [cluster_with, system_with])
def test_the_name_of_a_field_stays_text(tmp_path, plan_with):
    lines = ['5 ms,"<b>""k""</b>",10 kB,1 h,n', *(f"{START + row},k{row % 9},500,60,{row % 2}" for row in range(99))]
    roles = {"key": ['<b>"k"</b>', 5], "time": "5 ms", "size": "10 kB", "ttl": "1 h"}
    plan = plan_with({"file": str(saved(tmp_path, lines, "log.csv")), **roles})
    path = plan.to_toml(tmp_path / "plan.toml")
    assert all(f'{role} = "{roles[role]}"' in path.read_text("utf-8") for role in ("time", "size", "ttl"))
    assert read_plan(path) == plan
    if plan_with is system_with:  # whose report is much quicker
        page = Path(plan.report(tmp_path / "report.html")).read_text("utf-8")
        assert "&lt;b&gt;" in page
        assert '<b>"k"' not in page


@pytest.mark.parametrize(
    ("roles", "message"),
    [({"column": 7}, "both name the field"), ({"size": True}, "size"), ({"ttl": 19}, "has no field 19")],
)
def test_a_wrong_field_is_refused(tmp_path, roles, message):
    with pytest.raises((InputError, TypeError), match=message):
        cluster_with(table_for(tmp_path, "squid") | roles)


def test_a_range_request_does_not_let_a_small_cache_pass(tmp_path):
    lines = [access_line(f"/{row // 2 % 5}", 10**6 if row % 2 else 2, 206, second=row) for row in range(100)]
    plan = cluster_with(str(saved(tmp_path, lines)), bytes="2 MB")
    assert Model(plan.design, plan.workload).hits(1000).hit_ratio == pytest.approx(0.5)


def log_of(start, size):
    return "time,key,size\n" + "".join(f"{START + start + 2 * row},{row % 9},{size}\n" for row in range(50))


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("trace", ['"logs/**/*.csv"', '"logs"', '{ file = ["logs/day=1", "logs/d*=2/*"] }'])
def test_check_sees_each_changed_file(tmp_path, monkeypatch, trace):
    text = f'system = "dynamodb"\nworkload = {{ rate = 2000, trace = {trace} }}\ncluster.pricing = "on-demand"\n'
    start_repository(tmp_path, monkeypatch, text + "targets.cost = 1e9\n")
    first, second, third, fourth = (PLAN.parent / f"logs/day={1 + part // 2}/{part}.csv" for part in range(4))
    commit({first: log_of(0, 500), second: log_of(100, 500), third: log_of(200, 500)})
    first.write_text(log_of(0, 500), "utf-8")
    (first.parent / "_SUCCESS").touch()
    assert "No input has changed" in check("--base", "main").output
    first.write_text(log_of(0, 500) + f"{START + 99},9,500\n", "utf-8")
    third.unlink()
    fourth.write_text(log_of(200, 20_000), "utf-8")
    result = review("--max-cost-increase", "10%")
    changes = {Path(change["old"]).name: change["new"] for change in result["base"]["inputs"]}
    assert changes == {"0.csv": "modified file", "2.csv": "deleted file", "3.csv": "added file"}
    assert not result["passed"]


def test_data_in_memory_has_roles_and_an_origin_too(tmp_path):
    plan = cluster_with({"file": REQUESTS[::-1].assign(site="a"), "key": ["site", "path"], "time": "date", "size": 3})
    trace = plan.workload.popularity.recording.trace
    assert (trace.ids.tolist(), trace.sizes.tolist()) == (EXPECTED.ids.tolist(), EXPECTED.sizes.tolist())
    with pytest.raises(InputError, match="is no DataFrame"):
        cluster_with({"file": REQUESTS["path"], "size": 3})
    plan = cluster_with(Trace.read(saved(tmp_path, log_lines("nginx", REQUESTS))))
    assert plan.workload.popularity.recording.trace.origin.assumption
