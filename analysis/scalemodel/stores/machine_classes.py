"""What a store runs on: the machine classes of each managed product, and the smallest machine for production.

A class is an EC2 machine under another name, and its price on demand is a multiple of that machine's. The multiples
are those of us-east-1 in December 2025. `data/ATTRIBUTION.md` lists the sources. To add a family, add one row.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from .._base.mapping import FrozenMapping


class MinMachine(NamedTuple):
    """The smallest machine that a vendor advises for production.

    Attributes
    ----------
    vcpu : int
    memory : float
        Bytes; 0 if the vendor states none.
    source : str
    cores : int
        Physical cores.
    burstable : bool
        Whether a burstable machine is acceptable.
    """

    vcpu: int
    memory: float
    source: str
    cores: int = 1
    burstable: bool = True


class Family(NamedTuple):
    """A family of machine classes of a managed product.

    Attributes
    ----------
    name : str
    sizes : tuple of str
    factor : float
        The price on demand, as a multiple of that of the EC2 machine.
    reserved : float, optional
        The price of a 3-year reservation as a share of the price on demand, where a published price is known.
    engine_factor : float, optional
        The price with the product's other engine as a share of the usual one, if the family has its own.
    hardware : str
        The EC2 family, if it has another name.
    verified : bool
        False if no published price is known, and the factor is that of a similar family.
    has_data_tiering : bool
        Whether an in-memory store keeps values on the SSD of these classes.
    """

    name: str
    sizes: tuple[str, ...]
    factor: float
    reserved: float | None = None
    engine_factor: float | None = None
    hardware: str = ""
    verified: bool = True
    has_data_tiering: bool = False


@dataclass(frozen=True, eq=False)
class MachineClasses:
    """The machine classes of a managed product.

    Attributes
    ----------
    pattern : str
        The name of a class, with braces in place of its family and size.
    families : tuple of Family
    reserved : float, optional
        The assumed share of a reservation, for families without a published one. None if the product sells none.
    engines : mapping of str to float
        Engines with other prices or limits, each with its share of the usual price. The first that a name has applies.
    local_disks : bool
        Whether a class with local disks keeps the data on them. Otherwise they are a cache or temporary space.
    maxmemory : bool
        Whether the service sets `maxmemory`, which is less than the memory of the machine.
    identifies_product : bool
        Whether the name of a class selects this product in a component without a `system`.
    """

    pattern: str
    families: tuple[Family, ...] = field(repr=False)
    reserved: float | None = None
    engines: Mapping[str, float] = FrozenMapping({})
    local_disks: bool = False
    maxmemory: bool = False
    identifies_product: bool = False


MAXMEMORY_GIB = {1: 0.5, 2: 1.37, 4: 3.09, 8: 6.38, 16: 13.073}
MAXMEMORY_SHARE = 0.82
"""`maxmemory` of small nodes by their nominal GiB, and its share of the nominal memory of larger nodes."""

UP_TO_8X = ("large", "xlarge", "2xlarge", "4xlarge", "8xlarge")
UP_TO_12X = (*UP_TO_8X, "12xlarge")
UP_TO_16X = (*UP_TO_12X, "16xlarge")
UP_TO_24X = (*UP_TO_16X, "24xlarge")
UP_TO_32X = (*UP_TO_24X, "32xlarge")
UP_TO_48X = (*UP_TO_24X, "48xlarge")
MEDIUM_TO_16X = ("medium", *UP_TO_16X)
XLARGE_TO_16X = UP_TO_16X[1:]
WITHOUT_8X = ("large", "xlarge", "2xlarge", "4xlarge", "12xlarge")
WITHOUT_12X = (*UP_TO_8X, "16xlarge")
MICRO_TO_MEDIUM = ("micro", "small", "medium")
MICRO_TO_2X = (*MICRO_TO_MEDIUM, "large", "xlarge", "2xlarge")

RDS_CLASSES = MachineClasses(
    "db.{}",
    (
        Family("t3", MICRO_TO_2X, 1.74, engine_factor=0.94),
        Family("t4g", MICRO_TO_2X, 1.92),
        Family("m5", UP_TO_24X, 1.854, engine_factor=0.961),
        Family("m5d", UP_TO_24X, 1.854),
        Family("m6g", UP_TO_16X, 2.065, engine_factor=0.956),
        Family("m6gd", UP_TO_16X, 2.065),
        Family("m6i", UP_TO_32X, 1.854, engine_factor=0.961),
        Family("m6id", UP_TO_32X, 1.89),
        Family("m6idn", UP_TO_32X, 1.854),
        Family("m6in", UP_TO_32X, 1.854),
        Family("m7g", UP_TO_16X, 2.065),
        Family("m7i", UP_TO_48X, 1.766),
        Family("m8a", UP_TO_48X, 1.766, verified=False),
        Family("m8g", UP_TO_48X, 2.065, verified=False),
        Family("m8gd", UP_TO_48X, 2.065, verified=False),
        Family("r5", UP_TO_24X, 1.984, engine_factor=0.96),
        Family("r5b", UP_TO_24X, 1.987),
        Family("r5d", UP_TO_24X, 1.984),
        Family("r6g", UP_TO_16X, 2.232, engine_factor=0.956),
        Family("r6gd", UP_TO_16X, 2.232),
        Family("r6i", UP_TO_32X, 1.984, engine_factor=0.96),
        Family("r6id", UP_TO_32X, 1.972),
        Family("r6idn", UP_TO_32X, 1.984),
        Family("r6in", UP_TO_32X, 1.984),
        Family("r7g", UP_TO_16X, 2.232),
        Family("r7i", UP_TO_48X, 1.89),
        Family("r8a", UP_TO_48X, 1.89, verified=False),
        Family("r8g", UP_TO_48X, 2.232, verified=False),
        Family("r8gd", UP_TO_48X, 2.232, verified=False),
        Family("x2g", UP_TO_16X, 1.952, hardware="x2gd"),
        Family("x2iedn", (*WITHOUT_12X[1:], "24xlarge", "32xlarge"), 2.282),
    ),
    reserved=0.45,
    engines=FrozenMapping({"mariadb": 1.0, "mysql": 1.0}),
)

AURORA_CLASSES = MachineClasses(
    "db.{}",
    (
        Family("t3", ("medium", "large"), 1.971, 0.43),
        Family("t4g", ("medium", "large"), 2.172, 0.43),
        Family("r5", UP_TO_24X, 2.302, 0.349),
        Family("r6g", UP_TO_16X, 2.575, 0.349),
        Family("r6gd", XLARGE_TO_16X, 2.709, 0.53),
        Family("r6i", UP_TO_32X, 2.302, 0.349),
        Family("r6id", ("24xlarge", "32xlarge"), 2.302, 0.53),
        Family("r7g", UP_TO_16X, 2.58, 0.53),
        Family("r7i", UP_TO_48X, 2.302, verified=False),
        Family("r8a", UP_TO_48X, 2.302, verified=False),
        Family("r8g", UP_TO_48X, 2.58, verified=False),
        Family("r8gd", UP_TO_48X[1:], 2.709, verified=False),
        Family("x2g", UP_TO_16X, 2.258, 0.349, hardware="x2gd"),
    ),
    reserved=0.53,
    engines=FrozenMapping({"mysql": 1.0, "postgres": 1.0}),
)

DOCUMENTDB_CLASSES = MachineClasses(
    "db.{}",
    (
        Family("t3", ("medium",), 1.875),
        Family("t4g", ("medium",), 2.253),
        Family("r5", UP_TO_24X, 2.198),
        Family("r6g", UP_TO_16X, 2.611),
        Family("r6gd", XLARGE_TO_16X, 2.787),
        Family("r8g", UP_TO_48X, 2.611, verified=False),
    ),
)

ELASTICACHE_CLASSES = MachineClasses(
    "cache.{}",
    (
        Family("t3", MICRO_TO_MEDIUM, 1.635, 0.45),
        Family("t4g", MICRO_TO_MEDIUM, 1.91, 0.45),
        Family("c7gn", UP_TO_16X, 2.04),
        Family("c8gn", UP_TO_16X, 2.04, verified=False),
        Family("m5", (*WITHOUT_8X, "24xlarge"), 1.622, 0.45),
        Family("m6g", UP_TO_16X, 1.93, 0.45),
        Family("m7g", UP_TO_16X, 1.93),
        Family("m8g", UP_TO_16X, 1.93, verified=False),
        Family("r5", (*WITHOUT_8X, "24xlarge"), 1.712, 0.45),
        Family("r6g", UP_TO_16X, 2.04, 0.45),
        Family("r6gd", XLARGE_TO_16X, 3.39, 0.45, has_data_tiering=True),
        Family("r7g", UP_TO_16X, 2.04),
        Family("r8g", UP_TO_16X, 2.04, verified=False),
    ),
    reserved=0.45,
    engines=FrozenMapping({"valkey": 0.8}),
    maxmemory=True,
    identifies_product=True,
)

MEMORYDB_CLASSES = MachineClasses(
    "db.{}",
    (
        Family("t4g", ("small", "medium"), 2.87),
        Family("r6g", UP_TO_16X, 3.06),
        Family("r6gd", UP_TO_8X[1:], 4.01, has_data_tiering=True),
        Family("r7g", UP_TO_16X, 2.88),
    ),
    reserved=0.45,
    engines=FrozenMapping({"valkey": 0.7}),
    maxmemory=True,
)

MSK_CLASSES = MachineClasses(
    "kafka.{}",
    (
        Family("t3", ("small",), 2.19),
        Family("m5", UP_TO_24X, 2.188),
        Family("m7g", UP_TO_16X, 2.5),
        Family("express.m7g", UP_TO_16X, 5.0, hardware="m7g"),
    ),
    identifies_product=True,
)

OPENSEARCH_CLASSES = MachineClasses(
    "{}.search",
    (
        Family("t3", ("small", "medium"), 1.745, 0.68),
        Family("c5", ("large", "xlarge", "2xlarge", "4xlarge", "9xlarge", "18xlarge"), 1.475, 0.48),
        Family("c6g", UP_TO_12X, 1.66, 0.48),
        Family("c7g", UP_TO_16X, 1.66, 0.48),
        Family("c7i", UP_TO_16X, 1.6, 0.48),
        Family("c8g", UP_TO_16X, 1.66, verified=False),
        Family("i3", WITHOUT_12X, 1.6, 0.48),
        Family("i4g", WITHOUT_12X, 1.6, 0.48),
        Family("i4i", UP_TO_32X, 1.6, 0.48),
        Family("i7i", UP_TO_16X, 1.6, verified=False),
        Family("i8g", UP_TO_16X, 1.6, verified=False),
        Family("i8ge", (*UP_TO_8X[:3], "3xlarge", "6xlarge", "12xlarge", "18xlarge"), 1.6, verified=False),
        Family("im4gn", WITHOUT_12X, 1.5, 0.48),
        Family("m5", WITHOUT_8X, 1.475, 0.48),
        Family("m6g", UP_TO_12X, 1.66, 0.48),
        Family("m7g", MEDIUM_TO_16X, 1.66, 0.48),
        Family("m7i", UP_TO_16X, 1.6, 0.48),
        Family("m8g", MEDIUM_TO_16X, 1.66, verified=False),
        Family("r5", WITHOUT_8X, 1.475, 0.48),
        Family("r6g", UP_TO_12X, 1.66, 0.48),
        Family("r6gd", UP_TO_16X, 1.66, 0.48),
        Family("r7g", MEDIUM_TO_16X, 1.66, 0.48),
        Family("r7gd", MEDIUM_TO_16X, 1.66, 0.48),
        Family("r7i", UP_TO_16X, 1.6, 0.48),
        Family("r8g", MEDIUM_TO_16X, 1.66, verified=False),
        Family("r8gd", MEDIUM_TO_16X, 1.66, verified=False),
    ),
    reserved=0.48,
    local_disks=True,
    identifies_product=True,
)
