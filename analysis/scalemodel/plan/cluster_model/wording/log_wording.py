"""What a log adds to the plain figures: uneven leaders, and segments that await deletion."""

from dataclasses import replace

import numpy as np

from ...._planner.checks import Check
from ....cluster import Shards
from ....display import format_bytes, format_share
from ....stores.log_segments import Segments
from ....stores.tables import has_kafka_placement
from ...values.note import Note, assumed
from ..model import ClusterModel
from ..state.resources import expired_bytes, stored_bytes
from ..state.state import Model

MIN_EXPIRED_SHARE = 0.01
"""Share of the stored bytes from which the size of a segment is named as an assumption."""

MIN_EXPIRED_SHARE_AS_CAUSE = 0.1
"""Share of the stored bytes from which whole segments are named as a cause of a full disk."""


def leaders_cause(cluster: ClusterModel, check: Check) -> str:
    """Say that reassigning Kafka's leaders meets a missed check, if it does."""
    design = cluster.design
    if not has_kafka_placement(design.placing):
        return ""
    balanced = cluster.having(replace(design, placing=replace(design.placing, has_balanced_leaders=True)))
    led_share = _largest_led_share(design.tables.shards)
    is_even = led_share <= _largest_led_share(balanced.design.tables.shards) + 1e-9
    if is_even or Check(balanced, check.target, check.situation).missed:
        return ""
    return (
        f"In a new topic, one broker leads {format_share(led_share)} of the partitions. Reassigning the leaders evenly "
        "meets this target: then set observed.network."
    )


def _largest_led_share(shards: Shards) -> float:
    return float(np.bincount(shards.members[:, 0], shards.share).max())


def segments_cause(model: Model) -> str:
    """Say how much of a full disk is due to whole segments, if that is much."""
    share = expired_share_of(model)
    if share < MIN_EXPIRED_SHARE_AS_CAUSE:
        return ""
    return f"Up to {format_share(share)} of the data has expired, but only whole segments are deleted."


def assumed_segments(segments: Segments | None, expired_share: float) -> list[Note]:
    """Return the note on the size of segments, given the share of the stored bytes that await deletion."""
    if segments is None or expired_share < MIN_EXPIRED_SHARE:
        return []
    advice = "A smaller segment.bytes needs less disk space."
    return [assumed(f"segments of {format_bytes(segments.size)}", "", "the default of segment.bytes", advice)]


def expired_share_of(model: Model) -> float:
    """Return the share of the stored bytes that await deletion."""
    return expired_bytes(model.design, model.workload) / (stored_bytes(model.design, model.workload) or 1.0)
