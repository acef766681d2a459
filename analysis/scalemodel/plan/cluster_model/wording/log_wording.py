"""What a log adds to the plain figures: uneven leaders, returning brokers, and segments that await deletion."""

from dataclasses import replace

import numpy as np

from ...._planner.checks import Check
from ....cluster import Shards
from ....display import format_bytes, format_share
from ....stores.log_segments import Segments
from ....stores.tables import has_kafka_placement, runs_kafka
from ...wording.note import Note, assumed
from ..checks.measurements import MeasuredCluster
from ..design.design import Design
from ..model import ClusterModel
from ..state.resources import expired_bytes, stored_bytes
from ..state.state import NEGLIGIBLE_SHARE, Model, State

REASSIGNMENT = "Kafka moves no partitions by itself, so also reassign them, and check that the leaders are even."

AFTER_RETURN = "That is when the lost brokers are back, but lead no partitions yet."

MIN_EXPIRED_SHARE = 0.01
"""Share of the stored bytes from which the size of a segment is named as an assumption."""

MIN_EXPIRED_SHARE_AS_CAUSE = 0.1
"""Share of the stored bytes from which whole segments are named as a cause of a full disk."""


def leaders_cause(cluster: ClusterModel, check: Check) -> str:
    """Say that reassigning Kafka's leaders meets a missed check, if it does."""
    design = cluster.design
    calibration = design.node.calibration
    if not has_kafka_placement(design.placing) or (calibration is not None and calibration.of("network")):
        return ""
    balanced = cluster.having(replace(design, placing=replace(design.placing, has_balanced_leaders=True)))
    led_share = _largest_led_share(design.tables.shards)
    is_even = led_share <= _largest_led_share(balanced.design.tables.shards) + 1e-9
    peak = cluster.demand.at_peak  # a reading shows the gain of the healthy cluster, and not that in a failure
    gain = balanced.state(peak).utilisation.median / cluster.state(peak).utilisation.median
    if is_even or not check.target.allows(gain * (check.value or 0.0)):
        return ""
    return (
        f"In a new topic, one broker leads {format_share(led_share)} of the partitions. Reassigning the leaders evenly "
        "meets this target: then set observed.network."
    )


def still_down(returned: State) -> State:
    """Return the state of Kafka during a failure, given that after the return by which the failure is judged."""
    tables = returned.model.design.tables
    return replace(returned, layout=replace(tables, writes=replace(tables.writes, feeds_lost_members=False)))


def return_text(cluster: MeasuredCluster) -> str:
    """Say that a failure is judged after the return of Kafka's brokers, if the busiest one then has more to do."""
    failures = [(situation, state) for situation, state in cluster.binding_states if situation.lost]
    if not failures or not cluster.design.tables.writes.feeds_lost_members:
        return ""
    situation, returned = max(failures, key=lambda failure: failure[1].utilisation.median)
    use_when_down, use_after_return = (
        format_share(state.utilisation.median) for state in (still_down(returned), returned)
    )
    if use_when_down == use_after_return or returned.without_quorum > NEGLIGIBLE_SHARE:
        return ""
    return (
        f"The busiest broker is at {use_when_down} {situation.when}, and at {use_after_return} when the lost brokers "
        "are back but lead no partitions yet. The target applies to the higher figure."
    )


def reassignment_text(current: Design, fixed: Design) -> str:
    """Say that another number of Kafka's brokers needs a reassignment."""
    return REASSIGNMENT if runs_kafka(fixed.placing) and fixed.nodes != current.nodes else ""


def assumed_topics(key: str) -> Note:
    """Return the note on a plan that does not count its topics."""
    advice = f"After a failure, several small topics load one broker more. Set {key} and the partitions."
    return assumed("one topic", key, "placed by a KRaft controller", advice)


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
    return [assumed(f"Kafka log segments of {format_bytes(segments.size)}", "", "the default of segment.bytes", advice)]


def expired_share_of(model: Model) -> float:
    """Return the share of the stored bytes that await deletion."""
    return expired_bytes(model.design, model.workload) / (stored_bytes(model.design, model.workload) or 1.0)
