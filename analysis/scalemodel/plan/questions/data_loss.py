"""What is most likely to cause data loss, and what prevents it?"""

import math
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple

from ... import _check
from ..._lazy import Axes, pd
from ..._planner.fix import Fix
from ..._planner.moves import NODES, REPLICAS, TOKENS, KeyChange
from ...availability import Burst, ClusterLoss, Replicas, cluster_loss
from ...availability.loss_causes import DISKS, MISTAKES, SIMULTANEOUS_FAILURES
from ...display import axes, format_count, format_frequency, format_share, format_time
from ...errors import InputError
from ..cluster_model.design.design import Design
from ..cluster_model.design.search_space import choose
from ..cluster_model.model import ClusterModel
from ..cluster_model.moves.changes import replicas_move
from ..cluster_model.moves.sizes import size_text
from ..values.note import Note, assumed
from ..values.shape import Detail, Essential, paragraph
from ..values.text import counted
from .charts import coloured_table, label
from .figure import Figure
from .moving_data import DEFAULT_BANDWIDTH, DEFAULT_DATA_BYTES
from .result import AnswerWithFix, DoesNotApply, Result, TitledTable, question
from .ring import with_options
from .tables import COLUMN_LABELS, row_label

if TYPE_CHECKING:
    from ..file.descriptions.cluster_description import ClusterDescription

DEFAULT_FAILURES_PER_YEAR = 0.02
"""The default rate per year at which a node loses its data."""

OUTAGE_SHARE = 0.05
"""The assumed share of nodes that lose their data in a correlated outage. `Plan.data_loss` documents it."""

MIN_TOKENS = 4
"""The smallest number of tokens per node that still balances a ring."""

NEGLIGIBLE_LOSSES = 1e-6
"""Below this number of losses per year, no measure is recommended."""

MAX_LOSS_RATIO = 0.95
"""A measure helps if it leaves at most this share of the losses."""

MAX_NEXT_BEST_RATIO = 0.85
"""Another design is named if it leaves at most this share of the losses from node failures and outages."""

BACKUP = "a backup"
FASTER_REPAIR = "repair in half the time"
"""The names of two measures."""

CAUSES = {
    DISKS: "further node failures during re-replication",
    SIMULTANEOUS_FAILURES: "outages that destroy the data on several nodes at once",
    MISTAKES: "human error or an attack, which affects all replicas",
}


class Countermeasure(NamedTuple):
    """A countermeasure: the action, the remaining data loss, and the node count that meets all targets with it."""

    do: str
    loss: ClusterLoss
    nodes: int | None


@dataclass(frozen=True, eq=False, repr=False)
class DataLoss(AnswerWithFix):
    """The expected frequency of data loss by cause, as planned and with each countermeasure.

    Attributes
    ----------
    plan : Plan
    mistakes : float
        The number of times per year that people, programs or attackers delete or corrupt data.
    outages : float
        The number of outages per year that destroy the data on many nodes at once.
    restore_fails : float
        Share of the restores from a backup that fail.
    """

    plan: "ClusterDescription" = field(repr=False)
    mistakes: float
    outages: float
    restore_fails: float

    _subject_moves = (REPLICAS, TOKENS)

    losses_per_year = Figure[float]("The expected number of data losses per year.")
    main_cause = Figure[str]("The most likely cause.")
    best_measure = Figure[str | None]("The countermeasure that helps most.")
    losses_per_year_with_it = Figure[float]("The expected losses per year with that measure.")
    replica_sets = Figure[int]("The number of distinct sets of nodes that hold a key's replicas.")

    @property
    def provided(self) -> bool:
        """Whether a provider keeps the replicas."""
        placing = self.plan.design.placing
        return placing.hosted or placing.partition is not None or placing.storage is not None

    @property
    def volatile(self) -> bool:
        """Whether a power cut empties all nodes: they keep their data in memory, and are in one zone."""
        return self.plan.design.placing.in_memory and self.plan.design.zones == 1

    @cached_property
    def repair(self) -> float:
        """Seconds until the data of a failed node are re-replicated."""
        design = self.plan.design
        if design.risks.repair is not None:
            return design.risks.repair
        node_bytes = (self._stated_bytes or DEFAULT_DATA_BYTES) * design.copies / design.nodes
        return node_bytes / (design.bandwidth or DEFAULT_BANDWIDTH)

    @property
    def _stated_bytes(self) -> float | None:
        """The size of one copy of the data, if the plan states it."""
        workload = self.plan.workload
        return None if workload.object_size is None or workload.popularity is None else workload.data_bytes

    def _loss(self, design: Design, repair_factor: float = 1.0, restore_fails: float = 1.0) -> Any:
        """Return the losses of a design, with its repair time multiplied by `repair_factor`."""
        if self.provided:
            return ClusterLoss(Replicas(design.replicas), design.nodes, 1, {MISTAKES: restore_fails * self.mistakes})
        failures_per_year = design.risks.failures_per_year
        return cluster_loss(
            Replicas(min(table_design.replicas for _, table_design, _ in design.parts)),
            design.nodes,
            max(round(design.replica_sets), 1),
            afr=DEFAULT_FAILURES_PER_YEAR if failures_per_year is None else failures_per_year,
            repair=max(repair_factor * self.repair, 1.0),
            burst=Burst(self.outages, 1.0 if self.volatile else OUTAGE_SHARE),
            mistakes=self.mistakes,
            restore_fails=restore_fails,
        )

    @cached_property
    def now(self) -> ClusterLoss:
        """The expected data loss as planned, without backups."""
        loss: ClusterLoss = self._loss(self.plan.design)
        return loss

    @cached_property
    def measures(self) -> Mapping[str, Countermeasure]:
        """The countermeasures, from the simplest to the most complex."""
        fixed_design = self.evaluation.change.design
        nodes = None if fixed_design is None else max(fixed_design.nodes, self.plan.design.nodes)
        return {
            name: measure if fix else measure._replace(nodes=nodes) for name, (measure, fix) in self._candidates.items()
        }

    @property
    def _losses(self) -> dict[str, ClusterLoss]:
        return {name: measure.loss for name, (measure, _) in self._candidates.items()}

    @cached_property
    def _candidates(self) -> Mapping[str, tuple[Countermeasure, Fix[ClusterModel] | None]]:
        """Each measure with its checked change. Backups and repairs have none, as no target depends on them."""
        design = self.plan.design
        backup = Countermeasure(
            "Take backups and test restores", self._loss(design, restore_fails=self.restore_fails), None
        )
        candidates: dict[str, tuple[Countermeasure, Fix[ClusterModel] | None]] = {BACKUP: (backup, None)}
        if self.provided:
            return candidates
        for larger_design in self._more_replicas():
            label = f"{larger_design.replicas} replicas"
            move, tradeoff = replicas_move(design, larger_design.replicas)
            suggestion = KeyChange(move, label, self._keys_of(larger_design), tradeoff)
            if design.placing.everywhere:
                suggestion = KeyChange(NODES, "", suggestion.change)
            if candidate := self._countermeasure(f"Use {label} (now {design.replicas})", larger_design, suggestion):
                candidates[f"{larger_design.replicas} replicas"] = candidate
                break
        faster_repair = Countermeasure("Speed up re-replication", self._loss(design, repair_factor=0.5), None)
        candidates[FASTER_REPAIR] = faster_repair, None
        if design.placing.options.get("num_tokens", 0) > MIN_TOKENS:
            with_fewer_tokens = with_options(design, {"num_tokens": MIN_TOKENS})
            label = f"{MIN_TOKENS} tokens per node"
            suggestion = KeyChange(TOKENS, label, self._keys_of(with_fewer_tokens), "the load is less even")
            if candidate := self._countermeasure(f"Use {label}", with_fewer_tokens, suggestion):
                candidates[f"{MIN_TOKENS} tokens a node"] = candidate
        return candidates

    def _countermeasure(
        self, action: str, design: Design, suggestion: KeyChange
    ) -> tuple[Countermeasure, Fix[ClusterModel]] | None:
        """Return another design as a measure, or None if it misses a target with any number of nodes."""
        fix = self._checked_fix(suggestion, add_nodes=True)
        if fix is None or fix.model.design.replicas != design.replicas:
            return None
        return Countermeasure(action, self._loss(fix.model.design), fix.model.design.nodes), fix

    def _more_replicas(self) -> Iterator[Design]:
        """Yield two designs with more replicas, as an even number may lose its majority with a zone."""
        design = self.plan.design
        regions = max(len(self.plan.design.regions), 1)
        for extra_replicas in (1, 2):
            if design.placing.everywhere:
                yield replace(design, nodes=design.nodes + 2 * extra_replicas)
                continue
            replicas_by_region = tuple(copies + extra_replicas for copies in design.replicas_in)
            with suppress(InputError):  # no such design can exist
                yield choose(
                    design, replicas=design.replicas + extra_replicas * regions, replicas_in=replicas_by_region
                )

    @cached_property
    def ranked(self) -> list[str]:
        """The measures that help, the best first."""
        losses = {name: loss.total for name, loss in self._losses.items()}
        return sorted(
            (name for name in losses if losses[name] <= MAX_LOSS_RATIO * self.now.total), key=losses.__getitem__
        )

    @property
    def _needs_measure(self) -> bool:
        return self.now.total >= NEGLIGIBLE_LOSSES and bool(self.ranked)

    @property
    def _own_fix(self) -> Fix[ClusterModel] | None:
        return self._candidates[self.ranked[0]][1] if self._needs_measure else None

    @property
    def _decision(self) -> str:
        """The loss that the design decides, and then the most effective countermeasure."""
        sentences = ["The provider replaces failed disks and nodes"]
        if not self.provided:
            frequency = format_frequency(_by_design(self.now))
            replicas = counted(self._fewest_replicas, "replica")
            sentences = [f"With {replicas}, data loss from node failures and outages is expected {frequency}"]
        if self.now.largest != MISTAKES or self._own_fix is not None:
            sentences.append(self._better_design)
        if self._needs_measure:
            best, _ = self._candidates[self.ranked[0]]
            cause = ""
            if self.now.largest == MISTAKES:
                cause = f", because a mistake or attack is assumed {format_frequency(self.now.per_year[MISTAKES])}"
            sentences.append(f"{best.do}{self._resize_clause}{cause}")
        elif self.now.total >= NEGLIGIBLE_LOSSES:
            sentences.append("No measure clearly lowers the loss from all causes")
        return ". ".join(filter(None, sentences))

    @property
    def _better_design(self) -> str:
        """State the loss from node failures and outages with the design that lowers it most, if any clearly does."""
        losses = {name: _by_design(loss) for name, loss in self._losses.items() if name != BACKUP}
        name = min(losses, key=losses.__getitem__, default=None)
        loss_now = _by_design(self.now)
        if name is None or loss_now < NEGLIGIBLE_LOSSES or losses[name] > MAX_NEXT_BEST_RATIO * loss_now:
            return ""
        return f"With {self._row_label(name)}, that loss is expected {format_frequency(losses[name])}"

    def _row_label(self, name: str) -> str:
        """Name a measure, with its nodes if it needs other ones than today's."""
        _, fix = self._candidates.get(name, (None, None))
        design = self.plan.design
        if fix is None or fix.model.design.nodes == design.nodes or design.placing.everywhere:
            return row_label(name)
        return f"{row_label(name)} on {size_text(fix.model.design)}"

    @property
    def _fewest_replicas(self) -> int:
        return min(table_design.replicas for _, table_design, _ in self.plan.design.parts)

    @property
    def _has_single_copy(self) -> bool:
        """Whether some data has no replica from which it could be copied again."""
        return self._fewest_replicas == 1 and not self.provided

    @property
    def _findings(self) -> tuple[str, ...]:
        if not self.now.total:
            return ()
        cause = CAUSES[self.now.largest]
        if self.volatile and self.now.largest == SIMULTANEOUS_FAILURES:
            cause = "a power failure, because all nodes are in one zone and keep their data in memory"
        elif self._has_single_copy and self.now.largest == DISKS:
            cause = "the failure of any one node, because its data has no other copy"
        frequency = f"From all causes, data loss is expected {format_frequency(self.now.total)}"
        if self._needs_measure:
            best = self.ranked[0]
            frequency += f", or {format_frequency(self._losses[best].total)} with {row_label(best)}"
        causes = f"The main cause is {cause}. {frequency}."
        if self.now.largest == MISTAKES and self._own_fix is None:  # the decision has this cause, and no other design
            causes = paragraph(self._better_design and f"{self._better_design}.", Detail(causes))
        return causes, Essential(self._async_replication_note)

    @property
    def _own_assumptions(self) -> list[Note]:
        """The rates behind the figures."""
        restores = f"{format_share(self.restore_fails)} of restores fail"
        notes = [Note("Assumed: no backups today.", "assumed", "no backups"), assumed(restores, "option restore_fails")]
        if self.plan.design.risks.failures_per_year is None and not self.provided:
            frequency = format_frequency(DEFAULT_FAILURES_PER_YEAR)
            repair = "" if self._has_single_copy else f"re-replication takes {format_time(self.repair)}"
            notes.append(assumed(f"a node loses its data {frequency}", "risks.failures_per_year", repair))
        design = self.plan.design
        if design.risks.repair is None and not (self.provided or self._has_single_copy):
            if design.bandwidth is None:
                speed = f"{DEFAULT_BANDWIDTH / 1e6:g} MB/s"
                notes.append(assumed("copying speed", "cluster.rebalance_bandwidth", speed))
            if self._stated_bytes is None:
                notes.append(assumed("data size", "workload.data", f"{DEFAULT_DATA_BYTES / 1e12:g} TB"))
        if self.mistakes:
            notes.append(
                assumed(f"a destructive mistake or attack {format_frequency(self.mistakes)}", "option mistakes")
            )
        if self.outages and not self.provided:
            nodes = "all nodes" if self.volatile else f"{format_share(OUTAGE_SHARE)} of the nodes"
            notes.append(assumed(f"an outage that wipes {nodes} {format_frequency(self.outages)}", "option outages"))
        return notes

    @property
    def _async_replication_note(self) -> str:
        """Warn if a failover loses writes that no replica has yet."""
        design = self.plan.design
        is_asynchronous = sum(design.needed("writes").values()) == 1 and design.placing.storage is None
        if not (design.placing.led and is_asynchronous and design.replicas > 1):
            return ""
        return "A failover can also lose the latest writes, because replication is asynchronous."

    @property
    def numbers(self) -> Mapping[str, Any]:
        """The expected losses per year, as planned and with the best countermeasure."""
        best = self.ranked[0] if self.ranked else None
        return {
            "losses_per_year": self.now.total,
            "main_cause": self.now.largest,
            "best_measure": best,
            "losses_per_year_with_it": self.now.total if best is None else self._losses[best].total,
            "replica_sets": self.now.sets,
        }

    def to_frame(self) -> "pd.DataFrame":
        """Return the expected losses per year for each countermeasure, by cause and in total."""
        losses = {"as planned": self.now} | self._losses
        return pd.DataFrame({"with": name, **loss.per_year, "anything": loss.total} for name, loss in losses.items())

    @property
    def _shown_frame(self) -> "pd.DataFrame":
        """The rows that apply, with their labels."""
        frame = self.to_frame()
        if self._has_single_copy:
            frame = frame[frame["with"] != FASTER_REPAIR]
        return frame.assign(**{"with": frame["with"].map(self._row_label)})

    @property
    def table(self) -> TitledTable:
        """The frequency of data loss for each countermeasure, formatted for display."""
        frame = self._shown_frame.rename(columns={"with": "design", "anything": "any cause"})
        return TitledTable(
            "", frame.assign(**{cause: frame[cause].map(_frequency_text) for cause in frame.columns[1:]})
        )

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the mean time between losses, with each measure and by cause."""
        from matplotlib.colors import LinearSegmentedColormap

        frame = self._shown_frame.set_index("with")
        ax = axes(ax, height=1.4 + 0.45 * len(frame))
        years = 1 / frame.clip(lower=1e-12)
        texts = years.map(lambda value: "> 1G" if value >= 1e9 else format_count(float(f"{value:.2g}")))
        colours = LinearSegmentedColormap.from_list("", ["#e8a07a", "#ffffff", "#8fc1de"])
        coloured_table(ax, years.map(math.log10), texts, cmap=colours, vmin=0, vmax=6, linewidth=2, edgecolor="white")
        headings = COLUMN_LABELS | {"anything": "any cause"}
        ax.set_xticklabels([label(headings.get(str(name), str(name)), 13) for name in frame])
        ax.set(xlabel="", ylabel="", title="Mean time to data loss (years)")
        return ax


def _by_design(loss: ClusterLoss) -> float:
    """Return the losses per year from node failures and outages, which replicas and their placement decide."""
    return sum(losses for cause, losses in loss.per_year.items() if cause != MISTAKES)


def _frequency_text(per_year: float) -> str:
    """Format a frequency briefly enough for a table cell: "every 18 years"."""
    if not 1e-9 <= per_year <= 0.5:
        return format_frequency(per_year)
    return f"every {format_count(float(f'{1 / per_year:.2g}'))} years"


@question("data-loss")
def data_loss(plan: "ClusterDescription", mistakes: float, outages: float, restore_fails: float) -> Result:
    """Estimate the frequency of data loss. The options are those of `Plan.data_loss`."""
    _check.number(mistakes, "mistakes", hint=" of mistakes per year")
    _check.number(outages, "outages", hint=" of outages per year")
    _check.share(restore_fails, "restore_fails")
    if plan.design.placing.successors:
        return DoesNotApply(plan, "the nodes are a cache, so lost data is reloaded", "cold-cache")
    return DataLoss(plan, mistakes, outages, restore_fails)
