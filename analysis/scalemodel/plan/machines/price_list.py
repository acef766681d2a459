"""Reading machine price lists: the built-in list, or a user's export with its units, currencies and remarks."""

import csv
import io
import math
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from decimal import Decimal
from functools import cache, cached_property, lru_cache
from itertools import combinations
from pathlib import Path
from typing import NamedTuple

from ..._base import check as _check
from ..._base.unit_names import factor
from ..._io.files import check_file_name
from ..._io.kept_file import KeptFile, kept
from ..._io.pipe import refuse_pipe
from ..._tables import Table
from ..._tables.numbers import SIGNS, SignEvidence, normalised, plain_number
from ..._tables.text import read_whole
from ..._values.quantity import quantity
from ...errors import InputError, prefixed
from ...units import GiB, hours, years

BUILT_IN_LIST = Path(__file__).parent / "machines.csv"

VOLUME_PRICE = 12 * 0.08 / 1e9
"""Yearly price of a byte on a gp3 network volume in AWS us-east-1: https://aws.amazon.com/ebs/pricing/, 2026-06."""


COLUMNS = {
    "machine": ("machine", "machine type", "instance", "instance type", "api name", "type", "name"),
    "vcpu": ("vcpu", "vcpus", "cpu", "cpus", "cores"),
    "memory": ("memory", "instance memory", "ram"),
    "price": ("price", "on demand", "linux on demand cost", "on demand price", "on demand cost", "cost"),
    "disk": ("disk", "storage", "instance storage"),
}
"""Accepted headers of each column, without units, in order of preference."""

REQUIRED_COLUMNS = ("machine", "vcpu", "memory", "price")

MAX_BYTES = 2**28

MIN_RESERVED_SHARE = 0.1
"""No reservation costs less than this share of the price on demand. An assumption."""

MIN_YEARLY_PRICE = 50
"""A lower price with decimals and without a period is probably per hour or month."""

_NUMBER = r"\d+(?:[ \u00a0\u202f'’_]\d{3}(?!\d)|[.,]\d+)*(?:[eE][-+]?\d{1,2})?|[.,]\d+"
_SIZE_UNIT = r"[kmgtp]i?b"
_SIZE = re.compile(
    rf"(?:(?P<before>\d+)\s*[x×*]\s*)?(?P<number>{_NUMBER})\s*(?P<unit>(?:{_SIZE_UNIT}|[kmgtp]i?|b|bytes)\b)?"
    r"(?:\s*[x×*]\s*(?P<after>\d+))?(?:[\s(,;*].*)?",
    re.IGNORECASE,
)
_CURRENCY = r"(?:us|ca|au)?[$€£¥]|usd|eur|gbp|chf"
_CURRENCY_CODE = re.compile(
    r"(?<![a-z])(?:usd|eur|gbp|chf|jpy|cny|inr|cad|aud|nzd|sgd|hkd|brl|mxn|krw|sek|nok|dkk|pln|czk)(?![a-z])",
    re.IGNORECASE,
)
_CURRENCIES_BY_SYMBOL = {
    "US$": {"USD"},
    "CA$": {"CAD"},
    "AU$": {"AUD"},
    "$": {"USD", "CAD", "AUD", "NZD", "SGD", "HKD", "BRL", "MXN"},
    "€": {"EUR"},
    "£": {"GBP"},
    "¥": {"JPY", "CNY"},
    "₹": {"INR"},
}
_PRICE = re.compile(rf"(?:(?:{_CURRENCY})\s*)?(?P<number>{_NUMBER})\s*(?P<scale>[kM]\b)?(?P<rest>\D.*)?", re.IGNORECASE)
_PERIODS = {"hourly": "hour", "daily": "day", "monthly": "month", "yearly": "year", "annual": "year"}
_PERIOD = re.compile(
    rf"(?:/|\bper\b|\ban?\b)\s*(?P<noun>[a-z]+)|\b(?P<adjective>{'|'.join(_PERIODS)})(?:ly)?\b", re.IGNORECASE
)
_TERM = re.compile(r"(?<![^\W_])\d[-_ ]?(?:years?|yrs?|y)(?![^\W_])", re.IGNORECASE)
_OTHER_QUANTITY = re.compile(rf"(?:{_NUMBER})[-\s]*(?:%|(?:years?|yrs?|y|months?|{_SIZE_UNIT})\b)", re.IGNORECASE)
_HEADER_UNITS = re.compile(
    rf"(?:{_SIZE_UNIT}|{_CURRENCY}|{'|'.join(_PERIODS)}|per|in|h|hr|hour|day|mo|month|yr|year)", re.IGNORECASE
)

_remembered = lru_cache(maxsize=1024)  # a list has far fewer distinct sizes and headers than rows


class Machine(NamedTuple):
    """A machine type: vCPUs, bytes of memory and of local disk, and its prices per year."""

    name: str
    vcpu: int
    memory: float
    disk: float | None
    price: float
    reserved: float | None = None
    is_on_demand: bool = False
    """Whether the list says that `price` is on demand."""
    in_usd: bool = False


class _PriceList(Mapping[str, Machine]):
    """The readable rows of a price list. Looking up an unreadable row raises its error."""

    currencies = frozenset[str]()

    def __init__(self, readable: Mapping[str, Machine], errors: Mapping[str, str], currencies: frozenset[str]) -> None:
        self.currencies = currencies
        self._readable = readable
        self._errors = errors

    def __getitem__(self, name: str) -> Machine:
        if name not in self._readable and name in self._errors:
            raise InputError(self._errors[name])
        return self._readable[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._readable)

    def __len__(self) -> int:
        return len(self._readable)


def machines(path: str = "") -> Mapping[str, Machine]:
    """Read a price list: the built-in one, or an exported table.

    Sizes are in GiB and prices per year, unless the header or the cell has another unit. A row that cannot be read
    raises an error only when its machine is looked up.

    Raises
    ------
    InputError
        If a required column is missing, or no row can be read.

    Examples
    --------
    >>> machines()["i4i.2xlarge"].vcpu
    8
    """
    if not path:
        return _built_in()
    return kept(path, "machines", lambda file: _read(file, file_version(file)))


def currencies_of_list(file: KeptFile) -> frozenset[str]:
    """Return the currencies that the prices in a file can have. There are none unless it was read as a price list."""
    price_list = file.results.get("machines")
    return price_list.currencies if isinstance(price_list, _PriceList) else frozenset()


def file_version(path: str) -> tuple[int, ...]:
    """Return a cache key for the content of a price list, which may change while a program runs."""
    return kept(path, "version", _version)


def _version(path: str) -> tuple[int, ...]:
    check_file_name(path)
    refuse_pipe(Path(path), f"the price list {path}")
    file_status = Path(path).stat()
    return file_status.st_dev, file_status.st_ino, file_status.st_size, file_status.st_mtime_ns


@cache
def _built_in() -> Mapping[str, Machine]:
    with BUILT_IN_LIST.open(encoding="utf-8", newline="") as lines:
        return {row["machine"]: _built_in_machine(row) for row in csv.DictReader(lines)}


def _built_in_machine(row: Mapping[str, str]) -> Machine:
    disk = float(row["disk_gib"]) * GiB if row["disk_gib"] else None
    return Machine(row["machine"], int(row["vcpu"]), float(row["memory_gib"]) * GiB, disk, float(row["price"]))


def price_table(path: str) -> Table:
    """Return the table of a user's price list."""
    content = read_whole(Path(path), MAX_BYTES, "keep one region and operating system")
    return Table(lambda: io.BytesIO(content), [name for names in COLUMNS.values() for name in names], named=True)


@lru_cache(maxsize=8)
def _read(path: str, _file_version: tuple[int, ...]) -> Mapping[str, Machine]:
    prefix = f"the price list {path}"
    overlong_rows: list[dict[str, str]] = []
    with prefixed(f"{prefix}: "):
        table = price_table(path)
        headers = _headers(table.names)
        rows = [row for _, row in table.rows(too_long=overlong_rows)]
        currencies = _one_currency(table, headers["price"], rows)
        signs = {
            header: column_sign(
                table, header, [row[header] for row in rows], is_large=key in ("price", "reserved", "disk")
            )
            for key, header in headers.items()
        }
    overlong_row_names = [row[headers["machine"]] for row in overlong_rows]
    errors = {name: f"{prefix}: the row of {name} has more fields than the header" for name in overlong_row_names}
    variants: dict[str, set[Machine]] = {}
    for row in rows:
        if name := row[headers["machine"]]:
            cells = {
                key: PriceCell(normalised(row[header]), header, f"{key} of {name}", signs[header])
                for key, header in headers.items()
            }
            try:
                machine = _machine(name, cells)._replace(in_usd="USD" in currencies)
            except InputError as error:
                errors[name] = f"{prefix}: {error}"
            else:
                variants.setdefault(name, set()).add(machine)
    readable_machines = {}
    for name, distinct_rows in variants.items():
        if len({row._replace(reserved=None) for row in distinct_rows}) == 1:
            # A lower reserved price may leave out a payment in advance.
            readable_machines[name] = max(distinct_rows, key=lambda row: row.reserved or 0.0)
        else:
            errors[name] = (
                f"{prefix}: {name} has {len(distinct_rows)} conflicting rows: keep one region and operating system"
            )
    if not readable_machines:
        raise InputError(next(iter(errors.values()), f"{prefix} has no machines: add a row for each machine type"))
    return _PriceList(readable_machines, errors, currencies)


def _headers(names: tuple[str, ...]) -> dict[str, str]:
    """Return the header of each column that the table has; of several prices, the one for the longest period."""
    ranked_headers = sorted(names, key=lambda name: (header_period(name) or math.inf, -names.index(name)))
    header_by_name = {without_units(name).replace(" ", ""): name for name in ranked_headers}
    reserved_headers = sorted(filter(_is_reserved_header, reversed(ranked_headers)), key=lambda name: "3" not in name)
    headers = {}
    for column, accepted_names in COLUMNS.items():
        keys = [name.replace(" ", "") for name in accepted_names]
        candidates = [header_by_name[key] for key in keys if key in header_by_name]
        if column == "price":
            candidates += [*filter(is_price_header, names), *reserved_headers]
        if candidates:
            headers[column] = candidates[0]
        elif column in REQUIRED_COLUMNS:
            raise InputError(f"no column {column!r}; the columns are {', '.join(names[:20])}")
    # Beside a plain price, "reserved" alone can count machines.
    reserved = next((name for name in reserved_headers if headers["price"] not in reserved_headers), "")
    if reserved and (_is_on_demand_header(headers["price"]) or reserved.lower() != "reserved"):
        headers["reserved"] = reserved
    return headers


def _is_reserved_header(header: str) -> bool:
    return set(without_units(_TERM.sub("", header)).split()) - {"linux", "price", "cost"} == {"reserved"}


@_remembered
def _is_on_demand_header(header: str) -> bool:
    return "ondemand" in "".join(_words(header))


def _machine(name: str, cells: Mapping[str, PriceCell]) -> Machine:
    price = cells["price"]
    has_disk = "disk" in cells and re.search(r"\d", cells["disk"].text)  # not "EBS only"
    return Machine(
        name,
        vcpu=round(cells["vcpu"].count()),
        memory=cells["memory"].size(),
        disk=(cells["disk"].size() or None) if has_disk else None,
        price=price.yearly_price(),
        reserved=_reserved_price(cells["reserved"], price) if "reserved" in cells else None,
        is_on_demand=_is_on_demand_header(price.header),
    )


def _reserved_price(cell: PriceCell, on_demand_cell: PriceCell) -> float | None:
    """Return the yearly price of a reservation; None for another quantity or 0.

    Only one period gives a discount. But a number that may count machines has the period of the price beside it.
    """
    on_demand = on_demand_cell.yearly_price()
    if _OTHER_QUANTITY.match(cell.text) or re.search(rf"%|\b{_SIZE_UNIT}\b", cell.header.replace("_", " ").lower()):
        return None
    may_be_count = cell.text.removesuffix(".0").isdigit() and cell.header.strip().lower() == "reserved"
    for period in [on_demand_cell.period] if may_be_count else [hours, years / 12, years]:
        with suppress(InputError):
            if MIN_RESERVED_SHARE * on_demand < (price := cell.yearly_price(period)) <= on_demand:
                return price
    return None


@cache
def memory_price() -> float:
    """Return the lowest yearly price of a byte of memory in the built-in list."""
    return min(machine.price / machine.memory for machine in machines().values())


@dataclass(frozen=True)
class PriceCell:
    """A value of a price list, with the context needed to read it. Equal cells of different machines are read once."""

    text: str
    header: str
    subject: str = field(compare=False)
    """How messages name the value, such as "price of i4i.large"."""
    decimal: str
    """The decimal sign of its column; empty if the list does not show one."""

    @_remembered
    def count(self) -> float:
        """Return a number that may be followed by words, such as "2 vCPUs"."""
        match = re.fullmatch(rf"({_NUMBER})(?:\s*[^\d\s.,-].*)?", self.text)
        if match is None:
            raise self._unreadable("a number, such as 8")
        return _check.number(float(self._number(match[1])), self.subject)

    @_remembered
    def size(self) -> float:
        """Return bytes. The unit comes from the cell, else from the header, and is GiB by default."""
        match = _SIZE.fullmatch(self.text)
        if match is None:
            raise self._unreadable('a size, such as "16 GiB"')
        header_units = [word for word in _words(self.header) if re.fullmatch(_SIZE_UNIT, word)]
        unit = match["unit"] or (header_units[0] if header_units else "GiB")
        number = self._number(match["number"], small=unit.lower().startswith(("t", "p")))
        return int(match["before"] or match["after"] or 1) * quantity(f"{number}e0 {unit}", "bytes", self.subject)

    @cached_property
    def period(self) -> float | None:
        """The seconds that a price is for, from the cell or else from the header; None if neither states them."""
        return _period(re.sub(r"\([^)]*\)?", _unless_remark, self.text)) or header_period(self.header)

    @_remembered
    def yearly_price(self, default_period: float | None = None) -> float:
        """Return the price per year. The period comes from the cell, else from the header, and is a year by default."""
        match = _PRICE.fullmatch(self.text)
        if match is None:
            raise self._unreadable('a price, such as "0.172 / hour"')
        rest = re.sub(r"\([^)]*\)?", _unless_remark, match["rest"] or "")
        if re.match(r"\s*[-–]\s*\W?\d|[^\w\s(/]\d", rest) or (_PERIOD.search(rest) and _period(rest) is None):
            raise self._unreadable("one price per hour, month or year")
        period = self.period or default_period
        number = self._number(match["number"], small=bool(match["scale"]) or (period or years) <= 3600)
        price = quantity(f"{number}e0 {match['scale'] or ''}", "money", self.subject)
        if period is None and price < MIN_YEARLY_PRICE and price % 1:
            raise InputError(
                f"{self.subject} is {self.text}, too low for a yearly price: "
                "name the column price_per_hour, price_per_month or price_per_year"
            )
        return price if period is None else price * (years / period)

    def _number(self, text: str, small: bool = False) -> str:
        """Return a number in plain notation. If the value is known to be `small`, 1.248 cannot mean 1248."""
        numbers = {sign: number for sign in SIGNS if (number := plain_number(text, sign))}
        if not numbers:
            raise self._unreadable("a number")
        if len(set(numbers.values())) == 1:
            return f"{Decimal(next(iter(numbers.values()))):f}"
        as_decimal, as_thousands = sorted(numbers.values(), key=float)
        if small or self.decimal:
            return f"{Decimal(as_decimal if small else numbers[self.decimal]):f}"
        raise self._unreadable(f"{as_thousands} or {as_decimal}0 to be unambiguous")

    def _unreadable(self, expected: str) -> InputError:
        return InputError(_check.must_be(self.subject, expected, self.text))


def column_sign(table: Table, header: str, cells: Collection[str], *, is_large: bool = False) -> str:
    """Return the decimal sign of a column, or an empty text. Then only its ambiguous cells are refused.

    A price or a disk `is_large`, and seldom has three decimals. There 1,248 is whole, and 11.000 needs other numbers.
    """
    evidence = SignEvidence(cells)
    if evidence.examples or not evidence.ambiguous:
        return evidence.sign
    large_sign = "" if any(re.search(r"\d\.\d", cell) for cell in cells) else "."
    return table.sign_of_others(header) or (large_sign if is_large else table.sign_of_separator)


def _one_currency(table: Table, price_header: str, rows: Iterable[Mapping[str, str]]) -> frozenset[str]:
    """Return the currencies that all prices can have. The cell names them, or else its own column or the header."""
    currency_header = table.find("currency") or ""
    first_prices: dict[frozenset[str], str] = {}
    for row in rows:
        cell = normalised(row[price_header])
        price = re.sub(r"\([^()\d]*+\d[^()]*+\)", "", cell)  # such a remark can convert the price
        sources = (price, row.get(currency_header, ""), price_header)
        if re.search(r"\d", price) and (source := next(filter(currencies_in, sources), "")):
            first_prices.setdefault(currencies_in(source), cell if source == price else f"{cell} ({source})")
    for first, second in combinations(first_prices, 2):
        if first.isdisjoint(second):
            raise InputError(
                f"{_check.quoted(first_prices[first])} and {_check.quoted(first_prices[second])} have different "
                "currencies: convert all prices to one currency"
            )
    return min(first_prices, key=len, default=frozenset())


def currencies_in(text: str) -> frozenset[str]:
    """Return the currencies that a text can mean. A code is more exact than a symbol, as in "$900 CAD"."""
    if code := _CURRENCY_CODE.search(text):
        return frozenset([code[0].upper()])
    return frozenset(next((codes for symbol, codes in _CURRENCIES_BY_SYMBOL.items() if symbol in text.upper()), ()))


def without_units(header: str) -> str:
    """Return a header in lower case, without units, currencies and remarks in brackets.

    Examples
    --------
    >>> without_units("Disk (TB)"), without_units("price_per_hour"), without_units("Instance Memory GiB")
    ('disk', 'price', 'instance memory')
    """
    words = _words(re.sub(r"[(\[][^)\]\n]*([)\]])?", lambda part: " " if part[1] else part[0], header))
    return " ".join(word for word in words if not _HEADER_UNITS.fullmatch(word))


def is_price_header(header: str) -> bool:
    """Return whether a header consists of a currency and a period, such as "USD/hour"."""
    return not without_units(header) and header_period(header) is not None


def _words(text: str) -> list[str]:
    return re.findall(r"[^\W_]+", re.sub(r"(?<=[a-z]{2})(?=[A-Z][a-zA-Z])", " ", text).lower())


def _unless_remark(part: re.Match[str]) -> str:
    """Return the text from an opening bracket on, or nothing for a remark such as "(1 year reserved)"."""
    return "" if part[0].endswith(")") and re.search(r"\d", part[0]) else part[0]


def _period(text: str) -> float | None:
    """Return the seconds of a period that is written like "/ h", "per month" or "hourly"."""
    for match in _PERIOD.finditer(text):
        noun = match["noun"] or _PERIODS[match["adjective"].lower()]
        if noun != "m" and (seconds := factor(noun, "seconds")):  # m is a minute or a month
            return seconds
    return None


@_remembered
def header_period(header: str) -> float | None:
    """Return the seconds that the prices in a column are for, if its header says so."""
    words = _words((_TERM.sub("", header) if "reserved" in header.lower() else header).replace("/", " per "))
    nouns = [word for word in words if word in ("h", "hr", "hour", "mo", "month", "year")]
    return _period(" ".join(words)) or (factor(nouns[-1], "seconds") if nouns else None)
