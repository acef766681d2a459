"""The options and the sentences that the page of a comparison has in addition to its text."""

from collections.abc import Iterator, Sequence

from ....display import format_count
from ...cluster_model.model import ClusterModel
from ...file.inputs.differences import value_text
from ...forecasting.outlook import growing
from ...forecasting.wording import assumed_growth
from ...wording.text import joined, listed, per_year
from .comparison_wording import (
    failure_details,
    failure_text,
    gains_over_best,
    is_cheaper,
    lifetime_text,
    lost_write_notes,
    offer_texts,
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


def omission_text(shown: Sequence[EvaluatedOption], count: int, best: EvaluatedOption | None) -> str:
    """Say which options the page leaves out, if any."""
    if len(shown) == count:
        return ""
    rule = "have most headroom"
    if best is not None:
        rule = f"are nearest in {'size' if best.cost is None else 'cost'} to the best"
    return f"Of {count:,} options, this page shows the first and the {len(shown) - 1} that {rule}."


def tradeoff_texts(passing: Sequence[EvaluatedOption], lost_guarantees: str) -> list[str]:
    """Say what the first of the passing options gives up: guarantees, time, and what each of the others offers."""
    best = passing[0]
    texts = [lost_guarantees, *lost_write_notes([best]), lifetime_text(best), *_forgone_texts(passing)]
    nothing = "No other option in the table meets all targets with a clear gain over it."
    return list(filter(None, texts)) or [nothing]


def _forgone_texts(passing: Sequence[EvaluatedOption]) -> Iterator[str]:
    best = passing[0]
    for option, gains in zip(passing[1:], gains_over_best(passing), strict=True):
        if option.cost is not None and best.cost is not None and is_cheaper(option, best):
            gains.insert(0, f"a saving of {per_year(best.cost - option.cost, option.decision.words.currency)}")
        if gains:
            yield f'"{option.name}" offers {listed(gains[:MAX_GAINS_ON_PAGE])}.'


def loser_texts(passing: Sequence[EvaluatedOption]) -> Iterator[str]:
    """Say why each passing option after the best loses. If a cost is unknown, they are ranked by their nodes."""
    best_nodes = passing[0].figures.nodes
    is_ranked_by_nodes = any(option.cost is None for option in passing)
    for option, text in zip(passing[1:], offer_texts(passing, max_gains=0), strict=True):
        nodes = option.figures.nodes
        is_larger = is_ranked_by_nodes and nodes and best_nodes and nodes > best_nodes
        yield joined(text, f"It has {nodes:,} nodes (instead of {best_nodes:,})." if is_larger else "")


def whole_failure_text(option: EvaluatedOption) -> str:
    """Say which target an option misses, why, and what would repair it."""
    if not isinstance(option.decision.planned, ClusterModel):  # its details would repeat the short sentence
        return failure_text(option)
    return joined(short_failure_text(option), option.note, failure_details(option))


def storage_notes(option: EvaluatedOption) -> Iterator[str]:
    """Explain how writes can be lost with more nodes than an option has."""
    for design in option.figures.stores.values():
        if (storage := design.placing.storage) is not None:
            yield f'"Writes lost with" counts the nodes of the shared storage, which keeps {storage.copies} copies.'


def requirement_texts(option: EvaluatedOption) -> Iterator[str]:
    """State the load, its growth and the targets of an option, which the reader of a page has not seen."""
    decision = option.decision
    model = growing(decision.planned)
    if isinstance(model, ClusterModel) or not any(request.users for request in decision.planned.system.requests):
        peak_rate = model.rate * model.demand.peak
        yield f"The load is {format_count(model.rate)} requests/s ({format_count(peak_rate)} at peak)."
    if decision.outlook is not None:
        yield assumed_growth(decision.outlook)
    limits = (target for target in decision.planned.targets if target.metric.name not in QUORUM_METRICS)
    texts = list(dict.fromkeys(map(decision.words.target, limits)))
    if tolerated := option.plan.value("targets.tolerate"):
        texts.append(f"tolerated failure: {value_text(tolerated)}")
    if texts:
        yield f"Targets: {'; '.join(texts)}."
