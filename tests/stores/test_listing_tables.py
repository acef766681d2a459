"""A listing builds its table of shards once, and keeps each node's tokens when it is sorted or split."""

from dataclasses import replace

import numpy as np

from scalemodel.stores.listings import Listing, Member, TokenRange, sorted_by_place

MEMBERS = tuple(Member(f"{region}{i}", f"rack{i % 2}", region) for region in "ab" for i in range(6))
RING = Listing(MEMBERS, tuple(TokenRange(1000 * token, (7 * token % 12,)) for token in range(36)), ring=True)


def test_equal_listings_share_a_table_only_with_the_same_tokens_replicas_and_racks():
    listing = sorted_by_place(Listing(MEMBERS, ownership=(0.45, 0.55, 0.5) * 4, _num_tokens=256))
    table = listing.shards([3, 3])
    assert replace(listing).shards((3, 3)) is table
    for other in (
        replace(listing, _num_tokens=1).shards([3, 3]),
        listing.shards([3, 2]),
        listing.shards([3, 3], apart=False),
    ):
        assert not (np.array_equal(other.members, table.members) and np.array_equal(other.share, table.share))


def test_alternating_racks_are_sorted_and_each_node_keeps_its_tokens():
    by_place = sorted_by_place(RING)
    assert [member.name for member in by_place.members[:6]] == ["a0", "a2", "a4", "a1", "a3", "a5"]
    assert by_place.tokens == RING.tokens
    assert sorted_by_place(by_place) is by_place


def test_a_region_has_only_its_own_tokens():
    assert RING.within("a").tokens == {name: tokens for name, tokens in RING.tokens.items() if name[0] == "a"}
