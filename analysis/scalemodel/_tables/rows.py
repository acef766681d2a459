"""The one definition of a table's rows: which lines are data, and where a quoted field ends.

Python's and Arrow's parsers both read this stream, and only split it into fields.
"""

import csv
import io
import re
from collections.abc import Callable, Collection
from functools import cache
from typing import Any, NamedTuple

import numpy as np

from .._base.arrays import Ints
from .._base.check import quoted
from ..errors import InputError

MAX_ROW_BYTES = 2**22

NO_SEPARATOR = "\x1f"
"""Stands for the separator of a single column."""

TOTAL = re.compile(
    r"(?i)(?:grand |sub)?totals?(?:[:.]?(?:\s.*)?|\(.*\))|(?:sum|summary|average|avg|mean|median|max(?:imum)?"
    r"|min(?:imum)?|(?:gesamt)?summe|gesamt|durchschnitt|mittelwert|moyenne|promedio|итого):?"
)
"""The first field of a row of totals, or of another statistic."""

W3C_DIRECTIVE = re.compile(r"#(?:Version|Fields|Software|Start-Date|End-Date|Date|Remark):")
"""The start of a line that describes a log in the W3C's extended format. It recurs if such logs are joined."""

_HELD_BYTES = 2**12
"""The end of each chunk waits for the next one, because it can have the totals."""

_CACHED_BYTES = 2**17

_BADLY_CLOSED = re.compile(rb'"(?:[^"]++|"")*+"[^\s,;|]')
_BYTE_ORDER_MARK = "\ufeff".encode()


def is_remark(line: str) -> bool:
    """Return whether a line within a table is no row, but a fence of Markdown or a directive."""
    return line.startswith("```") or bool(W3C_DIRECTIVE.match(line))


class _Quoting(NamedTuple):
    """The patterns for one separator."""

    open_line: re.Pattern[bytes]
    """A line that ends within a quoted field."""
    record: re.Pattern[bytes]
    """A row in which each quoted field ends before a separator or the end of a line, as RFC 4180 demands."""


@cache
def _quoting(separator: bytes) -> _Quoting:
    sign = re.escape(separator)
    unquoted = rb'[^"\n%s][^\n%s]*+|' % (sign, sign)
    in_line = rb'"(?:[^"\n]++|"")*+'
    field = rb'(?:"(?:[^"]++|"")*+" *+|%s)' % unquoted
    return _Quoting(
        open_line=re.compile(rb'(?:(?:%s"[^\n%s]*+|%s)%s)*+(?P<field>%s)\n' % (in_line, sign, unquoted, sign, in_line)),
        record=re.compile(rb"%s(?:%s%s)*+\r?\n" % (field, sign, field)),
    )


def positions_of(data: bytes, character: str, added_bits: int = 0) -> Ints:
    """Find a character in pieces that stay in the CPU cache."""
    codes = np.frombuffer(data, np.uint8)
    starts = range(0, max(len(codes), 1), _CACHED_BYTES)
    pieces = (codes[start : start + _CACHED_BYTES] for start in starts)
    matches = ((piece | added_bits if added_bits else piece) == ord(character) for piece in pieces)
    return np.concatenate([np.flatnonzero(match) + start for match, start in zip(matches, starts, strict=True)])


def with_closed_quotes(
    data: bytes, separator: str, *, is_last: bool = True, newlines: Ints | None = None
) -> tuple[bytes, bytes]:
    r"""Return whole lines in which no stray quote joins rows, and the rest, whose quote may end in later lines.

    Tables with tabs and single columns often have no quoting, so there a stray quote is text. Elsewhere it is refused.

    Examples
    --------
    >>> lines, _ = with_closed_quotes(b'a\t"5\nb\t6\n', "\t")
    >>> list(csv.reader(lines.decode().splitlines(), delimiter="\t"))
    [['a', '"5'], ['b', '6']]
    """
    if b'"' not in data:
        return data, b""
    sign = (separator or NO_SEPARATOR).encode()
    quoting = _quoting(sign)
    may_lack_quoting = separator in ("\t", "")
    pieces: list[bytes] = []
    copied = checked = 0
    for start, end in _lines_with_odd_quotes(data, positions_of(data, "\n") if newlines is None else newlines):
        if start < checked or (line := quoting.open_line.fullmatch(data, start, end)) is None:
            continue
        record = quoting.record.match(data, start)
        if record and not (may_lack_quoting and _has_only_whole_rows(record[0], sign)):
            checked = record.end()
        elif not (record or is_last or len(data) - start > MAX_ROW_BYTES or _is_closed(data, line)):
            return b"".join([*pieces, data[copied:start]]), data[start:]
        elif may_lack_quoting:
            field = line["field"].rstrip(b"\r").partition(sign)[0]
            pieces += [data[copied : line.start("field")], b'"%s"' % field.replace(b'"', b'""')]
            copied = line.start("field") + len(field)
        else:
            raise InputError(
                f"the quote before {quoted(line['field'][1:].decode().strip())} is not closed at the end of its "
                "field, so it would join several rows: close it or remove it"
            )
    return b"".join([*pieces, data[copied:]]) if pieces else data, b""


def _is_closed(data: bytes, line: re.Match[bytes]) -> bool:
    """Return whether later lines cannot help: the field that a line opens has an end, and text follows it."""
    return bool(_BADLY_CLOSED.match(data, line.start("field")))


def _lines_with_odd_quotes(data: bytes, newlines: Ints) -> list[tuple[int, int]]:
    codes = np.frombuffer(data, np.uint8)
    quotes = np.packbits(codes == ord('"'), bitorder="little")
    words = np.pad(quotes, (0, -len(quotes) % 8)).view("<u8")
    # A bit for each byte is much faster than a position for each quote. XOR keeps the parity of the bits.
    word_numbers = newlines >> 6
    parities = np.bitwise_xor.accumulate(words)[word_numbers] ^ (words[word_numbers] >> (newlines & 63).view(np.uint64))
    for shift in (32, 16, 8, 4, 2, 1):
        parities ^= parities >> shift
    odd_lines = np.flatnonzero(np.diff(parities & 1 > 0, prepend=False))
    starts = np.append(0, newlines + 1)
    return list(zip(starts[odd_lines].tolist(), starts[odd_lines + 1].tolist(), strict=True))


def _has_only_whole_rows(record: bytes, sign: bytes) -> bool:
    """Return whether a record encloses other lines, and each of its lines has the fields of a whole row."""
    counts = [line.count(sign) for line in record.splitlines()]
    return len(counts) > 2 and min(counts) == max(counts) > 0


class DataRows(io.RawIOBase):
    """The lines of a table's body, without repeated headers, empty rows and final totals.

    Parameters
    ----------
    text : Text
        The stream after the header.
    separator : str
        Empty for a single column, which has no totals.
    repeated_lines : collection of str
        The lines that are no data, wherever they stand.
    is_total : callable
        Gets the first field of each of the last rows, from the end, until it returns False.
    """

    def __init__(
        self, text: Any, separator: str, repeated_lines: Collection[str], is_total: Callable[[str], bool]
    ) -> None:
        self._text = text
        self._separator = separator
        self._is_total = is_total
        self._repeated_lines = {
            mark + line.encode() + end
            for line in repeated_lines
            for mark in (b"", _BYTE_ORDER_MARK)
            for end in (b"\n", b"\r\n")
            if line
        }
        self._held = b""
        self._next_chunk = b""
        self._ready = b""
        self._has_ended = False

    def read(self, size: int = -1, /) -> bytes:
        """Return the next bytes; empty at the end of the table."""
        if size is None or size < 0:
            return b"".join(iter(lambda: self.read(MAX_ROW_BYTES), b""))
        while not self._ready and not self._has_ended:
            self._ready = self._next_lines(max(size - 4 * _HELD_BYTES, 2 * _HELD_BYTES))
        data, self._ready = self._ready[:size], self._ready[size:]
        return data

    def rest_of_line(self) -> bytes:
        """Return the bytes up to the next newline that a `read` has left. The buffer has only whole lines."""
        end = self._ready.find(b"\n") + 1
        data, self._ready = self._ready[:end], self._ready[end:]
        return data

    def _next_lines(self, size: int) -> bytes:
        chunk = self._next_chunk or self._text.read(size)
        self._next_chunk = self._text.read(size)  # so the last rows need no block of their own
        self._has_ended = not self._next_chunk
        if self._has_ended:
            data = self._held + chunk
            lines = self._without_totals(data if data.endswith(b"\n") or not data else data + b"\n")
            self._held = b""
        else:
            end = chunk.rfind(b"\n", 0, max(len(chunk) - _HELD_BYTES, 0)) + 1
            lines = b"".join([self._held, memoryview(chunk)[:end]]) if end else b""
            self._held = chunk[end:] if end else self._held + chunk
            if len(self._held) > 2 * MAX_ROW_BYTES:
                raise InputError(f"a row is longer than {MAX_ROW_BYTES >> 20} MiB: remove it")
        newlines = positions_of(lines, "\n")
        first_bytes = np.bincount(np.frombuffer(lines, np.uint8)[newlines[:-1] + 1], minlength=256)
        lines, open_lines = with_closed_quotes(lines, self._separator, is_last=self._has_ended, newlines=newlines)
        self._held = open_lines + self._held
        return self._without_repeated_lines(lines, first_bytes)

    def _without_repeated_lines(self, data: bytes, first_bytes: Ints) -> bytes:
        """`first_bytes` counts how the lines begin, which spares most searches for a whole line."""
        for line in self._repeated_lines:
            while first_bytes[line[0]] and b"\n" + line in data:  # consecutive matches share a newline
                data = data.replace(b"\n" + line, b"\n")
        while line := next(filter(data.startswith, self._repeated_lines), b""):
            data = data[len(line) :]
        return data

    def _without_totals(self, data: bytes) -> bytes:
        end = len(data)
        while end and self._separator:
            start = data.rfind(b"\n", 0, end - 1) + 1
            line = data[start:end].decode().strip("\r\n")
            if line.count('"') % 2 or "\r" in line or len(line) > _HELD_BYTES:
                break
            fields = next(csv.reader([line], delimiter=self._separator, skipinitialspace=True), [])
            label = next(filter(None, map(str.strip, fields)), "")
            if label and not label.startswith("```") and not self._is_total(label):
                break
            end = start
        return data[:end]

    def readinto(self, buffer: Any) -> int:
        """Fill a buffer."""
        data = self.read(len(buffer))
        buffer[: len(data)] = data
        return len(data)

    def readable(self) -> bool:
        """Return True, because the stream is readable."""
        return True

    def close(self) -> None:
        """Close the file."""
        self._text.close()
        super().close()
