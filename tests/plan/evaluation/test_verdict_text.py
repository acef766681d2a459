"""How a verdict is laid out: options, rounding, the parts of a cost, and the width of a terminal."""

import pytest

from scalemodel._base.terminal import WIDTH, wrap
from scalemodel.plan import Plan
from scalemodel.plan.evaluation.display.table import TableEntry, text_of


def cluster(rate, **more):
    tables = {"workload": {"rate": rate}, "cluster": {"nodes": 3, "capacity": 1000}, "targets": {"utilisation": 0.7}}
    return Plan.of(**tables | more)


@pytest.mark.parametrize("excess", [0.04, 4e-3, 4e-4, 4e-7])
def test_a_missed_value_is_printed_above_its_limit(excess):
    at_limit = 100 * cluster(100).evaluate()._decision.limit.factor
    answer = cluster(at_limit * (1 + excess)).evaluate()
    assert float(answer._decision.words.value(answer._decision.failure).removesuffix("%")) > 70


def test_each_option_of_a_fix_starts_a_line():
    workload = {"rate": 88_000, "read_fraction": 0.7, "objects": 4e8, "alpha": 0.99}
    answer = cluster(0, workload=workload, cluster={"nodes": 24, "zones": 3, "capacity": 15_000}).evaluate()
    for option in answer.options:
        assert f"\n{'>' if option.recommended else ' '} {option.label}" in str(answer)
    assert len(answer.options) > 1
    assert all(len(line) <= WIDTH or "://" in line for line in f"{answer}\n{answer._details()}".splitlines())


def test_a_cost_that_is_mostly_not_for_nodes_is_itemised():
    workload, nodes = {"rate": 3000, "object_bytes": "100 kB"}, {"nodes": 3, "zones": 3, "capacity": 1000, "price": 100}
    answer = cluster(0, workload=workload, cluster=nodes).evaluate()
    assert f"Of this, {100 * answer._decision.advised_design.nodes:,} is for nodes and " in answer._advice_sentences
    assert "for network traffic" in answer._advice_sentences


def test_a_managed_table_has_partitions_and_replicas_instead_of_nodes():
    workload = {"rate": 500, "objects": 1e6, "object_bytes": "1 kB"}
    rows = Plan.of(system="dynamodb", workload=workload, targets={"utilisation": 0.7}).evaluate()._table_rows
    assert "busiest partition" in text_of(rows)
    assert "1 replica down" in text_of(rows)
    assert "node" not in text_of(rows)


def test_a_table_with_long_labels_fits_a_terminal_and_loses_nothing():
    label = "p99 of GET /" + "x" * 100
    rows = [[TableEntry(text) for text in row] for row in (["", *"abcdefgh"], [label, *["overloaded"] * 8])]
    text = text_of(rows)
    assert max(map(len, text.splitlines())) <= WIDTH
    assert text.count("overloaded") == 8
    assert text.count("x") == 100 * len(text.split("\n\n"))


def test_a_line_does_not_break_before_a_unit():
    assert wrap("x" * 76 + " 20 ms").splitlines()[1] == "20 ms"
