"""Durability with wear-out or infant mortality: Weibull lifetimes, by importance sampling."""

import math
from dataclasses import dataclass

import numpy as np
lazy import pandas as pd

from .._base.check import duration, quoted, whole
from ..display import Shown, nines
from ..errors import InputError, InputTypeError
from ..latency import Constant, Exponential, Weibull
from ..streams import stream
from ..units import years
from ._kernels import lifetimes as kernels
from .codes import ReedSolomon, Replicas

MISSIONS_PER_STREAM = 2**13
"""Missions that share a stream of random numbers."""


@dataclass(frozen=True)
class SimulatedDurability(Shown):
    """An estimate of the probability of loss within a mission.

    Attributes
    ----------
    code : Replicas or ReedSolomon
        The redundancy scheme of the item.
    mission : float
        The period in which losses are counted, in seconds.
    loss_probability, standard_error : float
        The estimated probability that the item is lost within the mission, and the standard error of that estimate.
    losses : int
        Simulated missions that ended in a loss. The simulation raises the failure rates, so ``losses / samples`` is not
        the loss probability.
    samples : int
        The number of simulated missions.
    """

    code: Replicas | ReedSolomon
    mission: float
    loss_probability: float
    standard_error: float
    losses: int
    samples: int

    @property
    def nines(self) -> float:
        """Nines over the mission."""
        return nines(self.loss_probability)

    @property
    def relative_error(self) -> float:
        """The standard error divided by the estimate."""
        return self.standard_error / self.loss_probability

    @property
    def title(self) -> str:
        """The verdict in one line."""
        return f"{self.code}: loss probability {self.loss_probability:.3g} ± {100 * self.relative_error:.1g}%"

    def to_frame(self) -> pd.DataFrame:
        """Return one row of figures, with a 95% interval.

        The columns are ``code`` (text), ``mission_years``, ``loss_probability`` with the ends of its interval,
        ``loss_probability_low`` and ``loss_probability_high``, and ``relative_error`` (a fraction of the estimate).
        """
        p = self.loss_probability
        error = self.standard_error
        row = {"code": str(self.code), "mission_years": self.mission / years, "loss_probability": p}
        interval = {"loss_probability_low": max(0.0, p - 1.96 * error), "loss_probability_high": p + 1.96 * error}
        return pd.DataFrame([row | interval | {"relative_error": self.relative_error}])


def simulate_durability(
    code: Replicas | ReedSolomon,
    lifetime: Weibull | Exponential,
    repair: float | Constant | Exponential | Weibull,
    mission: float = years,
    age: float = 0.0,
    crews: int | None = None,
    samples: int = 100_000,
    seed: int = 0,
) -> SimulatedDurability:
    """Return the loss probability of an item whose nodes wear out or fail early, by importance sampling.

    Hazard rates are raised while a shard is missing, so that losses are frequent, and each loss is weighted by its
    likelihood ratio. A replaced node starts as new.

    Parameters
    ----------
    code : Replicas or ReedSolomon
        The redundancy scheme of an item. Each shard is on its own node.
    lifetime : Weibull or Exponential
        The lifetime of a node in seconds. A shape below 1 models infant mortality, and a shape above 1 models wear-out.
    repair : float, duration, Constant, Exponential or Weibull
        Seconds to rebuild a shard; a number or a duration means a constant time.
    mission : float or duration
        The period in seconds within which losses are counted. By default, one year.
    age : float or duration
        The initial age of all nodes in seconds.
    crews : int, optional
        The number of concurrent repairs. It must be 1, or None for no limit.
    samples : int
        The number of simulated missions, 2 or more. If none ends in a loss, the call raises an error.
    seed : int
        The same seed gives the same result.

    Returns
    -------
    SimulatedDurability
        `loss_probability` is the probability that the item is lost within the mission, with its `standard_error`.
        `nines` is the same figure in nines.

    Examples
    --------
    >>> from scalemodel.latency import Weibull
    >>> from scalemodel.units import years
    >>> wear = Weibull(scale=30 * years, shape=0.75)
    >>> answer = simulate_durability(ReedSolomon(6, 3), wear, repair=6 * 3600.0, age=years, samples=20_000)
    >>> answer.relative_error < 0.2, 11 < answer.nines < 13
    (True, True)
    """
    if not isinstance(code, (Replicas, ReedSolomon)):
        raise InputTypeError(f"code must be Replicas(n) or ReedSolomon(k, m) (got {quoted(code)})")
    if not isinstance(lifetime, (Weibull, Exponential)):
        raise InputTypeError(f"lifetime must be Weibull(scale, shape) or Exponential(mean) (got {quoted(lifetime)})")
    scale, shape = _scale_and_shape(lifetime)
    if isinstance(repair, (Weibull, Exponential)):
        repair_scale, repair_shape = _scale_and_shape(repair)
        mean_repair = float(repair.mean())
    else:
        repair_time = repair.value if isinstance(repair, Constant) else repair
        repair_scale = mean_repair = duration(repair_time, "repair", may_be_zero=False)
        repair_shape = 0.0
    if crews not in (None, 1):
        raise InputError(f"crews must be 1, or None for unlimited concurrent repairs (got {quoted(crews)})")
    mission = duration(mission, "mission", may_be_zero=False)
    age = duration(age, "age")
    sample_count = whole(samples, "samples", 2, 10**9)
    n = code.shards
    mean_hazard = (((age + mission) / scale) ** shape - (age / scale) ** shape) / mission
    if not mean_hazard > 0:
        raise InputError("no node fails within the mission: give a longer mission or a shorter lifetime")
    # Factors on the hazard rate: one for a healthy item, and one while a shard is missing.
    healthy_boost = max(1.0, 1 / (n * mean_hazard * mission))
    degraded_boost = max(healthy_boost, 0.5 / (n * mean_hazard * mean_repair))
    weights = np.empty(sample_count)
    for chunk, start in enumerate(range(0, sample_count, MISSIONS_PER_STREAM)):
        chunk_weights = weights[start : start + MISSIONS_PER_STREAM]
        kernels.lives(
            stream(seed, chunk), chunk_weights, n, code.resilience, scale, shape, age,
            repair_scale, repair_shape, crews == 1, mission, healthy_boost, degraded_boost,
        )  # fmt: skip
    losses = int((weights > 0).sum())
    if not losses:
        raise InputError(f"none of {sample_count} missions ended in a loss: give more samples or a longer mission")
    return SimulatedDurability(
        code=code,
        mission=mission,
        loss_probability=float(weights.mean()),
        standard_error=float(weights.std(ddof=1)) / math.sqrt(sample_count),
        losses=losses,
        samples=sample_count,
    )


def _scale_and_shape(distribution: Weibull | Exponential) -> tuple[float, float]:
    """Return scale and shape of a Weibull distribution; an exponential one has shape 1."""
    return (
        (float(distribution.scale), float(distribution.shape))
        if isinstance(distribution, Weibull)
        else (float(distribution.mean()), 1.0)
    )
