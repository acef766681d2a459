"""The Kubernetes autoscaler, pod by pod, as its documentation and its controller tell it."""

import math
from dataclasses import dataclass


@dataclass
class Pod:
    serves_from: int  # the look from which on it is ready


def wanted(pods: list[Pod], look: int, lag: int, usage: float, target: int, tolerance: dict[str, float]) -> int:
    """Documented: desired = ceil(current × metric / target), with pods that have no metric yet held back."""
    measured = [pod for pod in pods if pod.serves_from <= look - lag - 1]
    unready = [pod for pod in pods if pod.serves_from > look - lag - 1]

    def near(ratio: float) -> bool:
        return 1 - tolerance["down"] <= ratio <= 1 + tolerance["up"]

    ratio = math.floor(100 * usage + 1e-6) / target
    if unready and ratio > 1:
        uses = [usage] * len(measured) + [0.0] * len(unready)
        again = math.floor(100 * sum(uses) / len(uses) + 1e-6) / target
        if near(again) or again < 1:
            return len(pods)
        return max(math.ceil(again * len(uses)), len(pods))
    return len(pods) if near(ratio) else math.ceil(ratio * len(measured))


def allows(policy: tuple[str, int, int], sizes: list[tuple[float, int]], now: int, count: int, way: str) -> bool:
    """Whether so many pods are still short of the change that a policy allows since the start of its period."""
    kind, value, period = policy
    earlier = next(size for time, size in reversed(sizes) if time <= now - period)
    if way == "up":
        return count < (earlier + value if kind == "pods" else earlier * (1 + value / 100))
    return count > (earlier - value if kind == "pods" else earlier * (1 - value / 100))


def follow(
    load: list[float],
    start: int,
    *,
    target: int,
    least: int,
    most: int,
    delay: int,
    lag: int,
    sync: int,
    tolerance: dict[str, float],
    windows: dict[str, int],
    policies: dict[str, list[tuple[str, int, int]]],
    select: dict[str, str],
) -> list[tuple[int, int]]:
    """Return all pods and those ready after each look; the load is counted in pods that it keeps busy."""
    pods = [Pod(-1000) for _ in range(start)]
    recommendations: list[tuple[int, int]] = []
    sizes = [(-math.inf, start)]
    usages: list[float] = []
    line = 0.0
    history = []
    for look, asked in enumerate(load):
        now, current = look * sync, len(pods)
        if look - lag - 1 >= 0:
            desired = wanted(pods, look, lag, usages[look - lag - 1], target, tolerance)
            # stabilisation: between the lowest recent recommendation (up) and the highest (down)
            low = min([desired] + [number for time, number in recommendations if time > now - windows["up"]])
            high = max([desired] + [number for time, number in recommendations if time > now - windows["down"]])
            recommendations.append((now, desired))
            stable = current
            if stable < low:
                stable = low
            if stable > high:
                stable = high
            # one pod at a time, while the policies allow it
            way = "up" if stable > current else "down"
            while len(pods) != stable and (len(pods) < most if way == "up" else len(pods) > least):
                votes = [allows(policy, sizes, now, len(pods), way) for policy in policies[way]]
                if not {"max": any(votes), "min": all(votes), "disabled": False}[select[way]]:
                    break
                pods = [*pods, Pod(look + delay)] if way == "up" else pods[:-1]
            sizes.append((now, len(pods)))
        ready = sum(pod.serves_from <= look for pod in pods)
        history.append((len(pods), ready))
        served = min(line + asked, ready)
        usages.append(served / ready)
        line = line + asked - served
    return history
