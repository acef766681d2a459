"""Ceph's CRUSH maps: a hierarchy of buckets and devices, and the rules that choose devices for an input."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

import numpy as np
from numpy.typing import ArrayLike, NDArray
lazy import pandas as pd

from ..._base.arrays import ArrayData, Floats, Ints
from ..._base.check import labelled, nearest, share, whole
from ...display import Shown
from ...errors import InputError, InputTypeError
from ..placement import Positions
from ._kernels import crush as kernels
from .crush_straws import straw_lengths
from .crush_text import UNIT_WEIGHT, Bucket, Device, Rule, Tunables, format_map, parse_map

NONE = kernels.NONE
"""Placeholder for a position that a rule could not fill. Ceph uses the same value."""

MAX_IDS = 2**20
"""Maximum number of device ids, and of bucket ids, in a map."""

MAX_ITEMS = 10_000
"""Maximum number of items that can be requested from a rule."""


@dataclass(frozen=True)
class CrushMap(Shown):
    """A CRUSH map as used by ``crushtool``, with straw2 buckets and the rjenkins1 hash.

    Parameters
    ----------
    devices : sequence of Device
        The disks, each with an `id` from 0 up, a `name` and a `device_class`. `from_text` builds these and the other
        arguments from a decompiled map.
    types : sequence of str
        Type names, from innermost to outermost. The first is the device type.
    buckets : sequence of Bucket
        Each bucket must come after the buckets that it contains.
    rules : sequence of Rule
        The placement rules, each with an `id`, a `name` and its `steps`.
    tunables : Tunables
        Retry settings, such as ``choose_total_tries``. The defaults are those of Ceph's "jewel" profile.

    Examples
    --------
    >>> crush = CrushMap.from_text('''
    ... tunable choose_local_tries 0
    ... tunable choose_local_fallback_tries 0
    ... tunable choose_total_tries 50
    ... tunable chooseleaf_descend_once 1
    ... tunable chooseleaf_vary_r 1
    ... tunable chooseleaf_stable 1
    ... device 0 osd.0
    ... device 1 osd.1
    ... device 2 osd.2
    ... type 0 osd
    ... type 1 root
    ... root default {
    ...     id -1
    ...     alg straw2
    ...     hash 0
    ...     item osd.0 weight 1.000
    ...     item osd.1 weight 1.000
    ...     item osd.2 weight 2.000
    ... }
    ... rule replicated {
    ...     id 0
    ...     type replicated
    ...     step take default
    ...     step choose firstn 0 type osd
    ...     step emit
    ... }
    ... ''')
    >>> crush.place(range(4), 2).tolist()
    [[0, 2], [2, 0], [1, 2], [0, 2]]

    References
    ----------
    Weil, Brandt, Miller and Maltzahn, "CRUSH: controlled, scalable, decentralized placement of replicated data", SC
    2006.
    Ceph documentation, "CRUSH maps" and "Manually editing a CRUSH map".
    """

    devices: Sequence[Device]
    types: Sequence[str]
    buckets: Sequence[Bucket]
    rules: Sequence[Rule]
    tunables: Tunables = Tunables()  # noqa: RUF009 - immutable

    def __post_init__(self) -> None:
        for name in ("devices", "types", "buckets", "rules"):
            object.__setattr__(self, name, tuple(getattr(self, name)))
        _check_names(self)
        for rule in self.rules:
            self._steps(rule)

    @classmethod
    def from_text(cls, text: str) -> CrushMap:
        """Parse a map in the text format of ``crushtool -d``, interpreting it as ``crushtool -c`` does.

        Parameters
        ----------
        text : str
            The content of a decompiled map, not the path of its file.

        Returns
        -------
        CrushMap
            The devices, buckets, rules and tunables of the map. `place` runs a rule.

        Raises
        ------
        InputError
            If the text is not a valid map, or uses an unsupported feature: bucket algorithms other than straw2, local
            retries, or weight sets (``choose_args``). The message includes the line number.
        """
        return cls(*parse_map(text))

    def to_text(self) -> str:
        """Return the map in the text form that ``crushtool -c`` reads.

        Examples
        --------
        >>> from scalemodel.placement import Crush
        >>> text = Crush(3).map.to_text()
        >>> CrushMap.from_text(text) == Crush(3).map
        True
        """
        return "\n".join(format_map((self.devices, self.types, self.buckets, self.rules, self.tunables))) + "\n"

    @property
    def title(self) -> str:
        """One-line summary."""
        return f"CRUSH map: {len(self.devices)} devices in {len(self.buckets)} buckets, {len(self.rules)} rules"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per item of a bucket, with its weight.

        Returns
        -------
        DataFrame
            The columns ``type``, ``bucket`` and ``bucket_id`` identify the bucket. ``item`` and ``item_id`` identify a
            device or bucket in it. ``weight`` is the item's CRUSH weight, as written in the text of a map.
        """
        rows = [
            (bucket.type, bucket.name, bucket.id, item, self._ids[item], weight / UNIT_WEIGHT)
            for bucket in self.buckets
            for item, weight in bucket.items
        ]
        return pd.DataFrame(rows, columns=["type", "bucket", "bucket_id", "item", "item_id", "weight"])

    def place(
        self,
        x: ArrayLike,
        n: int,
        rule: str | int | None = None,
        reweight: Mapping[str, float] | ArrayData | None = None,
    ) -> Positions:
        """Return the items that a rule chooses for each input, as ``crushtool --test --show-mappings`` prints them.

        Parameters
        ----------
        x : sequence or Series of int, length m
            Inputs from 0 to 2^32 - 1. In Ceph, the input is the hash of a placement group and its pool.
        n : int
            Number of items to choose (the size of the pool).
        rule : str or int, optional
            Name or id of the rule. Optional if the map has only one rule.
        reweight : mapping of str to float, or Series, optional
            The fraction of inputs that each reweighted device accepts (``ceph osd reweight``), from 0 (out) to 1.

        Returns
        -------
        int32[m, n]
            Device ids, or bucket ids if the rule ends at buckets. 2^31 - 1 marks a missing item: at the end of the row
            with ``firstn``, and in place with ``indep``.
        """
        n = whole(n, "the number of items", 1, MAX_ITEMS)
        selected_rule = self._rule(rule)
        devices = np.stack([self._reweights(labelled(reweight) or {}), np.arange(self._device_id_count)], axis=1)
        return kernels.place(
            _checked_inputs(x), self._steps(selected_rule), n, self._retry_settings, self._tables, devices
        )

    @cached_property
    def _ids(self) -> dict[str, int]:
        items: tuple[Device | Bucket, ...] = (*self.devices, *self.buckets)
        return {item.name: item.id for item in items}

    @cached_property
    def _type_ids(self) -> dict[str, int]:
        return {name: type_id for type_id, name in enumerate(self.types)}

    @property
    def _retry_settings(self) -> Ints:
        tries, *other_tunables = self.tunables
        return np.array([tries + 1, 0, *other_tunables])  # the tunable counts retries

    @cached_property
    def _tables(self) -> tuple[Ints, NDArray[np.uint32], Floats, Floats]:
        """The buckets, items, reciprocal weights and draws that the kernels read."""
        shadows = [_shadow_bucket(bucket, name, self) for bucket in self.buckets for name, _ in bucket.class_ids]
        all_buckets = (*self.buckets, *shadows)
        ids = self._ids | {shadow.name: shadow.id for shadow in shadows}
        buckets = np.zeros((max((-bucket.id for bucket in all_buckets), default=1), 3), np.int64)
        items: list[int] = []
        weights: list[int] = []
        for bucket in all_buckets:
            buckets[-1 - bucket.id] = len(items), len(bucket.items), self._type_ids[bucket.type]
            padding = [0] * (-len(bucket.items) % kernels.LANES)
            items += [ids[name] for name, _ in bucket.items] + padding
            weights += [weight for _, weight in bucket.items] + padding
        with np.errstate(divide="ignore"):
            inverse_weights = 1 / np.array(weights, np.float64)
        return buckets, np.array(items, np.int64).astype(np.uint32), inverse_weights, straw_lengths()

    @property
    def _device_id_count(self) -> int:
        return max((device.id for device in self.devices), default=-1) + 1

    def _reweights(self, reweight: Mapping[str, float]) -> Ints:
        reweights = np.full(self._device_id_count, UNIT_WEIGHT)
        devices = {device.name: device.id for device in self.devices}
        for name, fraction in reweight.items():
            if name not in devices:
                raise InputError(f"unknown device {name!r} in reweight{nearest(str(name), devices)}")
            reweights[devices[name]] = reweight_units(name, fraction)
        return reweights

    def _rule(self, rule: str | int | None) -> Rule:
        if rule is None and len(self.rules) == 1:
            return self.rules[0]
        for candidate in self.rules:
            if rule in (candidate.name, candidate.id) and not isinstance(rule, bool):
                return candidate
        rule_list = ", ".join(repr(candidate.name) for candidate in self.rules) or "none"
        problem = "rule must be set unless the map has exactly one rule" if rule is None else f"unknown rule {rule!r}"
        raise InputError(f"{problem}; available rules: {rule_list}")

    def _steps(self, rule: Rule) -> Ints:
        rows = [_encode_step(step, rule, self) for step in rule.steps]
        return np.array(rows, np.int64).reshape(-1, 3)


def reweight_units(name: str, reweight: float) -> int:
    """Return the share of the inputs that a device accepts, 0 (out) to 1, in units of 1/65536."""
    return int(np.float32(share(reweight, f"the reweight of {name!r}")) * np.float32(UNIT_WEIGHT))


def checked_id(item_id: int, item: str, is_device: bool) -> int:
    """Return the id of a device, from 0 up, or of a bucket, from -1 down."""
    lowest = 0 if is_device else -MAX_IDS
    return whole(item_id, f"the id of {item}", lowest, lowest + MAX_IDS - 1)


def _checked_inputs(x: ArrayLike) -> NDArray[np.uint32]:
    inputs = np.asarray(x)
    if inputs.ndim != 1 or (inputs.size and inputs.dtype.kind not in "iu"):
        raise InputTypeError(f"x must be a one-dimensional array of integers (got {inputs.dtype}{list(inputs.shape)})")
    if inputs.size and (int(inputs.min()) < 0 or int(inputs.max()) >= 2**32):
        raise InputError(f"x must contain integers from 0 to 2^32 - 1 (got {inputs.min()} to {inputs.max()})")
    return np.ascontiguousarray(inputs, np.uint32)


# --- names, classes and steps -----------------------------------------------------------------------------------------


def _check_names(crush: CrushMap) -> None:
    name_by_id: dict[int, str] = {}
    defined_names: set[str] = set()
    items: tuple[Device | Bucket, ...] = (*crush.devices, *crush.buckets)
    for item in items:
        item_ids = [item.id] + ([number for _, number in item.class_ids] if isinstance(item, Bucket) else [])
        for item_id in item_ids:
            checked_id(item_id, repr(item.name), isinstance(item, Device))
            if item_id in name_by_id:
                raise InputError(
                    f"{name_by_id[item_id]!r} and {item.name!r} both have id {item_id}; ids must be unique"
                )
            name_by_id[item_id] = item.name
        if item.name in defined_names:
            raise InputError(f"two items are named {item.name!r}; names must be unique")
        if isinstance(item, Bucket):
            _check_bucket(item, defined_names, crush.types)
        defined_names.add(item.name)


def _check_bucket(bucket: Bucket, defined_names: set[str], types: Sequence[str]) -> None:
    if bucket.type not in types[1:]:
        raise InputError(f"bucket {bucket.name!r} has unknown type {bucket.type!r}{nearest(bucket.type, types)}")
    for name, weight in bucket.items:
        if name not in defined_names:
            raise InputError(
                f"bucket {bucket.name!r} contains an item that is not defined before it: "
                f"{name!r}{nearest(name, list(defined_names))}"
            )
        if not 0 <= weight < 2**32:
            raise InputError(
                f"the weight of {name!r} in {bucket.name!r} must be between 0 and 65535 (got {weight / UNIT_WEIGHT:g})"
            )


def _shadow_bucket(bucket: Bucket, device_class: str, crush: CrushMap) -> Bucket:
    """Return the part of a bucket that holds devices of one class, with the weights of inner buckets recomputed."""
    classes = {device.name: device.device_class for device in crush.devices}
    buckets_by_name = {b.name: b for b in crush.buckets}
    items = []
    for name, weight in bucket.items:
        if name in classes:
            if classes[name] == device_class:
                items.append((name, weight))
        else:
            shadow = _shadow_bucket(buckets_by_name[name], device_class, crush)
            items.append((shadow.name, shadow.weight))
    ids = dict(bucket.class_ids)
    if device_class not in ids:
        raise InputError(
            f"bucket {bucket.name!r} has no id for class {device_class!r}; use the output of crushtool -d, which "
            "includes all class ids"
        )
    return Bucket(ids[device_class], f"{bucket.name}~{device_class}", bucket.type, tuple(items))


CHOOSE_STEPS = {
    ("choose", "firstn"): kernels.CHOOSE_FIRSTN,
    ("choose", "indep"): kernels.CHOOSE_INDEP,
    ("chooseleaf", "firstn"): kernels.CHOOSELEAF_FIRSTN,
    ("chooseleaf", "indep"): kernels.CHOOSELEAF_INDEP,
}
SET_STEPS = {
    "set_choose_tries": kernels.TRIES,
    "set_chooseleaf_tries": kernels.LEAF_TRIES,
    "set_chooseleaf_vary_r": kernels.VARY_R,
    "set_chooseleaf_stable": kernels.STABLE,
}


def _encode_step(step: tuple[str, ...], rule: Rule, crush: CrushMap) -> tuple[int, int, int]:
    """Return the action, the number and the type of a step."""
    type_ids = crush._type_ids
    match step:
        case ("take", name):
            pass
        case ("take", name, "class", device_class):
            buckets_by_name = {b.name: b for b in crush.buckets}
            if name in buckets_by_name:
                return kernels.TAKE, _shadow_bucket(buckets_by_name[name], device_class, crush).id, 0
        case ("choose" | "chooseleaf" as verb, "firstn" | "indep" as mode, count, "type", kind) if kind in type_ids:
            return CHOOSE_STEPS[verb, mode], _parse_integer(count, rule), type_ids[kind]
        case ("choose" | "chooseleaf", "firstn" | "indep", _, "type", kind):
            raise InputError(f"rule {rule.name!r} chooses unknown type {kind!r}{nearest(kind, type_ids)}")
        case (verb, value) if verb in SET_STEPS:
            return kernels.SET + SET_STEPS[verb], _parse_integer(value, rule), 0
        case ("emit",):
            return kernels.EMIT, 0, 0
        case _:
            raise InputError(
                f"rule {rule.name!r} has unsupported step {' '.join(step)!r}; supported steps: take, choose and "
                f"chooseleaf (firstn or indep), emit, {', '.join(SET_STEPS)}"
            )
    if name not in crush._ids:
        raise InputError(f"rule {rule.name!r} takes unknown item {name!r}{nearest(name, crush._ids)}")
    return kernels.TAKE, crush._ids[name], 0


def _parse_integer(word: str, rule: Rule) -> int:
    try:
        return int(word)
    except ValueError:
        raise InputError(f"expected an integer in rule {rule.name!r} (got {word!r})") from None
