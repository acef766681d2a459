"""Phase-type latencies: the time to absorption of a Markov chain."""

from dataclasses import dataclass, field
from functools import cached_property

import numpy as np
from numpy.typing import ArrayLike

from .._base import check as _check
from .._base.arrays import Floats
from ..errors import InputError
from ._kernels import phases as kernels
from .base import Latency


@dataclass(frozen=True, eq=False, init=False)
class PhaseType(Latency):
    """The time to absorption of a Markov chain, for stages in series, in parallel or with loops.

    Computed exactly by uniformisation, with relative accuracy far into the tail.

    Parameters
    ----------
    start : array of float, shape (m,)
        The probability of starting in each phase. Any remainder to 1 is absorbed immediately.
    generator : array of float, shape (m, m)
        Transition rates per second from row to column. The diagonal holds minus the total rate of leaving each phase,
        so the absorption rate is minus the row sum.

    Examples
    --------
    Two stages of 1 ms, the second of which is repeated one time in ten:

    >>> law = PhaseType([1, 0], [[-1000, 1000], [0, -900]])
    >>> round(law.mean(), 6), round(law.quantile(0.999), 6)
    (0.002111, 0.009774)

    References
    ----------
    Neuts, "Matrix-Geometric Solutions in Stochastic Models" (1981), chapter 2. Jensen, "Markoff chains as an aid in
    the study of Markoff processes", Skandinavisk Aktuarietidskrift 36 (1953): uniformisation.
    """

    start: Floats
    generator: Floats = field(repr=False)

    def __init__(self, start: ArrayLike, generator: ArrayLike) -> None:
        start_probabilities = _check.amounts(start, "the start of a phase-type latency")
        rates = _check.floats(generator, "generator").copy()
        if rates.shape != (len(start_probabilities), len(start_probabilities)):
            raise InputError(
                f"the generator of a phase-type latency must have {len(start_probabilities)} rows and columns, "
                f"one per phase (got shape {rates.shape})"
            )
        if not start_probabilities.sum() <= 1 + 1e-12:
            raise InputError(f"the start probabilities must add up to at most 1 (got {start_probabilities.sum():g})")
        off_diagonal = rates[~np.eye(len(start_probabilities), dtype=bool)]
        if not (np.isfinite(rates).all() and (off_diagonal >= 0).all() and (rates.diagonal() < 0).all()):
            raise InputError(
                "the generator has a rate of the wrong sign: rates must be finite, negative on the diagonal and 0 or "
                "more elsewhere"
            )
        if not (rates.sum(axis=1) <= 1e-9 * -rates.diagonal()).all():
            raise InputError(
                "a row of the generator adds up to more than 0: the diagonal must be minus the sum of the other "
                "rates and the absorption rate"
            )
        is_reachable = (
            np.linalg.matrix_power((rates != 0) + np.eye(len(start_probabilities)), len(start_probabilities)) > 0
        )
        can_absorb = rates.sum(axis=1) < -1e-12 * -rates.diagonal()
        if not is_reachable[:, can_absorb].any(axis=1).all():
            raise InputError("absorption must be reachable from every phase of a phase-type latency")
        vars(self).update(start=_check.read_only(start_probabilities), generator=_check.read_only(rates))

    @property
    def description(self) -> str:
        """The distribution in a few words."""
        return f"phase-type with {len(self.start)} phases"

    @cached_property
    def _moments(self) -> tuple[float, float]:
        """The mean and the variance, from the moments of the time to absorption from each phase."""
        means = np.linalg.solve(-self.generator, np.ones(len(self.start)))
        mean_squares = 2 * np.linalg.solve(-self.generator, means)
        mean = float(self.start @ means)
        return mean, float(self.start @ mean_squares) - mean**2

    @cached_property
    def _chain(self) -> tuple[Floats, float, Floats, Floats]:
        """The jump matrix, the jump rate, the matrices for strides of doubling length, and the absorption rates."""
        jump_rate = float(-self.generator.diagonal().min())
        jump_matrix = np.maximum(self.generator / jump_rate + np.eye(len(self.start)), 0.0)
        stride_matrices = [kernels.stride(jump_matrix)]
        for _ in range(1, kernels.LEVELS):
            stride_matrices.append(stride_matrices[-1] @ stride_matrices[-1])
        return jump_matrix, jump_rate, np.array(stride_matrices), np.maximum(-self.generator.sum(axis=1), 0.0)

    def _survival(self, t: Floats) -> tuple[Floats, Floats]:
        jump_matrix, jump_rate, stride_matrices, absorption_rates = self._chain
        return kernels.survival(t, self.start.copy(), jump_matrix, jump_rate, stride_matrices, absorption_rates)

    def _tails(self, t: Floats, left: bool = False) -> tuple[Floats, Floats]:
        above = np.where(t <= 0, 1.0, self._survival(t)[0]) if left else self._survival(t)[0]
        return 1.0 - above, above

    def _pdf(self, t: Floats) -> Floats:
        return self._survival(t)[1]

    @property
    def _knots(self) -> Floats:
        return np.zeros(1)

    @property
    def _jumps(self) -> Floats:
        return np.zeros(1 if self.start.sum() < 1 - 1e-12 else 0)

    @property
    def _spread(self) -> float:
        return self.mean() or 1e-300
