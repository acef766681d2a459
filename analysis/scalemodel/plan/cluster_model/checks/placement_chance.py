"""How often a cluster meets its utilisation target, given that hot keys land on random nodes."""

import numpy as np

from ....workload import Uniform, Workload
from ..design.design import Design
from ..state.state import Model
from .situations import situations
from .targets import Targets


def share_of_placements_met(design: Design, workload: Workload, targets: Targets) -> float:
    """Return in which share of the placements of hot keys no node exceeds its utilisation in any situation."""
    model = Model(design, workload)
    limit = targets.utilisation or 1.0
    met_by_placement = np.ones(1, bool)
    for situation in situations(design, workload, targets):
        if situation.asked:
            for case in situation.of(model).cases:
                met_by_placement = met_by_placement & (
                    case.profile.most * case.rate / case.capacity <= limit * (1 + 1e-9)
                )
    return float(np.mean(met_by_placement))


def chance_of(design: Design, workload: Workload, targets: Targets) -> float | None:
    """Return `share_of_placements_met`, or None if keys are alike, share their nodes, or a provider moves them."""
    has_hot_keys = workload.popularity is not None and not isinstance(workload.popularity, Uniform)
    if not has_hot_keys or design.placing.partition is not None or design.placing.everywhere:
        return None
    if design.in_groups and design.nodes == design.replicas:
        return None
    return share_of_placements_met(design, workload, targets)
