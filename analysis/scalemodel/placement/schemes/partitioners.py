"""How Kafka's clients, Elasticsearch, Spark and PostgreSQL choose the partition of a key."""

from abc import abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Self, override

import numpy as np

from ..._base.arrays import ArrayData, Words
from ..._base.check import whole
from ...errors import InputError
from ...hashing import hash_keys, integers_as_text
from ...topology import Nodes
from ..placement import Placement, Positions, checked_hashes
from .remainder import Remainder

KAFKA_SEED = 0x9747B28C
SPARK_SEED = 42
POSTGRESQL_SEED = 0x7A5B22367996DCFD
POSTGRESQL_OFFSET = np.uint64(0x49A0F4DD15E5A8E3)
"""What ``hash_combine64`` adds to the hash of the first column."""

SIGN_BIT = np.uint64(2**31)

DEFAULT_ROUTING_BITS = 10
"""By default, an index of Elasticsearch can be split into up to 2^10 shards."""

MAX_ROUTING_SHARDS = 2**24


@dataclass(frozen=True, init=False)
class Partitioner(Remainder):
    """The numbered partitions of a real program. They have no weights and no seed, and only the last can be removed."""

    seed: int = field(repr=False)

    def __init__(self, nodes: Nodes) -> None:
        super().__init__(nodes)
        self._refuse_weights()

    @abstractmethod
    def _dividends(self, keys: Any) -> Words:
        """Return for each key a number whose remainder is that of the program."""

    @property
    def _is_determined(self) -> bool:
        return True

    def _hashes(self, keys: Any, hashed: bool) -> Words:
        return checked_hashes(keys) if hashed else self._dividends(keys)

    def _hashes_like(self, other: Placement) -> bool:
        return type(other) is type(self)

    def _options(self) -> dict[str, Any]:
        return {name: value for name, value in super()._options().items() if name != "seed"}

    def _without_node(self, node: str) -> Self:
        self._refuse_inner_node(node)
        return super()._without_node(node)

    def _as_signed(self, hashes: Words) -> Words:
        """Return numbers with the remainders that Java's ``floorMod`` gives signed hashes of 32 bits.

        Flipping the sign bit adds 2^31 to a signed hash. The second term completes that to a multiple of the modulus.
        """
        hashes ^= SIGN_BIT
        hashes += (self._modulus - 1) * SIGN_BIT
        return hashes


@dataclass(frozen=True, init=False)
class KafkaPartitioner(Partitioner):
    """The partitions of a Kafka topic, as the Java client chooses them: murmur2 without its sign bit, modulo n.

    kafka-python, KafkaJS 2 and librdkafka's ``murmur2_random`` do the same. Text and integers are hashed as
    ``StringSerializer`` writes them. For another serialiser, pass its bytes, such as ``key.to_bytes(8, signed=True)``
    for ``LongSerializer``. Records without a key are not hashed, so leave them out.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of partitions, or their names in order. Different weights are not supported.

    Examples
    --------
    >>> KafkaPartitioner(12).lookup(["user:1", "user:2", "café"])
    array([2, 5, 6], dtype=int32)
    """

    def _dividends(self, keys: Any) -> Words:
        return hash_keys(integers_as_text(keys), "murmur2_32", KAFKA_SEED) & (SIGN_BIT - 1)


@dataclass(frozen=True, init=False)
class LibrdkafkaPartitioner(Partitioner):
    """The partitions of a Kafka topic, as librdkafka chooses them by default: CRC32, modulo n.

    Confluent's clients for Python, Go and .NET are built on it. Integers are hashed as decimal text, and bytes as they
    are. An empty key goes to partition 0, as with ``partitioner=consistent``, whereas the default scatters such keys.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of partitions, or their names in order. Different weights are not supported.

    Examples
    --------
    >>> LibrdkafkaPartitioner(12).lookup(["user:1", "user:2", "café"])
    array([6, 4, 5], dtype=int32)
    """

    def _dividends(self, keys: Any) -> Words:
        return hash_keys(integers_as_text(keys), "crc32")


@dataclass(frozen=True, init=False)
class SaramaPartitioner(Partitioner):
    """The partitions of a Kafka topic, as Go's Sarama chooses them: the magnitude of the signed FNV-1a, modulo n.

    kafka-go's ``Hash`` and librdkafka's ``fnv1a`` do the same. Integers are hashed as decimal text, and bytes as they
    are.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of partitions, or their names in order. Different weights are not supported.

    Examples
    --------
    >>> SaramaPartitioner(12).lookup(["user:1", "user:2", "café"])
    array([7, 6, 3], dtype=int32)
    """

    def _dividends(self, keys: Any) -> Words:
        signed_hashes = hash_keys(integers_as_text(keys), "fnv1a_32").astype(np.int32)
        return np.abs(signed_hashes, dtype=np.int64).view(np.uint64)


@dataclass(frozen=True, init=False)
class SparkPartitioner(Partitioner):
    """The partitions of Spark SQL's ``repartition(n, column)`` and its shuffles: the signed murmur3, modulo n.

    Integers are hashed as a ``bigint``. For a column of type ``int``, pass ``key.to_bytes(4, "little", signed=True)``.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of partitions, or their names in order. Different weights are not supported.

    Examples
    --------
    >>> SparkPartitioner(12).lookup(["user:1", "order-1001", "café"])
    array([6, 0, 8], dtype=int32)
    """

    def _dividends(self, keys: Any) -> Words:
        return self._as_signed(hash_keys(keys, "murmur3_spark", SPARK_SEED))


@dataclass(frozen=True, init=False)
class PostgreSQLPartitioner(Partitioner):
    """The partitions of PostgreSQL's ``PARTITION BY HASH`` on one column, all with the modulus n.

    A lookup returns the ``REMAINDER`` of the key's partition. Integers are hashed as a ``bigint``, which gives the same
    partitions as ``integer``. Text is hashed as ``text`` in UTF-8. For a ``uuid``, pass ``key.bytes``.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of partitions, or their names in order. Different weights are not supported.

    Examples
    --------
    >>> PostgreSQLPartitioner(12).lookup(["user:1", "user:2", "café"])
    array([8, 5, 5], dtype=int32)
    """

    def _dividends(self, keys: Any) -> Words:
        return hash_keys(keys, "lookup3_postgresql", POSTGRESQL_SEED) + POSTGRESQL_OFFSET


@dataclass(frozen=True, init=False)
class ElasticsearchRouting(Partitioner):
    """The primary shards of an index of Elasticsearch or OpenSearch, chosen by a document's id or routing value.

    The signed murmur3 of the text, as UTF-16, selects one of the routing shards by its remainder. Each shard has a run
    of consecutive routing shards. A routing value is always text, so integers are hashed as decimal text, and bytes
    are read as UTF-8.

    `add` and `remove` apply a list of shards in one step. They keep stated `routing_shards` if the new number of shards
    divides them, as a split or a shrink does, and otherwise return a new index with the default. If `routing_shards`
    is the number of shards, it follows that number.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of primary shards, or their names in order. Different weights are not supported.
    routing_shards : int, optional
        ``index.number_of_routing_shards``, a multiple of the shards. The default is that of Elasticsearch 7 and 8 and
        of OpenSearch: the shards, doubled as often as fits into 1,024, and at least once. The newest indices of
        Elasticsearch 9 take the remainder by the shards themselves, so pass the number of shards for them.

    Examples
    --------
    >>> ElasticsearchRouting(12).lookup(["user:1", "user:2", "café"])
    array([9, 7, 9], dtype=int32)
    >>> ElasticsearchRouting(12, routing_shards=12).lookup(["user:1", "user:2", "café"])
    array([1, 6, 1], dtype=int32)

    References
    ----------
    Elasticsearch, ``IndexRouting`` and ``MetadataCreateIndexService.calculateNumRoutingShards``.
    """

    routing_shards: int | None

    def __init__(self, nodes: Nodes, routing_shards: int | None = None) -> None:
        super().__init__(nodes)
        if routing_shards is not None:
            routing_shards = whole(routing_shards, "routing_shards", 1, MAX_ROUTING_SHARDS)
            if routing_shards % len(self.nodes):
                raise InputError(
                    f"routing_shards must be a multiple of the {len(self.nodes)} shards (got {routing_shards})"
                )
        object.__setattr__(self, "routing_shards", routing_shards)

    @override
    def add(self, node: str | Sequence[str] | ArrayData, weight: float = 1.0, **places: str) -> Self:
        return self._resized(Placement.add(self._with(routing_shards=None), node, weight, **places))

    @override
    def remove(self, node: str | Sequence[str] | ArrayData) -> Self:
        return self._resized(Placement.remove(self._with(routing_shards=None), node))

    def _resized(self, new_index: Self) -> Self:
        shards = len(new_index.nodes)
        if self.routing_shards == len(self.nodes):
            return new_index._with(routing_shards=shards)
        if self.routing_shards is None or self.routing_shards % shards:
            return new_index
        return new_index._with(routing_shards=self.routing_shards)

    def _fill(self) -> Positions:
        shards = len(self.nodes)
        splits = max(DEFAULT_ROUTING_BITS - (shards - 1).bit_length(), 1)
        return np.repeat(super()._fill(), (self.routing_shards or shards << splits) // shards)

    def _dividends(self, keys: Any) -> Words:
        return self._as_signed(hash_keys(integers_as_text(keys), "murmur3_utf16"))
