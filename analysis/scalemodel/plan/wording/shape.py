"""The shape of a short answer: the decision, its cause, the fix, and the one caveat that could reverse it.

A question lists its findings with the cause first. The short answer shows that one, and each that is `Essential`. The
other findings, and each `Detail` of a `paragraph`, are only in `--all`, the JSON and the report.
"""

from collections.abc import Iterable

from .text import joined


class Detail(str):
    """A finding or a sentence that the short answer leaves out."""

    brief = ""


class _Paragraph(str):
    brief: str


class Essential(_Paragraph):
    """A finding that the short answer shows besides the cause: a risk, or a step that the reader must take."""

    def __init__(self, text: str) -> None:
        self.brief = brief(text)


def paragraph(*sentences: str) -> str:
    """Join some sentences, and remember which of them are details."""
    text = _Paragraph(joined(*sentences))
    text.brief = joined(*map(brief, sentences))
    return text


def brief(text: str) -> str:
    """Return a text without its details.

    Examples
    --------
    >>> brief(paragraph("Add 3 nodes.", Detail("They cost $900 each.")))
    'Add 3 nodes.'
    """
    return text.brief if isinstance(text, Detail | _Paragraph) else text


def key_findings(findings: Iterable[str]) -> list[str]:
    """Return the cause, which is the first finding that is not a detail, and then the essential findings.

    Examples
    --------
    >>> key_findings(["", "The CPU is full.", "The disk is idle.", Essential("Retries prolong an outage.")])
    ['The CPU is full.', 'Retries prolong an outage.']
    """
    texts = list(filter(brief, findings))
    return [brief(text) for index, text in enumerate(texts) if index == 0 or isinstance(text, Essential)]
