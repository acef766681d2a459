"""The partitioners of real programs against the fastest code that Python can call for each.

A peer hashes each key with a compiled library, leaves the rest to numpy, and must find the same nodes. No such library
has the hashes of Spark, PostgreSQL, HAProxy or twemproxy. These schemes race against xxhash instead, which takes as
long as any call of a hash with bytes. So do those of Kafka and Sarama, because ctypes slows librdkafka down.
"""

import codecs
import ctypes
import zlib
from collections.abc import Callable

import confluent_kafka
import mmh3
import numpy as np
from harness.race import Race

from races.placement.hashing_peers import Array, ring_search, xxh64_of_bytes
from scalemodel.placement import NginxHash, Placement, build
from scalemodel.streams import random_keys

TEXTS = [f"user:{key}" for key in (random_keys(10**6) % 10**10).tolist()]
COUNTS = (1_000, 30_000, 10**6)
MIN_KEYS_PER_ROUND = 180_000
NODES = 12
ROUTING_SHARDS = 768
STAND_IN = "xxhash and numpy, with another hash"

type Lookup = Callable[[list[str]], Array]


def races() -> list[Race]:
    nginx_ring = NginxHash(NODES, consistent=True)
    search = ring_search(nginx_ring.points.astype(np.uint32), nginx_ring.owners)
    rings = {"nginx's ring": nginx_ring, "haproxy's ring": build("haproxy", NODES, consistent=True)}
    without_library = ("kafka", "sarama", "spark", "postgresql", "haproxy", "haproxy's ring", "twemproxy")
    peers: list[tuple[str, str, Lookup]] = [
        ("modulo", "xxhash and numpy", modulo),
        ("kafka", "librdkafka", librdkafka("murmur2")),
        ("sarama", "librdkafka", librdkafka("fnv1a")),
        ("librdkafka", "zlib and numpy", lambda keys: crc32(keys) % NODES),
        ("elasticsearch", "mmh3 and numpy", elasticsearch),
        ("nginx", "zlib and numpy", lambda keys: (crc32(keys) >> 16 & 0x7FFF) % NODES),
        ("nginx's ring", "zlib and numpy", lambda keys: search(crc32(keys))),
        *((scheme, STAND_IN, modulo) for scheme in without_library),
    ]
    return [
        lookups(scheme, rings.get(scheme) or build(scheme, NODES), peer_name, peer, count)
        for scheme, peer_name, peer in sorted(peers, key=lambda row: row[0])
        for count in COUNTS
    ]


def lookups(scheme: str, placement: Placement, peer_name: str, peer: Lookup, count: int) -> Race:
    """Look up several short lists in each round, with different keys."""
    batches = [TEXTS[start : start + count] for start in range(0, MIN_KEYS_PER_ROUND, count)]
    return Race(
        name=f"{scheme} look-up, {count:,} text keys",
        peer_name=peer_name,
        ours=lambda: [placement.lookup(keys) for keys in batches],
        peer=lambda: [peer(keys) for keys in batches],
        agree=lambda ours, peers: peer_name == STAND_IN or np.array_equal(ours, peers),
        our_items=count * len(batches),
        peer_items=count * len(batches),
    )


def modulo(keys: list[str]) -> Array:
    return xxh64_of_bytes(map(str.encode, keys)) % NODES


def crc32(keys: list[str]) -> Array:
    return np.fromiter(map(zlib.crc32, map(str.encode, keys)), np.uint32, len(keys))


def elasticsearch(keys: list[str]) -> Array:
    encoded_keys = (encoded for encoded, _ in map(codecs.utf_16_le_encode, keys))
    hashes = np.fromiter(map(mmh3.hash, encoded_keys), np.int32, len(keys))
    return hashes % ROUTING_SHARDS // (ROUTING_SHARDS // NODES)


def librdkafka(partitioner: str) -> Lookup:
    """Return one of the partitioners of the library that confluent-kafka has loaded."""
    partition = getattr(ctypes.CDLL(confluent_kafka.cimpl.__file__), f"rd_kafka_msg_partitioner_{partitioner}")

    def lookup(keys: list[str]) -> Array:
        encoded_keys = map(str.encode, keys)
        return np.fromiter((partition(None, key, len(key), NODES, None, None) for key in encoded_keys), np.int32)

    return lookup
