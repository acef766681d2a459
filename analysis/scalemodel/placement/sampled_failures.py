"""The ownership after each failure of a node, from one sample of keys."""

import numpy as np

from .._base.arrays import Floats
from ..streams import random_keys
from .placement import Placement
from .schemes.crush import Crush
from .schemes.multi_probe import MultiProbe
from .schemes.rendezvous import Rendezvous


def sampled_ownership_after_failures(placement: Placement, replicas: int, spread: str | None) -> Floats | None:
    """Return ``remove(node).ownership(replicas, spread)`` with one row per node, in which that node owns nothing.

    Only the keys of the failed node are placed again, so all rows together cost `replicas` passes over the sample.
    Return None if the ownership needs no sample, or if a removal can also move other keys.
    """
    if not _moves_only_keys_of_removed_node(placement, spread) or placement.owns_exactly(replicas, spread):
        return None
    node_count = len(placement.nodes)
    keys = random_keys(placement._sample_size)
    holders = placement.replicas(keys, replicas, spread, hashed=True)
    counts = np.bincount(holders.ravel(), minlength=node_count)
    # numpy sorts short integers by radix
    keys_by_holder = np.argsort(holders.ravel().astype(np.min_scalar_type(node_count)), kind="stable") // replicas
    after = np.zeros((node_count, node_count))
    for failed, moved_keys in enumerate(np.split(keys_by_holder, np.cumsum(counts)[:-1])):
        survivors = placement.remove(placement.nodes[failed])
        is_survivor = np.arange(node_count) != failed
        if survivors.owns_exactly(replicas, spread):  # as when the only heavier node has failed
            after[failed, is_survivor] = survivors.ownership(replicas, spread)
            continue
        unmoved = counts - np.bincount(holders[moved_keys].ravel(), minlength=node_count)
        placed_again = survivors._load_per_node(survivors.replicas(keys[moved_keys], replicas, spread, hashed=True))
        after[failed, is_survivor] = (unmoved[is_survivor] + placed_again) / holders.size
    return after


def _moves_only_keys_of_removed_node(placement: Placement, spread: str | None) -> bool:
    """Return whether a key keeps all its replicas when another node is removed. A subclass may behave otherwise."""
    if isinstance(placement, Crush) and type(placement) is Crush:
        # A removal changes the weight of the node's buckets. And a node that won a draw, but was rejected for its
        # domain or its reweight, has decided where the key went without holding it.
        return not (placement.levels or placement.reweights or spread)
    return type(placement) in (Rendezvous, MultiProbe)
