"""The tables of a plan in SimPy, written from the manual: users, threads, pools and partitions."""

import random
from collections import defaultdict
from itertools import count

import numpy as np
import simpy

UNLIMITED = 10**9


class PlainSystem:
    """Services take their calls in turn, and stores by key. Times are exponential, and in seconds."""

    def __init__(self, tables, seconds):
        self.env = simpy.Environment()
        self.random = random.Random(1)
        self.tables = tables
        self.parts = {
            name: part for kind in ("services", "stores", "queues") for name, part in tables.get(kind, {}).items()
        }
        self.resources = {}
        self.turns = defaultdict(count)
        self.times = defaultdict(list)
        for name, request in tables["requests"].items():
            for _ in range(request.get("users", 1)):
                self.env.process(self._client(name, request))
        self.env.run(seconds)

    def percentile(self, name, share):
        times = self.times[name]
        return float(np.quantile(times[len(times) // 10 :], share))

    def _take(self, size, *key):
        if key not in self.resources:
            self.resources[key] = simpy.Resource(self.env, size)
        return self.resources[key].request()

    def _client(self, name, request):
        while True:
            yield self.env.timeout(self.random.expovariate(request.get("rate") or 1 / request["think_time"]))
            response = self.env.process(self._request(name, request))
            if "users" in request:
                yield response

    def _request(self, name, request):
        start = self.env.now
        yield from self._serve(request["service"], self._node(request["service"]), request.get("calls", []))
        self.times[name].append(self.env.now - start)

    def _node(self, name):
        nodes = self.parts[name]["nodes"]
        return next(self.turns[name]) % nodes if name in self.tables["services"] else self.random.randrange(nodes)

    def _serve(self, name, node, more_calls=()):
        part = self.parts[name]
        start = self.env.now
        with self._take(part.get("threads", UNLIMITED), "threads", name, node) as thread:
            yield thread
            with self._take(part["workers"], "workers", name, node) as worker:
                yield worker
                yield self.env.timeout(self.random.expovariate(1 / part["latency"]))
            for callee in (*part.get("calls", []), *more_calls):
                other = self._node(callee)
                with self._take(part.get("pool", UNLIMITED), "pool", name, node, callee, other) as connection:
                    yield connection
                    yield from self._serve(callee, other)
        if "consumer" in part:
            self.env.process(self._message(name, part, start))

    def _message(self, name, queue, start):
        consumer = self.parts[queue["consumer"]]
        reader = self.random.randrange(queue["partitions"]) % (consumer["nodes"] * consumer["threads"])
        with self._take(1, "reader", name, reader) as turn:
            yield turn
            yield from self._serve(queue["consumer"], reader % consumer["nodes"])
        self.times[name].append(self.env.now - start)
