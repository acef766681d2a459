"""Programs that were written for an earlier release run with this one."""

import inspect
import json
import re
import tomllib
from collections import defaultdict
from functools import partial

import pytest
from compatibility import answers, promises, returned, tables
from compatibility.stored import RELEASES, releases_with

from scalemodel import display, hashing, streams, sweep
from scalemodel.plan import Plan

SMALL = {
    "workload": {"rate": 1000, "objects": 10**6, "object_bytes": 1000},
    "cluster": {"nodes": 6, "zones": 3, "capacity": 15_000},
}

CORRECTED_HEADING = ("fullest disk ≤ 100 %", "fullest disk ≤ 80 %")
"""A heading that contains a limit, before and after the limit was corrected."""

FIX_FOR_TODAY = (
    "tight.replace(**tight.evaluate().change.change).evaluate().fix",
    "tight.replace(**tight.with_values({'explore.horizon': 0}).evaluate().change.change).evaluate().fix",
)
"""A plan that needs another fix within the year. A fix lasts the year, unless the horizon restores its old size."""

FREE_FALSE_FAILOVERS = ("configuration.toml').failover()", "configuration.toml').failover(disruption=0)")
"""An answer with a change, and so with a cost. A shorter timeout only pays if false failovers disrupt nobody."""

CACHE_PAYS = {"cluster.capacity": 11_500, "cluster.nodes": 9}
"""A cache is advised for `small` with these values. With its own, only the free traffic of hits made one pay."""

CACHE_ADVICE = re.compile(r"\bsmall(?=\.(cache_size|optimize|recommend)\()")

SET_CACHE_PAYS = " ".join(f"--set {key}={value}" for key, value in CACHE_PAYS.items())
OVERRIDES_FOR_ADVICE = {
    "optimize --json small.toml": SET_CACHE_PAYS,
    "pareto --json small.toml": SET_CACHE_PAYS,
    "evaluate --json passive.toml semisync.toml": "--set rate=4000",
    "evaluate --json stretched.toml contended.toml": "--set rate=3000",
    "evaluate --json scraped.toml": "--set targets.confidence=0.99",
    "forecast --json scraped.toml --set workload.read_fraction=0.9": "--set targets.confidence=0.99",
}
"""Commands whose recorded fields belong to a cache, to fewer nodes or to replica reads, which need other values now."""

WITHDRAWN_ADVICE = re.compile(
    r"(\.change\.(cache|cluster\.nodes) is gone|has the column cache|has an empty cache|has cost of cache|has hit ratio"
    r"|\.change\.(observed\.)?placement\.reads_from is gone"
    r"|has load while it is empty|has time to nine tenths of the hits|cache_size\(\)\.cost is null, and was number)$"
)
"""What those calls may lack with their recorded values, because it describes a change that is no longer advised."""

UNLISTED = {
    "display": "MAX_TITLE_WIDTH MOST_ROWS TITLE",
    "failures": "Chance FAILOVERS_PER_YEAR LIKELY_UP USUAL_NODE USUAL_ZONE",
    "hashing": "FEW Integers KEY_TYPES_MESSAGE KeyBytes Keys MAX_KEYS_WITHOUT_ARROW WANTED",
    "streams": "CHUNK MAX_DRAWS MOST_DRAWS",
    "sweep": "Combine Grid MAX_SEEDS MOST_SEEDS Row TASKS",
}
"""The limits, defaults, texts and type aliases of the modules that were released without an `__all__`."""


@pytest.fixture(scope="module")
def programs():
    return defaultdict(returned.Program)


@pytest.fixture
def program(release, programs):
    """Share results between the releases whose calls read the same plans. The examples got new values in 0.4.0."""
    return programs[(release / "contended.toml").exists()]


def with_paying_cache(expression):
    return CACHE_ADVICE.sub(f"small.with_values({CACHE_PAYS})", expression)


def faults_of(check, call, call_with_advice):
    """Check a recorded call. If its advice is withdrawn, check the parts of that advice with the second call."""
    faults = list(check(call))
    if call_with_advice == call:
        return faults
    return [*(fault for fault in faults if not WITHDRAWN_ADVICE.search(fault)), *check(call_with_advice)]


def command_faults(then, line):
    now = answers.run(line)
    yield from (f"{line}: {fault}" for fault in answers.missing(then.get("json", ""), now.get("json", "")))
    if now["status"] != then["status"]:
        yield f"{line} ends with {now['status']}, and did with {then['status']}"


@releases_with("names.txt")
def test_names_arguments_and_options_are_there(release):
    lines = (release / "names.txt").read_text(encoding="utf-8").splitlines()
    broken = [each for line in lines for each in promises.broken(line)]
    assert not broken, "\n".join(broken)


@pytest.mark.parametrize("subject", UNLISTED)
def test_a_star_import_gives_all_released_names(subject):
    imported = {}
    exec(f"from scalemodel.{subject} import *", imported)
    names = "".join((release / "names.txt").read_text(encoding="utf-8") for release in RELEASES)
    recorded = set(re.findall(rf"^{subject}\.(\w+)", names, re.MULTILINE))
    assert recorded
    assert recorded.union(UNLISTED[subject].split()) <= imported.keys()


def test_renamed_constants_keep_their_former_names():
    assert display.TITLE == display.MAX_TITLE_WIDTH
    assert hashing.FEW == hashing.MAX_KEYS_WITHOUT_ARROW
    assert hashing.WANTED == hashing.KEY_TYPES_MESSAGE
    assert streams.MOST_DRAWS == streams.MAX_DRAWS
    assert sweep.MOST_SEEDS == sweep.MAX_SEEDS


@pytest.mark.slow
@releases_with("answers.json")
def test_tables_have_their_columns(release):
    gone = []
    for expression, columns in json.loads((release / "answers.json").read_text(encoding="utf-8")).items():
        now = answers.columns(expression)
        gone += [f"{expression}: {column}" for column in columns if column not in now]
    assert not gone, "\n".join(gone)


@pytest.mark.slow
@releases_with("commands.json")
def test_commands_end_as_they_did_and_print_the_same_fields(release):
    broken = []
    for line, then in json.loads((release / "commands.json").read_text(encoding="utf-8")).items():
        with_advice = f"{line} {OVERRIDES_FOR_ADVICE[line]}" if line in OVERRIDES_FOR_ADVICE else line
        broken += faults_of(partial(command_faults, then), line, with_advice)
    assert not broken, "\n".join(broken)


@pytest.mark.slow
@releases_with("returned.json")
def test_returned_objects_have_their_attributes_and_methods(release, program):
    recorded = (release / "returned.json").read_text(encoding="utf-8")
    recorded = recorded.replace(*CORRECTED_HEADING).replace(*FIX_FOR_TODAY).replace(*FREE_FALSE_FAILOVERS)
    broken = []
    for expression, members in json.loads(recorded).items():
        for member, then in members.items():
            call = expression + member
            broken += faults_of(partial(returned.broken, program, then=then), call, with_paying_cache(call))
    assert not broken, "\n".join(broken)


@pytest.mark.slow
@releases_with("tables.json")
def test_formatted_tables_have_their_columns(release, program):
    recorded = (release / "tables.json").read_text(encoding="utf-8")
    recorded = recorded.replace(*CORRECTED_HEADING)
    gone = []
    for expression, columns in json.loads(recorded).items():
        gone += faults_of(partial(tables.missing, program, columns=columns), expression, with_paying_cache(expression))
    assert not gone, "\n".join(gone)


@releases_with("plan_keys.txt")
def test_plans_have_their_keys(release):
    refused = []
    for line in (release / "plan_keys.txt").read_text(encoding="utf-8").splitlines():
        contents = tomllib.loads(line.replace("; ", "\n"))
        for name, small in SMALL.items():
            contents[name] = small | contents.get(name, {})
        if "machine" in contents["cluster"] and "operations_per_vcpu" in contents["cluster"]:
            del contents["cluster"]["capacity"]
        observed = contents.get("observed", {})
        if "cpu" in contents["cluster"] or "cpu" in observed:
            del contents["cluster"]["capacity"]
        if contents["workload"].keys() & {"data", "retention"} or "disk" in observed:
            del contents["workload"]["objects"]
        if "history" in contents["workload"]:
            del contents["workload"]["rate"]
        try:
            Plan.of(**contents)
        except (TypeError, ValueError) as error:
            refused.append(f"{line}: {error}")
    assert not refused, "\n".join(refused)


# ---------------------------------------------------------------- would these tests notice?


@pytest.mark.parametrize(
    ("expression", "then", "fault"),
    [
        ("sm.latency.Exponential(1.0).mean()", "number", None),
        ("sm.latency.Exponential(1.0).mean()", "null", None),
        ("sm.latency.Exponential(1.0).mean()", "text", "is number, and was text"),
        ("sm.latency.Exponential(1.0).middle", "number", "AttributeError"),
        ("sm.latency.Exponential(1.0).mean", "(unit=None)", "unit can no longer be given"),
        ("sm.topology.Topology(['a']).to_frame()", "table|node|colour", "no longer has the column colour"),
        ("{'rate': 1}", "mapping|rate", None),
        ("{'rate': 1}", "mapping|rate|peak", "no longer has the key peak"),
    ],
)
def test_a_member_that_is_gone_or_of_another_kind_is_noticed(expression, then, fault):
    faults = returned.broken(returned.Program(), expression, then)
    assert (fault in faults[0]) if fault else not faults


def test_a_column_that_is_gone_from_a_formatted_table_is_noticed():
    expression = "sm.topology.Topology(['a'])"
    faults = tables.missing(returned.Program(), expression, ["node", "colour"])
    assert faults == [f"{expression} no longer has the column colour"]


def before(law, node=3, *, how="quick", seed=0):
    """The function of the older release."""


THEN = "(law, node=3, *, how: ['quick', 'exact'] = 'quick', seed=0)"


@pytest.mark.parametrize(
    ("now", "said"),
    [
        ("(law, node=3, *, how: ['quick', 'exact', 'both'] = 'quick', seed=0, more=None)", []),
        ("(law, node=5, *, how='quick', seed=0)", []),  # a number that was corrected
        ("(law, *, how='quick', seed=0)", ["node can no longer be given by its place", "the argument node is gone"]),
        ("(law, node=3, *, seed=0)", ["the argument how is gone"]),
        (
            "(node, law, *, how='quick', seed=0)",
            ["law was at place 1", "node was at place 2", "node must now be given"],
        ),
        ("(law, node=3, *, how='exact', seed=0)", ["how is 'exact' unless given, and was 'quick'"]),
        ("(law, node=3, *, how: ['quick'] = 'quick', seed=0)", ["how can no longer be 'exact'"]),
        ("(law, node=3, *, how='quick', seed=1)", ["seed is 1 unless given, and was 0"]),
        ("(law, node=3, zone=..., *, how='quick', seed=0, disk)", ["now needs disk"]),
    ],
)
def test_a_call_that_no_longer_works_is_noticed(now, said):
    scope = {}
    exec(f"def function{now}: ...", scope)
    calls = promises.calls(promises.signature(THEN), inspect.signature(scope["function"]), scope["function"], "cache")
    assert list(calls) == said


def test_an_argument_with_a_new_name_may_keep_the_old_one():
    def function(*laws, **options):
        """Take `law` by its old name, as `distribution` is called now."""
        if unknown := options.keys() - {"distribution", "law", "node", "how", "seed"}:
            raise TypeError(f"function() got an unexpected keyword argument {unknown.pop()!r}")
        raise ValueError("a law is missing")

    scope = {}
    exec("def now(distribution, node=3, *, how='quick', seed=0): ...", scope)
    function.__signature__ = inspect.signature(scope["now"])
    assert list(promises.calls(promises.signature(THEN), function.__signature__, function, "cache")) == []
    assert list(promises.calls(promises.signature("(part)"), function.__signature__, function, "cache")) == [
        "the argument part is gone"
    ]


@pytest.mark.parametrize(
    ("then", "now", "said"),
    [
        (
            {"a": 1, "b": [{"name": "x", "c": None}]},
            {"b": [{"name": "x", "c": 2, "d": 3}, {"name": "y"}], "a": 0.5},
            [],
        ),
        ({"a": 1}, {"b": 1}, [".a is gone"]),
        ({"a": 1}, {"a": "1"}, [".a is text, and was number"]),
        ({"a": 1}, {"a": None}, []),
        ([{"name": "x"}], [{"name": "y"}], [" no longer has x"]),
        ([{"c": 1}, {"c": "1"}], [{"d": 1}], ["[].c is gone"]),
        ({"a": {"b": 1}}, {"a": [1]}, [".a is built otherwise"]),
    ],
)
def test_a_field_that_is_gone_or_of_another_kind_is_noticed(then, now, said):
    assert list(answers.missing(answers.shape(then), answers.shape(now))) == said
