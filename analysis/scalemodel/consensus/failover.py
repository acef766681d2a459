"""The number of leader failures per year that fit in the error budget."""

import math
from dataclasses import dataclass

lazy import pandas as pd

from .. import display, units
from .._base import check as _check
from ..display import Shown, format_nines
from ..errors import InputError
from ..latency import Latency
from ..latency.data import LatencyLike
from ..latency.families import as_latency
from ..latency.outage_budget import outages_within_budget, overrun_probability
from .time_without_leader import ElectionDowntime


@dataclass(frozen=True, eq=False, repr=False)
class FailoverBudget(Shown):
    """The downtime from leader failures, compared with an SLO. See `failover_budget` for the fields."""

    downtime: Latency
    unavailability: float
    losses_per_year: float
    period: float
    risk: float

    @property
    def budget(self) -> float:
        """Seconds per period that are left for failovers."""
        return self.unavailability * self.period

    @property
    def downtime_per_year(self) -> float:
        """Expected seconds per year without a leader."""
        return self.losses_per_year * self.downtime.mean()

    @property
    def used(self) -> float:
        """The mean share of the budget that leader failures use."""
        return self.downtime_per_year / (self.budget * units.years / self.period)

    @property
    def losses_that_fit(self) -> float:
        """The number of leader failures per year whose expected downtime equals the budget."""
        return self.budget / self.period * units.years / self.downtime.mean()

    @property
    def losses_at_risk(self) -> float:
        """The number of random leader failures per year at which a period misses the SLO with probability `risk`."""
        return outages_within_budget(self.downtime, self.budget, self.risk) * units.years / self.period

    @property
    def chance_to_miss(self) -> float:
        """The probability that a period's failovers take longer than its budget."""
        return float(overrun_probability(self.downtime, self.losses_per_year * self.period / units.years, self.budget))

    @property
    def title(self) -> str:
        """The SLO, and the share of its budget that failovers use."""
        nines_text = format_nines(self.unavailability)
        used_text = display.format_share(self.used)
        return f"Failover budget at {nines_text}: {self.losses_per_year:g} leader failures per year use {used_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row: the downtime per failure, the budget, and the number of failures that fit."""
        row = {
            "downtime_mean_ms": 1e3 * self.downtime.mean(),
            "downtime_p99_ms": 1e3 * self.downtime.quantile(0.99),
            "budget_s": self.budget,
            "period_days": self.period / units.days,
            "losses_that_fit": self.losses_that_fit,
            "losses_at_risk": self.losses_at_risk,
            "losses_per_year": self.losses_per_year,
            "downtime_per_year_s": self.downtime_per_year,
            "used": self.used,
            "chance_to_miss": self.chance_to_miss,
        }
        return pd.DataFrame([row])


def failover_budget(
    downtime: ElectionDowntime | LatencyLike | float,
    unavailability: float,
    losses_per_year: float = 12.0,
    *,
    period: float = 30 * units.days,
    risk: float = 0.05,
) -> FailoverBudget:
    """Return the share of an SLO's error budget that leader failures use, and how many failures fit.

    Parameters
    ----------
    downtime : ElectionDowntime, Latency or float
        Seconds of downtime per leader failure.
    unavailability : float
        The unavailability that the SLO allows, such as 1e-4 for 99.99%, less what other causes use of it.
    losses_per_year : float
        Crashes, restarts, upgrades and moves of the leader.
    period : float
        The SLO period in seconds; one month by default.
    risk : float
        The acceptable probability of missing the SLO in a period; see `FailoverBudget.losses_at_risk`.

    Examples
    --------
    >>> budget = failover_budget(1.24, unavailability=1e-4, losses_per_year=365)
    >>> round(budget.losses_that_fit), round(budget.used, 3)
    (2545, 0.143)
    """
    distribution = downtime.latency if isinstance(downtime, ElectionDowntime) else as_latency(downtime, "the downtime")
    allowed_unavailability = _check.unavailability(unavailability, "the allowed unavailability", may_be_high=False)
    if not 0 < allowed_unavailability < 0.5:
        raise InputError(
            f"the allowed unavailability is {allowed_unavailability:g}: give a small fraction, such as 1e-4 for 99.99%"
        )
    if not 0 < distribution.mean() < math.inf:
        raise InputError(f"the mean downtime must be finite and above 0 (got {distribution.mean()})")
    return FailoverBudget(
        downtime=distribution,
        unavailability=allowed_unavailability,
        losses_per_year=_check.number(losses_per_year, "the number of leader failures per year"),
        period=_check.duration(period, "the period", may_be_zero=False),
        risk=_check.share(risk, "the risk", ends=False),
    )
