"""Input that is far too large, or of the wrong kind, gets its result or a quick refusal that names the cause."""

import gzip
from importlib import import_module

import numpy as np
import pytest
from click.testing import CliRunner
from plans_with_files import write_plans

from scalemodel import Plan, capacity, quorum
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.latency import Exponential
from scalemodel.placement import HashRing, disk_use, movement, neighbours
from scalemodel.plan import read_plan
from scalemodel.stores import listing_formats
from scalemodel.workload import Trace

RUN = 100_000
"""Equal characters, for which a quadratic pattern takes minutes."""


def plan_with(**cluster):
    return Plan.of(workload={"rate": 1}, cluster={"capacity": 9} | cluster)


def test_the_limit_of_a_listing_applies_after_decompression(tmp_path, monkeypatch):
    text = b"node,zone\nn1,a\nn2,b\nn3,c\n"
    path = tmp_path / "nodes.csv.gz"
    path.write_bytes(gzip.compress(text))
    with monkeypatch.context() as patch:
        patch.setattr(listing_formats, "MAX_LISTING_BYTES", len(text))
        assert plan_with(**{"from": str(path)}).design.nodes == 3
    path.write_bytes(gzip.compress(text * 10**5) * 1000)  # 2.5 GB
    with pytest.raises(InputError, match="the limit is 50 MB after decompression"):
        plan_with(**{"from": str(path)})


@pytest.mark.parametrize("cluster", [{"regions": {"eu": 3, "us": 3}}, {"regions": ["eu", "us"], "nodes": 6}])
def test_billions_of_zones_are_refused(cluster):
    with pytest.raises(InputError, match=r"zones must be .* 1000000"):
        plan_with(zones=2**32, **cluster)


def test_a_billion_seeds_are_refused(tmp_path):
    result = CliRunner().invoke(main, ["simulate", str(write_plans(tmp_path) / "store.toml"), "--seeds", "1000000000"])
    assert result.exit_code == 2
    assert "seeds must be" in result.stderr
    with pytest.raises(InputError, match="seeds must have at most 1,000,000"):
        capacity.simulate(1, capacity.Station(Exponential(0.01)), seeds=range(10**12))


def test_a_simulation_that_cannot_finish_is_refused(tmp_path):
    path = str(write_plans(tmp_path) / "store.toml")
    result = CliRunner().invoke(main, ["simulate", path, "--duration", "1000 years"])
    assert result.exit_code == 2
    assert "but the limit is 1e+11: shorten the duration to" in result.stderr
    station = capacity.Station(Exponential(1e-4))
    with pytest.raises(InputError, match=r"would make 3e\+13 calls.* to 3 years or less$"):
        capacity.simulate(1000, station, duration=3e10)
    with pytest.raises(InputError, match=r"would make 2e\+11 calls.* to 13 h or less, or use fewer seeds"):
        capacity.simulate(1000, [station, station], duration=1e5, seeds=1000)


@pytest.mark.parametrize("votes", ["x", "f(1)", "{[]: 1}"])
def test_votes_must_be_numbers(votes):
    with pytest.raises(InputError, match="votes must be numbers"):
        quorum.parse(f"weighted({{a: {votes}}}, 1)")


def test_a_row_of_many_megabytes_is_refused(tmp_path):
    path = tmp_path / "keys.csv"
    path.write_text("key,size\n" + "a,1\n" * 10 + "b" * 17_000_000 + ",1\n" + "a,1\n" * 10, "utf-8")
    with pytest.raises(InputError, match="a row is longer than 4 MiB"):
        Trace.read(path)


@pytest.mark.parametrize(
    "analyse",
    [
        neighbours,
        lambda ring, replicas: movement(ring, ring, replicas),
        lambda ring, replicas: disk_use(ring, 1, 1, replicas),
    ],
)
def test_thousands_of_replicas_are_not_compared(analyse):
    with pytest.raises(InputError, match=r"replicas must be at most 2,000 per key \(got 2,001\)"):
        analyse(HashRing(2002, vnodes=4), 2001)


def test_the_ownership_of_many_replicas_is_added_up_in_parts(monkeypatch):
    ring = HashRing(7, vnodes=10)
    expected = ring.ownership(3)
    monkeypatch.setattr(import_module("scalemodel.placement.placement"), "MAX_REPLICAS_AT_ONCE", 50)
    assert ring.ownership(3) == pytest.approx(expected, rel=1e-12)


@pytest.mark.weekly
def test_a_ring_lists_thousands_of_replicas():
    ring = HashRing(2001, vnodes=8)
    assert sorted(ring.replicas(["key"], 2001)[0]) == list(range(2001))
    assert ring.ownership(2001) == pytest.approx(np.full(2001, 1 / 2001))


LONG_RUNS = {
    "plan.toml": ["{newlines}x", 'selector = "{spaces}!"', 'selector = "a{{{spaces}!"'],
    "prices.csv": [
        "machine,vcpu,memory_gib,price,{brackets}\nsmall,4,16,1000 {brackets},1",
        "machine,vcpu,memory_gib,price\nsmall,4,16,1000 ({digits}",
    ],
    "traffic.csv": [
        f"time,{{{run}}}\n2025-01-01,1\n2025-01-02,1" for run in ("letters", "colons", "brackets", "spaces")
    ],
    "nodes.csv": ["Datacenter: a{spaces}b{newlines}UN 1.1.1.1 1 GB 16 10% id a{spaces}b\nUN 1.1.1.2 cut"],
}


@pytest.mark.parametrize(("name", "template"), [(name, text) for name, texts in LONG_RUNS.items() for text in texts])
def test_a_long_run_of_one_character_is_read_or_refused(tmp_path, name, template):
    characters = {"newlines": "\n", "spaces": " ", "brackets": "(", "letters": "a", "colons": ":", "digits": "1"}
    folder = write_plans(tmp_path)
    text = template.format(**{run: RUN * character for run, character in characters.items()})
    plan = {"prices.csv": "prices", "traffic.csv": "history", "nodes.csv": "listing"}.get(name, "plan")
    (folder / name).write_text(
        text + ("\n" + (folder / "prices.toml").read_text("utf-8") if plan == "plan" else ""), "utf-8"
    )
    if plan == "prices":
        assert read_plan(folder / "prices.toml").design.price == 1000
    elif plan == "history" and "{spaces}" in template:
        assert read_plan(folder / "history.toml").value("rate") == 1
    else:
        with pytest.raises(InputError, match=f"{plan}.toml"):
            read_plan(folder / f"{plan}.toml")
