"""Write the commands, the questions and the groups of keys into reference/commands.md. Only the site has options."""

import re

import click
from generated import DOCS, with_parts

from scalemodel.cli import main
from scalemodel.plan.file.inputs.key_kinds import KEYS_BY_KIND
from scalemodel.plan.question_options import describe_options
from scalemodel.plan.questions import QUESTIONS

PAGE = DOCS / "reference" / "commands.md"

HELP_ROW = re.compile(r"^ +([a-z-]+)  +(.+)", re.MULTILINE)
"""A name and its explanation in the help of `ask`."""

GROUP_NAMES = {"world": "load and measurements", "design": "design", "targets": "targets"}
KIND_NAMES = {"setting": "setting", "fact": "fact", "premise": "assumption"}
"""The manual's words for the roles and the kinds of keys."""


def written() -> str:
    """Return the page with its generated parts up to date."""
    parts = {"commands": _command_table, "questions": _question_table, "kinds": _group_table}
    return with_parts(PAGE, lambda name: parts[name]())


def help_sections() -> str:
    """Return the sections that the site appends to the page."""
    commands = "\n".join(f"### scalemodel {name}\n\n```text\n{_help(name)}\n```\n" for name in _command_names())
    return f"\n## Options of questions\n\n{_options_table()}\n## Options of commands\n\n{commands}"


def _command_names() -> list[str]:
    return [name for name in main.list_commands(click.Context(main)) if not main.commands[name].hidden]


def _command_table() -> str:
    text = PAGE.read_text(encoding="utf-8")
    rows = []
    for name in _command_names():
        label = f"[`{name}`](#{name})" if f"\n### {name}\n" in text else f"`{name}`"
        rows.append(f"| {label} | {main.commands[name].get_short_help_str(limit=120)} |\n")
    return "| command | purpose |\n|---|---|\n" + "".join(rows)


def _group_table() -> str:
    rows = [
        f"| {group} | {KIND_NAMES[entry.kind]} | {', '.join(f'`{key}`' for key in keys)} |\n"
        for role, group in GROUP_NAMES.items()
        for entry, keys in KEYS_BY_KIND.items()
        if entry.role == role
    ]
    return "| group | kind | keys |\n|---|---|---|\n" + "".join(rows)


def _question_table() -> str:
    questions, _, other_names = (main.commands["ask"].help or "").partition("Other names:")
    purposes = dict(HELP_ROW.findall(questions))
    rows = []
    for name, question in QUESTIONS.items():
        link = f"[`{name}`](../../notebooks/{question.notebook}.ipynb)"
        aliases = ", ".join(f"`{alias}`" for alias, meant in HELP_ROW.findall(other_names) if meant == name)
        rows.append(f"| {link} | {purposes[name][0].upper()}{purposes[name][1:]} | {aliases} |\n")
    return "| question | answers | other names |\n|---|---|---|\n" + "".join(rows)


def _options_table() -> str:
    rows = [
        f"| `{name}` | `{option.name}` | {option.default} | {option.meaning} |\n"
        for name, question in QUESTIONS.items()
        for option in describe_options(question)
    ]
    return "| question | option | default | meaning |\n|---|---|---|---|\n" + "".join(rows)


def _help(name: str) -> str:
    parent = click.Context(main, info_name="scalemodel", terminal_width=80, **main.context_settings)
    command = main.commands[name]
    return command.get_help(click.Context(command, parent, info_name=name))


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
