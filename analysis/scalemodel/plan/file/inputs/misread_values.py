"""Notes on values that a vendor's documentation defines differently from a plan."""

from collections.abc import Iterator

from ....stores import store_of
from ....stores.elasticsearch import ELASTICSEARCH
from ...cluster_model.design.design import Design
from ...cluster_model.state.index_shards import default_shards_note


def misreading_notes(design: Design, stated_replicas: object, name: str = "") -> Iterator[str]:
    """Say how the replicas, the shards and the compression were read. `name` is that of a store in a system."""
    store = store_of(design.placing.system)
    if stated_replicas == 1 and ELASTICSEARCH in (store, store.base):
        key = f"stores.{name}.replicas" if name else "placement.replicas"
        yield (
            f"Warning: {key} counts the primary, so 1 is a single copy of the data. For number_of_replicas: 1, set it "
            "to 2."
        )
    if shards_note := default_shards_note(design, name):
        yield shards_note
    if design.has_default_single_copy:
        key = f"stores.{name}.replicas" if name else "placement.replicas"
        yield f"A single node holds one copy of the data. To keep one copy on more nodes, set {key} = 1."
    compression = design.node.compression
    if compression < 1:
        key = f"stores.{name}.compression" if name else "cluster.compression"
        yield (
            f"Warning: {key} is {compression:g}, so the data grows {1 / compression:.3g} times when it is stored. If "
            f"{compression:.0%} of the data remains, set it to {1 / compression:.3g}."
        )
