"""Small networks of queues, computed without the product's code."""

import math
import random

import numpy as np


def regional_p99(rate, nodes, work, store_seconds, trip, requests=300_000):
    """Simulate one region: round robin over single workers, and then a round trip to a store without a queue."""
    rng = random.Random(0)
    free_at = [0.0] * nodes
    now = 0.0
    responses = []
    for turn in range(requests):
        now += rng.expovariate(rate)
        free_at[turn % nodes] = done = max(free_at[turn % nodes], now) + rng.expovariate(1 / work)
        responses.append(done - now + trip + rng.expovariate(1 / store_seconds))
    return float(np.quantile(responses, 0.99))


def closed_throughput(users, think_time, workers, work):
    """Return the requests per second of M/M/c//N."""
    logs = [0.0]
    for present in range(users):
        logs.append(logs[-1] + math.log((users - present) / think_time * work / min(present + 1, workers)))
    weights = np.exp(np.array(logs) - max(logs))
    return float(weights @ np.minimum(np.arange(users + 1), workers) / weights.sum() / work)
