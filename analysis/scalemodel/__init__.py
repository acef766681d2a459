"""A scale model of your cluster, in a notebook.

Start with ``import scalemodel as sm; sm.read_plan("orders.toml").evaluate()``. The models are in subpackages, which
are loaded on first use: ``sm.placement.HashRing(...)``.
"""

from importlib import import_module
from typing import TYPE_CHECKING, Any

from ._sweeps import former_modules as _former_modules

if TYPE_CHECKING:
    from . import (
        availability,
        cache,
        capacity,
        charts,
        cluster,
        consensus,
        datasets,
        display,
        errors,
        failures,
        hashing,
        latency,
        measured,
        placement,
        plan,
        quorum,
        replication,
        resilience,
        services,
        stores,
        streams,
        sweep,
        topology,
        units,
        workload,
    )
    from .plan import Plan as Plan
    from .plan import compare as compare
    from .plan import file_or_example as file_or_example
    from .plan import read_plan as read_plan

__all__ = [
    "availability",
    "cache",
    "capacity",
    "charts",
    "cluster",
    "consensus",
    "datasets",
    "display",
    "errors",
    "failures",
    "hashing",
    "latency",
    "measured",
    "placement",
    "plan",
    "quorum",
    "replication",
    "resilience",
    "services",
    "stores",
    "streams",
    "sweep",
    "topology",
    "units",
    "workload",
]

_PLAN_EXPORTS = ("Plan", "compare", "file_or_example", "read_plan")

_former_modules.register_former_modules()


def __getattr__(name: str) -> Any:
    if name in __all__:  # on first use, because subpackages import numba, pandas and matplotlib
        return import_module(f"{__name__}.{name}")
    if name in _PLAN_EXPORTS:
        return getattr(import_module(f"{__name__}.plan"), name)
    if name == "__version__":
        from importlib import metadata  # imported late, because it is slow to load

        return metadata.version("scalemodel")
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


def __dir__() -> list[str]:
    return sorted((*__all__, *_PLAN_EXPORTS))
