"""The sentences on the headroom, for a cluster and for a whole system."""

from ....capacity import Overload
from ....display import format_count, format_share, format_time
from ...cluster_model.checks.situations import down
from ...cluster_model.design.clients import Clients, client_timeout
from ...evaluation.display.wording import headroom_text
from ...evaluation.figures import percent_text
from ...forecasting.data_alert import alert_order
from ...history.months import month_name
from ...values.shape import Detail, Essential, paragraph
from ...values.text import joined, sentence
from ..advice import AnswerWording
from ..analysis import Analysis
from ..answer_estimates import Gist
from .analysis import HeadroomAnalysis, HeadroomRow


def headroom_headline(analysis: Analysis) -> str:
    """Return the verdict's sentence on the headroom, without a full stop."""
    evaluation = analysis.evaluation
    if not evaluation.holds:
        return f"No headroom: {next(iter(evaluation.breaches), 'the plan misses its targets')}"
    text = headroom_text(evaluation.words, evaluation.limit, analysis.decision.data_factor)
    if evaluation.outlook is not None and (past := evaluation.outlook.past_excess):
        return f"{text} That is too little for another peak like that of {month_name(past.month)}"
    return text.removesuffix(".")


def headroom_gist(analysis: Analysis) -> Gist:
    """Return whether there is any headroom, and how much."""
    decision = analysis.decision
    if not decision.holds:
        return Gist("none", "there is no headroom")
    if decision.words.unlimited(decision.limit):
        return Gist("unlimited", "no target limits the load")
    return Gist("some", f"the headroom is {percent_text(decision.headroom)}", decision.headroom)


def findings(analysis: HeadroomAnalysis) -> tuple[str, ...]:
    """Say how long the headroom lasts, at which load to alert, and what a spike does."""
    return analysis.evaluation.lasts, Essential(_alert_text(analysis)), Essential(_spike_text(analysis))


def beyond_clause(limit: HeadroomRow) -> str:
    """Describe what happens above a limit."""
    return f"{limit.above} with {down(limit.situation.lost)}" if limit.situation.lost else limit.above


def _alert_text(analysis: HeadroomAnalysis) -> str:
    limit = analysis.lowest_limit
    if limit is None:
        return ""
    alert = alert_order(analysis.decision.outlook, f"at {format_count(limit.rate)} requests/s")
    if not analysis.plan.design.placing.partition:
        alert += f" ({format_share(analysis.utilisation_at_lowest_limit)} average node utilisation)"
    return paragraph(f"{alert}.", Detail(f"At that load, {beyond_clause(limit)}."))


def _spike_text(analysis: HeadroomAnalysis) -> str:
    queue = analysis.spike_queue
    unit = "partition" if analysis.plan.design.placing.partition else "node"
    spike = f"a {format_time(analysis.duration)} spike to {analysis.spike:g} times the peak load"
    if queue is None or not queue.overloaded:
        return f"The {unit}s can absorb {spike}."
    if analysis.plan.workload.load.peak() >= analysis.capacity:
        return f"The busiest {unit} is overloaded at peak, even without a spike."
    effect: str = Detail(f"Requests wait up to {format_time(queue.longest_wait)}.")
    if queue.refused_share:
        outcome = "are throttled" if unit == "partition" else "time out"
        effect = f"During the spike, {format_share(analysis.refused_share)} of requests {outcome}."
    condition = _ignored_reaction(queue, analysis.plan.design.clients)
    overload = joined(condition, f"{spike} overloads the {unit}s for {format_time(queue.overloaded)}")
    return paragraph(sentence(overload), effect, _retry_warning(analysis) if condition else "")


def _ignored_reaction(queue: Overload, clients: Clients | None) -> str:
    """Name what real clients would do during an overload, which its duration leaves out. Empty if nothing."""
    if queue.refused_share:
        return "without retries," if clients is not None and clients.policy.calls_per_request > 1 else ""
    return "without timeouts or retries," if queue.longest_wait > client_timeout(clients) else ""


def _retry_warning(analysis: HeadroomAnalysis) -> str:
    if analysis.recovers_from_spike:
        return ""
    policy = analysis.clients.policy
    whose = "default clients" if analysis.plan.design.clients is None else "plan's clients"
    settings = f"{format_time(policy.timeout)} timeout, {policy.calls_per_request} attempts"
    effect = f"With the {whose} ({settings}), retries keep the nodes overloaded afterwards."
    return paragraph(effect, Detail("See `scalemodel ask recovery`."))


WORDING = AnswerWording[HeadroomAnalysis](headroom_headline, findings, headroom_gist)
