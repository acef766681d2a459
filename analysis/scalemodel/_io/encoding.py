r"""Decodes users' files.

Text is in UTF-8, or in the UTF-16 that a byte-order mark declares. In a file that is read whole, any other byte is
Windows-1252. A stream keeps it as an escape, such as ``\xe9``, so that different keys stay different.
Its reader calls `check_decoded` on the numbers, dates and headers that it interprets.
"""

import codecs
import re
from collections.abc import Iterable
from typing import Any

from webencodings import IncrementalDecoder

from .._base.check import quoted
from ..errors import InputError

ESCAPE = re.compile(r"\\x[89a-f][0-9a-f]")
"""What stands for a byte that is not UTF-8."""

SAVE_AS_UTF8 = 'save the file as UTF-8 (in Excel, as "CSV UTF-8")'

_ESCAPE_FOR_STRINGS = "scalemodel.escape_for_strings"
_AS_WINDOWS_1252 = "scalemodel.as_windows_1252"


class NotUtf8(InputError):
    """A number, a date or a header has a byte that is not UTF-8. Saving the file again makes it readable."""


def _escape_for_strings(error: UnicodeError) -> tuple[str, int]:
    escapes, end = codecs.backslashreplace_errors(error)
    return str(escapes).replace("\\", "\\\\"), end


def _as_windows_1252(error: Any) -> tuple[str, int]:
    return error.object[error.start : error.end].decode("cp1252", "replace"), error.end


codecs.register_error(_ESCAPE_FOR_STRINGS, _escape_for_strings)
codecs.register_error(_AS_WINDOWS_1252, _as_windows_1252)


def decoder(*, has_strings: bool = False) -> Any:
    r"""Return an incremental decoder. The strings of JSON need the backslash of an escape doubled.

    Examples
    --------
    >>> print(decoder().decode(b"caf\xe9", final=True), decoder(has_strings=True).decode(b'"caf\xe9"', final=True))
    caf\xe9 "caf\\xe9"
    """
    return IncrementalDecoder("utf-8", _ESCAPE_FOR_STRINGS if has_strings else "backslashreplace")


def decode_whole(content: bytes) -> str:
    """Return the text of a whole file. An edit can leave it partly in UTF-8 and partly in Windows-1252."""
    return str(IncrementalDecoder("utf-8", _AS_WINDOWS_1252).decode(content, final=True))


def check_decoded(texts: Iterable[str]) -> None:
    """Refuse the first text that has a byte which is not UTF-8."""
    for text in texts:
        if "\\" in text and ESCAPE.search(text):
            shown_text = quoted(text).replace("\\\\", "\\")
            raise NotUtf8(f"{shown_text} is not UTF-8: {SAVE_AS_UTF8}")
