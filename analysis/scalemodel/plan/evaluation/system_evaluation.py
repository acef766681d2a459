"""The evaluation of a whole system: the verdict, and the figures of every request and component."""

import math
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..._base.json_values import finite, finite_row
from ..._planner.checks import Target
from ..._planner.fix import Rebuild
from ..._planner.situations import Situation
from ...display import format_count
from ...services.components import PERCENTILES, Request, System
from ...services.network_state import ResponseTime
from ...services.regions import region_name
from ...services.seeded_run import MAX_CALLS
from ...services.situations import situations
from ...services.state import SystemState
from ...services.users import users_at
from ..cluster_model.checks.targets import availability_text
from ..cluster_model.state.uncertain_defaults import Stated
from ..cluster_model.wording.calibration_notes import CalibratedComponent
from ..cluster_model.wording.transient_warnings import rebuild_note
from ..file.inputs.code_links import CodeLink
from ..file.inputs.code_wording import origin_lines
from ..file.tables.timeline import Timeline
from ..system_model.confirmation import Confirmation, confirm_headroom, with_corrections
from ..system_model.figures import time_text_in, utilisation_text
from ..system_model.measurements import LAGS, LATENCIES
from ..system_model.model import SystemModel
from ..system_model.sizes import changed_sizes
from ..system_model.uses import system_uses
from ..system_model.wording import SystemWording
from ..wording.note import WARNING_KINDS, Note, as_notes, notes_behind, of_kind, texts_of
from ..wording.text import counted, joined, listed
from .decision import Decision
from .display.call_graph import draw
from .display.resource_use import ResourceUse
from .display.table import TableEntry, text_of
from .system_caveats import SystemCaveats
from .system_decision import SystemDecision, corrected_rebuild
from .verdict import Verdict

Row = dict[str, Any]

MAX_NAMES_SHOWN = 3


@dataclass(frozen=True, eq=False, repr=False)
class SystemEvaluation(Verdict[SystemModel]):
    """Whether a system meets its targets, what fails first, and the smallest change that fixes it.

    `holds` is the outcome, `verdict` its cause or the headroom in words, and `recommended` the best of the `options`.
    `requests` and `components` are the tables of figures.

    Attributes
    ----------
    system : System
        The requests and components that were evaluated.
    notes : tuple of str
        Notes on the assumptions and limits of the results.

    Examples
    --------
    >>> plan = Plan.of(
    ...     requests={"GET /": {"rate": 100, "service": "web", "p99": "200 ms"}},
    ...     services={"web": {"nodes": 2, "workers": 4, "latency": "10 ms"}},
    ... )
    >>> verdict = plan.evaluate()
    >>> verdict.holds, verdict.components["utilisation"].round(3).tolist()
    (True, [0.125])
    """

    system: System
    notes: tuple[str, ...] = ()
    _rebuild: Rebuild[SystemModel] | None = None
    _timeline: Timeline = field(default_factory=Timeline)
    _stated: Stated | None = field(default=None, kw_only=True)
    _observed: tuple[CalibratedComponent, ...] = ()
    _links: tuple[CodeLink, ...] = ()
    _unvaried: Decision[SystemModel] | None = field(default=None, kw_only=True)
    _is_simulated: bool = field(default=True, kw_only=True)

    _situations_across = True

    @property
    def name(self) -> str:  # type: ignore[override]
        """The name of the system."""
        return self.system.title

    @cached_property
    def _planned(self) -> SystemModel:
        """The system behind the planner's interface, corrected where a simulation refutes its pass or its headroom."""
        return with_corrections(self._modelled, self._confirmation.corrections)

    @cached_property
    def _modelled(self) -> SystemModel:
        return SystemModel(self.system)

    @cached_property
    def _confirmation(self) -> Confirmation:
        is_simulated = self._is_simulated and self._unvaried is None
        return confirm_headroom(self._modelled) if is_simulated else Confirmation(self.system._corrections)

    @cached_property
    def _decision(self) -> SystemDecision:
        return SystemDecision(
            planned=self._planned,
            words=SystemWording(self._planned),
            rebuild=corrected_rebuild(self._rebuild, self._confirmation.corrections),
            timeline=self._timeline,
            stated=self._stated,
            links=self._links,
            unvaried=self._unvaried,
            calibrated=self._observed,
        )

    def _load_texts(self, situation: Situation) -> dict[str, str]:
        """Write the load of a situation, by its unit."""
        users = sum(users_at(request, situation.load)[0] for request in self.system.requests if request.users)
        rate_column = {"requests/s": format_count(self._load(situation))}
        return (
            {"users": f"{users:,}"} | rate_column
            if any(request.users for request in self.system.requests)
            else rate_column
        )

    # ---- figures

    @property
    def availability(self) -> float:
        """The yearly availability of the least available type of request, as a fraction such as 0.999."""
        model = self._planned
        return min(model.available(request, model.at_mean(model.demand.at_peak)) for request in self.system.requests)

    @property
    def requests(self) -> pd.DataFrame:
        """A DataFrame with a row for each type of request in each situation that the plan names.

        It has these columns:

        - ``request``: the name of the type of request.
        - ``situation``: a name such as ``"today"`` for the mean load, ``"the peak"`` or ``"a zone lost"``.
        - ``load``: the requests per second of all types together.
        - ``rate``: the requests per second of this type.
        - ``users``: the number of users. The column exists only if the plan states the users of a request.
        - ``p50``, ``p99`` and ``p999``: percentiles of the latency in seconds, infinite if requests are not served.
        - ``availability``: a fraction from 0 to 1.
        """
        return pd.DataFrame(self._requests())

    @property
    def components(self) -> pd.DataFrame:
        """A DataFrame with a row for each component in each situation that the plan names.

        It has these columns:

        - ``component``: the name of the service, store, cache or queue.
        - ``situation``: a name such as ``"today"`` for the mean load, ``"the peak"`` or ``"a zone lost"``.
        - ``load``: the requests per second of the whole system.
        - ``rate``: the calls per second to the component, on all its nodes together.
        - ``utilisation``: the fraction of its capacity that it needs. Above 1, it is overloaded.
        - ``threads``: the fraction of its threads that are held. It is missing if they have no limit.
        - ``lag_p50`` and ``lag_p99``: the lag in seconds of a queue, or of the first queue that the component
          consumes. They are missing for other components.
        - ``nodes``: its number of nodes.
        - ``limit``: the name of the vendor's limit that a queue is closest to. It is missing for other components.
        """
        return pd.DataFrame(self._components())

    @cached_property
    def _request_states(self) -> list[tuple[Situation, Request, SystemState]]:
        return [
            (situation, request, self._planned.state_of(request.service, situation))
            for situation in situations(self.system)
            for request in self.system.requests
        ]

    @cached_property
    def _component_states(self) -> list[tuple[Situation, str, SystemState]]:
        names = self.system.parts
        return [
            (situation, name, self._planned.state_of(name, situation))
            for situation in situations(self.system)
            for name in names
        ]

    def _requests(self) -> list[Row]:
        return [
            {"request": request.name, "situation": situation.name, "load": self._load(situation)}
            | {"rate": state.requests[request.name]}
            | ({"users": users_at(request, situation.load)[0]} if request.users else {})
            | self._percentiles(request, situation, state.response(request.name))
            | {"availability": self._planned.available(request, situation)}
            for situation, request, state in self._request_states
        ]

    def _percentiles(self, request: Request, situation: Situation, response: ResponseTime) -> dict[str, float]:
        """Return the percentiles of a request as its checks have them."""
        return {
            name: self._planned.simulated_ratio(Target(metric, None, request.name), situation)
            * response.quantile(PERCENTILES[name])
            for metric, name in LATENCIES.items()
        }

    def _percentile_texts(self, request: Request, situation: Situation, response: ResponseTime) -> dict[str, str]:
        state = self._planned.state_of(request.service, situation)
        return {
            name.replace("p999", "p99.9"): time_text_in(state, seconds, 1 - response.served)
            for name, seconds in self._percentiles(request, situation, response).items()
        }

    def _components(self) -> list[Row]:
        loads = {situation: self._load(situation) for situation in situations(self.system)}
        return [
            {"component": name, "situation": situation.name, "load": loads[situation]}  # type: ignore[index]
            | {"rate": state.rate(name), "utilisation": state.utilisation(name), "threads": state.threads(name)}
            | {f"lag_{percentile}": self._lag(name, situation, percentile) for percentile in ("p50", "p99")}
            | {"nodes": state.nodes[name], "limit": state.scarcest(name)[0] or None}
            for situation, name, state in self._component_states
        ]

    def _lag(self, name: str, situation: Situation, percentile: str) -> float | None:
        """Return the lag of a queue, or of the first queue that a component consumes, as its checks have it."""
        metric = next(metric for metric in LAGS if LAGS[metric] == percentile)
        for queue in self.system.parts.values():
            if queue.consumer is not None and name in (queue.name, queue.consumer.to):
                lag = self._planned.state_of(name, situation).lag(queue.name).quantile(PERCENTILES[percentile])
                return self._planned.simulated_ratio(Target(metric, None, queue.name), situation) * lag
        return None

    def _load(self, situation: Situation) -> float:
        """Return the requests per second of a situation."""
        groups = self._planned.independent
        return math.fsum(rate for group in groups for rate in group.state(situation).requests.values())

    def to_frame(self) -> pd.DataFrame:
        """Return the requests in each situation.

        Returns
        -------
        DataFrame
            The table `requests`. Its columns are ``request``, ``situation``, ``load`` (requests per second of all
            types), ``rate`` (those of this type), ``p50``, ``p99`` and ``p999`` (seconds), and ``availability`` (a
            fraction). If the plan states users, it also has ``users``.
        """
        return self.requests

    def to_dict(self) -> Row:
        """Return the evaluation as JSON-compatible values. Unknown and infinite values are None.

        The fields are those of ``scalemodel evaluate --json``, in base units. They include the options, so this call
        searches for them.
        """
        answer = super().to_dict()
        nodes = dict[str, int]() if self.holds else None
        if self._decision.fix is not None:
            sizes = changed_sizes(self.system, self._decision.fix.model.system)
            nodes = {name: number for name, number in sizes.items() if name in self.system.parts}
        return answer | {
            "advice": {"nodes": nodes, "replicas": None} | answer["advice"],
            "situations": [
                {
                    "situation": situation.name,
                    "load": self._load(situation),
                    "busiest_utilisation": finite(self._busiest(situation)[1]),
                }
                for situation in situations(self.system)
            ],
            "requests": [finite_row(row) for row in self._requests()],
            "components": [finite_row(row) for row in self._components()],
            "resources": self.resources.to_rows(),
            "cost_by_component": {
                name: {"cost": None if "nodes" in bill.unpriced else bill.total, **bill.to_dict()}
                for name, bill in self._planned.bills.items()
            },
            "warnings": texts_of(of_kind(self._caveats.notes(), *WARNING_KINDS)),
            "numbers": [{"subject": "system", "name": "cost", "value": self.cost, "unit": "a year"}],
        }

    @cached_property
    def resources(self) -> ResourceUse:
        """The utilisation of each resource of each component, in each situation that the plan names.

        `resources.to_frame()` has the columns ``component``, ``situation``, ``resource`` and ``utilisation``, which is
        a fraction and exceeds 1 in an overload. It is missing for a component that is down. `resources.title` names
        the bottleneck, and `resources.plot()` draws a bar for each resource.
        """
        return ResourceUse(tuple(system_uses(self._planned)))

    def _busiest(self, situation: Situation) -> tuple[str, float, str]:
        """Return the busiest component, its utilisation, and the resource that this is a share of."""
        name = self._planned.busiest(situation)
        state = self._planned.state_of(name, situation)
        return name, state.use(name), state.used(name)

    @cached_property
    def _caveats(self) -> SystemCaveats:
        return SystemCaveats(decision=self._decision, plan_notes=notes_behind(self.notes))

    @property
    def _result_notes(self) -> list[Note]:
        notes = as_notes(rebuild_note(store, name) for name, store in self._planned.stores.items())
        if not (unconfirmed := self._confirmation.unconfirmed):
            return notes
        names = [name for name in unconfirmed if name]
        if len(names) > MAX_NAMES_SHOWN:
            names[MAX_NAMES_SHOWN - 1 :] = [f"{len(names) - MAX_NAMES_SHOWN + 1:,} others"]
        subjects = [f"the latency of {listed(names)}"] if names else []
        if "" in unconfirmed:
            subjects.append("the effect of retries")
        text = f"The model alone decides {' and '.join(subjects)}: a simulation would need over {MAX_CALLS:,} calls."
        return [*notes, Note(text, "risk")]

    @property
    def _design_text(self) -> str:
        return f"a system of {counted(len(self.system.parts), 'component')}"

    @property
    def _all_figures(self) -> tuple[pd.DataFrame, pd.DataFrame]:
        """Every request and every component in each situation that the plan names, as formatted tables."""
        requests = list[Row]()
        components = list[Row]()
        for situation, request, state in self._request_states:
            row = {"request": request.name, "situation": situation.label}
            row |= {"requests/s": format_count(state.requests[request.name])}
            times = self._percentile_texts(request, situation, state.response(request.name))
            requests.append(
                row | times | {"availability": availability_text(self._planned.available(request, situation))}
            )
            by_region = {
                region: self._percentile_texts(request, situation, own)
                for region, own in state.responses(request.name).items()
            }
            for region, own_times in by_region.items() if any(own != times for own in by_region.values()) else ():
                row |= {"request": f"{request.name} in {region_name(state.system, region)}", "requests/s": ""}
                requests.append(row | own_times | {"availability": ""})
        for situation, name, state in self._component_states:
            lag = self._lag(name, situation, "p99")
            row = {"component": name, "situation": situation.label, "requests/s": format_count(state.rate(name))}
            row |= {
                "utilisation": utilisation_text(state.use(name), state.used(name)),
                "nodes": f"{state.nodes[name]:,}",
            }
            components.append(row | {"p99 lag": "" if lag is None else time_text_in(state, lag)})
        return pd.DataFrame(requests), pd.DataFrame(components)

    def _details(self) -> str:
        """Return the figures of every request and component in each situation, as text."""
        tables = ([list(frame.columns), *frame.to_numpy().tolist()] for frame in self._all_figures)
        texts = [text_of([[TableEntry(text) for text in row] for row in table], label_columns=2) for table in tables]
        figures = "\n\n".join(filter(None, [*texts, str(self.resources), self._cost_table]))
        return "\n".join([figures, *origin_lines(self._links)])

    @property
    def _drawn_situation(self) -> Situation:
        """The situation that the finding reports, or else the hardest one that the plan names."""
        failure = self._decision.largest_miss
        if failure is not None and failure.target.metric.per_situation:
            return failure.situation
        return situations(self.system)[-1]

    @property
    def _busiest_text(self) -> str:
        """A sentence that names the busiest component in the situation that `plot` draws."""
        situation = self._drawn_situation
        name, utilisation, resource = self._busiest(situation)
        if math.isinf(utilisation):
            return joined(f"{name} is down", situation.when)
        return (
            f"{joined('The busiest component', situation.when)} is {name} ({utilisation_text(utilisation, resource)})"
        )

    @property
    def _chart_caption(self) -> str:
        """A caption for the chart that `plot` draws."""
        return f"Calls between components, and the utilisation of each ({self._drawn_situation.label})"

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the call graph, with each component's utilisation at the largest miss, or else at the highest load.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        situation = self._drawn_situation
        utilisations = {name: self._planned.utilisation(name, situation) for name in self.system.parts}
        return draw(self.title, self.system, utilisations, self._planned.busiest(situation), ax)
