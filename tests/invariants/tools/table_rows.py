"""A row that describes a setting or a design has the figures of the plan to which a user applies it.

A reader turns each row into keys from what the row shows, and from nothing else. Run this file with plan files or with
seeds of typical plans, to print the violations.
"""

import math
import re
import sys
import tempfile
import tomllib
from pathlib import Path
from typing import NamedTuple

import pandas as pd
from plan_answers import SYSTEM_QUESTIONS, PlanAnswers
from plan_variants import nodes_of
from typical_plans import write_typical_plan

from scalemodel.errors import InputError
from scalemodel.plan import Plan
from scalemodel.plan.questions import QUESTIONS
from scalemodel.units import minutes, years

ROUNDING = 0.005
"""Tables show at most three significant digits."""

ROUNDED_CACHE = 0.03
"""The tolerance of a row that shows a cache, whose size is itself rounded."""


class Row(NamedTuple):
    """The keys that a row states, and its figures by their names in `FIGURES`."""

    label: str
    change: dict
    figures: dict
    is_at_horizon: bool = False
    tolerance: float = ROUNDING


def _situation(plan, name="the peak"):
    """Return a row of the evaluation's table. A plan without a peak has only its mean."""
    situations = pd.DataFrame(plan.evaluate()._situations()).set_index("situation")
    return situations.loc[name if name in situations.index else "today"]


def _peak(plan):
    states = {situation.name: state for situation, state in plan.evaluate()._decision.states.items()}
    return states.get("the peak") or states["today"]


def _headroom(plan):
    evaluation = plan.evaluate()
    return (
        None
        if evaluation._decision.words.unlimited(evaluation._decision.limit)
        else evaluation._decision.limit.factor - 1
    )


def _meets(plan, metric, situation=None):
    missed = plan.evaluate()._decision.missed
    return not any(check.target.metric.name == metric and situation in (None, check.situation.name) for check in missed)


def _own_timers(plan):
    election = plan.failover()._analysis.election
    timers = plan.failover().timers.to_frame()
    is_own = (timers["heartbeat_ms"] - 1e3 * election.heartbeat).abs() < 1e-6
    return timers[is_own & ((timers["timeout_low_ms"] - 1e3 * election.low[0]).abs() < 1e-6)].iloc[0]


FIGURES = {
    "passes": lambda plan: not plan.evaluate()._decision.missed,
    "holds": lambda plan: plan.evaluate().holds,
    "nodes": lambda plan: plan.design.nodes if isinstance(plan, Plan) else sum(nodes_of(plan).values()),
    "nodes and managed partitions": lambda plan: plan.evaluate()._decision.planned.node_count,
    "cost": lambda plan: plan.evaluate().cost,
    "headroom": _headroom,
    "months": lambda plan: plan.evaluate().months,
    "utilisation": lambda plan: _situation(plan)["busiest_utilisation"],
    "utilisation in": lambda plan, name: _situation(plan, name)["busiest_utilisation"],
    "read_p50": lambda plan: _peak(plan).reads.quantile(0.5),
    "read_p99": lambda plan: _situation(plan)["read_p99"],
    "write_p99": lambda plan: _situation(plan)["write_p99"],
    "stale_reads": lambda plan: _peak(plan).stale_reads(plan.targets.stale_after) or 0.0,
    "unavailability": lambda plan: None if (up := plan.evaluate().availability) is None else 1 - up,
    "meets": _meets,
    "saturation": lambda plan: plan.headroom()._analysis.capacity,
    "fullest_to_mean": lambda plan: plan.load_balance().fullest_to_mean,
    "mean_p50": lambda plan: plan.leader_placement().mean_p50_now,
    "takeover": lambda plan: plan.failover().takeover,
    "leaderless": lambda plan: _own_timers(plan)["downtime_per_year_s"],
    "losses": lambda plan, cause: plan.data_loss()._analysis.planned_loss.per_year[cause],
    "recovery": lambda plan: plan.recovery().recovery,
    "recovers_up_to": lambda plan: plan.recovery().highest_utilisation,
}


# ---- the readers


def _records(table):
    return table.to_frame().to_dict("records")


def _settings(text):
    """Return the keys of a cell such as ``clients.timeout = "1 s", clients.attempts = 3``."""
    settings = re.split(r", (?=[\w.]+ = |remove )(?![^{]*})", text) if text else []
    pairs = (setting.removeprefix("remove ").partition(" = ") for setting in settings)
    return {key: tomllib.loads(f"value = {value}")["value"] if value else None for key, _, value in pairs}


def _passes(row):
    """Return whether a row claims to meet all targets. A row without a mark does."""
    return row.get("missed target", "none") == "none"


def token_rows(answer):
    for row in _records(answer.parts["tokens"]):
        count, way = re.match(r"([\d,]*) ?(\w+)", label := row["each_node_has"]).groups()
        if not count:  # the imported ring
            change = {}
        elif way == "points":
            change = {"placement.vnodes": int(count.replace(",", ""))}
        else:
            change = {"placement.num_tokens": int(count), "placement.allocation": way.replace("allocated", "replicas")}
        figures = {"utilisation": row["busiest_node_percent"] / 100, "fullest_to_mean": row["fullest_node_to_mean"]}
        yield Row(label, change, figures | {"passes": _passes(row)})


def remedy_rows(answer):
    situation, _ = answer._analysis.worst
    table = answer.parts["remedies"]
    for row in table.to_frame().join(table._formatted[["setting", "missed target"]]).to_dict("records"):
        figures = {("utilisation in", situation.name): row["busiest_percent"] / 100, "passes": _passes(row)}
        yield Row(row["with"], _settings(row["setting"]), figures)


def hedge_rows(answer):
    for row in _records(answer.parts["one more replica"]):
        change = {"clients.hedge": f"{max(row['delay_ms'], 0.001)} ms"}
        if math.isinf(row["delay_ms"]):
            change = {"clients.hedge": None} if answer.plan.value("clients.hedge") else {}
        if row.get("adds_retry_budget"):
            change["clients.budget"] = "tokens"
        figures = {"utilisation": row["node_utilisation_percent"] / 100, "passes": _passes(row)}
        figures |= {"read_p50": row["p50_ms"] / 1e3, "read_p99": row["p99_ms"] / 1e3}
        yield Row(row["one more replica"], change, figures)


def level_rows(answer):
    """A store has its own names for levels, so the keys are those that the answer would propose."""
    for level, row in zip(answer._analysis.ranked, _records(answer), strict=True):
        figures = {f"{side}_p99": row[f"{side}_p99_ms"] / 1e3 for side in ("read", "write")}
        figures |= {"stale_reads": row["stale_reads_percent"] / 100, "passes": row["targets"] != "missed"}
        yield Row(row["consistency"], answer._analysis.keys_of(level.design), figures)


def leader_rows(answer):
    for home, row in zip(answer._analysis.ranked, _records(answer), strict=True):
        figures = {"mean_p50": row["request_p50_ms"] / 1e3, "passes": row["targets"] == "met"}
        yield Row(row["leader_in"], answer._analysis.keys_of(home.design), figures)


def quorum_rows(answer):
    """The other rows need a custom client, or a snitch, for which a plan has no key."""
    for row in _records(answer):
        if match := re.fullmatch(r"reads wait for (\d), writes for (\d)", label := row["quorums"]):
            consistency = {"reads": int(match[1]), "writes": int(match[2])}
        elif label == "a majority, requests spread evenly":
            consistency = "LOCAL_QUORUM"
        else:
            continue
        figures = {"utilisation": row["node_utilisation_percent"] / 100, "saturation": row["requests_per_s"]}
        figures["meets", "utilisation", "the peak"] = row.get("target") != "missed"
        yield Row(label, {"consistency": consistency}, figures)


def timer_rows(answer):
    for row in _records(answer.parts["timers"]):
        change = {f"risks.election.{name}": f"{row[f'{name}_ms']} ms" for name in ("heartbeat", "timeout")}
        figures = {"takeover": row["downtime_per_loss_ms"] / 1e3, "leaderless": row["downtime_per_year_seconds"]}
        yield Row(str(change), change, figures | {"passes": _passes(row)})


def loss_rows(answer):
    """Backups and faster repairs are no keys of a plan. The other rows are shown only if they meet the targets."""
    for label in answer.table["design"]:
        if match := re.match(r"(\d+) (replicas|tokens)", label):
            row = next(row for row in _records(answer) if row["with"].startswith(match[0]))
            change = answer._analysis.checked_measures[row["with"]].fix.change
            figures = {("losses", cause): row[cause] for cause in answer._analysis.planned_loss.per_year}
            if nodes := re.search(r"on ([\d,]+) nodes", label):
                figures["nodes"] = int(nodes[1].replace(",", ""))
            yield Row(label, change, figures | {"passes": True})


def client_rows(answer):
    for row in _records(answer):
        figures = {"recovery": row["recovery_seconds"], "recovers_up_to": row["recovers_up_to_percent"] / 100}
        if answer.plan.targets.recovery is not None:
            figures["meets", "recovery"] = row.get("target") != "missed"
        yield Row(row["clients"], _settings(row["setting"]), figures)


def layout_rows(answer):
    """Other replicas can need other levels, so the keys are those that the answer would propose.

    The answer says if its rows leave out timeouts, or if more replicas may need more capacity for a failed region.
    """
    without_timeouts = {"clients": None} if "without timeouts" in answer.table._repr_html_() else {}
    may_need_nodes = any("more nodes than shown" in reason for reason in answer.reasons)
    for layout, row in zip(answer._analysis.layouts_by_size, _records(answer), strict=True):
        figures = {"unavailability": row["downtime_minutes"] * minutes / years}
        figures["nodes"] = row.get("nodes", answer.plan.design.nodes)
        if answer.plan.targets.availability:
            figures["meets", "availability"] = row["target"] == "met"
        change = answer._analysis.keys_of(layout.design) | without_timeouts
        if may_need_nodes and layout.design.replicas > answer.plan.design.replicas:
            change["cluster.capacity"] = layout.design.replicas * answer.plan.design.capacity
        yield Row(str(layout), change, figures)


def step_rows(answer):
    """The cost of a step is that of its month, which the tests of forecasts check."""
    for step in answer.steps.to_dict("records"):
        yield Row(step["label"], step["change"], {"nodes": step["nodes"]})


def option_rows(result):
    for option in result.options:
        figures = {"nodes and managed partitions": option.nodes, "cost": option.cost, "headroom": option.headroom}
        yield Row(option.label, option.change, figures)


def _design_figures(row):
    names = ("utilisation", "read_p99", "write_p99", "unavailability", "nodes")
    return {name: row[name] for name in names} | {"passes": not row.get("broken")}


def _design_change(plan, row):
    """Return the keys for the choices and the nodes of a row of designs."""
    design = plan.design
    change = {} if design.splits else {"cluster.nodes": int(row["nodes"])}
    if row.get("regions"):
        sizes = (part.split(" in ") for part in row["regions"].split(", "))
        change = {"cluster.regions": {region: int(nodes) for nodes, region in sizes}}
    if row.get("replicas", design.replicas) != design.replicas and not design.placing.is_fully_replicated:
        change["placement.replicas"] = row["replicas"]
    change |= {
        f"cluster.{name}": row[name]
        for name in ("zones", "machine")
        if row.get(name, getattr(design, name)) != getattr(design, name)
    }
    if row.get("cache") == "none":
        change |= {"cache": None} if design.cache else {}
    elif "cache" in row:
        size, _, unit = row["cache"].rpartition(" ")
        change[f"cache.{unit}"] = size.replace(" ", "") + ("B" if unit == "bytes" else "")
    return change


def explored_rows(plan, result):
    for row in _records(result):
        if not math.isnan(row["nodes"]):
            change = _design_change(plan, row)
            yield Row(str(change), change, _design_figures(row), True, ROUNDED_CACHE)


def front_rows(result):
    for row, change in zip(_records(result), result.changes, strict=True):
        yield Row(str(change), change, _design_figures(row), is_at_horizon=True)


def optimum_rows(optimum):
    if optimum.found:
        yield Row("the optimum", optimum.change, _design_figures(_records(optimum)[0]), is_at_horizon=True)


def system_design_rows(plan, result):
    for row in _records(result):
        if "without" not in row["design"] and not math.isnan(row["nodes"]):
            counts = {table: int(row[table.split(".")[1]]) for table in nodes_of(plan)}
            change = {f"{table}.nodes": count for table, count in counts.items() if count != nodes_of(plan)[table]}
            change |= _settings(row["design"] if " = " in row["design"] else row.get("other_changes", ""))
            yield Row(row["design"], change, {"cost": row["cost"], "passes": row["meets_targets"]}, is_at_horizon=True)


def compared_rows(answers, *, sized):
    plan = answers.plan
    if answers.is_cluster:
        nodes, step = plan.design.nodes, plan.design.step
        varied = {"rate": [rate := plan.workload.load.mean(), 2 * rate]}
        varied |= {} if sized or plan.value("cluster.nodes") is None else {"nodes": [nodes, nodes + step]}
    else:
        varied = {"workload.peak": [1.2, 3]}
    for row in _records(plan.compare(sized=sized, **varied)):
        figures = {"holds": row["holds"], "nodes": row["nodes"], "cost": row["cost"]}
        figures |= {f"{side}_p99": row[name] for side in ("read", "write") if (name := f"{side} p99") in row}
        if row["nodes"] is not None and not math.isnan(row["nodes"]):
            yield Row(row["name"], row["changes"], figures)


# ---- the tables

QUESTION_TABLES = {
    ("load-balance", "tokens"): token_rows,
    ("hot-keys", "remedies"): remedy_rows,
    ("tail-latency", "one more replica"): hedge_rows,
    ("consistency", ""): level_rows,
    ("leader-placement", ""): leader_rows,
    ("quorum-systems", ""): quorum_rows,
    ("replicas-and-zones", ""): layout_rows,
    ("failover", "timers"): timer_rows,
    ("data-loss", ""): loss_rows,
    ("recovery", ""): client_rows,
    ("forecast", "steps"): step_rows,
}
"""The tables whose rows are settings or designs, by question and part. The main table has no name.

Those of `cache-size` are applied in tests/plan/questions/test_cache_rows.py.
"""


OTHER_TABLES = {
    "load-balance": [""],
    "moving-data": ["", "disks", "throttles"],
    "hot-keys": [""],
    "tail-latency": ["", "idle"],
    "consistency": ["levels"],
    "leader-placement": ["medians"],
    "quorum-systems": ["older zone", "throughput"],
    "cold-cache": ["", "refill", "expiry"],
    "replicas-and-zones": ["downtimes", "causes", "losses", "factors", "zones"],
    "failover": ["", "steps", "downtime"],
    "data-loss": ["causes"],
    "headroom": ["", "latency", "spike", "utilisation"],
    "recovery": ["calls", "outage"],
    "load-tests": ["", "latency", "next test"],
    "forecast": [""],
}
"""The tables whose rows are nodes, keys, situations, times or causes, or need what no key of a plan can state."""

SEARCH_TABLES = {
    "optimize": lambda answers: optimum_rows(answers.optimum),
    "optimize options": lambda answers: option_rows(answers.optimum),
    "explore": lambda answers: explored_rows(answers.plan, answers.plan.explore(progress=False)),
    "pareto": lambda answers: front_rows(answers.plan.pareto()),
    "compare": lambda answers: compared_rows(answers, sized=False),
    "compare --sized": lambda answers: compared_rows(answers, sized=True),
}
SYSTEM_TABLES = {
    "explore": lambda answers: system_design_rows(answers.plan, answers.plan.explore(progress=False)),
    **{name: SEARCH_TABLES[name] for name in ("optimize options", "compare", "compare --sized")},
}


def rows_of(answers, command):
    """Return the rows that are settings or designs, in the tables of a search or of a question and its options."""
    searches = SEARCH_TABLES if answers.is_cluster else SYSTEM_TABLES
    if command in searches:
        return list(searches[command](answers))
    answer = answers.plan._ask(command)
    if not answer.applies:
        return []
    has_tables = answers.is_cluster or command == "forecast"
    readers = [reader for (question, _), reader in QUESTION_TABLES.items() if question == command and has_tables]
    return [row for reader in (*readers, option_rows) for row in reader(answer)]


def all_violations(answers):
    """Yield the violations in the tables of all commands, except those that refuse the plan."""
    commands = [*QUESTIONS, *SEARCH_TABLES] if answers.is_cluster else [*SYSTEM_QUESTIONS, *SYSTEM_TABLES]
    for command in commands:
        if command.startswith("optimize") and answers.optimum is None:
            continue
        try:
            rows = rows_of(answers, command)
        except InputError:
            continue
        yield from violations(answers, command, rows)


def violations(answers, table, rows):
    """Yield a sentence for each figure of a row that the changed plan does not have."""
    for row in rows:
        plan = answers.applied(row.change)
        if plan is None:
            yield f"{table}: {row.label}: {row.change} is refused"
            continue
        plan = answers.at_horizon(plan) if row.is_at_horizon else plan
        for figure, shown in row.figures.items():
            name, *arguments = figure if isinstance(figure, tuple) else (figure,)
            if _differs(shown, actual := FIGURES[name](plan, *arguments), row.tolerance):
                yield f"{table}: {row.label} shows {figure} {shown}, but {row.change} gives {actual}"


def _differs(shown, actual, tolerance):
    is_unknown = [value is None or value != value for value in (shown, actual)]  # NaN differs from itself
    if any(is_unknown):
        return not all(is_unknown)
    return not math.isclose(shown, actual, rel_tol=tolerance, abs_tol=1e-12)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        for argument in sys.argv[1:]:
            path = write_typical_plan(int(argument), Path(folder)) if argument.isdigit() else Path(argument)
            for violation in all_violations(PlanAnswers(path)):
                print(f"{path.stem}: {violation}", flush=True)
