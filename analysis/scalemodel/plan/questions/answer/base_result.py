"""The base class of answers. An answer has a decision, reasons, numbers, a table and a chart."""

from abc import abstractmethod
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import islice
from typing import Any

lazy from matplotlib.axes import Axes

from ...._base.reprs import short_repr
from ...._sweeps.pickled import OfOneRelease
from ....display import Answer, Shown
from ...cluster_model.guesses import GUESSES
from ...cluster_model.state.uncertain_defaults import End, Variation
from ...cluster_model.wording.notes import hit_ratio_note
from ...evaluation.estimates.estimate_wording import (
    MAX_GUESSES_NAMED,
    estimate_sentence,
    named_estimates,
    shortfall_clause,
)
from ...evaluation.estimates.estimates import Estimate, one_per_decision
from ...evaluation.options import Option, Options
from ...evaluation.verdict import ALL_HINT
from ...file.descriptions.cluster_description import ClusterDescription
from ...wording.note import Note, of_kind, summary_texts, texts_of, updated
from ...wording.shape import brief, key_findings
from ...wording.tradeoffs import tradeoffs
from .advice import AnswerWording, advice_text, options_table, rival_clause
from .analysis import Analysis, SubjectAnalysis
from .answer_estimates import Gist, answer_estimates
from .table_layout import wrap_text
from .tables import ExtraTable, TitledTable, plain
from .used_defaults import used_notes

MAX_ANSWER_LINES = 40


class Result(Shown, OfOneRelease):
    """The answer to a question about a plan.

    The command line, the notebooks, the report and the JSON output all display this object. A subclass names its
    `_analysis`, which computes, and its `_wording`. It adds only the tables and the public attributes.

    An answer also names the uncertain defaults ("guesses") that would change it. See `answer_estimates`.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    """

    plan: ClusterDescription
    applies = True
    """Whether the question makes sense for the plan. If not, `decision` says why, and the answer has no figures."""
    _question = ""
    _ask: Callable[[Any], Result] | None = None  # answers the same question for another plan
    _wording: AnswerWording[Any] = AnswerWording(headline=lambda _: "")

    @cached_property
    def _analysis(self) -> Analysis:
        return Analysis(self.plan, self._question)

    @property
    def options(self) -> Options:
        """The changes that are worth a look, the recommended one first.

        It is an `Options` list. Each `Option` has a `label`, its `nodes`, its `cost` per year and the keys of its
        `change`.
        """
        return self._analysis.options if self.applies else Options()

    @property
    def recommended(self) -> Option | None:
        """The first option, sized for future growth. If the plan needs a change, `evaluate` recommends the same.

        It is an `Option`, or None if there is none to recommend. Apply it with ``plan.replace(**option.change)``.
        """
        return self.options.recommended

    @property
    def _moves(self) -> list[str]:
        """The kinds of change that the question tries, such as adding nodes."""
        return self._analysis.moves if self.applies else []

    @property
    def change(self) -> dict[str, Any]:
        """The answer's change as settings that `replace` accepts. With them, the plan meets all targets.

        The mapping is empty if the answer recommends no change. A value of None removes a table.
        """
        return {} if (fix := self._analysis.fix) is None else dict(fix.change)

    @property
    def cost(self) -> float | None:
        """The cost per year of the plan with the advised change. None without a change, or without prices."""
        return None if (fix := self._analysis.fix) is None else fix.model.cost

    @property
    def tradeoffs(self) -> list[str]:
        """The drawbacks of the change other than its cost, as clauses."""
        return [] if (fix := self._analysis.fix) is None else tradeoffs(fix)

    @property
    def decision(self) -> str:
        """The recommendation or main finding, as one line without a full stop.

        It ends with a warning if an uncertain default could make the advised design miss a target.
        """
        headline = self._wording.headline(self._analysis)
        risks = shortfall_clause(self._risks_of_missed_target)
        return ". ".join(filter(None, [headline, rival_clause(self._analysis), risks]))

    @property
    def reasons(self) -> tuple[str, ...]:
        """A few sentences that support the decision. Uncertain defaults that could change it come first."""
        return tuple(filter(None, (self._estimate_text(), *self._reasons)))

    @property
    def _advice(self) -> str:
        """The change with its cost and trade-offs. Empty for a question that advises none."""
        if not isinstance(self._analysis, SubjectAnalysis):
            return ""
        return advice_text(self._analysis, self._wording, may_miss_target=bool(self._risks_of_missed_target))

    @property
    def _reasons(self) -> tuple[str, ...]:
        """The advice and the findings. Some may be empty."""
        return self._advice, *self._wording.findings(self._analysis)

    @property
    def _short_reasons(self) -> list[str]:
        """The cause, the risks, the fix, and the caveat that could reverse the decision."""
        findings = key_findings(self._wording.findings(self._analysis))
        return list(filter(None, [*findings, brief(self._advice), brief(self._estimate_text())]))

    @property
    def _gist(self) -> Gist:
        """A summary of this answer, to compare with the answer under other assumptions."""
        return self._wording.gist(self._analysis)

    def _guesses_to_try(self) -> Iterator[tuple[Variation[Any], list[End[Any]]]]:
        """Yield each uncertain default that may change the answer, with the ends of its range to try, in order.

        The defaults of this question come before those that decide the plan's verdict. If the plan meets the targets
        of this question, the adverse end comes first.
        """
        analysis = self._analysis
        passes = not analysis.misses_own_target
        for variation in analysis.own_variations:
            favourable_first = variation.ends
            yield variation, favourable_first[::-1] if passes else favourable_first
        if not self.applies or analysis.misses_only_other_targets:
            return
        estimates = [other for other in analysis.decision.estimates if other.variation not in analysis.own_variations]
        if passes:
            yield from ((variation, [variation.adverse]) for variation, *_ in estimates if variation.adverse)
        yield from ((estimate.variation, [estimate.end]) for estimate in estimates)

    @cached_property
    def _deciding_guesses(self) -> list[Estimate]:
        """The first few uncertain defaults that change the answer at an end of their range."""
        if self._ask is None or self._gist.choice is None:
            return []
        decision = self._analysis.decision
        estimates = answer_estimates(self.plan, decision, self._gist, self._gist_of, self._guesses_to_try())
        return list(islice(estimates, MAX_GUESSES_NAMED))

    def _gist_of(self, plan: Any) -> Gist:
        """Answer the same question for a varied plan, and return the summary. This runs often, so it must be fast."""
        assert self._ask is not None
        return self._ask(plan)._gist

    @cached_property
    def _risks_of_missed_target(self) -> list[Estimate]:
        """The uncertain defaults that could make the advised design miss a target.

        Defaults about downtime count only in the questions about downtime.
        """
        return [
            estimate
            for estimate in self._find_shortfalls()
            if (name := estimate.variation.name) not in ("downtime", "failovers")
            or self._question in GUESSES[name].questions
        ]

    def _find_shortfalls(self) -> Iterator[Estimate]:
        """Yield the uncertain defaults that could make the advised design miss a target.

        If no change is advised, the plan itself is tested, and a default must also change this answer's decision.
        """
        analysis = self._analysis
        if isinstance(analysis, SubjectAnalysis) and analysis.proposed_fix is not None:
            yield from analysis.shortfalls_of_proposed_fix()
        elif self.applies and not analysis.decision.missed:
            for risk in analysis.decision.verdict_estimates:
                if any(other.end is risk.end and not other.moves_only_figure for other in self._deciding_guesses):
                    yield risk

    @property
    def _named_guesses(self) -> list[Estimate]:
        """The uncertain defaults that the answer mentions. One that could cause a missed target comes first."""
        if not self._risks_of_missed_target:
            return self._deciding_guesses
        risk = self._risks_of_missed_target[0]
        # If the same end also changes the answer, prefer that estimate, because it states the outcome more exactly.
        first = next((estimate for estimate in self._deciding_guesses if estimate.end is risk.end), risk)
        others = [estimate for estimate in self._deciding_guesses if estimate.end is not risk.end]
        return [first._replace(is_shortfall=True), *others]

    def _estimate_text(self, *, with_keys: bool = True) -> str:
        return estimate_sentence(self._named_guesses, with_keys=with_keys)

    @cached_property
    def _assumptions(self) -> list[Note]:
        """What was not checked, and what the plan and the question assume."""
        if not self.applies:
            return []
        analysis = self._analysis
        notes = self._analysis.evaluation._caveats.notes(named_estimates(self._named_guesses), analysis.used_variations)
        if not analysis.shows_size:
            notes = used_notes(self._question, notes, analysis.decision)
        notes = of_kind(notes, "assumed", "unchecked")
        if caches := analysis.caches:
            notes.append(hit_ratio_note(self.plan.design, self.plan.workload, *caches))
        return [*notes, *self._wording.assumptions(analysis)]

    @property
    def _closing_notes(self) -> list[Note]:
        """The doubts that `file_notes` does not have, and then the assumptions."""
        return updated(self._analysis.evaluation._caveats.other_doubts, self._assumptions)

    @property
    def caveats(self) -> tuple[str, ...]:
        """The doubts about the input, and the line on what was not checked and what was assumed."""
        return tuple(summary_texts(self._closing_notes))

    @property
    def _short_notes(self) -> list[str]:
        """The caveats of the short answer. A cluster size depends on all defaults, so harmless ones are left out."""
        if not self._analysis.shows_size or self._gist.choice is None:
            return list(self.caveats)
        caveats = self._analysis.evaluation._caveats
        return caveats.short_texts(self._closing_notes, self._named_guesses, self._analysis.used_variations)

    @property
    def _file_notes(self) -> tuple[str, ...]:
        """How each history was read, and the warnings about it and about the planned peak."""
        return *self._analysis.evaluation.files_read, *self._analysis.evaluation.file_warnings

    @property
    def _short_file_notes(self) -> list[str]:
        """The `file_notes` of the short answer, which repeats a stated unit only in the answer on the headroom."""
        if self._question == "headroom":
            return list(self._file_notes)
        timeline = self._analysis.evaluation._decision.timeline
        certain_texts = {file.text for file in (*timeline.readings, timeline.planned) if file and not file.is_assumed}
        return [note for note in self._file_notes if note not in certain_texts]

    @property
    @abstractmethod
    def _numbers(self) -> Mapping[str, Any]:
        """The key figures by name, in SI units. Unknown values are None."""

    @abstractmethod
    def plot(self, ax: Axes | None = None) -> Axes | None:
        """Draw the answer.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`. This answer has none."""
        return {}

    def _part(self, name: str) -> Shown:
        """Return an additional table by name."""
        return self.parts[name]

    @property
    def title(self) -> str:
        """The decision."""
        return self.decision

    @property
    def _heads(self) -> Mapping[str, str]:
        """The columns that `table` renames."""
        return {}

    @property
    def table(self) -> Shown:
        """The main table, formatted for display. `to_frame()` has its figures as numbers."""
        frame = self.to_frame().rename(columns=dict(self._heads))
        return TitledTable("", frame, _is_beyond_bound=self._analysis.exceeds_only_bound)

    @property
    def _short_table(self) -> Shown:
        """The table of the short answer."""
        return self.table

    def _repr_html_(self) -> None:  # type: ignore[override]  # a notebook shows tables in cells of their own
        return None

    def to_dict(self) -> dict[str, Any]:
        """Return the answer for JSON. Unknown and infinite values are None.

        Returns
        -------
        dict
            The keys include ``applies``, ``decision``, ``reasons``, ``caveats`` and ``options``. ``numbers`` has the
            figures in base units, and ``table`` the rows of `to_frame()`. ``change`` has the keys of the advised
            change, and ``cost`` the cost per year with that change.
        """
        rows = self.to_frame().astype(object).to_dict("records")
        return {
            "applies": self.applies,
            "decision": self.decision,
            "reasons": list(self.reasons),
            "caveats": list(self.caveats),
            "estimates": [estimate.to_dict() for estimate in one_per_decision(self._named_guesses)],
            "files": [reading.to_dict() for reading in self._analysis.decision.timeline.readings],
            "file_warnings": self._analysis.evaluation.file_warnings,
            "change": plain(self.change),
            "cost": plain(self.cost),
            "tradeoffs": self.tradeoffs,
            "moves": self._moves,
            "options": [plain(option.to_dict()) for option in self.options],
            "numbers": {name: plain(value) for name, value in self._numbers.items()},
            "table": [{str(name): plain(value) for name, value in row.items()} for row in rows],
        }

    def _repr_mimebundle_(self, **_: Any) -> dict[str, str]:
        bullets = (f"- {reason}" for reason in (*self._short_reasons, *self._short_file_notes, *self._short_notes))
        text = Answer("\n".join([f"**{self.decision}.**", *bullets]))
        return {"text/markdown": text._repr_markdown_(), "text/plain": text.text}

    def __repr__(self) -> str:
        return short_repr(self.title)

    def __str__(self) -> str:
        sentences = self._sentences_text([*self._short_reasons, *self._short_file_notes])
        blocks = list(filter(None, [sentences, options_table(self._analysis)]))
        table = self._short_table
        caveats = "\n".join(map(wrap_text, [*self._short_notes, ALL_HINT] if self.applies else self.caveats))
        used_lines = sum(block.count("\n") + 2 for block in (*blocks, caveats) if block)  # each with a blank line
        free_lines = MAX_ANSWER_LINES - used_lines
        table_text = table._text(free_lines) if isinstance(table, ExtraTable) else repr(table)
        return "\n\n".join(filter(None, [*blocks, table_text, caveats]))

    def full_text(self) -> str:
        """Return the text of ``scalemodel ask --all``, with every reason, option, row and note."""
        options = str(self.options) if any(option.change for option in self.options) else ""
        notes = "\n".join(wrap_text(text, "- ") for text in texts_of(self._closing_notes))
        sentences = self._sentences_text([*self.reasons, *self._file_notes])
        return "\n\n".join(filter(None, [sentences, options, repr(self.table), notes]))

    def _sentences_text(self, reasons: Sequence[str]) -> str:
        bullets = (wrap_text(reason, "- ") for reason in reasons)
        return "\n".join([wrap_text(f"{self.decision}."), *bullets])
