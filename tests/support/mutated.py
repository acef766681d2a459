"""The example plans and sample files, each with a few random changes.

Reading one gives a result or a refusal of one line; `Mutant.complaint` has the rest.
``python tests/support/mutated.py COUNT [SEED]`` tries any number of them, about 50 per second; `test_errors.py` tries a
fixed sample.
"""

import gzip
import random
import re
import shutil
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from paths import ROOT
from spoiled import bounded, captured, of_error

from scalemodel import measured, read_plan
from scalemodel.plan.file.starters.code_template import plan_from_code
from scalemodel.plan.fitting.history import history_plan
from scalemodel.stores import read_nodes
from scalemodel.workload import Trace

NUMBERS = ["0", "-1", "1", "0.5", "7", "1e-320", "1e300", "1e999", "nan", "inf", "9" * 30, "9" * 5000, "1.2.3", "²"]
STRINGS = [
    '""',
    '" "',
    '"x"',
    '"a.b"',
    '"0 s"',
    '"-5%"',
    '"1e400 GB"',
    '"{}"',
    '"\\u0000"',
    '"\\ud800"',
    '"9999-12-31"',
]
OTHERS = ["", "x", "true", "null", "2026-02-28", "07:32:00", "[]", "[[]]", "[1]", '["x"]', "[{}]", "{}", '{"x": 1}']
TABLES = ["{ x = 1 }", "{ p5 = 0, p95 = 1 }", '{ file = "." }']
VALUES = NUMBERS + STRINGS + OTHERS + TABLES

_PARTS = [
    re.compile(r"(?<== )[^\n#]+"),  # the value of a key in TOML
    re.compile(r'"[^"\n]*"(?!\s*:)|\d[\d._]*'),
    re.compile(r"\d[\d._]*"),
    re.compile(r"\[[^\[\]]*\]|\{[^{}]*\}"),
    re.compile(r"[\w.]+"),
]


def mutate(text, generator):
    """Return a text with one part replaced, one line moved or removed, or its end cut off."""
    choice = generator.random()
    if choice < 0.8 and (parts := list(generator.choice(_PARTS).finditer(text))):
        part = generator.choice(parts)
        value = generator.choice(VALUES) if choice < 0.65 else generator.choice(parts)[0]
        if choice < 0.15:  # the same mistake wherever that value occurs
            return re.sub(rf"(?<![\w.]){re.escape(part[0])}(?![\w.])", lambda _: value, text, count=100)
        return text[: part.start()] + value + text[part.end() :]
    if choice < 0.97 and (lines := text.splitlines(keepends=True)):
        line = lines.pop(generator.randrange(len(lines)))
        for _ in range(generator.randrange(3)):
            lines.insert(generator.randint(0, len(lines)), line)
        return "".join(lines)
    return text[: generator.randint(0, len(text))]


class Mutant(NamedTuple):
    """A changed file, and the function that reads it."""

    read: Callable[[Path], object]
    path: Path
    text: str

    def complaint(self):
        """Read the file; return what is wrong with how that ended, or None."""
        self.path.write_text(self.text, encoding="utf-8")
        with bounded(), captured([]):
            try:
                self.read(self.path)
            except FileNotFoundError, IsADirectoryError:
                return None
            except Exception as error:
                return of_error(error)
        return None


def samples(folder):
    """Copy the plans and sample files to a folder, and return each with its reader."""
    for name in ("data", "notebooks", "tests/golden/measured", "tests/data/corpus"):
        shutil.copytree(ROOT / name, folder / Path(name).name, ignore=shutil.ignore_patterns("*.ipynb", "*.parquet"))
    shutil.unpack_archive(ROOT / "tests/stored/d38f9f88/files.zip", folder / "d38f9f88")
    patterns_by_reader = {
        read_plan: ["**/*.toml"],
        measured.read: ["measured/*"],
        read_nodes: ["d38f9f88/by_node.csv"],
        Trace.read: ["measured/nginx.log", "measured/redis_monitor.txt"],
        lambda path: history_plan([path], {}): ["d38f9f88/*.csv.gz"],
        lambda path: plan_from_code(folder / "plan.toml", path, "", None): ["*/terraform_*.json", "*/manifests.yaml"],
    }
    return [
        (read, path)
        for read, patterns in patterns_by_reader.items()
        for pattern in patterns
        for path in sorted(folder.glob(pattern))
    ]


def mutant(sample_files, seed):
    """Return the mutant of a seed. It lies next to its sample, so that it finds the files that it names."""
    generator = random.Random(seed)
    read, path = generator.choice(sample_files)
    content = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
    text = content.decode(errors="replace")
    if path.suffix == ".toml":
        text = re.sub(r"(?m)(^|  )#.*", "", text)
    for _ in range(generator.choice([1, 1, 2, 3])):
        text = mutate(text, generator)
    return Mutant(read, path.with_name("mutant" + Path(path.name.removesuffix(".gz")).suffix), text)


if __name__ == "__main__":
    count, first = map(int, [*sys.argv[1:], 0][:2])
    with tempfile.TemporaryDirectory() as name:
        sample_files = samples(Path(name))
        for seed in range(first, first + count):
            if complaint := mutant(sample_files, seed).complaint():
                print(f"seed {seed}: {complaint}", flush=True)
