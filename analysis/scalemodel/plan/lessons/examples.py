"""The example files that ship with the notebooks."""

import os

from ..._io.files import shipped
from ..plan import Plan, read_plan


def example_plan(name: str) -> Plan:
    """Read a packaged plan. Its name is relative to the notebooks."""
    return read_plan(os.path.normpath(shipped("notebooks") / name))
