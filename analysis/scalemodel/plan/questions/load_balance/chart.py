"""The charts of the load on each node, and of the data by token assignment."""

import numpy as np
lazy import pandas as pd
lazy import seaborn as sns
lazy from matplotlib.axes import Axes

from ....display import PALETTE, axes
from .analysis import BalanceAnalysis
from .token_choices import TokenChoices

MAX_MARKED_NODES = 40


def draw_utilisations(balance: BalanceAnalysis, ax: Axes | None) -> Axes:
    """Draw the utilisation of each node as planned, with uniform keys, and with the advised change."""
    ax = axes(ax)
    planned = 100 * balance.utilisations
    uniform = 100 * balance.utilisations_with_uniform_keys
    rank = np.arange(1, len(planned) + 1)
    marker = "o" if len(rank) <= MAX_MARKED_NODES else ""
    ax.fill_between(rank, uniform, planned, color=PALETTE[1], alpha=0.15, linewidth=0)
    ax.plot(rank, planned, marker=marker, markersize=4, color=PALETTE[1], label="planned key popularity")
    ax.plot(rank, uniform, marker=marker, markersize=4, color=PALETTE[0], label="uniform key popularity")
    peak_after_fix = balance.peak_after_fix
    change = balance.balancing_change
    if change and peak_after_fix and peak_after_fix.model.design.nodes == balance.plan.design.nodes:
        better_tokens = None if balance.token_choices is None else balance.token_choices.better_choice
        label = f"planned key popularity, {better_tokens or change.label}"
        ax.plot(rank, 100 * balance.utilisations_in(peak_after_fix), color=PALETTE[2], label=label)
    plural = "primaries" if balance.unit == "primary" else f"{balance.unit}s"
    ax.set(xlabel=f"{plural}, ranked by load", ylabel="utilisation at peak (%)")
    ax.set_ylim(0, 110 * max(balance.utilisations[0], 1e-9))
    ax.locator_params(axis="x", integer=True)
    ax.set_title(f"Utilisation of each {balance.unit}")
    ax.legend(loc="lower left")
    return ax


def draw_token_choices(choices: TokenChoices, title: str, ax: Axes | None) -> Axes:
    """Draw the excess data on the fullest node, with a dot for each random draw of the tokens."""
    ax = axes(ax, height=1.4 + 0.5 * len(choices.options_by_name))
    rows = [(name, 100 * (ratio - 1)) for name, ratios in choices.fullest_by_name.items() for ratio in ratios]
    frame = pd.DataFrame(rows, columns=["tokens", "excess"])
    sns.stripplot(frame, x="excess", y="tokens", ax=ax, color=PALETTE[0], size=7, alpha=0.5, jitter=False)
    ax.set(xlabel="excess data on the fullest node (% above average)", ylabel="", xlim=(0, None), title=title)
    return ax
