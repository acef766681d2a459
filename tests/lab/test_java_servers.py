"""The parts of the lab that run Java. Only the weekly tests need it."""

import socket
import time

import numpy as np
import pytest
from lab.__main__ import main
from lab.cassandra import cassandra_model
from lab.harness import java, servers
from lab.harness.servers import Servers, free_ports, missing
from lab.kafka import kafka_model
from recorded_runs import factor


def needs(programs):
    return pytest.mark.skipif(bool(missing(programs)), reason=f"needs: {missing(programs)}")


def test_the_lab_takes_java_17_whatever_the_default_is(monkeypatch, tmp_path):
    for release in ("25.0.1", "17.0.16", "171"):
        program = tmp_path / release / "bin" / "java"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!/bin/sh\necho openjdk {release} 2026-07-21\n", encoding="utf-8")
        program.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path / "25.0.1" / "bin"))
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.delenv("CONDA_PREFIX", raising=False)
    monkeypatch.setattr(servers, "JAVA_HOMES", f"{tmp_path}/*")
    assert servers.find("java") == str(tmp_path / "17.0.16" / "bin" / "java")
    (tmp_path / "17.0.16" / "bin" / "java").unlink()
    assert missing(["java"]) == "sudo apt-get install openjdk-17-jre-headless"


@pytest.mark.parametrize("store", ["cassandra", "kafka"])
def test_without_java_the_lab_says_what_to_install(monkeypatch, capsys, store):
    monkeypatch.setattr(servers, "find", lambda program: None)
    assert main([store]) == 0
    advice = "Run: sudo apt-get install openjdk-17-jre-headless maven"
    output = capsys.readouterr().out
    assert output.count(f"{advice} && ./dev install cassandra-driver\n") == 4 * (store == "cassandra")
    assert output.count(f"{advice}\n") == 4 * (store == "kafka")
    assert output.count(f"{advice} iproute2\n") == (store == "kafka")


def test_jars_are_fetched_once_and_a_failed_download_leaves_nothing(monkeypatch, tmp_path):
    def maven(program, *arguments):
        pom = arguments[arguments.index("-f") + 1]
        poms.append(pom.read_text(encoding="utf-8"))
        (pom.parent / "lib").mkdir()
        (pom.parent / "lib" / "store-1.2.jar").touch()
        if len(poms) == 1:
            raise RuntimeError("no network")

    poms = []
    monkeypatch.setattr(java, "CACHE", tmp_path)
    monkeypatch.setattr(java, "run_tool", maven)
    with pytest.raises(RuntimeError, match="no network"):
        java.jars("org.example:store:1.2")
    assert list(tmp_path.iterdir()) == []
    assert java.jars("org.example:store:1.2") == java.jars("org.example:store:1.2") == tmp_path / "store-1.2"
    assert len(poms) == 2
    assert "<artifactId>store</artifactId><version>1.2</version>" in poms[1]


@pytest.mark.slow
def test_the_delay_of_an_open_connection_can_change():
    near, far = free_ports(2)
    with Servers() as here, socket.create_server(("127.0.0.1", near)) as target:
        network = java.Network(here, [f"{far}@127.0.0.1:{near}"], far)
        target.accept()[0].close()  # the check that the proxy listens
        with socket.create_connection(("127.0.0.1", far)) as client, target.accept()[0] as member:
            member.settimeout(10)
            network.set_round_trip(0.6)
            start = time.perf_counter()
            client.sendall(b"x")
            assert member.recv(1) == b"x"
            assert time.perf_counter() - start >= 0.3


@pytest.mark.weekly
@needs(java.CASSANDRA_PROGRAMS)
def test_a_quorum_read_of_real_cassandra_takes_two_hops():
    from lab.cassandra.cassandra_client import CassandraClient, Request
    from lab.cassandra.cassandra_cluster import CassandraCluster

    one, quorum = (Request("read", level, "rf3.plain") for level in ("ONE", "QUORUM"))
    with Servers() as here:
        cluster = CassandraCluster(here, 3)
        with CassandraClient(cluster) as client:
            client.create_keyspace(3, {"plain": "NONE"})
            client.latencies([one, quorum], rate=100, seconds=5)
            cluster.network.set_round_trip(0.2)  # far longer than the delays of a busy machine
            latencies = client.latencies([one, quorum], rate=40, seconds=5)
        cluster.kill()
    reading = {label: np.quantile(latencies[one], share) for label, share in {"p50": 0.5, "p90": 0.9}.items()}
    predicted = cassandra_model.level_latencies({"read": reading}, 3, "QUORUM")["read"]["p50"]
    assert factor(predicted, np.median(latencies[quorum])) < 1.25


@pytest.mark.weekly
@needs(java.PROGRAMS)
def test_a_busy_partition_of_real_kafka_waits_for_the_next_fetch():
    from lab.kafka.kafka_client import KafkaClient
    from lab.kafka.kafka_cluster import KafkaCluster

    distance = kafka_model.Distance("far", round_trip=0.3, rate=30)
    with Servers() as here:
        client = KafkaClient(KafkaCluster(here, 3))
        client.create_topic("far", 1, replica_assignment=[[1, 2, 3]])
        producers = client.producers("far", 47)
        producers.send(200, seconds=3)
        client.cluster.network.set_round_trip(distance.round_trip)
        latencies = producers.send(distance.rate, seconds=8)["latency"]
        client.cluster.kill()
    predicted = kafka_model.write_latency({"p50": 0.002, "p99": 0.01}, distance)
    assert latencies.median() > 1.25 * distance.round_trip
    assert factor(predicted["p50"], latencies.median()) < 1.3
