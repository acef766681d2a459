"""The sets of nodes whose failure loses data."""

import math
from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from .design import Design


def count_replica_sets(design: "Design") -> float:
    """Return the number of fixed groups, or else the most sets that the nodes, tokens and partitions can form."""
    placing = design.placing
    if placing.shards and not placing.searched_shards:  # an index scatters its shards
        return design.nodes / design.replicas
    combinations = 1.0
    for sizes, copies in zip(design.sizes, design.held.values(), strict=True):
        if placing.apart and copies <= len(sizes):  # at most one replica per zone: a coefficient of ∏(x + size)
            combinations *= float(np.poly(np.negative(sizes))[copies])
        else:
            combinations *= math.comb(sum(sizes), copies)
    tokens = placing.options.get("num_tokens", placing.options.get("vnodes", math.inf))
    index_shards = None if placing.has_rolling_indices else placing.searched_shards  # each new index adds sets
    return min(combinations, design.nodes * float(tokens), placing.partitions or index_shards or math.inf)


def weakest_table(design: "Design") -> "Design":
    """Return the design of the table with the fewest replicas, which loses data first."""
    return min((table for _, table, _ in design.parts), key=lambda table: table.replicas)
