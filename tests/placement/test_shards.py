"""The load of shards that are placed as a whole."""

import numpy as np
import pytest
from inline_snapshot import snapshot

from scalemodel.placement import JumpHash, balance, build, shard_loads
from scalemodel.topology import Topology
from scalemodel.workload import Zipf


@pytest.mark.parametrize("scheme", ["ring", "table", "redis", "maglev"])
def test_the_hottest_shard_is_counted_key_by_key(scheme):
    law = Zipf(2000, 1.0)
    placement = build(scheme, Topology.grid(5))
    shards = shard_loads(placement, law)
    assert shards.share.sum() == pytest.approx(1)
    by_node = np.bincount(shards.primary, shards.share, len(placement.nodes))
    np.testing.assert_allclose(by_node, balance(placement, law).share, rtol=1e-9)
    assert shards.share[shards.hottest] >= law.pmf(0) == shards.hottest_key.max()
    frame = shards.to_frame()
    assert frame["requests_share"].is_monotonic_decreasing
    assert "hottest" in shards.title
    assert shards.plot().get_ylabel() == snapshot("share of all requests (%)")


def test_schemes_without_shards_have_none():
    assert shard_loads(JumpHash(4), Zipf(100, 1.0)) is None
