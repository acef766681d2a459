"""Numbers as JSON can hold them."""

import math
from collections.abc import Mapping
from typing import Any


def finite(value: Any) -> Any:
    """Return a value for JSON, which has no infinite numbers."""
    return None if isinstance(value, float) and not math.isfinite(value) else value


def finite_row(row: Mapping[Any, Any]) -> dict[str, Any]:
    """Return a row with None for each infinite or unknown number."""
    return {name: finite(value) for name, value in row.items()}
