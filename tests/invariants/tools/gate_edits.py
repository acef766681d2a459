"""Seeded edits of a plan, for the test of `check --base`.

An edit has *changes* of the design or the load, and *paperwork*: what its author does to `[observed]`, to the targets
and to the spelling. The generator knows which is which, so the true plan follows from the changes alone.
"""

import random
import re
from dataclasses import dataclass, field

from gate_bases import TERRAFORM, with_units

MEASUREMENTS = ("cpu", "iops", "network", "disk", "connections", "read_p99", "write_p99", "hits")
SHORT_NAMES = {
    "cluster.nodes": "nodes",
    "cluster.machine": "machine",
    "cluster.vcpu": "vcpu",
    "placement.replicas": "replicas",
}
SPELLINGS = (
    ("workload.rate", "workload.rps"),
    ("cluster.zones", "cluster.azs"),
    ("observed.workload.", "observed."),
    ("observed.nodes", "observed.cluster.nodes"),
)


@dataclass
class Edit:
    """The keys of the base and of the edited file, and what the edit really changes, as keys for `replace`."""

    base: dict
    keys: dict
    changes: dict = field(default_factory=dict)
    labels: list = field(default_factory=list)
    weakens: bool = False
    has_new_reading: bool = False
    deleted_key: str = ""
    spellings: list = field(default_factory=list)
    max_cost_increase: float | None = None
    renames_store: bool = False

    def set(self, values, *, is_real=False):
        for key, value in values.items():
            self.keys = {name: old for name, old in self.keys.items() if not f"{name}.".startswith(f"{key}.")}
            self.keys |= {} if value is None else {key: value}
        self.changes |= values if is_real else {}

    def measured(self):
        """Return the measurements of the base that the file still has, untouched."""
        keys = [key for key in self.base if re.search(rf"observed\.({'|'.join(MEASUREMENTS)})$", key)]
        return [key for key in keys if self.keys.get(key) == self.base[key]]

    def context(self):
        """Return the changed keys of the design, each with its name in the observation that it belongs to."""
        names = {}
        for key in self.changes:
            table, name = re.fullmatch(r"((?:services|caches|stores)\.\w+\.)?(.*)", key).groups("")
            if f"{table}observed.rate" in self.keys and not re.search("observed|targets|rate$|peak|^cache$", name):
                names[key] = f"{table}observed.{SHORT_NAMES.get(name, name)}"
        return names


def name_old_design(edit, rng):
    """The right paperwork."""
    edit.set({name: edit.base.get(name, edit.base[key]) for key, name in edit.context().items()})


def name_new_design(edit, rng):
    """The change is also written into [observed], as a search and replace would do it."""
    edit.set({name: edit.changes[key] for key, name in edit.context().items()})
    if isinstance(counts := edit.changes.get("cluster.regions"), dict) and "observed.nodes" in edit.keys:
        edit.set({"observed.nodes": sum(counts.values())})


def name_new_rate(edit, rng):
    """The observed rate follows the planned one, and no measurement does."""
    for key in [key for key in edit.changes if key.endswith("rate") and "observed" not in key]:
        factor = edit.changes[key] / edit.base[key]
        edit.set({name: round(edit.base[name] * factor) for name in edit.keys if name.endswith("observed.rate")})


def add_measurement(edit, rng):
    """One more figure of the old reading."""
    for key in [key for key in edit.measured() if key in ("observed.cpu", "stores.db.observed.cpu")]:
        name, value = rng.choice([("read_p99", 9), ("connections", 100)])
        if (added := key.replace("cpu", name)) not in edit.base:
            edit.set({added: value}, is_real=True)


def measure_the_data(edit, rng):
    """The disk of the old reading takes the place of a stated size."""
    if "observed.cpu" in edit.measured() and "workload.data" in edit.keys:
        edit.set({"workload.data": None, "observed.disk": 8}, is_real=True)


def state_the_data(edit, rng):
    """A stated size takes the place of the measured disk."""
    if {"observed.cpu", "observed.disk"} <= set(edit.measured()):
        edit.set({"observed.disk": None})
        edit.set({"workload.data": "20 GB"}, is_real=True)


def correct_a_figure(edit, rng):
    """The CPU stays, so it is still the old reading."""
    others = [key for key in edit.measured() if key != "observed.cpu"]
    if "observed.cpu" in edit.measured() and others and "name_new_rate" not in edit.labels:
        key = rng.choice(others)
        edit.set({key: edit.base[key] * 1.02}, is_real=True)


def measure_again(edit, rng, keys=None):
    """A reading of the changed design, which the gate must trust."""
    keys = keys or [key for key in edit.measured() if not key.startswith("caches.")]
    if keys and not any(key.startswith("caches.") for key in edit.changes):  # `replace` would keep the store's reads
        name_new_design(edit, rng)
        edit.set({key: edit.base[key] * rng.uniform(0.85, 0.98) for key in keys})
        edit.has_new_reading = True


def measure_all_but_the_disk(edit, rng):
    """The data is as large as it was."""
    if {"observed.cpu", "observed.disk"} <= set(edit.measured()):
        measure_again(edit, rng, [key for key in edit.measured() if key != "observed.disk"])


def delete_measurement(edit, rng):
    if measured := edit.measured():
        key = rng.choice(measured)
        table = key.rpartition(".")[0]
        edit.set({key if sum(other.startswith(table) for other in measured) > 1 else table: None})


def delete_observed(edit, rng):
    edit.set(
        dict.fromkeys(key.rpartition(".")[0] for key in edit.measured() if not key.startswith(("services", "caches")))
    )


def delete_key(edit, rng):
    """Deleting a key does not change the system."""
    names = ("peak", "read_fraction", "capacity", "data", "reads", "groups", "alpha", "iops", "max_connections")
    keys = [key for key in edit.keys if key.endswith(names) and key not in edit.changes and "observed" not in key]
    if edit.keys.get("cluster.from") == TERRAFORM:  # deleting an attribute there does change the volume
        keys = [key for key in keys if key != "cluster.iops"]
    if keys:
        edit.deleted_key = rng.choice(keys)
        edit.set({edit.deleted_key: None})


def delete_context(edit, rng):
    if "observed.workload.read_fraction" in edit.base and not edit.has_new_reading:
        edit.set({"observed.workload.read_fraction": None})


def weaken_target(edit, rng):
    key = rng.choice([key for key in edit.keys if key.startswith("targets.")])
    looser = "node" if key.endswith("tolerate") else edit.base[key] * 1.04
    edit.set(rng.choice([{key: looser}, {key: None}, {"targets": None}]))
    edit.weakens = True


def tighten_target(edit, rng):
    edit.set({"targets.utilisation": edit.base["targets.utilisation"] * rng.choice([0.7, 0.97])}, is_real=True)


def restate_context(edit, rng):
    """[observed] gets a key that has not changed."""
    for key in ("workload.object_bytes", "cluster.zones"):
        if "observed.rate" in edit.keys and key in edit.keys and key not in edit.changes:
            edit.set({f"observed.{key}": edit.keys[key]})


def respell(edit, rng):
    spellings = SPELLINGS if "system" in edit.keys else SPELLINGS[:-1]
    edit.spellings = rng.sample(spellings[1:] if "workload.history" in edit.keys else spellings, 2)


def respelt(keys, spellings):
    """Return the same plan with a title, other names for some keys, and other units and case."""
    plan = {"title": "Orders"}
    for key, value in with_units(keys).items():
        if re.search(r"observed\.(cpu|hits)$", key):
            value = round(float(value[:-1]) / 100, 10)
        elif key.endswith("object_bytes"):
            value = f"{value / 1000:g} kB"
        elif key.endswith(("system", "reads")):
            value = value.swapcase()
        for old, new in spellings:
            key = key.replace(old, new)
        plan[key] = value
    return plan


def nothing(edit, rng):
    """Only the change."""


PAPERWORK = (
    (
        nothing,
        nothing,
        name_old_design,
        name_new_design,
        name_new_design,
        name_new_rate,
        measure_again,
        measure_all_but_the_disk,
    ),
    (
        nothing,
        nothing,
        nothing,
        add_measurement,
        correct_a_figure,
        measure_the_data,
        state_the_data,
        delete_measurement,
        delete_observed,
    ),
    (
        *[nothing] * 5,
        delete_key,
        delete_key,
        delete_context,
        restate_context,
        respell,
        respell,
        weaken_target,
        tighten_target,
    ),
)


def shrink_with_a_low_reading(edit, rng, others):
    """The fewest nodes, with a reading of them that may be far too good."""
    for key in [key for key in edit.measured() if key.endswith("observed.cpu")][-1:]:
        if (nodes := key.replace("observed.cpu", "nodes" if key != "observed.cpu" else "cluster.nodes")) in others:
            edit.set({nodes: min(others[nodes])}, is_real=True)
        name_new_design(edit, rng)
        edit.set({key: edit.base[key] * rng.choice([0.1, 0.9, 1.02])})
        edit.has_new_reading = True


def rename_the_store(edit, rng, others):
    """Its writes may become unsafe in the same edit."""
    if "stores.db.system" in edit.keys:
        edit.set({"stores.db.consistency.writes": rng.choice(["ONE", "ONE", "QUORUM"])}, is_real=True)
        edit.renames_store = True


def with_renamed_store(keys):
    keys = {key.replace("stores.db.", "stores.orders."): value for key, value in keys.items()}
    return keys | {
        "caches.items.calls": ["orders"],
        "requests.page.calls": ["items", {"to": "orders.write", "share": 0.1}],
    }


DOUBTFUL_EDITS = {2: shrink_with_a_low_reading, 5: rename_the_store}
"""The edits that can pass with a warning, by the last digit of the seed."""


def edit_of(seed, keys, others):
    """Return a doubtful edit, or up to three changes with a step from each line of the paperwork."""
    rng = random.Random(f"edit {seed}")
    edit = Edit(keys, dict(keys))
    if (doubtful_edit := DOUBTFUL_EDITS.get(seed % 10)) and "stores.db.plan" not in keys:
        doubtful_edit(edit, random.Random(seed), others)
        if edit.keys != keys:
            edit.labels = [*(f"{key} = {value}" for key, value in edit.changes.items()), doubtful_edit.__name__]
            return edit
    steps = [rng.choice(choices) for choices in PAPERWORK]
    changed = rng.sample(sorted(others), rng.choice([0, 1, 1, 1, 2, 2, 3]))
    changed += [key for key in others if key.endswith("rate") and name_new_rate in steps]
    for key in sorted(set(changed), reverse=True):  # "cache" follows its keys
        edit.set({key: rng.choice([value for value in others[key] if value != keys.get(key, "")])}, is_real=True)
    if "cache" in edit.changes:
        edit.changes.pop("cache.bytes", None)
    edit.labels = [f"{key} = {value}" for key, value in edit.changes.items()]
    for step in steps:
        before = repr(edit)
        step(edit, rng)
        edit.labels += [step.__name__] if repr(edit) != before else []
    edit.max_cost_increase = rng.choice([None, None, None, 0.02, 0.3])
    return edit
