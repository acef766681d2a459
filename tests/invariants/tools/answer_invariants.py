"""What holds between the sentences, the tables and the commands of any plan. Each invariant yields its violations."""

import re

from plan_variants import NODE_FACTORS, passes, scaled_load

from scalemodel.plan.wording.note import texts_of
from scalemodel.plan.wording.text import money

OTHER_COSTS = r"Of this,.*?\. |the table costs \S+ instead of"
"""The parts of a cost, and the cost in another billing mode. They can equal the cost of an option by chance."""

NO_SIZE_CLAIMS = (
    "No resize lasts",
    "No number of nodes is enough",
    "no number of nodes is enough",
    "No change was found",
)


def the_steps_end_at_the_recommendation(answers):
    """15. Forecast to its horizon, a growing plan has a step exactly if a change is recommended, and ends at that.

    Steps for an uncertain demand are sized for a confidence.
    """
    outlook = answers.evaluation._decision.outlook
    if not answers.horizon or not outlook.is_certain or not answers.evaluation._decision.search.lasts_horizon:
        return
    if answers.recommended is None:
        return
    steps = answers.json["forecast"]["steps"]
    change = answers.recommended.change
    if (last_change := steps[-1]["change"] if steps else {}) != change:
        yield f"the steps end at {last_change}, and the recommendation is {change}"


def a_design_has_one_cost(answers):
    """16. An answer has the cost of a design for one load, and names that load unless it is today's."""
    if not answers.horizon:
        return
    texts = {"evaluate": str(answers.evaluation)} | {name: str(result) for name, result in answers.searches.items()}
    for command, text in texts.items():
        words = " ".join(text.split())
        is_later = command != "evaluate"
        if is_later and "Costs are for the load" not in words:
            yield f"{command} does not name its load"
        if is_later and not answers.evaluation._decision.search.lasts_horizon:
            continue
        options = answers.searches[command].options if is_later else answers.options
        plans = [answers.plan, *(answers.applied(option.change) for option in options)]
        today, later = (
            {money(variant.evaluate().cost) for variant in variants if variant.evaluate().cost}
            for variants in (plans, map(answers.at_horizon, plans))
        )
        figures = set(re.findall(r"(?<=\$)[\d,]*\d|[\d,]+(?=/year)", re.sub(OTHER_COSTS, "", words)))
        wrong_costs = figures & (today - later if is_later else later - today)
        if wrong_costs and (not is_later or figures & (later - today)):
            yield f"{command} has {sorted(wrong_costs)}, which is for another load"


def a_claim_about_sizes_is_true(answers):
    """17. Nodes are said not to help only if none meet the failed check, and no size only if no resize does."""
    evaluation = answers.evaluation
    if answers.is_cluster and "Adding nodes does not help" in evaluation._finding:
        design = answers.plan.design
        failed_check = evaluation._decision.failure.target.metric, evaluation._decision.failure.situation.name
        for nodes in {design.step * round(factor * design.nodes / design.step + 0.5) for factor in NODE_FACTORS}:
            plan = None if design.nodes_in else answers.applied({"cluster.nodes": nodes})
            if plan is None or nodes > (design.placing.most_nodes or nodes) or plan.design.replicas == 1 < nodes:
                continue
            if failed_check not in {
                (check.target.metric, check.situation.name) for check in plan.evaluate()._decision.missed
            }:
                yield f"nodes are said not to help, but {nodes} meet the check"
    resize = answers.recommended
    if resize is None or resize.disruption not in ("none", "resize") or not evaluation._decision.search.lasts_horizon:
        return
    column = answers.sized_column
    record = column._record
    notes = [*record.sizing_notes, *texts_of([*record.evaluation._caveats.doubts, *record.model_notes])]
    texts = {"evaluate": str(evaluation), "compare --sized": " ".join([column.note, *notes])}
    texts |= {command: answer.decision for command, answer in answers.questions.items()}
    if answers.is_thorough:
        texts["sensitivity"] = answers.plan.sensitivity()._notes[0]
    for command, text in texts.items():
        if claims := [claim for claim in NO_SIZE_CLAIMS if claim in " ".join(text.split())]:
            yield f"{command} says {claims}, and evaluate has {resize.label}"


def the_headroom_is_exact(answers):
    """18. A passing plan passes with a load just within its headroom, and fails with 2% more."""
    evaluation = answers.evaluation
    limit = evaluation._decision.limit
    if not evaluation.holds or not 1 < limit.factor < 1000 or evaluation._decision.words.unlimited(limit):
        return
    if not passes(answers.applied(scaled_load(answers.plan, 0.995 * limit.factor))):
        yield f"targets are missed within the headroom of {limit.factor:.4g}"
    if passes(answers.applied(scaled_load(answers.plan, 1.02 * limit.factor))):
        yield f"targets are met 2% beyond the headroom of {limit.factor:.4g}"


ANSWER_INVARIANTS = {
    15: the_steps_end_at_the_recommendation,
    16: a_design_has_one_cost,
    17: a_claim_about_sizes_is_true,
    18: the_headroom_is_exact,
}
