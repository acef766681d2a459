"""The values that a store's plan assumes, written as its file would state them."""

from collections.abc import Iterable
from decimal import ROUND_FLOOR, Context, Decimal

from ....latency import Latency
from ..design.design import Design
from ..guesses import Settlement

USUAL_SHARES = (0.5, 0.99)
"""The percentiles with which a plan usually states a latency."""


def rounded_down(value: float) -> float:
    """Return three digits of a time. A plan that states them is then no closer to a limit than it was.

    Examples
    --------
    >>> rounded_down(193.9), rounded_down(0.1 + 0.7)
    (193.0, 0.8)
    """
    return float(Context(prec=3, rounding=ROUND_FLOOR).plus(Decimal(f"{value:.12g}")))


def assumed_capacity(key: str, capacity: float, *replaces: str) -> Settlement:
    """Return the operations per second of a node."""
    return Settlement({key: float(f"{capacity:.6g}")}, replaces)


def assumed_cpu(design: Design) -> Settlement:
    """Return the CPU times of a node, with the correction from an observation; its capacity if it has no such times."""
    calibration = design.node.calibration
    cost = design.node.cpu_cost(design.placing)
    if cost is None:
        readings = ["observed.cpu"] if calibration and calibration.of("cpu") else []
        return assumed_capacity("cluster.capacity", design.capacity, *readings)
    factor = 1.0 if calibration is None else calibration.factor("cpu")
    times = {
        name: f"{rounded_down(1e6 * factor * seconds):g} us"
        for name, seconds in cost._asdict().items()
        if seconds or (name == "write_per_kb" and seconds is not None)
    }
    return Settlement({"cluster.cpu": times})


def percentiles_of(latency: Latency, shares: Iterable[float] = USUAL_SHARES) -> dict[str, str]:
    """Return some percentiles of a latency.

    Examples
    --------
    >>> from scalemodel.latency import from_percentiles
    >>> percentiles_of(from_percentiles({0.5: 0.001, 0.99: 0.02}))
    {'p50': '1 ms', 'p99': '20 ms'}
    """
    return {
        f"p{f'{share:g}'.removeprefix('0.'):0<2}": f"{rounded_down(1000 * float(latency.quantile(share))):g} ms"
        for share in sorted(set(shares))
    }


def assumed_latencies(design: Design, sides: Iterable[str], shares: Iterable[float] = USUAL_SHARES) -> Settlement:
    """Return the latency of an idle replica for "read", "write" or both. It replaces an observed p99."""
    calibration = design.node.calibration
    latencies = {side: getattr(design.latency, side) or design.latency.read for side in sides}
    return Settlement(
        {f"latency.{side}": percentiles_of(latency, shares) for side, latency in latencies.items() if latency},
        tuple(f"observed.{side}_p99" for side in latencies if calibration and calibration.of(f"{side}_p99")),
    )
