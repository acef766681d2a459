"""A short table of miss ratio curves for a terminal, at round cache sizes with their units."""

from collections.abc import Sequence

import numpy as np

from ..display import format_bytes, format_count, text_of
from .curve import MissRatioCurve

MAX_ROWS = 11


def round_sizes(first: float, last: float, *, in_bytes: bool) -> list[float]:
    """Return the largest round sizes between two sizes, and the last. Bytes double, and objects go 1, 2, 5, 10.

    Examples
    --------
    >>> round_sizes(3, 70, in_bytes=False), round_sizes(1000, 5000, in_bytes=True)
    ([5, 10, 20, 50, 70], [1024, 2048, 4096, 5000])
    """
    if in_bytes:
        sizes = [2**power for power in range(64)]
    else:
        sizes = [digit * 10**power for power in range(19) for digit in (1, 2, 5)]
    return [*(size for size in sizes if first <= size < last), last][-MAX_ROWS:]


def round_table(curves: Sequence[MissRatioCurve]) -> str:
    """Format the curves of one trace. A single curve also shows its band."""
    curve = curves[0]
    in_bytes = curve.by == "bytes"
    sizes = round_sizes(max(other.sizes[0] for other in curves), float(curve.sizes[-1]), in_bytes=in_bytes)
    columns = {"size" if in_bytes else "objects": list(map(format_bytes if in_bytes else format_count, sizes))}
    ratios = {other.policy if len(curves) > 1 else "miss ratio": other.at(sizes) for other in curves}
    if len(curves) == 1 and curve.low is not None and curve.high is not None:
        for label, bound in (("lower bound", curve.low), ("upper bound", curve.high)):
            ratios[label] = np.interp(np.log(sizes), np.log(curve.sizes), bound)
    return text_of(columns | {label: [f"{ratio:.1%}" for ratio in values] for label, values in ratios.items()})
