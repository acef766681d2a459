"""Latencies in a plan's file: percentiles, or a named distribution."""

import inspect
import re
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any

from pydantic import ConfigDict, model_validator

from .... import latency
from ...._base import check as _check
from ...._base.check import nearest
from ...._io.files import HeldData
from ...._values.amount import as_decimal
from ...._values.quantity import quantity
from ....errors import InputError
from ....latency.data import Interpolated
from ....services.components import check_finite_mean
from ...cluster_model.design.design import Latencies
from .errors import unknown_key_message
from .values import Count, StrictTable, TextOrData, Within

MAX_CONTENTION = 20.0
"""With this contention, latency doubles at 5% utilisation. A higher value is probably a percentage."""


class DistributionTable(StrictTable):
    """Percentiles, or a named distribution with its parameters as keys. Durations may have units."""

    model_config = ConfigDict(extra="allow")

    law: TextOrData = "percentiles"

    @model_validator(mode="before")
    @classmethod
    def _from_data(cls, value: Any) -> Any:
        return {"law": value} if isinstance(value, HeldData) else value

    def build(self, where: str) -> latency.Latency:
        """Return the distribution. Equal tables give the same object, which keeps its caches."""
        if isinstance(self.law, HeldData):
            return self.law.content
        parameters = sorted((self.model_extra or {}).items())
        seconds = tuple((key, quantity(value, "seconds", f"{where}.{key}")) for key, value in parameters)
        return _distribution(self.law, seconds, where)


def distribution_of(stated: DistributionTable | float, where: str) -> latency.Latency:
    """Return a stated latency. A single duration is the mean of an exponential one."""
    if not isinstance(stated, DistributionTable):
        return latency.Exponential(stated) if stated else latency.Constant(0.0)
    parameters = stated.model_extra or {}
    if set(parameters) == {"constant"}:
        return DistributionTable(law="constant", value=parameters["constant"]).build(where)  # type: ignore[call-arg]
    return stated.build(where)


def service_time_of(stated: DistributionTable | float, where: str) -> latency.Latency:
    """Return the stated latency of a call in a system."""
    distribution = distribution_of(stated, where)
    check_finite_mean(distribution, where)
    return distribution


@lru_cache(maxsize=4096)  # a system that is read again must find the latency of every component
def _distribution(name: str, parameters: tuple[tuple[str, float], ...], key_path: str) -> latency.Latency:
    if name not in DISTRIBUTIONS:
        allowed_text = f"one of {', '.join(DISTRIBUTIONS)}"
        raise InputError(_check.must_be(f"{key_path}.law", allowed_text, name) + nearest(name, DISTRIBUTIONS))
    arguments = dict(parameters)
    if name == "percentiles":
        return latency.from_percentiles({_percentile(key, key_path): value for key, value in arguments.items()})
    constructor = DISTRIBUTIONS[name]
    parameter_names = list(inspect.signature(constructor).parameters)
    if unknown_keys := [key for key in arguments if key not in parameter_names]:
        raise InputError(f"{key_path}.{unknown_key_message(unknown_keys[0], ['law', *parameter_names])}")
    if missing_keys := [key for key in parameter_names if key not in arguments]:
        raise InputError(f"{key_path}.{missing_keys[0]} is missing: add it")
    return constructor(**arguments)


DISTRIBUTIONS: dict[str, Callable[..., latency.Latency]] = {
    "percentiles": latency.from_percentiles,
    "constant": latency.Constant,
    "uniform": latency.Uniform,
    "exponential": latency.Exponential,
    "gamma": latency.Gamma,
    "weibull": latency.Weibull,
    "pareto": latency.Pareto,
    "lognormal": latency.LogNormal,
}
"""The laws that a file can name. The arguments of each are its keys."""


def table_of_distribution(distribution: latency.Latency) -> dict[str, Any] | None:
    """Return the keys with which a file states a latency; None if it has no such keys.

    Examples
    --------
    >>> table_of_distribution(latency.from_percentiles({0.5: 0.001, 0.999: 0.02}))
    {'p50': 0.001, 'p999': 0.02}
    >>> table_of_distribution(latency.Exponential(0.002))
    {'law': 'exponential', 'mean': 0.002}
    """
    if type(distribution) is Interpolated:
        digits = (f"{as_decimal(share):f}".removeprefix("0.") for share in distribution.p)
        return {f"p{text:0<2}": float(time) for text, time in zip(digits, distribution.times, strict=True)}
    for family, constructor in DISTRIBUTIONS.items():
        if type(distribution) is constructor:
            names = inspect.signature(constructor).parameters
            values = {name: distribution.mean() if name == "mean" else getattr(distribution, name) for name in names}
            return {"law": family, **values}
    return None


def _percentile(key: str, key_path: str) -> float:
    """Return the share that a key such as p50, p99 or p999 names."""
    if not re.fullmatch(r"p\d\d+", key):
        raise InputError(f"{key_path}.{key} is not a percentile: write p50, p99, p999 and so on")
    return float(f"0.{key[1:]}")


class LatencyTable(StrictTable):
    """The latencies of one replica and of the cache."""

    read: DistributionTable | Within | None = None
    write: DistributionTable | Within | None = None
    hit: DistributionTable | Within | None = None
    contention: Count = 0.0

    def build(self) -> Latencies:
        """Return the latencies."""
        tables = {name: getattr(self, name) for name in ("read", "write", "hit")}
        if zero_names := [name for name in ("read", "write") if tables[name] == 0]:
            raise InputError(f'latency.{zero_names[0]} must be a positive time, such as "2 ms" (got 0)')
        if self.contention > MAX_CONTENTION:
            allowed_text = f"a number from 0 to {MAX_CONTENTION:g}, such as 0.5"
            raise InputError(_check.must_be("latency.contention", allowed_text, self.contention))
        read, write, hit = (
            None if table is None else distribution_of(table, f"latency.{name}") for name, table in tables.items()
        )
        return Latencies(read=read, write=write, hit=hit, contention=self.contention)


def is_one_distribution(stated: object) -> bool:
    """Return whether the `latency` of a component is a single distribution, and not a table like [latency]."""
    return not isinstance(stated, Mapping) or LatencyTable.model_fields.keys().isdisjoint(stated)


def latency_table_of(stated: object) -> dict[str, object]:
    """Return the `latency` of a system's store as a table like [latency].

    Examples
    --------
    >>> latency_table_of({"constant": 0.002, "contention": 1})
    {'read': {'constant': 0.002}, 'write': {'constant': 0.002}, 'contention': 1}
    """
    if not isinstance(stated, Mapping):
        return {"read": stated, "write": stated}
    distribution = {key: value for key, value in stated.items() if key != "contention"}
    if not distribution or not is_one_distribution(distribution):
        return dict(stated)
    other_keys = {key: value for key, value in stated.items() if key not in distribution}
    return {"read": distribution, "write": distribution, **other_keys}
