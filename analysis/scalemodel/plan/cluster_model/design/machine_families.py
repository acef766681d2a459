"""The family, the generation and the CPU architecture of a machine, from its name."""

import re

from ...machines.managed_machines import short_name

_SIZE_IN_NAME = re.compile(r"-\d+(?=-|$)|(?<=_[A-Z])\d+")
"""The vCPU count in a name of GCP or Azure."""

_ARM_FAMILY = re.compile(r"(?:express\.)?(?:[a-z]+\dg[a-z]*|a1|or\d|om\d)$|(?:c4a|n4a|t2a)-|Standard_[A-Z]+p")
"""Graviton in AWS, Axion and Altra in GCP, and the Azure sizes with a "p"."""


def family_of(name: str) -> str:
    """Return a machine's name without its size.

    Examples
    --------
    >>> [family_of(name) for name in ("db.r6g.large", "c4-highmem-8-lssd", "Standard_E16ds_v5")]
    ['r6g', 'c4-highmem-lssd', 'Standard_Eds_v5']
    """
    family, dot, _ = short_name(name).rpartition(".")
    return family if dot else _SIZE_IN_NAME.sub("", name)


def architecture_of(name: str) -> str:
    """Return "ARM" or "x86".

    Examples
    --------
    >>> [architecture_of(name) for name in ("is4gen.xlarge", "r7i.large", "c4a-highmem-2", "c4-highmem-2")]
    ['ARM', 'x86', 'ARM', 'x86']
    """
    return "ARM" if _ARM_FAMILY.match(family_of(name)) else "x86"


def generation_of(name: str) -> int:
    """Return the number in a machine's family, or 0 if it has none.

    Examples
    --------
    >>> [generation_of(name) for name in ("db.r6g.large", "c4-highmem-8", "Standard_E16ds_v5", "large")]
    [6, 4, 5, 0]
    """
    return _parts(name)[1]


def is_successor(name: str, other: str) -> bool:
    """Return whether a class has the letter of another and is no older. Both must have local disks, or neither.

    Examples
    --------
    >>> [is_successor(f"db.{family}.large", "db.r6i.xlarge") for family in ("r7i", "r6g", "r5", "m7i", "r6gd")]
    [True, True, False, False, False]
    """
    series, generation, traits = _parts(name)
    other_series, other_generation, other_traits = _parts(other)
    return series == other_series and generation >= other_generation > 0 and ("d" in traits) == ("d" in other_traits)


def _parts(name: str) -> tuple[str, int, str]:
    """Return what a family has before its generation, the generation, and what follows it."""
    series, *rest = re.split(r"(\d+)", family_of(name), maxsplit=1)
    return (series, int(rest[0]), rest[1]) if rest else (series, 0, "")
