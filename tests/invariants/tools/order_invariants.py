"""Invariants against needless orders and noise. Each function yields a text for each violation."""

import math
import re

from plan_variants import scaled_load

from scalemodel.plan.cluster_model.state.resources import stored_bytes
from scalemodel.units import GB

FIRST_OUTCOME_SAVES = r"With [^,.]*, (no change is needed|a cheaper change is enough|the plan passes)"


def words(answer):
    return " ".join(str(answer).split())


def a_needless_order_says_so(answers):
    """If a third of the default CPU time makes the change needless or a tenth cheaper, the first estimate says so."""
    plan = answers.plan
    if not answers.is_cluster or plan.value("observed") or not answers.fixes:
        return
    cpu = next((default.value for default in plan.assumed if default.key == "cluster.cpu"), None)
    faster_plan = cpu and answers.applied({"cluster.cpu": {name: time / 3 for name, time in cpu.items()}})
    if not faster_plan:
        return
    if answers.evaluation.holds and answers.lasts(faster_plan):
        decided = [estimate["decides"] for estimate in answers.json["estimates"]]
        if decided[:1] != ["advice"] or "no change is needed" not in words(answers.evaluation):
            yield "the plan lasts with a cheaper CPU, and the answer does not say so"
    elif (
        answers.evaluation._decision.search.lasts_horizon and (other := faster_plan.evaluate().recommended) is not None
    ):
        cost = answers.at_horizon(answers.applied(answers.recommended.change)).evaluate().cost
        other_cost = answers.at_horizon(faster_plan.replace(**other.change)).evaluate().cost
        if cost and other_cost <= 0.9 * cost and not re.search(FIRST_OUTCOME_SAVES, words(answers.evaluation)):
            yield f"{other.label} is enough with a cheaper CPU, and the answer does not say so"


def default_shards_have_the_advised_size(answers):
    if not answers.is_cluster:
        return
    design = answers.plan.design
    if design.placing.default_shards and not design.placing.has_rolling_indices:
        size = (stored_bytes(design, answers.plan.workload) or 0.0) / design.replicas / design.placing.default_shards
        if size > 50.001 * GB:
            yield f"a shard has {size / GB:.0f} GB"


def a_forecast_follows_the_pricing(answers):
    """Without growth, a year costs what `evaluate` says, whether reserved or on demand."""
    if not answers.is_cluster or answers.evaluation._decision.missed or answers.plan.uncertain:
        return
    if answers.plan._timeline.readings or answers.plan.workload._accumulation:
        return
    for pricing in ("reserved", "on-demand"):
        plan = answers.applied({"cluster.pricing": pricing, "workload.growth": 1e-6, "events": {}})
        if plan is None or not (evaluation := plan.evaluate()).holds:
            continue
        cost = plan.forecast(months=12).cost
        if not math.isclose(cost or 0.0, evaluation.cost or 0.0, rel_tol=1e-3):
            yield f"{pricing}, a year costs {cost} in the forecast, and {evaluation.cost} in the evaluation"


def a_forecast_hides_no_component_or_warning(answers):
    if answers.evaluation._decision.outlook is None:
        return
    forecast = answers.plan.forecast()
    text = words(forecast)
    caveats = answers.evaluation._caveats
    for warning in (*caveats.doubts, *caveats.risks):
        if words(warning.text) not in text:
            yield f"the forecast lacks: {warning.text}"
    keys = [] if answers.is_cluster else [key for change in forecast.steps["change"] for key in change]
    for name in {key.split(".")[1] for key in keys} & set(answers.evaluation._decision.outlook.model.nodes):
        if f"for {name}" not in text:
            yield f"the forecast has no step for {name}"


def ordinary_readings_draw_no_warning(answers):
    """A quiet peak is ordinary, and so is a request that takes 30 times the default CPU time."""
    plan = answers.plan
    rows = [row for row in answers.json["calibration"] if row["resource"] == "cpu" and row["modelled"]]
    if not answers.is_cluster or not rows:
        return
    rate = plan.value("observed.rate")
    slow = {"observed.rate": rate * rows[0]["observed"] / rows[0]["modelled"] / 30}
    quiet = {"observed.cpu": 0.06, "workload.rate": rate / 2, "workload.peak": 2}
    if plan.value("workload.ingest") and not plan.design.placing.sequential:  # its writes add to the rate
        quiet |= {"workload.rate": None} | scaled_load(plan, rate / 2 / plan.workload.load.mean())
    for change, warning in ((slow, "observed.cpu is"), (quiet, "Observe at the daily peak")):
        variant = answers.applied(change)
        if variant is not None and any(warning in doubt.text for doubt in variant.evaluate()._caveats.doubts):
            yield f'{change} draws "{warning}"'


def the_smaller_sizes_agree(answers):
    """Nothing is the cheapest above a cheaper option, and a cluster lists the resize that `optimize` recommends."""
    optimum = answers.optimum
    if optimum is None or not answers.optimum_json["found"] or answers.plan.uncertain:
        return
    costs = [option._fix.sized_for.cost or math.inf for option in optimum.options]
    if "Cheapest" in str(optimum) and min(costs) < 0.999 * (answers.optimum_json["cost"] or 0.0):
        yield f"an option for {min(costs)} is below the cheapest design"
    best = optimum.recommended
    if answers.is_cluster and answers.evaluation._decision._may_shrink and not answers.plan.space.choices:
        is_saving = best.disruption == "resize" and (best.cost or math.inf) < (answers.evaluation.cost or 0.0)
        if is_saving and best.change not in [option.change for option in answers.options]:
            yield f"evaluate does not list {best.label}"


def a_question_names_its_own_defaults(answers):
    if not answers.is_cluster:
        return
    for name, key in (("moving-data", "cluster.rebalance_bandwidth"), ("failover", "risks.failovers_per_year")):
        answer = answers.plan._ask(name)
        caveats = " ".join(answer.caveats)
        if answer.applies and (key in caveats) != (answers.plan.value(key) is None):
            yield f"{name} is wrong about {key}: {caveats}"
        if not answer.change and any(other in caveats for other in ("observed.cpu", "observed.iops", "alpha")):
            yield f"{name} names a default that sets none of its figures: {caveats}"


ORDER_INVARIANTS = {
    61: a_needless_order_says_so,
    62: default_shards_have_the_advised_size,
    63: a_forecast_follows_the_pricing,
    64: a_forecast_hides_no_component_or_warning,
    65: ordinary_readings_draw_no_warning,
    66: the_smaller_sizes_agree,
    67: a_question_names_its_own_defaults,
}
