"""The family and the CPU architecture of a machine, from its name."""

import re

from ...values.managed_machines import short_name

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
