"""Find the uncertain defaults that change the answer to a question.

An uncertain default (`Variation`, or "guess") stands in for a fact that the plan omits, such as the CPU cost of a
request. The question is answered again with the default at each `End` of its plausible range. The answer has changed if
its decision differs, or if its main figure moves by more than a quarter.

A question or a forecast tries the defaults that name it in `GUESSES`, and those that decide the verdict or the advice.
It tries the adverse end first, unless the plan misses a target on the question's subject. Its line "Assumed" lists the
defaults that set its figures: disk operations, for example, only if the disk can be the busiest resource or the answer
states a cluster size. At each end, `cache-size` compares its chosen size with no cache, and with caches of 0.01%, 1%,
10%, half and all of the objects.

The verdict, `check` and `compare` try the defaults that affect a target. The advice tries the same on the recommended
design. It changes if that design fails, or if today's, a smaller or a 10% cheaper one lasts until the horizon.
"""

import math
from collections.abc import Callable, Hashable, Iterator, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any, NamedTuple, cast

from ....errors import InputError
from ...cluster_model.model import ClusterModel
from ...cluster_model.state.uncertain_defaults import End, Variation
from ...evaluation.decision import Decision
from ...evaluation.estimates.estimates import Estimate
from ...file.descriptions.cluster_description import ClusterDescription
from .subject_search import cached_by_identity, rechecking

MIN_RELATIVE_CHANGE = 0.25
"""Share by which the main figure must change for an answer to count as different."""


class Gist(NamedTuple):
    """A summary of an answer, to compare it with the answer under other assumptions.

    Attributes
    ----------
    choice : hashable
        Identifies the decision, such as "keep". None if no assumption can change the decision.
    clause : str
        The decision in a few words.
    figure : float, optional
        The main figure of the answer. For an availability, that is the downtime.
    compatible_choices : tuple
        Other values of `choice` that do not count as a different decision.
    """

    choice: Hashable
    clause: str
    figure: float | None = None
    compatible_choices: tuple[Hashable, ...] = ()

    def also_valid_if_targets_missed(self) -> Gist:
        """Return a copy that still counts as the same answer if the plan misses its targets."""
        targets_missed = False  # the `choice` of `verdict_gist` for a failing plan
        return self._replace(compatible_choices=(targets_missed,))

    def differs_from(self, other: Gist) -> bool:
        """Return whether this answer has another decision than `other`, or a clearly different figure.

        Examples
        --------
        >>> [Gist("keep", "", figure).differs_from(Gist("keep", "", 1.0)) for figure in (0.7, 0.8, 1.2, 1.3)]
        [True, False, False, True]
        """
        if self.choice in other.compatible_choices or (self.clause and self.clause == other.clause):
            return False
        if self.choice != other.choice or self.figure is None or other.figure is None:
            return (self.choice, self.figure) != (other.choice, other.figure)
        if math.isinf(other.figure):
            return self.figure != other.figure
        return abs(self.figure - other.figure) > MIN_RELATIVE_CHANGE * abs(other.figure)


def answer_estimates(
    plan: Any,
    decision: Decision[Any],
    original: Gist,
    summarise_answer: Callable[[Any], Gist],
    candidates: Iterator[tuple[Variation[Any], list[End[Any]]]],
) -> Iterator[Estimate]:
    """Yield the uncertain defaults that change the `original` answer.

    Each candidate is a default with the ends of its range to try. The first end that changes the answer is reported.
    """
    already_tried = set()
    for variation, ends in candidates:
        identity = variation.name, frozenset(end.label for end in ends), tuple(variation.components)
        if identity in already_tried:  # the same ends can come again in another order
            continue
        already_tried.add(identity)
        for end in ends:
            try:
                with rechecking(decision):
                    varied = summarise_answer(_plan_at(plan, end))
            except InputError:  # the plan or the question rules this end out
                continue
            if varied.differs_from(original):
                estimate = Estimate(variation, end, varied.clause, "answer", tuple(variation.components))
                yield estimate._replace(moves_only_figure=varied.choice == original.choice)
                break


@cached_by_identity
def _plan_at(plan: Any, end: End[Any]) -> Any:
    """Return the plan with an uncertain default at one end of its range. Questions share the cached result."""
    if end.vary is None:
        return plan._varied(end.keys)
    if isinstance(plan, ClusterDescription):
        return varied_cluster(plan, end.vary)
    return replace(plan, system=end.vary(plan._model).system)


def varied_cluster(plan: ClusterDescription, vary: Callable[[ClusterModel], ClusterModel]) -> ClusterDescription:
    """Return a plan whose model is modified by `vary`, for a change that no setting can express."""
    return _VariedCluster.of_plan(plan, vary)


@dataclass(frozen=True, eq=False, repr=False)
class _VariedCluster(ClusterDescription):
    """A plan with a modified model. When a question edits the plan's settings, `_vary` is applied again."""

    _original: ClusterDescription | None = None
    _vary: Callable[[ClusterModel], ClusterModel] | None = None

    @classmethod
    def of_plan(cls, plan: ClusterDescription, vary: Callable[[ClusterModel], ClusterModel]) -> _VariedCluster:
        model = vary(plan._model)
        values = {field.name: getattr(plan, field.name) for field in fields(ClusterDescription)}
        values |= {
            "design": model.design,
            "workload": model.workload,
            "space": replace(plan.space, design=model.design),
        }
        return cls(**values, _original=plan, _vary=vary)

    def _of_tables(self, tables: Mapping[str, Any]) -> Any:
        assert self._vary is not None
        return self.of_plan(cast(ClusterDescription, self._original)._of_tables(tables), self._vary)
