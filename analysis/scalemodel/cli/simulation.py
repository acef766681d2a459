"""The command that simulates a whole system."""

from pathlib import Path
from typing import Any

import click

from .._base.terminal import wrap
from .arguments import WHOLE, as_json_flag, plan_file
from .base import command
from .output import echo_answer, echo_json, table_fields
from .plan_values import load_plan, set_option
lazy from ..plan.evaluation.evaluate import caveats_of
lazy from ..plan.file.descriptions.plan_type import system_plan
lazy from ..plan.file.tables.amounts import argument
lazy from ..services import after_outage, cross_check, situation_of
lazy from ..services.simulated_run import AllCores


@command("simulate")
@plan_file
@click.option(
    "--load", default="peak", show_default=True, help="Load to simulate: mean, peak, or the name of an event."
)
@click.option(
    "--down",
    multiple=True,
    type=click.Choice(["node", "zone", "region"]),
    help="Simulate with one node, zone or region down. Repeatable.",
)
@click.option("--cold", is_flag=True, help="Keep all caches empty.")
@click.option(
    "--outage", metavar="COMPONENT", help="Simulate an outage of a component, and show how the system recovers."
)
@click.option("--lasting", default="1 min", show_default=True, help="Duration of the outage.")
@click.option(
    "--duration",
    help='Simulated time, such as "10 min" (default: long enough for ten million calls; '
    "with --outage, until 10 min after the outage).",
)
@click.option("--seeds", type=WHOLE, default=1, show_default=True, help="Number of independent runs.")
@set_option
@as_json_flag
def simulate_system(
    path: Path,
    load: str,
    down: tuple[Any, ...],
    cold: bool,
    outage: str | None,
    lasting: str,
    duration: str | None,
    seeds: int,
    as_json: bool,
    overrides: dict[str, Any],
) -> None:
    """Simulate a whole system, request by request.

    Needs a plan with [requests]. Compares each simulated figure with the analytical model that `evaluate` uses, and
    marks differences above 5%. With --outage, shows how long the system takes to recover.
    """
    plan = system_plan(load_plan(path, overrides), "simulate", "run `scalemodel init --example shop` for an example")
    seconds = None if duration is None else argument(duration, "--duration")
    situation = situation_of(plan.system, load, down, cold)
    if outage is not None:
        outage_seconds = argument(lasting, "--lasting")
        max_recovery_seconds = 600.0 if seconds is None else seconds
        answer: Any = after_outage(
            plan.system, outage, outage_seconds, situation, max_recovery_seconds, seeds, executor=AllCores()
        )
    else:
        answer = cross_check(plan.system, situation, seconds, seeds, executor=AllCores())
    if as_json:
        echo_json(answer.to_dict() if outage is None else table_fields(answer), plan)
        return
    notes = "\n".join(wrap(note.text, others="  ") for note in caveats_of(plan).on_input)
    echo_answer("\n\n".join(filter(None, [str(answer), notes])))
