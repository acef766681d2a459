"""What an evaluation adds for a calibrated plan: the context that a fix needs, and the risk of a lower load."""

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from ..._planner.checks import holds, without_cost
from ..._planner.fix import Fix, Search
from ..._planner.interface import M
from ...cluster.resources import ResourceDemand
from ..cluster_model.checks.measurements import MeasuredCluster
from ..cluster_model.model import ClusterModel
from ..cluster_model.wording.calibration_notes import CalibratedComponent, lower_load_warning, slowdown
from ..file.descriptions.observed_drift import context_of_change

if TYPE_CHECKING:
    from ..system_model.model import SystemModel


def fix_with_context(fix: Fix[M], components: Sequence[CalibratedComponent]) -> Fix[M]:
    """Return a fix with the keys of [observed] that keep the corrections once the fix is written into the file."""
    context = context_of_change(components, fix.change)
    keys = {f"{table}.{key}": value for table, lines in context.items() for key, value in lines.items()}
    return replace(fix, change={**fix.change, **keys}, context=context) if keys else fix


def search_with_context(search: Search[M], components: Sequence[CalibratedComponent]) -> Search[M]:
    """Return the result of a search with the context that each of its fixes needs."""
    return search.mapped(lambda fix: fix_with_context(fix, components))


def _peak_operations(cluster: MeasuredCluster) -> float:
    """Return the operations per second of the busiest node, in the hardest situation to which targets apply."""
    return max(state.busiest_use(ResourceDemand(read=1.0, write=1.0)) for _, state in cluster.binding_states)


def cluster_load_warning(cluster: ClusterModel) -> str:
    """Warn if a cluster that meets its targets would miss them with the CPU cost of its lower load per node."""
    design = cluster.design
    calibration = design.node.calibration
    factor = 1.0 if calibration is None else slowdown(calibration, _peak_operations(cluster))
    if factor == 1:
        return ""
    slower_cluster = cluster.having(replace(design, capacity=design.capacity / factor))
    return "" if holds(slower_cluster, without_cost(slower_cluster)) else lower_load_warning([])


def system_load_warning(model: "SystemModel", components: Sequence[CalibratedComponent]) -> str:
    """Warn if a system that meets its targets would miss them with the CPU cost of its lower loads per node."""
    from ..system_model.store_component import store_cluster  # imported on use: most plans describe one cluster

    situations = [situation for situation in model.demand.situations if situation.binding]
    slower_parts = {}
    for component in components:
        name = component.name
        part = model.system.parts[name]
        if part.rules is None:
            states = (model.state_of(name, situation) for situation in situations)
            operations = max(state.rate(name) / max(state.nodes[name], 1) for state in states)
        else:
            operations = _peak_operations(store_cluster(model.system, name))
        factor = slowdown(component.calibration, operations)
        if factor > 1:
            rules = None if part.rules is None else part.rules.faster(1 / factor)
            slower_parts[name] = replace(part, capacity=part.node_rate / factor, rules=rules)
    if not slower_parts:
        return ""
    slower_model = model.with_parts(slower_parts)
    return "" if holds(slower_model, without_cost(slower_model)) else lower_load_warning(list(slower_parts))
