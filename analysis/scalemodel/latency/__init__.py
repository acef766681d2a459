"""Latency distributions, and the operations that combine them.

A `Latency` provides `cdf`, `sf`, `pdf`, `quantile`, `isf`, `mean`, `var`, `sample` and `plot`. Results are exact where
a closed form exists, and otherwise come from polynomials with a stated `error` (`Latency.on_grid`). They stay accurate
far into the tail, even if the variance is infinite.

- Create one from a distribution (`Exponential`, `LogNormal`, `Pareto`, …), from data (`Empirical`, `Histogram`, `fit`),
  or from a dashboard (`from_percentiles`, `from_histogram`).
- Combine them with ``a + b``, ``a + 3 * ms``, ``2 * a``, `kth_of`, `fastest`, `slowest` and `fan_out`. Use `shared`,
  `common_shock` and `correlated` for parts that are slow at the same time.
- Model the caller with `timeout`, `retry`, `hedged`, `hedge_curve` and `optimal_hedge`. For the effect of hedging on
  busy servers, see `scalemodel.resilience`.

>>> from scalemodel.latency import LogNormal, kth_of
>>> from scalemodel.units import ms
>>> disk, slow = LogNormal(2 * ms, sigma=0.5), LogNormal(6 * ms, sigma=0.8)
>>> round(1e3 * kth_of(2, [disk, disk, slow]).quantile(0.999), 2)
8.76
"""

from typing import TYPE_CHECKING

from .._base.type_checks import check_kinds

if TYPE_CHECKING:
    from .base import Latency as Latency
    from .calls import Capped as Capped
    from .calls import Retried as Retried
    from .calls import Truncated as Truncated
    from .calls import retry as retry
    from .calls import timeout as timeout
    from .calls import truncated as truncated
    from .data import Discrete as Discrete
    from .data import Empirical as Empirical
    from .data import Histogram as Histogram
    from .data import Interpolated as Interpolated
    from .data import from_histogram as from_histogram
    from .data import from_percentiles as from_percentiles
    from .dependence import Correlated as Correlated
    from .dependence import Shared as Shared
    from .dependence import common_shock as common_shock
    from .dependence import correlated as correlated
    from .dependence import shared as shared
    from .families import Constant as Constant
    from .families import Erlang as Erlang
    from .families import Exponential as Exponential
    from .families import Gamma as Gamma
    from .families import Hyperexponential as Hyperexponential
    from .families import LogNormal as LogNormal
    from .families import Mixture as Mixture
    from .families import Pareto as Pareto
    from .families import Uniform as Uniform
    from .families import Weibull as Weibull
    from .fitting import FAMILIES as FAMILIES
    from .fitting import Fit as Fit
    from .fitting import fit as fit
    from .hedging import HedgeCurve as HedgeCurve
    from .hedging import Hedged as Hedged
    from .hedging import Max as Max
    from .hedging import Min as Min
    from .hedging import Percentile as Percentile
    from .hedging import delay as delay
    from .hedging import hedge_curve as hedge_curve
    from .hedging import hedged as hedged
    from .hedging import optimal_hedge as optimal_hedge
    from .hedging import p50 as p50
    from .hedging import p75 as p75
    from .hedging import p90 as p90
    from .hedging import p95 as p95
    from .hedging import p99 as p99
    from .hedging import p999 as p999
    from .order import KthOf as KthOf
    from .order import fan_out as fan_out
    from .order import fastest as fastest
    from .order import kth_of as kth_of
    from .order import slowest as slowest
    from .phases import PhaseType as PhaseType
    from .sums import Affine as Affine
    from .sums import Sum as Sum
    from .table import Tabulated as Tabulated

check_kinds(__name__)
