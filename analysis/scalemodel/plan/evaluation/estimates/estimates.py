"""Which defaults a verdict or its advice rests on. Each is tried at both ends of its range, without a new search."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Generic, Literal, NamedTuple

from ...._planner.checks import Check, Target, holds, missed_checks, without_cost
from ...._planner.interface import M
from ...cluster_model.state.uncertain_defaults import LATENCY_UNCERTAINTY, DefaultName

PERCENTILE_SUFFIXES = ("p50", "p99", "p999")


@dataclass(frozen=True)
class Variation(Generic[M]):
    """A default that a plan uses, as functions that put the plan or a fix of it at one end of the default's range.

    Attributes
    ----------
    default : str
    components : tuple of str
        The components that use the default. Empty for a cluster.
    favourable : callable, optional
        None if the default is the favourable end.
    adverse : callable
    """

    default: DefaultName
    components: tuple[str, ...]
    favourable: Callable[[M], M] | None
    adverse: Callable[[M], M]


class DecisiveDefault(NamedTuple):
    """A default within whose plausible range the verdict changes, or only its advice."""

    default: DefaultName
    components: tuple[str, ...]
    decides: Literal["verdict", "advice"]

    def to_dict(self) -> dict[str, Any]:
        """Return the fields as JSON-compatible values."""
        return {"default": self.default, "components": list(self.components), "decides": self.decides}


def may_decide(default: DefaultName, checks: Sequence[Check]) -> bool:
    """Return whether a default affects a target that applies. A latency must also be near its limit."""
    affected_checks = (check for check in checks if check.binding and _affects(default, check.target))
    if default == "latency":
        return any(1 / LATENCY_UNCERTAINTY < check.used < LATENCY_UNCERTAINTY for check in affected_checks)
    return any(affected_checks)


def _affects(default: DefaultName, target: Target) -> bool:
    name = target.metric.name
    if default in ("downtime", "failovers"):
        return name == "availability"
    return name.endswith(PERCENTILE_SUFFIXES) or (default != "latency" and name in ("utilisation", "recovery"))


def decides_verdict(variation: Variation[M], model: M, missed: Sequence[Check]) -> DecisiveDefault | None:
    """Return the default if a plan that passes can fail within its range, or one that fails can pass."""
    if missed:
        changed_checks = list(missed) if _may_meet(variation, model, missed) else []
    else:
        changed_checks = _missed_if_adverse(variation, model)
    return _decisive_default(variation, changed_checks, "verdict")


def decides_advice(variation: Variation[M], advised: M, smaller: Iterable[M]) -> DecisiveDefault | None:
    """Return the default if the advised design can fail within its range, or the next smaller one can pass."""
    changed_checks = _missed_if_adverse(variation, advised)
    if not changed_checks and variation.favourable is not None:
        changed_checks = next(filter(None, (_met_if_favourable(variation, model) for model in smaller)), [])
    return _decisive_default(variation, changed_checks, "advice")


def decides_dead_end(variation: Variation[M], attempt: M, blocked: Sequence[Check]) -> DecisiveDefault | None:
    """Return the default if, within its range, the targets for which no fix was found can be met."""
    return _decisive_default(variation, blocked if _may_meet(variation, attempt, blocked) else [], "advice")


def _missed_if_adverse(variation: Variation[M], model: M) -> list[Check]:
    """Return checks that a passing model misses at the adverse end: enough of them to tell the components apart."""
    varied = variation.adverse(model)
    if varied is model:
        return []
    targets = [target for target in without_cost(varied) if _affects(variation.default, target)]
    own_targets = [target for target in targets if target.subject in variation.components]
    missed = [check for target in own_targets for check in _first_as_list(missed_checks(varied, [target]))]
    return missed or _first_as_list(missed_checks(varied, [target for target in targets if target not in own_targets]))


def _met_if_favourable(variation: Variation[M], model: M) -> list[Check]:
    """Return a check that a model misses, if it meets all targets at the favourable end."""
    assert variation.favourable is not None
    varied = variation.favourable(model)
    if varied is model or not holds(varied, without_cost(varied)):
        return []
    return _first_as_list(missed_checks(model, without_cost(model)))


def _may_meet(variation: Variation[M], model: M, missed: Sequence[Check]) -> bool:
    """Return whether all of some missed checks are met at the favourable end."""
    if variation.favourable is None or not any(_affects(variation.default, check.target) for check in missed):
        return False
    varied = variation.favourable(model)
    return varied is not model and not any(Check(varied, check.target, check.situation).missed for check in missed)


def _first_as_list(checks: Iterator[Check]) -> list[Check]:
    check = next(checks, None)
    return [] if check is None else [check]


def _decisive_default(
    variation: Variation[M], changed_checks: Sequence[Check], decides: Literal["verdict", "advice"]
) -> DecisiveDefault | None:
    """Return the default with the components whose own checks change. If only a request's do, all may be the cause."""
    if not changed_checks:
        return None
    subjects = {check.target.subject for check in changed_checks}
    components = tuple(name for name in variation.components if name in subjects)
    return DecisiveDefault(variation.default, components or variation.components, decides)
