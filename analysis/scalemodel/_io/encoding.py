r"""Decodes users' files.

A file that is read whole is in UTF-8, in the UTF-16 that a byte-order mark declares, or in Windows-1252.
A stream cannot wait for its last byte to choose, so it keeps a byte that is not UTF-8 as an escape, such as ``\xe9``.
Its reader calls `check_decoded` on the numbers, dates and headers that it interprets.
"""

import codecs
import re
from collections.abc import Iterable
from typing import Any

from webencodings import IncrementalDecoder
lazy from bs4 import UnicodeDammit

from .._base.check import quoted
from ..errors import InputError

ESCAPE = re.compile(r"\\x[89a-f][0-9a-f]")
"""What stands for a byte that is not UTF-8."""

SAVE_AS_UTF8 = 'save the file as UTF-8 (in Excel, as "CSV UTF-8")'

_ESCAPE_FOR_STRINGS = "scalemodel.escape_for_strings"


class NotUtf8(InputError):
    """A number, a date or a header has a byte that is not UTF-8. Saving the file again makes it readable."""


def _escape_for_strings(error: UnicodeError) -> tuple[str, int]:
    escapes, end = codecs.backslashreplace_errors(error)
    return str(escapes).replace("\\", "\\\\"), end


codecs.register_error(_ESCAPE_FOR_STRINGS, _escape_for_strings)


def decoder(*, has_strings: bool = False) -> Any:
    r"""Return an incremental decoder. The strings of JSON need the backslash of an escape doubled.

    Examples
    --------
    >>> print(decoder().decode(b"caf\xe9", final=True), decoder(has_strings=True).decode(b'"caf\xe9"', final=True))
    caf\xe9 "caf\\xe9"
    """
    return IncrementalDecoder("utf-8", _ESCAPE_FOR_STRINGS if has_strings else "backslashreplace")


def decode_whole(content: bytes) -> str:
    """Return the text of a whole file. Latin-1 takes the five bytes that Windows-1252 lacks, so nothing is guessed."""
    return UnicodeDammit(content or "", user_encodings=["utf-8", "windows-1252", "latin-1"]).unicode_markup or ""  # type: ignore[arg-type]


def check_decoded(texts: Iterable[str]) -> None:
    """Refuse the first text that has a byte which is not UTF-8."""
    for text in texts:
        if "\\" in text and ESCAPE.search(text):
            shown_text = quoted(text).replace("\\\\", "\\")
            raise NotUtf8(f"{shown_text} is not UTF-8: {SAVE_AS_UTF8}")
