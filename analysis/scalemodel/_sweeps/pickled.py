"""Pickles that remember their release. They hold its calibration and defaults, which another model would misread."""

from functools import cache
from typing import Any
lazy from importlib import metadata

from .._base.check import warn
from .value_digest import RELEASE_KEY, uncached_state


@cache
def _release() -> str:
    try:
        return metadata.version("scalemodel")
    except metadata.PackageNotFoundError:  # a checkout that is not installed
        return "unknown"


class OfOneRelease:
    """An object that warns if another release loads its pickle."""

    def __getstate__(self) -> dict[str, Any]:
        return uncached_state(self) | {RELEASE_KEY: _release()}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        if vars(self).pop(RELEASE_KEY, None) != _release():
            warn("this pickle is from another release of scalemodel, so its figures may be wrong: read the plan again")
