"""The sentences on the data that moves."""

from ....display import format_share, format_time
from ....units import MB
from ...wording.note import Note, assumed
from ...wording.shape import Essential
from ...wording.text import joined
from ..answer.advice import AnswerWording, change_gist, node_count_text
from ..answer.answer_estimates import Gist
from .analysis import DEFAULT_BANDWIDTH, CopyingAnalysis


def headline(copying: CopyingAnalysis) -> str:
    """Say whether a broker can catch up, and whether the other nodes have room for the data of a failed node."""
    if not copying.never_catches_up:
        return _room_text(copying)
    return (
        f"Raise the replication throttle well above {_bandwidth_text(copying.min_bandwidth)}, which producers write "
        f"to the copied partitions at peak. At {_bandwidth_text(copying.bandwidth)}, a broker then falls behind"
    )


def _room_text(copying: CopyingAnalysis) -> str:
    """Say whether the other nodes can take the data of a failed node, and what to do if they cannot."""
    usage_before = copying.disk_now
    usage_after = copying.disk_after
    if usage_before is None or usage_after is None or not copying.survivors_can_take_over:
        return _text_without_usage(copying)
    storage = "memory" if copying.plan.design.placing.in_memory else "disk"
    before, after = format_share(usage_before), format_share(usage_after)
    change = f"stay at {before}" if before == after else f"rise from {before} to {after}"
    rise = f"{storage} usage on the fullest node would {change}"
    if copying.proposed_fix is not None:
        node_count = node_count_text(copying)
        action = f"Use {node_count} to make" if node_count else "Make"
        return f"{action} room for a failed node's data. At the current size, {rise}"
    if copying.advises_replacement:
        rise += f" (target: {format_share(copying.disk_limit)})"
        return f"Replace a failed node instead of removing it. Without a replacement, {rise}"
    return f"The other nodes {'cannot' if copying.lacks_room else 'can'} absorb the data of a failed node: {rise}"


def _text_without_usage(copying: CopyingAnalysis) -> str:
    """State how full the disks may be, or only the time of a rebuild where the other nodes take no data."""
    if copying.loses_data:
        return "With one replica, the data of a failed node is lost, and nothing is rebuilt"
    if copying.max_mean_disk_use is None:
        return f"Rebuilding a failed node takes {format_time(copying.failure.longest)}"
    return (
        f"Mean disk usage must stay below {format_share(round(copying.max_mean_disk_use, 2))}, "
        f"so that no disk exceeds {format_share(copying.disk_limit)} with a failed node's data"
    )


def findings(copying: CopyingAnalysis) -> tuple[str, ...]:
    """State how long the copying takes after a failure, and for a new node."""
    if copying.never_catches_up:
        return _findings_with_ample_bandwidth(copying)
    return _failure_text(copying), _bootstrap_text(copying)


def _findings_with_ample_bandwidth(copying: CopyingAnalysis) -> tuple[str, ...]:
    """State the time to copy at a higher bandwidth, for a Kafka broker that never catches up at the planned one."""
    faster = copying.with_ample_bandwidth
    seconds = max(faster.failure.longest, faster.growth.longest)
    time_text = f"At {_bandwidth_text(faster.bandwidth)}, it needs up to {format_time(seconds)}."
    if copying.disks is None and not copying.loses_data:
        return (time_text,)
    room_text = f"{_room_text(copying)}."
    return time_text, Essential(room_text) if copying.lacks_room or copying.loses_data else room_text


def _failure_text(copying: CopyingAnalysis) -> str:
    """State how long it takes to restore a failed node's replicas, or why the other nodes receive no data."""
    if copying.loses_data:
        return ""
    if copying.survivors_can_take_over:
        step = "The replacement" if copying.advises_replacement else "Re-replication after a permanent node failure"
        return f"{step} takes {format_time(copying.failure.longest)}."
    if copying.grows_by_shards:
        return "No data moves between other shards when a node fails."
    return "Too few nodes or zones are left to take over the replicas of a failed node."


def _bootstrap_text(copying: CopyingAnalysis) -> str:
    unit = "shard" if copying.grows_by_shards else "node"
    speed = joined(_bandwidth_text(copying.bandwidth), "per sender" if copying.throttles_only_senders else "")
    size_note = "These times assume 1 TB of data before replication. Set workload.object_bytes to use your own size."
    return joined(
        f"A new {unit} needs {format_time(copying.growth.longest)} to bootstrap at {speed}.",
        "Allow for that time when you add nodes.",
        "" if copying.has_data_size else size_note,
    )


def _bandwidth_text(bandwidth: float) -> str:
    rounded_mb_per_s = float(f"{bandwidth / MB:.3g}")
    return f"{rounded_mb_per_s:,g} MB/s"


def gist(copying: CopyingAnalysis) -> Gist:
    """Summarise the answer, to detect whether other defaults would change it: the headline's advice or number."""
    if change := change_gist(copying):
        return change
    if copying.never_catches_up:
        bandwidth = copying.min_bandwidth
        return Gist("throttle", f"a broker must copy more than {_bandwidth_text(bandwidth)}", bandwidth)
    if copying.loses_data:
        return Gist(None, "")
    if (usage := copying.disk_after) is None:
        return Gist("rebuild", f"a rebuild takes {format_time(copying.failure.longest)}", copying.failure.longest)
    return Gist(copying.lacks_room, f"the fullest node would reach {format_share(usage)}", usage)


def assumptions(copying: CopyingAnalysis) -> list[Note]:
    """Note that the default bandwidth is assumed, unless the plan or the caller sets another."""
    if copying.plan.design.bandwidth is not None or copying.bandwidth != DEFAULT_BANDWIDTH:
        return []
    return [assumed(f"copying at {_bandwidth_text(DEFAULT_BANDWIDTH)}", "cluster.rebalance_bandwidth")]


WORDING = AnswerWording(headline, findings, gist, assumptions)
