"""Checks that a number selects the same field in every line of a log.

Numbers count the words between spaces, as in awk. So a field moves if an earlier item has a varying number of words:
a quoted text, a text in brackets or braces, or a chain of addresses. It also moves if ``#Fields:`` changes.
"""

import re
from collections.abc import Sequence
from itertools import islice
from typing import Any

lazy import pyarrow.compute as pc

from .._base.check import quoted
from ..errors import InputError
from .records import SAMPLED_RECORDS
from .roles import RequestedFields, are_numbers

STABLE_FIELDS_ADVICE = "log it before the user agent and other texts of several words, or write JSON lines or tabs"

MAX_PATTERNS = 20
"""The lines of a block with further arrangements of quotes and brackets are checked one by one."""

MAX_PATTERN_LENGTH = 10_000
MAX_SHOWN_LINE = 300

_ITEM = re.compile(
    r'(?:[\w.-]+=)?"(?:[^"\\]|\\.)*+"\S*|\[[^\]]*+\]\S*|\{[^}]*+\}\S*'
    r"|(?:(?:\d+(?:\.\d+){3}|[\da-f]*:[\da-f]*:[\da-f:]+), +)+\S+|\S+",
    re.ASCII,
)
_WORD = re.compile(r"\S+", re.ASCII)
_MARKS = r'"\[\]{}'

_REQUEST = r'"[A-Z][A-Z-]+ (?:\S+ HTTP/[\d.]+"|[^\s"]+$)'
"""A quoted HTTP request. A server can cut off a long line."""

Position = tuple[int, int, int]
"""The number of an item in its line and of a word in that item, both from 1, and the length that the item must have.

That is 0 for any length. A later word of a user agent is no field, although every line may have such a word.
"""


def depends_on_request(lines: Any, requested: RequestedFields) -> bool:
    """Return whether a numbered field is within or behind an HTTP request in most Arrow lines."""
    numbers = [int(field) for fields in requested.values() if are_numbers(fields) for field in fields]
    pattern = re.compile(rf"(?:\S+\s+){{0,{max([*numbers, 1]) - 1}}}\S*{_REQUEST}")
    examples = lines[:SAMPLED_RECORDS].to_pylist()
    return 2 * sum(bool(pattern.match(line)) for line in examples) > len(examples)


def well_formed(lines: Any) -> Any:
    """Return the Arrow lines without those that have a malformed request, such as "-" or the bytes of a scanner."""
    if pc.all(has_request := pc.match_substring_regex(lines, _REQUEST)).as_py():
        return lines
    return lines.filter(pc.or_(has_request, pc.invert(pc.match_substring(lines, '"'))))


def declared_names(directives: Sequence[str], numbers: Sequence[int]) -> str:
    """Return what some lines that begin with "#Fields:" call the numbered fields, and refuse them if they disagree."""
    directive_by_names = {}
    for directive in directives:
        names = re.findall(r"[^\s,]+", directive.removeprefix("#Fields:"))
        if all(number <= len(names) for number in numbers):
            directive_by_names[", ".join(names[number - 1] for number in numbers)] = directive
    if len(directive_by_names) > 1:
        first, second, *_ = directive_by_names
        raise InputError(
            f"it changes its #Fields, so the same numbers select {quoted(first)} and later {quoted(second)}; split "
            "it at that line, and read the parts separately"
        )
    return next(iter(directive_by_names), "")


class FieldPositions:
    """Compares the positions of some fields in each line with those in the first line that has them."""

    def __init__(self, numbers: Sequence[int]) -> None:
        self._numbers = numbers
        self._first: dict[int, tuple[Position, str]] = {}
        self._short_lines: dict[int, dict[Position, str]] = {}
        self._patterns: list[str] = []

    def describe(self) -> str:
        """Return the positions, to compare them with those of another file."""
        if len(self._first) < len(self._numbers):
            return ""
        positions = (self._first[number][0] for number in self._numbers)
        return ", ".join(
            f"field {number} is word {word} of item {item}"
            for number, (item, word, _) in zip(self._numbers, positions, strict=True)
        )

    def check(self, lines: Any) -> None:
        """Refuse Arrow lines in which a field has moved. One pattern passes all lines that begin like a checked one."""
        if max(self._numbers, default=1) == 1:
            return
        for index in range(MAX_PATTERNS):
            if not len(lines):
                return
            if index == len(self._patterns):
                line = lines[0].as_py()
                self._check_line(line)
                _, word, length = self._first.get(max(self._numbers), ((0, 0, 0), ""))[0]
                pattern = _pattern_like(line, max(self._numbers) + (length and length - word + 1))
                if len(pattern) > MAX_PATTERN_LENGTH:
                    break
                self._patterns.append(pattern)
            is_known = pc.match_substring_regex(lines, self._patterns[index])
            lines = lines[:0] if pc.all(is_known).as_py() else lines.filter(pc.invert(is_known))
        for line in lines.to_pylist():
            self._check_line(line)

    def _check_line(self, line: str) -> None:
        positions: list[Position] = []
        follows_request = False
        for item, match in enumerate(islice(_ITEM.finditer(line), max(self._numbers)), 1):
            length = len(_WORD.findall(match[0]))
            positions += [(item, word, length if follows_request and word > 1 else 0) for word in range(1, length + 1)]
            follows_request = follows_request or bool(re.search(_REQUEST, match[0]))
        for number in self._numbers:
            if number <= len(positions):
                first_position, first_line = self._first.setdefault(number, (positions[number - 1], line))
                if positions[number - 1] != first_position:
                    raise _moved(number, first_line, line)
            else:
                self._short_lines.setdefault(number, {}).setdefault(positions[-1], line)
            if number in self._first:  # a short line can have the field under a lower number
                first_position, first_line = self._first[number]
                for last_position, short_line in self._short_lines.get(number, {}).items():
                    if last_position[0] >= first_position[0] and first_position[1] == 1:
                        raise _moved(number, first_line, short_line)


def _pattern_like(line: str, number: int) -> str:
    """Return a pattern for the lines that have the same quotes, brackets and chains before a field."""
    words = [match[0] for match in islice(_WORD.finditer(line), number)]
    end = r"\s+\S" if len(words) == number else "$"
    return "^" + r"\s+".join(map(_word_pattern, words[: number - 1])) + end


def _word_pattern(word: str) -> str:
    def generalised(match: re.Match[str]) -> str:
        if match["mark"]:
            return re.escape(match[0])
        return rf"[^\s{_MARKS}]*[^\s{_MARKS},]" if not match[0].endswith(",") else rf"[^\s{_MARKS}]*,"

    return re.sub(rf"(?P<mark>[{_MARKS}])|[^{_MARKS}]+", generalised, word)


def _moved(number: int, first_line: str, line: str) -> InputError:
    first, second = (repr(text[:MAX_SHOWN_LINE]) for text in (first_line, line))
    return InputError(f"field {number} moves from line to line, as in {first} and {second}; {STABLE_FIELDS_ADVICE}")
