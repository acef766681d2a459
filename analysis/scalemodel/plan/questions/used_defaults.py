"""The targets and the defaults that concern each question, so that its answer names these and no others."""

import re
from collections.abc import Mapping, Sequence
from typing import Any, Literal

from ..._planner.checks import Check
from ..cluster_model.model import ClusterModel
from ..cluster_model.state.resources import DISK_BANDWIDTH, DISK_OPERATIONS
from ..cluster_model.state.uncertain_defaults import Variation
from ..evaluation.decision import Decision
from ..evaluation.estimates.estimates import TriedDesign
from ..values.note import Note

Topic = Literal[
    "load", "size", "data", "latency", "contention", "distance", "downtime", "failovers", "layout", "retries", "price"
]

KEYS_BY_TOPIC: Mapping[Topic, str] = {
    "size": "object_bytes|message|partitions",
    "data": "retention|max_data|disk",
    "latency": "latency|latency.read|latency.write|write_p99|polling_interval",
    "contention": "contention",
    "distance": "round_trips|regions",
    "downtime": r"down|down\.\w+|takeover",
    "failovers": "failovers_per_year",
    "layout": "zones|coordinator",
    "retries": "attempts",
    "price": "price",
}
"""The ends of the keys that settle a default. Every other key sets the load on the nodes."""

LOAD: tuple[Topic, ...] = ("load", "size", "data", "layout")
RESPONSE: tuple[Topic, ...] = (*LOAD, "latency", "contention", "distance")

TOPICS_BY_QUESTION: Mapping[str, tuple[Topic, ...]] = {
    "load-balance": LOAD,
    "moving-data": ("size", "data", "layout"),
    "hot-keys": LOAD,
    "tail-latency": RESPONSE,
    "consistency": RESPONSE,
    "leader-placement": RESPONSE,
    "quorum-systems": LOAD,
    "cold-cache": LOAD,
    "replicas-and-zones": ("downtime", "failovers", "layout"),
    "failover": ("downtime", "distance", "layout"),
    "data-loss": ("size", "data", "layout"),
    "recovery": (*LOAD, "latency", "retries"),
    "load-tests": LOAD,
}
"""The other questions search for a size or a load that meets all targets, so they use the defaults of the verdict."""

LATENCIES = ("p50", "p99", "p999")
OUTAGES = ("availability", "survive", "without_quorum")

METRICS_BY_QUESTION: Mapping[str, tuple[str, ...]] = {
    "load-balance": (),
    "moving-data": ("disk",),
    "hot-keys": (),
    "tail-latency": LATENCIES,
    "consistency": (*LATENCIES, "stale_reads", *OUTAGES),
    "leader-placement": LATENCIES,
    "quorum-systems": OUTAGES,
    "cache-size": (*LATENCIES, "utilisation", "cost"),
    "cold-cache": (),
    "replicas-and-zones": OUTAGES,
    "failover": ("availability",),
    "data-loss": (),
    "recovery": ("recovery",),
    "load-tests": (),
}
"""The ends of the names of the targets that are always a question's subject. The other questions are about all."""


def concerns(question: str, missed: Sequence[Check]) -> bool:
    """Return whether the failure of a plan with some missed checks is on the subject of a question."""
    metrics = METRICS_BY_QUESTION.get(question)
    return metrics is None or any(check.target.metric.name.endswith(metrics) for check in missed)


def _topics_of(keys: str) -> set[Topic]:
    return {
        next((topic for topic, ends in KEYS_BY_TOPIC.items() if re.search(rf"(^|\.)({ends})$", key)), "load")
        for key in keys.split(", ")
    }


def used_guesses(question: str, variations: Sequence[Variation[Any]]) -> list[Variation[Any]]:
    """Return the guesses of latency and downtime that set the figures, even if no target depends on them."""
    topics = {"latency", "contention", "downtime"}.intersection(TOPICS_BY_QUESTION.get(question, ()))
    return [variation for variation in variations if topics & _topics_of(variation.key) and not variation.metrics]


def used_notes(question: str, notes: Sequence[Note], decision: Decision[Any]) -> list[Note]:
    """Return the notes on the defaults that set the figures of a question."""
    used = [note for note in notes if _is_used(question, note)]
    cluster = decision.planned
    if question in TOPICS_BY_QUESTION and isinstance(cluster, ClusterModel):
        for guess in decision.variations:
            if guess.name == "page_cache":
                used = [note for note in used if note.key != guess.key or _disk_may_limit(cluster, guess)]
    return used


def _disk_may_limit(cluster: ClusterModel, guess: Variation[ClusterModel]) -> bool:
    """Return whether the disk is the busiest resource in any situation, at the adverse end of a guess about it."""
    varied = TriedDesign(cluster).at(guess.adverse)
    states = map(varied.state, varied.demand.situations)
    return any(state.bottleneck in (DISK_OPERATIONS, DISK_BANDWIDTH) for state in states)


def _is_used(question: str, note: Note) -> bool:
    """Return whether a default or an unchecked resource matters to a question. One without a key always does."""
    keys = "price" if note.label.startswith("estimated prices") else note.key
    note_topics = _topics_of(keys)
    if question not in TOPICS_BY_QUESTION:
        return question != "headroom" or note_topics != {"price"}
    topics = TOPICS_BY_QUESTION[question]
    if note.kind == "unchecked" and "load" not in topics and "downtime" not in note_topics:
        return False
    return not keys or not note_topics.isdisjoint(topics)
