"""The numbers that a notebook teaches with: those of its first cell, of the reader's plan, or of an example."""

import os
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Self, cast

lazy from IPython.display import display

from ..._base import check as _check
from ...display import Answer, Shown
from ...errors import missing_file_as_input_error
from ...units import minutes
from ..parameters import PLAN_NUMBERS, parameter_text, with_parameters
from ..plan import Plan
from ..questions.answer.result import Result
from ..wording.text import joined, sentence
from .context import LessonContext
from .examples import example_plan
from .first_cell import read_first_cell
from .framing import framing_of
from .framing.base import Framing
from .notices import cluster_text, no_cache_text, overload_text, remedy_text, what_if_text, without_idle_what_if
from .numbers import Numbers
from .openings import stated
from .origins import EXAMPLE, FIRST_CELL, number_and_origin, origins_in_log, sources_text
from .replica_options import replica_options
from .unsuited import why_unsuited
lazy from ...charts import FIGURE_WIDTH, _show_now, table
lazy from .drawings import DRAWINGS

NO_PLAN = "no plan is named"
DOES_NOT_APPLY = "the question does not apply to your plan"
WHOLE_SYSTEM = "your plan is a whole system, and this lesson is about one cluster"
ONE_CLUSTER = "your plan has no `[requests]`, so open notebook 00 for it"

ONE_OPERATION_PER_REQUEST = frozendict({"replicas": 1, "placement.scheme": "modulo"})
"""The replication and the uneven ring of an example say nothing about the reader's load test."""


@dataclass(frozen=True, eq=False, repr=False)
class Lesson:
    """The numbers, the plan and the answer behind the charts of a notebook. `read` builds it from the first cell.

    Attributes
    ----------
    plan : Plan or SystemPlan
        The reader's plan if the question applies to it, and otherwise the example. Both have the typed numbers.
    answer : Result or None
        The answer for `plan`. None if the lesson has no question.
    reason : str
        Why `plan` is an example. It is empty for the reader's own plan.
    numbers : Numbers
        The value of each parameter and of each other number that the lesson uses, in base units.
    sources : str
        Sentences that list the numbers by their origin: the first cell, the reader's plan, a default or the example.
    own_plan : Plan, SystemPlan or None
        The plan that the reader named, without the typed numbers, even if the lesson uses the example.

    Examples
    --------
    >>> lesson = Lesson.read(None, "baskets.toml", "availability", uses=["replicas"], nodes=None, node_down="0.1%")
    >>> lesson.numbers.nodes, lesson.numbers.node_down, lesson.subject
    (21, 0.001, 'the example with your numbers')
    >>> lesson.sources
    'From the first cell: node down 0.1%. From the example: nodes 21, replicas 3.'
    """

    plan: Any
    answer: Any
    reason: str = ""
    numbers: Numbers = field(kw_only=True)
    sources: str = ""
    own_plan: Any = None
    _own_answer: Result | None = None
    _has_typed_numbers: bool = False
    _has_log: bool = False
    _path: str = ""
    _own_with_numbers: Any = None
    _origins: Mapping[str, tuple[str, str]] = frozendict()  # by number, its origin and its text

    @classmethod
    def read(
        cls,
        plan: str | Path | None,
        example: str,
        question: str | None,
        overrides: Mapping[str, Any] | None = None,
        *,
        uses: Sequence[str] = (),
        unless: Callable[[Any], str] = why_unsuited,
        **parameters: Any,
    ) -> Self:
        """Read the first cell of a notebook. A number is typed, or comes from the reader's plan or else the example.

        Parameters
        ----------
        plan : str, Path or None
            The file of the reader's plan. With None, the lesson uses the example.
        example : str
            The file of an example plan, relative to the packaged notebooks.
        question : str or None
            A question of ``scalemodel ask``, or None for a lesson on the whole plan.
        overrides : mapping, optional
            Changes of the reader's plan, as for `read_plan`.
        uses : sequence of str
            The other numbers that the lesson takes from the plan, among "store", "nodes", "zones", "replicas",
            "node_down", "zone_down", "overdispersion", "restarts", "p50", "p99", "bandwidth", "peak_rate",
            "read_fraction", "object_bytes" and "popularity".
        unless : callable, optional
            Takes the reader's answer, and returns a reason to use the example although the question applies, or "".
            By default, the example stands in where the lesson has nothing to show, such as for a provider's disks.
        **parameters : dict
            The options of the question, the arguments of `with_parameters`, ``max_imbalance`` and ``hit_ratio``. They
            are read as in a plan, such as ``"7%"`` or ``"4 kB"``. None takes the number from the plan.

        Raises
        ------
        InputError
            If a parameter or the plan is invalid, or if a file is missing.
        """
        for name in uses:
            _check.known(name, PLAN_NUMBERS, f"number {_check.quoted(name)}")
        cell = read_first_cell(plan, overrides, question, parameters)

        def ask(changed_plan: Any) -> Result | None:
            with missing_file_as_input_error():
                return changed_plan._ask(question, **cell.options) if question else None

        own = cell.own_plan
        base = own
        own_with_numbers = own
        own_answer = None
        reason = NO_PLAN
        if own is not None and not isinstance(own, Plan) and question not in (None, "forecast"):
            reason = WHOLE_SYSTEM
        elif isinstance(own, Plan) and question is None and not isinstance(example_plan(example), Plan):
            reason = ONE_CLUSTER
        elif own is not None:
            taught = own_with_numbers = with_parameters(own, **cell.changes)
            answer = own_answer = without_idle_what_if(ask(taught))
            reason = unless(answer) if answer is None or answer.applies else DOES_NOT_APPLY
        borrowed: tuple[str, ...] = ("p50", "p99") if reason and isinstance(own, Plan) and "p50" in parameters else ()
        if reason:
            base = example_plan(example)
            if borrowed:  # any store has a latency
                base = base.replace(**{"latency.read": cast(Plan, own).design.latency.read})
            if "log" in cell.changes and isinstance(own, Plan) and own.workload.object_size is not None:
                base = base.replace(**{"workload.object_bytes": own.workload.mean_object_size})
                borrowed += ("object_bytes",)  # the log asks for the reader's objects
            taught = with_parameters(base, **cell.changes)
            answer = ask(taught.replace(**ONE_OPERATION_PER_REQUEST) if cell.options.get("log") else taught)

        numbers = dict.fromkeys([*parameters, *uses]) | cell.typed
        origins = dict.fromkeys(cell.typed, FIRST_CELL)
        if origins.pop("outage_log", None):
            origins = origins_in_log(cell.changes["outage_log"].failures) | origins
        for name in (name for name in numbers if name in PLAN_NUMBERS and isinstance(taught, Plan)):
            if name not in cell.options:
                stating_plan = own if not reason or name in borrowed else None
                numbers[name], origin = number_and_origin(name, taught, base, stating_plan, example)
                origins.setdefault(name, origin)
        listed_numbers = {
            name: (origins[name], parameter_text(name, value, cell.amounts.get(name)))
            for name, value in numbers.items()
            if name in origins and name not in cell.unlisted
        }
        numbers |= cell.options | cell.numbers
        has_typed_numbers = bool(cell.changes) or "log" in cell.typed  # the log of a load test is an option
        subject = _subject(answer, is_example=bool(reason), has_typed_numbers=has_typed_numbers)
        return cls(
            plan=taught,
            answer=answer,
            reason=reason,
            numbers=Numbers(numbers, taught, answer, subject, is_example=bool(reason)),
            sources=sources_text(listed_numbers),
            own_plan=own,
            _own_answer=own_answer,
            _has_typed_numbers=has_typed_numbers,
            _has_log="log" in cell.typed,
            _path="" if plan is None else str(plan),
            _own_with_numbers=own_with_numbers,
            _origins=listed_numbers,
        )

    @property
    def is_example(self) -> bool:
        """Whether the plan is an example instead of the reader's."""
        return bool(self.reason)

    @property
    def subject(self) -> str:
        """The name of the plan in a legend or a sentence, which is "your plan" only if the reader named it."""
        return _subject(self.answer, is_example=self.is_example, has_typed_numbers=self._has_typed_numbers)

    def show(self, result: Shown) -> None:
        """Open a notebook with the answer and the chart of a result, as `show_answer` does with a text.

        Parameters
        ----------
        result : Shown
            A result for the `numbers` of the lesson: a `VnodeTarget`, a `CacheTarget`, a comparison of replicas, the
            evaluation of `plan`, a forecast, load tests, or a part of `answer`.
        """
        context = LessonContext(self.plan, self.answer, self.subject, self.is_example, self.own_plan, self.numbers)
        result = stated(result, context)
        framing = framing_of(result, context)
        text = joined(framing.before, result.markdown, framing.after)
        self._show_answer(text, framing)
        ax = result.plot()
        if framing.chart_subject:
            ax.set_title(f"{ax.get_title()}, for {framing.chart_subject}")
        ax.figure.figure.set_figwidth(FIGURE_WIDTH)
        _show_now(ax.figure.figure)

    def show_drawing(self, name: str) -> Shown | None:
        """Display a drawing on small fixed numbers, with any sliders.

        Parameters
        ----------
        name : str
            The name of the drawing, such as "ring" or "majorities".

        Returns
        -------
        Shown or None
            The table of a drawing without sliders.
        """
        _check.known(name, DRAWINGS, f"drawing {_check.quoted(name)}")
        return DRAWINGS[name]()

    def show_answer(self, text: str, *, unused: Collection[str] = (), what_if: str = "") -> None:
        """Display the first answer of a notebook, with the origin of its numbers.

        If the reader's plan is overloaded, that comes first. If the text is not about that plan, a sentence before it
        says why, and the text loses its bold type.

        Parameters
        ----------
        text : str
            The answer, in Markdown.
        unused : collection of str
            The `numbers` that the text and its chart do not use. They are left out of the line of origins.
        what_if : str
            A clause that says how the text departs from the reader's plan, such as "your plan has no ring". The
            decision for the plan then follows it. It is ignored for an example.
        """
        self._show_answer(text, Framing(unused=tuple(unused), what_if=what_if))

    def _show_answer(self, text: str, framing: Framing) -> None:
        notice = self._notice_before(framing.what_if)
        if notice and self.is_example and self._own_answer is not None and self._own_answer.decision in text:
            text = f"{text}\n- {sentence(self.reason)} {self._example_notice}"
        elif notice and self.is_example and self._has_other_files:  # the text is about these, and not the example
            text = f"{text}\n- {notice.replace('**', '')}"
        elif self.reason in (DOES_NOT_APPLY, WHOLE_SYSTEM):  # advice for the example is no order for the reader
            text = f"{notice}\n- For {self.subject}, the answer would be: {text.replace('**', '')}"
        elif notice:
            text = f"{notice} {text.replace('**', '')}"
        sources = sources_text({name: origin for name, origin in self._origins.items() if name not in framing.unused})
        if self.is_example and framing.uses_whole_plan and sources and EXAMPLE not in sources:
            sources += " All else is from the example."
        overload = overload_text(self._own_with_numbers, self._own_answer) if self._has_question else ""
        display(Answer(f"{joined(overload, text)}\n- {sources or self._file_text}"))

    @property
    def _has_other_files(self) -> bool:
        """Whether the first cell names a log or further plans."""
        return self._has_log or self.numbers.portfolio is not None

    @property
    def _has_question(self) -> bool:
        """False for a lesson on the whole plan, whose answer is the verdict itself."""
        return self.answer is not None

    @property
    def _file_text(self) -> str:
        """The plan's file as it was typed. An absolute path would make stored outputs depend on the machine."""
        if self.reason == ONE_CLUSTER:  # which gets its own verdict
            return "The diagram shows the example."
        if self.is_example:
            return f"For {self.subject}."
        return f"For `{self._path}`{'' if os.path.dirname(self._path) else " in this notebook's folder"}."

    def _notice_before(self, what_if: str) -> str:
        """Say why the first answer is not about the reader's plan, and what to do. Empty if it is about that plan."""
        own_answer: Any = self._own_answer
        if self.own_plan is None:
            return ""
        if not self.is_example:
            if change := what_if_text(own_answer):
                return f"{no_cache_text(own_answer)} *{change}*"
            if not what_if:
                return ""
            return f"{sentence(what_if)} For your plan: **{own_answer.decision}.** *The rest is a what-if.*"
        if own_answer is None:
            remedy = "Open notebook 16 for it." if self.reason == WHOLE_SYSTEM else ""
            cause = f"**{joined(sentence(self.reason), remedy)}**"
        elif own_answer.applies:
            cause = f"{sentence(self.reason)} For your plan: **{own_answer.decision}.**"
        else:
            explanation = sentence(f"{self.reason}, because {own_answer.why}")
            cause = no_cache_text(own_answer) or f"**{joined(explanation, remedy_text(own_answer))}**"
        return f"{cause} {self._example_notice}"

    @property
    def _example_notice(self) -> str:
        return f"*{joined('The lesson uses the example', cluster_text(self.plan))}.*"

    def show_verdict(self, *parts: str) -> None:
        """Display the answer for the whole plan, with its chart and table.

        An unchanged example stands in for a missing plan. An example with typed numbers is nobody's plan, so it gets
        no verdict. If the question does not apply to the reader's plan, a sentence says why.

        Parameters
        ----------
        *parts : str
            The names of the answer's `parts` to display too, each with its chart if it has one.
        """
        if self.reason == NO_PLAN:
            advice = 'Set `plan` in the first cell to a file, such as `"mine.toml"`, for a verdict on that cluster.'
            if self._has_typed_numbers:
                display(Answer(f"A verdict needs a load and targets, which the first cell does not have. {advice}"))
                return
            display(Answer(f"**This is the verdict on the example.** {advice}"))
        elif self.is_example:
            display(self._own_answer or Answer(f"There is no verdict, because {self.reason}."))
            return
        lesson = replace(self, answer=self.numbers.worked_answer) if self.is_example else self
        lesson._show_whole_answer(parts)

    def _show_whole_answer(self, parts: Sequence[str]) -> None:
        print(self.plan.summary)
        if change := what_if_text(self.answer):
            display(Answer(f"*{change}* {self.answer.decision}."))
        else:
            display(self.answer)
        self.plot()
        display(self.answer.table)
        for name in parts:
            if hasattr(self.answer._part(name), "plot"):
                self.plot(name)
            display(self.answer._part(name))

    def show_options(self, *, sized: bool = True) -> None:
        """Display the alternatives of the plan side by side, or else its replication factors from 1 to 5.

        Parameters
        ----------
        sized : bool
            Whether each option gets its minimum number of nodes.
        """
        has_alternatives = self.own_plan is not None and bool(self.own_plan.value("alternatives"))
        is_plain_example = self.own_plan is None and not self._has_typed_numbers
        if self.is_example and not (has_alternatives or is_plain_example):
            self.show_verdict()  # says why there is none
            return
        if is_plain_example:
            display(Answer("**This is the verdict on the example.** Set `plan` in the first cell for another cluster."))
        plan = self._own_with_numbers or self.plan
        options = plan.compare(sized=sized, **({} if has_alternatives else replica_options(plan)))
        print(plan.summary)
        display(options)
        _show_now(options.plot().figure)
        figures = options.to_frame()
        display(table({"option": figures["name"], "minutes down": figures["downtime"].astype(float) / minutes}))

    def plot(self, part: str = "") -> None:
        """Draw the answer or one of its parts at once. The title says so for an example or a what-if.

        Parameters
        ----------
        part : str
            The name of one of the answer's `parts`. By default, the answer's own chart is drawn.
        """
        source: Any = self.answer._part(part) if part else self.answer
        ax = source.plot()
        if ax is not None and (self.is_example or what_if_text(self.answer)):
            title = " ".join(ax.get_title().split())
            ax.set_title(f"{'Example' if self.is_example else 'What-if'}: {title}")
        if ax is not None:
            _show_now(ax.figure.figure)

    @property
    def _notice(self) -> Answer:
        if not isinstance(self.plan, Plan):
            return Answer("A lesson on your system.")
        description = cluster_text(self.plan)
        if not self.is_example:
            return Answer(f"A lesson on your plan {description}.")
        return Answer(
            f"**{sentence(self.reason)} The rest of this notebook describes an example instead** {description}."
            f"\n- For the example, the answer is: {self.answer.decision}."
        )

    def _ipython_display_(self) -> None:
        if self.is_example:
            display(self._notice)

    def __repr__(self) -> str:
        return self.sources or self._notice.text


def _subject(answer: Result | None, *, is_example: bool, has_typed_numbers: bool) -> str:
    if not is_example:
        return "the what-if" if what_if_text(answer) else "your plan"
    return "the example with your numbers" if has_typed_numbers else "the example"
