"""The sentences of the answer on load tests."""

from collections.abc import Iterator

from ...._planner.fix import Fix
from ....display import format_count, format_share, format_time
from ...cluster_model.model import ClusterModel
from ...cluster_model.state.resources import OBSERVED_KEYS
from ...evaluation.display.wording import changes_text, keys_text
from ...file.inputs.lower_bound import BOUND_KEY
from ...file.inputs.stated_load import requests_per_stated_request
from ...file.tables.observed import MEASUREMENTS
from ...wording.shape import Essential
from ...wording.text import counted, joined, listed
from ..answer.advice import AnswerWording
from .analysis import LoadTestAnalysis
from .measured_plan import CAPACITY_KEY, ERRORS_KEY, Disagreement, MeasuredPlan


def _headline(tests: LoadTestAnalysis) -> str:
    """State the change that the measurements require, or the test to run if there are no measurements."""
    measurements = tests.measurements
    if measurements is None:
        nodes = "one node" if tests.tested_nodes == 1 else f"{tests.tested_nodes:,} nodes"
        rate = format_count(tests.next_test_rate)
        return f"Test {nodes} with up to {rate} requests/s, to match the load of the busiest node{tests.when}"
    if tests.beyond_bound is not None:
        return "Not confirmed: test with more load"
    basis = "the measured node capacity" if measurements.uses_tested_capacity else "the observed CPU"
    text = f"With {basis}, {_consequence(tests)}"
    if any(map(measurements.is_guessed, measurements.overloads)):
        text += ", if the test had the plan's amount of data"
    more_nodes = tests.nodes_at_low_end
    if more_nodes is None or tests.nodes is None or more_nodes <= max(tests.nodes, tests.plan.design.nodes):
        return text
    return f"{text}. At the low end of the measured range, {more_nodes:,} nodes are needed"


def _consequence(tests: LoadTestAnalysis) -> str:
    decision = tests.measured_decision
    fix = decision.recommended_fix
    if fix is None:
        return f"no change is needed{tests.when}" if tests.at_horizon.holds else "no change meets all targets"
    when = tests.when
    if decision.missed and when:
        when = f" now, to last {decision.period(decision.horizon)}" if decision.search.lasts_horizon else " now"
    return f"the cluster needs {changes_text(decision.words, fix)}{_kept_nodes_clause(tests, fix)}{when}"


def _kept_nodes_clause(tests: LoadTestAnalysis, fix: Fix[ClusterModel]) -> str:
    """Give the node count of a new machine, which the change itself names only if it differs."""
    current = tests.plan.design
    changed = fix.model.design
    is_only_new_machine = changed.machine != current.machine and changed.nodes == current.nodes
    return f" on its {counted(changed.nodes, 'node')}" if is_only_new_machine else ""


def _findings(tests: LoadTestAnalysis) -> tuple[str, ...]:
    """State the measured capacity, the inputs that disagree with it, the first missed target, and the next steps."""
    export_command = f"scalemodel export PLAN --to locust --share {tests.next_test.share:g}"
    measurements = tests.measurements
    if measurements is None:
        return (
            f"The plan assumes that a node can serve {format_count(tests.plan.design.capacity)} operations/s. "
            "To verify that, add load until latency rises.",
            Essential(joined(_sharing_text(tests), f"Generate the test in the table with `{export_command}`.")),
            Essential("Then evaluate the results with `scalemodel ask load-tests PLAN -o log=FILE`."),
        )
    purpose = "match the busiest node" if tests.beyond_bound is None else "confirm the busiest node's headroom"
    rate = format_count(tests.next_test_rate)
    next_step = f"Next, test at up to {rate} requests/s, to {purpose}{tests.when}: `{export_command}`."
    return (
        joined(_capacity_text(measurements), *_other_results(measurements)),
        Essential(_verdict_text(tests)),
        Essential(joined(_sharing_text(tests), _messages_text(measurements), settings_text(tests), next_step)),
    )


def _capacity_text(measurements: MeasuredPlan) -> str:
    low, value, high = measurements.capacity
    interval = f" ({format_count(low)} to {format_count(high)})" if high > low else ""
    least = "at least " if measurements.node.is_lower_bound else ""
    tested = f"{least}{format_count(value)} operations/s{interval}"
    if (rival := measurements.cpu_rival) is not None:
        return _both_text(rival, tested, "the observed CPU gives", format_count(rival.observed))
    return (
        f"The measured node capacity is {tested}. The plan assumes {format_count(measurements.plan.design.capacity)}."
    )


def _both_text(rival: Disagreement, tested: str, source: str, observed: str) -> str:
    """Give the figures of the test and of the observation, and say which one counts."""
    if rival.uses_test:
        return f"The test gives {tested}, which is used, although {source} {observed}."
    return f"The test gives {tested}, but {source} {observed}, which is used."


def _other_results(measurements: MeasuredPlan) -> Iterator[str]:
    """Yield the failed requests, and the plan's other inputs that disagree with the test."""
    if measurements.failed_share:
        yield f"{format_share(measurements.failed_share)} of the test's requests failed below the capacity."
    for rival in measurements.latency_rivals:
        tested = f"a {rival.key.replace('_', ' ')} of {format_time(rival.tested)} at the observed load"
        yield _both_text(rival, tested, f"observed.{rival.key} is", format_time(rival.observed))
    if overloads := measurements.overloads:
        resource = max(overloads, key=overloads.__getitem__)
        served = f"The test served {format_count(measurements.served_rate)} requests/s"
        limit = f"would limit it to {format_count(measurements.served_rate / overloads[resource])}"
        if measurements.is_guessed(resource):
            yield f"{served}, but the assumed {resource} {limit}. Set observed.{OBSERVED_KEYS[resource]}."
        else:
            yield f"{served}, but the plan's {resource} {limit}, which is used."


def _verdict_text(tests: LoadTestAnalysis) -> str:
    """State the first missed target. A lower bound shows no overload, so only the other misses count beside it."""
    if (faster := tests.beyond_bound) is None:
        return tests.at_horizon._finding
    limit = tests.plan.targets.utilisation
    if limit is not None and limit < tests.busiest_node_rate / tests.measured_plan.design.capacity <= 1:
        extent = f"It confirms the load{tests.when}, but not the headroom of a {format_share(limit)} limit."
    else:
        extent = f"Its load is too low to confirm the plan{tests.when}."
    bound = f"The test did not saturate the nodes, so it shows only a lower bound. {extent}"
    return bound if faster.holds else f"{bound} Faster nodes would also miss a target. {faster._finding}"


def _sharing_text(tests: LoadTestAnalysis) -> str:
    """Say what the tested nodes are assumed to have in common with the plan."""
    shard_count = tests.tested.design.placing.searched_shards or 0
    shared = ["the plan's replication", "consistency levels"] if tests.tested_nodes > 1 else []
    if shard_count > 1:
        shared.append(f"{shard_count:.0f} shards")
    subject = "The tested nodes are" if tests.tested_nodes > 1 else "The tested node is"
    place = " within one region" if len(tests.plan.design.regions) > 1 else ""
    return f"{subject} assumed to have {listed(shared)}{place}." if shared else ""


def _messages_text(measurements: MeasuredPlan) -> str:
    """Say how the rate of a log without labels was read, in a store with consumer groups."""
    groups = requests_per_stated_request(measurements.plan._tables) - 1
    if not groups or measurements.node.load.read_fraction is not None:
        return ""
    return f"The test's rate counts as messages produced, each read by {counted(groups, 'consumer group')}."


def settings_text(tests: LoadTestAnalysis) -> str:
    """Name the lines without which other answers miss the change that the test calls for."""
    if tests.at_horizon.holds or tests.beyond_bound is not None:
        return ""
    settings = tests.measured_settings
    lines: dict[str, object] = {
        key: float(f"{settings[key]:.4g}") for key in (CAPACITY_KEY, ERRORS_KEY) if key in settings
    }
    lines |= {BOUND_KEY: True} if settings.get(BOUND_KEY) else {}
    if CAPACITY_KEY in lines and tests.plan.value("observed.cpu") is not None:
        has_other_measurements = len(tests.plan.value("observed").keys() & MEASUREMENTS) > 1
        lines |= {"observed.cpu" if has_other_measurements else "observed": None}
    return f"To use the test in other answers, change the plan: {keys_text(lines)}." if lines else ""


WORDING = AnswerWording(_headline, _findings)
