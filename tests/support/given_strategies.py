"""Strategies with given weights of their quorums."""

from collections.abc import Mapping, Sequence

import numpy as np

from scalemodel.quorum import QuorumSystem, Strategy

type Weights = Mapping[Sequence[str], float]


def given_strategy(system: QuorumSystem, reads: Weights, writes: Weights) -> Strategy:
    """Return the strategy with weights such as ``{"ab": 2, "cd": 1}``."""
    sides = []
    for weights in (reads, writes):
        sides.append(np.array([[node.name in quorum for node in system.nodes] for quorum in weights]))
        sides.append(np.array(list(weights.values())) / sum(weights.values()))
    return Strategy(system, *sides)
