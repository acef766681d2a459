"""Variants of a plan that are made from its keys alone: grown, plainly resized, or as the only store of a system."""

import math

from scalemodel._values.quantity import quantity
from scalemodel.errors import InputError
from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.design.machine_families import family_of
from scalemodel.plan.file.descriptions.system_defaults import STORE_TABLES
from scalemodel.plan.file.inputs.stated_load import requests_per_stated_request
from scalemodel.plan.machines.managed_machines import system_machines
from scalemodel.units import GB, years

STORE = "db"
"""The name of the only store of a system."""

NODE_FACTORS = (1, 1.3, 1.5, 2, 3, 5)
LARGER_MACHINES = 4
VOLUME_FACTORS = (1.5, 4)
MAX_IOPS = 16_000
TARGETS_OF_A_SYSTEM = {"utilisation", "disk", "cost", "lead_time", "tolerate"}


def stores_of(plan):
    """Return the design of each store, and of the brokers of each queue, by the table of its keys."""
    if isinstance(plan, Plan):
        return {"cluster": plan.design}
    members = plan.evaluate()._decision.planned.members
    return {f"{plan.system.parts[name].kind}s.{name}": member.design for name, member in members.items()}


def nodes_of(plan):
    """Return the nodes of each component that has any to order, by the table of its keys."""
    if isinstance(plan, Plan):
        return {} if plan.design.splits else {"cluster": plan.design.nodes}
    return {f"{part.kind}s.{name}": part.nodes for name, part in plan.system.parts.items() if not part.hosted}


def changed(plan, change):
    """Return a plan with other values, or None if no such design can exist."""
    try:
        return plan.replace(**change)
    except InputError:
        return None


def passes(plan):
    """Return whether a plan exists and meets its targets. The lead time is about orders, and is left out."""
    return plan is not None and not plan.evaluate()._decision.missed


# ---- growth


def grown(plan, years_ahead, month=None):
    """Return a plan that no longer grows, with the load and the data of a later time.

    A dated event counts from its month on; without a month, once its time has come.
    """
    outlook = plan.evaluate()._decision.outlook
    timeline = outlook.timeline
    growth = 1 + (plan.value("workload.growth") or 0.0)

    def has_come(seconds):
        if month is None:
            return seconds <= years_ahead * years * (1 + 1e-9)
        return outlook.calendar.row(seconds) <= month

    level = math.prod(change.times for change in timeline.lasting.values() if has_come(change.seconds))
    data_factor = growth**years_ahead
    load_factor = data_factor * level
    events = {}
    for name, event in (plan.value("events") or {}).items():
        if name in timeline.events:
            seconds = timeline.events[name]
            load = event["times"] * growth ** (seconds / years) * timeline.level_at(seconds)
            if has_come(seconds) and load >= load_factor:
                events[name] = _without(event, "in") | {"times": load / load_factor}
        elif name not in timeline.lasting:
            events[name] = event
    values = {"workload.growth": 0.0, "events": events}
    return plan.replace(**(values | scaled_load(plan, load_factor) | _scaled_data(plan, data_factor)))


def _without(table, *keys):
    return {key: value for key, value in table.items() if key not in keys}


def scaled_load(plan, factor):
    """Return the keys for a multiple of the load."""
    keys = ["workload.rate", "workload.ingest"]
    if not isinstance(plan, Plan):
        keys = [f"requests.{request.name}.rate" for request in plan.system.requests]
    return {key: factor * _amount(plan, key) for key in keys if plan.value(key) is not None}


def _amount(plan, key):
    value = plan.value(key)
    return quantity(value.removesuffix("/s"), "bytes", key) if isinstance(value, str) else value


def _scaled_data(plan, factor):
    values = {}
    for table, design in stores_of(plan).items():
        if table.startswith("queues."):  # retained messages follow the load
            continue
        prefix = "workload" if table == "cluster" else table
        keys = [f"{prefix}.{name}" for name in ("objects", "data") if plan.value(f"{prefix}.{name}") is not None]
        values |= {key: round(factor * _amount(plan, key)) for key in keys}
        calibration = design.node.calibration
        stays_full = design.placing.successors and plan.value("targets.disk") is None
        if calibration is not None and calibration.value("disk") is not None and not stays_full:
            values[f"{prefix}.data"] = round(factor * calibration.value("disk"))
    return values


# ---- plain resizes


def plain_resizes(plan):
    """Yield lists of resizes that know nothing of the search. A list varies the volumes, the largest first."""
    stores = stores_of(plan)
    for size_up in range(LARGER_MACHINES + 1):
        machines = {f"{table}.machine": _larger_machine(design, size_up) for table, design in stores.items()}
        machines = {key: name for key, name in machines.items() if name}
        if size_up and not machines:
            return
        node_changes = (_more_nodes(plan, stores, factor) for factor in NODE_FACTORS)
        for nodes in {str(change): change for change in node_changes}.values():
            volumes = [_larger_volumes(stores, factor) for factor in reversed(VOLUME_FACTORS)]
            yield [machines | nodes | volume for volume in (*filter(None, volumes), {})]


def keeps_data_on_disks(design):
    return not design.placing.in_memory and design.placing.storage is None


def is_one_replica_set(design):
    return design.in_groups and design.nodes == design.replicas and not design.placing.hosted


def _needs_resharding(design):
    return is_one_replica_set(design) or design.placing.system == "sharded-sql"


def _larger_machine(design, size_up):
    """Return a later size of a machine's family, unless the data is on its local disks or its price is stated."""
    current = design.node.machine
    if not size_up or current is None or design.node.price is not None:
        return None
    if keeps_data_on_disks(design) and not design.node.on_volume:
        return None
    catalogue = system_machines(design.machine_system, design.node.price_list, current.name)
    sizes = sorted(
        (machine.vcpu, name)
        for name, machine in catalogue.items()
        if family_of(name) == family_of(current.name) and machine.offered and machine.vcpu > current.vcpu
    )
    return sizes[size_up - 1][1] if size_up <= len(sizes) else None


def _more_nodes(plan, stores, factor):
    change = {}
    for table, nodes in nodes_of(plan).items():
        design = stores.get(table)
        step = 3 if design is None else design.step
        larger = step * math.ceil(factor * nodes / step)
        if factor == 1 or (design is not None and (design.nodes_in or _needs_resharding(design))):
            continue
        if design is None or larger <= (design.placing.most_nodes or math.inf):
            change[f"{table}.nodes"] = larger
    return change


def _larger_volumes(stores, factor):
    change = {}
    for table, design in stores.items():
        node = design.node
        if node.machine is None or not node.on_volume or not keeps_data_on_disks(design):
            continue
        if node.disk is not None:
            change[f"{table}.disk"] = round(100 * GB * math.ceil(factor * node.disk / (100 * GB)))
        if node.iops is not None and node.iops < MAX_IOPS:
            change[f"{table}.iops"] = min(1000 * math.ceil(factor * node.iops / 1000), MAX_IOPS)
    return change


# ---- a store in a system


def with_targets_of_a_system(plan):
    """Return a cluster plan without the targets and the clients that a system cannot state for a store."""
    targets = plan.value("targets") or {}
    if not targets.keys() - TARGETS_OF_A_SYSTEM and plan.value("clients") is None:
        return plan
    system_targets = {key: value for key, value in targets.items() if key in TARGETS_OF_A_SYSTEM}
    return Plan.of(**_without(plan._tables, "clients", "targets"), targets=system_targets)


def as_only_store(plan):
    """Return a system in which a service that is free and never busy passes each request to the plan's store."""
    shared_keys = ("peak", "growth", "as_of")
    store = {"system": plan.value("system") or "custom", "zones": plan.design.zones}
    for table in STORE_TABLES:
        store |= plan.value(table) or {}
    store |= {table: plan.value(table) for table in ("consistency", "observed", "cache") if plan.value(table)}
    if "observed" in store:  # the rate of a log counts the messages, and that of a store all calls
        calls = store["observed"]["rate"] * requests_per_stated_request(plan._tables)
        store["observed"] = store["observed"] | {"rate": calls}
    for key in (*shared_keys, "rate", "read_fraction", "groups"):
        store.pop(key, None)
    rate = plan.workload.load.mean()
    rates = {STORE: rate * plan.workload.read_fraction, f"{STORE}.write": rate * (1 - plan.workload.read_fraction)}
    app = {"nodes": 9 * max(len(plan.design.regions), 1), "capacity": 1e9, "latency": 1e-6, "price": 1e-9}
    tables = {
        "workload": {key: plan.value(f"workload.{key}") for key in shared_keys if plan.value(f"workload.{key}")},
        "requests": {
            f"request {number}": {"rate": call_rate, "service": "app", "calls": [call]}
            for number, (call, call_rate) in enumerate(rates.items())
            if call_rate
        },
        "services": {"app": app},
        "stores": {STORE: store},
        "targets": plan.value("targets"),
        "events": plan.value("events"),
        "regions": list(plan.design.regions),
        "round_trips": store.pop("round_trips", None),
    }
    return Plan.of(**{name: table for name, table in tables.items() if table})
