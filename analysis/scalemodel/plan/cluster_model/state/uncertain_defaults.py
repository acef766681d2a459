"""The defaults of a store that can decide a verdict, and the store at both ends of their plausible ranges."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any, Literal, NamedTuple

from ....failures import Failures
from ....stores.resources import CPU_UNCERTAINTY
from ....workload import Uniform, Zipf
from ..design.design import Design
from .key_availability import has_failovers
from .resources import DISK_BANDWIDTH, DISK_OPERATIONS, io_resources
from .state import Model

DefaultName = Literal["cpu", "page_cache", "popularity", "volume", "downtime", "latency", "failovers"]

Stated = Callable[[str], Any]
"""Returns the value that a plan states for a key of a cluster, or None."""

LATENCY_UNCERTAINTY = 3.0
DOWNTIME_UNCERTAINTY = 2.0
"""Factors by which a default may be too high or too low: assumptions."""

DOWNTIME_IMPROVEMENT = 5.0
"""Factor by which a node may be down less than by default. The default is an SLA of 99.5%, and 99.9% is common."""

FAILOVER_RANGE = (1, 48)
"""The fewest and the most failovers per year that are plausible: assumptions."""

PAGE_CACHE_UNCERTAINTY = 0.5
"""Share by which the page cache may be smaller or larger than its default: an assumption."""

SKEWED_ALPHA = 0.99
"""The Zipf exponent that stands for skewed keys. It is the default of YCSB."""

POPULARITY_KEYS = ("workload.alpha", "workload.hottest", "workload.popularity", "workload.trace", "workload.hot_keys")


class PlausibleRange(NamedTuple):
    """A default that a store uses, as functions that put any design of the store at one end of its range.

    Attributes
    ----------
    favourable : callable, optional
        None if the default is the favourable end.
    adverse : callable
    """

    favourable: Callable[[Model], Model] | None
    adverse: Callable[[Model], Model]


def plausible_ranges(model: Model, stated: Stated) -> dict[DefaultName, PlausibleRange]:
    """Return the range of each default that a store's plan leaves in use."""
    design = model.design
    placing = design.placing
    ranges: dict[DefaultName, PlausibleRange] = {}
    has_speed = any(stated(f"cluster.{key}") is not None for key in ("capacity", "cpu", "operations_per_vcpu"))
    if not (has_speed or placing.partition or placing.hosted or design.node.cores(placing) is None):
        ranges["cpu"] = _by_factor(_with_cpu_cost, CPU_UNCERTAINTY)
    is_uniform = has_default_popularity(model, stated)
    disk_resources = _checked_disk_resources(model)
    if DISK_OPERATIONS in disk_resources and not is_observed(design, "iops"):
        ranges["page_cache"] = PlausibleRange(
            partial(_with_page_cache, factor=1 + PAGE_CACHE_UNCERTAINTY, skewed=is_uniform),
            partial(_with_page_cache, factor=1 - PAGE_CACHE_UNCERTAINTY, skewed=False),
        )
    if is_uniform and not (placing.everywhere or is_observed(design, "cpu")):
        ranges["popularity"] = PlausibleRange(None, _with_skewed_keys)
    if disk_resources and basic_volume(model):
        ranges["volume"] = PlausibleRange(None, _on_basic_volume)
    if stated("risks.down") is None and design.risks.failures is not None:
        ranges["downtime"] = PlausibleRange(
            partial(_with_downtime, node_factor=1 / DOWNTIME_IMPROVEMENT, factor=1 / DOWNTIME_UNCERTAINTY),
            partial(_with_downtime, node_factor=DOWNTIME_UNCERTAINTY, factor=DOWNTIME_UNCERTAINTY),
        )
    if stated("risks.failovers_per_year") is None and has_failovers(design):
        ranges["failovers"] = PlausibleRange(*(partial(_with_failovers, count=count) for count in FAILOVER_RANGE))
    if stated("latency.read") is None and design.latency.read is not None and not is_observed(design, "read_p99"):
        has_default_write = stated("latency.write") is None and not is_observed(design, "write_p99")
        ranges["latency"] = _by_factor(partial(_with_latency, of_writes=has_default_write), LATENCY_UNCERTAINTY)
    return ranges


def has_default_popularity(model: Model, stated: Stated) -> bool:
    """Return whether the keys are equally popular only because the plan does not describe them."""
    return isinstance(model.workload.popularity, Uniform) and all(stated(key) is None for key in POPULARITY_KEYS)


def is_observed(design: Design, key: str) -> bool:
    """Return whether a design is calibrated by a key of [observed]."""
    calibration = design.node.calibration
    return calibration is not None and calibration.of(key) is not None


def basic_volume(model: Model) -> dict[str, float]:
    """Return the limits that the plan leaves to the machine, as a volume without provisioned performance has them.

    A volume delivers at least what was observed on it.
    """
    node = model.design.node
    if node.machine is None or not node.on_volume or node.has_elastic_storage:
        return {}
    volume = node.machine.volume
    disk_resources = _checked_disk_resources(model)
    included_bandwidth = node.volume_throughput.default if node.volume_throughput else volume.included_bandwidth
    limits = {}
    for key, resource, included_limit, default in (
        ("iops", DISK_OPERATIONS, volume.included_iops, node.iops_limits[0]),
        ("disk_bandwidth", DISK_BANDWIDTH, included_bandwidth, node.bandwidth_limits[0]),
    ):
        correction = node.calibration and node.calibration.of(key)
        lowest_limit = max(included_limit, correction.observed) if correction else included_limit
        if getattr(node, key) is None and resource in disk_resources and default is not None and lowest_limit < default:
            limits[key] = lowest_limit
    return limits


def _checked_disk_resources(model: Model) -> list[str]:
    """Return the resources of the disk that are checked."""
    resources = io_resources(model.design, model.workload, 1 / model.design.nodes)
    return [
        resource.name
        for resource in resources
        if resource.checked and resource.name in (DISK_OPERATIONS, DISK_BANDWIDTH)
    ]


def _by_factor(vary: Callable[..., Model], factor: float) -> PlausibleRange:
    return PlausibleRange(partial(vary, factor=1 / factor), partial(vary, factor=factor))


def _with_design(model: Model, **fields: Any) -> Model:
    return Model(replace(model.design, **fields), model.workload)


def _with_cpu_cost(model: Model, factor: float) -> Model:
    """Return a store whose operations take a multiple of their CPU time, unless that was observed on such a machine."""
    node = model.design.node
    if node.calibration is not None and node.calibration.settles_cpu(node.machine):
        return model
    return _with_design(model, capacity=model.design.capacity / factor)


def _with_skewed_keys(model: Model) -> Model:
    popularity = model.workload.popularity
    assert popularity is not None
    return Model(model.design, replace(model.workload, popularity=Zipf(popularity.n, SKEWED_ALPHA)))


def _with_page_cache(model: Model, factor: float, *, skewed: bool) -> Model:
    node = model.design.node
    memory = node.usable_memory
    resized_model = _with_design(model, node=replace(node, memory=memory and factor * memory))
    return _with_skewed_keys(resized_model) if skewed else resized_model


def _on_basic_volume(model: Model) -> Model:
    limits: dict[str, Any] = basic_volume(model)
    return _with_design(model, node=replace(model.design.node, **limits)) if limits else model


def _with_failovers(model: Model, count: float) -> Model:
    return _with_design(model, risks=replace(model.design.risks, failovers_per_year=count))


def _with_downtime(model: Model, node_factor: float, factor: float) -> Model:
    risks = model.design.risks
    failures = risks.failures
    assert failures is not None
    chances: dict[str, Any] = {"node": failures.node, **failures.levels}
    scaled_chances: dict[str, Any] = {
        level: (node_factor if level == "node" else factor) * float(chance) for level, chance in chances.items()
    }
    return _with_design(model, risks=replace(risks, failures=Failures(**scaled_chances, beta=failures.beta)))


def _with_latency(model: Model, factor: float, *, of_writes: bool) -> Model:
    latency = model.design.latency
    assert latency.read is not None
    write = latency.write or latency.read
    return _with_design(
        model, latency=replace(latency, read=latency.read * factor, write=write * factor if of_writes else write)
    )
