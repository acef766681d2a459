"""An answer on quorums names only the guesses that change it."""

import pytest
from paths import ROOT

from scalemodel import read_plan


@pytest.mark.slow
@pytest.mark.weekly(unless=["quorum-systems"])
@pytest.mark.parametrize("question", ["consistency", "quorum-systems"])
def test_the_downtime_is_named_only_if_it_decides_that_no_quorum_is_enough(question):
    """The plan has 99.992% by default. It misses 99.99% with more downtime, and meets 99.995% with less."""
    plan = read_plan(ROOT / "notebooks" / "baskets.toml").replace(**{"risks.down": None})
    assert plan.evaluate().to_dict()["estimates"]
    assert not plan.ask(question).to_dict()["estimates"]
    assert plan.replace(availability="99.995%").ask(question).to_dict()["estimates"]
