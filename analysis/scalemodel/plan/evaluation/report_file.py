"""The file of a report about plans: where it may be written, and how its footer names the plans."""

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from ..._pages.page import SIGNATURE, check_page_path
from ...errors import InputError
from ..file.inputs.differences import value_text
from ..file.inputs.editing import BaseDescription
from ..file.inputs.named_files import named_files
from ..wording.text import listed


def check_report_path(path: Path, plans: Iterable[BaseDescription]) -> None:
    """Refuse a path that cannot be written, or whose file is neither empty nor a report."""
    own_files = (file for plan in plans for file in named_files(plan._tables, plan._first_file))
    if path.is_file() and any(map(path.samefile, own_files)):
        raise InputError(f"the report would replace {path}, which the plan is read from: choose another name")
    check_page_path(path)


def source(file: Path | None, overrides: Mapping[str, Any] | None = None) -> str:
    """Name the plan file and its modification date, so that the same file gives the same page."""
    if file is None:
        return f"{SIGNATURE}."
    try:
        date_clause = f", last changed on {datetime.fromtimestamp(file.stat().st_mtime, UTC):%Y-%m-%d}"
    except OSError:  # the file has moved, or the working directory has changed
        date_clause = ""
    override_texts = [f"{key} = {value_text(value)}" for key, value in (overrides or {}).items()]
    overrides_clause = f", with {listed(override_texts)}" if override_texts else ""
    return f"{SIGNATURE} from {file.name}{date_clause}{overrides_clause}."
