"""The one reader of numbers with decimal signs and digit groups, such as 1.234,5.

A text *shows* a decimal sign if it is a number with only that sign: ``7,5`` and ``1.234.567`` show the comma.
``2.400`` is a number with either sign, so its context must decide.
"""

import re
import unicodedata
from collections.abc import Collection, Iterable, Sequence
from functools import cache
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.arrays import Floats

SIGNS = (".", ",")

_SPACERS = " '’_"
"""These can only separate groups. NFKC turns the other kinds of space into a plain one."""

_DIGITS_WITH_SIGN = re.compile(rf"[\d.,{_SPACERS}]*\d")
_SAME_DIGITS = bytes.maketrans(b"23456789", b"11111111")


def _group_signs(sign: str) -> str:
    return ("," if sign == "." else ".") + _SPACERS


@cache
def _pattern(sign: str) -> re.Pattern[str]:
    """Return the grammar of a number, for Python and for Arrow. Groups of two digits are lakhs and crores."""
    group = f"[{_group_signs(sign)}]"
    whole = rf"(?:\d+|[1-9]\d{{0,2}}(?:{group}\d{{2,3}})*{group}\d{{3}})"
    return re.compile(rf"[-+]?(?:{whole}(?:[{sign}]\d*)?|[{sign}]\d+)(?:[eE][-+]?\d+)?")


def normalised(text: str) -> str:
    """Return a text with ordinary digits, spaces and minus signs. The mark of a footnote, as in 900², is no digit."""
    if text.isascii():
        return text
    characters = (
        character if unicodedata.category(character) == "No" else unicodedata.normalize("NFKC", character)
        for character in text
    )
    return "".join(characters).replace("−", "-")


def plain_number(text: str, sign: str) -> str | None:
    """Return a number in Python's notation, or None if the text is no number with this decimal sign.

    Examples
    --------
    >>> plain_number("1.234,5", ","), plain_number("4,960", "."), plain_number("16,5", ".")
    ('1234.5', '4960', None)
    """
    number = normalised(text).strip()
    return without_groups(number, sign) if _pattern(sign).fullmatch(number) else None


def without_groups(text: str, sign: str) -> str:
    """Rewrite one or more valid numbers in Python's notation."""
    for group_sign in _group_signs(sign):
        text = text.replace(group_sign, "")
    return text.replace(",", ".")


def one_of_each_shape(texts: Sequence[str]) -> list[str]:
    """Return one text for all that differ only in their digits other than 0. These are valid alike."""
    shapes = "\0".join(texts).encode(errors="replace").translate(_SAME_DIGITS).split(b"\0")
    first_texts = dict(zip(reversed(shapes), reversed(texts), strict=False))
    return list(reversed(first_texts.values()))


class SignEvidence:
    """What the numbers in some cells say about their decimal sign. A cell can also have a currency or a unit.

    Attributes
    ----------
    examples : dict
        Each sign that is shown, with a cell that shows it.
    ambiguous : str
        A cell whose value depends on the sign, or an empty text.

    Examples
    --------
    >>> evidence = SignEvidence(["2.400", "7,5 GiB", "16"])
    >>> evidence.examples, evidence.ambiguous
    ({',': '7,5 GiB'}, '2.400')
    """

    def __init__(self, cells: Iterable[str] = ()) -> None:
        self.examples: dict[str, str] = {}
        self.ambiguous = ""
        self.add(cells)

    def add(self, cells: Iterable[str]) -> None:
        """Take more cells."""
        for cell in one_of_each_shape([cell for cell in cells if "." in cell or "," in cell or not cell.isascii()]):
            match = _DIGITS_WITH_SIGN.search(normalised(cell))
            numbers = {sign: number for sign in SIGNS if match and (number := plain_number(match[0], sign))}
            if len(numbers) == 1:
                self.examples.setdefault(next(iter(numbers)), cell)
            elif len(set(numbers.values())) > 1:
                self.ambiguous = self.ambiguous or cell

    def add_column(self, column: Any) -> None:
        """Take an Arrow column. Of its ambiguous numbers, one is enough."""
        cells = column.filter(pc.match_substring_regex(column, "[.,]"))
        is_ambiguous = pc.match_substring_regex(cells, r"^-?[1-9]\d{0,2}[.,]\d{3}$")
        self.add(cells.filter(is_ambiguous)[:1].to_pylist())
        self.add(cells.filter(pc.invert(is_ambiguous)).unique().to_pylist())

    @property
    def sign(self) -> str:
        """The only sign that is shown, or an empty text."""
        return next(iter(self.examples)) if len(self.examples) == 1 else ""


def arrow_numbers(column: Any, sign: str, missing_values: Collection[str]) -> tuple[Floats, Any]:
    """Return the numbers of an Arrow column, and the cells that are none. NaN stands for these and for missing ones."""
    text = pc.replace_substring_regex(column, r"\p{No}", "*")  # NFKC would turn the mark of a footnote into a digit
    text = pc.utf8_trim(pc.replace_substring(pc.utf8_normalize(text, form="NFKC"), "−", "-"), " \t$€£¥")
    text = pc.if_else(pc.is_in(pc.utf8_lower(text), pa.array(sorted(missing_values))), None, text)
    is_valid = pc.match_substring_regex(text, f"^(?:{_pattern(sign).pattern}|(?i:[-+]?inf(?:inity)?))$")
    digits = pc.replace_substring_regex(pc.if_else(is_valid, text, None), f"[{_group_signs(sign)}]", "")
    numbers = pc.cast(pc.replace_substring(digits, ",", "."), pa.float64()).to_numpy(zero_copy_only=False)
    return np.asarray(numbers, np.float64), column.filter(pc.invert(is_valid))
