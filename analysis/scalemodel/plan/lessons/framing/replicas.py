"""What the lessons on availability and on replicas add to their first answers."""

from ....display import format_share
from ..context import LessonContext
from ..numbers.replicas import REGION_DOWN
from .base import Framing

QUORUM_STORES = ("cassandra", "scylladb")


def downtime_framing(context: LessonContext) -> Framing:
    """Add what a log of outages shows, and what its estimates assume."""
    log = context.numbers.outage_log
    if log is None:
        return Framing(unused=("page_reads",))
    notes = " ".join(log.notes).replace("them in nodes", "them in `fleet`").replace("nodes gives", "`fleet` gives")
    return Framing(after=f"\n- {log.title}. {notes}", unused=("page_reads",))


def design_framing(context: LessonContext) -> Framing:
    """Name the targets and the rate that the reader did not enter. The designs are Cassandra's, whatever the store."""
    numbers = context.numbers
    sentences = []
    if numbers.targets is None:
        availability = format_share(numbers.availability, digits=8)
        sentences.append(f"The targets are to survive a region, and {availability} availability.")
    if numbers.round_trips is None:
        sentences.append("Without `round_trips`, all replicas are in one region.")
    else:
        sentences.append(f"A region is assumed to be down {REGION_DOWN} of the time.")
    sentences.append("[Compare the levels](#Consistency-levels).")
    return Framing(
        before="" if numbers.store in QUORUM_STORES else "For a store with Cassandra's consistency levels:",
        after=" ".join(sentences),
        unused=("store", "replicas"),
        uses_whole_plan=False,
    )
