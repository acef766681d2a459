"""Hash keys in batches, with the same bits as the modelled systems.

Integers are hashed as 8 little-endian bytes, text as UTF-8. Python's own ``hash()`` is unsuitable for placement: it
differs from run to run. For consistent hashing, see `scalemodel.placement`.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd
lazy import pyarrow as pa

from ._base import check as _check
from ._base.arrays import Ints, Words
from ._base.keys import KEY_TYPES_MESSAGE, key_column
from ._base.texts import Texts, without
from ._kernels import hashing as kernels
from ._kernels import partition_hashes
from .errors import InputError, InputTypeError

__all__ = ["ALGORITHMS", "Algorithm", "Prepared", "hash_keys", "key_bytes", "prepare"]

type Keys = Sequence[int] | Sequence[str] | Sequence[bytes] | NDArray[Any] | pd.Series | pd.Index | pa.Array
"""What can be hashed: integers, text or bytes, with all keys of one type."""

type Integers = Words
type KeyBytes = tuple[NDArray[np.uint8], Ints]

_SURROGATE = re.compile(r"[\ud800-\udfff]")


class Prepared(NamedTuple):
    """Keys converted for the kernels, so that they can be hashed repeatedly."""

    found: Integers | Ints | KeyBytes | Texts
    """The converted keys: 64-bit integers, or a buffer of bytes with the offset of each key."""


@dataclass(frozen=True)
class Algorithm:
    """One hash function: its kernels over bytes and over integers, and the width of its seed (0: it takes none)."""

    of_bytes: Callable[..., Integers] | None
    of_integers: Callable[..., Integers] | None = None
    seed_bits: int = 0


ALGORITHMS = {
    "xxh64": Algorithm(kernels.xxh64_keys, kernels.xxh64_u64_keys, seed_bits=64),
    "murmur3_32": Algorithm(kernels.murmur3_32_keys, seed_bits=32),
    "murmur3_128": Algorithm(kernels.murmur3_128_keys, seed_bits=32),
    "murmur3_cassandra": Algorithm(kernels.murmur3_cassandra_keys),
    "murmur3_spark": Algorithm(partition_hashes.murmur3_spark_keys, seed_bits=32),
    "murmur3_utf16": Algorithm(partition_hashes.murmur3_utf16_keys),
    "murmur2_32": Algorithm(partition_hashes.murmur2_32_keys, seed_bits=32),
    "fnv1a_32": Algorithm(partition_hashes.fnv1a_32_keys),
    "fnv1a_64": Algorithm(kernels.fnv1a_64_keys),
    "fnv1a_twemproxy": Algorithm(partition_hashes.fnv1a_twemproxy_keys),
    "lookup3_postgresql": Algorithm(
        partition_hashes.lookup3_postgresql_keys, partition_hashes.lookup3_postgresql_u64_keys, seed_bits=64
    ),
    "sdbm": Algorithm(partition_hashes.sdbm_keys),
    "crc32": Algorithm(partition_hashes.crc32_keys),
    "crc16_redis": Algorithm(kernels.crc16_keys),
    "md5": Algorithm(kernels.md5_keys),
    "fmix64": Algorithm(None, kernels.fmix64_u64_keys),
    "splitmix64": Algorithm(None, kernels.splitmix64_u64_keys),
}


def hash_keys(keys: Keys, algorithm: str = "xxh64", seed: int = 0) -> Words:
    """Hash every key of a batch to 64 bits.

    Parameters
    ----------
    keys : n integers, n str or n bytes
        A list, tuple or range, a 1-D NumPy array (integers, ``S``, ``U`` or objects), a pandas Series, Index or array
        (categoricals too), a pyarrow array or a polars Series. Integers from ``-2**63`` to ``2**64 - 1`` are hashed as
        8 little-endian bytes, negative ones in two's complement; str as UTF-8. So 42 and "42" are different keys.
        NumPy's ``S`` and ``U`` arrays drop trailing NULs.
    algorithm : str
        ========================= =========================================================== ==========
        name                      result                                                      seed
        ========================= =========================================================== ==========
        ``xxh64``                 XXH64                                                       64 bits
        ``murmur3_32``            MurmurHash3_x86_32, zero-extended                           32 bits
        ``murmur3_128``           first half of MurmurHash3_x64_128                           32 bits
        ``murmur3_cassandra``     token of Murmur3Partitioner; ``.view("int64")`` shows it    none
        ``murmur3_spark``         Spark's ``hash``, which has the seed 42, zero-extended      32 bits
        ``murmur3_utf16``         ``murmur3_32`` of a text as UTF-16LE, as in Elasticsearch   none
        ``murmur2_32``            MurmurHash2; Kafka has the seed 0x9747B28C                  32 bits
        ``fnv1a_32``              32-bit FNV-1a                                               none
        ``fnv1a_64``              64-bit FNV-1a                                               none
        ``fnv1a_twemproxy``       twemproxy's ``fnv1a_64``, which has only 32 bits            none
        ``lookup3_postgresql``    ``hashtextextended``, or ``hashint8extended`` of integers   64 bits
        ``sdbm``                  32-bit sdbm, as in HAProxy                                  none
        ``crc32``                 CRC32, as in zlib                                           none
        ``crc16_redis``           CRC16-XMODEM, 0 to 65535; Redis Cluster's slot is % 16384   none
        ``md5``                   first 8 bytes of the digest, little-endian                  none
        ``fmix64``                finaliser of murmur3, integers only                         none
        ``splitmix64``            first output of SplitMix64 from that state, integers only   none
        ========================= =========================================================== ==========
    seed : int
        Selects a hash function of the family. Must be 0 for algorithms that have no seed.

    Returns
    -------
    uint64[n]
        The hashes, in the order of the keys.

    Raises
    ------
    InputTypeError
        If `keys` is a single key, mixes types, or contains anything but integers, str or bytes.
    InputError
        If the algorithm is unknown, the seed or an integer is out of range, or a key is missing or is invalid text.

    Notes
    -----
    Cassandra stores a ``bigint`` as 8 big-endian bytes: swap the bytes of an int64 column first. Pass other types as
    bytes (an ``int`` has 4 of them, composite keys carry lengths).

    Examples
    --------
    >>> hash_keys(["user:1", "user:2"])
    array([15692727345848811763,  3709811196750279946], dtype=uint64)
    >>> hash_keys(range(3), "splitmix64")
    array([16294208416658607535, 10451216379200822465, 10905525725756348110],
          dtype=uint64)
    >>> import numpy as np
    >>> hash_keys(np.array([4, 8]).byteswap(), "murmur3_cassandra").view("int64")
    array([1830508272351686621, 3989579132296173906])

    References
    ----------
    .. [1] Y. Collet, "xxHash fast digest algorithm", specification 0.2.0, 2023, section "XXH64 algorithm description".
    .. [2] A. Appleby, "MurmurHash3.cpp", SMHasher, 2011.
    .. [3] Apache Cassandra, ``MurmurHash.hash3_x64_128``; its signed tail bytes: apache/cassandra-gocql-driver#1035.
    .. [4] G. Fowler, L. C. Noll, K.-P. Vo, D. Eastlake, "The FNV Non-Cryptographic Hash Algorithm", RFC 9923.
    .. [5] Redis Cluster specification, appendix A, "CRC16 reference implementation in ANSI C".
    .. [6] R. Rivest, "The MD5 Message-Digest Algorithm", RFC 1321.
    .. [7] G. L. Steele, D. Lea, C. H. Flood, "Fast splittable pseudorandom number generators", OOPSLA 2014.
    """
    if not isinstance(algorithm, str) or algorithm not in ALGORITHMS:
        hint = _check.nearest(str(algorithm).lower(), ALGORITHMS, likeness=0)
        raise InputError(f"unknown algorithm {algorithm!r} (supported: {', '.join(ALGORITHMS)}){hint}")
    hash_function = ALGORITHMS[algorithm]
    seeds = _seed_arguments(seed, algorithm, hash_function.seed_bits)
    converted_keys = _converted(keys)
    if isinstance(converted_keys, np.ndarray) and hash_function.of_integers is not None:
        return hash_function.of_integers(converted_keys, *seeds)
    if hash_function.of_bytes is None:
        raise InputTypeError(f"{algorithm} hashes integers only: use xxh64 for text or bytes")
    if isinstance(converted_keys, Texts):  # removing their separators would take as long as hashing them
        texts = converted_keys
        return hash_function.of_bytes(*_read_only_bytes(texts.data, texts.offsets), len(texts.separator), *seeds)
    return hash_function.of_bytes(*_as_bytes(converted_keys), 0, *seeds)


def key_bytes(keys: Keys) -> KeyBytes:
    """Concatenate the bytes of all keys into one buffer, in Arrow's layout.

    Parameters
    ----------
    keys : n integers, n str or n bytes
        As for `hash_keys`.

    Returns
    -------
    data : uint8[:]
        The buffer, read-only. It may begin before the first key and end after the last one.
    offsets : int64[n + 1]
        Key ``k`` is ``data[offsets[k]:offsets[k + 1]]``; read-only.

    Examples
    --------
    >>> data, offsets = key_bytes(["a", "é", ""])
    >>> data, offsets
    (array([ 97, 195, 169], dtype=uint8), array([0, 1, 3, 3]))
    """
    return _as_bytes(_integers_or_bytes(keys))


def prepare(keys: Keys) -> Any:
    """Convert keys once, so that hashing them repeatedly is faster. The hashes are the same.

    Examples
    --------
    >>> keys = prepare(["user:1", "user:2"])
    >>> hash_keys(keys, seed=1).tolist() == hash_keys(["user:1", "user:2"], seed=1).tolist()
    True
    """
    return Prepared(_without_separators(_with_signs(keys)))


def integers_as_text(keys: Keys) -> Any:
    """Prepare keys for one hashing, with integers as the decimal text that a client sends.

    Examples
    --------
    >>> hash_keys(integers_as_text([42, -1])).tolist() == hash_keys(["42", "-1"]).tolist()
    True
    """
    converted_keys = _with_signs(keys, long_integers_as_text=True)
    if isinstance(converted_keys, np.ndarray):
        return Prepared(_arrow_bytes(pa.array(converted_keys).cast(pa.large_string())))
    return Prepared(converted_keys)


def _seed_arguments(seed: int, algorithm: str, bits: int) -> tuple[np.uint64, ...]:
    """Return the seed as the arguments of a kernel: one, or none."""
    if isinstance(seed, bool) or not isinstance(seed, (int, np.integer)):
        raise InputTypeError(_check.must_be("seed", "an integer", seed))
    if bits == 0 and seed != 0:
        raise InputError(f"{algorithm} takes no seed (got {seed}): pass 0, or use xxh64 or murmur3")
    if bits and not 0 <= seed < 2**bits:
        raise InputError(f"the seed of {algorithm} must be from 0 to 2**{bits} - 1 (got {seed})")
    return (np.uint64(seed),) if bits else ()


def _integers_or_bytes(keys: Keys) -> Integers | KeyBytes:
    """Convert keys of any type to one of the two forms that all kernels take."""
    return _without_separators(_converted(keys))


def _without_separators[Other](converted_keys: Other | Texts) -> Other | KeyBytes:
    if isinstance(converted_keys, Texts):
        return _read_only_bytes(*without(converted_keys.separator, converted_keys.data, converted_keys.offsets))
    return converted_keys


def _converted(keys: Keys) -> Integers | KeyBytes | Texts:
    """Convert keys, but leave the separators between Python's texts."""
    converted_keys = _with_signs(keys)
    return converted_keys.view(np.uint64) if isinstance(converted_keys, np.ndarray) else converted_keys


def _with_signs(keys: Keys, *, long_integers_as_text: bool = False) -> Integers | Ints | KeyBytes | Texts:
    """Convert keys, but keep signed integers signed. Integers are long if no 64-bit type holds them all."""
    if isinstance(keys, Prepared):
        return keys.found
    if isinstance(keys, (bytearray, memoryview)):  # a single key, although it is a sequence of integers
        raise InputTypeError(f"{KEY_TYPES_MESSAGE} (got {type(keys).__name__})")
    column = key_column(keys)
    if isinstance(column, Texts):
        return column
    if isinstance(column, np.ndarray):
        words = column.astype(np.int64 if column.dtype.kind == "i" else np.uint64, order="C", copy=False)
        return _read_only_view(words)
    if not isinstance(column, Sequence):
        return _arrow_bytes(column)
    if isinstance(column[0], int):
        if long_integers_as_text:
            return _with_signs([str(key) for key in column])
        if min(column) < -(2**63) or max(column) >= 2**64:
            raise InputError(f"keys must be integers from -2**63 to 2**64 - 1 (got {min(column)} to {max(column)})")
        return _read_only_view(np.array([key % 2**64 for key in column], np.uint64))
    invalid_key = next(key for key in column if _SURROGATE.search(key))
    raise InputError(f"the key {invalid_key!r} cannot be encoded as UTF-8: replace its lone surrogates, or pass bytes")


def _arrow_bytes(column: Any) -> KeyBytes:
    flat_keys = column.cast(pa.large_binary())
    _, offsets, data = flat_keys.buffers()
    starts = np.frombuffer(offsets, np.int64, len(flat_keys) + 1, 8 * flat_keys.offset)
    return _read_only_bytes(data or b"", starts)


def _as_bytes(converted_keys: Integers | KeyBytes) -> KeyBytes:
    if isinstance(converted_keys, tuple):
        return converted_keys
    return converted_keys.view(np.uint8), _read_only_view(np.arange(0, 8 * len(converted_keys) + 1, 8, dtype=np.int64))


def _read_only_bytes(data: Any, offsets: Ints) -> KeyBytes:
    buffer = data if type(data) is bytes else memoryview(data).toreadonly()
    return np.frombuffer(buffer, np.uint8), _read_only_view(offsets)


def _read_only_view(array: NDArray[Any]) -> NDArray[Any]:
    """Return a read-only view like Arrow's, so that numba does not compile a second version for writable arrays."""
    view = array.view()
    view.setflags(write=False)
    return view
