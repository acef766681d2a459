"""What infrastructure code says about a plan's keys, and checked access to the attributes of a resource."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, Literal

from ..._io.toml import printable
from ...errors import InputError
from ..wording.text import listed

MAX_NAMES_LISTED = 8

MAX_NAME_LENGTH = 200

FIGURE_KEYS = {
    "cpu": ("vcpu",),
    "memory": ("memory",),
    "iops": ("iops",),
    "size": ("disk", "nodes", "regions"),
    **dict.fromkeys(("storage", "volume_size", "allocated_storage"), ("disk",)),
    **dict.fromkeys(("throughput", "storage_throughput", "volume_throughput"), ("disk_bandwidth",)),
    **dict.fromkeys(("instance_class", "db_cluster_instance_class", "instance_type", "node_type"), ("machine",)),
    **dict.fromkeys(("count", "replicas", "instances"), ("nodes", "coordinator", "replicas")),
    **dict.fromkeys(("num_cache_clusters", "replicas_per_node_group", "num_replicas_per_shard"), ("nodes", "replicas")),
    **dict.fromkeys(("dedicated_master_type", "dedicated_master_count", "warm_type", "warm_count", "max_capacity"), ()),
}
"""The attributes that state hardware, each with the keys of a plan that it can set."""

_WORD = re.compile(r"[A-Za-z0-9][\w.-]{0,62}", re.ASCII)


class UnreadableAttributeError(InputError):
    """An attribute has no usable value. The message names the attribute, and never contains its value."""


@dataclass(frozen=True)
class Setting:
    """The value that infrastructure code gives to one key of a plan.

    Attributes
    ----------
    value : object
        In base units. None if the code leaves it open, or has a problem.
    attribute : str
        Where the code has the value.
    certainty : {"stated", "default", "minimum"}
        A plan may replace a vendor's default, and exceed a minimum, without contradicting the code.
    accepted : tuple
        The only values that do not contradict the code, from the smallest up, if it allows several.
    edit : str
        How to write another value in the code, with ``{}`` for that value. Empty if no single attribute has it.
    extra_edit : str
        What else any other value needs in the code.
    unit, offset : float, int
        The key's value is ``offset + unit * attribute``.
    per_shard : bool
        Whether the attribute counts shards, so that the unit is the number of replicas. Its edit may also set
        the `{replicas}` of a shard.
    text : str
        The value with its unit, if it has one.
    problem : str
        Why the value is unknown.
    """

    value: Any
    attribute: str
    certainty: Literal["stated", "default", "minimum"] = "stated"
    accepted: tuple[Any, ...] = ()
    edit: str = ""
    extra_edit: str = ""
    unit: float = 1
    offset: int = 0
    per_shard: bool = False
    text: str = ""
    problem: str = ""


@dataclass(frozen=True)
class CodeResource:
    """A resource of Terraform or Kubernetes: its settings by plan key, and notes on what they leave out.

    `figures` has all hardware that the resource and its members state, whether it is read or not.
    """

    name: str
    settings: Mapping[str, Setting]
    figures: Mapping[str, Mapping[str, str]] = field(repr=False)
    notes: tuple[str, ...] = ()


@dataclass(frozen=True, eq=False)
class Attributes:
    """The attributes of a resource, or of a block in it. `prefix` is the path of the block."""

    name: str
    values: Any = field(repr=False)
    prefix: str = ""

    @cached_property
    def figures(self) -> dict[str, str]:
        """The values of the attributes that state hardware, by their paths."""
        return dict(_figures(self.values, ""))

    def raw(self, path: str) -> Any:
        """Return the value at a dotted path, or None. The value may be a secret, so it must not be shown."""
        return lookup(self.values, path)

    def unreadable(self, path: str, reason: str) -> UnreadableAttributeError:
        """Return the error for an attribute."""
        return UnreadableAttributeError(f"`{self.prefix}{path}` of {self.name} {reason}")

    def optional_count(self, path: str) -> int | None:
        """Return a whole number, which may be written as text, or None if it is not set."""
        value = self.raw(path)
        if value is None:
            return None
        if isinstance(value, dict | list) or not re.fullmatch(r"-1|[0-9]{1,15}", str(value).removesuffix(".0")):
            raise self.unreadable(path, "is not a whole number")
        return int(float(value))

    def count(self, path: str, default: int | None = None) -> int:
        """Return a whole number. Without a default, it is required."""
        number = self.optional_count(path)
        number = default if number is None else number
        if number is None or number < 0:
            raise self.unreadable(path, "is not set")
        return number

    def word(self, path: str, default: str | None = None) -> str:
        """Return a name, such as a machine type. Without a default, it is required."""
        value = self.raw(path) or default
        if value is None:
            raise self.unreadable(path, "is not set")
        if value != default and not (isinstance(value, str) and _WORD.fullmatch(value)):
            raise self.unreadable(path, "is not a valid name")
        return value

    def flag(self, path: str) -> bool:
        """Return whether a boolean is set and true."""
        value = self.raw(path)
        return value is True or (isinstance(value, str) and value.lower() in ("true", "yes", "on"))

    def items(self, path: str) -> list[Any]:
        """Return the items of a list; none if it is not set."""
        value = self.raw(path)
        if value is not None and not isinstance(value, list):
            raise self.unreadable(path, "is not a list")
        return value or []

    def blocks(self, path: str) -> list[Attributes]:
        """Return the blocks of a list."""
        return [
            Attributes(self.name, block, f"{self.prefix}{path}[{index}].")
            for index, block in enumerate(self.items(path))
        ]

    def count_setting(self, path: str, default: int | None = None, offset: int = 0) -> Setting:
        """Return the setting of a key that is a whole number in the code, plus an offset."""
        attribute = self.prefix + path
        return Setting(
            value=self.count(path, default) + offset,
            attribute=attribute,
            certainty="default" if self.raw(path) is None else "stated",
            edit=f"`{attribute} = {{}}`",
            offset=offset,
        )


def _figures(value: Any, path: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for name, item in value.items():
            yield from _figures(item, f"{path}.{name}")
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _figures(item, f"{path}[{index}]")
    elif value and path.rpartition(".")[2] in FIGURE_KEYS and _WORD.fullmatch(str(value)):
        yield safe_name(path[1:]), str(value)


type SettingReaders[R: Attributes] = Mapping[str, Callable[[R], Setting | None]]
"""For each key of a plan, the function that reads it from a resource. None means that the code leaves the key open."""


def settings_of[R: Attributes](resource: R, readers: SettingReaders[R]) -> dict[str, Setting]:
    """Read all keys. A key that cannot be read gets a problem, which matters only if the plan does not set the key."""
    settings = {}
    for key, read in readers.items():
        try:
            setting = read(resource)
        except UnreadableAttributeError as error:
            setting = Setting(None, "", problem=str(error))
        if setting is not None:
            settings[key] = setting
    return settings


def system_setting(system: str) -> Callable[[Attributes], Setting]:
    """Return the reader of `system` for a type of resource."""
    return lambda _: Setting(system, "the type of the resource")


def common_setting(settings: Mapping[str, Setting | None], noun: str) -> Setting | None:
    """Return the setting that all pools of a cluster share, given the setting of each by the pool's name.

    `noun` names the setting in a message.
    """
    first, *others = settings.values()
    if any((other and other.value) != (first and first.value) for other in others):
        values = [f"{name} ({_shown(setting)})" for name, setting in settings.items()]
        raise UnreadableAttributeError(f"the {noun} differs between {names_text(values)}")
    if first is not None and first.edit and others:
        return replace(first, edit=f"{first.edit} for each group of nodes")
    return first


def member_setting(
    settings: Sequence[Setting], member: str, size: Callable[[Any], Any] = float, *, has_primary: bool = True
) -> Setting:
    """Return the hardware of the first member if that is the primary, and otherwise of the smallest member.

    A plan may state that of any member, unless it is above the primary's.
    """
    values = sorted(dict.fromkeys(setting.value for setting in settings), key=size)
    setting = settings[0] if has_primary else min(settings, key=lambda setting: size(setting.value))
    if len(values) > 1:
        setting = replace(setting, accepted=tuple(values[: values.index(setting.value) + 1] if has_primary else values))
    return replace(setting, edit=f"{setting.edit} for each {member}") if len(settings) > 1 else setting


def _shown(setting: Setting | None) -> str:
    return "not set" if setting is None else setting.text or str(setting.value)


def lookup(value: Any, path: str) -> Any:
    """Return the value at a dotted path, or None. Dots and nesting can mix, and Terraform's blocks are lists of one.

    Examples
    --------
    >>> lookup({"config": [{"retention.ms": 5}]}, "config.retention.ms"), lookup({"config": 5}, "config.size")
    (5, None)
    """
    if isinstance(value, list) and value:
        value = value[0]
    if not isinstance(value, dict):
        return None
    if path in value:
        return value[path]
    words = path.split(".")
    for count in range(1, len(words)):
        if (result := lookup(value.get(".".join(words[:count])), ".".join(words[count:]))) is not None:
            return result
    return None


def mappings_in(value: Any) -> list[dict[str, Any]]:
    """Return the mappings in a list; none for any other value."""
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def safe_name(name: Any) -> str:
    """Return the name of a resource for messages; empty if it is not text."""
    return printable(name[:MAX_NAME_LENGTH]) if isinstance(name, str) else ""


def names_text(names: Iterable[str], conjunction: str = "and") -> str:
    """List some names, and count the others."""
    all_names: Sequence[str] = list(names)
    omitted = len(all_names) - MAX_NAMES_LISTED
    return listed([*all_names[:MAX_NAMES_LISTED], *([f"{omitted:,} more"] if omitted > 0 else [])], conjunction)
