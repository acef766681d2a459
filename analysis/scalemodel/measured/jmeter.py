r"""JMeter's results (JTL): a table whose columns depend on its properties, or XML. Latencies are in whole ms.

All required fields are saved by default. To request a header row and the thread counts explicitly::

    jmeter -n -t shop.jmx -l run.jtl -Jjmeter.save.saveservice.print_field_names=true \
        -Jjmeter.save.saveservice.thread_counts=true
    scalemodel fit run.jtl

Pages with embedded resources and Transaction Controllers have their own rows in addition to those of their parts. Pages
are counted instead of their resources, and the requests of a transaction instead of the transaction.
"""

import re
from collections.abc import Iterator
from typing import Any
from xml.etree.ElementTree import ParseError, iterparse

import numpy as np

from .._base.arrays import Bools
from .._base.lazy import pd
from .._tables import Table
from .._tables.column_units import to_epoch_seconds
from ..errors import InputError
from ..units import ms
from .files import File
from .rows import Rows, in_blocks
from .tables import note_unread_outcomes, success_mask, to_categorical

LEADING_COLUMNS = [
    "timeStamp",
    "elapsed",
    "label",
    "responseCode",
    "responseMessage",
    "threadName",
    "dataType",
    "success",
]

DEFAULT_COLUMNS_BY_WIDTH = {
    12: [*LEADING_COLUMNS, "bytes", "grpThreads", "allThreads", "Latency"],  # 2.13
    16: [
        *LEADING_COLUMNS,
        "failureMessage",
        "bytes",
        "sentBytes",
        "grpThreads",
        "allThreads",
        "Latency",
        "IdleTime",
        "Connect",
    ],
    17: [
        *(*LEADING_COLUMNS, "failureMessage", "bytes", "sentBytes", "grpThreads", "allThreads"),
        *("URL", "Latency", "IdleTime", "Connect"),
    ],
}
"""JMeter's default columns, keyed by their number, for versions 2.13, 3 and 4, and 5."""

TRANSACTION_MESSAGE_PREFIX = "Number of samples in transaction"
"""How the message of a Transaction Controller begins."""


def read_jtl(file: File) -> Iterator[Rows]:
    """Read a table, with or without a header row, or XML."""
    if file.head.lstrip("\ufeff \r\n").startswith("<"):
        return in_blocks(_read_xml(file), _build_rows)
    file.check_end(is_table=True)
    table = file.table([name for names in DEFAULT_COLUMNS_BY_WIDTH.values() for name in names])
    if table.find("elapsed") is None:
        if len(table.names) not in DEFAULT_COLUMNS_BY_WIDTH:
            problem = f"{len(table.names)} fields and no header, but JMeter writes 12, 16 or 17 by default"
            raise InputError(f"its first line has {problem}: add a header row")
        table = file.table(names=DEFAULT_COLUMNS_BY_WIDTH[len(table.names)])
    return _read_table(file, table)


def _read_table(file: File, table: Table) -> Iterator[Rows]:
    headers = ("elapsed", "allThreads", "timeStamp", "label", "success", "responseMessage")
    elapsed_column, users_column, time_column, label_column, success_column, message_column = (
        table.find(name) for name in headers
    )
    message_column = message_column if file.may_contain(TRANSACTION_MESSAGE_PREFIX) else None
    numeric_columns = [str(elapsed_column), *filter(None, [users_column])]
    category_columns = [name for name in (label_column, success_column, message_column) if name]
    if success_column is None:
        note_unread_outcomes(file, table)
    duplicates = _DuplicateFinder(file)
    for block in table.blocks(
        numbers=numeric_columns, categories=category_columns, times=[time_column] if time_column else []
    ):
        latency = block[str(elapsed_column)] * ms
        start_times = to_epoch_seconds(block[time_column]) if time_column else np.full(len(latency), np.nan)
        labels = to_categorical(block[label_column]) if label_column else pd.Categorical([""] * len(latency))
        is_duplicate = duplicates.find_transactions(block[message_column] if message_column else None, len(latency))
        is_duplicate |= duplicates.find_embedded_resources(labels, start_times, latency)
        ok = success_mask(block[success_column]) if success_column else np.ones(len(latency), np.bool_)
        columns: list[Any] = [
            latency,
            start_times,
            ok,
            labels,
            block[users_column] if users_column else np.full(len(latency), np.nan),
        ]
        latencies, *other_columns = [column[~is_duplicate] for column in columns] if is_duplicate.any() else columns
        yield Rows(latencies, latencies, *other_columns)
    duplicates.note_left_out()
    file.notes += [f"left out: {description}" for description in table.left_out]


class _DuplicateFinder:
    """Finds the rows that would count a request twice."""

    def __init__(self, file: File) -> None:
        self.file = file
        self.is_resource_label: dict[str, bool] = {}  # whether a label names an embedded resource of a page
        self.only_transactions: bool | None = None  # whether the file has no rows for their requests
        self.left_out = {"transaction": 0, "part": 0}

    def find_transactions(self, messages: Any, row_count: int) -> Bools:
        """Return which rows are Transaction Controllers, whose requests have rows, too."""
        is_transaction = np.zeros(row_count, np.bool_)
        distinct_messages = [] if messages is None else messages.dictionary.to_pylist()
        transaction_matches = [
            re.match(rf"{TRANSACTION_MESSAGE_PREFIX} : (\d+)", str(message)) for message in distinct_messages
        ]
        if not any(transaction_matches):
            return is_transaction
        codes = messages.indices.fill_null(-1).to_numpy(zero_copy_only=False)
        sample_counts = np.array([int(match[1]) if match else 0 for match in transaction_matches] + [0])[codes]
        is_transaction = sample_counts > 0
        if self.only_transactions is None:
            self.only_transactions = 2 * int((~is_transaction).sum()) < int(sample_counts.sum())
            if self.only_transactions:
                self.file.note("each row is a transaction of several requests, which have no rows of their own")
        if self.only_transactions:
            return np.zeros(row_count, np.bool_)
        self.left_out["transaction"] += int(is_transaction.sum())
        return is_transaction

    def find_embedded_resources(self, labels: Any, start_times: Any, latency: Any) -> Bools:
        """Return which rows are parts of a page: `GET /-0` within the time of the `GET /` above it."""
        is_resource = np.zeros(len(labels), np.bool_)
        code_by_label = {name: code for code, name in enumerate(labels.categories)}
        for name, code in code_by_label.items():
            page_label = re.sub(r"(-\d+)+$", "", name)
            if page_label == name or (page_label not in code_by_label and name not in self.is_resource_label):
                continue
            rows = np.flatnonzero(labels.codes == code)
            if name not in self.is_resource_label and len(rows):
                self.is_resource_label[name] = _are_within_pages(
                    rows, np.flatnonzero(labels.codes == code_by_label[page_label]), start_times, latency
                )
            if self.is_resource_label.get(name):
                is_resource[rows] = True
        self.left_out["part"] += int(is_resource.sum())
        return is_resource

    def note_left_out(self) -> None:
        """Add a note on the rows that were left out."""
        for kind, description in (
            ("transaction", "Transaction Controllers, whose requests are counted"),
            ("part", "embedded resources, which are included in the page times"),
        ):
            if self.left_out[kind]:
                self.file.note(f"left out: {self.left_out[kind]:,} rows of {description}")


def _are_within_pages(resource_rows: Any, page_rows: Any, start_times: Any, latency: Any) -> bool:
    """Return whether most parts fall within the time of a preceding page, or of any page if there are no times."""
    preceding_page = np.searchsorted(page_rows, resource_rows) - 1
    if not len(page_rows) or (preceding_page < 0).all():
        return False
    page = page_rows[preceding_page.clip(0)]
    end_times = start_times + latency
    is_within_page = (start_times[resource_rows] >= start_times[page] - 0.002) & (
        end_times[resource_rows] <= end_times[page] + 0.002
    )
    return bool(((preceding_page >= 0) & (is_within_page | np.isnan(start_times[resource_rows]))).mean() > 0.5)


def _read_xml(file: File) -> Iterator[tuple[float, float, bool, str, float]]:
    """Read the top-level samples. Nested samples are their parts, except within transactions."""
    depth = transaction_count = 0
    root = None
    try:
        with file.raw() as stream:
            for event, element in iterparse(stream, ("start", "end")):
                root = element if root is None else root
                depth += 1 if event == "start" else -1
                if event == "start" or depth != 1:
                    continue
                samples = [element]
                if element.get("rm", "").startswith(TRANSACTION_MESSAGE_PREFIX):
                    samples = [child for child in element if child.tag in _SAMPLE_TAGS]
                    transaction_count += 1
                yield from [_parse_sample(sample) for sample in samples if sample.tag in _SAMPLE_TAGS]
                root.clear()
    except KeyError:
        raise InputError("a sample has no time (t): save it with jmeter.save.saveservice.time=true") from None
    except (ParseError, LookupError) as error:  # LookupError: an unknown encoding
        raise InputError(f"its XML is invalid or incomplete ({error})") from None
    if transaction_count:
        file.note(f"left out: {transaction_count:,} Transaction Controllers, whose requests are counted")


_SAMPLE_TAGS = ("sample", "httpSample")


def _parse_sample(element: Any) -> tuple[float, float, bool, str, float]:
    attributes = element.attrib
    ok = attributes.get("s", "true") == "true"
    users = float(attributes.get("na", "nan"))
    return float(attributes["t"]), float(attributes.get("ts", "nan")), ok, attributes.get("lb", ""), users


def _build_rows(latency: Any, time: Any, ok: Any, label: Any, users: Any) -> Rows:
    return Rows(
        low=np.array(latency) * ms,
        high=np.array(latency) * ms,
        time=np.array(time) * ms,
        ok=ok,
        label=label,
        concurrency=users,
    )
