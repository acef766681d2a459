"""The table [observed]: measurements of a running system, and the context in which they were taken."""

from collections.abc import Mapping
from typing import Annotated, Any

from pydantic import ConfigDict

from ...._base import check as _check
from ...._base.unit_names import Kind
from ...._values.amount import KEY_PLACEHOLDER, Amount, Bandwidth
from ....errors import InputError
from .values import Cores, Positive, StrictTable, Whole

NOT_SET = "not set"
"""The value of a context key that the plan sets now, and did not set when it was observed."""

MEASUREMENTS = ("cpu", "iops", "disk_bandwidth", "network", "disk", "connections", "read_p99", "write_p99", "hits")
"""The keys that are measurements. All others are context."""

SAMPLED_KINDS: Mapping[str, Kind] = {
    **dict.fromkeys(("rate", "iops"), "rate"),
    **dict.fromkeys(("cpu", "hits", "read_fraction"), "share"),
    **dict.fromkeys(("disk", "disk_bandwidth", "network"), "bytes"),
    **dict.fromkeys(("nodes", "connections"), "count"),
    **dict.fromkeys(("read_p99", "write_p99"), "seconds"),
}
"""The keys that take a Series, each with its kind of quantity."""

MAX_PERCENTAGE = 100


def _percent_hint(share: float, value: Any) -> str:
    return f'; did you mean "{share:g}%"?' if 1 < share <= MAX_PERCENTAGE and "%" not in str(value) else ""


class CpuShare(Amount):
    """A measured CPU utilisation. An idle node does not show what a request costs."""

    def read(self, value: Any) -> float:
        """Return the utilisation as a share."""
        share = self._number(value)
        if not 0 < share <= 1:
            allowed = 'above 0% and at most 100% of the cores that the node can use, such as "45%"'
            raise InputError(_check.must_be(KEY_PLACEHOLDER, allowed, value) + _percent_hint(share, value))
        return share


class HitShare(Amount):
    """A measured hit ratio. A cache without hits or without misses does not show what memory is worth."""

    def read(self, value: Any) -> float:
        """Return the hit ratio as a share."""
        share = self._number(value)
        if not 0 < 1 - share < 1:
            allowed = 'above 0% and below 100%, such as "87%"'
            raise InputError(_check.must_be(KEY_PLACEHOLDER, allowed, value) + _percent_hint(share, value))
        return share


class UsedBytes(Amount):
    """The measured bytes in use. A tiny number is a share or a percentage of the disk."""

    def read(self, value: Any) -> Any:
        """Return the bytes."""
        size = super().read(value)
        if size <= MAX_PERCENTAGE:
            raise InputError(
                f"{KEY_PLACEHOLDER} must be the bytes in use, but {size:g} looks like a share of the disk: multiply "
                'the share by the size of the disk, and write an amount such as "900 GB"'
            )
        return size


class ObservedTable(StrictTable):
    """Measurements of the busiest node. Every other key states the value that a key of the plan had at that time."""

    model_config = ConfigDict(extra="allow")

    rate: Annotated[float, Amount("rate", above=True)]
    nodes: Whole | None = None
    machine: str | None = None
    vcpu: Cores | str | None = None
    replicas: Whole | str | dict[str, Whole] | None = None
    cpu: Annotated[float, CpuShare("share", whole=True)] | None = None
    iops: Annotated[float, Amount("rate")] | None = None
    disk_bandwidth: Annotated[float, Bandwidth("bytes")] | None = None
    network: Annotated[float, Bandwidth("bytes", above=True)] | None = None
    disk: Annotated[float, UsedBytes("bytes", above=True)] | None = None
    connections: Positive | None = None
    read_p99: Annotated[float, Amount("seconds", above=True)] | None = None
    write_p99: Annotated[float, Amount("seconds", above=True)] | None = None
    hits: Annotated[float, HitShare("share", whole=True)] | None = None

    @property
    def measurements(self) -> Mapping[str, float]:
        """The measurements that the table has, by key."""
        return {key: getattr(self, key) for key in MEASUREMENTS if getattr(self, key) is not None}


class ObservedCpuTable(StrictTable):
    """The measured CPU of the busiest node of a component that is a pool of identical nodes."""

    rate: Annotated[float, Amount("rate", above=True)]
    nodes: Whole
    machine: str | None = None
    cpu: Annotated[float, CpuShare("share", whole=True)]


class ObservedCacheTable(StrictTable):
    """The measured hit ratio of a system's cache, the CPU of its busiest node, or both."""

    rate: Annotated[float, Amount("rate", above=True)]
    nodes: Whole
    machine: str | None = None
    cpu: Annotated[float, CpuShare("share", whole=True)] | None = None
    hits: Annotated[float, HitShare("share", whole=True)] | None = None
