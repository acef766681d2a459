"""The modules in which earlier releases had the library's contents. Pickles and digests name a class by its module."""

import sys
from functools import partial
from importlib import import_module
from types import ModuleType
from typing import Any

RENAMED = {
    "_check": "_base.check",
    "_files": "_io.files",
    "_keys": "_base.keys",
    "_mapping": "_base.mapping",
    "plan.questions.cache_search": "plan.questions.cache_size.search",
}
"""The current name by the former one, for the modules whose objects users can store."""

SUCCESSORS = {
    "_former_names": ("_sweeps.former_names",),
    "_printed_values": ("_sweeps.printed_values",),
    "_stated": ("_sweeps.stated",),
    "_sweep_store": ("_sweeps.store", "_sweeps.manifest", "_sweeps.comparison"),
    "_value_digest": ("_sweeps.value_digest",),
    **{former_name: (name,) for former_name, name in RENAMED.items()},
}

SPLIT = {
    "cache.curve": ("cache.trace_curve", "cache.loaded_curves", "cache.exact_curves", "cache.sampled_curves"),
    "plan.cluster_model.design.design": ("plan.cluster_model.design.risks",),
}
"""The modules that took over a part of one that still exists. It imports their members, or asks `moved_member`."""

_RENAMED_MEMBERS = {"Store": "BlockStore"}

_FORMER_NAMES = {f"scalemodel.{name}": f"scalemodel.{former_name}" for former_name, name in RENAMED.items()}
_FORMER_NAMES |= {f"scalemodel.{name}": f"scalemodel.{whole}" for whole, names in SPLIT.items() for name in names}


def digested_module(name: str) -> str:
    """Return the name under which a module enters a digest, so that moving it leaves stored sweeps valid."""
    return _FORMER_NAMES.get(name, name)


def register_former_modules() -> None:
    """Make each former module importable. Its successors are imported on first use."""
    for former_name in SUCCESSORS:
        module = ModuleType(f"scalemodel.{former_name}")
        vars(module)["__getattr__"] = partial(moved_member, former_name)
        sys.modules[module.__name__] = module


def moved_member(former_name: str, name: str) -> Any:
    """Return a member of a former module from the module that has it now."""
    name = _RENAMED_MEMBERS.get(name, name)
    if not name.startswith("__"):  # tools ask every module for attributes such as __file__
        for successor in (SUCCESSORS | SPLIT)[former_name]:
            if hasattr(module := import_module(f"scalemodel.{successor}"), name):
                return getattr(module, name)
    raise AttributeError(f"module 'scalemodel.{former_name}' has no attribute {name!r}")
