"""The review of an index whose default shards differ from those of its base. Only a reindex changes them."""

from dataclasses import replace

from .result import Problem, Review, ReviewPolicy
from .speeds import judge_again
from .version import Version

KEPT_SHARDS = Problem(
    "Other nodes or replicas do not reindex the data, so the index is judged with the primary shards of the base.",
    ("placement",),
    "Set `partitions` to the number of primary shards.",
)


def review_shards(review: Review, old: Version, new: Version, policy: ReviewPolicy) -> Version:
    """Judge a plan with the shards of its base too, and return that version."""
    plan = new.plan._with_shards_of(old.plan) if type(old.plan) is type(new.plan) else new.plan
    if plan is new.plan:
        return new
    return judge_again(review, replace(new, plan=plan, evaluation=plan.evaluate()), [KEPT_SHARDS], policy)
