"""The options and the sentences that the page of a comparison has in addition to its text."""

from collections.abc import Iterator, Sequence

from ....display import format_count
from ...cluster_model.model import ClusterModel
from ...file.inputs.differences import value_text
from ...forecasting.outlook import growing
from ...wording.text import joined, listed
from .comparison_wording import (
    failure_details,
    failure_text,
    gains_over_best,
    lifetime_text,
    lost_write_notes,
    short_failure_text,
)
from .evaluated_option import EvaluatedOption

MAX_OPTIONS_ON_PAGE = 12
"""With more options, the page would need a third sheet."""

MAX_GAINS_ON_PAGE = 3

QUORUM_METRICS = ("tolerate", "without_quorum")
"""Their targets follow from the tolerated failure."""


def options_on_page(options: Sequence[EvaluatedOption], best: EvaluatedOption | None) -> list[EvaluatedOption]:
    """Return the options that fit the page, in their order: the best, the first, and the best one's nearest rivals."""

    def distance(option: EvaluatedOption) -> tuple[bool, float]:
        is_other = option is not best and option is not options[0]
        if best is None:
            return is_other, -round(option.headroom, 2)
        if option.evaluated_cost is None or best.cost is None:
            return is_other, abs((option.evaluated_nodes or 0) - (best.nodes or 0))
        return is_other, round(abs(option.evaluated_cost - best.cost))

    if len(options) <= MAX_OPTIONS_ON_PAGE:
        return list(options)
    nearest = sorted(options, key=distance)[:MAX_OPTIONS_ON_PAGE]
    return [option for option in options if option in nearest]


def omission_text(shown_count: int, count: int, *, has_best: bool) -> str:
    """Say which options the page leaves out, if any."""
    if shown_count == count:
        return ""
    rule = "are nearest in cost to the best" if has_best else "have most headroom"
    return f"Of {count:,} options, this page shows the first and the {shown_count - 1} that {rule}."


def tradeoff_texts(passing: Sequence[EvaluatedOption], lost_guarantees: str) -> list[str]:
    """Say what the first of the passing options gives up: guarantees, time, and what each of the others offers."""
    best = passing[0]
    texts = [lost_guarantees, *lost_write_notes([best]), lifetime_text(best), *_forgone_texts(passing)]
    nothing = "No other option meets all targets with a clear gain over it."
    return list(filter(None, texts)) or [nothing]


def _forgone_texts(passing: Sequence[EvaluatedOption]) -> Iterator[str]:
    for option, gains in zip(passing[1:], gains_over_best(passing), strict=True):
        if gains:
            yield f'"{option.name}" offers {listed(gains[:MAX_GAINS_ON_PAGE])}.'


def whole_failure_text(option: EvaluatedOption) -> str:
    """Say which target an option misses, why, and what would repair it."""
    if not isinstance(option.decision.planned, ClusterModel):  # its details would repeat the short sentence
        return failure_text(option)
    return joined(short_failure_text(option), failure_details(option), option.note)


def requirement_texts(option: EvaluatedOption) -> Iterator[str]:
    """State the load and the targets of an option, which the reader of a page has not seen."""
    decision = option.decision
    model = growing(decision.planned)
    if isinstance(model, ClusterModel) or not any(request.users for request in decision.planned.system.requests):
        peak_rate = model.rate * model.demand.peak
        yield f"The load is {format_count(model.rate)} requests/s ({format_count(peak_rate)} at peak)."
    limits = (target for target in decision.planned.targets if target.metric.name not in QUORUM_METRICS)
    texts = list(dict.fromkeys(map(decision.words.target, limits)))
    if tolerated := option.plan.value("targets.tolerate"):
        texts.append(f"tolerated failure: {value_text(tolerated)}")
    if texts:
        yield f"Targets: {'; '.join(texts)}."
