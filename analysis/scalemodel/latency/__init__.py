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

from .._base.type_checks import check_kinds
lazy from .base import Latency as Latency
lazy from .calls import Capped as Capped
lazy from .calls import Retried as Retried
lazy from .calls import Truncated as Truncated
lazy from .calls import retry as retry
lazy from .calls import timeout as timeout
lazy from .calls import truncated as truncated
lazy from .data import Discrete as Discrete
lazy from .data import Empirical as Empirical
lazy from .data import Histogram as Histogram
lazy from .data import Interpolated as Interpolated
lazy from .data import from_histogram as from_histogram
lazy from .data import from_percentiles as from_percentiles
lazy from .dependence import Correlated as Correlated
lazy from .dependence import Shared as Shared
lazy from .dependence import common_shock as common_shock
lazy from .dependence import correlated as correlated
lazy from .dependence import shared as shared
lazy from .families import Constant as Constant
lazy from .families import Erlang as Erlang
lazy from .families import Exponential as Exponential
lazy from .families import Gamma as Gamma
lazy from .families import Hyperexponential as Hyperexponential
lazy from .families import LogNormal as LogNormal
lazy from .families import Mixture as Mixture
lazy from .families import Pareto as Pareto
lazy from .families import Uniform as Uniform
lazy from .families import Weibull as Weibull
lazy from .fitting import FAMILIES as FAMILIES
lazy from .fitting import Fit as Fit
lazy from .fitting import fit as fit
lazy from .hedging import HedgeCurve as HedgeCurve
lazy from .hedging import Hedged as Hedged
lazy from .hedging import Max as Max
lazy from .hedging import Min as Min
lazy from .hedging import Percentile as Percentile
lazy from .hedging import delay as delay
lazy from .hedging import hedge_curve as hedge_curve
lazy from .hedging import hedged as hedged
lazy from .hedging import optimal_hedge as optimal_hedge
lazy from .hedging import p50 as p50
lazy from .hedging import p75 as p75
lazy from .hedging import p90 as p90
lazy from .hedging import p95 as p95
lazy from .hedging import p99 as p99
lazy from .hedging import p999 as p999
lazy from .order import KthOf as KthOf
lazy from .order import fan_out as fan_out
lazy from .order import fastest as fastest
lazy from .order import kth_of as kth_of
lazy from .order import slowest as slowest
lazy from .phases import PhaseType as PhaseType
lazy from .sums import Affine as Affine
lazy from .sums import Sum as Sum
lazy from .table import Tabulated as Tabulated

check_kinds(__name__)
