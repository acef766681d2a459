"""Random systems: what the model says of them, beside a simulation of every request.

python tests/services/random_systems.py                       # 100 systems, the share within 5%, and the worst
python tests/services/random_systems.py --first 7 --systems 1  # one system, with its components
python tests/services/random_systems.py --calls 2e6 --most 3e7 # longer only where it may be more than 5% off
python tests/services/random_systems.py --types                # two or three types of requests, the worst of each
"""

import argparse
from collections import defaultdict
from dataclasses import replace
from typing import Any, NamedTuple

import numpy as np

from scalemodel import streams
from scalemodel.latency import Constant, Exponential, Latency, from_percentiles
from scalemodel.services import Call, Part, Request, System, simulate
from scalemodel.services.situations import situations

CLOSE = 0.05

SHORT = 7e6
"""Simulated calls with which it is not yet believed that the model is further off."""

Chance = np.random.Generator


def random_system(seed: int) -> System:
    """Return a system of 2 to 7 components, each 20 to 80% busy: the same one for the same seed."""
    chance = streams.stream(seed)
    names = ["web", *(f"part{i}" for i in range(2, int(chance.integers(3, 9))))]
    steps: dict[str, list[list[Call]]] = defaultdict(list)
    for i, name in enumerate(names[1:], 1):
        for caller in chance.choice(i, min(i, 1 + int(chance.random() < 0.3)), replace=False):
            share = 1.0 if chance.random() < 0.7 else round(float(chance.uniform(0.2, 0.9)), 2)
            times = 1 if chance.random() < 0.8 else int(chance.integers(2, 21))
            if steps[names[caller]] and chance.random() < 0.5:
                steps[names[caller]][-1].append(Call(name, share=share, times=times))  # at once with the one before
            else:
                steps[names[caller]].append([Call(name, share=share, times=times)])
    parts = {}
    for name in names:
        kind: Any = "service" if name == "web" else str(chance.choice(["service", "store", "cache"]))
        hits = round(float(chance.uniform(0.5, 0.95)), 2) if kind == "cache" else 0.0
        parts[name] = Part(name, kind, hits=hits, calls=tuple(map(tuple, steps[name])))
    request = Request("GET", float(f"{10 ** chance.uniform(1.5, 3.5):.2g}"), "web")
    system = System(f"System {seed}", (request,), parts)
    return replace(system, parts={name: _sized(parts[name], rate, chance) for name, rate in calls_of(system).items()})


def with_types(system: System, seed: int) -> System:
    """Return a system with one or two more types of requests, which begin anywhere and make calls of their own."""
    chance, (first,) = streams.stream(seed + 5 * 10**6), system.requests
    requests, names = [first], list(system.parts)
    for i in range(int(chance.integers(1, 3))):
        at = int(chance.integers(0, len(names)))
        below = chance.permutation(names[at + 1 :])[: int(chance.integers(0, 3))]
        steps = tuple((Call(str(name)),) for name in below)
        requests.append(Request(f"type {i + 2}", first.rate * chance.uniform(0.1, 0.6), names[at], steps))
    rates = calls_of(replace(system, requests=tuple(requests)))
    busy = max(rates[name] / part.node_rate / part.nodes for name, part in system.parts.items())
    slower = min(1.0, 0.8 / busy)
    return replace(system, requests=tuple(replace(each, rate=each.rate * slower) for each in requests))


def calls_of(system: System) -> dict[str, float]:
    """Return the calls per second of each component."""
    rates = dict.fromkeys(system.order, 0.0)
    for request in system.requests:
        rates[request.service] += request.rate
        for call in (call for step in request.calls for call in step):
            rates[call.to] += request.rate * (1 - system.parts[request.service].hits)
    for name in system.order:
        part = system.parts[name]
        for call in (call for step in part.calls for call in step):
            rates[call.to] += rates[name] * (1 - part.hits) * call.share * call.times
    return rates


def _sized(part: Part, rate: float, chance: Chance) -> Part:
    """Return a component with nodes for its calls, and own work that keeps them as busy as is drawn."""
    mean, busy = 10 ** chance.uniform(-3.3, -1.7), float(chance.uniform(0.2, 0.8))
    workers = int(chance.choice([1, 2, 4, 8, 16]))
    nodes = max(1, round(rate * mean / busy / workers))
    mean = busy * nodes * workers / rate
    kind, slowest = chance.random(), float(chance.uniform(2, 12))
    usual = from_percentiles({0.5: 1.0, 0.99: slowest})
    law: Latency = from_percentiles({0.5: mean / usual.mean(), 0.99: mean / usual.mean() * slowest})
    if kind < 0.4:
        law = Exponential(mean) if kind < 0.3 else Constant(mean)
    return replace(
        part, nodes=nodes, workers=workers, latency=law, routing="least" if part.kind == "service" else "key"
    )


class Compared(NamedTuple):
    """p50 and p99 of each type of request: by the model, as simulated, and half the width of the latter's intervals."""

    modelled: list[float]
    simulated: list[float]
    reach: list[float]

    @property
    def errors(self) -> tuple[float, ...]:
        """By which share of it the model is off."""
        return tuple(ours / truth - 1 for ours, truth in zip(self.modelled, self.simulated, strict=True))

    @property
    def surely_off(self) -> bool:
        """Whether the model is further off than `CLOSE` for every figure in the simulation's interval."""
        reaches = [reach / truth for reach, truth in zip(self.reach, self.simulated, strict=True)]
        return any(abs(error) - reach > CLOSE for error, reach in zip(self.errors, reaches, strict=True))

    @property
    def longer(self) -> float:
        """How many times as long a simulation would tell whether the model is further off than `CLOSE`."""
        reaches = [reach / truth for reach, truth in zip(self.reach, self.simulated, strict=True)]
        gaps = [max(abs(abs(error) - CLOSE), 0.004) for error in self.errors]
        return max((reach / gap) ** 2 for reach, gap in zip(reaches, gaps, strict=True))


def compare(system: System, calls: float, most: float = 0.0) -> Compared:
    """Return the response of a system both ways.

    Parameters
    ----------
    system : System
    calls : float
        About how many calls are simulated.
    most : float
        How many at most, if fewer do not tell whether the model is further off than `CLOSE`, or if it seems to be.
    """
    today = situations(system)[0]
    state = today.of(system)
    names = [each.name for each in system.requests]
    modelled = [state.response(name).quantile(share) for name in names for share in (0.5, 0.99)]
    while True:
        simulated = simulate(system, duration=calls / sum(map(state.rate, system.parts)), progress=False)
        percentiles = [simulated.percentile(name, share) for name in names for share in (0.5, 0.99)]
        low, middle, high = map(np.array, zip(*percentiles, strict=True))
        found = Compared(modelled, middle.tolist(), ((high - low) / 2).tolist())
        longer = found.longer
        if max(map(abs, found.errors)) > CLOSE and calls < SHORT:
            longer = max(longer, 3.1)
        if longer <= 1 or calls >= most:
            return found
        calls = min(calls * min(max(1.3 * longer, 2), 6), most)


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--first", type=int, default=0, help="seed of the first system")
    options.add_argument("--systems", type=int, default=100)
    options.add_argument("--calls", type=float, default=1e7, help="simulated calls of each system")
    options.add_argument("--most", type=float, default=0.0, help="the same, where fewer do not tell who is right")
    options.add_argument("--types", action="store_true", help="two or three types of requests in each system")
    given = options.parse_args()
    errors, surely = [], []
    print("system  parts  p50 ms  error        p99 ms  error")
    for seed in range(given.first, given.first + given.systems):
        system = random_system(seed)
        system = with_types(system, seed) if given.types else system
        try:
            found = compare(system, given.calls, given.most)
        except (ArithmeticError, ValueError, np.linalg.LinAlgError) as error:  # counts as a miss
            print(f"{seed:6}  {len(system.parts):5} {type(error).__name__}: {error}", flush=True)
            errors.append(np.full(2, np.inf))
            surely.append(True)
            continue
        errors.append(np.abs(found.errors).reshape(-1, 2).max(axis=0))
        surely.append(found.surely_off)
        columns = [
            f"{1e3 * truth:7.4g}  {error:+6.1%} ± {reach / truth:4.1%}"
            for truth, error, reach in zip(found.simulated, found.errors, found.reach, strict=True)
        ]
        print(f"{seed:6}  {len(system.parts):5} {' '.join(columns)}", flush=True)
        if given.systems == 1:
            print(*system.parts.values(), sep="\n")
    worst = np.array(errors)
    print(
        f"within {CLOSE:.0%}: p50 {np.mean(worst[:, 0] <= CLOSE):.0%}, p99 {np.mean(worst[:, 1] <= CLOSE):.0%}", end=""
    )
    off = worst.max(axis=1) > CLOSE
    print(f", both {np.mean(~off):.0%} of {len(worst)} systems")
    print(f"further off by more than the simulation's interval: {sum(surely)}")


if __name__ == "__main__":
    main()
