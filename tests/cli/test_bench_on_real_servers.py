"""`scalemodel bench` against a Redis and a PostgreSQL that the tests start on the loopback interface."""

import os
import re
import signal
import subprocess
import sys
import time
import tomllib
from contextlib import closing, contextmanager
from urllib.parse import quote

import pytest
import redis
from click.testing import CliRunner
from lab.capacity.observations import pinned
from lab.harness.servers import Servers, find, free_ports, missing
from lab.harness.single_servers import start_postgresql, start_redis

from scalemodel._values.quantity import quantity
from scalemodel.cli import main
from scalemodel.measured import bench
from scalemodel.measured.benchmark import bursts, postgresql_server, redis_server
from scalemodel.measured.benchmark.address import parse_address
from scalemodel.measured.benchmark.process_time import family_cpu_seconds, read_local
from scalemodel.measured.benchmark.server import Deadline, Load
from scalemodel.plan import read_plan

PASSWORD = "s3/cr@t-word"
ENCODED = quote(PASSWORD, safe="")

pytestmark = pytest.mark.slow
linux = pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")


def require(program):
    if line := missing([program]):
        pytest.skip(f"{program} is not installed: {line}")


class Redis:
    def __init__(self, servers):
        self.port, self.process = start_redis(servers, "--requirepass", PASSWORD)
        self.url = f"redis://:{ENCODED}@127.0.0.1:{self.port}"
        self.client = redis.Redis("127.0.0.1", self.port, password=PASSWORD)
        self.client.mset({"order:1": "tea", "scalemodel_bench_of_another_run:1000:0": "kept"})
        self.client.hset("user:1", "name", "Ada")

    def contents(self):
        return {key: (self.client.dump(key), self.client.ttl(key)) for key in self.client.scan_iter()}

    def is_loaded(self):
        return self.client.dbsize() > 1000

    def close(self):
        self.client.close()


class Postgresql:
    def __init__(self, servers):
        self.port, self.process = start_postgresql(servers, PASSWORD, "-c", "fsync=off", "-c", "wal_level=logical")
        self.url = f"postgresql://lab:{ENCODED}@127.0.0.1:{self.port}/postgres"
        self.sql("CREATE TABLE pgbench_accounts AS SELECT 1 AS aid, 100 AS abalance")  # which pgbench -i would drop
        self.sql("CREATE ROLE app LOGIN PASSWORD 'app-secret'")

    def sql(self, statement):
        return subprocess.check_output([find("psql"), "-XqAt", "-c", statement, self.url], text=True).strip()

    def contents(self):
        relations = "SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class"
        return self.sql(f"SELECT ({relations}), xmin, * FROM pgbench_accounts")

    def is_loaded(self):
        return bool(self.sql("SELECT 1 FROM pg_stat_activity WHERE query LIKE 'UPDATE scalemodel%'"))


@pytest.fixture(scope="module")
def redis_node():
    require("redis-server")
    with Servers() as servers:
        node = Redis(servers)
        yield node
        node.close()


@pytest.fixture(scope="module")
def postgresql_node():
    require("postgres")
    with Servers() as servers:
        yield Postgresql(servers)


@pytest.fixture(params=["redis", pytest.param("postgresql", marks=linux)])
def node(request):
    return request.getfixturevalue(f"{request.param}_node")


@pytest.fixture(autouse=True)
def short_runs(monkeypatch):
    """Few and short bursts. The time limit stays long, so that a busy machine does not fail the tests."""
    monkeypatch.setattr(bursts, "MAX_ROUNDS", 2)
    monkeypatch.setattr(bursts, "MAX_LATENCY_SAMPLES", 120)
    monkeypatch.setattr(redis_server.RedisServer, "burst_cpu", 0.02)
    monkeypatch.setattr(postgresql_server.PostgresqlServer, "burst_cpu", 0.15)


def run(*arguments):
    result = CliRunner().invoke(main, ["bench", *map(str, arguments)], catch_exceptions=False)
    assert PASSWORD not in result.output
    assert ENCODED not in result.output
    return result


@contextmanager
def redis_settings(node, **settings):
    before = {name: node.client.config_get(name)[name] for name in settings}
    try:
        for name, value in settings.items():
            node.client.config_set(name, value)
        yield
    finally:
        for name, value in before.items():
            node.client.config_set(name, value)


@linux
def test_a_run_is_moderate_gives_keys_for_a_plan_and_leaves_the_data_alone(node, tmp_path, monkeypatch):
    commands, start_process = [], subprocess.Popen.__init__
    plan = '[workload]\nrate = 100\nread_fraction = 0.9\nobject_bytes = "300 B"\n'
    plan += "[placement]\nreplicas = 1\n[cluster]\nnodes = 1\n"
    (tmp_path / "plan.toml").write_text(plan + "capacity = 1000\n", encoding="utf-8")
    before, cpu, start = node.contents(), family_cpu_seconds(node.process.pid, read_local), time.monotonic()

    def record(self, command, **options):
        commands.append(" ".join(map(str, command)))
        start_process(self, command, **options)

    with monkeypatch.context() as patch:
        patch.setattr(subprocess.Popen, "__init__", record)
        result = run(node.url, "--plan", tmp_path / "plan.toml", "--connections", 4, "--plot", tmp_path / "cpu.png")

    assert result.exit_code == 0, result.output
    assert (family_cpu_seconds(node.process.pid, read_local) - cpu) / (time.monotonic() - start) < 0.55
    assert node.contents() == before
    assert not [command for command in commands if PASSWORD in command or ENCODED in command]
    assert "300 B and 100,000 B" in " ".join(result.stderr.split())
    assert "90% reads" in result.stdout
    assert max(map(len, result.stderr.splitlines())) <= 80
    assert (tmp_path / "cpu.png").read_bytes().startswith(b"\x89PNG")
    keys = tomllib.loads(result.stdout)
    assert set(keys["cluster"]["cpu"]) == {"read", "write", "per_kb", "write_per_kb"}
    assert set(keys["latency"]) == {"read", "write"}
    (tmp_path / "measured.toml").write_text(f"{plan}vcpu = 1\n{result.stdout}", encoding="utf-8")
    per_core = re.search(r"One core completes (.+) operations/s", result.stdout)[1]
    design = read_plan(tmp_path / "measured.toml").design
    assert design.capacity == pytest.approx(quantity(per_core, "count", "rate"), rel=0.02)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=lambda number: number.name)
def test_an_interrupt_leaves_the_data_alone(node, number):
    before = node.contents()
    program = "import signal as s; s.signal(s.SIGINT, s.default_int_handler); from scalemodel.cli import main; main()"
    command = [sys.executable, "-c", program, "bench", node.url]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, process_group=0) as process:
        try:
            while process.poll() is None and not node.is_loaded():
                time.sleep(0.05)
            assert process.poll() is None, process.stdout.read()
            os.killpg(process.pid, number)  # as a terminal does
            output = process.communicate(timeout=30)[0].decode()
        finally:
            process.kill()
    assert process.returncode == 1
    assert "Traceback" not in output
    assert node.contents() == before


def test_the_load_is_announced_before_anything_is_written(node):
    before = node.contents()

    def decline(text):
        assert "scalemodel_bench_" in text
        assert node.contents() == before
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        bench(node.url, announce=decline)


def test_a_wrong_password_is_not_printed(node):
    result = run(node.url.replace(ENCODED, "wrong-secret"))
    assert result.exit_code == 2
    assert "wrong-secret" not in result.output
    assert "REDISCLI_AUTH" in result.stderr or "PGPASSWORD" in result.stderr


def test_the_password_may_come_from_the_environment(node, monkeypatch):
    monkeypatch.setenv("REDISCLI_AUTH", PASSWORD)
    monkeypatch.setenv("PGPASSWORD", PASSWORD)
    with pytest.raises(SystemExit, match="Benchmarking"):
        bench(node.url.replace(f":{ENCODED}", ""), announce=sys.exit)


def test_the_time_limit_holds_when_the_server_stops_responding(redis_node):
    before, start = redis_node.contents(), time.monotonic()
    try:
        with pytest.raises(TimeoutError, match="no result within 5 s"):
            bench(redis_node.url, seconds=5, announce=lambda _: redis_node.client.client_pause(4500))
    finally:
        elapsed = time.monotonic() - start
    assert elapsed < 8
    assert redis_node.contents() == before


@pytest.mark.parametrize(("policy", "harm"), [("allkeys-lru", "evict other keys"), ("noeviction", "writes fail")])
def test_redis_without_room_is_refused(redis_node, policy, harm):
    before, used = redis_node.contents(), redis_node.client.info("memory")["used_memory"]
    with redis_settings(redis_node, **{"maxmemory": used + 5_000_000, "maxmemory-policy": policy}):
        result = run(redis_node.url)
    assert result.exit_code == 2
    assert harm in result.stderr
    assert redis_node.contents() == before


def test_a_redis_user_who_may_not_delete_writes_nothing(redis_node):
    redis_node.client.execute_command("ACL SETUSER keeper on >keeper-secret ~* +@all -del")
    before, result = redis_node.contents(), run(f"redis://keeper:keeper-secret@127.0.0.1:{redis_node.port}")
    assert result.exit_code == 2
    assert redis_node.contents() == before


@pytest.mark.parametrize("rules", ["~app:* +@all", "~* +@all -@dangerous", "~* -@all"])
def test_the_acl_rules_in_the_refusal_are_enough(redis_node, rules):
    redis_node.client.execute_command(f"ACL SETUSER narrow reset on >narrow-secret {rules}")
    url = f"redis://narrow:narrow-secret@127.0.0.1:{redis_node.port}"
    with pytest.raises(PermissionError, match="grant the ACL rules") as error:
        bench(url, announce=len)
    redis_node.client.execute_command(f"ACL SETUSER narrow {str(error.value).rpartition('rules ')[2]}")
    assert bench(url, connections=4, announce=len).cpu is not None


def test_an_unknown_certificate_names_the_option_that_trusts_it():
    require("redis-server")
    if find("openssl") is None:
        pytest.skip("openssl is not installed")
    with Servers() as servers:
        key, certificate = (servers.folder / name for name in ("key.pem", "certificate.pem"))
        subject = ["-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"]
        command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", *subject, "-keyout", key]
        subprocess.run([*command, "-out", certificate], check=True, capture_output=True)
        (port,) = free_ports(1)
        start_redis(
            servers,
            "--tls-port",
            port,
            "--tls-key-file",
            key,
            "--tls-cert-file",
            certificate,
            "--tls-auth-clients",
            "no",
        )
        assert "?ssl_ca_certs=FILE" in run(f"rediss://127.0.0.1:{port}").stderr
        with pytest.raises(SystemExit, match="Benchmarking"):
            bench(f"rediss://127.0.0.1:{port}?ssl_ca_certs={certificate}", announce=sys.exit)


@linux
def test_the_wait_of_a_client_that_shares_its_core_is_measured(node):
    if not os.path.exists("/proc/self/schedstat"):
        pytest.skip("this kernel does not report the wait for a core")
    address = parse_address(node.url)
    server_type = redis_server.RedisServer if address.store == "redis" else postgresql_server.PostgresqlServer
    server = server_type(address, Deadline(time.monotonic() + 120))
    with pinned(min(os.sched_getaffinity(0))), Servers() as servers, closing(server):
        server.connect()
        server.create([100], 1)
        servers.start("sh", "-c", "while :; do :; done")
        server.latencies(Load(1.0, 100, requests=1000, connections=1))
    assert server.client_wait > 0.001


def test_redis_keys_expire_if_the_benchmark_is_killed(redis_node, monkeypatch):
    lifetimes = []

    def look(self, *_, **__):
        lifetimes.extend(redis_node.client.ttl(key) for key in redis_node.client.keys(f"{self.server.name}:1000:*"))
        raise KeyboardInterrupt

    monkeypatch.setattr(bursts.Bursts, "cpu_times", look)  # after the writes of the latency test
    with pytest.raises(KeyboardInterrupt):
        bench(redis_node.url, announce=len)
    assert 0 < min(lifetimes) <= max(lifetimes) <= 360


def test_a_node_of_a_redis_cluster_gets_keys_of_its_own_slots():
    require("redis-server")
    with Servers() as servers:
        port, _ = start_redis(servers, "--cluster-enabled", "yes", "--cluster-require-full-coverage", "no")
        with redis.Redis("127.0.0.1", port) as client:
            client.execute_command("CLUSTER", "ADDSLOTS", *range(500))
            servers.wait_for(lambda: client.execute_command("CLUSTER INFO")["cluster_state"] == "ok", "the cluster")
            result = bench(f"valkey://127.0.0.1:{port}", announce=len)
            assert client.dbsize() == 0
    assert 1e-7 < result.cpu.read.value < 1e-3


@linux
def test_the_cpu_time_of_a_remote_postgresql_is_read_through_sql(postgresql_node, monkeypatch):
    monkeypatch.setattr(postgresql_server, "read_local", lambda paths: [""] * len(paths))  # as on another machine
    server = postgresql_server.PostgresqlServer(parse_address(postgresql_node.url), Deadline(time.monotonic() + 30))
    try:
        server.connect()
        before = family_cpu_seconds(postgresql_node.process.pid, read_local)
        assert 0 < before - 0.1 <= server.cpu_seconds() <= family_cpu_seconds(postgresql_node.process.pid, read_local)
    finally:
        server.close()
    assert "pg_read_file" in server.cpu_source


def test_without_the_cpu_time_nothing_is_saturated_unasked(postgresql_node, monkeypatch):
    monkeypatch.setattr(postgresql_server, "read_local", lambda paths: [""] * len(paths))
    result = run(postgresql_node.url.replace(f"lab:{ENCODED}", "app:app-secret"))
    assert result.exit_code == 2
    assert "--saturate" in result.stderr
    assert "Benchmarking" not in result.stderr


def test_saturation_gives_a_capacity(node, monkeypatch):
    monkeypatch.setattr(bursts, "MAX_BURST_SECONDS", 0.03)
    monkeypatch.setattr(redis_server, "CONNECTIONS_PER_PROCESS", 1)
    before, result = node.contents(), run(node.url, "--saturate", "--connections", 2)
    assert result.exit_code == 0, result.output
    assert list(tomllib.loads(result.stdout)["cluster"]) == ["capacity"]
    assert "lower bound" in result.stdout, "two connections cannot show a limit"
    assert node.contents() == before


@linux
def test_a_table_that_would_be_replicated_is_refused(postgresql_node):
    before = postgresql_node.contents()
    postgresql_node.sql("CREATE PUBLICATION everything FOR ALL TABLES")
    try:
        result = run(postgresql_node.url)
    finally:
        postgresql_node.sql("DROP PUBLICATION everything")
    assert result.exit_code == 2
    assert "publication" in result.stderr
    assert postgresql_node.contents() == before


def test_a_missing_program_or_library_is_named(monkeypatch, redis_node):
    monkeypatch.setattr("shutil.which", lambda *_, **__: None)
    assert "apt-get install postgresql" in run(f"postgresql://127.0.0.1:{redis_node.port}/postgres").stderr
    monkeypatch.setitem(sys.modules, "redis", None)
    monkeypatch.delitem(sys.modules, redis_server.__name__)
    assert "pip install redis" in run(redis_node.url).stderr
