"""The parts of `bench` that need no server: URLs, and the schedule against a model of a server with known costs."""

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from wording import says

from scalemodel.cli import main
from scalemodel.measured import Benchmark, bench
from scalemodel.measured.benchmark import bursts, run
from scalemodel.measured.benchmark.address import parse_address
from scalemodel.measured.benchmark.psql import debian_folders
from scalemodel.measured.benchmark.server import LoadOutcome


def test_the_newest_postgresql_is_tried_first(tmp_path):
    folders = [tmp_path / version / "bin" for version in ("17", "10", "9.6", "local")]
    for folder in folders:
        folder.mkdir(parents=True)
    assert debian_folders(tmp_path) == list(map(str, folders))


@pytest.mark.parametrize(
    ("url", "password", "rest"),
    [
        ("redis://:secret@cache:6380/2", "secret", "redis://cache:6380/2"),
        ("redis://secret@cache", "secret", "redis://cache"),
        (" VALKEYS://app:se%2Fcret@cache ", "se/cret", "rediss://app@cache"),
        ("postgresql://app:se@cret@[::1]:5433/db", "se@cret", "postgresql://app@[::1]:5433/db"),
        ("postgres://db/x?password=se+cret&sslmode=require", "se+cret", "postgres://db/x?sslmode=require"),
        ("postgresql:///x?host=/run/postgresql", "", "postgresql:///x?host=%2Frun%2Fpostgresql"),
    ],
)
def test_the_password_is_taken_out_of_the_url(url, password, rest):
    address = parse_address(url)
    assert (address.password, address.url) == (password, rest)
    assert "cret" not in repr(address)


@pytest.mark.parametrize(
    ("url", "cause"),
    [
        ("redis://", "no default address"),
        ("redis://:secret@:6379", "no default address"),
        ("postgresql:///orders", "no default address"),
        ("postgresql://app:secret@one,two/db", "one host"),
        ("postgresql://app:secret", "numeric port"),
        ("redis://:12/secret@cache", "ambiguous"),
        ("postgresql://db/x?password=a@secret", "ambiguous"),
        ("postgresql://db/x?sslpassword=secret", "password option"),
        ("mysql://app:secret@db", "scalemodel fit"),
        ("host=db password=secret", "redis://HOST"),
    ],
)
def test_a_bad_url_is_refused_without_quoting_it(url, cause):
    with pytest.raises(ValueError, match=cause) as error:
        parse_address(url)
    assert "secret" not in str(error.value)


def test_there_is_no_default_address():
    assert CliRunner().invoke(main, ["bench"]).exit_code == 2


class ModelServer:
    """A server with one core and its own clock. It is saturated from 8 connections on."""

    name, version, cpu_source = "model", "Model 1", "the model"
    connections, burst_cpu, cpu_resolution = 8, 0.2, 0.001
    background, per_connection, round_trip, client_utilisation = 0.2, 0.004, 0.0, 0.5
    wait_per_request = 5e-6

    def __init__(self):
        self.now = self.cpu = self.written = 0.0
        self.closed = False
        self.client_wait = 0.0

    def sleep(self, seconds):
        if self.now + seconds > self.deadline.expires_at:
            self.now = self.deadline.expires_at
            raise TimeoutError("too late")
        self.now += seconds

    def cost(self, load):
        read, write = 30e-6 + 3e-9 * load.size, 180e-6 + 7e-9 * load.size
        planning = 0 if load.prepared else 60e-6
        return load.read_fraction * read + (1 - load.read_fraction) * write + planning

    def send(self, load):
        requests = load.requests // load.connections * load.connections
        cpu = requests * self.cost(load)
        seconds = cpu * max(8 / load.connections, 1) + self.round_trip * requests / load.connections
        self.sleep(seconds)
        self.cpu += cpu + load.connections * self.per_connection
        self.written += requests * load.size * (1 - load.read_fraction)
        return LoadOutcome(requests, seconds, self.client_utilisation)

    def latencies(self, load):
        seconds = self.cost(load) + self.round_trip
        self.sleep(seconds * load.requests)
        self.client_wait += self.wait_per_request * load.requests
        self.cpu += self.cost(load) * load.requests
        self.written += load.requests * load.size * (1 - load.read_fraction)
        return [seconds] * load.requests

    def cpu_seconds(self):
        return self.cpu + self.background * self.now

    def close(self):
        self.closed = True

    def connect(self): ...
    def create(self, sizes, connections): ...
    def describe(self): ...


@pytest.fixture
def server(monkeypatch):
    server = ModelServer()

    class Clock:
        monotonic = staticmethod(lambda: server.now)
        sleep = staticmethod(server.sleep)

    def with_deadline(address, deadline):
        server.deadline = deadline
        return server

    for module in ("bursts", "run", "server"):
        monkeypatch.setattr(f"scalemodel.measured.benchmark.{module}.time", Clock)
    monkeypatch.setattr(run, "_server_for", with_deadline)
    return server


@pytest.mark.parametrize(("size", "seconds"), [(1000, 60), (50, 15), (2_000_000, 60)])
def test_known_costs_are_found_despite_other_work_and_the_cost_of_connecting(server, size, seconds):
    result = bench("redis://model", object_bytes=size, seconds=seconds, announce=len)
    costs = [cost.value for cost in result.cpu.estimates.values()]
    assert costs == pytest.approx([30e-6, 180e-6, 3e-6, 7e-6], rel=0.03)
    assert set(result.latency) == {"read", "write"}
    assert server.now < seconds
    assert server.cpu / server.now <= bursts.MAX_MEAN_CORES
    assert server.written <= bursts.MAX_WRITE_BYTES
    assert any("Other work" in note for note in result.notes)
    assert server.closed


def test_the_range_for_postgresql_covers_unprepared_statements(server):
    result = bench("postgresql://model/db", announce=len)
    assert (result.cpu.read.value, result.cpu.write.value) == pytest.approx((30e-6, 180e-6), rel=0.03)
    assert (result.cpu.read.high, result.cpu.write.high) == pytest.approx((90e-6, 240e-6), rel=0.03)
    assert "prepared statements on 1,024 rows" in " ".join(result.notes)


@pytest.mark.parametrize(("wait", "is_warned"), [(5e-6, False), (80e-6, True)])
def test_a_client_that_waits_for_a_core_is_reported(server, wait, is_warned):
    server.wait_per_request = wait
    assert any("for a core" in note for note in bench("redis://model", announce=len).notes) == is_warned


def test_a_distant_server_gets_advice_instead_of_noise(server):
    server.round_trip = 0.2
    with pytest.raises(TimeoutError, match="raise --seconds to 60"):
        bench("redis://model", seconds=10, announce=len)
    assert server.closed


def test_saturation_stops_when_the_throughput_stops_rising(server):
    result = bench("redis://model", saturate=True, read_fraction=1.0, announce=len)
    assert result.capacity.value == pytest.approx(1 / 33e-6)
    assert list(result.throughput) == [1, 2, 4, 8, 16, 32]
    assert not any("lower bound" in note for note in result.notes)
    assert len(result.plot().lines) == 1


def test_a_saturated_client_is_not_taken_for_a_saturated_server(server):
    server.client_utilisation = 1.0
    assert says(bench("redis://model", saturate=True, announce=len).notes[-1], snapshot("CPU limit of the client"))


@pytest.mark.parametrize("option", [{"seconds": 1}, {"object_bytes": 1e9}, {"connections": 10**6}], ids=str)
def test_input_past_a_limit_is_refused_before_any_load(server, option):
    with pytest.raises(ValueError, match=next(iter(option)).replace("_bytes", "")):
        bench("redis://model", **option)
    assert server.now == 0


def test_the_spread_is_that_of_the_rounds():
    rounds = [9e-6, 10e-6, 11e-6]  # a standard deviation of 10%
    result = Benchmark("Model", {(name, size): rounds for name in ("read", "write") for size in (100, 100_000)})
    assert result.cpu.read == pytest.approx((8.483e-6, 10e-6, 11.788e-6), rel=1e-3)
    assert result.cpu.per_kb.value == 0
