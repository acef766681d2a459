"""Plan files that several tests use. Each process reads and evaluates one once, with the search for its fix.

A test that patches the library, counts its work or edits the file must call `read_plan` itself.
"""

from functools import cache

import pytest

from scalemodel.plan import read_plan
from scalemodel.plan.questions.answer.subject_search import shared_evaluation

KINDS = ("dynamodb", "postgresql", "cassandra", "redis", "kafka", "etcd", "elasticsearch", "rds", "system")
"""Serverless, with a primary, without a leader, in memory, a log, for coordination, an index, managed, and a system."""


def one_of_each_kind(plans):
    """Return cases for stores or plan files. All are weekly, except the first case and the first of each kind."""
    cases = []
    missing_kinds = set(KINDS)
    for plan in plans:
        kind = getattr(plan, "stem", plan).partition("_")[0]
        cases.append(pytest.param(plan, marks=pytest.mark.weekly) if cases and kind not in missing_kinds else plan)
        missing_kinds.discard(kind)
    return cases


@cache
def shared_plan(path):
    """Return the same object each time, because the questions about one object share its evaluation."""
    return read_plan(path)


@cache
def evaluation_of(path):
    return shared_evaluation(shared_plan(path))
