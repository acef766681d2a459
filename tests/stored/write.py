"""Record what the installed release stores, with its pages and notebooks, for the tests of later releases.

    python tests/stored/write.py FOLDER CHECKOUT

CHECKOUT is that of the release. FOLDER is the last of `releases.RELEASES`, and holds plans that use the release's new
keys. It changes only at the end, when its files are packed.
"""

import json
import os
import shutil
import sqlite3
import sys
import tempfile
from functools import partial
from pathlib import Path
from typing import Any

import fakeredis
import nbformat
from click.testing import CliRunner

from scalemodel.cli import main
from scalemodel.latency import Exponential, LogNormal
from scalemodel.plan import explore, read_plan
from scalemodel.sweep import sweep

HERE = Path(__file__).resolve().parent
YEARS = 1e9
"""Seconds for which answers are kept: as long as these tests are."""

MODEL_PAGES = tuple(f"docs/{name}.md" for name in ("hashing", "quorums", "caches", "availability"))
PROGRAMS = ("README.md", "docs/tutorial.md", *MODEL_PAGES, "docs/guides/*.md", "docs/api/*.md", "notebooks/*.ipynb")
EXAMPLES = ("notebooks/*.toml", "notebooks/*.csv.gz", "data/*.csv.gz", "data/*.toml", "data/*/*.toml")
FIRST_PLANS = ("cassandra", "dynamodb", "elasticsearch", "etcd", "kafka", "postgresql", "redis")


def write(folder: Path, project: Path) -> None:
    """Write all files. The working directory is a copy of the folder, with the files of earlier releases."""
    from stored import releases

    _copy_programs(project, folder)
    for store in FIRST_PLANS:
        _run("init", str(folder / f"first_{store}.toml"), "--system", store)
    (folder / "fitted_log.toml").write_text(_run("fit", str(folder / "data" / "step_test.csv.gz")), encoding="utf-8")
    (folder / "fitted_traces.toml").write_text(_run("fit", "traces.json"), encoding="utf-8")
    _write(folder / "exports.json", {target: releases.exported(target) for target in releases.EXPORTS})
    system_exports = {target: releases.exported(target, "stack.toml") for target in releases.SYSTEM_EXPORTS}
    _write(folder / "system_exports.json", system_exports)
    _write(
        folder / "placements.json",
        {name: {"state": each.state(), **releases.homes(each)} for name, each in _placements()},
    )
    _write(folder / "maps.json", _maps())
    _write(folder / "datasets.json", _datasets())
    _write_keys(folder)
    _write_sweeps(folder / "sweeps")


def _run(*arguments: str) -> str:
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    if result.exit_code:
        raise RuntimeError(f"scalemodel {' '.join(arguments)}: {result.output}")
    return result.stdout


def _copy_programs(project: Path, folder: Path) -> None:
    """Copy the pages with examples, the code of the notebooks, and the files that they read."""
    for path in (path for pattern in (*PROGRAMS, *EXAMPLES) for path in project.glob(pattern)):
        target = folder / path.relative_to(project)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, target)
        if path.suffix == ".ipynb":
            book = nbformat.read(path, 4)
            code_cells = [cell for cell in book.cells if cell.cell_type == "code"]
            book.cells = [nbformat.v4.new_code_cell(cell.source, id=cell.id) for cell in code_cells]
            nbformat.write(book, target)


def _multiples(a: int, b: int, seed: int) -> list[dict[str, int]]:
    return [{"multiple": factor * a * b + seed} for factor in range(a)]


def _tail(law: Any, share: float) -> dict[str, float]:
    return {"seconds": float(law.quantile(share))}


def _write_sweeps(folder: Path) -> None:
    """Write the folder of each sweep, and beside it the table that the sweep returned."""
    laws = [Exponential(0.01), LogNormal(0.002, 0.8)]
    studies = {
        "scalars": partial(sweep, _multiples, {"a": [1, 2, 3], "b": [10, 20]}, 2, block=5),
        "laws": partial(sweep, _tail, {"law": laws, "share": [0.5, 0.99]}, None),
        "designs": lambda store: explore(read_plan("small.toml"), replicas=[3, 5], store=store).to_frame(),
    }
    shutil.rmtree(folder, ignore_errors=True)
    for name, run in studies.items():
        table = run(store=folder / name)
        _write(folder / f"{name}.json", json.loads(table.to_json(orient="split", index=False, double_precision=15)))


def _write(path: Path, found: dict[str, Any]) -> None:
    """Write JSON with a line for each entry, so that a change shows as one."""
    lines = [f"{json.dumps(name)}: {json.dumps(each, ensure_ascii=False)}" for name, each in found.items()]
    path.write_text("{\n" + ",\n".join(lines) + "\n}\n", encoding="utf-8")


def _placements() -> list[tuple[str, Any]]:
    """Return a placement of every scheme, and what is left of it after a node came or went."""
    from scalemodel.placement import SCHEMES, build, scheme_options
    from scalemodel.topology import Topology

    nodes = Topology(["a-1", "a-2", "b-1", "b-2"], weights=[1, 1, 1, 1], places={"zone": ["a", "a", "b", "b"]})
    small = {"num_tokens": 4, "partitions": 64, "table_size": 251, "seed": 3, "consistent": True}
    found = []
    for name in SCHEMES:
        options = {option: small[option] for option in scheme_options(name) if option in small}
        first = build(name, nodes, **options)
        found += [(name, first), (f"{name}, grown", first.add("b-3", zone="b"))]
    return found


def _maps() -> dict[str, Any]:
    """Return a map of CRUSH and a set of tablets as they are saved, and what they say."""
    from scalemodel.placement import Crush, Tablets

    crush = Crush(4, seed=3).map
    tablets = Tablets(range(6), reads=[6, 5, 4, 3, 2, 1], order="key")
    return {
        "crush": {"text": crush.to_text(), "places": crush.place(range(12), 2).tolist()},
        "tablets": {"state": tablets.state(), "reads": tablets.load("reads").tolist()},
    }


def _datasets() -> dict[str, list[str]]:
    """Return where `fetch` puts each data set: in a folder of the user's, and in the cache."""
    from scalemodel.datasets import _cache_folder, _registry

    return {
        name: [dataset.file, dataset.candidate_paths[-1].relative_to(_cache_folder()).as_posix()]
        for name, dataset in _registry().items()
    }


def _write_keys(folder: Path) -> None:
    """Write the answer to an order, as a table of SQLite and as the keys of Redis."""
    from scalemodel.resilience import IdempotencyStore

    redis = fakeredis.FakeRedis(decode_responses=True)
    for place in ("keys.db", redis):
        with IdempotencyStore(place, keep=YEARS) as store:
            store.once("order 17", lambda: {"charged": 42, "to": "Zoë"})
    with sqlite3.connect("keys.db") as table:
        (folder / "keys.sql").write_text("\n".join(table.iterdump()) + "\n", encoding="utf-8")
    _write(folder / "redis.json", {"order 17": redis.get("order 17")})


if __name__ == "__main__":
    packed, checkout = (Path(argument).resolve() for argument in sys.argv[1:3])
    with tempfile.TemporaryDirectory() as scratch, tempfile.TemporaryDirectory() as copy:
        sys.path[:0] = [str(HERE.parent), str(HERE.parent / "support"), copy]
        from stored.archives import pack, unpack
        from stored.releases import copy_release

        folder = Path(scratch, packed.name)
        unpack(packed, folder)
        copy_release(folder, Path(copy))
        os.chdir(copy)
        write(folder, checkout)
        pack(folder, packed)
