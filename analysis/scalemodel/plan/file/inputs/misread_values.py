"""Notes on values that a vendor's documentation defines differently from a plan."""

from collections.abc import Iterator

from ....stores import store_of
from ....stores.class_limits import EXPRESS_COPIES, is_express_broker
from ....stores.elasticsearch import ELASTICSEARCH
from ...cluster_model.design.design import Design
from ...wording.note import Note, assumed


def misreading_notes(design: Design, stated_replicas: object, name: str = "") -> Iterator[Note]:
    """Say how the replicas, the shards and the compression were read. `name` is that of a store in a system."""
    placing = design.placing
    store = store_of(placing.system)
    placement, cluster = (f"stores.{name}" if name else table for table in ("placement", "cluster"))
    if stated_replicas == 1 and ELASTICSEARCH in (store, store.base):
        yield Note(
            f"Warning: {placement}.replicas counts the primary, so 1 is a single copy of the data. For "
            "number_of_replicas: 1, set it to 2.",
            "doubt",
        )
    if placing.default_shards is not None and placing.partitions is None:
        advice = f"Set {placement}.partitions to the primary shards that a search queries."
        has_several = round(placing.default_shards * design.replicas) > design.nodes
        label = f"{placing.default_shards:,.0f} primary shards" if has_several else "one shard copy per node"
        yield assumed(label, f"{placement}.partitions", "of the original plan", advice)
    if placing.advised_data is None and any(rule.key == "placement.advised_data" for rule in store.rules):
        key = f"{placement}.advised_data"
        yield assumed("the highest quota", key, "the observed data exceeds the default", f"Set {key} to your quota.")
    if design.has_default_single_copy:
        yield Note(
            f"A single node holds one copy of the data. To keep one copy on more nodes, set {placement}.replicas = 1."
        )
    if is_express_broker(design.machine) and {design.zones, design.replicas} != {EXPRESS_COPIES}:
        text = f"Warning: Express brokers always have {EXPRESS_COPIES} zones and {EXPRESS_COPIES} replicas."
        yield Note(f"{text} Correct {cluster}.zones and {placement}.replicas.", "doubt")
    compression = design.node.compression
    if compression < 1:
        yield Note(
            f"Warning: {cluster}.compression is {compression:g}, which is read as a ratio of {1 / compression:.3g}: "
            f"{compression:.0%} of the data remains. If that share is saved, set it to {1 / (1 - compression):.3g}.",
            "doubt",
        )
