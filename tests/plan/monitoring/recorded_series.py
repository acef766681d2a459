"""Series as each exporter names them, written independently of `stores/`, for a Prometheus to be backfilled with.

Every cluster has three nodes with 4 cores. It serves 2,400 reads and 600 writes per second, of which 3 fail. Its
busiest node is at 40% CPU, and holds 5 GB and 50 connections.
"""

import math
import re

DAY = 86_400
NODES = range(3)
DATA = 5e9


class Recording:
    """Lines in the OpenMetrics format. Samples continue for an hour after `now`, however slowly the tests run."""

    def __init__(self, now):
        self.now = int(now)
        self.lines = []
        self.times = range(self.now - 7200, self.now + 3600, 60)
        self.labels = {}

    def series(self, name, function, **labels):
        label_text = ",".join(f'{key}="{value}"' for key, value in (self.labels | labels).items())
        self.lines += [f"{name}{{{label_text}}} {function(time - self.now):.15g} {time}" for time in self.times]

    def gauge(self, name, value, **labels):
        self.series(name, lambda _: value, **labels)

    def counter(self, name, rate, **labels):
        self.series(name, lambda seconds: rate * (seconds + 7200), **labels)

    def histogram(self, name, rate, shares, count_suffix="count", **labels):
        for bound, share in (shares | {"+Inf": 1}).items():
            self.counter(f"{name}_bucket", rate * share, le=bound, **labels)
        self.counter(f"{name}_{count_suffix}", rate, **labels)

    def nodes(self, job, machine_cpu=0.9, **labels):
        """Yield the number and the used cores of each node, with its labels set and its machine recorded."""
        for node in NODES:
            share = 0.4 if node == 0 else 0.1
            self.labels = {"job": "node", "instance": f"{job}-{node}:9100"}
            for core in range(4):
                self.counter("node_cpu_seconds_total", 1 - (machine_cpu or share), mode="idle", cpu=core)
            self.counter("node_disk_reads_completed_total", 100, device="sda")
            self.counter("node_disk_writes_completed_total", 200, device="sda")
            self.labels = {"job": job, "instance": f"{job}-{node}:9999", "team": job, **labels}
            yield node, 4 * share

    def scrape_again(self):
        """Repeat the last hour of all series for a second job, and for the second Prometheus of a pair."""
        lines = [line for line in self.lines if int(line.rpartition(" ")[2]) > self.now - 3600]
        self.lines += [re.sub(r'job="\w+"', 'job="again"', line).replace("exporter:", "other:") for line in lines]
        self.lines += [re.sub(r'job="\w+"', 'job="again",prometheus_replica="b"', line) for line in lines]

    def text(self):
        return "\n".join([*self.lines, "# EOF", ""])


def redis(recording):
    for node, cores in recording.nodes("redis"):
        recording.gauge("redis_instance_info", 1, redis_mode="standalone", role="slave" if node else "master")
        for command, rate in {"get": 600, "hgetall": 200, "set": 600, "info": 50, "config|get": 50}.items():
            recording.counter("redis_commands_total", rate, cmd=command)
            recording.counter("redis_commands_duration_seconds_total", rate * 5e-6, cmd=command)
        recording.counter("redis_commands_failed_calls_total", 0.5, cmd="get")
        recording.counter("redis_commands_rejected_calls_total", 0.5, cmd="get")
        for mode in ("user", "sys"):
            recording.counter(f"redis_cpu_{mode}_main_thread_seconds_total", cores / 8)
            recording.counter(f"redis_cpu_{mode}_seconds_total", cores)
        recording.counter("process_cpu_seconds_total", 0.01)
        recording.gauge("redis_memory_used_bytes", DATA)
        recording.gauge("redis_connected_clients", 50)
        recording.histogram("redis_commands_latencies_usec", 600, {"2": 0.5, "4": 0.9, "8": 1}, cmd="get")
        recording.histogram("redis_commands_latencies_usec", 200, {"4": 0.999, "64": 1}, cmd="hgetall")


def postgresql(recording):
    for _ in recording.nodes("postgresql", machine_cpu=None):
        recording.counter("pg_stat_database_xact_commit", 999, datname="orders")
        recording.counter("pg_stat_database_xact_rollback", 1, datname="orders")
        recording.gauge("pg_database_size_bytes", DATA, datname="orders")
        recording.gauge("pg_database_size_bytes", 7e8, datname="template1")
        recording.gauge("pg_stat_database_numbackends", 50, datname="orders")
        recording.gauge("pg_settings_max_connections", 200)


def mysql(recording):
    for node, _ in recording.nodes("mysql", machine_cpu=None):
        for command, rate in {"select": 800, "insert": 400, "update": 200, "show_status": 9}.items():
            recording.counter("mysql_global_status_commands_total", rate, command=command)
        if node:
            recording.gauge("mysql_slave_status_slave_io_running", 1)
        recording.counter("mysql_perf_schema_events_statements_sum_errors", 2)
        recording.counter("mysql_perf_schema_events_statements_sum_total", 2000)
        for component in ("data_length", "index_length", "data_free"):
            recording.gauge("mysql_info_schema_table_size", DATA / 2, component=component)
        recording.gauge("mysql_global_status_threads_connected", 50)


def etcd(recording):
    for _, cores in recording.nodes("etcd"):
        recording.gauge("etcd_server_is_leader", 0)
        service = {"grpc_service": "etcdserverpb.KV"}
        for method, code, rate in (("Range", "OK", 800), ("Put", "OK", 199), ("Put", "Unavailable", 1)):
            recording.counter("grpc_server_handled_total", rate, grpc_method=method, grpc_code=code, **service)
        recording.histogram(
            "grpc_server_handling_seconds", 800, {"0.005": 0.9, "0.01": 0.995}, grpc_method="Range", **service
        )
        recording.counter("process_cpu_seconds_total", cores)
        recording.gauge("etcd_mvcc_db_total_size_in_bytes", DATA)


def memcached(recording):
    for _, cores in recording.nodes("memcached"):
        for command, status, rate in (("get", "hit", 700), ("get", "miss", 100), ("set", "hit", 200)):
            recording.counter("memcached_commands_total", rate, command=command, status=status)
        recording.counter("memcached_item_no_memory_total", 1)
        for mode in ("user", "system"):
            recording.counter(f"memcached_process_{mode}_cpu_seconds_total", cores / 2)
        recording.gauge("memcached_current_bytes", DATA)
        recording.gauge("memcached_current_connections", 50)


def mongodb(recording):
    for _, cores in recording.nodes("mongodb"):
        for operation, rate in {"query": 800, "insert": 200, "command": 70, "getmore": 500}.items():
            recording.counter("mongodb_ss_opcounters", rate, legacy_op_type=operation)
        recording.counter("mongodb_ss_asserts", 1, assert_type="user")
        recording.counter("mongodb_ss_opLatencies_ops", 800, op_type="reads")
        recording.counter("mongodb_ss_opLatencies_latency", 800 * 250, op_type="reads")
        for mode in ("user", "system"):
            recording.counter(f"mongodb_ss_extra_info_{mode}_time_us", cores / 2 * 1e6)
        for part in ("storage", "index"):
            recording.gauge(f"mongodb_dbstats_{part}Size", DATA / 2, database="orders")
        recording.gauge("mongodb_ss_connections", 50, conn_type="current")
        recording.gauge("mongodb_ss_connections", 800, conn_type="available")


def elasticsearch(recording):
    """One exporter reports all nodes."""
    for node, cores in recording.nodes("elasticsearch"):
        recording.labels |= {"instance": "exporter:9114", "name": f"es-{node}", "host": f"elasticsearch-{node}"}
        recording.counter("elasticsearch_indices_search_query_total", 700)
        recording.counter("elasticsearch_indices_get_total", 100)
        recording.counter("elasticsearch_indices_indexing_index_total", 200)
        recording.counter("elasticsearch_thread_pool_rejected_count", 1, type="write")
        recording.counter("elasticsearch_process_cpu_seconds_total", cores)
        recording.gauge("elasticsearch_indices_store_size_bytes", DATA, es_data_node="true")


def kafka(recording):
    """The 600 messages per second have 500 B each."""
    prefix = "kafka_server_brokertopicmetrics"
    for _, cores in recording.nodes("kafka"):
        recording.gauge("kafka_server_replicamanager_leadercount", 10)
        for topic in ({}, {"topic": "orders"}):
            for name, rate in {"messagesin": 200, "bytesin": 1e5, "totalproducerequests": 10}.items():
                recording.counter(f"{prefix}_{name}_total", rate, **topic)
            recording.counter(f"{prefix}_failedproducerequests_total", 0.01, **topic)
        recording.gauge("kafka_network_requestmetrics_totaltimems", 12, request="Produce", quantile="0.99")
        recording.counter("process_cpu_seconds_total", cores)
        recording.gauge("kafka_log_log_size", DATA)


def cassandra(recording, job="cassandra", prefix="org_apache_cassandra_metrics", count_suffix="count", data_suffix=""):
    """The nodes are pods with a limit of 4 cores. Only MCAC writes the types of requests in lower case."""
    spell = str.lower if prefix == "mcac" else str.title
    for node, cores in recording.nodes(job, namespace="db"):
        pod = {"namespace": "db", "pod": f"{job}-{node}"}
        recording.labels |= pod
        for side, rate in {"read": 800, "write": 200, "casread": 5}.items():
            shares = {"5000": 0.9, "10000": 0.995}
            recording.histogram(
                f"{prefix}_client_request_latency", rate, shares, count_suffix, request_type=spell(side)
            )
        recording.counter(f"{prefix}_client_request_timeouts_total", 1, request_type=spell("read"))
        recording.gauge(f"{prefix}_table_live_disk_space_used{data_suffix}", DATA)
        recording.labels = {"job": "cadvisor", "instance": "kubelet:10250", **pod}
        for container in ({"container": "cassandra"}, {}):
            recording.counter("container_cpu_usage_seconds_total", cores, **container)
            recording.gauge("container_spec_cpu_quota", 400_000, **container)
            recording.gauge("container_spec_cpu_period", 100_000, **container)


def mcac(recording):
    cassandra(recording, "mcac", "mcac", "total", "_total")


def scylladb(recording):
    prefix = "scylla_storage_proxy_coordinator"
    for _, cores in recording.nodes("scylladb"):
        for shard in range(2):
            recording.gauge("scylla_reactor_utilization", 25 * cores, shard=shard)
            for side, rate in {"read": 400, "write": 100}.items():
                shares = {"5000.000000": 0.9, "10000.000000": 0.995}
                recording.histogram(f"{prefix}_{side}_latency", rate, shares, shard=shard)
            recording.counter(f"{prefix}_read_timeouts", 0.5, shard=shard)
        recording.gauge("scylla_column_family_live_disk_space", DATA)


def growing_redis(recording):
    """Three shards of two nodes, with 13 weeks of load on the first primary.

    The load is 1,000 requests/s today, with a daily peak of 1.5 times the mean, and it doubles in a year. A read takes
    10 µs and a write 30 µs. The data grows by 10 MB per day.
    """
    recent_times = recording.times
    recording.times = range(recording.now - 91 * DAY, recording.now + 3600, 240)
    counts = {}
    reads = writes = 0.0
    for time in recording.times:
        seconds = time - recording.now
        rate = 1000 * 2 ** (seconds / 365 / DAY) * (1 + 0.5 * math.sin(2 * math.pi * seconds / DAY))
        write_share = 0.2 + 0.1 * math.sin(2 * math.pi * seconds / DAY * 3)
        reads += 240 * rate * (1 - write_share)
        writes += 240 * rate * write_share
        counts[seconds] = (reads, writes)
    recording.labels = {"job": "growing", "instance": "redis://growing-0:6379"}
    recording.gauge("redis_instance_info", 1, redis_mode="cluster", role="master")
    recording.series("redis_commands_total", lambda seconds: counts[seconds][0], cmd="get")
    recording.series("redis_commands_total", lambda seconds: counts[seconds][1], cmd="set")
    recording.series("redis_memory_used_bytes", lambda seconds: 2e9 + 1e7 * seconds / DAY)
    recording.times = [time for time in recording.times if time > recording.now - 8 * DAY]
    cpu_name = "redis_cpu_user_main_thread_seconds_total"
    recording.series(cpu_name, lambda seconds: 10e-6 * counts[seconds][0] + 30e-6 * counts[seconds][1])
    for node in range(1, 6):
        recording.labels["instance"] = f"redis://growing-{node}:6379"
        recording.gauge("redis_instance_info", 1, redis_mode="cluster", role="slave" if node % 2 else "master")
    recording.times = recent_times


CLUSTERS = (redis, postgresql, mysql, etcd, memcached, mongodb, elasticsearch, kafka, cassandra, mcac, scylladb)
