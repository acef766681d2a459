"""The probability that retries duplicate a call or never execute it, and how long to keep its idempotency key."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

lazy import pandas as pd

from .._base import check as _check
from ..display import Shown, format_share


@dataclass(frozen=True)
class Delivery(Shown):
    """A call over a network that loses messages; the client retries until it gets a response.

    Parameters
    ----------
    request_lost, response_lost : float
        The probabilities that a request never arrives, and that a response does not arrive in time. The client cannot
        distinguish the two. Slow responses count as lost; their share is ``latency.sf(timeout)``.
    retries : int
        The maximum number of retries.

    Examples
    --------
    With 5% loss in each direction, one call in twenty is executed twice unless the server deduplicates it by key:

    >>> call = Delivery(request_lost=0.05, response_lost=0.05, retries=5)
    >>> f"{call.twice:.7f}, {call.never:.1e}, {call.unanswered:.1e}"
    '0.0499999, 1.6e-08, 8.6e-07'
    """

    request_lost: float
    response_lost: float
    retries: int = 5

    def __post_init__(self) -> None:
        _check.share(self.request_lost, "the probability that a request is lost")
        _check.share(self.response_lost, "the probability that a response is lost")
        _check.whole(self.retries, "the number of retries", 0, 1000)

    @property
    def twice(self) -> float:
        """Probability that the call is executed more than once.

        This happens if the call is executed, its response is lost, and a later retry arrives. With `a` as the
        probability of a lost request and `k` retries, the result is ``response_lost * (1 - a**k * (1 + k * (1 - a)))``.
        """
        a = self.request_lost
        k = self.retries
        return max(0.0, self.response_lost * (1 - a**k * (1 + k * (1 - a))))

    @property
    def never(self) -> float:
        """Probability that the call is never executed because every request was lost."""
        return self.request_lost ** (self.retries + 1)

    @property
    def unanswered(self) -> float:
        """Probability that the client gives up and does not know whether the call was executed."""
        return self._attempt_failure_probability ** (self.retries + 1)

    @property
    def attempts(self) -> float:
        """The mean number of requests."""
        return sum(self._attempt_failure_probability**i for i in range(self.retries + 1))

    @property
    def _attempt_failure_probability(self) -> float:
        return self.request_lost + (1 - self.request_lost) * self.response_lost

    @property
    def title(self) -> str:
        """The verdict in one line."""
        twice_text = format_share(self.twice)
        never_text = format_share(self.never)
        return f"With {self.retries} retries, {twice_text} of calls are duplicated and {never_text} are never executed"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per number of retries, from ten below the configured number up to it."""
        min_retries = max(0, self.retries - 10)
        calls = [replace(self, retries=retries) for retries in range(min_retries, self.retries + 1)]
        column_names = ("retries", "twice", "never", "unanswered", "attempts")
        return pd.DataFrame({name: getattr(call, name) for name in column_names} for call in calls)


def key_lifetime(timeout: float, waits: Sequence[float]) -> float:
    """Return the minimum retention time of an idempotency key, in seconds.

    This is the longest time between sending the first and the last request. Add the longest transit time of a request,
    including queues and proxies. With a shorter retention time, duplicates can occur again.

    Parameters
    ----------
    timeout : float
        Seconds that the client waits for each response.
    waits : sequence of float
        The longest backoff before each retry in seconds; with jitter, use the upper bounds. Include retries by users
        and redeliveries from queues.

    Examples
    --------
    Five retries after at most 0.1, 0.2, 0.4, 0.8 and 1.6 s:

    >>> round(key_lifetime(timeout=1.0, waits=[0.1, 0.2, 0.4, 0.8, 1.6]), 3)
    8.1
    """
    attempt_timeout = _check.duration(timeout, "the timeout of a call")
    pauses = [_check.duration(wait, "the backoff before a retry") for wait in waits]
    return sum(pauses) + attempt_timeout * len(pauses)
