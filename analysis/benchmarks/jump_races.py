"""Jump hashes and Ketama against the usual Python libraries."""

import jump
import numpy as np
import uhashring
from race import Race

from scalemodel.placement import JumpBackHash, JumpHash, Ketama
from scalemodel.streams import random_keys

KEYS = random_keys(10**6)
USERS = [f"user:{key % 10**9}" for key in KEYS.tolist()]


def races() -> list[Race]:
    return [*jumps(), jump_back(), ketama()]


def jumps() -> list[Race]:
    few = [int(key) for key in KEYS[:100_000]]

    def against_c(n: int) -> Race:
        placement = JumpHash(n)
        return Race(
            f"jump hash, {n:,} nodes, hashed keys",
            "jump-consistent-hash (C) in a loop",
            lambda: placement.lookup(KEYS, hashed=True),
            lambda: [jump.hash(key, n) for key in few],
            lambda ours, its: ours[: len(few)].tolist() == its,
            len(KEYS),
            len(few),
        )

    return [against_c(n) for n in (100, 10_000)]


def jump_back() -> Race:
    back, forth = JumpBackHash(1000), JumpHash(1000)

    def as_even(ours: np.ndarray, its: np.ndarray) -> bool:
        """The schemes give different nodes, so check that both spread the keys uniformly."""
        deviations = [np.bincount(found, minlength=1000).std() for found in (ours, its)]
        return all(0.8 < deviation / np.sqrt(len(KEYS) / 1000) < 1.2 for deviation in deviations)

    return Race(
        "JumpBackHash, 1,000 nodes, hashed keys",
        "our jump hash",
        lambda: back.lookup(KEYS, hashed=True),
        lambda: forth.lookup(KEYS, hashed=True),
        as_even,
        len(KEYS),
        len(KEYS),
    )


def ketama() -> Race:
    ring = Ketama(96)  # with 100 nodes, we follow libmemcached and have four points fewer per node than uhashring
    peer = uhashring.HashRing(list(ring.nodes), hash_fn="ketama")
    few = USERS[:20_000]
    return Race(
        "Ketama look-up, 96 nodes, text keys",
        "uhashring",
        lambda: ring.lookup(USERS),
        lambda: [peer.get_node(key) for key in few],
        lambda ours, its: [ring.nodes[i] for i in ours[: len(few)]] == its,
        len(USERS),
        len(few),
    )
