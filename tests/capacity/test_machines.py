"""Few large machines or many small ones."""

import math

import numpy as np
import pytest
from inline_snapshot import snapshot
from wording import ends_with

from scalemodel.capacity.machines import cheapest_machines
from scalemodel.capacity.scalability import USL, fit_usl

KINDS = {"small": (1000, 100.0), "medium": (4000, 390.0), "large": (16_000, 1700.0)}


@pytest.mark.parametrize("lose", [0, 1, 3])
@pytest.mark.parametrize("load", [500, 5000, 10_900, 20_000, 90_000])
def test_it_is_the_cheapest_of_all_numbers_of_machines(load, lose):
    law = USL(0.02, 0.0005, 7.0)
    choice = cheapest_machines(load, KINDS, law, 0.7, lose=lose)
    nodes = np.arange(1, 200)
    for offer in choice.offers:
        capacity, price = KINDS[offer.machine]
        takes = 0.7 * capacity * law.throughput(nodes) / law.gamma
        enough = (takes[lose:] >= load) & (takes[: len(nodes) - lose] >= load)
        fewest = nodes[lose:][enough].min() if enough.any() else math.inf
        assert offer.nodes == fewest
        assert offer.cost == pytest.approx(fewest * price)
    assert choice.best.cost == min(offer.cost for offer in choice.offers)


def test_reasons_name_what_costs_more():
    law = USL(0.02, 0.0005)
    assert cheapest_machines(20_000, KINDS, law, lose=0).best.machine == "large"
    choice = cheapest_machines(20_000, KINDS, law)
    assert choice.best.machine == "medium"  # one large machine in three is too much to keep for a loss
    assert choice.to_frame()["reason"].tolist() == [
        "the cheapest",
        "1,310.00 more for spare",
        "infeasible: at most 11k/s",
    ]


def test_no_machine_is_enough():
    choice = cheapest_machines(1e6, KINDS, USL(0.02, 0.0005))
    assert choice.title.startswith("No machine type serves 1M requests/s at any node count: large reaches 176k")


def test_extrapolated_offers_are_marked():
    fit = fit_usl([1, 2, 4, 8], [100, 195, 370, 660])
    choice = cheapest_machines(5000, {"small": (1000, 1.0)}, fit)
    assert choice.best.extrapolated
    assert ends_with(choice.title, snapshot("extrapolated beyond the measured sizes"))


def test_bad_input_is_rejected():
    with pytest.raises(TypeError, match=r"law must be the result of fit_usl, or USL\(alpha, beta\) \(got 0\.03\)"):
        cheapest_machines(100, KINDS, 0.03)
    with pytest.raises(ValueError, match="no machines to choose from"):
        cheapest_machines(100, {}, USL(0.03))
    with pytest.raises(ValueError, match="the capacity of small"):
        cheapest_machines(100, {"small": (0, 1)}, USL(0.03))
