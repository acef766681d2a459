"""The chart of the total cost by cache size."""

import math
from collections.abc import Sequence

import numpy as np
lazy from matplotlib.axes import Axes

from ....display import PALETTE, axes, format_count
from ....units import GB, MB, GiB, KiB, MiB, kB
from ...cluster_model.moves.changes import is_in_decimal_units
from .analysis import CacheAnalysis
from .sized_cache import CacheOption

TOP_MARGIN = 1.25
"""The end of the cost axis, as a multiple of the highest cost that must be visible."""

MAX_COST_SPREAD = 2.5
"""Costs above this multiple of the cheapest cache, or of no cache, need not be visible."""


def draw_costs(sizing: CacheAnalysis, ax: Axes | None) -> Axes:
    """Draw the total cost against the cache size, with today's size, the cheapest one, and the cost without a cache."""
    ax = axes(ax)
    options = _plotted_options(sizing)
    unit_name, unit_bytes = _unit(sizing, options)
    units_per_object = sizing.object_memory / unit_bytes
    sizes = [option.objects * units_per_object for option in options]
    costs = [option.cost for option in options]
    ax.plot(sizes, costs, color=PALETTE[0], label="with a cache")

    uncached_cost = 0.0 if sizing.without_cache is None else sizing.without_cache.cost
    # The band shows the costs over the likely hit ratios, which are extrapolated from an observed one.
    has_band = bool(options) and sizing.has_observed_hits
    highest_cost = TOP_MARGIN * max(costs) if has_band else _highest_visible_cost(costs, uncached_cost)
    if has_band:
        lowest, highest = np.minimum([sizing.cost_range(option) for option in options], 2 * highest_cost).T
        ax.fill_between(sizes, lowest, highest, color=PALETTE[0], alpha=0.2, lw=0, label="likely hit ratios")
    if 0 < uncached_cost < TOP_MARGIN * highest_cost:
        ax.axhline(uncached_cost, color="0.3", linewidth=1.2, linestyle="--", label="without a cache")
    _mark_sizes(sizing, units_per_object, ax)
    if not costs:
        ax.set_xlim(0.1, 10)  # a logarithmic axis needs limits
        ax.text(0.5, 0.5, "No cache size meets the targets", ha="center", transform=ax.transAxes)

    currency = sizing.decision.words.currency
    ax.set(
        xscale="log",
        xlabel=f"cache size ({unit_name})",
        ylabel=f"cost ({currency}/year)" if currency else "cost (per year)",
        ylim=(0, TOP_MARGIN * highest_cost or 1.0),
    )
    ax.yaxis.set_major_formatter(lambda cost, _: format_count(cost))
    ax.xaxis.set_major_formatter(lambda size, _: np.format_float_positional(size, 6, fractional=False, trim="-"))
    ax.minorticks_off()
    if has_band and sizing.current_objects:
        today = sizing.current_objects * units_per_object
        doublings = range(round(math.log2(sizes[0] / today)), round(math.log2(sizes[-1] / today)) + 1)
        ax.set_xticks([float(f"{today * 2**doubling:.3g}") for doubling in doublings])
    elif sizes and sizes[-1] < 100 * sizes[0]:  # powers of ten alone may leave a single tick
        ax.locator_params(axis="x", subs=(1, 2, 5))
    ax.set_title(f"Total cost of the cache and the {sizing.backend_units}")
    if costs or sizing.without_cache is not None:
        ax.legend(loc="lower left")
    return ax


def _unit(sizing: CacheAnalysis, options: Sequence[CacheOption]) -> tuple[str, float]:
    """Return the name and the bytes of the unit that fits the middle of the axis."""
    is_decimal = is_in_decimal_units(sizing.plan.design.cache)
    units = [("GB", GB), ("MB", MB), ("kB", kB)] if is_decimal else [("GiB", GiB), ("MiB", MiB), ("KiB", KiB)]
    middle = math.sqrt(options[0].objects * options[-1].objects) * sizing.object_memory if options else math.inf
    return next((unit for unit in units if middle >= unit[1]), units[-1])


def _plotted_options(sizing: CacheAnalysis) -> list[CacheOption]:
    """Return the feasible sizes. With an observed hit ratio, keep those near today's size or in the table."""
    options = sizing.curve_near_today if sizing.has_observed_hits else sizing.curve
    return [option for option in options if math.isfinite(option.cost)]


def _highest_visible_cost(costs: Sequence[float], uncached_cost: float) -> float:
    reference = max(min(costs, default=0.0), uncached_cost)
    return min(max([*costs, uncached_cost]), MAX_COST_SPREAD * reference)


def _mark_sizes(sizing: CacheAnalysis, units_per_object: float, ax: Axes) -> None:
    """Draw a line at today's cache, and a dot at the cheapest one if that pays and is advisable."""
    if sizing.current_objects:
        label = f"today ({sizing.size_label(sizing.current_objects)})"
        ax.axvline(sizing.current_objects * units_per_object, color="0.3", linewidth=1.2, linestyle=":", label=label)
    if sizing.pays and not sizing.defers_to_verdict:
        name = "cheapest in this range" if sizing.best_ends_range else "cheapest"
        label = f"{name} ({sizing.size_label(sizing.best.objects)})"
        ax.plot([sizing.best.objects * units_per_object], [sizing.best.cost], "o", color=PALETTE[1], label=label)
