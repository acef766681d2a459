"""The elements of Ceph's CRUSH maps, and reading and writing them in the text format of ``crushtool``."""

import re
from collections.abc import Iterator, Sequence
from decimal import Decimal
from itertools import takewhile
from typing import NamedTuple, Never

import numpy as np

from ..._base.check import nearest
from ...errors import InputError, InputTypeError

UNIT_WEIGHT = 0x10000
"""A weight of 1. Weights are stored as integer multiples of 1/65536."""


class Tunables(NamedTuple):
    """Retry settings for rules. The defaults are those of the "jewel" profile and later.

    The legacy tunables ``choose_local_tries`` and ``choose_local_fallback_tries`` must be 0, as they have been since
    "bobtail".
    """

    choose_total_tries: int = 50
    chooseleaf_descend_once: int = 1
    chooseleaf_vary_r: int = 1
    chooseleaf_stable: int = 1


class Device(NamedTuple):
    """A disk: a leaf of the hierarchy."""

    id: int
    name: str
    device_class: str = ""


class Bucket(NamedTuple):
    """A host, rack or other bucket. `items` lists its devices or buckets, with weights in units of 1/65536.

    `class_ids` gives, for each device class, the id of the shadow bucket that contains only devices of that class.
    """

    id: int
    name: str
    type: str
    items: tuple[tuple[str, int], ...]
    class_ids: tuple[tuple[str, int], ...] = ()

    @property
    def weight(self) -> int:
        """Sum of the weights of its items, in units of 1/65536."""
        return sum(weight for _, weight in self.items)


class Rule(NamedTuple):
    """A placement rule: `steps` are the words of each step, as in the text of a map."""

    id: int
    name: str
    steps: tuple[tuple[str, ...], ...]


MapParts = tuple[Sequence[Device], Sequence[str], Sequence[Bucket], Sequence[Rule], Tunables]
"""A whole map: devices, names of the types, buckets, rules and tunables, as `CrushMap` takes them."""

LEGACY_TUNABLES = {
    "choose_local_tries": 2,
    "choose_local_fallback_tries": 5,
    "choose_total_tries": 19,
    "chooseleaf_descend_once": 0,
    "chooseleaf_vary_r": 0,
    "chooseleaf_stable": 0,
}
"""Values of tunables that the text omits, which are the defaults of the oldest releases."""

IGNORED_TUNABLES = ("straw_calc_version", "allowed_bucket_algs")
"""Tunables of other bucket algorithms and of the compiler."""


def parse_map(text: str) -> MapParts:
    """Parse the text form of a CRUSH map: tunables, devices, types, buckets and rules."""
    return _Reader(text).parse()


class _Reader:
    """Reads a map word by word, and tracks line numbers."""

    def __init__(self, text: str) -> None:
        if not isinstance(text, str):
            raise InputTypeError(f"the map must be a str (got {type(text).__name__})")
        self.words = [
            (word, line_number)
            for line_number, line in enumerate(text.splitlines(), 1)
            for word in re.findall(r"[{}]|[^\s{}]+", line.partition("#")[0])
        ]
        self.position = 0
        self.tunables = dict(LEGACY_TUNABLES)
        self.devices: list[Device] = []
        self.types: dict[int, str] = {}
        self.buckets: list[Bucket] = []
        self.rules: list[Rule] = []
        self.weights: dict[str, int] = {}

    def parse(self) -> MapParts:
        while self.position < len(self.words):
            match self.next_word():
                case "tunable":
                    name = self.next_word()
                    self.tunables[name] = self.next_integer()
                case "device":
                    declared_id = self.next_integer()
                    name = self.next_word()
                    device_class = self.next_word(2) if self.peek() == "class" else ""
                    self.devices.append(Device(declared_id, name, device_class))
                    self.weights[name] = UNIT_WEIGHT
                case "type":
                    declared_id = self.next_integer()
                    self.types[declared_id] = self.next_word()
                case "rule":
                    self.parse_rule()
                case "choose_args":
                    self.fail("weight sets (choose_args) are not supported; remove them, or convert them to weights")
                case kind if kind in self.types.values() and kind != self.types.get(0):
                    self.parse_bucket(kind)
                case word:
                    self.fail(f"expected a tunable, device, rule or declared bucket type (got {word!r})")
        self.check_tunables()
        if 0 not in self.types:
            self.fail("the device type (type 0) is missing; add the line 'type 0 osd'")
        type_names = [self.types[type_id] for type_id in sorted(self.types)]
        tunables = Tunables(**{name: self.tunables[name] for name in Tunables._fields})
        return self.devices, type_names, self.buckets, self.rules, tunables

    def check_tunables(self) -> None:
        if unknown_tunables := [
            name for name in self.tunables if name not in LEGACY_TUNABLES and name not in IGNORED_TUNABLES
        ]:
            raise InputError(
                f"the map has an unknown tunable {unknown_tunables[0]!r}{nearest(unknown_tunables[0], LEGACY_TUNABLES)}"
            )
        for name in ("choose_local_tries", "choose_local_fallback_tries"):
            if self.tunables[name]:
                raise InputError(
                    f"{name} must be 0, as in all profiles since bobtail (got {self.tunables[name]}; maps that omit "
                    "it use the legacy default); set it with crushtool or 'ceph osd crush tunables'"
                )

    def parse_bucket(self, kind: str) -> None:
        name = self.next_word()
        bucket_id: int | None = None
        class_ids: list[tuple[str, int]] = []
        items: list[tuple[str, int]] = []
        for key in self.block_keys():
            match key:
                case "id":
                    declared_id = self.next_integer()
                    if self.peek() == "class":
                        class_ids.append((self.next_word(2), declared_id))
                    else:
                        bucket_id = declared_id
                case "alg":
                    if (alg := self.next_word()) != "straw2":
                        self.fail(f"bucket {name!r} uses algorithm {alg!r}; only straw2 is supported")
                case "hash":
                    if (hash_ := self.next_word()) not in ("0", "rjenkins1"):
                        self.fail(f"bucket {name!r} uses hash {hash_!r}; only rjenkins1 (hash 0) is supported")
                case "item":
                    items.append(self.parse_item(name))
                case _:
                    self.fail(f"bucket {name!r} has unknown field {key!r}; valid fields: id, alg, hash, item")
        if bucket_id is None:
            self.fail(f"bucket {name!r} has no id; add one, such as 'id -{len(self.buckets) + 1}'")
        bucket = Bucket(bucket_id, name, kind, tuple(items), tuple(class_ids))
        self.weights[name] = bucket.weight
        self.buckets.append(bucket)

    def parse_item(self, bucket: str) -> tuple[str, int]:
        name = self.next_word()
        if name not in self.weights:
            hint = nearest(name, self.weights)
            self.fail(f"bucket {bucket!r} contains an item that is not defined before it: {name!r}{hint}")
        weight = self.weights[name]
        if self.peek() == "weight":
            weight_text = self.next_word(2)
            try:
                weight = int(np.float32(weight_text) * np.float32(UNIT_WEIGHT))  # single precision, as in crushtool
            except ValueError, OverflowError:
                self.fail(f"the weight of {name!r} must be a number (got {weight_text!r})")
        return name, weight

    def parse_rule(self) -> None:
        name = "" if self.peek() == "{" else self.next_word()
        rule_id = len(self.rules)
        steps: list[tuple[str, ...]] = []
        for key in self.block_keys():
            match key:
                case "id" | "ruleset":
                    rule_id = self.next_integer()
                case "type" | "min_size" | "max_size":
                    self.next_word()
                case "step":
                    line_words = [
                        word
                        for word, line_number in self.words[self.position :]
                        if line_number == self.words[self.position][1]
                    ]
                    steps.append(tuple(takewhile(lambda word: word not in ("step", "}"), line_words)))
                    self.position += len(steps[-1])
                case _:
                    self.fail(
                        f"rule {name!r} has unknown field {key!r}; valid fields: id, type, min_size, max_size, step"
                    )
        self.rules.append(Rule(rule_id, name or f"rule-{rule_id}", tuple(steps)))

    def block_keys(self) -> Iterator[str]:
        """Yield the words that begin the entries between braces; the caller reads the rest of each entry."""
        if self.next_word() != "{":
            self.fail("expected an opening brace")
        while (word := self.next_word()) != "}":
            yield word

    def peek(self) -> str:
        return self.words[self.position][0] if self.position < len(self.words) else ""

    def next_word(self, count: int = 1) -> str:
        """Advance by `count` words, and return the last of them."""
        self.position += count
        if self.position > len(self.words):
            self.position = len(self.words)
            self.fail("unexpected end of input")
        return self.words[self.position - 1][0]

    def next_integer(self) -> int:
        word = self.next_word()
        try:
            return int(word)
        except ValueError:
            self.fail(f"expected an integer (got {word!r})")

    def fail(self, problem: str) -> Never:
        line = self.words[self.position - 1][1] if self.words else 1
        raise InputError(f"line {line} of the map: {problem}")


def format_map(parts: MapParts) -> Iterator[str]:
    """Yield the lines of a map in text form."""
    devices, types, buckets, rules, tunables = parts
    local_tunables = {"choose_local_tries": 0, "choose_local_fallback_tries": 0}
    settings = local_tunables | tunables._asdict() | {"straw_calc_version": 1}
    yield "# begin crush map"
    yield from (f"tunable {name} {value}" for name, value in settings.items())
    yield from ("", "# devices")
    for device in devices:
        class_suffix = f" class {device.device_class}" if device.device_class else ""
        yield f"device {device.id} {device.name}{class_suffix}"
    yield from ("", "# types")
    yield from (f"type {type_id} {name}" for type_id, name in enumerate(types))
    yield from ("", "# buckets")
    for bucket in buckets:
        yield from (f"{bucket.type} {bucket.name} {{", f"\tid {bucket.id}")
        yield from (f"\tid {class_id} class {device_class}" for device_class, class_id in bucket.class_ids)
        yield from ("\talg straw2", "\thash 0\t# rjenkins1")
        yield from (f"\titem {item} weight {Decimal(weight) / UNIT_WEIGHT:f}" for item, weight in bucket.items)
        yield "}"
    yield from ("", "# rules")
    for rule in rules:
        is_erasure = any("indep" in step for step in rule.steps)
        yield from (f"rule {rule.name} {{", f"\tid {rule.id}", f"\ttype {'erasure' if is_erasure else 'replicated'}")
        yield from ("\tmin_size 1", "\tmax_size 10")
        yield from (f"\tstep {' '.join(step)}" for step in rule.steps)
        yield "}"
    yield from ("", "# end crush map")
