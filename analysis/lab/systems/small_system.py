"""The latencies, the first bottleneck and the recovery of a small system, predicted by its plan.

A page request calls a service, which reads from a cache and, on a miss, from a store. An order calls the service, the
store and a queue, whose consumer sends an email. The service, the store and the consumer are workers with known service
times behind HAProxy's queues. The cache and the queue are Redis.

The plan receives the load, the service times, and the hit ratio that `cache.che` computes from the cache size. The load
test has a steady phase, a short outage of the store, and a final overload.
"""

import asyncio
import signal
import time
from collections import Counter, defaultdict
from itertools import cycle
from pathlib import Path

import numpy as np
from redis.asyncio import Redis

from scalemodel.cache import che
from scalemodel.latency import Latency
from scalemodel.plan import read_plan
from scalemodel.plan.system_plan import SystemPlan
from scalemodel.services.outages import after_outage
from scalemodel.services.saturation import full_at
from scalemodel.units import ms
from scalemodel.workload import Zipf

from ..cache.caches import RedisCache, name_of
from ..harness.journal import SHORT, Journal
from ..harness.servers import Servers
from .canary import NODE, Canary
from .nodes import WORK, Client, Nodes, at_random, drawn

PROGRAMS = ("haproxy", "redis-server")
SECONDS = 110

RUNS = 6
PAGES, ORDERS = 18.0, 6.0
"""Requests per second."""
WARMUP, STEADY, STALL, AFTER, RAMP = 5.0, 55.0, 5.0, 22.0, 12.0
"""The duration of each phase of the load test, in seconds."""
OVERLOAD = 1.5
"""The extra load of the last phase, as a multiple of the load that saturates the first component."""

OBJECTS, ALPHA, CACHED, VALUE = 5_000, 0.9, 700, 10_000

WORKERS = {"web": 3, "mailer": 1}

PLAN = """
title = "A small system"
[requests]
"GET /page" = {{ rate = {pages}, service = "web", calls = ["cache"] }}
"POST /order" = {{ rate = {orders}, service = "web", calls = ["store", "mails"] }}
[services]
web = {{ nodes = 1, zones = 1, workers = 3, latency = {work} }}
mailer = {{ nodes = 1, zones = 1, workers = 1, latency = {work} }}
[caches]
cache = {{ nodes = 1, zones = 1, workers = 1, latency = "{look} ms", hits = {hits}, calls = ["store"] }}
[stores]
store = {{ nodes = 1, zones = 1, workers = 1, latency = {work} }}
[queues]
mails = {{ nodes = 1, zones = 1, workers = 1, latency = "{look} ms", consumer = "mailer" }}
"""

PERCENTILES = {"median": 0.5, "p99": 0.99}
KINDS = ("GET /page", "POST /order", "mails")


class Shop:
    """One instance of the system, and its measurements."""

    def __init__(self, number: int, services: Client, store: Client, cache: RedisCache) -> None:
        self.number, self.services, self.store, self.cache = number, services, store, cache
        self.redis = Redis(port=cache.port)
        self.rng = np.random.default_rng(number)
        law = Zipf(OBJECTS, ALPHA)
        self.keys = law.sample(20_000, seed=number)
        cache.ask(law.sample(10 * cache.size, seed=100 + number).tolist())  # warm the cache
        self.seen: defaultdict[str, list[tuple[float, float]]] = defaultdict(list)
        """The start time and latency of each request, by kind."""
        self.waiting: Counter[str] = Counter()
        self.drawn = {part: cycle(drawn(WORK, 500, self.rng)) for part in ("web", "store", "mailer")}

    async def work(self, part: str) -> None:
        """Send one request to a service or the store."""
        seconds = float(next(self.drawn[part]))
        self.waiting[part] += 1
        try:
            await (self.store if part == "store" else self.services).timed(f"{part}{self.number}", seconds)
        finally:
            self.waiting[part] -= 1

    async def request(self, kind: str) -> None:
        """Serve a page or an order."""
        start = time.perf_counter()
        await self.work("web")
        if kind == "POST /order":
            await self.work("store")
            await self.redis.rpush("mails", time.perf_counter())
        elif not await self.redis.evalsha(self.cache.script, 1, name_of(int(self.rng.choice(self.keys)))):
            await self.work("store")
        self.seen[kind].append((start, time.perf_counter() - start))

    async def consume(self) -> None:
        """Send one email per message, in sequence."""
        while True:
            found = await self.redis.blpop("mails")
            assert found is not None  # BLPOP has no timeout
            sent = found[1]
            await self.work("mailer")
            self.seen["mails"].append((float(sent), time.perf_counter() - float(sent)))

    async def load(self, begin: float, times: dict[str, np.ndarray]) -> None:
        """Send each request at its arrival time."""
        calls = sorted((float(at), kind) for kind, each in times.items() for at in each)
        self.tasks = []
        for at, kind in calls:
            await asyncio.sleep(max(begin + at - time.perf_counter(), 0))
            self.tasks.append(asyncio.create_task(self.request(kind)))


def run(servers: Servers, journal: Journal) -> None:
    """Start the systems, predict, and run the load test on all of them at once."""
    services = Nodes(servers, {f"{part}{i}": count for part, count in WORKERS.items() for i in range(RUNS)} | {NODE: 1})
    store = Nodes(servers, {f"store{i}": 1 for i in range(RUNS)})
    caches = [RedisCache(servers, "lru", CACHED, OBJECTS, VALUE) for _ in range(RUNS)]
    asyncio.run(_run(servers.folder / "shop.toml", services, store, caches, journal))


def planned(path: Path, service: Latency, look: float, hits: float) -> str:
    """Write the plan of the system, and return its path."""
    work = "{{ p50 = '{:.3f} ms', p99 = '{:.3f} ms' }}".format(*(np.array(service.quantile([0.5, 0.99])) / ms))
    path.write_text(
        PLAN.format(pages=PAGES, orders=ORDERS, work=work, look=round(look / ms, 3), hits=round(hits, 4)),
        encoding="utf-8",
    )
    return str(path)


async def _run(path: Path, services: Nodes, store: Nodes, caches: list[RedisCache], journal: Journal) -> None:
    client, other = Client(services.port), Client(store.port)
    service = WORK + max(await other.overhead(f"store{i}" for i in range(RUNS)), 0.0)
    shops = [Shop(i, client, other, cache) for i, cache in enumerate(caches)]
    hits = che(Zipf(OBJECTS, ALPHA), float(np.median([cache.size for cache in caches]))).hit_ratio
    looks = []
    for _ in range(50):
        start = time.perf_counter()
        await shops[0].redis.ping()
        looks.append(time.perf_counter() - start)
    plan = read_plan(planned(path, service, float(np.median(looks)), hits))
    assert isinstance(plan, SystemPlan)
    components = plan.evaluate().components.set_index("component")
    for kind in KINDS:
        for name, share in PERCENTILES.items():
            lag = kind == "mails"
            seconds = components.loc[kind, f"lag_{'p50' if lag and name == 'median' else 'p99'}"] if lag else None
            seconds = float(plan.latency(kind).quantile(share)) if seconds is None else float(seconds)
            journal.predict(f"{kind}: {name}", seconds / ms, "ms", SHORT if name == "p99" else "")
    full = full_at(plan.system)
    journal.findings.predict("A small system", "fails first", full.component)
    outage = after_outage(plan.system, "store", STALL, within=60.0, seeds=range(9), progress=False)
    back = outage.seconds("POST /order")
    journal.findings.predict("A small system", "recovers from a stall", "yes" if np.isfinite(back) else "no")

    ramp = WARMUP + STEADY + STALL + AFTER
    rng = np.random.default_rng(0)
    async with Canary(client) as canary:
        begin = time.perf_counter() + 1.0
        consumers = [asyncio.create_task(shop.consume()) for shop in shops]
        loads = []
        for shop in shops:
            times = {}
            for kind, rate in (("GET /page", PAGES), ("POST /order", ORDERS)):
                more = ramp + at_random(OVERLOAD * full.load * rate, RAMP, rng)
                times[kind] = np.append(at_random(rate, ramp, rng), more)
            loads.append(shop.load(begin, times))
        running = asyncio.gather(*loads)
        await asyncio.sleep(begin + WARMUP + STEADY - time.perf_counter())
        store.worker.send_signal(signal.SIGSTOP)
        try:
            await asyncio.sleep(STALL)
        finally:
            store.worker.send_signal(signal.SIGCONT)
        await running
        longest = [shop.waiting.most_common(1)[0][0] for shop in shops]
        for task in [*consumers, *(task for shop in shops for task in shop.tasks)]:
            task.cancel()
    for kind in KINDS:
        taken = []
        for shop in shops:
            calls = np.array(shop.seen[kind])
            steady = (calls[:, 0] > begin + WARMUP) & (calls[:, 0] < begin + WARMUP + STEADY - 1.0)
            taken.append(calls[steady][canary.calm(calls[steady, 0]), 1])
        for name, share in PERCENTILES.items():
            journal.measure_quantile(f"{kind}: {name}", taken, share, ms)
    journal.findings.observe("A small system", "fails first", Counter(longest).most_common(1)[0][0])
    journal.findings.observe("A small system", "recovers from a stall", "yes" if _recovered(shops, begin) else "no")


def _recovered(shops: list[Shop], begin: float) -> bool:
    """Return whether the median latency of orders just before the overload is under twice that before the outage."""
    calls = np.concatenate([shop.seen["POST /order"] for shop in shops])
    at = calls[:, 0] - begin
    stalled, ramp = WARMUP + STEADY, WARMUP + STEADY + STALL + AFTER
    before, after = calls[(at > WARMUP) & (at < stalled - 1), 1], calls[(at > ramp - 6) & (at < ramp - 1), 1]
    return bool(np.median(after) < 2 * np.median(before))
