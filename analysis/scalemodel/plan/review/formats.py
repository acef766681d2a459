"""Format reviews for a terminal, as Markdown, and as GitHub annotations on the lines that hold a plan's keys."""

import re
import tomllib
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from ..._base.terminal import escaped_lines, wrap
from ..._io.files import toml_text
from ..._io.toml import printable
from ...errors import InputError
from ..evaluation.estimates.estimate_wording import keys_to_state, state_clause, unconfirmed_sentence, verdict_remarks
from ..file.inputs.differences import flattened
from ..file.tables.names import canonical_key
from ..wording.note import WARNING_KINDS, last_line, of_kind, texts_of
from ..wording.text import joined
from .result import Review
from .revision import path_in_repository

_MARKUP = re.compile(r"[\\`*_\[\]<>|~&$!]")
_AUTOLINK = re.compile(r"[@#]|(?<=\S):(?=\S)|(?<=www)\.", re.IGNORECASE)
"""What GitHub turns into a mention, a reference, an emoji or a link, even after a backslash."""

# The syntax of TOML keys, for finding the line of a key.
_PART = r"""(?:[\w-]+|"(?:[^"\\]|\\.)*"|'[^']*')"""
_KEY = rf"{_PART}(?:[ \t]*\.[ \t]*{_PART})*"
_HEADER = re.compile(rf"\s*\[\s*({_KEY})\s*\]\s*(?:#.*)?")
_PAIR = re.compile(rf"\s*({_KEY})\s*=")


def summary(reviews: Sequence[Review]) -> str:
    """Count the plans: "1 failed, 5 passed"."""
    counts = {
        "unreadable": sum(bool(review.error) for review in reviews),
        "failed": sum(review.failed and not (review.error or review.is_untested) for review in reviews),
        "not confirmed": sum(bool(review.unconfirmed) or review.is_untested for review in reviews),
        "passed": sum(review.passed and not review.deleted for review in reviews),
        "deleted": sum(review.deleted for review in reviews),
    }
    return ", ".join(f"{count} {outcome}" for outcome, count in counts.items() if count)


def by_importance(reviews: Sequence[Review]) -> list[Review]:
    """Put changed plans first, and failures first within each group. GitHub shows ten annotations of a level."""
    return sorted(reviews, key=lambda review: (review.is_unchanged, review.passed))


def _outcome(review: Review) -> str:
    if review.error:
        return "ERROR"
    if review.deleted:
        return "DELETED"
    if review.unconfirmed:
        return f"NOT CONFIRMED ({state_clause(review.unconfirmed)})"
    if review.is_untested:
        return "NOT CONFIRMED (test with more load)"
    if review.passed:
        return "PASS"
    return "FAIL (an estimate)" if not review.problems and verdict_remarks(review.estimates) else "FAIL"


def _paragraphs(review: Review) -> tuple[str, list[str]]:
    """Return what has failed, and the other paragraphs. A missed target comes before any other reason to fail."""
    problems = [problem.text for problem in review.problems]
    hints = dict.fromkeys(problem.hint for problem in review.problems)
    verdict = list(filter(None, texts_of(review.paragraphs)))
    texts = [*problems, *hints, *verdict] if review.holds else [*verdict, *problems, *hints]
    paragraphs = list(filter(None, [*texts, review.error]))
    return (paragraphs[0], paragraphs[1:]) if review.failed and paragraphs else ("", paragraphs)


def as_text(review: Review) -> str:
    """Write a review for a terminal: the outcome, what has failed, the change and the details. Paths stay whole."""
    missed_lines = (f"Missed target: {line}" for line in review.missed)
    failure, paragraphs = _paragraphs(review)
    details = (failure, *map(str, review.differences), *paragraphs, *missed_lines, *review.all_notes)
    details += (review.price_note, last_line(review.assumptions))
    lines = (wrap(printable(detail), "  ", "    ", break_words=False) for detail in filter(None, details))
    return "\n".join([printable(f"{review.path}: {_outcome(review)}"), *lines])


def as_markdown(review: Review) -> str:
    """Write a review for a comment or a job summary."""
    failure, paragraphs = _paragraphs(review)
    blocks = [f"### {markdown_text(_outcome(review))}: {markdown_text(str(review.path))}", markdown_text(failure)]
    if review.differences:
        rows = [f"| {' | '.join(map(markdown_text, changed[:3]))} |" for changed in review.differences]
        blocks.append("\n".join(["| | old | new |", "|---|---|---|", *rows]))
    blocks += map(markdown_text, paragraphs)
    blocks.append("\n".join(f"- Missed target: {markdown_text(line)}" for line in review.missed))
    blocks += [f"Note: {markdown_text(note)}" for note in (*review.all_notes, review.price_note) if note]
    blocks.append(markdown_text(last_line(review.assumptions)))
    return "\n\n".join(filter(None, blocks)) + "\n"


def markdown_text(text: str) -> str:
    r"""Return a text that Markdown shows as it is, in one line.

    Examples
    --------
    >>> print(markdown_text("a|b <img> @all"))
    a\|b \<img\> @&#8203;all
    """
    return _AUTOLINK.sub(r"\g<0>&#8203;", _MARKUP.sub(r"\\\g<0>", printable(text)))


def as_annotations(review: Review) -> str:
    """Write a review as the commands of a GitHub workflow that mark lines of the plan."""
    return "\n".join(_annotations(review))


def _annotations(review: Review) -> Iterator[str]:
    file = _escaped(path_in_repository(review.path), ",:")

    def annotation(level: str, text: str, line: int) -> str:
        return f"::{level} file={file},line={line},title=Capacity plan::{_escaped(escaped_lines(text))}"

    if review.error:
        message = review.error.removeprefix(str(review.path))
        line_match = re.search(r"\bline (\d+)", message)
        line = int(line_match[1]) if line_match else line_of(review.path, re.findall(r"\w+(?:\.\w+)*", message)[:1])
        yield annotation("error", review.error, line)
        return
    if review.deleted:  # GitHub shows the annotation without its file
        yield annotation("warning", f"{review.path}: {review.verdict}", 1)
        return
    verdict = joined(*(paragraph.text for paragraph in review.paragraphs if paragraph.kind not in WARNING_KINDS))
    line = line_of(review.path, (changed.name for changed in review.inputs))
    change = [_outcome(review), *map(str, review.differences)] if review.differences else []
    notes = [note for note in review.all_notes if note not in review.all_warnings]
    if change and (unchecked := last_line(of_kind(review.assumptions, "unchecked"))):
        notes.append(unchecked)
    if details := [*change, *([verdict] if review.holds and not review.unconfirmed else []), *notes]:
        yield annotation("notice", "\n".join(details), line)
    if not review.holds:
        yield annotation("error", verdict, line_of(review.path, review.keys))
    if review.unconfirmed:
        text = joined(unconfirmed_sentence(review.unconfirmed), verdict)
        tables = [key.rpartition(".")[0] for key in keys_to_state(review.unconfirmed)]
        yield annotation("error", text, line_of(review.path, tables))
    for problem in review.problems:
        yield annotation("error", str(problem), line_of(review.path, problem.keys))
    if review.all_warnings:
        yield annotation("warning", "\n".join(review.all_warnings), line)


def _escaped(text: str, extra_characters: str = "") -> str:
    """Percent-encode a text for a GitHub workflow command."""
    return "".join(
        f"%{ord(character):02X}" if character in "%\r\n" + extra_characters else character for character in text
    )


def key_lines(text: str) -> dict[str, int]:
    r"""Return the line of each table and key, by its whole name.

    Examples
    --------
    >>> key_lines('cluster = { nodes = 3 }\n[promises]\n# survive = "node"\nsurvive = "zone"')
    {'cluster': 1, 'cluster.nodes': 1, 'targets': 2, 'targets.tolerate': 4}
    """
    line_by_key = dict[str, int]()
    table = ""
    for line_number, line in enumerate(text.splitlines(), 1):
        if header := _HEADER.fullmatch(line):
            table = f"{header[1]}."
            statements = [f"{header[1]} = 0"]
        elif pair := _PAIR.match(line):
            statements = [f"{table}{pair[1]} = 0", f"{table}{line.strip()}"]
        else:
            continue
        for statement in statements:
            try:
                keys = dict(flattened(tomllib.loads(statement)))
            except ValueError, RecursionError:  # a value that goes on in the next line
                continue
            line_by_key |= {key: line_number for key in keys if key not in line_by_key}
    return line_by_key


def line_of(path: Path, keys: Iterable[str]) -> int:
    """Return the line of the first of some keys that a file has, or else its first line."""
    try:
        line_by_key = key_lines(toml_text(path.read_bytes(), path)) if path.is_file() else {}
    except InputError, OSError:
        return 1
    return next((line_by_key[key] for key in map(canonical_key, keys) if key in line_by_key), 1)
