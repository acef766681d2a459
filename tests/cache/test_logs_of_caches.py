"""Logs that were recorded at a cache, and curves that equal a replay."""

import json
import struct

import numpy as np
import pytest
from click.testing import CliRunner

from scalemodel import Plan
from scalemodel.cache import Trace, compare_curves, irm_trace, miss_ratio_curve, read_lru_curve, simulate
from scalemodel.cli.traces import mrc
from scalemodel.workload import Zipf


def monitor_log(path, commands):
    words = (" ".join(f'"{word}"' for word in command.split()) for command in commands)
    lines = [f"{1797930000 + number / 100:.6f} [0 127.0.0.1:5000] {line}" for number, line in enumerate(words)]
    path.write_text("\n".join(["OK", *lines, ""]), encoding="utf-8")
    return path


def with_fills(reads, batch, cached_objects):
    hits = simulate(reads, "lru", cached_objects).hit
    for keys, is_hit in zip(reads.ids.reshape(-1, batch), hits.reshape(-1, batch), strict=True):
        yield f"MGET {' '.join(map(str, keys))}"
        yield from (f"SET {key} x EX 60" for key in keys[is_hit == 0])


def mrc_json(path, *options):
    return json.loads(CliRunner().invoke(mrc, [str(path), "--json", *options], catch_exceptions=False).stdout)


@pytest.mark.filterwarnings("ignore:.*only the reads are counted")
@pytest.mark.parametrize("options", [(), ("--stream",)])
@pytest.mark.parametrize(("batch", "cached_objects"), [(1, 50), (1, 2000), (20, 300)])
def test_fills_do_not_change_the_curve_of_mrc(tmp_path, batch, cached_objects, options):
    reads = irm_trace(Zipf(2000, 0.9), 3000)
    answer = mrc_json(monitor_log(tmp_path / "a.txt", with_fills(reads, batch, cached_objects)), "--miss=50%", *options)
    assert answer["requests"] == 3000
    assert answer["curve"][-1]["miss_ratio"] == pytest.approx(reads.objects / 3000)
    assert answer["enough"]["lru"] == pytest.approx(miss_ratio_curve(reads).size_for(0.5), rel=0.02)


def test_replays_and_plans_count_fills_and_warn_of_them(tmp_path):
    path = monitor_log(tmp_path / "a.txt", with_fills(Trace(range(20)), 1, 1))
    trace = Trace.read(path)
    for misses in (
        lambda: simulate(trace, "lru", 5).miss_ratio,
        lambda: miss_ratio_curve(trace).at(5),
        lambda: read_lru_curve(path).at(5),
    ):
        with pytest.warns(UserWarning, match="50% .* fills"):
            assert misses() == pytest.approx(0.5)
    assert simulate(trace.take(~trace.writes), "lru", 5).hits == 0
    plan = Plan.of(workload={"rate": 100, "trace": str(path)}, cluster={"nodes": 3, "capacity": 1000})
    assert "fills" in str(plan.evaluate())


def test_a_streamed_curve_ignores_a_write_column_that_has_no_booleans(tmp_path):
    (tmp_path / "a.csv").write_text("key,write\na,4096\nb,512\na,0\nb,0\n", encoding="utf-8")
    assert read_lru_curve(tmp_path / "a.csv").at(2) == pytest.approx(0.5)


@pytest.mark.parametrize("alpha", [0, 0.8, 1.3])
@pytest.mark.parametrize("write_share", [0.01, 0.5])
def test_independent_writes_are_no_fills(alpha, write_share):
    ids = irm_trace(Zipf(2000, alpha), 3000).ids
    assert not Trace(ids, writes=np.random.default_rng(0).random(3000) < write_share)._fill_share


@pytest.mark.parametrize(
    ("command", "keys"),
    [
        ("mget a b c", "abc"),
        (r"MSET a x\"y b 2", "ab"),
        ("DEL a b", "ab"),
        ("BLPOP a b 5", "ab"),
        ("XREADGROUP GROUP streams w1 COUNT 10 STREAMS a b > >", "ab"),
        ("ZUNIONSTORE a 2 b c WEIGHTS 1 2", "abc"),
        ("BITOP AND a b", "ab"),
        ("HMGET a field other", "a"),
        *((command, "") for command in ("OBJECT ENCODING a", "FCALL name 1 a", "ZUNION many a", "XREAD COUNT")),
    ],
)
def test_a_trace_has_the_keys_of_a_command_and_no_other_words(tmp_path, command, keys):
    trace = Trace.read(monitor_log(tmp_path / "a.txt", ["GET y", command, "GET z"]))
    assert trace.names[trace.ids].tolist() == ["y", *keys, "z"]


@pytest.mark.parametrize("seed", range(40))
def test_an_exact_curve_equals_a_replay_at_each_size(seed):
    random = np.random.default_rng(seed)
    ids = random.zipf(1.3, 150) % 25
    sizes = random.integers(1, 40, 150)
    trace = Trace(ids, sizes if seed % 4 == 3 else sizes[ids], np.arange(150.0), ttls=sizes)
    choices = {"warmup": [0.3, 20], "ttl": [9, "trace"], "renew": [True], "admission": ["bloom"], "seed": [3]}
    options = {name: values[seed % 3 % len(values)] for name, values in choices.items() if random.random() < 0.25}
    policy = str(random.choice(["lru", "lru", "lru", "fifo", "random"]))
    by = "bytes" if seed % 2 else "objects"
    for curve in (
        miss_ratio_curve(trace, "exact", policy, by, **options),
        *compare_curves(trace, [policy], by=by, sizes=[15, 30, 200], **options).curves,
    ):
        replays = [simulate(trace, policy, size, by, **options) for size in curve.sizes.tolist()]
        assert curve.miss_ratios == pytest.approx([replay.miss_ratio for replay in replays])
        assert curve.requests == replays[0].requests
        assert curve.compulsory == pytest.approx(simulate(trace, "lru", 25, warmup=options.get("warmup", 0)).miss_ratio)


def test_a_sampled_curve_leaves_out_the_warm_up():
    trace = irm_trace(Zipf(5000, 0.8), 30_000)
    curve = miss_ratio_curve(trace, "minisim", sizes=[1000], rate=0.1, warmup=0.4)
    assert curve.at(1000) == pytest.approx(simulate(trace, "lru", 1000, warmup=0.4).miss_ratio, abs=0.01)


def test_a_read_in_twitters_format_has_the_size_and_the_ttl_of_its_write(tmp_path):
    rows = (f"{time},page,4,0,1,get,0\n{time},page,4,900,1,set,60\n" for time in (0, 100, 200))
    (tmp_path / "a.csv").write_text("".join(rows), encoding="utf-8")
    replay = simulate(Trace.read(tmp_path / "a.csv", "twitter"), "lru", 10_000, "bytes", ttl="trace")
    assert replay.hit.tolist() == [0, 1] * 3
    assert replay.occupied == 904


def test_a_page_that_was_not_modified_has_its_size(tmp_path):
    lines = (f'10.0.0.1 - - [22/Dec/2026:09:00:01 +0000] "GET /a HTTP/1.1" {end}\n' for end in ("304 0", "200 512"))
    (tmp_path / "access.log").write_text("".join(lines), encoding="utf-8")
    assert Trace.read(tmp_path / "access.log").sizes.tolist() == [512, 512]


def test_lcs_has_a_ttl_from_version_3(tmp_path):
    header = struct.pack("<QQ", 0x123456789ABCDEF0, 3).ljust(8192, b"\0")
    (tmp_path / "a.lcs").write_bytes(header + struct.pack("<IQqIIq", 1, 7, 100, 1, 60, -1))
    assert Trace.read(tmp_path / "a.lcs").ttls.tolist() == [60]


def test_mrc_also_names_the_memory_of_a_server(tmp_path):
    (tmp_path / "a.csv").write_text("key,size\n" + "".join(f"{n % 50},100\n" for n in range(500)), encoding="utf-8")
    answer = mrc_json(tmp_path / "a.csv", "--bytes", "--miss", "20%")
    assert (answer["enough"]["lru"], answer["server_bytes"]) == (50 * 100, 50 * 230)
