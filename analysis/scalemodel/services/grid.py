"""Latency distributions on a time grid.

Sequential calls multiply their transforms. Parallel calls multiply their cumulative probabilities.
"""

from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from .._base.array_cache import ArrayHolder, array_cache, counted_property
from .._base.arrays import Floats
from ..latency import Constant, Exponential, Latency

CELLS = 8192

NEGLIGIBLE_TAIL = 1e-6
"""A distribution fits on a grid if less than this probability lies beyond the grid."""

DAMPING = 18.0
"""Probabilities are damped by up to exp(-18) before a transform, so that the tail beyond the grid does not wrap
around."""

MAX_CACHED_TIMES = 2048
"""Each state of a system needs the service times of all its components, on several grids."""

Transform = NDArray[np.complex128]

_DAMPING_FACTORS = np.exp(-DAMPING / CELLS * np.arange(CELLS))


def transform(mass: Floats) -> Transform:
    """Return the damped Fourier transform of probabilities on a grid."""
    return np.fft.rfft(mass * _DAMPING_FACTORS)


def masses(transformed: Transform) -> Floats:
    """Return the probabilities on the grid: the inverse of `transform`."""
    return np.fft.irfft(transformed, CELLS) / _DAMPING_FACTORS


def sums(transformed: Transform) -> tuple[float, float]:
    """Return the total probability on the grid and its first moment in cells, without inverting the transform."""
    total, mean = _MOMENT_WEIGHTS @ transformed.view(np.float64)
    return float(total), float(mean)


def power(transformed: Transform, exponent: float) -> Transform:
    """Return a real power of a transform. The polar form is three times as fast as numpy's complex power."""
    angle = exponent * np.angle(transformed)
    magnitude = np.abs(transformed) ** exponent
    return np.asarray(magnitude * np.cos(angle) + 1j * (magnitude * np.sin(angle)))


def _parseval_weights(values: Floats) -> Floats:
    """Return the weights of a transform's real and imaginary parts that give ``sum(probabilities * values)``."""
    multiplicity = np.full(CELLS // 2 + 1, 2.0)
    multiplicity[[0, -1]] = 1.0
    return (np.fft.rfft(values / _DAMPING_FACTORS) * multiplicity / CELLS).view(np.float64)


_MOMENT_WEIGHTS = np.array([_parseval_weights(np.ones(CELLS)), _parseval_weights(np.arange(CELLS, dtype=float))])

NO_DELAY: Transform = np.ones(CELLS // 2 + 1, np.complex128)
"""The transform of a time of zero."""

NEVER: Transform = np.zeros(CELLS // 2 + 1, np.complex128)
"""The transform of a time beyond any grid."""


@dataclass(frozen=True, eq=False)
class ServiceTime(ArrayHolder):
    """The distribution of the time for which a request occupies a worker, on a grid.

    Attributes
    ----------
    step : float
        Seconds between two grid points.
    mean : float
        In seconds.
    limited_mean : float64[CELLS + 1]
        ``E[min(service time, t)]`` at the grid points.
    survival : float64[CELLS + 1]
        ``P(service time > t)`` at the grid points.
    mean_residual : float, optional
        Mean remaining time of a service in progress, up to the end of the grid, if the distribution fits on it.
    """

    step: float
    mean: float
    limited_mean: Floats
    survival: Floats
    mean_residual: float | None = None

    @counted_property
    def transform(self) -> Transform:
        """The transform of the service time."""
        return transform(_mass(self.limited_mean, self.step))

    @property
    def scv(self) -> float:
        """The squared coefficient of variation."""
        return 2 * self.step**2 * float(np.arange(len(self.survival)) @ self.survival) / self.mean**2 - 1

    def faster(self, servers: int) -> Transform:
        """Return the transform of the service time divided by `servers`."""
        return transform(_mass(_sped_up(self.limited_mean, servers), self.step))

    def _residual_survival(self) -> Floats:
        """Return the survival function of the residual service time."""
        return np.maximum(1 - self.limited_mean / self.mean, 0.0)

    def _residual_limited_mean(self) -> Floats:
        """Return the integral of that function from 0 to each grid point."""
        integral = _integral(self._residual_survival(), -self.survival / self.mean, self.step)
        if self.mean_residual is None:
            return integral
        if not integral[-1]:  # the service ends before the first grid point
            return np.where(np.arange(len(integral)) > 0, self.mean_residual, 0.0)
        return integral * (self.mean_residual / integral[-1])

    def residual(self, servers: int) -> Transform:
        """Return the transform of the residual service time divided by `servers`."""
        return transform(_mass(_sped_up(self._residual_limited_mean(), servers), self.step))

    def late_residual(self, kept_share: float, scv: float) -> Transform:
        """Return the transform of a residual service time with the same mean, as calls meet it that arrive regularly.

        They wait only for what remains after a delay, which is `kept_share` of the mean. With a heavy tail, they meet
        fewer but longer rests. Otherwise, or if the delay exceeds the grid, the result is `residual`.
        """
        limited_mean = self._residual_limited_mean()
        times = self.step * np.arange(CELLS + 1)
        skipped_seconds = (1 - kept_share) * self.mean * (1 + scv) / 2
        delay = np.interp(skipped_seconds, limited_mean, times)
        beyond_grid = np.maximum(times + delay - times[-1], 0.0) * (limited_mean[-1] - limited_mean[-2]) / self.step
        mass = _mass(
            (np.interp(times + delay, times, limited_mean) + beyond_grid - skipped_seconds) / kept_share, self.step
        )
        return transform(mass) if mass[0] > 0 and skipped_seconds < limited_mean[-1] else self.residual(1)

    def first_free(self, servers: int) -> Transform:
        """Return the transform of the time until the first of `servers` busy servers is free."""
        survival = self._residual_survival()
        slope = -servers * survival ** (servers - 1) * self.survival / self.mean
        return transform(_mass(_integral(survival**servers, slope, self.step), self.step))


def _integral(values: Floats, slopes: Floats, step: float) -> Floats:
    """Integrate a decreasing function from 0 to each grid point, given its values and slopes."""
    cell_areas = step / 2 * (values[1:] + values[:-1]) + step**2 / 12 * (slopes[:-1] - slopes[1:])
    return np.concatenate([[0.0], np.cumsum(np.clip(cell_areas, step * values[1:], step * values[:-1]))])


def _mass(limited_mean: Floats, step: float) -> Floats:
    """Return probabilities on the grid with the same mean, given ``E[min(X, t)]``."""
    return np.concatenate(
        [[1 - limited_mean[1] / step], (2 * limited_mean[1:-1] - limited_mean[:-2] - limited_mean[2:]) / step]
    )


def _sped_up(limited_mean: Floats, speed: int) -> Floats:
    """Return ``E[min(X / speed, t)]``, given ``E[min(X, t)]``; the tail of X beyond the grid is dropped."""
    if speed == 1:
        return limited_mean
    index = np.minimum(speed * np.arange(len(limited_mean)), len(limited_mean) - 1)
    return limited_mean[index] / speed


@array_cache(maxsize=MAX_CACHED_TIMES)
def discretize(latency: Latency, width: float) -> ServiceTime:
    """Return a latency distribution on the grid that ends at `width` seconds."""
    step = width / CELLS
    times = step * np.arange(CELLS + 1)
    if isinstance(latency, Constant):
        return ServiceTime(
            step=step,
            mean=latency.value,
            limited_mean=np.minimum(times, latency.value),
            survival=(times < latency.value).astype(float),
        )
    survival = latency.sf(times)
    midpoint_survival = latency.sf(times[:-1] + step / 2)
    limited_mean = np.concatenate([[0.0], np.cumsum(step / 6 * (survival[:-1] + 4 * midpoint_survival + survival[1:]))])
    if survival[-1] < NEGLIGIBLE_TAIL:  # the distribution fits, so even a coarse grid must give the exact means
        mean_on_grid, mean_residual = _limited_means(latency, width)
        limited_mean *= mean_on_grid / limited_mean[-1]
        return ServiceTime(
            step=step, mean=latency.mean(), limited_mean=limited_mean, survival=survival, mean_residual=mean_residual
        )
    return ServiceTime(step=step, mean=latency.mean(), limited_mean=limited_mean, survival=survival)


def _limited_means(latency: Latency, width: float) -> tuple[float, float]:
    """Return the means of a service time and of the remaining time of one in progress, both limited to `width`.

    The few calls beyond the grid can cause most of the variance. A sum of rectangles, which bounds the rest from
    above, shows whether they matter.
    """
    mean = latency.mean()
    times = np.concatenate([[0.0], np.geomspace(min(mean, width) / 100, width, 1024)])
    mean_square = float(latency.sf(times[:-1]) @ np.diff(times**2))
    if latency.var() + mean**2 <= mean_square:
        return mean, (latency.var() / mean + mean) / 2
    late_times = width * np.geomspace(1.0, 1e6, 257)
    mean_beyond = float(latency.sf(np.sqrt(late_times[:-1] * late_times[1:])) @ np.diff(late_times))
    return mean - mean_beyond, (mean_square / 2 + width * mean_beyond) / mean


def from_masses(mass: Floats, step: float, mean: float) -> ServiceTime:
    """Return the service time with the given probabilities at the grid points."""
    survival = np.maximum(1 - np.cumsum(mass), 0.0)
    return ServiceTime(
        step=step,
        mean=mean,
        limited_mean=np.concatenate([[0.0], step * np.cumsum(survival)]),
        survival=np.append(survival, survival[-1]),
    )


def lengthened(work: ServiceTime, seconds: float) -> ServiceTime:
    """Return a service time that includes an exponential wait with a mean of some seconds."""
    if not seconds:
        return work
    wait = discretize(Exponential(seconds), work.step * CELLS).transform
    return from_masses(masses(work.transform * wait), work.step, work.mean + seconds)


@array_cache(maxsize=MAX_CACHED_TIMES)
def residuals(work: ServiceTime, servers: int) -> tuple[Transform, Transform, Transform]:
    """Return the three transforms of an M/G/c wait, after Tijms.

    They are the time until the first busy server is free, the residual service time divided by `servers`, and the
    service time divided by `servers`.
    """
    return work.first_free(servers), work.residual(servers), work.faster(servers)
