"""Random streams keyed by ``(seed, chunk)``: the same bits for any number of threads, processes or machines.

Work is split into chunks of a constant size. Each chunk has its own stream, so it does not matter where it is drawn or
when, and two designs that are compared draw the same numbers (common random numbers).
"""

from collections.abc import Callable, Iterator

import numpy as np
from numpy.typing import NDArray

from ._base.arrays import Floats, Words
from ._base.check import whole

__all__ = ["random_keys", "stream"]

CHUNK = 2**16
"""Draws per chunk. A constant, never a function of the number of workers."""

MAX_DRAWS = 2**31
"""Maximum draws in one call (16 GiB)."""


def stream(seed: int, chunk: int = 0) -> np.random.Generator:
    """Return the random generator of one chunk.

    Parameters
    ----------
    seed : int
        Zero or greater.
    chunk : int
        Index of the chunk; zero or greater.

    Examples
    --------
    >>> stream(7, 3).integers(100) == stream(7, 3).integers(100)
    np.True_
    """
    entropy = np.random.SeedSequence(whole(seed, "seed", 0), spawn_key=(whole(chunk, "chunk", 0),))
    return np.random.Generator(np.random.PCG64DXSM(entropy))


def chunks(size: int) -> Iterator[tuple[int, slice]]:
    """Split ``range(size)`` into numbered slices of at most `CHUNK`.

    Examples
    --------
    >>> [(i, part.stop - part.start) for i, part in chunks(100_000)]
    [(0, 65536), (1, 34464)]
    """
    for chunk, start in enumerate(range(0, whole(size, "size", 0), CHUNK)):
        yield chunk, slice(start, min(start + CHUNK, size))


def uniforms(size: int, seed: int = 0) -> Floats:
    """Draw ``float64[size]`` uniforms in [0, 1); a longer draw begins with the shorter one."""
    return _fill(np.empty(whole(size, "size", 0, MAX_DRAWS)), seed, lambda generator, n: generator.random(n))


def random_keys(size: int, seed: int = 0) -> Words:
    """Draw ``uint64[size]`` keys, uniform over all 64-bit values: stand-ins for hashed keys."""
    max_key = np.iinfo(np.uint64).max
    return _fill(
        np.empty(whole(size, "size", 0, MAX_DRAWS), np.uint64),
        seed,
        lambda generator, n: generator.integers(0, max_key, n, np.uint64, endpoint=True),
    )


def _fill(buffer: NDArray, seed: int, draw: Callable[[np.random.Generator, int], NDArray]) -> NDArray:
    for chunk, part in chunks(len(buffer)):
        buffer[part] = draw(stream(seed, chunk), part.stop - part.start)
    return buffer
