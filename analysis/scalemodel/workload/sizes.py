"""Sizes of the objects, in bytes."""

import math
from abc import ABC, abstractmethod
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import numpy as np
from numpy.typing import ArrayLike, NDArray
lazy import pandas as pd
lazy import scipy

from .. import streams
from .._base import check as _check
from .._base.arrays import Floats
from .._base.labels import COUNT_NAMES, check_samples, in_order_of
from ..errors import InputError
from ._kernels.popularity import cumulative


class ObjectSize(ABC):
    """A distribution of object sizes in bytes. Methods return scalars for scalars, and arrays for arrays."""

    @abstractmethod
    def mean(self) -> float:
        """Mean size in bytes."""

    @abstractmethod
    def _quantile(self, p: Floats) -> Floats: ...

    def quantile(self, p: ArrayLike) -> Floats:
        """The smallest size in bytes that a fraction `p` of the objects does not exceed."""
        return self._quantile(_check.shares(p, "p"))[()]

    def sample(self, size: int, seed: int = 0) -> Floats:
        """Sample the sizes of `size` objects, in bytes.

        The sample is identical for any number of workers, and a longer sample extends a shorter one. All samples with
        the same seed use the same uniform numbers, so use different seeds for independent samples.
        """
        return self._quantile(streams.uniforms(_check.whole(size, "size", 0, 2**52), seed))


@dataclass(frozen=True)
class ConstantSize(ObjectSize):
    """All objects have the same size.

    Parameters
    ----------
    bytes : float
        Size of each object. Must be positive.

    Examples
    --------
    >>> ConstantSize(1024).mean()
    1024.0
    """

    bytes: float

    def __post_init__(self) -> None:
        object.__setattr__(self, "bytes", _check.positive(self.bytes, "the object size in bytes"))

    def mean(self) -> float:
        """Mean size in bytes."""
        return self.bytes

    def _quantile(self, p: Floats) -> Floats:
        return np.full(p.shape, self.bytes)


@dataclass(frozen=True)
class LogNormalSize(ObjectSize):
    """Log-normally distributed sizes: many small objects and a few large ones.

    Parameters
    ----------
    median : float
        Median size in bytes. Must be positive.
    sigma : float
        Standard deviation of the natural logarithm of the size, 0 or more. At 1, one object in 40 is more than seven
        times the median.

    Examples
    --------
    >>> size = LogNormalSize(median=1000, sigma=1.0)
    >>> round(size.mean()), round(float(size.quantile(0.975)))
    (1649, 7099)
    """

    median: float
    sigma: float

    def __post_init__(self) -> None:
        object.__setattr__(self, "median", _check.positive(self.median, "median"))
        object.__setattr__(self, "sigma", _check.number(self.sigma, "sigma", 0, 25))

    def mean(self) -> float:
        """Mean size in bytes, median * exp(sigma² / 2)."""
        return self.median * math.exp(self.sigma**2 / 2)

    def _quantile(self, p: Floats) -> Floats:
        scores = scipy.special.ndtri(p) if self.sigma else np.zeros(p.shape)
        return self.median * np.exp(self.sigma * scores)


@dataclass(frozen=True, eq=False)
class EmpiricalSize(ObjectSize):
    """Observed sizes, or a histogram of them.

    Parameters
    ----------
    sizes : array of float, shape (n,)
        Non-negative sizes in bytes, in any order, or their ``value_counts()``. They are stored in ascending order.
    weights : array of float, shape (n,), optional
        Number of objects with each size. By default, one each.

    Examples
    --------
    >>> size = EmpiricalSize([100, 2000, 300], weights=[6, 1, 3])
    >>> size.mean(), size.quantile([0.5, 0.9, 0.99])
    (350.0, array([ 100.,  300., 2000.]))
    """

    sizes: NDArray = field(repr=False)
    weights: Any = field(default=None, repr=False)  # an array, once constructed

    def __post_init__(self) -> None:
        check_samples(self.sizes, "sizes")
        if self.weights is None and _are_value_counts(self.sizes):
            vars(self).update(sizes=_check.row_labels(self.sizes), weights=self.sizes)
        sizes = _check.amounts(self.sizes, "sizes")
        given_weights = in_order_of(self.sizes, self.weights, "weights")
        weights = np.ones(len(sizes)) if given_weights is None else _check.amounts(given_weights, "weights")
        if weights.shape != sizes.shape:
            raise InputError(
                f"weights must have one weight for each of the {len(sizes)} sizes (got shape {weights.shape})"
            )
        if not weights.any():
            raise InputError("at least one weight must be above 0 (all weights are 0)")
        order = np.argsort(sizes, kind="stable")
        order = order[weights[order] > 0]
        object.__setattr__(self, "sizes", _check.read_only(sizes[order]))
        object.__setattr__(self, "weights", _check.read_only(weights[order]))

    @cached_property
    def _cumulative_weights(self) -> Floats:
        return cumulative(self.weights.copy())  # numba would recompile for a read-only array

    def mean(self) -> float:
        """Mean size in bytes."""
        return float(np.average(self.sizes, weights=self.weights))

    def _quantile(self, p: Floats) -> Floats:
        return self.sizes[np.searchsorted(self._cumulative_weights[1:-1], p * self._cumulative_weights[-1])]


def _are_value_counts(sizes: Any) -> bool:
    """Return whether a Series has sizes as its labels, and how often each occurs as its values."""
    if not _check.is_series(sizes) or sizes.name not in COUNT_NAMES or isinstance(sizes.index, pd.RangeIndex):
        return False
    return sizes.index.nlevels == 1 and sizes.index.get_level_values(0).dtype.kind in "iuf"
