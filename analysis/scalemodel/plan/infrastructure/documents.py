"""Parsing JSON and YAML within limits of size and depth, with errors that never quote the file."""

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..._io.encoding import decode_whole, decoder
from ...errors import InputError

MAX_JSON_BYTES = 64_000_000
MAX_JSON_VALUES = 5_000_000
MAX_YAML_BYTES = 16_000_000

MAX_YAML_VALUES = 1_000_000
"""An alias counts as all the values that it stands for."""

MAX_DEPTH = 100

HEAD_BYTES = 65_536
"""The start of a file, from which its format is detected."""

FORMAT_HINT = (
    "pass the output of `terraform show -json`, `helm template` or `kustomize build`, or give the values with --set"
)

TERRAFORM_SUFFIXES = (".tf", ".tfplan", ".tfvars")
INFRASTRUCTURE_SUFFIXES = (*TERRAFORM_SUFFIXES, ".yaml", ".yml")

_INFRASTRUCTURE_MARKER = re.compile(r"""["'](?:format_version|terraform_version|apiVersion)["']\s*:|\bapiVersion\s*:""")
_JSON_START = re.compile(r'\s*(?:\{\s*["}]|\[)')
_YAML_NULLS = ("", "~", "null", "Null", "NULL")


def head_of(path: Path) -> str:
    """Return the start of a file as text."""
    with path.open("rb") as file:
        return str(decoder().decode(file.read(HEAD_BYTES), final=True))


def is_infrastructure_file(path: Path) -> bool:
    """Return whether a file looks like Terraform's JSON or like manifests, and not like a store's node listing."""
    return path.is_file() and (
        path.suffix in INFRASTRUCTURE_SUFFIXES or bool(_INFRASTRUCTURE_MARKER.search(head_of(path)))
    )


def read_documents(path: Path) -> list[Any]:
    """Return the documents of a JSON or YAML file. The scalars of YAML are text or None.

    Raises
    ------
    InputError
        If the file is malformed or beyond a limit. The message continues a sentence that starts with the file's name.
    """
    head = head_of(path)
    if path.suffix in TERRAFORM_SUFFIXES or head.startswith("PK\x03\x04"):
        raise InputError(f"is Terraform's source code or binary plan: {FORMAT_HINT}")
    is_json = bool(_JSON_START.match(head))
    max_bytes = MAX_JSON_BYTES if is_json else MAX_YAML_BYTES
    if path.stat().st_size > max_bytes:
        raise InputError(_limit_exceeded_message(f"{max_bytes // 10**6} MB of {'JSON' if is_json else 'YAML'}"))
    text = decode_whole(path.read_bytes())
    return [_parse_json(text)] if is_json else _parse_yaml(text)


def _limit_exceeded_message(limit: str) -> str:
    return f"exceeds the limit of {limit}: write only the resources that you need to it, or use --set"


def _nesting_error() -> InputError:
    return InputError(_limit_exceeded_message(f"{MAX_DEPTH} levels of nesting"))


def _parse_json(text: str) -> Any:
    if sum(map(text.count, ",[{")) > MAX_JSON_VALUES:  # each value follows one of these characters
        raise InputError(_limit_exceeded_message(f"{MAX_JSON_VALUES:,} JSON values"))
    try:
        document = json.loads(text)
    except RecursionError:
        raise _nesting_error() from None
    except ValueError as error:
        line = f" in line {error.lineno}" if isinstance(error, json.JSONDecodeError) else ""
        raise InputError(f"is not valid JSON{line}: {FORMAT_HINT}") from None
    level = [document]
    for _ in range(MAX_DEPTH):
        level = [
            child
            for parent in level
            for child in (parent.values() if type(parent) is dict else parent)
            if type(child) in (dict, list)
        ]
    if level:
        raise _nesting_error()
    return document


def _parse_yaml(text: str) -> list[Any]:
    try:
        import yaml
    except ImportError:
        raise InputError("needs PyYAML to be read: run `pip install pyyaml`") from None
    try:
        return _build_documents(yaml.parse(text, Loader=getattr(yaml, "CBaseLoader", yaml.BaseLoader)))
    except (yaml.YAMLError, KeyError, TypeError) as error:  # also an undefined alias, or a mapping as a key
        if "nesting depth" in str(getattr(error, "problem", "")):  # libyaml reads ahead, and has its own limit
            raise _nesting_error() from None
        if "{{" in text:
            raise InputError("is a template: render it with `helm template`, and pass the output") from None
        mark = getattr(error, "problem_mark", None)
        line = f" in line {mark.line + 1}" if mark else ""
        raise InputError(f"is not valid YAML{line}: {FORMAT_HINT}") from None


@dataclass
class _OpenCollection:
    """A YAML mapping or sequence that has not ended yet, and the number of values before it."""

    items: list[Any]
    anchor: str | None
    values_before: int


def _build_documents(events: Iterable[Any]) -> list[Any]:
    """Build documents from the events of a YAML parser. Unlike PyYAML's loaders, this stops at the limits."""
    stack = [_OpenCollection([], None, 0)]
    anchors: dict[str, tuple[Any, int]] = {}
    value_count = 0
    value: Any
    for event in events:
        event_type = type(event).__name__
        if event_type in ("MappingStartEvent", "SequenceStartEvent"):
            if len(stack) > MAX_DEPTH:
                raise _nesting_error()
            stack.append(_OpenCollection([], event.anchor, value_count))
            continue
        if event_type == "ScalarEvent":
            value = None if not event.style and event.value in _YAML_NULLS else event.value
            value_count += 1
            if event.anchor:
                anchors[event.anchor] = (value, 1)
        elif event_type == "AliasEvent":
            value, size = anchors[event.anchor]
            value_count += size
        elif event_type in ("MappingEndEvent", "SequenceEndEvent"):
            collection = stack.pop()
            value = _mapping(collection.items) if event_type == "MappingEndEvent" else collection.items
            value_count += 1
            if collection.anchor:
                anchors[collection.anchor] = (value, value_count - collection.values_before)
        else:
            continue
        if value_count > MAX_YAML_VALUES:
            raise InputError(_limit_exceeded_message(f"{MAX_YAML_VALUES:,} YAML values, with aliases expanded"))
        stack[-1].items.append(value)
    return stack[0].items


def _mapping(items: list[Any]) -> dict[Any, Any]:
    """Pair keys with values, and apply the merge key `<<`."""
    explicit_items = dict(zip(items[::2], items[1::2], strict=True))
    merge_sources = explicit_items.pop("<<", [])
    mapping: dict[Any, Any] = {}
    for defaults in merge_sources[::-1] if isinstance(merge_sources, list) else [merge_sources]:
        if not isinstance(defaults, dict):
            raise TypeError("only mappings can be merged")
        mapping.update(defaults)
    return mapping | explicit_items
