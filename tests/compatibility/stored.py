"""What users keep on disk, and how to ask it whether it is whole; `write.py` writes it, the tests open it."""

import datetime
import gzip
import json
import re
import shutil
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
import yaml
from click.testing import CliRunner
from compatibility.archives import unpacked

from scalemodel.cli import main
from scalemodel.latency import Exponential, LogNormal
from scalemodel.placement import Placement
from scalemodel.plan import Plan, explore, optimize, read_plan
from scalemodel.stores import store_of
from scalemodel.sweep import sweep

RELEASES = [
    unpacked(commit)
    for commit in (
        "e893b32",
        "8dd3e1c",
        "22a28420",
        "d38f9f88",
        "bb086687",
        "80568f56",
        "e6d36b37",
        "5863d554",
        "da2592de",
        "3fbb88aa",
        "4f17bc84",
        "3b126576",
        "6de9bde2",
        "f6e1c58b",
        "a3d6b281",
    )
]
"""Unpacked folders with what earlier releases offered and stored, oldest first; `write.py` makes them."""

RELEASES_WITH_STATED_KEYS = RELEASES[5:]
"""From 0.4.0 on, the manifest of a sweep has the keys that a plan stated."""


def releases_before(release: Path) -> list[Path]:
    """Return the releases that are older than the one after which a folder is named."""
    return RELEASES[: [folder.name for folder in RELEASES].index(release.name)]


def releases_with(name: str) -> Any:
    """Run a test for each release that has the file; a release leaves out what an earlier one has already."""
    folders = [folder for folder in RELEASES if (folder / name).exists()]
    return pytest.mark.parametrize("release", folders, indirect=True, ids=lambda folder: folder.name)


RECOMPUTED_SEARCH = "election_designs"
"""The search of 0.5.0 that the folder of 0.6.0 keeps, with the subfolder in which 0.6.0 computed it again."""

KEYS = [f"user:{number}" for number in range(12)]


def homes(placement: Placement) -> dict[str, Any]:
    """Say where keys and their copies live."""
    copies = min(2, len(placement.nodes))
    return {
        "nodes": [placement.nodes[node] for node in placement.lookup(KEYS)],
        "copies": [[placement.nodes[node] for node in nodes] for nodes in placement.replicas(KEYS[:4], copies)],
    }


def sweeps() -> dict[str, Callable[..., Any]]:
    """Return the studies whose folders are kept, by the name of the folder; each takes that folder as ``store``."""
    import study

    laws = [Exponential(0.01), LogNormal(0.002, 0.8)]
    plan = read_plan("small.toml")
    studies = {
        "scalars": partial(sweep, study.squares, {"a": [1, 2, 3], "b": [10, 20]}, 2, block=5, progress=False),
        "laws": partial(sweep, study.tail, {"law": laws, "load": [1.0, 2.0]}, progress=False),
        "designs": lambda store: explore(
            plan.options, plan.workload, plan.promises, store=store, progress=False
        ).to_frame(),
    }
    if Path("plan_study.py").exists():
        studies |= _sweeps_of_plans()
    if Path("provisioned.toml").exists():
        studies["measured"] = partial(_optimize, "measured.toml")
        studies["provisioned"] = partial(_optimize, "provisioned.toml", cache=[0, 1000])
    if Path("input_study.py").exists():
        studies |= _sweeps_of_computed_inputs()
    if Path("frame_study.py").exists():
        studies |= _sweeps_of_data_in_memory()
    if Path("change_study.py").exists():
        studies |= _sweeps_of_interpreted_inputs()
    if Path("series_study.py").exists():
        studies |= _sweeps_of_observed_series()
    if Path("own_study.py").exists():
        studies |= _sweeps_of_own_code()
    return studies


def _sweeps_of_own_code() -> dict[str, Callable[..., Any]]:
    """Return the studies whose manifests hold the digests of a user's code, or a random variable of SciPy."""
    import own_study

    from scalemodel.placement import Custom

    def sweep_axis(function: Callable[..., Any], grid: dict[str, list[Any]], store: Path) -> pd.DataFrame:
        return sweep(function, grid, None, store=store, progress=False).select_dtypes("number")

    schemes = [Custom(nodes, own_study.modulo) for nodes in (3, 4)]
    laws = [own_study.variable(), 2 * own_study.variable()]
    return {
        "own_policy": partial(sweep_axis, own_study.misses, {"policy": [own_study.Oldest], "size": [5, 10]}),
        "own_scheme": partial(sweep_axis, own_study.busiest, {"scheme": schemes}),
        "variables": partial(sweep_axis, own_study.median, {"law": laws}),
    }


def _sweeps_of_observed_series() -> dict[str, Callable[..., Any]]:
    """Return the studies whose plans observe Series, which a later release may reduce to another reading."""
    import input_study
    import series_study

    def sweep_plan(plan_of: Callable[[], Plan], store: Path) -> pd.DataFrame:
        return sweep(partial(input_study.point, plan_of()), {"x": [1, 2]}, None, store=store, progress=False)

    plans = (series_study.with_series, series_study.with_frame, series_study.with_changed_series)
    return {plan_of.__name__: partial(sweep_plan, plan_of) for plan_of in plans}


def _sweeps_of_interpreted_inputs() -> dict[str, Callable[..., Any]]:
    """Return the studies whose manifests hold the total of `rf`, or the order of a log's times."""
    import change_study
    import input_study

    def sweep_plan(plan_of: Callable[[str], Plan], name: str, store: Path) -> pd.DataFrame:
        return sweep(partial(input_study.point, plan_of(name)), {"x": [1, 2]}, None, store=store, progress=False)

    return {
        **{f"rf_{name}": partial(sweep_plan, change_study.with_rf, name) for name in ("cassandra", "cockroachdb")},
        **{name: partial(sweep_plan, change_study.with_log, name) for name in change_study.LOGS},
    }


def _sweeps_of_data_in_memory() -> dict[str, Callable[..., Any]]:
    """Return the studies whose manifests hold the digests of frames, or the name of a bound method."""
    import frame_study
    import input_study

    quantile = Exponential(0.001).quantile
    return {
        "frames": partial(sweep, partial(input_study.point, frame_study.plan()), {"x": [1, 2]}, None),
        "method": partial(sweep, partial(frame_study.latency, quantile), {"share": [0.5, 0.9]}, None),
    }


def _sweeps_of_computed_inputs() -> dict[str, Callable[..., Any]]:
    """Return the studies whose manifests hold prices, defaults and calibrations, which later releases correct."""
    import input_study

    def sweep_with(subject: Any, store: Path) -> pd.DataFrame:
        return sweep(partial(input_study.point, subject), {"x": [1, 2]}, None, store=store, progress=False)

    def sweep_plan(name: str, store: Path) -> pd.DataFrame:
        return sweep_with(Plan.of(**input_study.PLANS[name]), store)

    def explore_plan(name: str, store: Path) -> pd.DataFrame:
        plan = Plan.of(**input_study.PLANS[name], targets={"utilisation": "70%"})
        return explore(plan, zones=[1, 3], store=store, progress=False).to_frame()

    return {
        **{name: partial(sweep_plan, name) for name in input_study.PLANS},
        **{f"{name}_designs": partial(explore_plan, name) for name in ("election", "observed", "memory")},
        "store": partial(sweep_with, store_of("cassandra")),
    }


def _optimize(plan: str, store: Path, **choices: Any) -> pd.DataFrame:
    """Return whether a search finds a design. Its figures are evaluated again, and may be corrected."""
    return pd.DataFrame({"found": [optimize(read_plan(plan), store=store, **choices).found]})


def _sweeps_of_plans() -> dict[str, Callable[..., Any]]:
    """Return the studies whose manifests describe a listing of nodes, a machine, a plan or a whole system."""
    import plan_study

    def explore_listing(store: Path) -> Any:
        return explore(read_plan("imported.toml"), cache=[0, 1000], store=store, progress=False).to_frame()

    def optimize_machine(store: Path) -> Any:
        return optimize(read_plan("options.toml"), replicas=[3, 5], store=store).to_frame()

    def sweep_plans(store: Path) -> Any:
        plans = [read_plan("small.toml"), read_plan("pair.toml")]
        table = sweep(plan_study.verdict, {"plan": plans}, store=store, progress=False)
        return table.drop(columns="plan")  # how a plan is printed may change

    def sweep_system(store: Path) -> Any:
        function = partial(plan_study.size, read_plan("stack.toml").system)
        return sweep(function, {"factor": [1, 2]}, store=store, progress=False)

    return {"listing": explore_listing, "machine": optimize_machine, "plans": sweep_plans, "system": sweep_system}


EXPORTS: dict[str, Callable[[str], Any]] = {
    "rules": lambda text: [
        " ".join([rule.get("record") or rule["alert"], *rule["labels"]])
        for group in yaml.safe_load(text)["groups"]
        for rule in group["rules"]
    ],
    "dashboard": lambda text: list(json.loads(text)),
    "hpa": lambda text: [f"{each['kind']} {each['metadata']['name']}" for each in yaml.safe_load_all(text)],
    "locust": lambda text: re.findall(r'name="[^"]+"|^class \w+', text, re.MULTILINE),
    "jmeter": lambda text: re.findall(r'<HTTPSamplerProxy [^>]*(testname="[^"]+")', text),
}
"""The names in an export that others build upon: alert routes, panels, the labels of load tests."""


SYSTEM_EXPORTS = ("rules", "locust")


def exported(target: str, plan: str = "small.toml") -> list[str]:
    """Return those names in what ``scalemodel export`` writes today."""
    result = CliRunner().invoke(main, ["export", plan, "--to", target], catch_exceptions=False)
    return sorted(set(EXPORTS[target](result.stdout)))


def copy_release(release: Path, folder: Path) -> None:
    """Fill a folder with the files of a release, the plans of earlier ones, and what commands read."""
    for earlier in releases_before(release):
        shutil.copytree(earlier, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("sweeps", "notebooks"))
    shutil.copytree(release, folder, dirs_exist_ok=True)
    for history in folder.glob("*.csv.gz"):
        history.with_suffix("").write_bytes(gzip.decompress(history.read_bytes()))
    write_requests(folder)
    write_metrics(folder)


def write_requests(folder: Path) -> None:
    """Write what commands read: a load test of JMeter, and keys."""
    rows = [
        f"{1700000000000 + 100 * i},{1 + i % 17},{'POST' if i % 10 > 6 else 'GET'} /cart,200,true" for i in range(900)
    ]
    keys = [f"user:{i % 40 * (i % 3)}" for i in range(200)]
    for name, lines in {
        "test.jtl": ["timeStamp,elapsed,label,responseCode,success", *rows],
        "keys.txt": keys,
        "keys.csv": ["key,bytes", *(f"{key},{len(key)}00" for key in keys)],
    }.items():
        (folder / name).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")


def write_metrics(folder: Path) -> None:
    """Write what monitoring exports: two years of traffic and of disk usage, and the CPU use of a node."""
    traffic = ["time,requests_per_second"]
    counts = ["time,requests"]
    disk = ["time,used"]
    for day in range(730):
        date = datetime.date(2024, 12, 1) + datetime.timedelta(day)
        rate = round(4000 * 1.0012**day * (1 + day % 7 / 50 + day * day % 13 / 200))
        traffic.append(f"{date},{rate}")
        counts.append(f"{date},{rate * 86_400}")
        disk.append(f"{date},{500 + day + day % 5 * 3}")
    node = ["time,cpu (%),reads/s,writes/s"]
    for hour in range(24):
        reads = 1000 + 400 * hour
        writes = 500 + 300 * (hour * 7 % 11)
        node.append(f"2026-03-02 {hour:02}:00,{2 + reads / 400 + writes / 150 + hour % 3 / 5:.1f},{reads},{writes}")
    for name, lines in {"traffic.csv": traffic, "counts.csv": counts, "disk.csv": disk, "node.csv": node}.items():
        (folder / name).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
