"""Build the options of a comparison from plans, [alternatives] or varied keys, and compute their figures."""

import math
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice, product
from typing import TYPE_CHECKING, Any

from ...._planner.checks import Check, checks
from ...._planner.moves import RESIZES, MoveChoice
from ...._planner.situations import LEVELS, Level
from ...._progress import steps
from ...._reprs import summarised
from ....errors import BAD_INPUT, InputError
from ....units import years
from ...cluster_model.checks.remote_clients import remote_misses
from ...cluster_model.design.design import Design
from ...cluster_model.model import ClusterModel
from ...cluster_model.state.bill import Bill
from ...cluster_model.state.guarantees import Guarantees
from ...cluster_model.wording.wording import ClusterWording
from ...evaluation.display.speed_wording import scaled_note, unscaled_note
from ...evaluation.display.wording import Wording
from ...evaluation.evaluate import evaluate
from ...evaluation.verdict import Verdict
from ...file.inputs.differences import alternatives_of, current_name, differences, inputs_of, value_text
from ...file.inputs.editing import BaseDescription
from ...file.inputs.held_data import with_held_data
from ...file.inputs.normalise import as_in_a_file
from ...file.inputs.stated_hits import memory_changes
from ...file.inputs.stated_speeds import machine_changes, scaled_keys
from ...values.note import NoteTexts, as_notes
from .guarantees import RegionFailure, region_failure, worst_of
from .option_sizes import is_outage, remaining_failure, resize_for_load, size_with_quorum, size_without_quorum
from .varied_values import layout_keys, parsed_value, text_as_read

if TYPE_CHECKING:
    from ....services.components import Part

MAX_OPTIONS = 10_000

UNKNOWN_REGION_FAILURE = RegionFailure(None, None)

CURRENT_PLAN_NAME = "current"
"""The name of the plan itself, beside its alternatives."""


@dataclass(frozen=True)
class Figures:
    """The figures by which clusters and whole systems are compared.

    Attributes
    ----------
    nodes : int, optional
        None where a provider chooses the node count.
    availability : float, optional
        The availability of a key, or of the least available request.
    p99 : mapping of str to float
        Seconds at peak load: of reads and writes, or of each request. Infinite where they are not served.
    stores : mapping of str to Design
        The stores by name. For a single cluster, the name is empty.
    region_failure : RegionFailure
        The data lost and the time to recover when a region fails.
    """

    nodes: int | None
    availability: float | None
    p99: Mapping[str, float]
    stores: Mapping[str, Design]
    region_failure: RegionFailure = UNKNOWN_REGION_FAILURE

    @property
    def downtime(self) -> float | None:
        """The seconds per year that the availability leaves."""
        return None if self.availability is None else (1 - self.availability) * years


@summarised("name")
@dataclass(frozen=True, eq=False)
class ComparedOption:
    """One column of a comparison.

    Attributes
    ----------
    name : str
    plan : Plan or SystemPlan
    changes : mapping
        The keys that differ from the first plan, as typed. None stands for a key that the option does not set.
    note : str
        Why the option could not be sized, or that a larger size fails.
    speed_notes : tuple of str
        What became of the stated speeds whose machines differ from those of the first plan.
    is_sized, has_no_size : bool
        Whether the option has its best resize, and whether none meets its targets. Without such a size, `plan` has the
        size that its load and data need, if there is one.
    moves : tuple of str
        The names of the moves that were tried to size it.
    lasts_horizon : bool
        False if it has the size that lasts longest, because none lasts until the horizon.
    """

    name: str
    plan: BaseDescription = field(repr=False)
    changes: Mapping[str, Any]
    note: str = ""
    speed_notes: tuple[str, ...] = ()
    is_sized: bool = False
    has_no_size: bool = False
    moves: tuple[str, ...] = ()
    lasts_horizon: bool = True
    _fits_load: bool = field(default=False, repr=False)

    @cached_property
    def evaluation(self) -> Verdict[Any]:
        """What `evaluate` returns for the option."""
        return evaluate(self.plan)

    @property
    def holds(self) -> bool:
        """Whether all targets are met."""
        return self.evaluation.holds

    @property
    def headroom(self) -> float:
        """The share by which the load can grow before a target is missed. Negative if one is missed today."""
        return self.evaluation.headroom

    @property
    def cost(self) -> float | None:
        """The cost per year, or None if it is unknown or no size is enough."""
        return None if self.has_no_size else self.evaluation.cost

    @property
    def bill(self) -> Bill:
        """The cost per year by part. It is empty if no size is enough."""
        return Bill({}) if self.has_no_size else self.evaluation.bill

    @property
    def nodes(self) -> int | None:
        """The number of nodes, or None if a provider chooses it or no number is enough."""
        return None if self.has_no_size else self.figures.nodes

    @property
    def _has_figures(self) -> bool:
        """False if no size even carries the load, so that the figures are those of an arbitrary size."""
        return self._fits_load or not self.has_no_size

    @property
    def _evaluated_nodes(self) -> int | None:
        return self.figures.nodes if self._has_figures else None

    @property
    def _evaluated_cost(self) -> float | None:
        return self.evaluation.cost if self._has_figures else None

    @property
    def _guarantees(self) -> dict[str, Guarantees]:
        """The guarantees by store. For a single cluster, the name is empty."""
        return dict(self.evaluation.planned._guarantees)

    @property
    def _availability_target(self) -> float | None:
        """The lowest target on availability, or the one that is missed."""
        missed_targets = [check.target for check in self.evaluation.missed]
        for targets in (missed_targets, self.evaluation.planned.targets):
            if limits := [target.limit for target in targets if target.metric.name == "availability" and target.limit]:
                return min(limits)
        return None

    @property
    def notes(self) -> tuple[str, ...]:
        """The warnings about the option, and the defaults that its figures and prices depend on."""
        if self.has_no_size:
            return ()
        sizing_notes = [] if self.lasts_horizon else ["No resize lasts until the horizon. This one lasts longest."]
        reading_warnings = self.evaluation.file_warnings if self.evaluation._calibrated else []
        warnings = [*sizing_notes, *self.speed_notes, *reading_warnings]
        return NoteTexts.of([*as_notes(warnings, "warning"), *self.evaluation._assumptions()])

    @cached_property
    def _failure(self) -> tuple[Wording, Check] | None:
        """The missed check to report, with the words for its model. More nodes do not fix it if no size is enough."""
        verdict = self.evaluation
        check = next(filter(is_outage, verdict.missed), None)
        if check is None and self.has_no_size:
            check = remaining_failure(verdict.planned)
            if check is not None and self._fits_load and not is_outage(check):  # quote the size that the table shows
                check = next(
                    (missed for missed in verdict.missed if missed.target == check.target), verdict.failure or check
                )
        check = check or verdict.failure
        if check is None:
            return None
        return ClusterWording(check.model) if isinstance(check.model, ClusterModel) else verdict.words, check

    @property
    def remaining_cause(self) -> str:
        """Why the option misses its targets even with ample nodes. Empty unless no size is enough."""
        if not self.has_no_size or self._failure is None:
            return ""
        words, check = self._failure
        return words.failure(check)

    @cached_property
    def tolerates(self) -> tuple[Level, ...]:
        """The single failures with which the targets are met at peak, whether the plan requires that or not."""
        model = self.evaluation.planned
        targets = [target for target in model.targets if target.metric.per_situation]
        failures = {level: model.demand.failure((level,)) for level in LEVELS if not model.demand.exhausted((level,))}
        return tuple(
            level
            for level, failure in failures.items()
            if not any(check.missed for check in checks(model, targets, [failure]))
        )

    @cached_property
    def _remote_misses(self) -> list[tuple[str, str]]:
        """The side, "read" or "write", and the region of each latency target that only other regions miss."""
        model = self.evaluation.planned
        misses = remote_misses(model) if isinstance(model, ClusterModel) else ()
        return [(miss.target.partition("_")[0], miss.region) for miss in misses]

    @cached_property
    def _hit_ratios(self) -> dict[str, float]:
        """The hit ratio of each cache at peak load. That of a single cluster has an empty name."""
        planned = self.evaluation.planned
        if not isinstance(planned, ClusterModel):
            return {name: part.hits for name, part in planned.system.parts.items() if part.kind == "cache"}
        hits = planned.model.hits(planned.workload.load.peak())
        return {} if hits is None else {"": hits.hit_ratio}

    def _p99_from(self, side: str, region: str) -> float | None:
        """Return the p99 of a side at peak for the clients of a region, or None if the option has none there."""
        model = self.evaluation.planned
        if not isinstance(model, ClusterModel) or region not in model.design.regions:
            return None
        latencies = model.state(model.demand.at_peak).latencies_from(f"{side}s", model.design.regions.index(region))
        return max((float(latency.quantile(0.99)) for latency in latencies), default=None)

    @cached_property
    def figures(self) -> Figures:
        """The nodes, availability and latencies."""
        model = self.evaluation.planned
        return _cluster_figures(model) if isinstance(model, ClusterModel) else _system_figures(model)

    def sized(self, choice: MoveChoice = RESIZES) -> "ComparedOption":
        """Return the option with the best resize that lasts until its horizon, or with a note that there is none."""
        verdict = self.evaluation
        search = verdict._search_with(choice, verdict._horizon)
        if (fix := search.over_budget or search.recommended) is not None:
            sized_model = fix.model
            sizes = dict(fix.change)
        elif (sized_model := size_with_quorum(verdict._at_horizon)) is not None:
            sizes = dict(sized_model.resized(verdict.planned))
        else:
            return replace(self._sized_for_load(choice), note="No number of nodes is enough.", has_no_size=True)
        larger_size = size_without_quorum(sized_model)
        note = f"With {larger_size:,} nodes it fails, because one failure then takes a quorum." if larger_size else ""
        return replace(
            self._with_sizes(sizes),
            note=note,
            is_sized=True,
            moves=tuple(verdict._move_names(choice)),
            lasts_horizon=search.lasts_horizon or search.over_budget is not None,
        )

    def _sized_for_load(self, choice: MoveChoice) -> "ComparedOption":
        """Return the option at the size that its load and data need, or unchanged if there is none."""
        fix = resize_for_load(self.plan, choice)
        return self if fix is None else replace(self._with_sizes(fix.change), _fits_load=True)

    def _with_sizes(self, sizes: Mapping[str, Any]) -> "ComparedOption":
        changes = {**self.changes, **{current_name(key): value for key, value in sizes.items()}}
        return replace(self, plan=self.plan.with_values(sizes), changes=changes)


def _cluster_figures(model: ClusterModel) -> Figures:
    state = model.state(model.demand.at_peak)
    read_fraction = model.workload.read_fraction
    sides = {"read": (state.reads, read_fraction), "write": (state.writes, 1 - read_fraction)}
    p99 = {
        side: math.inf if latency is None else float(latency.quantile(0.99))
        for side, (latency, share) in sides.items()
        if share > 0
    }
    nodes = None if model.design.placing.partition else model.design.nodes
    return Figures(
        nodes=nodes,
        availability=state.uptime,
        p99=p99,
        stores={"": model.design},
        region_failure=region_failure(model.design),
    )


def _system_figures(model: Any) -> Figures:
    from ..designs.system_figures import p99_name, system_figures  # imported late, as most plans have one cluster

    figures = system_figures(model)
    p99 = {request.name: figures[p99_name(request)] for request in model.system.requests}
    stores = {name: store.design for name, store in model.stores.items()}
    return Figures(
        nodes=int(figures["nodes"]),
        availability=1 - figures["unavailability"],
        p99=p99,
        stores=stores,
        region_failure=worst_of(_component_region_failure(part, stores) for part in model.system.parts.values()),
    )


def _component_region_failure(part: "Part", stores: Mapping[str, Design]) -> RegionFailure:
    """Return what a region failure does to a component. Only stores count as losing data."""
    if part.name in stores:
        return region_failure(stores[part.name])
    if part.kind == "store":  # its replication is unknown
        return UNKNOWN_REGION_FAILURE if part.regions > 1 else RegionFailure(math.inf, math.inf)
    return RegionFailure(0.0, 0.0 if part.regions > 1 else math.inf)


def with_alternatives(plan: BaseDescription, *, is_sized: bool = False) -> list[ComparedOption]:
    """Return a plan and each of its [alternatives.NAME]."""
    alternatives = alternatives_of(plan)
    check_count(1 + len(alternatives))
    if CURRENT_PLAN_NAME in alternatives:
        raise InputError(
            f'the name "{CURRENT_PLAN_NAME}" is reserved for the plan itself: rename alternatives.{CURRENT_PLAN_NAME}'
        )
    options = [ComparedOption(CURRENT_PLAN_NAME, plan, {})]
    for name, values in alternatives.items():
        try:
            options.append(_fitted_option(options[0], name, values, is_typed=True, is_sized=is_sized))
        except BAD_INPUT as error:
            raise InputError(f"alternatives.{name}: {error}") from None
    return options


def options_of_plans(plans: Mapping[str, BaseDescription] | Sequence[BaseDescription]) -> list[ComparedOption]:
    """Return an option for each plan, with the keys in which it differs from the first."""
    check_count(len(plans))
    plans_by_name = dict(plans) if isinstance(plans, Mapping) else dict(zip(_names(plans), plans, strict=True))
    inputs = [inputs_of(plan) for plan in plans_by_name.values()]
    first_plan = next(iter(plans_by_name.values()))
    return [
        ComparedOption(
            str(name),
            plan,
            {key: new_value for key, (_, new_value) in differences(inputs[0], plan_inputs).items()},
            speed_notes=(
                *map(unscaled_note, machine_changes(first_plan._speeds, plan._speeds)),
                *map(unscaled_note, memory_changes(first_plan._stated_hits, plan._stated_hits)),
            ),
        )
        for (name, plan), plan_inputs in zip(plans_by_name.items(), inputs, strict=True)
    ]


def _names(plans: Sequence[BaseDescription]) -> list[str]:
    """Name plans by file name, path or title, whichever is the first to be unique. Otherwise number them."""
    files = [plan.file for plan in plans if plan.file is not None]
    for names in ([file.stem for file in files], [str(file) for file in files], [plan.title for plan in plans]):
        if len(set(names)) == len(plans):
            return names
    return [f"plan {number}" for number in range(1, len(plans) + 1)]


def with_varied_values(
    options: Sequence[ComparedOption], vary: Mapping[str, Iterable[Any]], *, is_typed: bool, is_sized: bool
) -> tuple[list[ComparedOption], list[str]]:
    """Return each option with each combination of some values, and why the impossible combinations are left out."""
    choices = {}
    for key, values in vary.items():
        is_list = isinstance(values, Iterable) and not isinstance(values, str | Mapping)
        first_values = islice(values, MAX_OPTIONS + 1) if is_list else ()
        choices[key] = [as_in_a_file(with_held_data(value, tuple(key.split(".")))) for value in first_values]
        if not choices[key]:
            raise InputError(f"{key} must be a list of values to compare, such as [3, 5] (got {values!r})")
    check_count(len(options) * math.prod(map(len, choices.values())))
    short_keys = [key.rpartition(".")[2] for key in choices]
    labels = short_keys if len(set(short_keys)) == len(choices) else list(choices)
    valid_options = dict[str, ComparedOption]()
    errors = dict[str, str]()
    for option, combination in steps(list(product(options, product(*choices.values()))), "Building options"):
        change = dict(zip(choices, combination, strict=True))
        value_labels = [
            f"{label} {value_text(value) if is_typed else text_as_read(option.plan, key, value)}"
            for label, (key, value) in zip(labels, change.items(), strict=True)
        ]
        name = "; ".join([option.name, *value_labels] if len(options) > 1 else value_labels)
        try:
            valid_options[name] = _fitted_option(option, name, change, is_typed=is_typed, is_sized=is_sized)
        except BAD_INPUT as error:
            errors[name] = str(error)
            if not is_sized and _lacks_only_nodes(option, change, is_typed=is_typed):
                errors[name] += ". With --sized, it gets the nodes that it needs"
    if not valid_options:
        raise InputError(next(iter(errors.values())))
    return list(valid_options.values()), [f'"{name}" is left out: {error}.' for name, error in errors.items()]


def _lacks_only_nodes(option: ComparedOption, values: Mapping[str, Any], *, is_typed: bool) -> bool:
    try:
        _fitted_option(option, "", values, is_typed=is_typed, is_sized=True)
    except BAD_INPUT:
        return False
    return True


def _fitted_option(
    option: ComparedOption, name: str, values: Mapping[str, Any], *, is_typed: bool, is_sized: bool
) -> ComparedOption:
    """Return a changed option. One that will be sized starts with the nodes that its replicas need."""
    change = option.plan._by_full_keys(values)
    if is_sized and (layout := layout_keys(option.plan, change)):
        with suppress(InputError):
            return _changed_option(option, name, change | layout, is_typed=is_typed)
    return _changed_option(option, name, change, is_typed=is_typed)


def _changed_option(option: ComparedOption, name: str, values: Mapping[str, Any], *, is_typed: bool) -> ComparedOption:
    keys = {current_name(option.plan.full_key(key)): value for key, value in values.items()}
    change = {key: parsed_value(option.plan, key, value, is_typed=is_typed) for key, value in keys.items()}
    plan, moved_speeds, dropped_keys = option.plan._changed(change)
    removals = (
        dict.fromkeys(key for key in inputs_of(option.plan) if _is_within(key, dropped_keys)) if dropped_keys else {}
    )
    stated_values = {key: as_in_a_file(value) for key, value in keys.items()}
    changes = {**option.changes, **removals, **stated_values, **scaled_keys(moved_speeds)}
    return ComparedOption(name, plan, changes, speed_notes=tuple(map(scaled_note, moved_speeds)) or option.speed_notes)


def _is_within(key: str, tables: Iterable[str]) -> bool:
    """Return whether a key is one of some keys, or in one of their tables."""
    return any(f"{key}.".startswith(f"{current_name(table)}.") for table in tables)


def check_count(count: int, max_count: int = MAX_OPTIONS) -> None:
    """Refuse a comparison without options, or with too many."""
    if not 0 < count <= max_count:
        raise InputError(
            f"a comparison must have 1 to {max_count:,} options (got {count:,}): use explore or optimize for more"
        )
