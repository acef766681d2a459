"""Does the cluster recover by itself after an outage, or do retries keep it down?"""

import math
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import Shown, format_time
from ...cluster_model.design.clients import MAX_RECOVERY_TIME
from ...cluster_model.state.state import Model
from ...evaluation.display.wording import keys_text
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.base_result import Result
from ..answer.figure import Figure
from ..answer.result import DoesNotApply, question
from ..answer.tables import TitledTable, with_target_column
from .analysis import AS_PLANNED, RecoveryAnalysis
from .chart import draw_recoveries
from .planned_outage import PlannedOutage
from .wording import WORDING


@dataclass(frozen=True, eq=False, repr=False)
class RecoveryByClients(Result):
    """Recovery from an outage at the highest planned load, with the current and with alternative client settings.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    outage : float
        The duration of the outage, in seconds.
    """

    plan: ClusterDescription
    outage: float

    _wording = WORDING
    recovery = Figure[float](
        "The seconds from the end of the outage until at most 5% of the requests fail. Infinite if that takes more "
        "than 10 minutes."
    )
    utilisation = Figure[float]("The utilisation of the busiest node before the outage, as a fraction of its capacity.")
    highest_utilisation = Figure[float](
        "The highest utilisation at which the cluster recovers, as a fraction of its capacity."
    )
    recovery_with_change = Figure[float](
        "The seconds to recover with the recommended client setting. It equals `recovery` if none is recommended."
    )
    highest_utilisation_with_change = Figure[float](
        "The value of `highest_utilisation` with the recommended client setting."
    )

    @cached_property
    def _analysis(self) -> RecoveryAnalysis:
        return RecoveryAnalysis(self.plan, self._question, self.outage)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """The recovery time in seconds, and the highest utilisation at which the cluster recovers."""
        analysis = self._analysis
        best_name = AS_PLANNED if analysis.best is None else analysis.best.words
        max_utilisations = analysis.comparison.highest_loads
        return {
            "recovery": analysis.recovery_seconds,
            "utilisation": analysis.comparison.load,
            "highest_utilisation": max_utilisations[AS_PLANNED],
            "change": {} if analysis.best is None else self.change,
            "recovery_with_change": analysis.comparison.recoveries[best_name].seconds,
            "highest_utilisation_with_change": max_utilisations[best_name],
        }

    def to_frame(self) -> pd.DataFrame:
        """Return the recovery time, the failed requests and the highest recoverable utilisation of each setting.

        Returns
        -------
        DataFrame
            A row "as planned", and one for each other client setting. The columns are ``clients`` (the name),
            ``setting`` (its keys), ``recovery_seconds``, ``failed_requests`` (from the start of the outage to 10
            minutes after it), ``recovers_up_to_percent`` (a utilisation) and ``drawback``. With `targets.recovery`, the
            column ``target`` is "met" or "missed".
        """
        analysis = self._analysis
        assumed_keys = analysis.assumed_keys
        keys_by_name = {
            change.words: assumed_keys | {change.key: change.value} for change in analysis.policies_by_setting
        }
        drawback_by_name = {change.words: change.drawback or "none" for change in analysis.policies_by_setting}
        frame = pd.DataFrame(
            {
                "clients": name,
                "setting": keys_text(keys_by_name.get(name, assumed_keys)),
                "recovery_seconds": outcome.seconds,
                "failed_requests": outcome.failed,
                "recovers_up_to_percent": 100 * analysis.comparison.highest_loads[name],
                "drawback": drawback_by_name.get(name, ""),
            }
            for name, outcome in analysis.comparison.recoveries.items()
        )
        return with_target_column(frame, "recovery_seconds", self.plan.targets.recovery)

    @property
    def _heads(self) -> Mapping[str, str]:
        """The columns that `table` renames."""
        return {
            "failed_requests": f"failed requests from the outage to {format_time(MAX_RECOVERY_TIME)} after it",
            "recovers_up_to_percent": "recovers_up_to_utilisation_percent",
        }

    @property
    def _short_table(self) -> TitledTable:
        """The figures alone. The advice has the setting and the drawback of the recommended row."""
        return TitledTable("", self.to_frame().drop(columns=["setting", "drawback"]).rename(columns=dict(self._heads)))

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"calls"`` is the simulated outage with the plan's clients. Its chart shows the calls that reach the nodes.
        ``"outage"`` has the seconds around that outage, and states the decision.
        """
        return {"calls": self._analysis.planned_recovery, "outage": PlannedOutage(self, self._analysis)}

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the share of the requests that is served, with each setting.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_recoveries(self._analysis, ax)


@question("recovery")
def recovery(plan: ClusterDescription, outage: float) -> Result:
    """Find whether a cluster recovers from an outage; the option is that of `Plan.recovery`."""
    outage = _check.in_seconds(outage)
    _check.positive(outage, "outage", " of seconds")
    if plan.design.placing.is_serverless:
        return DoesNotApply(plan, "the provider throttles excess calls, so no backlog builds up", instead="headroom")
    saturation_rate = Model(plan.design, plan.workload).at_peak.saturation_rate
    if math.isinf(saturation_rate):
        return DoesNotApply(plan, "the cache serves every request at peak", instead="cold-cache")
    return RecoveryByClients(plan, outage)
