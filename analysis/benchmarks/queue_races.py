"""A percentile of a queue by formula against our own simulator, run until its standard error is 0.7%."""

from race import Race

from scalemodel.capacity.exponential_queues import MMc
from scalemodel.capacity.simulator import simulate
from scalemodel.capacity.stations import Station
from scalemodel.latency import Exponential

RATE, SERVERS, REQUESTS = 7.2, 8, 10_000_000


def simulated() -> tuple[float, float, float]:
    run = simulate(RATE, Station(Exponential(1.0), SERVERS), REQUESTS / RATE, progress=False)
    return run.percentile(0.99)


def computed() -> list[float]:
    return [MMc(RATE, 1.0, SERVERS).response.quantile(0.99) for _ in range(20)]


def agree(ours: list[float], its: tuple[float, float, float]) -> bool:
    return abs(its[1] / ours[0] - 1) < 0.03 and its[2] / its[0] < 1.035  # the 95% interval


def races() -> list[Race]:
    return [
        Race(
            "exact p99 of an M/M/8 queue at 90% utilisation",
            "our simulator, to 0.7% error",
            computed,
            simulated,
            agree,
            20,
            1,
        )
    ]
