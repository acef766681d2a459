"""An uncertain quantity of a plan."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Self

import numpy as np
from numpy.typing import ArrayLike

from .._base import check as _check
from .._base.arrays import Floats
from .._base.unit_names import UNITS, Kind, factor
from .._values.quantity import quantity, split
from ..errors import InputError
from ..latency import Latency, from_percentiles


@dataclass(frozen=True)
class Quantiles:
    """An uncertain number, given by its 5th, 50th and 95th percentiles.

    The distribution matches all three exactly, and is piecewise log-normal. If `p5` is 0, as it can be for a growth,
    that applies to 1 plus the number, and the lowest 5% are 0.

    Parameters
    ----------
    p5, p50, p95 : float
        The values that the number stays below with a probability of 5%, 50% and 95%. They must be 0 or more, and in
        ascending order. `read` takes text with units.

    Examples
    --------
    >>> rate = Quantiles(1_000, 10_000, 100_000)
    >>> [round(float(rate.quantile(share))) for share in (0.05, 0.5, 0.95)]
    [1000, 10000, 100000]
    """

    p5: float
    p50: float
    p95: float

    def __post_init__(self) -> None:
        for name in ("p5", "p50", "p95"):
            object.__setattr__(self, name, _check.number(getattr(self, name), name))
        if not self.p5 <= self.p50 <= self.p95:
            raise InputError(
                f"p5, p50 and p95 must be in ascending order (got {self.p5:g}, {self.p50:g} and {self.p95:g})"
            )

    @classmethod
    def read(cls, given: Mapping[str, Any]) -> Self:
        """Read quantiles that may carry units.

        Parameters
        ----------
        given : mapping of str to float or str
            The keys ``p5``, ``p50`` and ``p95``. Text such as ``"20 ms"`` is converted to base units.

        Examples
        --------
        >>> Quantiles.read({"p5": "30%", "p50": 0.6, "p95": "100%"})
        Quantiles(p5=0.3, p50=0.6, p95=1.0)
        """
        units = {split(value)[1] for value in given.values() if isinstance(value, str)} - {""}
        kind: Kind = next((kind for kind in UNITS if units and all(factor(unit, kind) for unit in units)), "count")
        return cls(**{name: quantity(value, kind, name) for name, value in given.items()})

    @property
    def _offset(self) -> float:
        return 0.0 if self.p5 else 1.0

    @cached_property
    def _distribution(self) -> Latency:
        offset = self._offset
        return from_percentiles({0.05: self.p5 + offset, 0.5: self.p50 + offset, 0.95: self.p95 + offset})

    def quantile(self, share: ArrayLike) -> Floats:
        """Return the quantiles at these probabilities, as an array in the unit of the number.

        Parameters
        ----------
        share : float, array or Series
            Probabilities from 0 to 1, such as 0.95 for `p95`.
        """
        if self.p5 == self.p95:
            return np.full_like(np.asarray(share, float), self.p50)
        return np.asarray(np.maximum(self._distribution.quantile(np.asarray(share, float)) - self._offset, 0.0))
