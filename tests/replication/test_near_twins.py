"""The manual's table of the calls that give the latency of a quorum read."""

import re

from paths import ROOT

from scalemodel.latency import from_percentiles, kth_of
from scalemodel.replication import Cassandra, Replication, compare_replicas
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import ms


def test_the_table_of_twins_has_their_figures():
    replica = from_percentiles({"p50": "1 ms", "p99": "25 ms"})
    nodes = Topology(["a", "b", "c"], places={"region": ["us"] * 3}, round_trips=RoundTrips({}, within=0))
    p99s = [
        kth_of(2, [replica] * 3).quantile(0.99) / ms,
        Replication(3, 2, 2, write=replica).read_latency().quantile(0.99) / ms,
        compare_replicas(replica, replicas=3, levels="QUORUM").best.read_p99_ms,
        Cassandra(nodes, {"us": 3}, "us", write=replica).read_latency().quantile(0.99) / ms,
    ]
    page = (ROOT / "docs/quorums.md").read_text(encoding="utf-8")
    assert re.findall(r"^\| `.*? \| ([\d.]+) \|", page, re.MULTILINE) == [f"{p99:.1f}" for p99 in p99s]
