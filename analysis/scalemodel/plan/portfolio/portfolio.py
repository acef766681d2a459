"""What must we order for all our clusters, by when, and what is the budget?"""

from dataclasses import dataclass
from pathlib import Path
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..._base.forwarded import forwarded
from ..._base.progress import steps
from ..._base.terminal import bullet, table_text, wrap
from ..._io.files import write_whole
from ..._sweeps.pickled import OfOneRelease
from ...display import Shown, html_table, html_text, small
from ..file.inputs.kept_files import warn_about_changed_files
from ..forecasting.limits import LIMIT_COLUMNS, limit_rows
from ..forecasting.step_wording import MAX_UNBROKEN_CELL
from ..questions.answer.tables import plain
from ..questions.forecast import DATE_TYPE, Forecast
from . import wording
from .analysis import ORDER_COLUMNS, PortfolioAnalysis, analysis_of
from .chart import draw
from .selection import PlanSource, distinct_plans
lazy from ..._pages.page import picture
lazy from ..evaluation.report_file import check_report_path, source
lazy from ..report.page import render_page
lazy from ..report.sections import member_section


@dataclass(frozen=True, eq=False, repr=False)
class Portfolio(Shown, OfOneRelease):
    """The orders and the budget of several plans. Each plan's figures are those of its own forecast."""

    _analysis: PortfolioAnalysis

    overdue = forwarded("_analysis", PortfolioAnalysis.overdue)
    budget = forwarded("_analysis", PortfolioAnalysis.budget)
    totals = forwarded("_analysis", PortfolioAnalysis.totals)

    @property
    def decision(self) -> str:
        """The next order, a second one within a month of it, and the number of overdue orders, without a full stop."""
        return wording.decision(self._analysis)

    title = decision

    @property
    def forecasts(self) -> dict[str, Forecast]:
        """The forecast of each plan, by its name."""
        return {member.name: member.forecast for member in self._analysis.members}

    @property
    def notes(self) -> tuple[str, ...]:
        """What the totals lack or rest on, the warnings about the inputs, and the plans that were added up."""
        return tuple(wording.notes(self._analysis))

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each step of each plan, by date.

        The column ``plan`` has the name of the plan, and ``firm`` and ``overdue`` are booleans. ``added_cost`` is what
        the step adds to the cost per year, in the ``currency`` of the plan's budget. The others are those of
        `Forecast.steps`. The nodes that are given back after an event have a row too, in which ``added`` and
        ``added_cost`` are negative.
        """
        types: dict[str, Any] = {"order_by": DATE_TYPE, "month": DATE_TYPE, "nodes": "Int64"}
        types |= {"firm": bool, "overdue": bool, "added_cost": float}
        return pd.DataFrame(self._analysis.order_rows, columns=ORDER_COLUMNS).astype(types)

    orders = property(to_frame)

    @property
    def limits(self) -> pd.DataFrame:
        """A DataFrame with a row for each resource of each plan, in the order in which they run out.

        The column ``plan`` has the name of the plan, and the others are those of `Forecast.limits`. ``months`` counts
        from the date of that plan.
        """
        frames = [forecast.limits.assign(plan=name) for name, forecast in self.forecasts.items()]
        frame = pd.concat(frames).sort_values("runs_out", kind="stable", ignore_index=True)
        return frame[["plan", *LIMIT_COLUMNS]]

    def to_dict(self) -> dict[str, Any]:
        """Return the answer for JSON: its ``orders``, ``limits``, ``budget`` and ``totals``, and each forecast."""
        fields = {"decision": self.decision, "start": self._analysis.start, "overdue": self.overdue}
        tables = {name: getattr(self, name).to_dict("records") for name in ("budget", "totals")}
        plans = [
            {"plan": member.name, "file": member.plan.file, "forecast": member.forecast.to_dict()}
            for member in steps(self._analysis.members, "Explaining the forecasts")
        ]
        limits = [{"plan": member.name} | limit_rows(member.outlook, [row])[0] for member, row in self._analysis.limits]
        rows = {"orders": self._analysis.order_rows, "limits": limits}
        return dict(plain({**fields, **rows, **tables, "notes": self.notes, "plans": plans}))

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the expected cost of each quarter by plan, and the high cost of all plans.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes for the first currency. By default, a new figure has a panel for each currency.
        """
        return draw(self._analysis, ax)

    def report(self, path: str | Path) -> Path:
        """Write a self-contained HTML page with the orders, the budget and each forecast, and return its path.

        Parameters
        ----------
        path : str or Path
            The HTML file. Its folder must exist. Only an earlier report or an empty file is replaced.
        """
        analysis = self._analysis
        check_report_path(Path(path), [member.plan for member in analysis.members])
        growths = wording.growths(analysis)
        page = render_page(
            "portfolio.html.j2",
            title="Orders and budget",
            decision=self.decision,
            is_urgent=self.overdue > 0 or any(map(wording.missed_targets, analysis.members)),
            totals=wording.totals(analysis),
            tables=wording.tables(analysis),
            chart=picture(self.plot()),
            growths=growths,
            notes=[note for note in self.notes if note not in growths],
            sections=[
                member_section(member.name, member.forecast, is_missed=bool(wording.missed_targets(member)))
                for member in steps(analysis.members, "Drawing the forecasts")
            ],
            source=" ".join(source(member.plan.file, member.plan._overrides) for member in analysis.members),
        )
        write_whole(Path(path), page)
        return Path(path)

    def full_text(self) -> str:
        """Return the text of ``scalemodel forecast --all``, which adds the full forecast of each plan."""
        forecasts = steps(self.forecasts.items(), "Explaining the forecasts")
        return "\n\n\n".join([str(self), *(f"{name}:\n\n{own.full_text()}" for name, own in forecasts)])

    def __str__(self) -> str:
        tables = (table_text(table.items(), MAX_UNBROKEN_CELL) for table in wording.tables(self._analysis))
        totals = "\n".join([wrap(wording.totals(self._analysis)), *map(bullet, self.notes)])
        return "\n\n".join([wrap(f"{self.decision}."), *tables, totals])

    def _repr_html_(self) -> str:
        tables = "\n".join(html_table(table, rows=len(table)) for table in wording.tables(self._analysis))
        totals = f"<p>{html_text(wording.totals(self._analysis))}</p>"
        return f"<p><b>{html_text(self.decision)}.</b></p>\n{tables}\n{totals}{''.join(map(small, self.notes))}"


def forecast(plans: PlanSource, months: int | None = None, on_demand: float | None = None) -> Portfolio:
    """Forecast several plans to the same month, for one calendar of orders and one budget.

    Parameters
    ----------
    plans : str, Path, Plan or SystemPlan, or a list of them
        Plans, their files, or folders with plans. A file counts once, and a changed copy of it is another cluster. The
        file of a store counts only as a part of its system, if that is among the plans. A plan that grows, but has no
        date, starts today.
    months : int, optional
        The months of the budget, from the latest date of a plan. By default 12, or more to cover each plan's last dated
        event and its lead time.
    on_demand : float, optional
        The ratio of on-demand to reserved prices, as for `Plan.forecast`.

    Returns
    -------
    Portfolio
        `orders`, `limits`, `budget` and `totals` are frames. `notes` names each plan whose cost is missing or assumed.

    Examples
    --------
    >>> portfolio = forecast(["notebooks/growing.toml", "notebooks/launch.toml"])
    >>> portfolio.decision  # doctest: +ELLIPSIS
    'Shop: Order 3 nodes by 2027-08-01, and 6 more by 2027-09-01 (both provisional). As of 2026-11-30, no order ...'
    """
    selected_plans = distinct_plans(plans)
    warn_about_changed_files([dict(plan._tables) for plan in selected_plans])
    return Portfolio(analysis_of(selected_plans, months, on_demand))
