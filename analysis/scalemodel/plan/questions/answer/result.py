"""How a question is asked, and the answer to one that does not apply."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial, wraps
from types import FunctionType
from typing import Any, NoReturn, cast

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base.scalar_arguments import scalar_parameters, with_plain_scalars
from ...file.descriptions.cluster_description import ClusterDescription
from ...wording.text import sentence
from .advice import AnswerWording
from .analysis import Analysis
from .answer_estimates import Gist
from .base_result import Result
from .tables import NotApplicable


def question[**P, R: Result](name: str) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Decorate the function that answers a question about a plan.

    The answer gets the question's name, and an `_ask` function that repeats the call for another plan. With `_ask`, the
    answer tests whether it would change if an uncertain default had another value.
    """

    def decorate(answer_for: Callable[..., R]) -> Callable[..., R]:
        scalars = scalar_parameters(cast(FunctionType, answer_for))

        @wraps(answer_for)
        def ask(plan: Any, *options: Any, **named_options: Any) -> R:
            options = with_plain_scalars(scalars, (plan, *options), named_options)[1:]
            answer = answer_for(plan, *options, **named_options)
            object.__setattr__(answer, "_question", name)
            if answer._ask is None:  # some answers bring their own, faster function
                object.__setattr__(answer, "_ask", partial(_ask_again, ask, options, named_options))
            return answer

        return ask

    return decorate


def _ask_again[R: Result](
    ask: Callable[..., R], options: Sequence[Any], named_options: Mapping[str, Any], plan: Any
) -> R:
    return ask(plan, *options, **named_options)


@dataclass(frozen=True, eq=False, repr=False)
class DoesNotApply(Result):
    """The answer to a question that does not apply to the plan's store.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    why : str
        Why the question does not apply.
    instead : str
        The question to ask instead.
    _rests_on_guess : bool
        Whether the question might apply if an uncertain default had another value.
    """

    plan: ClusterDescription
    why: str
    instead: str
    _rests_on_guess: bool = False
    applies = False

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_") or name in ("why", "instead"):  # copy and pickle ask before the fields are set
            raise AttributeError(name)
        raise AttributeError(f"the answer has no `{name}`, because the question does not apply: {self.why}")

    @cached_property
    def _wording(self) -> AnswerWording[Analysis]:  # type: ignore[override]
        headline = (
            f"This question does not apply to your plan. {sentence(self.why)} Try `scalemodel ask {self.instead}`"
        )
        # A choice of None skips the test of whether other values of the uncertain defaults change the answer.
        choice = "does not apply" if self._rests_on_guess else None
        summary = Gist(choice, clause=f"this question does not apply, because {self.why}")
        return AnswerWording(headline=lambda _: headline, gist=lambda _: summary)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """An empty mapping, because nothing was computed."""
        return {}

    def to_frame(self) -> pd.DataFrame:
        """Return an empty table.

        Returns
        -------
        DataFrame
            A frame without rows or columns, so that its ``empty`` is True.
        """
        return pd.DataFrame()

    def plot(self, ax: Axes | None = None) -> None:
        """Draw nothing.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            Ignored.
        """

    def _part(self, name: str) -> NotApplicable:
        """Return an empty placeholder."""
        return NotApplicable()

    @property
    def table(self) -> NotApplicable:
        """An empty placeholder."""
        return NotApplicable()
