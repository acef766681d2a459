"""Which guesses the answer to a question rests on: the question is answered again at the ends of their ranges.

A question tries the adverse end of a guess first, unless the plan misses a target on the question's subject. Its line
"Assumed" lists the guesses that set its figures. For example, it lists disk operations only if the disk can be the
busiest resource, or if the answer sizes the cluster.

Under another guess, `cache-size` compares its chosen size with no cache, and with caches of 0.01%, 1%, 10%, half and
all of the objects.

The verdict, `check` and `compare` try the guesses that affect a target. The advice tries the same on the recommended
design. It changes if that design fails, or if today's, a smaller or a 10% cheaper one lasts until the horizon.

A question or a forecast tries the guesses that name it, and those that decide the verdict or the advice. It changes if
its decision does, or if its figure (for an availability, the downtime) moves by a quarter.
"""

import math
from collections.abc import Callable, Hashable, Iterator, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any, NamedTuple, cast

from ...errors import InputError
from ..cluster_model.model import ClusterModel
from ..cluster_model.state.uncertain_defaults import End, Variation
from ..evaluation.decision import Decision
from ..evaluation.estimates.estimates import Estimate
from ..file.descriptions.cluster_description import ClusterDescription
from .subject_search import cached_by_identity, rechecking

MIN_MOVE = 0.25
"""Share by which the figure of a decision must move to make it another answer."""


class Gist(NamedTuple):
    """What a decision comes to.

    Attributes
    ----------
    choice : hashable
        Equal for two answers that decide the same.
    clause : str
        The decision in a few words.
    figure : float, optional
        The figure that it states. For an availability, that is the downtime.
    compatible_choices : tuple
        The choices of other answers that leave this advice standing.
    """

    choice: Hashable
    clause: str
    figure: float | None = None
    compatible_choices: tuple[Hashable, ...] = ()

    def also_valid_if_targets_missed(self) -> "Gist":
        """Return the gist of a verdict whose advice stands if a guess only makes the plan miss its targets."""
        return self._replace(compatible_choices=(False,))

    def differs_from(self, other: "Gist") -> bool:
        """Return whether this is another decision, or its figure has moved from that of the other.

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
        return abs(self.figure - other.figure) > MIN_MOVE * abs(other.figure)


def answer_estimates(
    plan: Any,
    decision: Decision[Any],
    gist: Gist,
    gist_for: Callable[[Any], Gist],
    candidates: Iterator[tuple[Variation[Any], list[End[Any]]]],
) -> Iterator[Estimate]:
    """Yield the guesses that change an answer, each with the first of its ends that does."""
    tried_ends = set()
    for variation, ends in candidates:
        identity = variation.name, frozenset(end.label for end in ends), tuple(variation.components)
        if identity in tried_ends:  # either end of a guess may be the adverse one
            continue
        tried_ends.add(identity)
        for end in ends:
            try:
                with rechecking(decision):
                    other_gist = gist_for(_plan_at(plan, end))
            except InputError:  # the plan or the question rules this end out
                continue
            if other_gist.differs_from(gist):
                estimate = Estimate(variation, end, other_gist.clause, "answer", tuple(variation.components))
                yield estimate._replace(moves_only_figure=other_gist.choice == gist.choice)
                break


@cached_by_identity
def _plan_at(plan: Any, end: End[Any]) -> Any:
    """Return a plan at an end. All questions get the same object, and so share its evaluation."""
    if end.vary is None:
        return plan.with_values(end.keys)
    if isinstance(plan, ClusterDescription):
        return varied_cluster(plan, end.vary)
    return replace(plan, system=end.vary(plan._model).system)


def varied_cluster(plan: ClusterDescription, vary: Callable[[ClusterModel], ClusterModel]) -> ClusterDescription:
    """Return a plan with a change of its model that no key can state."""
    return _VariedCluster.of_plan(plan, vary)


@dataclass(frozen=True, eq=False, repr=False)
class _VariedCluster(ClusterDescription):
    """A plan at an end that no key can state. It stays there when a question tries a change."""

    _original: ClusterDescription | None = None
    _vary: Callable[[ClusterModel], ClusterModel] | None = None

    @classmethod
    def of_plan(cls, plan: ClusterDescription, vary: Callable[[ClusterModel], ClusterModel]) -> "_VariedCluster":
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
