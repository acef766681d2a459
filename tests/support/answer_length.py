"""The limits on the length of a default answer. Tests apply them to answers that they compute anyway."""

import re

from scalemodel.plan.evaluation.display.option_table import tradeoff_text

MAX_LINES = 40
MAX_COLUMNS = 80
MAX_WORDS = 150
MAX_WORDS_OF_DECISION = 50
MAX_WORDS_OF_HEDGE_ADVICE = 120
MAX_LINES_OF_PLAIN_VERDICT = 24
MAX_LINES_OF_COMPARISON_SUMMARY = 6

TABLE_LINE = re.compile(r"\S  +\S|^[✓✗!] |^ {6}")


def fits_one_screen(answer):
    lines = str(answer).splitlines()
    return len(lines) <= MAX_LINES and max(map(len, lines)) <= MAX_COLUMNS


def assert_short(answer, evaluation):
    """Check a verdict or the answer to a question. The evaluation is that of the same plan."""
    assert fits_one_screen(answer), answer
    if answer is not evaluation:
        assert len(answer.decision.split()) <= MAX_WORDS_OF_DECISION, answer.decision
    if answer is evaluation or answer.applies:
        assert len(prose(answer, evaluation).split()) <= MAX_WORDS, answer


def prose(answer, evaluation):
    """Return the default text of an answer without its tables and warnings."""
    table = "" if answer is evaluation else repr(answer._short_table)
    table_lines = set(table.partition("\n- ")[0].splitlines())  # the remarks below a table count as words
    lines = (line for line in str(answer).splitlines() if line not in table_lines and not TABLE_LINE.search(line))
    text = " ".join(word for line in lines for word in line.removeprefix("- ").split())
    warnings = [note.text for note in evaluation._table_notes if note.kind in ("file", "doubt", "risk")]
    warnings += [*evaluation.file_warnings, evaluation._uncovered_text, *evaluation._decision.words.risks]
    for omitted in (*warnings, *map(tradeoff_text, answer.options)):
        text = text.replace(" ".join(omitted.split()), "")
    return text
