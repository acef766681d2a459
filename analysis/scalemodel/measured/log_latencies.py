"""The latency in a line of an access log: which of its numbers it is, and in which unit."""

import re
from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.arrays import Floats, Ints
from .._base.check import NeedsOption, quoted
from .tables import unit_of

_DURATION = r"(?P<minutes>(?:\d+h)?\d+m)?(?P<value>\d+(?:\.\d+)?)(?: ?(?P<unit>(?:[mnuµμ]|\\x..)?s\b))?"
"""A number with an optional unit. Go writes a minute or more as 1m2.5s. An escaped µ is matched to refuse it."""

_NAMED = rf'.*\b(?:rt|request_time|reqtime|duration|took)[=:]"?{_DURATION}.*'
_NAMED_UPSTREAM = rf'.*\bupstream_time[=:]"?{_DURATION}.*'
_TRAILING = rf'(?:.*[" ])?{_DURATION}\s*'

_NGINX_TIME = r"^\d{1,8}\.\d{3}$"
"""nginx writes each duration with three decimals. $gzip_ratio has two, and $msec has ten digits before them."""

_QUOTED = r'"([\d., :-]*)"|"(?:[^"\\]|\\.)*"'
"""A quoted field. The group has its content if that is only numbers."""

MIN_EPOCH_SECONDS = 1e9

LatencyReader = Callable[[Any], Floats]
"""Returns the seconds of each line, given its text after the size; NaN where there are none."""


def latency_reader(examples: list[str], unit: float | str | None) -> LatencyReader | None:
    """Return the reader for a log, given some of its lines after the size. `unit` is that of bare numbers."""
    if named := _usual_matches(_NAMED, examples):
        return partial(_matched_seconds, _NAMED, _bare_unit(named, unit))
    trailing = _usual_matches(_TRAILING, examples)
    has_stated_unit = any(match["unit"] or (unit is not None and "." not in match["value"]) for match in trailing)
    constants = _constants(examples)
    if not has_stated_unit and _has_inner_times(examples, constants):
        return partial(_longest_time, 1.0 if unit is None else unit_of(unit), constants)
    if trailing and (has_stated_unit or unit is not None or not _are_other_numbers(trailing, len(examples))):
        return partial(_matched_seconds, _TRAILING, _bare_unit(trailing, unit))
    if upstream := _usual_matches(_NAMED_UPSTREAM, examples):
        return partial(_matched_seconds, _NAMED_UPSTREAM, _bare_unit(upstream, unit))
    return None


def _usual_matches(pattern: str, examples: list[str]) -> list[re.Match[str]]:
    """Return the matches, if most lines match. Where nginx answers itself, $upstream_response_time is "-"."""
    matches = [match for text in examples if (match := re.fullmatch(pattern, text))]
    return matches if 2 * len(matches) > len(examples) else []


def _times_by_line(examples: list[str], constants: list[str]) -> list[list[str]]:
    """Return the numbers of each line that look like nginx's times."""
    lines, times = _times(pa.array(examples, pa.string()), constants)
    return [
        part.tolist() for part in np.split(np.array(times.to_pylist()), np.searchsorted(lines, range(1, len(examples))))
    ]


def _constants(examples: list[str]) -> list[str]:
    """Return the numbers that every line has, such as a version, unless they may be a line's only times."""
    lines = set(map(frozenset, _times_by_line(examples, [])))
    shared = frozenset.intersection(*lines) if len(examples) > 1 else frozenset()
    if all(line - shared for line in lines):
        return sorted(shared)
    # A very fast server's times can be equal, and so can all lines of a short log.
    return sorted(text for text in shared if float(text) >= 1 and (len(lines) > 1 or len(shared) == 1))


def _has_inner_times(examples: list[str], constants: list[str]) -> bool:
    """Return whether most lines have one of nginx's times before their end."""
    without_last_number = [text.rstrip().rstrip("0123456789.") for text in examples]
    return 2 * sum(map(bool, _times_by_line(without_last_number, constants))) > len(examples)


def _are_other_numbers(matches: list[re.Match[str]], line_count: int) -> bool:
    """Return whether some bare numbers are nginx's $msec, or its $gzip_ratio, which is fixed or at times absent."""
    values = [float(match["value"]) for match in matches]
    decimals = {len(match["value"].partition(".")[2]) for match in matches}
    is_ratio = decimals == {2} and np.median(values) >= 1 and (len(values) < line_count or len(set(values)) == 1)
    return bool(is_ratio or (decimals == {3} and np.median(values) > MIN_EPOCH_SECONDS))


def _bare_unit(matches: list[re.Match[str]], unit: float | str | None) -> float:
    """Return the seconds of a number without a unit."""
    if unit is not None:
        return unit_of(unit)
    if matches[0]["unit"]:
        return unit_of(matches[0]["unit"])
    if any("." in match["value"] for match in matches):
        return 1.0  # nginx writes seconds, to the millisecond
    example = max(match["value"] for match in matches)
    advice = 'set --unit (unit= in Python) to "us" for %D in Apache, or to "ms" or "s"'
    raise NeedsOption(f"its lines end in whole numbers without a unit, such as {quoted(example)}: {advice}")


def _matched_seconds(pattern: str, bare_unit: float, texts: Any) -> Floats:
    """Return the duration that a pattern finds in each text. Its own unit counts, because Go chooses one for each."""
    minutes, values, units = pc.extract_regex(texts, f"^(?:{pattern})$").flatten()
    seconds = _floats(values) * _converted(units, lambda unit: unit_of(unit or bare_unit))
    return seconds + _converted(minutes, _seconds_of_minutes)


def _seconds_of_minutes(text: str) -> float:
    return sum(float(number) * {"h": 3600, "m": 60}[unit] for number, unit in re.findall(r"(\d+)([hm])", text))


def _converted(texts: Any, convert: Callable[[str], float]) -> Floats:
    """Return a number for each of some texts, of which few differ."""
    encoded = pc.dictionary_encode(texts.fill_null(""))
    return np.array([convert(text) for text in encoded.dictionary.to_pylist()], np.float64)[encoded.indices.to_numpy()]


def _times(texts: Any, constants: list[str]) -> tuple[Ints, Any]:
    """Return the line and the text of each of nginx's times, without one occurrence of each constant."""
    texts = pc.replace_substring_regex(texts, _QUOTED, r"\1")
    for constant in constants:
        texts = pc.replace_substring_regex(texts, rf"(^| ){re.escape(constant)}\b", " -", max_replacements=1)
    word_lists = pc.split_pattern(texts, " ")
    words = pc.ascii_rtrim(pc.list_flatten(word_lists), ",")
    is_time = pc.match_substring_regex(words, _NGINX_TIME)
    return pc.list_parent_indices(word_lists).filter(is_time).to_numpy(), words.filter(is_time)


def _longest_time(bare_unit: float, constants: list[str], texts: Any) -> Floats:
    """Return the longest of nginx's times in each text. That is the request's, which includes those of upstreams."""
    lines, times = _times(texts, constants)
    longest = np.full(len(texts), np.nan)
    np.fmax.at(longest, lines, _floats(times))
    return bare_unit * longest


def _floats(texts: Any) -> Floats:
    return np.asarray(pc.cast(texts, pa.float64()).to_numpy(zero_copy_only=False), np.float64)
