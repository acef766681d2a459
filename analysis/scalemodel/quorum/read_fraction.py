"""The fraction of requests that are reads, as a number or a distribution."""

import math
from collections.abc import Mapping
from dataclasses import dataclass

import numpy as np

from .._base.arrays import Floats
from .._base.check import share
from ..errors import InputError

type ReadFraction = float | Mapping[float, float]
"""A number from 0 (only writes) to 1 (only reads), or a mapping from such numbers to their probabilities."""


@dataclass(frozen=True)
class Mix:
    """Read fractions and their probabilities, which sum to 1."""

    fractions: Floats
    chances: Floats

    @property
    def reads(self) -> float:
        """The mean read fraction."""
        return float(self.fractions @ self.chances)

    @property
    def writes(self) -> float:
        """The mean write fraction."""
        return float((1 - self.fractions) @ self.chances)


def mix_of(read_fraction: ReadFraction) -> Mix:
    """Check a read fraction, and return it as a distribution.

    Raises
    ------
    InputError
        If a fraction is not between 0 and 1, or the probabilities do not sum to one.
    """
    pairs = list(read_fraction.items()) if isinstance(read_fraction, Mapping) else [(read_fraction, 1.0)]
    if not pairs:
        raise InputError(
            "read_fraction must be a number from 0 to 1 or a non-empty {fraction: probability, ...} mapping"
        )
    fractions = np.array([share(fraction, "a read fraction") for fraction, _ in pairs])
    chances = np.array([share(chance, "the probability of a read fraction") for _, chance in pairs])
    if not math.isclose(chances.sum(), 1, rel_tol=0, abs_tol=1e-9):
        raise InputError(f"the probabilities of the read fractions must sum to 1 (got {chances.sum():.6g})")
    is_used = chances > 0
    return Mix(fractions[is_used], chances[is_used] / chances.sum())
