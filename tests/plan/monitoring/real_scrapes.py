"""Scrapes of jmx_exporter 1.0.1 on real servers, before and after a known load, repeated as a steady rate.

- Cassandra 5.0.9, with the naming rules of the exporter's example: six nodes in three racks got 6,000 requests at
  QUORUM, of which 70% were reads. The label `rack` is added here, as a scrape configuration would.
- Kafka 4.4.0, with Strimzi's naming rules: four brokers got 6,000 messages of 1,000 bytes in two topics of four
  partitions, with three replicas and two consumer groups. The kernel counted 9.096 MB from the busiest broker.

The files leave out the metrics that nothing reads.
"""

import re
from collections import defaultdict
from pathlib import Path

SECONDS = 10
"""The time that the load is taken to have lasted."""

COUNTER = re.compile(r"(?!cassandra_storage_load).*_(total|count)")


def record_real_scrapes(recording):
    for store in ("cassandra", "kafka"):
        for node, scrapes in _scrapes(store).items():
            recording.labels = {"job": f"real-{store}", "instance": f"{store}-{node}:9404"}
            if store == "cassandra":
                recording.labels["rack"] = "cab"[node % 3]
            for series, value in scrapes["after"].items():
                name = series.partition("{")[0]
                labels = dict(re.findall(r'(\w+)="([^"]*)"', series))
                if COUNTER.fullmatch(name):
                    recording.counter(name, (value - scrapes["before"].get(series, 0)) / SECONDS, **labels)
                else:
                    recording.gauge(name, value, **labels)


def _scrapes(store):
    scrapes = defaultdict(dict)
    for line in (Path(__file__).parent / "scrapes" / f"{store}.prom").read_text(encoding="utf-8").splitlines():
        if line.startswith("#"):
            *_, node, moment = line.split()
            values = scrapes[int(node)][moment] = {}
        else:
            series, value = line.split()
            values[series] = float(value)
    return scrapes
