"""Are some keys too hot for the nodes that hold them, and what helps?"""

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np

from ... import _check
from ..._arrays import Floats
from ..._lazy import Axes, pd
from ..._planner.fix import Fix
from ..._planner.moves import CONSISTENCY, HOT_KEY_CACHE, KeyChange
from ..._planner.rule import saves
from ...cluster.operations import work
from ...display import PALETTE, Shown, axes, format_count, format_share, plot_text
from ...stores.placing import Consistency
from ...workload import Uniform
from ..cluster_model.checks.situations import ClusterSituation
from ..cluster_model.design.design import Cache, Design
from ..cluster_model.model import ClusterModel
from ..cluster_model.moves.caches import hot_key_cache
from ..cluster_model.moves.sizes import hottest_key
from ..cluster_model.state.guarantees import STALE_READS
from ..cluster_model.state.state import Model, State
from ..cluster_model.wording.wording import MIN_HOT_KEY_SHARE
from ..evaluation.estimates.confidence import DEFAULT_CONFIDENCE
from ..values.text import joined
from .answer_estimates import Gist
from .charts import bars, label
from .figure import Figure
from .result import AnswerWithFix, DoesNotApply, ExtraTable, Result, question
from .subject_search import nodes_alone
from .tables import row_label

if TYPE_CHECKING:
    from ..file.descriptions.cluster_description import ClusterDescription

MAX_KEYS_SHOWN = 10
"""The number of hot keys in the table."""

LARGER_CACHE_FACTOR = 100
"""A second cache for this many times the keys is compared."""

MAX_LOAD_RATIO = 0.9
"""A remedy is recommended if it reduces the load of the busiest node to below this share."""


@dataclass(frozen=True, eq=False, repr=False)
class HotKeys(AnswerWithFix):
    """The load that the hottest keys put on their nodes, and the remedies that reduce it.

    Attributes
    ----------
    plan : Plan
    cached : int
        The number of hot keys that a cache would hold.
    """

    plan: "ClusterDescription" = field(repr=False)
    cached: int

    _subject_moves = (HOT_KEY_CACHE, CONSISTENCY)

    _taught = (*AnswerWithFix._taught, "pieces", "ways")
    hottest_key_rate = Figure[float]("Requests per second for the hottest key.")
    hottest_key_utilisation = Figure[float]("The share of a node's capacity that the hottest key needs.")
    busiest_utilisation = Figure[float]("The utilisation of the busiest node.")
    remedy = Figure[str | None]("The remedy that helps most.")
    busiest_utilisation_with_it = Figure[float | None]("The utilisation of the busiest node with the remedy.")

    @property
    def unit(self) -> str:
        """The unit that has a capacity limit: "node" or "partition"."""
        return "partition" if self.plan.design.placing.partition else "node"

    @property
    def limit(self) -> float:
        """The utilisation limit of a node."""
        return self.plan.targets.utilisation or 1.0

    @cached_property
    def keys(self) -> Floats:
        """The peak load of each hot key, as a share of the capacity of each node that holds it."""
        profile = self.peak.loaded.profile
        tables = self.plan.design.tables
        hot_rates = profile.hot[:, :MAX_KEYS_SHOWN] * self.peak.rate
        if tables.limits:
            return np.max([np.array(limit) @ hot_rates for limit in tables.limits], axis=0)
        work_per_request = work(tables)
        work_per_key = (
            work_per_request.hot_reads * reads + work_per_request.writes * writes for reads, writes in hot_rates.T
        )
        operations = (
            np.array([tables.shards.share @ side.max(axis=1) for side in work_per_key]) / self.plan.design.speed
        )
        # Convert shares of the operation capacity to shares of the resource that the hottest key uses most.
        return operations * (self.peak.loaded.hottest / (self.peak.operations.hottest or 1.0))

    @cached_property
    def worst(self) -> tuple[ClusterSituation, State]:
        """The situation with the busiest node, of those in which targets apply."""
        binding_states = [(situation, state) for situation, state in self.states.items() if situation.asked]
        return max(binding_states, key=lambda pair: pair[1].utilisation.median)

    @cached_property
    def ways(self) -> Mapping[str, State]:
        """The state in the worst situation, as planned and with each remedy."""
        situation, state = self.worst
        states = {"as it is": state}
        for name, design in self._remedies():
            states[name] = situation.of(Model(design, self.plan.workload))
        return states

    def _remedies(self) -> Iterator[tuple[str, Design]]:
        design = self.plan.design
        if design.cache is None and design.placing.cacheable:
            for key_count in (self.cached, LARGER_CACHE_FACTOR * self.cached):
                if key_count < self._objects:
                    remedy = hot_key_cache(key_count)
                    yield remedy.summary, remedy.apply(design)
        if not (design.placing.led or design.placing.partition) and max(design.needed("reads").values()) > 1:
            yield (
                "reads from one replica, which may be stale",
                replace(design, consistency=Consistency(1, design.consistency.writes)),
            )

    @property
    def _objects(self) -> int:
        popularity = self.plan.workload.popularity
        return 0 if popularity is None else popularity.n

    @cached_property
    def _helpful_options(self) -> list[str]:
        """The remedies that clearly lower the load of the busiest node, those that meet its limit first."""
        (_, current_utilisation), *remedies = ((name, state.utilisation.median) for name, state in self.ways.items())
        utilisations = {
            name: utilisation for name, utilisation in remedies if utilisation < MAX_LOAD_RATIO * current_utilisation
        }
        return sorted(utilisations, key=lambda name: utilisations[name] > self.limit)

    @cached_property
    def _choice_and_fix(self) -> tuple[str | None, Fix[ClusterModel] | None]:
        """The first helpful remedy that meets the targets for less than nodes alone, if a key overloads its nodes."""
        for name in self._helpful_options if self._has_hot_key else ():
            design = self.ways[name].model.design
            suggestion = KeyChange(CONSISTENCY, "reads from one replica", self._keys_of(design), STALE_READS)
            if design.cache is not None and self.plan.design.cache is None:
                remedy = hot_key_cache(round(design.cache.size))
                suggestion = KeyChange(remedy.move, remedy.summary, remedy.change, remedy.tradeoff)
            fix = self._checked_fix(suggestion)
            plain_fix = nodes_alone(self.evaluation)
            if fix is not None and (plain_fix is None or saves(fix, plain_fix)):
                return name, fix
        return next(iter(self._helpful_options), None), None

    @property
    def _has_hot_key(self) -> bool:
        busiest_utilisation = self.worst[1].utilisation.median
        return (
            busiest_utilisation > self.limit
            and self._hottest_key_load[0] * self.limit > MIN_HOT_KEY_SHARE * busiest_utilisation
        )

    @property
    def best(self) -> str | None:
        """The recommended remedy, or else the first that clearly lowers the load of the busiest node."""
        return self._choice_and_fix[0]

    @property
    def _own_fix(self) -> Fix[ClusterModel] | None:
        return self._choice_and_fix[1]

    @cached_property
    def _hottest_key_load(self) -> tuple[float, str]:
        """The share of a node's limit that the hottest key needs at most, and when it does."""
        return hottest_key(self.evaluation.planned)

    @property
    def pieces(self) -> int:
        """The number of sub-keys into which the hottest key must be split to stay within the limit."""
        return max(math.ceil(self._hottest_key_load[0] - 1e-9), 1)

    @property
    def _caches(self) -> tuple[Cache | None, ...]:
        return () if self.best is None else (self.ways[self.best].model.design.cache,)

    @property
    def _misses_own_target(self) -> bool:
        return not self.evaluation.holds and (self._has_hot_key or self.pieces > 1)

    @property
    def _decision(self) -> str:
        """Whether to split the hottest key, to cache some keys, or neither."""
        situation, state = self.worst
        share, when = self._hottest_key_load
        if self._own_fix is not None:
            utilisation_before = format_share(state.utilisation.median)
            utilisation_after = format_share(situation.of(self._own_fix.model.model).utilisation.median)
            if self._own_fix_is_recommended:
                effect = f"the busiest {self.unit} drops from {utilisation_before} to {utilisation_after} utilisation"
                is_new_cache = self._caches != (self.plan.design.cache,)
                condition = " in each client, if their reads may be stale" if is_new_cache else ""
                return joined(f"Use {self.best}{condition}{self._resize_clause}: {effect}", situation.when)
            alternative = " and ".join(filter(None, (self.best, self._node_count_text)))
            load = joined(f"hot keys take the busiest {self.unit} to {utilisation_before} utilisation", situation.when)
            return (
                f"Use {self._ranked_fixes[0].label}{self._chance_clause}: without a change, {load}. "
                f"The alternative is {alternative}, which lowers that to {utilisation_after}"
            )
        demand = joined(f"uses {format_share(share * self.limit)} of a {self.unit}'s capacity", when)
        if self.pieces > 1 and self._fix is None:
            return f"Split the hottest key into {self.pieces:,} sub-keys: it {demand}"
        if self.pieces > 1 or self._has_hot_key:
            return f"The hottest key {demand}"
        return f"No key is too hot: the hottest key {demand}"

    @property
    def _chance_clause(self) -> str:
        """The chance of the recommended option, where it can fail because of the nodes that hold the hot keys."""
        chance = self.options[0].chance
        is_sure = chance is None or chance >= DEFAULT_CONFIDENCE
        return "" if is_sure else f", with a chance of {chance:.0%} to meet the targets"

    @property
    def _change_heading(self) -> str:
        return "Change" if self._own_fix_is_recommended else "Alternative"

    @property
    def _findings(self) -> tuple[str, ...]:
        rate = self._rates[0]
        situation, state = self.worst
        share = format_share(rate / self.peak.rate)
        hottest_key_text = f"The hottest key gets {format_count(rate)} requests/s at peak, {share} of all requests."
        if self.best is None:
            return (
                hottest_key_text,
                f"Caching the hottest keys would barely reduce the load on the busiest {self.unit}.",
            )
        if self._own_fix is not None:
            return (hottest_key_text,)
        utilisation_after, utilisation_before = (
            format_share(case.utilisation.median) for case in (self.ways[self.best], state)
        )
        effect = joined(
            f"the busiest {self.unit} would run at {utilisation_after} utilisation instead of {utilisation_before}",
            situation.when,
        )
        return hottest_key_text, f"With {self.best}, {effect}."

    @property
    def _rates(self) -> Floats:
        """Requests per second for each of the hottest keys at the peak."""
        rates: Floats = self.peak.loaded.profile.hot[:, :MAX_KEYS_SHOWN].sum(axis=0) * self.peak.rate
        return rates

    @property
    def names(self) -> list[str]:
        """The hottest keys by name, where the plan has it, or by rank."""
        named_keys = list(self.plan.design.hot_keys.items())
        names = []
        for rank, rate in enumerate(self._rates, 1):
            index = next(
                (i for i, (_, share) in enumerate(named_keys) if math.isclose(share * self.peak.rate, rate)), None
            )
            names.append(f"no. {rank}" if index is None else named_keys.pop(index)[0])
        return names

    @property
    def _gist_without_change(self) -> Gist:
        used_share = self._hottest_key_load[0] * self.limit
        clause = f"the hottest key uses {format_share(used_share)} of a {self.unit}'s capacity"
        return Gist((self.pieces > 1, self._has_hot_key), clause, used_share)

    @property
    def numbers(self) -> Mapping[str, Any]:
        """Utilisations as shares of a node's capacity, and rates in requests per second."""
        utilisation_with_remedy = None if self.best is None else self.ways[self.best].utilisation.median
        return {
            "hottest_key_rate": self._rates[0],
            "hottest_key_utilisation": self.keys[0],
            "pieces": self.pieces,
            "busiest_utilisation": self.ways["as it is"].utilisation.median,
            "remedy": self.best,
            "busiest_utilisation_with_it": utilisation_with_remedy,
        }

    def to_frame(self) -> "pd.DataFrame":
        """Return the peak load of each hot key, and the number of sub-keys that it needs."""
        shares_of_limit = self.keys / (self.keys[0] or 1.0) * self._hottest_key_load[0]
        return pd.DataFrame(
            {
                "key": self.names,
                "requests_per_s": self._rates,
                f"{self.unit}_percent": 100 * self.keys,
                "pieces": np.maximum(np.ceil(shares_of_limit - 1e-9), 1).astype(int),
            }
        )

    @property
    def heads(self) -> Mapping[str, str]:
        """The columns that `table` renames."""
        return {
            f"{self.unit}_percent": f"needs_of_each_{self.unit}_that_holds_it_percent",
            "pieces": "split into (1: no split needed)",
        }

    @property
    def parts(self) -> Mapping[str, Shown]:
        """The effect of each remedy."""
        return {"remedies": Remedies(self)}

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the share of a node's capacity that each hot key uses."""
        label_lines = max(label(name).count("\n") + 1 for name in self.names)
        ax = axes(ax, height=1.8 + 1.6 * label_lines)
        bars(ax, list(map(row_label, self.names)), {"": (100 * self.keys).tolist()})
        if self.keys[0] > 0.3 * self.limit:
            ax.axvline(100 * self.limit, color="black", linewidth=1, linestyle="--", label="limit")
            ax.legend(ax.lines, ["limit"], loc="lower right")
        ax.grid(visible=False, axis="y")
        ax.set(ylabel="hottest keys", xlabel=f"share of a {self.unit}'s capacity (%)")
        ax.set_title("Load per hot key at peak")
        return ax


@dataclass(frozen=True, eq=False, repr=False)
class Remedies(ExtraTable):
    """The utilisation of the busiest node with each remedy, over random hot key placements."""

    answer: HotKeys = field(repr=False)

    @property
    def title(self) -> str:
        """The title, which names the situation."""
        return f"Busiest {self.answer.unit}: {self.answer.worst[0].label}"

    def to_frame(self) -> "pd.DataFrame":
        """Return one row for each remedy."""
        bands = [state.utilisation for state in self.answer.ways.values()]
        return pd.DataFrame(
            {
                "with": self.answer.ways.keys(),
                "busiest_percent": [100 * band.median for band in bands],
                "5th_percentile_percent": [100 * band.low for band in bands],
                "95th_percentile_percent": [100 * band.high for band in bands],
            }
        )

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the median and the 90% interval over hot key placements."""
        import seaborn as sns

        ways = self.answer.ways
        speed = self.answer.plan.design.speed
        ax = axes(ax, height=1.5 + 0.45 * len(ways))
        rows = [
            (row_label(name), 100 * busiest_load * state.rate / speed)
            for name, state in ways.items()
            for busiest_load in state.loaded.profile.most
        ]
        frame = pd.DataFrame(rows, columns=["way", "busiest"])
        plot_options = {
            "estimator": "median",
            "errorbar": ("pi", 90),
            "capsize": 0.2,
            "linestyle": "none",
            "err_kws": {"linestyle": "-"},
        }
        sns.pointplot(frame, x="busiest", y="way", ax=ax, color=PALETTE[0], **plot_options)
        ax.axvline(100 * self.answer.limit, color="black", linewidth=1, linestyle="--")
        ax.set(xlabel="utilisation (%; dashed line: limit)", ylabel="", title=plot_text(self.title))
        ax.set_xlim(0, None)
        return ax


@question("hot-keys")
def hot_keys(plan: "ClusterDescription", cached: int) -> Result:
    """Find whether some keys are too hot."""
    _check.whole(cached, "cached", 1)
    popularity = plan.workload.popularity
    if plan.design.placing.everywhere:
        return DoesNotApply(plan, "every node holds all keys, so hot keys cause no imbalance", "headroom")
    if (popularity is None or isinstance(popularity, Uniform)) and not plan.design.hot_keys:
        reason = "all keys are equally popular in this plan (set workload.alpha if they are not)"
        return DoesNotApply(plan, reason, "load-balance", _rests_on_guess=True)
    return HotKeys(plan, cached)
