"""The sentences on a cold cache."""

import math

from ....display import format_share, format_time
from ...cluster_model.moves.changes import cache_size_text
from ...cluster_model.moves.sizes import size_text
from ...cluster_model.wording.transient_warnings import MAX_HARMLESS_REFRESHES, NEGLIGIBLE_WAIT, stampede_text
from ...wording.shape import Essential
from ...wording.text import joined
from ..answer.advice import BEYOND_BOUND, AnswerWording, beyond_bound_text
from ..answer.answer_estimates import Gist
from .analysis import WarmUpAnalysis


def safe_percent(share: float) -> int:
    """Round a tolerable loss down to a whole percentage, so that the stated loss is tolerable too.

    Examples
    --------
    >>> safe_percent(0.379), safe_percent(0.29), safe_percent(0.009)
    (37, 29, 0)
    """
    return math.floor(round(100 * share, 9))


def headline(analysis: WarmUpAnalysis) -> str:
    """Say whether the whole cache can be restarted at once, or else how much of it."""
    when = analysis.situation.when
    warm_utilisation = analysis.warm.utilisation.median
    if analysis.warm.is_beyond_bound:
        return beyond_bound_text(joined("even with a warm cache, the load", when))
    if warm_utilisation > 1:
        return joined(
            f"Even with a warm cache, the busiest node is overloaded ({format_share(warm_utilisation)})", when
        )
    share = analysis.lost_share
    loss = joined("a cold cache" if share == 1 else f"the loss of {format_share(share)} of the cache", when)
    if analysis.is_beyond_bound:
        return beyond_bound_text(f"the load with {loss}")
    if analysis.warm_up.overloaded_for == 0:
        return _text_without_overload(analysis, loss)
    return _overload_text(analysis, loss)


def _text_without_overload(analysis: WarmUpAnalysis, loss: str) -> str:
    effect = f"the busiest node reaches {format_share(analysis.utilisation_after_loss)} utilisation"
    if analysis.stays_within_limit:
        return f"The nodes can handle {loss}: {effect}"
    limit = analysis.plan.targets.utilisation
    if limit is not None and limit < 1:
        effect += f", above its {format_share(limit)} limit"
    return f"The nodes can barely handle {loss}: {effect}"


def _overload_text(analysis: WarmUpAnalysis, loss: str) -> str:
    warm_up = analysis.warm_up
    if analysis.survives and warm_up.longest_wait <= NEGLIGIBLE_WAIT:
        return (
            f"There is a risk of overload with {loss}: the nodes keep up only if the hottest "
            "keys are cached again within milliseconds"
        )
    recovers = math.isfinite(warm_up.overloaded_for)
    duration = f"for {format_time(warm_up.overloaded_for)}" if recovers else "permanently"
    if analysis.survives:
        wait = format_time(warm_up.longest_wait)
        return f"The nodes recover from {loss}, but are overloaded {duration}, and reads wait up to {wait}"
    effect = f"{loss} overloads the nodes {duration}{', or longer if clients retry' if recovers else ''}"
    if percent := safe_percent(warm_up.most_lost):
        return f"Restart much less than {percent}% of the cache at a time: {effect}"
    return f"Warm the cache before it takes traffic: {effect}"


def findings(analysis: WarmUpAnalysis) -> tuple[str, ...]:
    """Name the cache that is assumed, and warn of timeouts and of a stampede."""
    cache = analysis.design.cache
    assert cache is not None
    texts = []
    if analysis.is_for_advised_cache:
        cheapest_cache = f"{cache_size_text(cache)} in front of {size_text(analysis.design)}"
        setup = "setup with the lowest cost" if analysis.cache_pays else "best one, although it is not advised"
        texts.append(f"The plan has no cache, so this answer assumes the {setup}: {cheapest_cache}.")
    if (wait := analysis.warm_up.longest_wait) > analysis.timeout and not analysis.is_beyond_bound:
        duration = f"for up to {format_time(wait)}" if math.isfinite(wait) else "indefinitely"
        texts.append(Essential(f"Reads queue {duration}. Clients time out and retry, which prolongs the overload."))
    if (refreshes := analysis.refreshes_without_coalescing) > MAX_HARMLESS_REFRESHES:
        texts.append(Essential(f"When {stampede_text(refreshes)}"))
    return tuple(texts)


def gist(analysis: WarmUpAnalysis) -> Gist:
    """Summarise the outcome, to test whether an uncertain default changes it."""
    if analysis.warm.is_beyond_bound or analysis.is_beyond_bound:
        return BEYOND_BOUND
    if (warm_utilisation := analysis.warm.utilisation.median) > 1:
        return Gist("overloaded", "the nodes are overloaded even with a warm cache", warm_utilisation)
    warm_up = analysis.warm_up
    if warm_up.overloaded_for == 0:
        utilisation = analysis.utilisation_after_loss
        effect = f"a cold cache takes the busiest node to {format_share(utilisation)}"
        return Gist(analysis.stays_within_limit, effect, utilisation)
    if not analysis.survives:
        return Gist(
            "overload", f"at most {safe_percent(warm_up.most_lost)}% of the cache may be cold", warm_up.most_lost
        )
    if warm_up.longest_wait <= NEGLIGIBLE_WAIT:
        return Gist("risk", "the nodes keep up if the hottest keys are cached again at once")
    return Gist("brief overload", f"the longest wait is {format_time(warm_up.longest_wait)}", warm_up.longest_wait)


WORDING = AnswerWording(headline, findings, gist)
