"""A guessed imbalance never falls below that of the observed design.

Calibration attributes a part of each measurement to the guessed share of the busiest node. The real nodes may be even
instead, with dearer requests. A design with a more even guess would then lose that part of the measurement.
"""

from collections.abc import Mapping
from dataclasses import replace

from ...._array_cache import array_cache
from ....cluster import fullest
from ....cluster.resources import ResourceDemand, resource_profile
from .calibration import GuessedImbalance
from .design import DEFAULT_NODE, Design
from .load_profiles import table_profiles

MIN_IMBALANCE = 1.001
"""A lower factor is due to rounding."""


def guessed_imbalances(
    design: Design, demands: Mapping[str, ResourceDemand | None], read_fraction: float
) -> tuple[GuessedImbalance, ...]:
    """Return the guessed imbalances of the observed design, given the demand behind each of its measurements."""
    layout = _layout_of(design)
    imbalances = (
        GuessedImbalance(key, demand, read_fraction, _scheme_of(design), _guessed_factor(layout, demand, read_fraction))
        for key, demand in demands.items()
    )
    return tuple(imbalance for imbalance in imbalances if imbalance.factor >= MIN_IMBALANCE)


def kept_imbalance(design: Design, key: str | None) -> float:
    """Return the factor that restores the observed design's imbalance, for the resource of a key of [observed]."""
    calibration = design.node.calibration
    if calibration is None or key in calibration.replaced_inputs:
        return 1.0
    for observed in calibration._imbalances:
        if observed.key == key and observed.scheme == _scheme_of(design):
            factor = _guessed_factor(_layout_of(design), observed.demand, observed.read_fraction)
            return max(observed.factor / factor, 1.0)
    return 1.0


def _scheme_of(design: Design) -> tuple[object, ...]:
    placing = design.placing
    return placing.scheme, *sorted(option for option in placing.options.items() if option[0] != "partitions")


def _layout_of(design: Design) -> Design:
    """Return a design without its hardware and its hot keys, which do not change the shares of its nodes."""
    return replace(design, node=DEFAULT_NODE, machine="", capacity=1.0, price=None, disk=None, hot_keys={})


@array_cache(maxsize=256)
def _guessed_factor(design: Design, demand: ResourceDemand | None, read_fraction: float) -> float:
    if design.placing.hosted or design.placing.partition:
        return 1.0
    even = replace(design, placing=replace(design.placing, has_even_shares=True, has_balanced_leaders=True))
    even_use = _busiest_use(even, demand, read_fraction)
    return max(_busiest_use(design, demand, read_fraction) / even_use, 1.0) if even_use else 1.0


def _busiest_use(design: Design, demand: ResourceDemand | None, read_fraction: float) -> float:
    if demand is None:
        return fullest(design.tables)
    profile = table_profiles(design, design.tables, None, read_fraction, None, None)[0]
    return resource_profile(profile, demand).busiest.median
