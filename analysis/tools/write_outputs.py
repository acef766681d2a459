"""Run the examples of the README and the manual, and write their outputs and their tables of names into the pages.

A page runs from top to bottom in one folder, which has the sample files that the page links to. A `toml` block whose
first line is a file name is saved, and a `diff` block edits that file. A `console` block that ends with dots keeps as
many paragraphs of the output as it has. A `text` block directly after a `python` block shows what that prints,
and an image in `pictures/` what it draws. Arguments name the pages to write; by default, all are written.
"""

import io
import re
import shlex
import shutil
import sys
from contextlib import chdir, redirect_stdout
from functools import reduce
from pathlib import Path
from tempfile import TemporaryDirectory

from click.testing import CliRunner
from function_entries import with_function_entries
from generated import DOCS
from matplotlib import pyplot
from member_tables import with_member_tables
from website.api import with_name_tables

from scalemodel.cli import main

README = DOCS.parent / "README.md"
TUTORIAL = DOCS / "tutorial.md"
MODEL_PAGES = [DOCS / f"{name}.md" for name in ("hashing", "quorums", "caches", "availability")]
GUIDES = sorted(DOCS.glob("guides/*.md"))
API_PAGES = sorted(DOCS.glob("api/*.md"))

FENCE = re.compile(r"^```(\w+)\n(.*?)^```", re.MULTILINE | re.DOTALL)
FENCE_OR_PICTURE = re.compile(FENCE.pattern + r"|^!\[[^]]*\]\((pictures/\w+\.png)\)", FENCE.flags)
DOTS = "...\n"
PLAN_NAME = re.compile(r"# (\S+\.toml)\n")
SAMPLE_LINK = re.compile(r"\]\(([^):]+\.csv\.gz)\)")


class Reader:
    """Someone who follows a page in the working directory."""

    def __init__(self) -> None:
        self.plan = Path()
        self.printed: str | None = None
        self.variables: dict[str, object] = {}

    def read(self, block: re.Match[str]) -> str:
        """Follow a fenced block or save a picture, and return its current Markdown."""
        kind, text, picture = block.groups()
        if picture is None:
            return f"```{kind}\n{self.follow(kind, text)}```"
        if not pyplot.get_fignums():
            raise LookupError(f"the example before {picture} draws no figure")
        Path(picture).parent.mkdir(exist_ok=True)
        pyplot.savefig(picture, dpi=100, bbox_inches="tight", metadata={"Software": None})
        return block[0]

    def follow(self, kind: str, text: str) -> str:
        """Do what a block says, and return its text with the current output."""
        printed = self.printed
        self.printed = None
        if kind == "console":
            return "".join(map(_with_output, re.split(r"^\$ ", text, flags=re.MULTILINE)[1:]))
        if kind == "text" and printed is not None:
            return printed
        if kind == "toml" and (name := PLAN_NAME.match(text)):
            self.plan = Path(name[1])
            self.plan.write_text(text, encoding="utf-8")
        elif kind == "diff":
            edited = reduce(_edited, text.split("@@\n"), self.plan.read_text(encoding="utf-8"))
            self.plan.write_text(edited, encoding="utf-8")
        elif kind == "python":
            pyplot.close("all")
            with redirect_stdout(io.StringIO()) as output:
                exec(text, self.variables)
            self.printed = output.getvalue()
        return text


def written(page: Path, folder: Path) -> str:
    """Return the text of a page with its outputs up to date. Its files are left in the folder."""
    reader = Reader()
    text = page.read_text(encoding="utf-8")
    for sample in SAMPLE_LINK.findall(text):
        shutil.copy(page.parent / sample, folder)
    if page in API_PAGES:
        text = with_member_tables(with_name_tables(text, page))
    if page in MODEL_PAGES:
        text = with_function_entries(text)
    with chdir(folder):
        return FENCE_OR_PICTURE.sub(reader.read, text)


def _with_output(example: str) -> str:
    command, _, shown = example.partition("\n")
    run = CliRunner().invoke(main, shlex.split(command)[1:], catch_exceptions=False)
    if run.exit_code != 0 and not re.search("FAIL|NOT CONFIRMED", run.stdout):
        raise RuntimeError(f"{command} exits with {run.exit_code}: {run.output}")
    output = run.stdout
    if shown.endswith(DOTS):
        output = "\n\n".join(output.split("\n\n")[: len(shown.split("\n\n"))]) + "\n" + DOTS
    return f"$ {command}\n{output}"


def _edited(text: str, diff: str) -> str:
    old, new = ("\n".join(line[1:] for line in diff.splitlines() if line[0] in signs) for signs in ("- ", "+ "))
    if text.count(old) != 1:
        raise LookupError(f"this diff does not match exactly one place of the plan:\n{diff}")
    return text.replace(old, new)


if __name__ == "__main__":
    pyplot.switch_backend("agg")
    for path in [Path(name).resolve() for name in sys.argv[1:]] or (
        README,
        TUTORIAL,
        *MODEL_PAGES,
        *GUIDES,
        *API_PAGES,
    ):
        with TemporaryDirectory() as name:
            path.write_text(written(path, Path(name)), encoding="utf-8")
            if (pictures := Path(name, "pictures")).exists():
                shutil.copytree(pictures, path.with_name("pictures"), dirs_exist_ok=True)
