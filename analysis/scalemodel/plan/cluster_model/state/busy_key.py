"""The disk space of a busy key. A log keeps each message, whereas a table overwrites its hot row."""

from ....workload import Workload
from ..design.design import Design

MIN_SHARE_WITHOUT_PARTITIONS = 0.01
"""The share of the messages from which a key is busy, if the number of partitions is unknown."""


def with_busy_key(fullest_share: float, hottest: float, design: Design, workload: Workload) -> float:
    """Return the fullest node's share of all stored bytes, given that share for even keys and the hottest key's.

    A broker with a key that outweighs a partition holds all of that key's messages, and its share of the others.
    """
    placing = design.placing
    if not (placing.sequential and workload._is_size_from_retention):
        return fullest_share
    if hottest <= (1 / placing.partitions if placing.partitions else MIN_SHARE_WITHOUT_PARTITIONS):
        return fullest_share
    return max(fullest_share, hottest / design.copies + (1 - hottest) * fullest_share)
