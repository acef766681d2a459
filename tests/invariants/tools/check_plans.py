"""Check the invariants on the corpus or on random plans, and print each violation as it is found.

python tests/invariants/tools/check_plans.py --thorough                  # the corpus, with all questions and the report
python tests/invariants/tools/check_plans.py --random 200                # fresh random plans
python tests/invariants/tools/check_plans.py --random 1 --first 4711     # one of them again, by the seed in its name
python tests/invariants/tools/check_plans.py plan.toml --only 8 14       # some invariants on some files
"""

import argparse
import random
import sys
import tempfile
import time
import traceback
from collections import Counter
from pathlib import Path

from answer_invariants import ANSWER_INVARIANTS
from guess_invariants import GUESS_INVARIANTS
from order_invariants import ORDER_INVARIANTS
from plan_answers import PlanAnswers
from recommendation_invariants import RECOMMENDATION_INVARIANTS
from safety_invariants import SAFETY_INVARIANTS
from typical_plans import write_typical_plan
from unusual_plans import write_unusual_plan
from verdict_invariants import VERDICT_INVARIANTS

INVARIANTS = RECOMMENDATION_INVARIANTS | ANSWER_INVARIANTS | VERDICT_INVARIANTS | GUESS_INVARIANTS | SAFETY_INVARIANTS
INVARIANTS |= ORDER_INVARIANTS
CORPUS = sorted((Path(__file__).parents[2] / "data" / "corpus").glob("*.toml"))


def violations(path, numbers=INVARIANTS, *, is_thorough=False):
    """Yield the number and the text of each violation. An exception is one too."""
    answers = PlanAnswers(path, is_thorough=is_thorough)
    for number in numbers:
        try:
            for text in INVARIANTS[number](answers):
                yield number, text
        except Exception:
            yield number, traceback.format_exc(-3)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("paths", nargs="*", type=Path, default=CORPUS, help="plan files; by default the corpus")
    parser.add_argument("--random", type=int, metavar="N", help="check this many random plans instead")
    parser.add_argument("--first", type=int, default=random.randrange(10**9), help="the seed of the first one")
    parser.add_argument("--unusual", action="store_true", help="give the random plans unusual layouts")
    parser.add_argument("--folder", type=Path, help="where to write the random plans; by default a temporary folder")
    parser.add_argument("--only", type=int, nargs="+", choices=INVARIANTS, default=list(INVARIANTS), metavar="NUMBER")
    parser.add_argument("--thorough", action="store_true", help="ask all questions, and write the report")
    options = parser.parse_args()
    paths = options.paths
    if options.random:
        write_plan = write_unusual_plan if options.unusual else write_typical_plan
        folder = options.folder or Path(tempfile.mkdtemp())
        paths = (write_plan(seed, folder) for seed in range(options.first, options.first + options.random))
    plan_count = 0
    failures = Counter()
    for path in paths:
        start = time.process_time()
        numbers = set()
        for number, text in violations(path, options.only, is_thorough=options.thorough):
            print(f"{path}: invariant {number}: {text}", flush=True)
            numbers.add(number)
        print(f"{'FAILED' if numbers else 'ok'} {path.stem} ({time.process_time() - start:.1f} s)", flush=True)
        plan_count += 1
        failures.update(numbers)
    for number in options.only:
        print(f"{number:2} {INVARIANTS[number].__name__}: {plan_count - failures[number]} of {plan_count} plans")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
