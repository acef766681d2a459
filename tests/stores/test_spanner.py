"""A worked example of Google Spanner."""

import pytest
from asked import ask
from verdicts import advised_change


def test_nodes_for_reads_and_writes():
    """100,000 / 22,500 + 10,000 / 3,500 = 7.3 busy nodes; at 65% utilisation 11.2, so 12."""
    published = {"capacity": None}
    answer = ask("spanner", 110_000, 100 / 110, 3, cluster=published, targets={"utilisation": "65 %"})
    assert advised_change(answer) == {"cluster.nodes": 12}


def test_a_node_stores_the_data_once():
    """20 TB on nodes of 2 TB that may be 80% full: 12.5, so 13."""
    size = {"objects": 2_000_000_000, "object_bytes": 10_000}
    answer = ask("spanner", 100, 0.9, 3, cluster={"disk": "2 TB"}, workload=size, targets={"disk": "80 %"})
    assert advised_change(answer) == {"cluster.nodes": 13}


def test_nodes_and_storage_are_paid_for():
    """5 nodes at 0.90 USD an hour are 39,447 a year; 1 TB at 0.30 USD a month for each GB is 3,600."""
    data = {"objects": 1_000_000_000, "object_bytes": 1000}
    costs = ask("spanner", 20_000, 0.9, 5, cluster={"capacity": None}, workload=data).model.costs
    assert costs == pytest.approx({"nodes": 5 * 0.9 * 8766, "storage": 3600})


def test_a_customer_cannot_add_replicas():
    """Most of 3 are up for 99.992% of the time, and Google chooses how many there are in a region."""
    targets = {"availability": "99.999 %", "utilisation": "50 %"}
    answer = ask("spanner", 9_500, 1.0, 1, targets=targets)  # a node does 10,000 reads a second
    assert answer._advice_sentences == "Relax the target for availability. The other targets need 2 nodes."
