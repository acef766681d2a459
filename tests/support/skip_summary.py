"""A pytest plugin that says in one line what was skipped, and how to list it."""

from collections import Counter
from pathlib import PurePosixPath

MAX_NAMED_FOLDERS = 3


def pytest_terminal_summary(terminalreporter):
    reports = terminalreporter.stats.get("skipped", [])
    if not reports or terminalreporter.hasopt("s"):
        return
    folders = Counter(PurePosixPath(report.fspath).parent.name for report in reports)
    counts = [f"{count} in {folder}" for folder, count in folders.most_common(MAX_NAMED_FOLDERS)]
    if others := folders.most_common()[MAX_NAMED_FOLDERS:]:
        counts.append(f"{sum(count for _, count in others)} elsewhere")
    terminalreporter.write_line(f"Skipped: {', '.join(counts)}. Add -rs to list them, with what they need.")
