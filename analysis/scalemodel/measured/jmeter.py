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
from itertools import chain, islice
from typing import Any, NamedTuple
from xml.etree.ElementTree import ParseError, iterparse

import numpy as np
lazy import pandas as pd

from .._base.arrays import Bools, Floats, Ints
from .._tables import Table
from .._tables.column_units import time_reader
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

_TRANSACTION_MESSAGE = re.compile(rf"{TRANSACTION_MESSAGE_PREFIX} : (\d+)")
_CLOCK_SLACK = 2 * ms  # both a timestamp and an elapsed time are rounded to whole milliseconds
_DECIDING_XML_SAMPLES = 10_000  # the first samples, which show whether the requests of transactions have rows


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
    thread_column = table.find("threadName") if message_column else None
    numeric_columns = [str(elapsed_column), *filter(None, [users_column])]
    category_columns = [name for name in (label_column, success_column, message_column, thread_column) if name]
    if success_column is None:
        note_unread_outcomes(file, table)
    duplicates = _DuplicateFinder(file)
    to_seconds = time_reader(table, time_column) if time_column else np.asarray
    for block in table.blocks(
        numbers=numeric_columns, categories=category_columns, times=[time_column] if time_column else []
    ):
        latency = block[str(elapsed_column)] * ms
        start_times = to_seconds(block[time_column]) if time_column else np.full(len(latency), np.nan)
        labels = to_categorical(block[label_column]) if label_column else pd.Categorical([""] * len(latency))
        is_duplicate = np.zeros(len(latency), np.bool_)
        if message_column:
            threads = to_categorical(block[thread_column]).codes if thread_column else np.zeros(len(latency))
            is_duplicate = duplicates.find_transactions(block[message_column], threads, start_times, latency)
        is_duplicate |= duplicates.find_embedded_resources(labels, start_times, latency, is_duplicate)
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

    def find_transactions(self, messages: Any, threads: Any, start_times: Floats, latency: Floats) -> Bools:
        """Return which rows are Transaction Controllers that made no request, or whose requests have rows, too."""
        codes = messages.indices.fill_null(-1).to_numpy(zero_copy_only=False)
        sample_counts = np.array([_sample_count(str(text)) for text in messages.dictionary.to_pylist()] + [-1])[codes]
        has_samples = sample_counts > 0
        if self.only_transactions is None and has_samples.any():
            columns = [column[has_samples] for column in (sample_counts, threads, start_times, latency)]
            self.only_transactions = _stand_for_requests(self.file, int((sample_counts < 0).sum()), *columns)
        is_left_out: Bools = sample_counts == 0 if self.only_transactions else sample_counts >= 0
        self.left_out["transaction"] += int(is_left_out.sum())
        return is_left_out

    def find_embedded_resources(self, labels: Any, start_times: Any, latency: Any, is_transaction: Bools) -> Bools:
        """Return which rows are parts of a page: `GET /-0` within the time of the `GET /` above it."""
        is_resource = np.zeros(len(labels), np.bool_)
        code_by_label = {name: code for code, name in enumerate(labels.categories)}
        for name, code in code_by_label.items():
            page_label = re.sub(r"(-\d+)+$", "", name)
            if page_label == name or (page_label not in code_by_label and name not in self.is_resource_label):
                continue
            rows = np.flatnonzero(labels.codes == code)
            if name not in self.is_resource_label and len(rows):
                page_rows = np.flatnonzero((labels.codes == code_by_label[page_label]) & ~is_transaction)
                self.is_resource_label[name] = _are_within_pages(rows, page_rows, start_times, latency)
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


def _sample_count(message: str) -> int:
    """Return the number of samples that the message of a transaction states; -1 for any other message."""
    match = _TRANSACTION_MESSAGE.match(message)
    return int(match[1]) if match else -1


def _stand_for_requests(
    file: File, request_rows: int, sample_counts: Ints, threads: Any, start_times: Floats, latency: Floats
) -> bool:
    """Return whether most requests of these transactions have no rows of their own, and note it if so.

    Only the innermost transactions are added up, because an outer one counts their samples again. Its thread writes
    it after the inner ones or, as a parent sample, before them.
    """
    order = np.argsort(threads, kind="stable")
    earlier = order[:-1]
    later = order[1:]
    end_times = start_times + latency
    same_thread = threads[earlier] == threads[later]
    starts_first = start_times[later] <= start_times[earlier]
    later_is_outer = same_thread & starts_first & (latency[later] + _CLOCK_SLACK >= latency[earlier])
    earlier_is_outer = same_thread & ~later_is_outer & (end_times[later] <= end_times[earlier])
    innermost_counts = np.delete(sample_counts, np.union1d(later[later_is_outer], earlier[earlier_is_outer]))
    if request_rows and 2 * request_rows >= innermost_counts.sum():
        return False
    file.note("each row is a transaction of several requests, which have no rows of their own")
    return True


def _are_within_pages(resource_rows: Any, page_rows: Any, start_times: Any, latency: Any) -> bool:
    """Return whether most parts fall within the time of a preceding page, or of any page if there are no times."""
    preceding_page = np.searchsorted(page_rows, resource_rows) - 1
    if not len(page_rows) or (preceding_page < 0).all():
        return False
    page = page_rows[preceding_page.clip(0)]
    end_times = start_times + latency
    is_within_page = (start_times[resource_rows] >= start_times[page] - _CLOCK_SLACK) & (
        end_times[resource_rows] <= end_times[page] + _CLOCK_SLACK
    )
    return bool(((preceding_page >= 0) & (is_within_page | np.isnan(start_times[resource_rows]))).mean() > 0.5)


def _read_xml(file: File) -> Iterator[tuple[float, float, bool, str, float]]:
    """Read the requests, or the transactions if the file lacks their requests."""
    samples = _xml_samples(file)
    first_samples = list(islice(samples, _DECIDING_XML_SAMPLES))
    transactions = [sample for sample in first_samples if sample.unlisted_samples > 0]
    only_transactions = bool(transactions) and _stand_for_requests(
        file,
        request_rows=sum(sample.unlisted_samples < 0 for sample in first_samples),
        sample_counts=np.array([sample.unlisted_samples for sample in transactions]),
        threads=np.array([sample.thread for sample in transactions]),
        start_times=np.array([sample.row[1] for sample in transactions]) * ms,
        latency=np.array([sample.row[0] for sample in transactions]) * ms,
    )
    transaction_count = 0
    for row, _, unlisted_samples in chain(first_samples, samples):
        if unlisted_samples < 0 or (only_transactions and unlisted_samples):
            yield row
        else:
            transaction_count += 1
    if transaction_count:
        file.note(f"left out: {transaction_count:,} Transaction Controllers, whose requests are counted")


class _XmlSample(NamedTuple):
    """A request or a transaction."""

    row: tuple[float, float, bool, str, float]
    thread: str
    unlisted_samples: int
    """The samples of a transaction that are not nested in its element; -1 for a request."""


def _xml_samples(file: File) -> Iterator[_XmlSample]:
    """Read the top-level samples and those within transactions. Other nested samples are the parts of a page."""
    depth = 0
    root = None
    try:
        with file.raw() as stream:
            for event, element in iterparse(stream, ("start", "end")):
                root = element if root is None else root
                depth += 1 if event == "start" else -1
                if event == "start" or depth != 1:
                    continue
                samples = [element] if element.tag in _SAMPLE_TAGS else []
                for sample in samples:  # grows by the children of each transaction
                    count = _sample_count(sample.get("rm", ""))
                    children = [child for child in sample if child.tag in _SAMPLE_TAGS] if count >= 0 else []
                    samples.extend(children)
                    yield _XmlSample(_parse_sample(sample), sample.get("tn", ""), 0 if children else count)
                root.clear()
    except KeyError:
        raise InputError("a sample has no time (t): save it with jmeter.save.saveservice.time=true") from None
    except (ParseError, LookupError) as error:  # LookupError: an unknown encoding
        raise InputError(f"its XML is invalid or incomplete ({error})") from None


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
