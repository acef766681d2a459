"""What users keep on disk, and how to ask it whether it is whole; `write.py` writes it, the tests open it."""

import datetime
import gzip
import json
import re
import shutil
import tarfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner
from stored.archives import unpacked

from scalemodel.cli import main
from scalemodel.placement import Placement

COMMITS = {
    "0.1.0": ("e893b32", "8dd3e1c", "22a28420"),
    "0.2.0": ("d38f9f88",),
    "0.3.0": ("bb086687",),
    "0.4.0": ("80568f56",),
    "0.5.0": ("e6d36b37",),
    "0.6.0": ("5863d554",),
    "0.7.0": ("da2592de",),
    "0.8.0": ("3fbb88aa",),
    "0.9.0": ("4f17bc84",),
    "0.10.0": ("3b126576",),
    "0.11.0": ("6de9bde2",),
    "0.12.0": ("f6e1c58b",),
    "0.13.0": ("a3d6b281",),
    "0.14.0": ("ee8985bb",),
    "0.15.0": ("52d0fe2c",),
    "0.16.0": ("518c1c76",),
    "0.17.0": ("875e596a",),
    "0.18.0": ("9d5d6cf2",),
}
"""The recorded commits of each version, oldest first. The newest version has none until it is recorded."""

RELEASES = [unpacked(commit) for commits in COMMITS.values() for commit in commits]
"""Unpacked folders with what earlier releases stored, oldest first; `write.py` makes them."""


def releases_before(release: Path) -> list[Path]:
    """Return the releases that are older than the one after which a folder is named."""
    return RELEASES[: [folder.name for folder in RELEASES].index(release.name)]


def releases_with(name: str) -> Any:
    """Run a test for each release that has the file; a release leaves out what an earlier one has already."""
    folders = [folder for folder in RELEASES if (folder / name).exists()]
    return pytest.mark.parametrize("release", folders, indirect=True, ids=lambda folder: folder.name)


EXAMPLE_SWEEPS = "example_sweeps.tar.xz"
"""Releases up to 0.13.0 have this file."""

KEYS = [f"user:{number}" for number in range(12)]


def homes(placement: Placement) -> dict[str, Any]:
    """Say where keys and their copies live."""
    copies = min(2, len(placement.nodes))
    return {
        "nodes": [placement.nodes[node] for node in placement.lookup(KEYS)],
        "copies": [[placement.nodes[node] for node in nodes] for nodes in placement.replicas(KEYS[:4], copies)],
    }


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
        shutil.copytree(earlier, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("sweeps"))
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


def example_folder(release: Path, folder: Path) -> Path:
    """Unpack the example plans of a release, each with half-finished sweeps in a folder of its name."""
    if (release / EXAMPLE_SWEEPS).exists():
        with tarfile.open(release / EXAMPLE_SWEEPS) as archive:
            archive.extraction_filter = getattr(tarfile, "data_filter", None)
            archive.extractall(folder)
    return folder
