"""Count the words of default answers, outside their tables and warnings.

`python tests/support/short_answers.py` prints the median and the longest answers of all example plans. Give it paths
to count other plans.
"""

import re
import statistics
import sys
from pathlib import Path

from scalemodel.plan import Plan, read_plan
from scalemodel.plan.evaluation.display.option_table import tradeoff_text
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.questions.subject_search import shared_evaluation
from scalemodel.plan.questions.system_questions import ANSWERS

MAX_WORDS = 150

ROOT = Path(__file__).parents[2]
EXAMPLE_PLANS = sorted([*ROOT.glob("notebooks/*.toml"), *ROOT.glob("data/*/*.toml")])

TABLE_LINE = re.compile(r"\S  +\S|^[✓✗!] |^ {6}")


def prose(answer, evaluation):
    """Return the default text of an answer without its tables and warnings."""
    table = "" if answer is evaluation else repr(answer._short_table)
    table_lines = set(table.partition("\n- ")[0].splitlines())  # the remarks below a table count as words
    lines = (line for line in str(answer).splitlines() if line not in table_lines and not TABLE_LINE.search(line))
    text = " ".join(word for line in lines for word in line.removeprefix("- ").split())
    warnings = [note.text for note in evaluation._notes if note.kind in ("file", "warning")]
    warnings += [*evaluation.file_warnings, evaluation.warning, *evaluation.words.risks]
    for omitted in (*warnings, *map(tradeoff_text, answer.options)):
        text = text.replace(" ".join(omitted.split()), "")
    return text


def word_counts(plan):
    """Return the words of the verdict, and of the answer to each question that applies."""
    evaluation = shared_evaluation(plan)
    answers = {name: plan.ask(name) for name in (QUESTIONS if isinstance(plan, Plan) else ANSWERS)}
    answers = {"evaluate": evaluation} | {name: answer for name, answer in answers.items() if answer.applies}
    return {name: len(prose(answer, evaluation).split()) for name, answer in answers.items()}


if __name__ == "__main__":
    paths = list(map(Path, sys.argv[1:])) or EXAMPLE_PLANS
    counts = {f"{path.stem} {name}": count for path in paths for name, count in word_counts(read_plan(path)).items()}
    for label in sorted(counts, key=counts.get, reverse=True)[:10]:
        print(f"{counts[label]:4} {label}")
    too_long = sum(count > MAX_WORDS for count in counts.values())
    print(f"{len(counts)} answers: median {statistics.median(counts.values()):g} words, {too_long} above {MAX_WORDS}")
