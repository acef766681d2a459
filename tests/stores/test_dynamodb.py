"""Worked examples of Amazon DynamoDB."""

import pytest
from asked import ask, busiest, plan
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan


def test_units_and_partitions():
    """Items of 2.5 KiB: 500 writes x 3 units = 1,500 of 1,000, so that 2 partitions are needed.

    4,000 reads x 1 unit, halved as they may be stale, are 2,000 of 3,000.
    """
    tables = {"cluster": {"capacity": None}, "workload": {"object_bytes": 2560}}
    one = ask("dynamodb", 4500, 4000 / 4500, 3, 3, **tables)
    assert busiest(one) == pytest.approx(1.5)
    assert "Fix: 2 partitions (now 1)" in one.verdict
    assert busiest(ask("dynamodb", 4000, 1.0, 3, 3, **tables)) == pytest.approx(2000 / 3000)


def test_strong_reads_cost_a_whole_unit():
    """4,000 reads x 1 unit, of 3,000."""
    tables = {"cluster": {"capacity": None}, "workload": {"object_bytes": 2560}}
    levels = {"reads": "LOCAL_QUORUM", "writes": "LOCAL_QUORUM"}
    assert busiest(ask("dynamodb", 4000, 1.0, 3, 3, consistency=levels, **tables)) == pytest.approx(4000 / 3000)


def test_a_hot_item_has_one_partition():
    """1,500 writes per second of a single item: more partitions do not help."""
    tables = {"cluster": {"capacity": None}, "workload": {"object_bytes": 1000, "objects": 1}}
    assert busiest(ask("dynamodb", 1500, 0.0, 12, 3, **tables)) == pytest.approx(1.5)


def votes(rate, hottest):
    """Votes of 700 bytes, 40% of the requests, which peak at twice the mean."""
    shape = {"peak": 2, "objects": 5_000_000, "object_bytes": 700, "hottest": hottest}
    return plan("dynamodb", rate, 0.6, None, cluster={"capacity": None}, workload=shape)


def test_a_hot_item_gets_a_partition_of_its_own():
    """26,000 x 9% x 40% = 936 of 1,000 writes per second fit; all others are spread over other partitions."""
    found = votes(13_000, 0.09).evaluate()
    assert found.holds
    assert 0.936 < busiest(found, "the peak") < 0.936 + 0.02
    assert "Headroom: 6%" in found._finding  # 1,000 / 936 is 6.8% more


def test_a_hot_item_that_needs_more_than_a_partition_is_split():
    """24,000 x 12% x 40% = 1,152 of 1,000 writes per second at the peak, and half of that at the mean."""
    found = votes(12_000, 0.12).evaluate()
    assert found._finding.startswith("Fails at peak: ")
    assert says(found._finding, snapshot("the hottest key needs {} of a partition's limit"), "115%")
    assert found._advice_sentences == "Split the hottest key into 2 parts, or relax the targets."


def test_all_items_that_need_more_than_a_partition_are_split():
    """The hottest of 10⁷ items gets 1 / 16.7 of 60,000 writes, 3.59 partitions; the third 1.2, and the fourth 0.9."""
    shape = {"objects": 10_000_000, "alpha": 1.0}
    found = plan("dynamodb", 60_000, 0.0, None, cluster={"capacity": None}, workload=shape).evaluate()
    assert found._advice_sentences == "Split the 3 hottest keys (the hottest into 4 parts), or relax the targets."


def test_more_load_without_a_hot_item_only_means_more_partitions():
    table = plan("dynamodb", 20_000, 0.5, None, cluster={"capacity": None})
    assert table.evaluate()._decision.limit.target.metric.name == "quota"
    found = table.replace(max_read_units=1e12, max_write_units=1e12).evaluate()
    assert says(found._finding, snapshot("The provider splits partitions as the load grows, and no key is hot."))


def test_a_partition_has_its_replicas_in_three_zones():
    """A plan need not say so, as the service places them."""
    found = plan("dynamodb", 5_000, 0.8, None, targets={"tolerate": "zone"}).evaluate()
    assert found.holds
    assert "a zone lost" in [each.name for each in found._decision.states]


def test_a_table_has_partitions_and_no_nodes():
    found = plan("dynamodb", 5_000, 0.8, None, targets={"tolerate": "zone", "utilisation": "70 %"})
    for said in (found.evaluate(), found.evaluate()._details(), found.explore()):
        assert "busiest partition" in " ".join(str(said).split())
        assert "busiest node" not in str(said)
    assert "1 replica down" in str(found.evaluate())


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("system", ["dynamodb", "keyspaces"])
def test_a_growing_table_does_not_run_out_of_partitions(system):
    """After 10 years the peak is 6.2 times as high, 37,000 reads per second, which is within the quota."""
    table = plan(system, 6_000, 1.0, None, cluster={"capacity": None}, workload={"growth": "20%"})
    evaluation = table.evaluate()
    assert evaluation._decision.outlook.runs_out() is None
    assert [(option.change, option.nodes, option.months) for option in evaluation.options] == [
        ({}, table.design.nodes, None)
    ]


@pytest.mark.slow
def test_a_growing_table_runs_out_when_its_hottest_item_fills_a_partition():
    """10,000 x 5% = 500 of 1,000 writes per second, which double in 1.7 years at a growth of 50%."""
    shape = {"objects": 5_000_000, "object_bytes": 700, "hottest": 0.05, "growth": "50%"}
    table = plan("dynamodb", 10_000, 0.0, None, cluster={"capacity": None}, workload=shape)
    assert 18 <= table.evaluate()._decision.outlook.runs_out() <= 24


@pytest.mark.parametrize("system", ["dynamodb", "keyspaces"])
def test_a_table_in_a_system_survives_the_loss_of_a_zone(system):
    shop = Plan.of(
        requests={"read": {"rate": 1000, "service": "app", "calls": ["db"]}},
        services={"app": {"nodes": 3, "capacity": 5000, "latency": "1 ms"}},
        stores={"db": {"system": system, "objects": 1_000_000, "object_bytes": 1000}},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    assert shop.system.parts["db"].zones == 3
    assert shop.evaluate().holds
