"""A harm stays a harm: keys that make a plain plan fail also do so beside any facts that leave it passing.

python tests/invariants/tools/harm_pairs.py [--judge cluster|system|base] [--facts 2] [--sample N] [--seed N] [STORE...]
"""

import argparse
import itertools
import random
import tempfile
import warnings
from pathlib import Path

from click.testing import CliRunner
from harms import CURES, facts, harms, plain_keys, regressions

from scalemodel._io.toml import toml
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan import Plan, SystemPlan
from scalemodel.stores import all_stores


def tables_of(keys):
    """Return the tables of a plan. An observation was made with its replicas and its machine."""
    tables = {}
    for key, value in keys.items():
        table, _, name = key.rpartition(".")
        if value is not None:
            (tables.setdefault(table, {}) if table else tables)[name] = value
    for key in ("placement.replicas", "cluster.machine"):
        if "observed" in tables and key in keys:
            tables["observed"][key.partition(".")[2]] = keys[key]
    return tables


def written(keys, path):
    path.write_text("".join(f"{name} = {toml(value)}\n" for name, value in tables_of(keys).items()), encoding="utf-8")
    return str(path)


def passes_alone(keys, base, folder):
    return Plan.of(**tables_of(keys)).evaluate().holds


def passes_in_system(keys, base, folder):
    """Judge the plan as a store behind a service, with the same load, clients and targets."""
    tables = tables_of(keys)
    workload, targets, clients = tables["workload"], tables["targets"], tables.get("clients", {})
    requests = {}
    for side, call, share in (
        ("read", "db", workload["read_fraction"]),
        ("write", "db.write", 1 - workload["read_fraction"]),
    ):
        limits = {name.removeprefix(f"{side}_"): limit for name, limit in targets.items() if name.startswith(side)}
        if share:
            requests[side] = {"service": "web", "rate": share * workload["rate"], "calls": [call], **limits}
    store = {name: clients[name] for name in ("timeout", "attempts") if name in clients and "timeout" in clients}
    system = {
        "requests": requests,
        "services": {"web": {"nodes": 6, "workers": 64, "latency": "0.01 ms", "price": 1}},
        "stores": {"db": {"plan": written(keys, folder / "store.toml"), **store}},
        "targets": {
            name: targets[name] for name in ("utilisation", "tolerate", "availability", "cost") if name in targets
        },
        "events": tables.get("events", {}),
    }
    if "cluster.regions" in keys:
        system["regions"] = keys["cluster.regions"]
    return SystemPlan.of(system).evaluate().holds


def passes_review(keys, base, folder):
    """Judge the change from a base. For a plan that fails alone, `check` would only spend seconds on its fix."""
    return passes_alone(keys, base, folder) and (keys == base or passes_check(keys, base, folder))


def passes_check(keys, base, folder):
    arguments = ["check", written(keys, folder / "plan.toml"), "--base", written(base, folder / "base.toml")]
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    assert result.exit_code in (0, 1, 2), result.output
    if result.exit_code == 2:
        raise InputError(result.output)
    return not result.output.endswith("1 failed\n")  # a guess must not be what catches the change


JUDGES = {"cluster": passes_alone, "system": passes_in_system, "base": passes_review}


def is_cure(harm, fact, store, judge):
    cures = (cure for cure in CURES if cure.passes_review or judge != "base")
    return any(fact in cure.facts and harm in cure.harms and store in (cure.stores or [store]) for cure in cures)


def outcomes(store, judge, folder, fact_count=1, seed=0):
    """Yield the names of a harm and of some facts in random order, and whether the plan passes with all of them.

    Combinations that the store refuses, that set a key twice, or that are listed as cures are left out.
    """
    rng = random.Random(f"{store} {judge} {seed}")
    plain = plain_keys(store, rng)
    harm_by_name = harms(plain) | (regressions() if judge == "base" else {})
    fact_by_name = facts(plain, folder)
    verdicts = {}

    def passes(base, change):
        if (key := repr((base, change))) not in verdicts:
            with warnings.catch_warnings(action="ignore", category=UserWarning):
                try:
                    verdicts[key] = JUDGES[judge](base | change, base, folder)
                except InputError:
                    verdicts[key] = None
        return verdicts[key]

    combinations = list(itertools.product(harm_by_name, itertools.combinations(fact_by_name, fact_count)))
    rng.shuffle(combinations)
    for harm_name, fact_names in combinations:
        harm, context = harm_by_name[harm_name]
        fact_keys = {key: value for name in fact_names for key, value in fact_by_name[name].items()}
        is_overridden = any(fact_keys.get(key, value) != value for key, value in (context | harm).items())
        if is_overridden or any(is_cure(harm_name, name, store, judge) for name in fact_names):
            continue
        base = plain | context
        applies = passes(base, {}) and passes(base, harm) is False and passes(base | fact_keys, {})
        if applies and (verdict := passes(base | fact_keys, harm)) is not None:
            yield (harm_name, *fact_names), verdict


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stores", nargs="*", default=list(all_stores()))
    parser.add_argument("--judge", choices=JUDGES, default="cluster")
    parser.add_argument("--facts", type=int, default=1)
    parser.add_argument("--sample", type=int, help="combinations per store; by default all")
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args()
    for store in options.stores:
        with tempfile.TemporaryDirectory() as folder:
            combinations = outcomes(store, options.judge, Path(folder), options.facts, options.seed)
            results = dict(itertools.islice(combinations, options.sample))
        print(f"{store}: {sum(results.values())} of {len(results)} combinations pass wrongly", flush=True)
        for names in sorted(filter(results.get, results)):
            print("  " + " + ".join(names), flush=True)
