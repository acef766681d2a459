"""The shares of the keys that go from one node to another, as a sparse matrix."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import numpy as np

from .._base.arrays import Floats, Ints


@dataclass(frozen=True, eq=False)
class Flows:
    """A matrix from the nodes before a change to those after it. Only positive entries are stored, row by row."""

    shape: tuple[int, int]
    sources: Ints
    destinations: Ints
    shares: Floats

    @classmethod
    def summed(cls, shape: tuple[int, int], *blocks: tuple[Any, Any, Any]) -> Flows:
        """Add up blocks of sources, destinations and shares. The three arrays of a block are broadcast."""
        flat_blocks = [[array.ravel() for array in np.broadcast_arrays(*block)] for block in blocks]
        sources, destinations, shares = map(np.concatenate, zip(*flat_blocks, strict=True))
        cells, indices = np.unique(sources.astype(np.int64) * shape[1] + destinations, return_inverse=True)
        totals = np.bincount(indices, shares).astype(np.float64)
        return cls(shape, *np.divmod(cells[totals > 0], shape[1]), totals[totals > 0])

    def __array__(self, dtype: Any = None, copy: bool | None = None) -> Floats:
        matrix = np.zeros(self.shape, dtype)
        matrix[self.sources, self.destinations] = self.shares
        return matrix


def random_flows(before: Mapping[Any, float], after: Mapping[Any, float]) -> Flows:
    """Return the flows if each key ranks the nodes at random, in proportion to their weights, and takes the first.

    `before` and `after` map the nodes, in their order, to weights. A node that is in both has the same weight.
    """
    old_weights = np.array(list(before.values()))
    new_weights = np.array(list(after.values()))
    total = sum({**before, **after}.values())
    new_index = {node: i for i, node in enumerate(after)}
    same_nodes = np.array([new_index.get(node, -1) for node in before])
    kept_nodes = np.flatnonzero(same_nodes >= 0)
    removed = np.flatnonzero(same_nodes < 0)[:, None]
    added = np.flatnonzero([node not in before for node in after])
    return Flows.summed(
        (len(before), len(after)),
        (kept_nodes, same_nodes[kept_nodes], old_weights[kept_nodes] / total),
        # An added node is first overall, and the source is first among the old nodes.
        (np.arange(len(before))[:, None], added, np.outer(old_weights / old_weights.sum(), new_weights[added] / total)),
        # A removed node is first overall, and the destination is first among the new nodes.
        (removed, np.arange(len(after)), old_weights[removed] / total * new_weights / new_weights.sum()),
    )
