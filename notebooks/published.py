"""Compare the models with figures that others published, measured or computed, one function per subject.

The notebook 80_why_believe_it shows the results. Figures in this file and in `data/` name their source. The files in
`tests/golden/` were computed by other programs.
"""

import math
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import pandas as pd

from scalemodel.availability import LRC, ReedSolomon, copyset_loss, window_loss_probability
from scalemodel.cache import che, exact_lru
from scalemodel.capacity import LagScaler, Operation, Station, erlang_b, fit_usl, simulate_cluster
from scalemodel.consensus import Deployment, FlexiblePaxos, RaftElection, election_downtime, fit_two_phase_commit
from scalemodel.latency import Constant, Exponential, Latency, LogNormal, Mixture, Pareto, Uniform, hedged, kth_of
from scalemodel.measured.agreement import Figures
from scalemodel.placement import JumpHash, Ketama, ownership_cv
from scalemodel.plan import Model, Plan
from scalemodel.quorum import Node, QuorumSystem, majority
from scalemodel.replication import Replication
from scalemodel.services import Call, Part, Request, System, simulate
from scalemodel.services.queue_rules import QueueRules
from scalemodel.services.saturation import full_at, recovery
from scalemodel.services.state import SystemState
from scalemodel.stores.kafka import Kafka
from scalemodel.topology import RoundTrips
from scalemodel.units import days, ms
from scalemodel.workload import Zipf

ROOT = Path(__file__).parents[1]
DATA, GOLDEN = ROOT / "data", ROOT / "tests" / "golden"

OWN_ETCD = "etcd, measured by this project"
ELECTIONS = 40_000
NETWORK, DISK = Uniform(0.1 * ms, 0.5 * ms), Uniform(0, 8.5 * ms)
REQUESTS = 1_500_000


def placement() -> Iterator[Figures]:
    """Compare key lookups with other programs, and the imbalance of a ring with the jump hash paper."""
    rows = pd.read_csv(GOLDEN / "jump_hash.csv", dtype={"key_u64": "uint64"})
    parts = {n: rows[rows["num_buckets"] == n] for n in rows["num_buckets"].unique().tolist()}
    same = sum(
        (JumpHash(n).lookup(part["key_u64"].to_numpy(), hashed=True) == part["bucket"]).sum()
        for n, part in parts.items()
    )
    yield Figures("placement", "jump hash, keys on the same node", len(rows), same, "jump-consistent-hash 3.6.0, in C")

    rows = pd.read_csv(GOLDEN / "ketama_libmemcached_10k.csv")
    servers = Ketama([f"10.0.0.{i}:11211" for i in range(1, 11)])
    same = (servers.lookup(rows["key"].tolist()) == rows["lmc_KETAMA_WEIGHTED_equal"]).sum()
    yield Figures("placement", "ketama, keys on the same server", len(rows), same, "libmemcached 1.1.4")

    printed = [0.9979060, 0.3151810, 0.0996996, 0.0315723]
    ours = [ownership_cv(1000, points) for points in (1, 10, 100, 1000)]
    source = "Lamping and Veach 2014, table 1"
    yield Figures("placement", "variation of shares on a ring", printed, ours, source, "sampling error in the source")


def quorum() -> Iterator[Figures]:
    """Reproduce quoracle's case study of five nodes with a varying share of reads."""
    writes, seconds = (2000, 1000, 2000, 1000, 2000), (1, 1, 3, 4, 5)
    a, b, c, d, e = (Node(x, 2.0 * w, w, t) for x, w, t in zip("abcde", writes, seconds, strict=True))
    times = {0.9: 10, 0.8: 20, 0.7: 100, 0.6: 100, 0.5: 100, 0.4: 60, 0.3: 30, 0.2: 30, 0.1: 20}
    mix = {share: count / sum(times.values()) for share, count in times.items()}
    reads = majority([a, b, c, d, e]), a * b + c * d * e, a * b + a * c * e + d * e + d * c * b
    ours = [QuorumSystem(reads=quorums).capacity(mix) for quorums in reads]
    source = "Whittaker et al., quoracle, 2021"
    yield Figures("quorum", "capacity of quorum systems", [3666.56, 4200.22, 4124.88], ours, source)


def legs() -> dict[tuple[str, str], Latency]:
    """Return the one-way message delays that Bailis et al. fitted to real stores."""
    delays: dict[tuple[str, str], Latency] = {}
    for row in pd.read_csv(DATA / "pbs_legs.csv").to_dict("records"):
        body = Pareto(row["pareto_scale_ms"] * ms, row["pareto_shape"])
        tail = Exponential(ms / row["exponential_rate_per_ms"])
        delays[row["setting"], row["legs"]] = Mixture([body, tail], [row["pareto_weight"], 1 - row["pareto_weight"]])
    return delays


def latency() -> Iterator[Figures]:
    """Compare reads that go to n replicas and wait for the first k responses."""
    leg = legs()["YMMR", "others"]
    rows = pd.read_csv(DATA / "send_n_wait_k.csv")
    asked = zip(rows["sent"], rows["waited_for"], strict=True)
    ours = [kth_of(k, [leg + leg] * n).quantile(0.999) / ms for n, k in asked]
    yield Figures(
        "latency",
        "p99.9 of the first k of n",
        rows["read_p99.9_ms"],
        ours,
        "Bailis 2013",
        "sampling error in the source",
    )


def replication() -> Iterator[Figures]:
    """Compare quorum latencies, and how long reads can be stale after a write."""
    leg, rows = legs(), pd.read_csv(DATA / "pbs_table4.csv").query("setting != 'WAN'")
    stores = [
        Replication(3, r, w, write=leg[setting, "write"], ack=leg[setting, "others"])
        for setting, r, w in zip(rows["setting"], rows["r"], rows["w"], strict=True)
    ]
    source, why = "Bailis et al., VLDB 2012, table 4", "sampling error in the source"
    reads = [store.read_latency().quantile(0.999) / ms for store in stores]
    yield Figures("replication", "p99.9 of reads", rows["read_p99.9_ms"], reads, source, why)
    writes = [store.write_latency().quantile(0.999) / ms for store in stores]
    yield Figures("replication", "p99.9 of writes", rows["write_p99.9_ms"], writes, source, why)
    stale = (rows["t_visibility_99.9_ms"] > 0).to_numpy()
    fresh = np.array([store.t_visibility(0.999) / ms for store in stores])[stale]
    why = "the source sampled 50,000 writes, which include few of the longest delays"
    yield Figures("replication", "time until reads are fresh", rows["t_visibility_99.9_ms"][stale], fresh, source, why)


def consensus() -> Iterator[Figures]:
    """Compare quorum round trips between regions, commit latencies and election times."""
    trips = RoundTrips.from_frame(pd.read_csv(DATA / "cloud_round_trips.csv").query("provider == 'aws'"))
    rows = pd.read_csv(DATA / "published_commits.csv", keep_default_na=False)
    rows = rows.query("system == 'aws' and what == 'closest quorum'")
    asked = zip(rows["replicas"], rows["place"], rows["size"], strict=True)
    groups = [FlexiblePaxos(Deployment(trips, replicas.split()), place, q2=size) for replicas, place, size in asked]
    ours = [group.round_latency().mean() / ms for group in groups]
    yield Figures("consensus", "quorum latency across regions", rows["value"], ours, "AWS pings from fantoch")

    rows = pd.read_csv(DATA / "spanner_two_phase_commit.csv")
    commit = fit_two_phase_commit(rows["participants"], rows["mean_ms"] * ms, rows["mean_deviation_ms"] * ms)
    fitted, why = commit.mean(rows["participants"]) / ms, "a straight line is fitted to means that vary by up to 6 ms"
    source = "Corbett et al., Spanner, OSDI 2012, table 4"
    yield Figures("consensus", "two-phase commit, mean", rows["mean_ms"], fitted, source, why)

    rows = pd.read_csv(DATA / "raft_thesis_elections.csv")
    runs = []
    for low, high in zip(rows["timeout_low_ms"] * ms, rows["timeout_high_ms"] * ms, strict=True):
        group = RaftElection(5, (low, high), low / 2, logs=[1, 1, 1, 0, 0], network=NETWORK, disk=DISK)
        runs.append(election_downtime(group, ELECTIONS))
    source, ours = "Ongaro 2014, figure 9.2", [run.quantile(0.5) / ms for run in runs]
    why = "the source sampled 1,000 elections, and the disk write time is fitted to them"
    yield Figures("consensus", "Raft election time, median", rows["median_ms"], ours, source, why)
    why = "the source's p99 rests on 10 of 1,000 elections; two figures differ by slightly more than sampling error"
    ours = [run.quantile(0.99) / ms for run in runs]
    yield Figures("consensus", "Raft election time, p99", rows["p99_ms"], ours, source, why)

    rows, ours = pd.read_csv(DATA / "etcd_failovers.csv"), []
    for row in rows.to_dict("records"):
        timers = row["heartbeat_ms"] * ms, row["election_ms"] * ms
        options = {"pre_vote": row["pre_vote"], "down": int(row["down"]), "network": NETWORK, "disk": DISK}
        group = RaftElection.etcd(row["members"], *timers, **options)
        ours.append(election_downtime(group, ELECTIONS).quantile(0.5) / ms)
    why = "only 30 to 60 failovers per setting"
    yield Figures("consensus", "etcd failover time, median", rows["leader_p50_ms"], ours, OWN_ETCD, why)


def availability() -> Iterator[Figures]:
    """Compare the probability of data loss after simultaneous failures."""
    ours = [copyset_loss(5000, 50, sets=sets).probability for sets in (275_000, 8_300, 10**7)]
    ours.append(copyset_loss(5000, 50, method="disjoint").probability)
    source, why = "Cidon et al., Copysets, USENIX ATC 2013", "the source gives 0.157% as 0.15%"
    yield Figures("availability", "data loss in a power outage", [0.228, 0.0078, 0.9999, 0.0015], ours, source, why)
    loss, _ = window_loss_probability(ReedSolomon(17, 3), 0.00405 * 365.25 / 365, 6.5 * days)
    yield Figures("availability", "data loss with 17 + 3 shards", 1.310e-13, loss, "Backblaze 2018")
    survived = LRC(6, 2, 2).decodable[4] / 210
    source = "Huang et al., Azure, USENIX ATC 2012"
    yield Figures(
        "availability", "tolerated sets of four failures", 0.86, survived, source, "the source has two digits"
    )


def cache() -> Iterator[Figures]:
    """Compare Che's approximation with the exact hit ratio of small caches."""
    few = [(Zipf(5, 1.0), 2), (Zipf(6, 0.8), 3), (Zipf(12, 0.9), 4)]
    exact = [exact_lru(keys.pmf(np.arange(keys.n)), size) for keys, size in few]
    ours, why = [che(keys, size).hit_ratio for keys, size in few], "the approximation assumes many objects"
    yield Figures("cache", "hit ratio by Che's approximation", exact, ours, "King 1971, exact for few objects", why)


def capacity() -> Iterator[Figures]:
    """Compare Erlang's blocking probability and a fit of the universal scalability law."""
    yield Figures("capacity", "Erlang B blocking probability", 0.01, erlang_b(15, 8.108), "erlang.com tables")
    fit = fit_usl([1, 18, 36, 72, 108, 144, 216], [64.9, 995.9, 1652.4, 1853.2, 1828.9, 1775.0, 1702.2])
    printed, ours = [0.0277285, 89.9952330, 96.51956], [fit.alpha, fit.gamma, fit.peak_load]
    yield Figures("capacity", "universal scalability law fit", printed, ours, "R package usl, SPEC SDM 1991")


def systems() -> Iterator[Figures]:
    """Compare response times and recovery of services that call each other."""
    shards, ours = [2, 4, 8, 32], []
    for number in shards:
        db = Part("db", "store", nodes=number, latency=Exponential(1.0))
        ours.append(_mean(0.5, [(Call("db", every_node=True),)], db))
    source, why = "Nelson and Tantawi 1988", "the correlation between parallel queues is approximated"
    yield Figures("systems", "response time of K parallel queues", [2.875, 3.790, 4.785, 6.887], ours, source, why)
    works = {"a": 10.52, "b": 10.73, "c": 7.55, "d": 17.12}
    parts = [Part(name, "store", latency=Exponential(work)) for name, work in works.items()]
    in_turn = _mean(0.01, [(Call(name),) for name in works], *parts)
    yield Figures("systems", "response time of four queues in series", 52.60, in_turn, "LQNS, regression model 92-open")
    db = Part("db", "store", nodes=3, workers=1, latency=Exponential(0.01), timeout=0.5, attempts=2)
    page = Part("page", calls=((Call("db"),),))
    retried = recovery(System("Retries", (Request("GET", 280, "page"),), {"page": page, "db": db})).recovers * 280
    source = "Bronson et al., Metastable Failures, HotOS 2021"
    yield Figures("systems", "recoverable load with one retry", 150, retried, source)


def full_systems() -> Iterator[Figures]:
    """Compare the throughput of systems with one saturated component."""
    held = {"long": (0.1158, 0.422), "twice": (0.027, 0.422), "short": (0.00115, 0.105), "other": (0.062, 0.020)}
    parts = {"manager": Part("manager", threads=1, routing="key")}
    parts |= {name: Part(name, "store", workers=1000, latency=Constant(seconds)) for name, (seconds, _) in held.items()}
    kinds = tuple(Request(name, share, "manager", ((Call(name),),)) for name, (_, share) in held.items())
    most = (1 - 0.026) * full_at(System("Bookstore", kinds, parts)).load  # an administrator takes 2.6% of the time
    customers, pause = 100, 3.0
    ours = [most, customers / most - pause]
    source, why = "LQNS, model rads-bookstore", "estimated from the bottleneck's work per request"
    yield Figures("systems", "saturated shop: throughput, latency", [15.82, 3.318], ours, source, why)

    readers, writers = (_kafka_with(3, one) for one in (940_521, 786_980))
    source, why = "Kreps, LinkedIn 2014", "the input is one client measured alone, but three share the brokers"
    yield Figures(
        "systems", "throughput of three Kafka clients", [2_615_968, 2_024_032], [readers, writers], source, why
    )


def bookstore() -> Iterator[Figures]:
    """Compare LQNS's models b-10 to b-100, a shop whose customers wait for each response and think for 3 s.

    The inventory manager serves one request at a time. Every 213 s, an administrator blocks it for 5 s and also sends
    50 short requests in sequence.
    """
    held = {0.1158: 0.422, 0.0135: 2 * 0.422, 0.00115: 0.105, 0.062: 0.020}  # visits per request, by service time
    visits = sum(held.values())
    work = Mixture([Exponential(seconds) for seconds in held], [count / visits for count in held.values()])
    parts = {"page": Part("page"), "manager": Part("manager", "store", latency=work)}
    twice = (Call("manager", share=visits - 0.422),), (Call("manager", share=0.422),)
    stretch = (Call("manager", times=round(4.94 / work.mean())),)
    others = (
        Request("inventory", 0.0, "page", (stretch,), users=1, think_time=208.0),
        Request("backorders", 50 * 0.0187 / work.mean() / 213, "page", ((Call("manager"),),)),
    )
    simulated, modelled = [], []
    for customers in (10, 20, 40, 60, 100):
        asked = Request("customer", 0.0, "page", twice, users=customers, think_time=3.0)
        shop = System("Bookstore", (asked, *others), parts)
        simulated.append(simulate(shop, duration=60_000, progress=False).requests["customer"].mean()[1])
        read = SystemState(shop).response("customer")
        modelled.append(float((1 - read.ended).sum() * read.step))
    published, source = [0.1295, 0.1739, 0.3636, 0.9372, 3.318], "LQNS, model rads-bookstore, simulated"
    why = "both are samples, and the manager's service times are rounded"
    yield Figures("systems", "10 to 100 customers, simulated", published, simulated, source, why)
    why = "a verdict has a short run, in which the administrator seldom blocks the manager"
    yield Figures("systems", "10 to 100 customers, modelled", published, modelled, source, why)


def _kafka_with(clients: int, rate: float) -> float:
    """Return the throughput of 100-byte records on three brokers, if one client alone reaches `rate`."""
    client = Part("client", nodes=clients, capacity=rate, latency=Constant(1 / rate), routing="shared")
    delay = Constant(0.002)
    rules = QueueRules(Kafka(nodes=3, partitions=6, message=100), delay)
    log = Part("log", "queue", nodes=3, capacity=rules.capacity, latency=delay, consumer=Call("client"), rules=rules)
    return full_at(System("Log", (Request("record", 1.0, "log"),), {"log": log, "client": client})).load


def consumers() -> Iterator[Figures]:
    """Compare the number of consumers that autoscalers choose for a given lag."""
    backlog = LagScaler(lag_threshold=10 / 0.1).desired(10, lag=1500)  # 10 s are allowed, and a message takes 0.1 s
    yield Figures("systems", "instances for 1,500 messages", 15, backlog, "AWS, scaling based on Amazon SQS")
    pods = LagScaler(lag_threshold=3000).desired(63, lag=1e9, partitions=64)
    yield Figures("systems", "pods for 64 partitions, from 63", 63, pods, "KEDA, issue 2908")


def tail_at_scale() -> Iterator[Figures]:
    """Compare requests that wait for the responses of many servers."""
    source = "Dean and Barroso, The Tail at Scale, 2013"
    leaf = LogNormal(0.005, sigma=0.5)
    leaves = Part("leaf", "store", nodes=100, latency=leaf)
    page = Part("page", calls=((Call("leaf", every_node=True),),))
    read = SystemState(System("Search", (Request("GET", 1e-3, "page"),), {"page": page, "leaf": leaves})).response(
        "GET"
    )
    slow = 1 - np.interp(leaf.quantile(0.99) / read.step, np.arange(len(read.ended)) + 0.5, read.ended)
    yield Figures("systems", "slow requests at a fan-out of 100", 0.63, slow, source, "the source has two digits")

    sent_again, together = 0.02, 0.999 ** (1 / 1000)  # 2% take over 10 ms; p99.9 of 1,000 reads is 1.8 s
    shape = math.log(sent_again / (1 - together)) / math.log(1.8 / 0.010)
    one = Pareto(0.010 * sent_again ** (1 / shape), shape)
    ours, why = (
        hedged(one, 0.010).quantile(together) / ms,
        "only two percentiles are known, so a power law is assumed between them",
    )
    yield Figures("systems", "p99.9 of 1,000 hedged reads", 74, ours, source, why)


def _mean(rate: float, calls: list[tuple[Call, ...]], *parts: Part) -> float:
    """Return the mean response time of a request that only makes calls."""
    page = Part("page", calls=tuple(calls))
    read = SystemState(System("Page", (Request("GET", rate, "page"),), {part.name: part for part in (page, *parts)}))
    ended = read.response("GET").ended
    return float((1 - ended).sum() * read.response("GET").step)


SUBJECTS = (
    placement,
    quorum,
    latency,
    replication,
    consensus,
    availability,
    cache,
    capacity,
    systems,
    full_systems,
    bookstore,
    consumers,
    tail_at_scale,
)


def planner(plan: Plan, draws: int = 5) -> Figures:
    """Compare a plan at its mean load with a simulation of every request, over `draws` random placements of the keys.

    The hottest keys are simulated individually, and 10,000 others represent the rest. With hundreds of nodes,
    these are too few to spread evenly.
    """
    design, popularity = plan.design, plan.workload.popularity
    rate, reading, service = plan.workload.load.mean(), plan.workload.read_fraction, design.latency.read
    if popularity is None or service is None:
        raise ValueError("cannot simulate the plan: set workload.objects and latency.read")
    hot, others = 1_000, 10_000
    shares = np.append(popularity.pmf(np.arange(hot)), np.full(others, popularity.tail(hot) / others))
    reads, writes = (sum(design.needed(side).values()) for side in ("reads", "writes"))
    asked = {"read": Operation(reading, ask=reads, wait_for=reads), "write": Operation(1 - reading, wait_for=writes)}
    servers = max(1, round(design.capacity * service.mean()))
    speeds = np.full(design.nodes, design.capacity * service.mean() / servers)
    apart = design.spread if design.replicas <= design.zones else None  # placements refuse two copies in a zone
    runs = []
    for draw in range(draws):
        keys = np.arange(hot + others) + draw * 1_000_000
        holders = design.placement.replicas(keys, design.replicas, spread=apart)
        run = simulate_cluster(
            rate,
            Station(service, servers),
            holders,
            asked,
            REQUESTS / rate,
            shares=shares,
            speeds=speeds,
            progress=False,
        )
        runs.append([run.utilisation.max(), *(run.parts[side].percentile(0.99)[1] for side in ("read", "write"))])
    state = Model(design, plan.workload).under(rate)
    ours = state.utilisation.median, *(getattr(state, side).quantile(0.99) for side in ("reads", "writes"))
    why = "hot keys land on random nodes"
    source = "a simulation of every request"
    return Figures("plan", "utilisation, read and write p99", np.median(runs, axis=0), ours, source, why)
