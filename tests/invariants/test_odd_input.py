"""Input that is odd or too large ends in one short sentence, or in an answer."""

import math

import pytest
from click.testing import CliRunner

from scalemodel.cli import main
from scalemodel.latency import Exponential, fan_out
from scalemodel.plan import Plan
from scalemodel.services.state import SystemState

CLUSTER = "[workload]\nrate = 10\n[cluster]\ncapacity = 100\n"


def service(calls=(), nodes=3):
    return {"nodes": nodes, "workers": 4, "latency": "1 ms", "calls": list(calls)}


def system(services):
    return Plan.of(requests={"r": {"rate": 10, "service": "s0"}}, services=services).system


def chain(length):
    return {f"s{i}": service([f"s{i + 1}"] if i + 1 < length else []) for i in range(length)}


@pytest.mark.parametrize(
    ("arguments", "text", "message"),
    [
        ("evaluate a\0b", "", "NUL"),
        ("fit a\0b", "", "NUL"),
        ("evaluate file", CLUSTER + 'from = "a\\u0000b"', "NUL"),
        ("evaluate file", CLUSTER + 'nodes = 3\nmachine = "a"\nmachines = "a\\u0000b"', "NUL"),
        ("evaluate file", CLUSTER + '[latency]\nread = { p99 = "1 ms", p99.9 = "5 ms" }', "write p999"),
        ("evaluate file", CLUSTER + '[targets]\nread_p99.9 = "5 ms"', "write read_p999"),
        ("mrc file --method shards --rate 1e-300", "1\n2\n1\n", "rate must be at least 1e-09"),
    ],
    ids=range(7),
)
def test_a_command_refuses_in_one_sentence(tmp_path, monkeypatch, arguments, text, message):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "file").write_text(text, encoding="utf-8")
    result = CliRunner().invoke(main, arguments.split(), catch_exceptions=False)
    assert result.exit_code == 2
    assert message in " ".join(result.stderr.split())
    assert len(result.stderr) < 160


@pytest.mark.slow
@pytest.mark.weekly(unless=["1", "2"])
@pytest.mark.parametrize(
    ("services", "message"),
    [
        (chain(1500), "more than 100 components"),
        (dict(reversed(chain(101).items())), "more than 100 components"),
        ({"s0": service([["s1"] * 5000]), "s1": service()}, "at most 500 calls .got 5,000"),
        ({"s0": service(nodes=2_000_000)}, r"services\.s0\.nodes"),
    ],
    ids=range(4),
)
def test_a_system_beyond_a_limit_is_refused(services, message):
    with pytest.raises(ValueError, match=message):
        system(services)


@pytest.mark.slow
def test_a_system_at_the_limits_is_computed():
    assert SystemState(system(chain(100))).response("r").quantile(0.5) == pytest.approx(0.1, rel=0.02)
    parallel = SystemState(system({"s0": service([["s1"] * 200]), "s1": service(nodes=300)}))
    slowest = -0.001 * math.log(1 - 0.5 ** (1 / 200))
    assert parallel.response("r").quantile(0.5) == pytest.approx(0.001 + slowest, rel=0.05)


def test_the_slowest_of_a_billion_follows_the_harmonic_series():
    assert fan_out(Exponential(0.01), 1e9).mean() == pytest.approx(0.01 * (math.log(1e9) + 0.5772156649))
