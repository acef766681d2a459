"""The command that lists the machine catalogue."""

import json
from dataclasses import asdict

import click

from ..errors import InputError
from .arguments import as_json_flag
from .base import command
from .output import echo
lazy from .._values.amount import KEY_PLACEHOLDER
lazy from ..display import text_of
lazy from ..plan.cluster_model.design.machine_choice import objection_to
lazy from ..plan.file.tables.amounts import KEY_AMOUNTS
lazy from ..plan.file.tables.names import system_name
lazy from ..plan.machines.catalogue import MachineType, Pricing
lazy from ..plan.machines.managed_machines import matching_machines, system_machines, with_engine
lazy from ..units import GB, GiB

LEGEND = (
    'RAM is usable memory. Disk is local storage, or "-" if there is none.\n'
    'IOPS is for reads. Gbit/s is baseline bandwidth. Unknown values show as "?".'
)


@command()
@click.argument("patterns", nargs=-1)
@click.option("--system", help="List what this store can run on, such as the classes of rds.")
@click.option("--cloud", type=click.Choice(["aws", "gcp", "azure"], case_sensitive=False), help="List only this cloud.")
@click.option("--vcpu", type=click.IntRange(min=0), default=0, help="Minimum number of vCPUs.")
@click.option("--memory", help='Minimum usable memory, such as "60 GB".')
@click.option("--disk", help='Minimum local storage, such as "2 TB".')
@click.option("--network", help='Minimum baseline bandwidth, such as "10 Gbit/s".')
@click.option(
    "--pricing",
    type=click.Choice(["reserved", "on-demand"]),
    default="reserved",
    help="Prices to show (default: reserved).",
)
@as_json_flag
def machines(
    patterns: tuple[str, ...],
    cloud: str | None,
    vcpu: int,
    pricing: Pricing,
    as_json: bool,
    system: str | None = None,
    **minimums: str | None,
) -> None:
    """List machine types and their prices.

    These are the values that cluster.machine accepts, cheapest first. PATTERNS filter by name, such as "i4i.*".
    """
    system = with_engine(system_name(system), system) if system else ""
    catalogue = system_machines(system)
    selected = [catalogue[name] for name in matching_machines(patterns or ("*",), system) if name in catalogue]
    selected = [machine for machine in selected if objection_to(machine, system) is None]
    selected = [machine for machine in selected if machine.vcpu >= vcpu and cloud in (None, machine.cloud)]
    for key, text in minimums.items():
        if text is not None:
            amount = KEY_AMOUNTS[f"cluster.{key}"]
            try:
                minimum = amount.read(amount.typed(text, f"--{key}"))
            except InputError as error:
                raise InputError(str(error).replace(KEY_PLACEHOLDER, f"--{key}")) from None
            selected = [machine for machine in selected if (getattr(machine, key) or 0.0) >= minimum]
    selected.sort(key=lambda machine: (machine.price(pricing), machine.name))
    if as_json:
        rows = [asdict(machine) | {"price": machine.price(pricing)} for machine in selected]
        echo(json.dumps({"machines": rows}, indent=2))
    else:
        echo(_table(selected, pricing) if selected else "No machine in the catalogue matches.")


def _table(machine_types: list[MachineType], pricing: Pricing) -> str:
    def number(value: float | None, unit: float = 1.0, missing: str = "?") -> str:
        return missing if value is None else f"{value / unit:,.0f}"

    def memory(gib: float) -> str:
        return f"{gib:.1f}" if gib < 3.5 else number(gib)

    def price(machine: MachineType) -> str:
        mark = "*" if machine.name in unreserved_names else " "
        return ("~" if machine.name in unverified_names else "") + number(machine.price(pricing)) + mark

    unreserved_names = {machine.name for machine in machine_types if pricing == "reserved" and machine.reserved is None}
    unverified_names = {machine.name for machine in machine_types if {pricing, "on-demand"} & set(machine.unverified)}
    columns = {
        "machine": [machine.name for machine in machine_types],
        "cloud": [machine.cloud for machine in machine_types],
        "vCPU": [str(machine.vcpu) for machine in machine_types],
        "RAM GiB": [memory(machine.memory / GiB) for machine in machine_types],
        "disk GB": [number(machine.disk, GB, "-") for machine in machine_types],
        "IOPS": [number(machine.read_iops if machine.disk else machine.volume_iops) for machine in machine_types],
        "Gbit/s": [f"{8 * (machine.network or 0.0) / GB:.3g}" for machine in machine_types],
        "USD/year": [price(machine) for machine in machine_types],
    }
    price_legend = "Prices are on demand." if pricing == "on-demand" else "Prices are for a 3-year reservation."
    if unreserved_names:
        price_legend += " * On demand (no reserved price known)."
    if unverified_names:
        price_legend += "\n~ An unverified estimate."
    if any(machine.baseline for machine in machine_types):
        price_legend += "\nThe t3 and t4g families are burstable: they sustain 10% to 40% of each vCPU."
    return "\n".join((*map(str.rstrip, text_of(columns).splitlines()), LEGEND, price_legend))
