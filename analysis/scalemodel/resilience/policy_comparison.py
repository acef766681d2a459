"""Comparing policies on the same outage, and by the highest load from which each recovers."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..display import PALETTE, Shown, axes, format_share, format_time
from ..errors import InputError
from ..latency.data import LatencyLike
from .policy import Policy
from .recovery import Recovery, simulate_outage


@dataclass(frozen=True, eq=False, repr=False)
class PolicyComparison(Shown):
    """Policies side by side, as returned by `compare_policies`.

    Attributes
    ----------
    recoveries : dict of str to Recovery
        The outcome of the outage with each policy.
    highest_loads : dict of str to float
        The highest load from which the system recovers, as a fraction of the capacity in whole percentage points.
    """

    recoveries: dict[str, Recovery]
    highest_loads: dict[str, float]

    @property
    def first_back(self) -> str | None:
        """The first policy with which the system recovers, if there is one."""
        return next((name for name, recovery in self.recoveries.items() if recovery.recovers), None)

    @property
    def advice(self) -> str:
        """Whether the system recovers with the first (current) policy, and what to change if it does not."""
        if self.load >= 1:
            load_text = format_share(self.load)
            return f"No. The load is {load_text} of capacity even without an outage, so add capacity first"
        current_policy = next(iter(self.recoveries))
        outage_text = f"an outage of {format_time(self.recoveries[current_policy].stall)}"
        if self.first_back is None:
            return f"No. None of these changes helps after {outage_text}, so add capacity first"
        seconds = self.recoveries[self.first_back].seconds
        recovery_text = f"the servers recover {format_time(seconds) if seconds else 'immediately'} after {outage_text}"
        if self.first_back == current_policy:
            return f"Yes. With the current client settings, {recovery_text}"
        return f"No. With {self.first_back}, {recovery_text}"

    @property
    def load(self) -> float:
        """The load as a fraction of the capacity."""
        recovery = next(iter(self.recoveries.values()))
        return recovery.rate / recovery.capacity

    @property
    def title(self) -> str:
        """What the table shows."""
        recovered_count = sum(recovery.recovers for recovery in self.recoveries.values())
        duration_text = format_time(next(iter(self.recoveries.values())).stall)
        load_text = format_share(self.load)
        policy_count = len(self.recoveries)
        return (
            f"{recovered_count} of {policy_count} policies recover from an outage of {duration_text} "
            f"at a load of {load_text}"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return a row per policy."""
        return pd.DataFrame(
            {
                "policy": name,
                "back after [s]": recovery.seconds,
                "requests that fail": recovery.failed,
                "comes back up to a load of [%]": 100 * self.highest_loads[name],
            }
            for name, recovery in self.recoveries.items()
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the highest recoverable load for each policy, with the current load."""
        ax = axes(ax, height=1.2 + 0.4 * len(self.recoveries))
        names = list(self.recoveries)[::-1]
        colours = [PALETTE[0] if self.recoveries[name].recovers else PALETTE[3] for name in names]
        ax.barh(names, [100 * self.highest_loads[name] for name in names], color=colours)
        ax.axvline(100 * self.load, color="black", linestyle="--")
        ax.set_xlim(0, 100)
        ax.grid(axis="y", visible=False)
        ax.set_xlabel("highest recoverable load (% of capacity; dashed: planned load)")
        ax.set_title(self.title, fontsize="medium")
        return ax


def compare_policies(
    policies: Mapping[str, Policy],
    capacity: float,
    rate: float,
    service: LatencyLike | float = 0.005,
    *,
    stall: float = 10.0,
    clients: int | None = None,
    within: float = 600.0,
    seed: int = 0,
) -> PolicyComparison:
    """Simulate an outage with each policy, and find the highest load from which the servers recover.

    Parameters
    ----------
    policies : mapping of str to Policy
        The policies by name, with the easiest change first.
    capacity, rate, service, stall, clients, within, seed
        As for `simulate_outage`.

    Examples
    --------
    >>> from scalemodel.resilience import Policy, Retries, TokenBudget
    >>> today = Policy(retries=Retries(3))
    >>> safer = Policy(retries=Retries(3), budget=TokenBudget())
    >>> both = compare_policies({"today": today, "with a budget": safer}, capacity=10_000, rate=5_000)
    >>> both.first_back, both.highest_loads["today"]
    ('with a budget', 0.32)
    """
    if not policies:
        raise InputError("there are no policies to compare: give a mapping from names to policies")
    outage_at = partial(
        simulate_outage, capacity, service=service, stall=stall, clients=clients, within=within, seed=seed
    )
    highest_loads = {
        name: _highest_load(partial(outage_at, policy=policy), capacity) for name, policy in policies.items()
    }
    return PolicyComparison({name: outage_at(rate, policy=policy) for name, policy in policies.items()}, highest_loads)


def _highest_load(outage_at: partial[Recovery], capacity: float) -> float:
    """Return the highest load in whole percentage points from which a system recovers, or 0."""
    low, high = 0, 100
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (middle, high) if outage_at(middle * capacity / 100).recovers else (low, middle)
    return low / 100
