"""The queue of a node behind a least-connections load balancer."""

import pytest

from scalemodel.services.queueing import balanced_queue


def test_the_probabilities_of_a_node_with_a_thousand_busy_workers_add_up_to_one():
    queue = balanced_queue(nodes=3, workers=1_000, load=990.0, downstream=0.0)
    assert queue.occupancy.sum() + queue.wait_probability == pytest.approx(1.0)
