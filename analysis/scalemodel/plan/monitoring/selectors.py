"""Pieces of PromQL: selectors with more matchers, and the buckets of histograms."""

import re
from decimal import Decimal

from ...stores import STORES
from ...stores.exporter import LatencyHistogram
from ..file.tables.selector import MATCHER

_UNIT_BY_SUFFIX = {
    **dict.fromkeys(("ms", "msec", "millis", "milliseconds"), 1e-3),
    **dict.fromkeys(("us", "usec", "micros", "microseconds"), 1e-6),
    **dict.fromkeys(("ns", "nsec", "nanos", "nanoseconds"), 1e-9),
}


def selected(selector: str, *matchers: str, suffix: str = "") -> str:
    """Return a selector with more label matchers, and with a suffix after its name.

    Examples
    --------
    >>> selected('latency{side="read"}', 'job="db"', "", suffix="_sum")
    'latency_sum{side="read",job="db"}'
    >>> selected("rpc.duration", 'job="db"', suffix="_sum")
    '{"rpc.duration_sum",job="db"}'
    """
    name, _, own_matchers = selector.partition("{")
    name += suffix
    matchers = (own_matchers.removesuffix("}"), *matchers)
    if name and needs_quotes(name):
        matchers = (f'"{name}"', *matchers)
        name = ""
    return f"{name}{{{','.join(filter(None, matchers))}}}" if any(matchers) else name


def needs_quotes(name: str) -> bool:
    """Return whether the name of a metric or a label is one that only Prometheus 3 allows."""
    return not re.fullmatch(r"[\w:]+", name, re.ASCII)


def label_text(name: str) -> str:
    """Return the name of a label as PromQL spells it."""
    return f'"{name}"' if needs_quotes(name) else name


def label_of(matcher: re.Match[str]) -> str:
    """Return the label of a `MATCHER`, without quotes."""
    return matcher[1].strip('"')


def scoped(condition: str, matchers: str) -> str:
    """Return a condition of an exporter with more label matchers in each of its selectors."""
    return re.sub(r"\w+\{[^{}]*\}", lambda selector: selected(selector[0], matchers), condition)


def name_of(selector: str) -> str:
    """Return the name of the metric in a selector."""
    return selector.partition("{")[0] or selector.split('"')[1]


def histogram_named(name: str) -> LatencyHistogram:
    """Return what is known of a histogram: from its exporter, or else the unit at the end of its name.

    Examples
    --------
    >>> [histogram_named(name).unit for name in ("mcac_client_request_latency", "rpc_duration_ms", "rpc_duration")]
    [1e-06, 0.001, 1.0]
    """
    for store in STORES.values():
        for exporter in store.exporters:
            for histogram in (exporter.histogram, *exporter.other_histograms):
                if name in (name_of(histogram.read), name_of(histogram.write)):
                    return histogram
    return LatencyHistogram(name, name, _UNIT_BY_SUFFIX.get(re.split("[_.]", name)[-1].lower(), 1.0))


def bounds_below(limit: float) -> str:
    """Return a regular expression for the bounds of buckets that are below a limit.

    Prometheus writes bounds below 0.0001 and from a million on with an exponent. They count as below and above.

    Examples
    --------
    >>> [bound for bound in ("0.01", "0.02", "0.025", "1", "+Inf") if re.fullmatch(bounds_below(0.025), bound)]
    ['0.01', '0.02']
    """
    whole, _, fraction = format(Decimal(f"{limit:.9g}"), "f").partition(".")
    lower_wholes = [f"[0-9]{{1,{len(whole) - 1}}}"] if len(whole) > 1 else []
    lower_wholes += [
        f"{whole[:place]}[0-{int(digit) - 1}]{'[0-9]' * (len(whole) - place - 1)}"
        for place, digit in enumerate(whole)
        if digit != "0"
    ]
    patterns = [f"({'|'.join(lower_wholes)})([.][0-9]*)?"] if lower_wholes else []
    for place, digit in enumerate(fraction):
        start = f"{whole}[.]{fraction[:place]}" if place else whole
        patterns.append(start)
        if digit != "0":
            patterns.append(f"{whole}[.]{fraction[:place]}[0-{int(digit) - 1}][0-9]*")
    return "|".join([*patterns, ".*e-.*"])


def requests_within(bucket_selector: str, limit: float, window: str, bounds_differ_by: tuple[str, ...] = ()) -> str:
    """Return the query for the requests per second up to the first bound that is not below a limit."""
    buckets = selected(bucket_selector, f'le!~"{bounds_below(limit)}"')
    if not bounds_differ_by:
        return f"min(sum by (le) (rate({buckets}[{window}])))"
    labels = ", ".join(bounds_differ_by)
    return f"sum(min by ({labels}) (sum by (le, {labels}) (rate({buckets}[{window}]))))"


def has_label(matchers: str, label: str) -> bool:
    """Return whether comma-separated matchers mention a label."""
    return any(label_of(match) == label for match in MATCHER.finditer(matchers))
