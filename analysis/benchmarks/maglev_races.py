"""Maglev against our own ring, and rendezvous hashing against clandestined."""

import numpy as np
from clandestined import RendezvousHash
from race import Race

from scalemodel.placement import HashRing, Maglev, Rendezvous
from scalemodel.streams import random_keys

KEYS = random_keys(10**6)
NAMES = [f"n{i}" for i in range(100)]
TEXTS = [f"user:{i}" for i in range(100_000)]
FEW = 1000


def races() -> list[Race]:
    return [maglev(), *rendezvous()]


def maglev() -> Race:
    table, ring = Maglev(NAMES), HashRing(NAMES, vnodes=160)
    slots = table.table
    points, owners = ring.points, ring.owners

    def agree(ours: np.ndarray, its: np.ndarray) -> bool:
        """The schemes give different nodes, so check each against numpy on its own table."""
        found = owners[np.searchsorted(points, KEYS) % len(points)]
        return bool((ours == slots[KEYS % np.uint64(len(slots))]).all() and (its == found).all())

    return Race(
        "Maglev look-up, 100 nodes, 65,537 slots, hashed keys",
        "our ring with 160 vnodes",
        lambda: table.lookup(KEYS, hashed=True),
        lambda: ring.lookup(KEYS, hashed=True),
        agree,
        len(KEYS),
        len(KEYS),
    )


def rendezvous() -> list[Race]:
    peer = RendezvousHash(nodes=list(NAMES))
    same, default = Rendezvous(NAMES, variant="murmur3"), Rendezvous(NAMES)
    expected = [peer.find_node(key) for key in TEXTS[:FEW]]
    default_expected = default.lookup(TEXTS[:FEW])
    hashes = default._hashes(TEXTS, hashed=False)

    def named(nodes: np.ndarray) -> list[str]:
        return [NAMES[at] for at in nodes[:FEW]]

    def peer_own(ours: np.ndarray, its: list[str]) -> bool:
        """The schemes give different nodes, so check that each is consistent with an earlier look-up."""
        alone = np.concatenate([default.lookup([key]) for key in TEXTS[:50]])
        return (
            bool((ours[:FEW] == default_expected).all() and (alone == default_expected[:50]).all()) and its == expected
        )

    def theirs() -> list[str]:
        return [peer.find_node(key) for key in TEXTS[:FEW]]

    name, items = "rendezvous hashing, 100 nodes", (len(TEXTS), FEW)
    return [
        Race(
            name + ", text keys, murmur3",
            "clandestined (C murmur3)",
            lambda: same.lookup(TEXTS),
            theirs,
            lambda ours, its: named(ours) == its,
            *items,
        ),
        Race(
            name + ", text keys, default hash",
            "clandestined (C murmur3)",
            lambda: default.lookup(TEXTS),
            theirs,
            peer_own,
            *items,
        ),
        Race(
            name + ", hashed keys, default hash",
            "clandestined (C murmur3)",
            lambda: default.lookup(hashes, hashed=True),
            theirs,
            peer_own,
            *items,
        ),
    ]
