"""The machine catalogue: cores, memory, disks, network and prices of machine types in AWS, GCP and Azure.

`data/ATTRIBUTION.md` explains the sources that the rows of `catalogue.csv` name.
"""

import csv
import fnmatch
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, lru_cache
from pathlib import Path
from typing import Any, Literal, NamedTuple

from ..._base import check as _check
from ..._io.kept_file import kept
from ...errors import InputError
from ...units import GB, MB, GiB, MiB
from .price_list import VOLUME_PRICE, Machine, PriceCell, column_sign, file_version, machines, price_table

CATALOGUE = Path(__file__).parent / "catalogue.csv"

CLASS_HARDWARE = Path(__file__).parent / "class_hardware.csv"
"""EC2 types that are known only as the hardware of a managed product's class."""

BURSTABLE = Path(__file__).parent / "burstable.csv"
"""The burstable machines of the catalogue. They have one more column, their baseline from the EC2 User Guide."""

Pricing = Literal["reserved", "on-demand"]

USABLE_MEMORY = 1024 * MB / GiB
"""Share of its nominal memory that a machine leaves to programs, as in Netflix's service-capacity-modeling."""

LIMIT_COLUMNS = {
    "cores": ("cores", 1.0),
    "network": ("network_gbit_s", GB / 8),
    "read_iops": ("disk_read_iops", 1.0),
    "write_iops": ("disk_write_iops", 1.0),
    "read_bandwidth": ("disk_read_mb_s", MB),
    "write_bandwidth": ("disk_write_mb_s", MB),
    "volume_iops": ("volume_iops", 1.0),
    "volume_bandwidth": ("volume_mb_s", MB),
}
"""Fields of a `MachineType` that may be unknown, each with its column and the unit of that column."""


class Volume(NamedTuple):
    """A kind of network volume: its performance without surcharge and at most, and its prices in USD per year."""

    name: str
    byte_price: float
    included_iops: float
    max_iops: float
    iops_price: float
    included_bandwidth: float
    max_bandwidth: float
    bandwidth_price: float


GP3 = Volume(
    name="gp3",
    byte_price=VOLUME_PRICE,
    included_iops=3000,
    max_iops=80_000,
    iops_price=0.06,
    included_bandwidth=125 * MiB,
    max_bandwidth=2000 * MiB,
    bandwidth_price=0.48 / MiB,
)

PD_SSD = Volume(
    name="pd-ssd",
    byte_price=2.04 / GiB,
    included_iops=6000,
    max_iops=100_000,
    iops_price=2.04 / 30,
    included_bandwidth=240 * MiB,
    max_bandwidth=1200 * MiB,
    bandwidth_price=2.04 / 0.48 / MiB,
)
"""Its performance grows with its size: each GiB adds 30 IOPS and 0.48 MiB/s."""


@dataclass(frozen=True)
class MachineType:
    """A machine type, in bytes, bytes per second and operations per second; None is unknown.

    Attributes
    ----------
    name : str
    vcpu : int
    memory : float
        Usable memory.
    disk : float, optional
        All local disks together; None where the machine keeps its data on network volumes.
    on_demand, reserved : float
        Per year; a reservation is for three years.
    cloud : str
    cores : float, optional
        Physical cores.
    network : float, optional
        Baseline bandwidth in each direction, without bursts.
    read_iops, write_iops, read_bandwidth, write_bandwidth : float, optional
        Totals of all local disks.
    volume_iops, volume_bandwidth : float, optional
        Baseline of the machine's link to network volumes.
    dated, source : str
        When and where the figures were published; empty for a machine of a user's price list.
    baseline : float, optional
        Share of each vCPU that a burstable machine may use on average over a day.
    product : str
        The managed product that runs the machine, as a value of `system`.
    offered : bool
        Whether that product has such a class.
    unverified : tuple of str
        The prices that are estimates: "on-demand", "reserved" or both.
    is_on_demand, in_usd : bool
        Whether a user's price list says that `on_demand` is on demand, and that its prices are in dollars.
    has_data_tiering : bool
        Whether the product's in-memory store also keeps values on the machine's SSD.
    """

    name: str
    vcpu: int
    memory: float
    disk: float | None
    on_demand: float
    reserved: float | None = None
    cloud: str = ""
    cores: float | None = None
    network: float | None = None
    read_iops: float | None = None
    write_iops: float | None = None
    read_bandwidth: float | None = None
    write_bandwidth: float | None = None
    volume_iops: float | None = None
    volume_bandwidth: float | None = None
    dated: str = ""
    source: str = ""
    baseline: float | None = None
    product: str = ""
    offered: bool = True
    unverified: tuple[Pricing, ...] = ()
    is_on_demand: bool = False
    in_usd: bool = False
    has_data_tiering: bool = False

    def price(self, pricing: Pricing = "reserved") -> float:
        """Return the price per year; without a reserved price, the price on demand."""
        return self.reserved if pricing == "reserved" and self.reserved is not None else self.on_demand

    def without_local_disks(self) -> MachineType:
        """Return the machine for a service that keeps no data on local disks."""
        return replace(self, disk=None, read_iops=None, write_iops=None, read_bandwidth=None, write_bandwidth=None)

    @property
    def volume(self) -> Volume:
        """The network volume that the machine uses; gp3 stands in where no figures of its cloud are known."""
        return PD_SSD if self.cloud == "gcp" else GP3


@cache
def _rows() -> Mapping[str, Mapping[str, str]]:
    return {**_rows_in(CATALOGUE), **_rows_in(BURSTABLE)}


@cache
def _rows_in(path: Path) -> Mapping[str, Mapping[str, str]]:
    with path.open(encoding="utf-8", newline="") as lines:
        return {row["machine"]: row for row in csv.DictReader(lines)}


@cache
def built_in(name: str) -> MachineType | None:
    """Return a machine of the catalogue; None if the name is unknown.

    Examples
    --------
    >>> built_in("r7a.large").network / 1e6
    97.625
    """
    row = _rows().get(name)
    return None if row is None else _machine_of(row)


def hardware_of_class(name: str) -> MachineType | None:
    """Return an EC2 machine that a managed product may run on; None if the name is unknown."""
    row = _rows().get(name) or _rows_in(CLASS_HARDWARE).get(name)
    return None if row is None else _machine_of(row)


def _machine_of(row: Mapping[str, str]) -> MachineType:
    name = row["machine"]
    limits: dict[str, Any] = {
        field: float(row[column]) * unit for field, (column, unit) in LIMIT_COLUMNS.items() if row[column]
    }
    price_entry = machines().get(name)
    return MachineType(
        name,
        vcpu=int(row["vcpu"]),
        memory=price_entry.memory if price_entry else float(row["memory_gib"]) * GiB * USABLE_MEMORY,
        disk=float(row["disk_gib"]) * GiB if row["disk_gib"] else None,
        on_demand=float(row["on_demand"]),
        reserved=float(row["reserved"]) if row["reserved"] else None,
        cloud=row["cloud"],
        dated=row["dated"],
        source=row["source"],
        baseline=float(row["baseline"]) if "baseline" in row else None,
        **limits,
    )


@cache
def _built_in_types() -> Mapping[str, MachineType]:
    return {name: machine for name in _rows() if (machine := built_in(name))}


def machine_types(price_list: str = "") -> Mapping[str, MachineType]:
    """Return the machines of the catalogue, or those of a user's price list.

    A price list may have the catalogue's columns for network and disks. Where it does not, a machine that the catalogue
    knows has the catalogue's limits.
    """
    if not price_list:
        return _built_in_types()
    return {name: _own_type(machine, price_list) for name, machine in machines(price_list).items()}


def machine_type(name: str, price_list: str = "", key: str = "", listed_as: MachineType | None = None) -> MachineType:
    """Return a machine by its name. `listed_as` supplies what a price list omits; by default the catalogue does.

    Raises
    ------
    InputError
        If the name is unknown.
    """
    if not price_list and (machine := built_in(name)):
        return machine
    key_suffix = f" ({key})" if key else ""
    listed_machines = machines(price_list)
    description = f"machine {_check.quoted(name)}{key_suffix}"
    if not price_list and name not in listed_machines:
        hint = _check.nearest(name, _rows()) or "; `scalemodel machines` lists the catalogue, or set vcpu and memory"
        raise InputError(f"unknown {description}{hint}")
    _check.known(name, listed_machines, description)
    return _own_type(listed_machines[name], price_list, listed_as)


def matching(patterns: Sequence[str], catalogue: Mapping[str, MachineType], cloud: str = "") -> tuple[str, ...]:
    """Return the names that match some patterns, within a cloud if one is given; a full name counts in any cloud.

    Raises
    ------
    InputError
        If a pattern matches no machine.

    Examples
    --------
    >>> matching(["*-highmem-2"], machine_types(), "gcp")[:2]
    ('c4-highmem-2', 'c4a-highmem-2')
    """
    names_in_cloud = [name for name, machine in catalogue.items() if not cloud or machine.cloud in (cloud, "")]
    names: dict[str, None] = {}
    for pattern in patterns:
        matches = [pattern] if pattern in catalogue else fnmatch.filter(names_in_cloud, pattern)
        if not matches and fnmatch.filter(catalogue, pattern):
            raise InputError(
                f"{_check.quoted(pattern)} matches no machine in {cloud}, the cloud of cluster.machine: "
                "use full names for machines of other clouds"
            )
        if not matches:
            _check.known(pattern, names_in_cloud, f"machine {_check.quoted(pattern)}")
        names |= dict.fromkeys(matches)
    return tuple(names)


def _own_type(machine: Machine, path: str, listed_as: MachineType | None = None) -> MachineType:
    """Return a machine of a user's price list, with the limits of its row or else of the catalogue."""
    row = _kept_rows(path).get(machine.name, {})
    unknown_type = MachineType(machine.name, machine.vcpu, machine.memory, None, machine.price)
    base_type = listed_as or built_in(machine.name) or unknown_type
    has_only_volumes = base_type.product and base_type.offered and base_type.disk is None
    disk = None if has_only_volumes else machine.disk
    limits: dict[str, Any] = {"cloud": row["cloud"].lower()} if row.get("cloud") else {}
    for field, (column, unit) in LIMIT_COLUMNS.items():
        if row.get(column):
            label = f"{column} of {machine.name} in {path}"
            number = PriceCell(row[column], column, label, _own_sign(path, column)).count()
            limits[field] = unit * number or None
    listed_type = replace(base_type, vcpu=machine.vcpu, memory=machine.memory, disk=disk, dated="", source="")
    listed_type = replace(listed_type, is_on_demand=machine.is_on_demand, in_usd=machine.in_usd, unverified=())
    return replace(listed_type, on_demand=machine.price, reserved=machine.reserved, **limits)


def keep_price_list(path: str) -> None:
    """Read a plan's price list now, because its searches may need it when the file is out of reach."""
    with suppress(InputError, OSError):  # the first use of the list reports these
        file_version(path)
        machines(path)
        _kept_rows(path)


def _own_sign(path: str, column: str) -> str:
    """Return the decimal sign of a column in a user's price list, or an empty text."""
    return kept(path, ("sign", column), lambda file: _sign_in_file(file, file_version(file), column))


@lru_cache(maxsize=64)
def _sign_in_file(path: str, version: tuple[int, ...], column: str) -> str:
    return column_sign(price_table(path), column, [row[column] for row in _own_rows(path, version).values()])


def _kept_rows(path: str) -> Mapping[str, Mapping[str, str]]:
    return kept(path, "rows", lambda file: _own_rows(file, file_version(file)))


@lru_cache(maxsize=8)
def _own_rows(path: str, _file_version: tuple[int, ...]) -> Mapping[str, Mapping[str, str]]:
    """Read the rows of a user's price list by machine, if it names its columns as the catalogue does."""
    table = price_table(path)
    return {row["machine"]: row for _, row in table.rows(too_long=[])} if "machine" in table.names else {}
