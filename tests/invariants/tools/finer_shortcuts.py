"""Make each shortcut of the models much finer, and print by how much the usual figures were too low or too high.

python tests/invariants/tools/finer_shortcuts.py [SHORTCUT...]

The figures are those of all checks, for the corpus and for plans that reach the shortcuts.
"""

import math
import multiprocessing
import sys
import warnings
from importlib import import_module
from itertools import product
from pathlib import Path

import numpy as np
import pandas as pd

from scalemodel import Plan, read_plan

FINER = {
    "mixes": {"cluster.resources.MIX_STEP": 1.0001, "cluster.resources.MAX_SHARE_OF_CPU": 0.0},
    "receivers": {"cluster.extra_failure.MAX_RECEIVER_CELLS": 10**8},
    "voters": {"plan.cluster_model.state.key_availability.MAX_EXACT_VOTERS": 40},
    "servers": {"cluster.loaded.MIN_ROUNDED_SERVERS": math.inf},
    "hot keys": {"cluster.load.MAX_HOT_KEYS": 256},
    "strata": {
        "cluster.responses.MAX_SHARDS": 2_500,
        "cluster.responses.STRATA_EDGES": 1 - np.linspace(1, 0, 201) ** 2,
        "cluster.responses.DEGRADED_STRATA_EDGES": 1 - np.linspace(1, 0, 41) ** 2,
    },
    "loads": {"cluster.responses.SAME_LOAD_STEP": 1e-5},
    "buckets": {"plan.system_model.store_component.HISTOGRAM_BUCKETS": 2_000},
}
LATENCY = {"read": {"p50": "1 ms", "p99": "4 ms"}, "write": {"p50": "2 ms", "p99": "8 ms"}}
TARGETS = {"read_p99": "1 s", "write_p99": "1 s", "tolerate": "zone"}


def cluster(system, nodes, workload, zones=3, node=None, **tables):
    return {
        "system": system,
        "workload": {"rate": 1_200 * nodes, "read_fraction": 0.8} | workload,
        "cluster": {"nodes": nodes, "zones": zones} | (node or {"capacity": 6_000}),
        "latency": LATENCY,
        "targets": TARGETS,
    } | tables


def special_plans():
    """Yield the name and the keys of plans that reach a shortcut."""
    for system, size in product(("cassandra", "cockroachdb", "elasticsearch", "mongodb"), ("1 kB", "30 kB")):
        workload = {"objects": 10**7, "object_bytes": size, "alpha": 0.9, "rate": 6_000}
        yield f"{system}, {size}", cluster(system, 12, workload, node={"machine": "i4i.xlarge"})
    for system, alpha in product(("cassandra", "custom", "redis"), (0.7, 0.9)):
        yield f"{system}, alpha {alpha}", cluster(system, 60, {"objects": 10**6, "alpha": alpha})
    for system in ("cassandra", "cockroachdb", "custom"):
        yield f"large {system}", cluster(system, 900, {"objects": 10**8, "alpha": 0.6}, targets={"tolerate": "node"})
    for objects in (100, 1_000):
        yield f"{objects} keys", cluster("redis", 60, {"objects": objects, "alpha": 0.3})
    yield "named keys", cluster("cassandra", 12, {"hot_keys": {f"key {i}": 0.01 for i in range(60)}})
    risks = {"down": {"node": 0.005, "zone": 0.001}, "failovers_per_year": 0}
    for system, nodes, replicas in (("elasticsearch", 18, 2), ("elasticsearch", 18, 3), ("redis", 54, 3)):
        for zones in (3, 4):
            tables = {"placement": {"replicas": replicas}, "targets": {"availability": "99%"}}
            yield f"{system} votes, {replicas} in {zones}", cluster(system, nodes, {}, zones, risks=risks, **tables)
    tables = {"placement": {"replicas": 3}, "targets": {"availability": "99%"}, "risks": risks}
    yield "one deciding vote", cluster("elasticsearch", 17, {}, {"a": 8, "b": 8, "c": 1}, **tables)
    for capacity, busy in product((3_700, 3_800, 4_650, 7_150), (0.6, 0.9)):
        workload = {"rate": busy * capacity, "read_fraction": 1}
        tables = {"placement": {"replicas": 1}, "targets": {"read_p99": "1 s"}}
        yield f"{capacity}/s at {busy}", cluster("custom", 1, workload, 1, {"capacity": capacity}, **tables)


def figures(constants):
    """Return the value of each check, of which more is worse. The process must not have evaluated a plan before."""
    warnings.simplefilter("ignore")
    for path, value in constants.items():
        module, _, name = f"scalemodel.{path}".rpartition(".")
        assert hasattr(import_module(module), name)
        setattr(import_module(module), name, value)
    plans = {path.stem: read_plan(path) for path in sorted(Path(__file__).parents[2].glob("data/corpus/*.toml"))}
    plans |= {name: Plan.of(**keys) for name, keys in special_plans()}
    values = {}
    for name, plan in plans.items():
        for number, check in enumerate(plan.evaluate().checks):
            metric = check.target.metric.name
            if check.situation.binding and check.value and metric != "recovery":
                value = 1 - check.value if metric == "availability" else check.value
                values[name, metric, check.situation.label, number] = value
    return pd.Series(values)


if __name__ == "__main__":
    with multiprocessing.Pool(1, maxtasksperchild=1) as pool:
        usual = pool.apply(figures, [{}])
        for shortcut in sys.argv[1:] or FINER:
            errors = (usual / pool.apply(figures, [FINER[shortcut]]) - 1).dropna().sort_values()
            print(f"{shortcut}: {errors.min():+.1%} to {errors.max():+.1%} in {len(errors)} figures")
            print(errors[errors.abs() > 0.03].to_string(), end="\n\n")
