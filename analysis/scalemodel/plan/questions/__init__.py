"""The questions that can be asked about a plan, one per module or package.

Each question is a method of `Plan`, a subcommand of ``scalemodel ask``, a notebook and a section of the report.
"""

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from ..._base import check as _check
from ..._values.amount import Amount
from ..._values.quantity import quantity
from ...errors import InputError
from ..file.tables.amounts import BANDWIDTH
from .answer.result import Result


@dataclass(frozen=True)
class Question:
    """A question about a plan.

    Attributes
    ----------
    name : str
        The name on the command line. The method and the module use ``_`` instead of ``-``.
    asks : str
        The question as a sentence.
    notebook : str
        The notebook that shows the answer.
    options : mapping of str to Amount
        The parameters of the method, each with its kind of quantity, or None for text.
    """

    name: str
    asks: str
    notebook: str
    options: Mapping[str, Amount | None] = field(default_factory=dict)

    @property
    def method(self) -> str:
        """The name of the `Plan` method and of the module."""
        return self.name.replace("-", "_")


COUNT = Amount("count")
SHARE = Amount("share", whole=True)
TIMES = Amount("times")
SECONDS = Amount("seconds")

QUESTIONS = {
    question.name: question
    for question in (
        Question("load-balance", "How evenly is the load spread over the nodes?", "01_load_balance"),
        Question(
            "moving-data",
            "How much data moves when a node fails or joins, and how long does it take?",
            "02_moving_data",
            {"bandwidth": BANDWIDTH},
        ),
        Question("hot-keys", "Are some keys too hot, and what helps?", "03_hot_keys_and_partitions", {"cached": COUNT}),
        Question(
            "tail-latency",
            "What is the tail latency, and would speculative reads help?",
            "04_tail_latency",
            {"page_reads": COUNT, "correlation": SHARE, "budget": SHARE},
        ),
        Question("consistency", "How many replicas should a request wait for?", "05_consistency_or_latency"),
        Question("leader-placement", "Where should the leader be?", "06_where_to_put_the_leader"),
        Question("quorum-systems", "Is a majority the best quorum?", "07_quorum_systems", {"older": SHARE}),
        Question(
            "cache-size",
            "How big should the cache be?",
            "08_cache_sizing",
            {"object_bytes": Amount("bytes", plain=(8, math.inf), units=("kB", "B"))},
        ),
        Question("cold-cache", "Can the nodes handle a cold cache?", "09_when_the_cache_fails", {"lost": SHARE}),
        Question(
            "replicas-and-zones", "How many replicas and zones are needed?", "10_how_many_nines", {"page_reads": COUNT}
        ),
        Question(
            "failover",
            "How long does a failover take?",
            "11_failover",
            {"restarts": COUNT, "pauses": COUNT, "pause": SECONDS, "disruption": SECONDS},
        ),
        Question(
            "data-loss",
            "What is most likely to cause data loss, and what prevents it?",
            "12_losing_data",
            {"mistakes": COUNT, "outages": COUNT, "restore_fails": SHARE},
        ),
        Question(
            "headroom",
            "How much more load can the cluster take?",
            "13_how_full_can_we_run_it",
            {"spike": TIMES, "duration": SECONDS},
        ),
        Question(
            "recovery",
            "Does the cluster recover by itself after an outage?",
            "14_will_it_come_back",
            {"outage": SECONDS},
        ),
        Question(
            "load-tests",
            "Do the load test results support the plan?",
            "15_what_does_this_load_test_say",
            {"log": None, "tested": COUNT},
        ),
        Question(
            "forecast",
            "When do we run out of capacity, and what should we order?",
            "17_when_do_we_run_out",
            {"months": COUNT, "on_demand": TIMES},
        ),
    )
}

OTHER_NAMES = {
    "availability": "replicas-and-zones",
    "replication-factor": "replicas-and-zones",
    "hit-rate": "cache-size",
    "quorum-latency": "consistency",
    "durability": "data-loss",
}


def question_of(name: str) -> Question:
    """Return a question by its name, or by the name of its main figure.

    Raises
    ------
    InputError
        If the name is unknown.
    """
    normalised_name = name.strip().lower().replace("_", "-").replace(" ", "-")
    _check.known(normalised_name, [*QUESTIONS, *OTHER_NAMES], f"question {_check.quoted(name)}")
    return QUESTIONS[OTHER_NAMES.get(normalised_name, normalised_name)]


def options_of(question: Question, option_texts: Iterable[str]) -> dict[str, float | str]:
    """Parse NAME=VALUE options, such as ``"budget=5%"``, into arguments for the method of a question.

    Raises
    ------
    InputError
        If the question has no such option, or the value is invalid.
    """
    options: dict[str, float | str] = {}
    for text in option_texts:
        name, equals, value = text.partition("=")
        name = name.strip().replace("-", "_")
        if not equals:
            raise InputError(f"an option must be written as NAME=VALUE (got {_check.quoted(text)})")
        if not question.options:
            raise InputError(f"{question.name} has no options")
        _check.known(name, question.options, f"option {_check.quoted(name)} of {question.name}")
        amount = question.options[name]
        if amount is None:
            options[name] = value.strip()
            continue
        number = quantity(amount.typed(value.strip(), name), amount.kind, name)
        options[name] = int(number) if amount.kind == "count" and number == int(number) else number
    return options


__all__ = ["QUESTIONS", "Question", "Result", "options_of", "question_of"]
