"""The Kubernetes Horizontal Pod Autoscaler (HPA): the desired number of replicas, and the limits on scaling speed.

References
----------
See https://kubernetes.io/docs/concepts/workloads/autoscaling/horizontal-pod-autoscale/. Details that it leaves open
follow the controller, ``pkg/controller/podautoscaler`` in kubernetes/kubernetes.
"""

import math
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Literal

from .._base import check as _check
from ..errors import InputError

Policy = tuple[Literal["pods", "percent"], int, float]


@dataclass(frozen=True)
class ScalingRules:
    """How fast the number of replicas may change in one direction.

    Parameters
    ----------
    policies : tuple of (str, int, float)
        ``("pods", 4, 60)`` allows a change of 4 pods in any 60 seconds, and ``("percent", 100, 60)`` a change of 100%.
    window : float
        The stabilisation window in seconds. Of all recommendations in this window, the smallest change is used.
    tolerance : float
        The relative deviation of the metric from its target that causes no scaling.
    select : "max", "min" or "disabled"
        Whether the policy with the largest or the smallest change applies, or scaling in this direction is disabled.

    Examples
    --------
    >>> ScalingRules(policies=(("percent", 10, 60),), window=600)
    ScalingRules(policies=(('percent', 10, 60),), window=600, tolerance=0.1, select='max')
    """

    policies: tuple[Policy, ...]
    window: float = 0.0
    tolerance: float = 0.1
    select: Literal["max", "min", "disabled"] = "max"

    def __post_init__(self) -> None:
        if not isinstance(self.policies, tuple | list | str) and isinstance(self.policies, Iterable):
            object.__setattr__(self, "policies", tuple(self.policies))
        if not self.policies:
            raise InputError(
                'there are no scaling policies: give one such as ("pods", 4, 15), also with select="disabled"'
            )
        for policy in self.policies:
            if not isinstance(policy, tuple | list) or len(policy) != 3:
                raise InputError(
                    'a policy must be a kind, a number and a period, such as ("pods", 4, 15) (got '
                    f"{_check.quoted(policy)})"
                )
            kind, value, period = policy
            _check.one_of(kind, "the kind of a policy", ("pods", "percent"))
            _check.whole(value, f"the {kind} of a policy", 1)
            _check.duration(period, "the period of a policy", may_be_zero=False)
        if any(_check.in_seconds(period) is not period for _, _, period in self.policies):  # else the repr stays
            policies = tuple((kind, value, _check.in_seconds(period)) for kind, value, period in self.policies)
            object.__setattr__(self, "policies", policies)
        _check.duration_field(self, "window", "window")
        _check.number(self.tolerance, "tolerance")
        _check.one_of(self.select, "select", ("max", "min", "disabled"))


DEFAULT_SCALE_UP = ScalingRules((("pods", 4, 15.0), ("percent", 100, 15.0)))
DEFAULT_SCALE_DOWN = ScalingRules((("percent", 100, 15.0),), window=300.0)


@dataclass(frozen=True)
class Autoscaler:
    """The settings of a Kubernetes autoscaler; its defaults are those of Kubernetes.

    Parameters
    ----------
    target : float
        The target utilisation, as a fraction in whole percentage points.
    max_replicas, min_replicas : int
        The maximum and minimum number of replicas.
    up, down : ScalingRules
        The behaviour in each direction.
    metric : "utilisation" or "requests"
        The metric to scale on: the utilisation of the replicas, which is capped at 100% however long the queue is, or
        the request rate relative to a replica's capacity. With the default tolerance of 10%, a utilisation target of
        91% never adds replicas.
    metric_lag : float
        Seconds after which a measurement reaches the autoscaler. A simulation rounds them up to whole polls.
    start_delay : float
        Seconds until a new replica serves requests, rounded up in the same way.
    sync : float
        Seconds between two polls of the metric.

    Examples
    --------
    >>> Autoscaler(target=0.75, max_replicas=100).desired(50, 0.90)
    60
    """

    target: float
    max_replicas: int
    min_replicas: int = 1
    up: ScalingRules = DEFAULT_SCALE_UP
    down: ScalingRules = DEFAULT_SCALE_DOWN
    metric: Literal["utilisation", "requests"] = "utilisation"
    metric_lag: float = 15.0
    start_delay: float = 60.0
    sync: float = 15.0

    def __post_init__(self) -> None:
        percent = 100 * _check.share(self.target, "target")
        if round(percent) < 1 or abs(percent - round(percent)) > 1e-6:
            raise InputError(f"target must be a whole percentage, such as 0.75, as in Kubernetes (got {self.target!r})")
        _check.whole(self.min_replicas, "min_replicas", 1)
        _check.whole(self.max_replicas, "max_replicas", self.min_replicas)
        _check.one_of(self.metric, "metric", ("utilisation", "requests"))
        _check.duration_field(self, "metric_lag", "metric_lag")
        _check.duration_field(self, "start_delay", "start_delay")
        _check.duration_field(self, "sync", "sync", may_be_zero=False)

    def desired(self, replicas: int, metric: float, starting: int = 0) -> int:
        """Return the desired number of replicas for a measurement, before any limits.

        Parameters
        ----------
        replicas : int
            The current number of replicas.
        metric : float
            The mean utilisation of the ready replicas, truncated to a whole percentage as in the controller.
        starting : int
            The number of replicas that are not ready yet. They count as idle when scaling up, so that no replica is
            requested twice.
        """
        replicas = _check.whole(replicas, "replicas", 1)
        ready = replicas - _check.whole(starting, "starting", 0, replicas)
        ratio = self._ratio(_check.number(metric, "metric"))
        if starting and ratio > 1:
            ratio = max(self._ratio(metric * ready / replicas), 1.0)
            ready = replicas
        if 1 - self.down.tolerance <= ratio <= 1 + self.up.tolerance:
            return replicas
        return math.ceil(ratio * ready)

    def _ratio(self, metric: float) -> float:
        return math.floor(100 * metric + 1e-6) / round(100 * self.target)


@dataclass
class Controller:
    """The autoscaler's state: its past recommendations and changes, each with its time in seconds."""

    settings: Autoscaler
    recommendations: list[tuple[float, int]] = field(default_factory=list)
    changes: list[tuple[float, int]] = field(default_factory=list)

    def decide(self, now: float, replicas: int, desired: int) -> int:
        """Return the new number of replicas."""
        new_replicas = self.limited_replicas(now, replicas, self.stabilised_replicas(now, replicas, desired))
        if new_replicas != replicas:
            self.changes.append((now, new_replicas - replicas))
        return new_replicas

    def stabilised_replicas(self, now: float, replicas: int, desired: int) -> int:
        """Limit the change to what all recommendations in the stabilisation window agree on."""
        lowest = min([desired, *_recent_values(self.settings.up.window, now, self.recommendations)])
        highest = max([desired, *_recent_values(self.settings.down.window, now, self.recommendations)])
        self.recommendations.append((now, desired))
        return min(max(replicas, lowest), highest)

    def limited_replicas(self, now: float, replicas: int, desired: int) -> int:
        """Limit the change to the step that the policies of its direction allow, and to the range of replicas."""
        if desired == replicas:
            return replicas
        settings = self.settings
        sign = 1 if desired > replicas else -1
        rules, bound = (settings.up, settings.max_replicas) if sign > 0 else (settings.down, settings.min_replicas)
        steps = []
        for kind, value, period in rules.policies:
            earlier = replicas - sum(_recent_values(period, now, self.changes))
            reach = earlier + sign * value if kind == "pods" else earlier * (1 + sign * value / 100)
            steps.append(max(math.ceil(sign * reach) - sign * replicas, 0))
        allowed_step = 0 if rules.select == "disabled" else {"max": max, "min": min}[rules.select](steps)
        return replicas + sign * min(allowed_step, abs(desired - replicas), sign * (bound - replicas))


@dataclass
class Replicas:
    """The current replicas: the total, the ready ones, and the times at which the others become ready."""

    total: int
    ready: int
    starting: list[tuple[float, int]] = field(default_factory=list)

    def resize(self, new_total: int, ready_at: float) -> None:
        """Change the number of replicas. New ones become ready later, and the newest are removed first."""
        delta = new_total - self.total
        self.total = new_total
        if delta > 0:
            self.starting.append((ready_at, delta))
        while delta < 0 and self.starting:
            batch_ready_at, count = self.starting.pop()
            if count + delta > 0:
                self.starting.append((batch_ready_at, count + delta))
            delta = min(count + delta, 0)
        self.ready += min(delta, 0)

    def mark_ready(self, now: float) -> None:
        """Mark the replicas whose start delay has passed as ready."""
        self.ready += sum(count for ready_at, count in self.starting if ready_at <= now)
        self.starting = [(ready_at, count) for ready_at, count in self.starting if ready_at > now]


def _recent_values(window: float, now: float, history: list[tuple[float, int]]) -> list[int]:
    """Return the values of the last `window` seconds, excluding any that are exactly that old."""
    recent_values = []
    for time, value in reversed(history):
        if now - time > window - 1e-6:
            break
        recent_values.append(value)
    return recent_values
