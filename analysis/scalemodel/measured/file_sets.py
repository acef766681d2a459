"""Reading all the files of a test together."""

import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..errors import InputError
from .files import File
from .formats import detect, read, read_file
from .hdr import ycsb_operation
from .locust import is_error_list
from .measurement import Measurement
from .runs import add_note, together, without_repeats


def read_files(paths: Sequence[Path], format: str = "auto", concurrent: bool = False, **options: Any) -> Measurement:
    """Read files as one measurement, counting each request once.

    `concurrent` means that the files, or the runs within a single file, ran at the same time.
    """
    skip_reasons = {path: reason for path in paths if (reason := _why_redundant(path, paths))}
    skip_reasons |= _redundant_ycsb_logs(paths)
    if len(skip_reasons) == len(set(paths)):
        skip_reasons = {}
    paths_to_read = [path for path in paths if path not in skip_reasons]
    if len(paths_to_read) == 1:
        measured = read(paths_to_read[0], format, concurrent=concurrent, **options)
    elif format in ("auto", "otel") and all(map(_is_otel, paths_to_read)):
        # Cumulative counts continue from one file of the exporter to the next.
        joined_file = File(paths_to_read[0]).excerpt(
            "\n".join(File(path).text() for path in dict.fromkeys(paths_to_read))
        )
        measured = read_file(joined_file, "otel", **options)
    else:
        parts = [read(path, format, **options) for path in paths_to_read]
        measured = together(parts if concurrent else without_repeats(parts), concurrent)
    for path, reason in skip_reasons.items():
        add_note(measured, f"skipped {path.name}: {reason}")
    return measured


def _why_redundant(path: Path, paths: Sequence[Path]) -> str:
    """Return why one of the files that Locust writes adds nothing to the others; empty for all other files."""
    history_name = re.sub(r"stats(?=\.csv)", "stats_history", path.name)
    if history_name != path.name and path.with_name(history_name) in paths:
        return f"{history_name} counts the same requests"
    try:
        return "these errors are already counted in the statistics" if is_error_list(File(path)) else ""
    except OSError, InputError:  # `read` reports it
        return ""


def _redundant_ycsb_logs(paths: Sequence[Path]) -> dict[Path, str]:
    """Return the logs of YCSB that add no requests to the others, each with the reason."""
    operations = {}
    for path in paths:
        with suppress(OSError, InputError):  # `read` reports it
            operations[path] = ycsb_operation(File(path).head)
    reasons = {f"Intended-{name}": f"the log of {name} counts the same requests" for name in operations.values()}
    reasons |= {"CLEANUP": "it times no requests", "READ-MODIFY-WRITE": "its reads and updates have their own logs"}
    return {path: reasons[name] for path, name in operations.items() if name in reasons}


def _is_otel(path: Path) -> bool:
    try:
        return detect(File(path)) == "otel"
    except OSError, InputError:  # `read` reports it
        return False
