"""The time of a printed verdict for a large cluster that `nodetool status` lists. It has no peer."""

import itertools
from pathlib import Path
from tempfile import TemporaryDirectory

import numpy as np
from harness.race import Race, timing

from scalemodel.plan import Plan

DATACENTERS = ("east", "west", "europe")
RACKS = 3
NODES_PER_RACK = 10


def races() -> list[Race]:
    runs = itertools.count()
    name = f"verdict for {len(DATACENTERS)} listed datacenters of {RACKS * NODES_PER_RACK} nodes"
    return [timing(name, lambda: verdict(nodetool_status(next(runs))))]


def nodetool_status(seed: int) -> str:
    """Return a listing with uneven shares. Each seed gives other shares, so no kept table applies."""
    rng = np.random.default_rng(seed)
    lines = []
    for number, name in enumerate(DATACENTERS):
        lines += [f"Datacenter: {name}", "--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"]
        for (rack, node), share in np.ndenumerate(rng.dirichlet([50] * NODES_PER_RACK, RACKS)):
            address = f"10.{number}.{rack}.{node}"
            lines.append(f"UN  {address}  {5000 * share:.1f} GiB  16  {share:.1%}  id-{address}  rack{rack}")
    return "\n".join(lines)


def verdict(listing: str) -> str:
    trips = [{"between": list(pair), "seconds": "70 ms"} for pair in itertools.combinations(DATACENTERS, 2)]
    with TemporaryDirectory() as folder:
        path = Path(folder) / "status.txt"
        path.write_text(listing, encoding="utf-8")
        plan = Plan.of(
            system="cassandra",
            workload={"rate": 200_000, "read_fraction": 0.8},
            cluster={"from": path, "capacity": 20_000, "disk": "2 TB", "round_trips": trips},
            placement={"replicas": dict.fromkeys(DATACENTERS, 3)},
            targets={"utilisation": "70%", "tolerate": "node"},
        )
        return str(plan.evaluate())
