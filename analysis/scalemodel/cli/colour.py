"""Colour for the marks and outcomes in an answer. It adds nothing that the plain text does not say."""

import os
import re

import click

_COLOURS = {
    "red": r"✗|^FAIL(?=:)|(?<=: )(?:FAIL|ERROR)(?=$| \(an estimate\)$)"
    r"|(?<=: )misses its targets|an order is overdue(?=,)",
    "green": r"✓|^PASS(?=:)|(?<=: )PASS$|(?<=: )meets its targets",
    "yellow": r"^!(?= )|(?:^|(?<=^- )|(?<=^  ))(?:Warning|Risk)\b"
    r"|^NOT CONFIRMED(?=:)|(?<=: )(?:NOT CONFIRMED|not confirmed)(?= \(state)",
    "cyan": r"^> \S+(?: \S+)*",  # the label of the recommended option
}

_COLOURED_TEXT = re.compile("|".join(f"(?P<{name}>{pattern})" for name, pattern in _COLOURS.items()), re.MULTILINE)


def coloured(text: str) -> str:
    """Colour an answer, unless the environment declines. `click.echo` removes the colour outside a terminal."""
    if os.environ.get("NO_COLOR") or os.environ.get("TERM") == "dumb":
        return text
    return _COLOURED_TEXT.sub(lambda match: click.style(match[0], fg=match.lastgroup, bold=True), text)
