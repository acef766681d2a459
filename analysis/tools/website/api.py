"""Complete the pages in docs/api/ with the docstrings.

A page has an example, and a section for each task that ends with a table of names. In the repository, each name
has its signature and its summary, and links to its entry on the page of a model, or else to its source. On the site, it
links to the task's page of docstrings. Every public name is listed.
"""

import inspect
import re
from collections.abc import Iterable
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path
from typing import Any

import scalemodel
from scalemodel._sweeps.pickled import OfOneRelease
from scalemodel.display import Shown
from scalemodel.plan import Evaluation, Plan, SystemPlan
from scalemodel.plan.questions import QUESTIONS

from .pages import DOCS, toctree, write

LIBRARY = Path(scalemodel.__file__).parent

TASK = re.compile(r"^## (.+)\n(?:(?!## ).*\n)*?\| name \| purpose \|\n\|---\|---\|\n((?:.+\n)+)", re.MULTILINE)
FURTHER_READING = re.compile(r"^See the (?:.+\n)+", re.MULTILINE)
"""The paragraph of a page that links to its guide."""

NAME = re.compile(r"^\| \[?`([\w.]+)`.*? \|(?: (.*) \|)?$", re.MULTILINE)
"""A row of a task's table, with its name and its purpose. A constant has no docstring, so its purpose is typed."""

ENTRY_HEADING = re.compile(r"^### `([\w.]+)`$", re.MULTILINE)

MAX_DEFAULT_LENGTH = 40


@dataclass
class Task:
    """A group of public names, each with its subject, such as ``placement.balance``."""

    title: str
    names: list[str]

    @property
    def file_name(self) -> str:
        """The name of the page with the docstrings."""
        return re.sub(r"\W+", "_", self.title.lower()).strip("_")


def write_api(sources: Path) -> None:
    """Complete the API pages in the sources of the site."""
    texts = {page: page.read_text(encoding="utf-8") for page in sorted((sources / "api").glob("*.md"))}
    tasks = read_tasks(texts)
    name_by_id = {id(_original(name)): name for page in tasks for task in tasks[page] for name in task.names}
    for page, text in texts.items():
        guide = _guide_paragraph(text)
        for task in tasks[page]:
            write(page.with_suffix("") / f"{task.file_name}.rst", _docstring_page(task, guide, name_by_id))
        entries = [f"{page.stem}/{task.file_name}" for task in tasks[page]]
        if page.stem == "plan":
            write(page.with_suffix("") / "results.rst", _results_page(guide, name_by_id))
            entries.insert(1, "plan/results")
        write(page, _with_docstring_links(text, page) + toctree(entries))


def read_tasks(texts: dict[Path, str]) -> dict[Path, list[Task]]:
    """Return the tasks of each page, with every public name of the library in exactly one of them."""
    tasks = {
        page: [
            Task(title, [_full_name(name, page) for name, _ in NAME.findall(lines)])
            for title, lines in TASK.findall(text)
        ]
        for page, text in texts.items()
    }
    listed = [name for page_tasks in tasks.values() for task in page_tasks for name in task.names]
    documented = {id(_original(name)) for name in listed}
    subjects = sorted({name.partition(".")[0] for name in listed})
    names = [f"{subject}.{name}" for subject in subjects for name in getattr(_subject(subject), "__all__", ())]
    # A subject can export a name of another one, which is then listed only once.
    for name in names:
        if id(_original(name)) not in documented:
            raise LookupError(f"the public name {name} is in no task; list it on its page in docs/api/")
    return tasks


def _full_name(name: str, page: Path) -> str:
    return name if "." in name else f"{page.stem}.{name}"


def _subject(name: str) -> Any:
    return import_module(f"scalemodel.{name}")


def _original(name: str) -> Any:
    subject, _, member = name.partition(".")
    return inspect.unwrap(getattr(_subject(subject), member))


def _file_of(name: str) -> str:
    """Return the module that defines a name. A constant does not know it, and is its own file."""
    member = _original(name)
    module = member.__globals__["__name__"] if inspect.isfunction(member) else getattr(member, "__module__", "")
    return module if module.startswith("scalemodel") else name


def with_name_tables(text: str, page: Path) -> str:
    """Return an API page in which each class and function has its link, its signature and its summary."""
    entries = _entry_links()

    def row(name: str, purpose: str) -> str:
        full_name = _full_name(name, page)
        member = _original(full_name)
        if not _is_code(member):
            if not purpose:
                raise LookupError(f"give the purpose of the constant {full_name} in the second column")
            return f"| `{name}` | {purpose} |\n"
        source = Path(inspect.getfile(import_module(_file_of(full_name)))).relative_to(LIBRARY.parent)
        arguments = signature(member)
        link = entries.get(full_name, f"../../analysis/{source.as_posix()}")
        call = f"[`{name}`]({link}){arguments and f'`{arguments}`'}"
        return f"| {cell(call)} | {cell(summary(member))} |\n"

    def section(match: re.Match[str]) -> str:
        return _before_rows(match) + "".join(row(name, purpose) for name, purpose in NAME.findall(match[2]))

    return TASK.sub(section, text)


def _entry_links() -> dict[str, str]:
    """Return the link from an API page to the entry of each main function."""
    return {
        name: f"../{page.name}#{name.replace('.', '').lower()}"
        for page in sorted(DOCS.glob("*.md"))
        for name in ENTRY_HEADING.findall(page.read_text(encoding="utf-8"))
    }


def signature(member: Any) -> str:
    """Write the arguments of a call with their defaults. Empty for a class that users do not construct."""
    if inspect.isclass(member) and not _has_public_constructor(member):
        return ""
    parameters = [
        parameter.replace(annotation=parameter.empty, default=_shown_default(parameter.default))
        for name, parameter in inspect.signature(member).parameters.items()
        if name not in ("self", "cls") and not name.startswith("_")
    ]
    return str(inspect.Signature(parameters))


def _has_public_constructor(kind: Any) -> bool:
    if issubclass(kind, OfOneRelease | BaseException) or inspect.isabstract(kind):
        return False
    if getattr(kind, "_is_protocol", False) or not (inspect.isfunction(kind.__init__) or issubclass(kind, tuple)):
        return False
    parameters = inspect.signature(kind).parameters
    return not any(name.startswith("_") and each.default is each.empty for name, each in parameters.items())


class _Source(str):
    """A default as it would be typed."""

    __slots__ = ()

    def __repr__(self) -> str:
        return str(self)


def _shown_default(default: Any) -> Any:
    """Round a float, and leave out a default whose repr is long or cannot be typed."""
    if default is inspect.Parameter.empty:
        return default
    text = repr(float(f"{default:.10g}") if isinstance(default, float) else default)
    if '"' not in text:
        text = text.replace("'", '"')
    return _Source("…" if default is ... or "<" in text or len(text) > MAX_DEFAULT_LENGTH else text)


def summary(member: Any) -> str:
    """Return the first paragraph of a docstring, in one line of Markdown."""
    return first_paragraph(inspect.getdoc(member) or "")


def first_paragraph(text: str) -> str:
    """Return the first paragraph of a text in the markup of docstrings, in one line of Markdown."""
    return " ".join(text.partition("\n\n")[0].split()).replace("``", "`")


def cell(text: str) -> str:
    """Escape a text for a table in Markdown."""
    return text.replace("|", r"\|")


def _before_rows(task: re.Match[str]) -> str:
    return task[0].removesuffix(task[2])


def _with_docstring_links(text: str, page: Path) -> str:
    def section(match: re.Match[str]) -> str:
        rows = "".join(f"| {_link(_full_name(name, page))} | {purpose} |\n" for name, purpose in NAME.findall(match[2]))
        return f"{_before_rows(match)}{rows}"

    return TASK.sub(section, text)


def _link(name: str) -> str:
    return f"{{py:obj}}`~scalemodel.{name}`"


def _is_code(member: Any) -> bool:
    return inspect.isclass(member) or inspect.isfunction(member)


def _guide_paragraph(text: str) -> str:
    """Return a page's links to its guide, in the markup of its pages of docstrings, which lie one folder deeper."""
    paragraph = " ".join(FURTHER_READING.findall(text)[0].split())
    return re.sub(r"\[([^]]+)\]\(([^)#]+)\.(?:md|ipynb)([^)]*)\)", r"`\1 <../\2.html\3>`__", paragraph)


def _opening(title: str, guide: str, subjects: Iterable[str]) -> str:
    imports = " or ".join(f"``from scalemodel.{subject} import *``" for subject in dict.fromkeys(subjects))
    return f"{title}\n{'=' * len(title)}\n\n{guide} To paste an example, first run {imports}.\n"


def _docstring_page(task: Task, guide: str, name_by_id: dict[int, str]) -> str:
    blocks = [_opening(task.title, guide, (name.partition(".")[0] for name in task.names))]
    for name in task.names:
        subject, _, member_name = name.partition(".")
        member = _original(name)
        blocks.append(f".. currentmodule:: scalemodel.{subject}\n")
        if inspect.isclass(member):
            blocks.append(_class_directive(member_name, member, name_by_id))
        elif inspect.isfunction(member):
            blocks.append(f".. autofunction:: {member_name}\n")
        else:
            blocks.append(f".. py:data:: {member_name}\n\n   {_constant_text(member)}\n")
    return "\n".join(blocks)


def _class_directive(name: str, member: type, name_by_id: dict[int, str]) -> str:
    """Document a class with the members that it inherits, but link to a base class that has its own entry."""
    if issubclass(member, OfOneRelease):
        return _plan_directive(name, member)
    # Nearly every result is a `Shown`, and overrides all of its public members.
    documented_bases = [base for base in member.__mro__[1:] if id(base) in name_by_id and base is not Shown]
    foreign_bases = [base for base in member.__mro__ if not base.__module__.startswith("scalemodel")]
    skipped_names = ", ".join(base.__name__ for base in (*documented_bases, *foreign_bases))
    directive = f".. autoclass:: {name}\n   :members:\n   :inherited-members: {skipped_names}\n"
    if repeated_names := _stand_in_properties(member):
        directive += f"   :exclude-members: {', '.join(repeated_names)}\n"
    links = ", ".join(f":py:class:`~scalemodel.{name_by_id[id(base)]}`" for base in documented_bases)
    return f"{directive}\n   It also has the members of {links}.\n" if links else directive


def _stand_in_properties(member: type) -> list[str]:
    """Return the properties that stand for a field, or for a method of a base class. Those have their own entries."""
    methods = [name for base in member.__mro__[1:] for name, value in vars(base).items() if inspect.isfunction(value)]
    names = [*getattr(member, "__dataclass_fields__", ()), *methods]
    return [name for name in names if isinstance(getattr(member, name, None), property)]


def _plan_directive(name: str, member: type) -> str:
    """Document a plan or one of its results, whose constructor is not for users. Its docstring describes the fields."""
    fields = getattr(member, "__dataclass_fields__", ())
    names = ", ".join(attribute for attribute in dir(member) if attribute[0] != "_" and attribute not in fields)
    return f".. autoclass:: {name}()\n   :members: {names}\n   :member-order: alphabetical\n"


def _results_page(guide: str, name_by_id: dict[int, str]) -> str:
    """Document the classes that the methods of plans return, and that no subject exports."""
    cluster_names = ("compare", *(question.method for question in QUESTIONS.values()))
    methods = {f"plan.{name}()": getattr(Plan, name) for name in cluster_names}
    methods["plan.evaluate().explain()"] = Evaluation.explain
    system_names = ("evaluate", "tail_latency", "headroom", "recovery", "failures")
    methods |= {f"plan.{name}() of a system": getattr(SystemPlan, name) for name in system_names}
    blocks = [_opening("Results of a plan", guide, ["plan"])]
    for call, method in methods.items():
        result = method.__annotations__["return"]
        blocks.append(f"{call}\n{'-' * len(call)}\n\n.. currentmodule:: {result.__module__}\n")
        blocks.append(_class_directive(result.__name__, result, name_by_id))
    return "\n".join(blocks)


def _constant_text(value: Any) -> str:
    if isinstance(value, dict):
        return "A dictionary with the keys " + ", ".join(f"``{key}``" for key in value) + "."
    return f"``{value!r}``"
