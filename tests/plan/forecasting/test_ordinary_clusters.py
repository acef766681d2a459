"""Plans of ordinary clusters order neither too little nor too much."""

import pytest
from ordinary_clusters import CHANGING_SHAPES, SHAPES, score, scores, summary


@pytest.mark.slow
@pytest.mark.weekly(unless=["monthly run"])
@pytest.mark.parametrize("seed", range(len(SHAPES)), ids=SHAPES)
def test_a_cluster_of_each_shape_gets_the_right_answers(seed):
    result = score(seed)
    assert result["right"], result


@pytest.mark.weekly
def test_nearly_all_clusters_get_the_right_answers():
    rows = scores(range(1000, 1140))
    print(summary(rows))
    assert rows["right"].sum() >= 129
    assert (rows.groupby("shape")["right"].sum()[list(CHANGING_SHAPES)] >= 9).all()
    assert not rows["false pass"].any()
    assert rows["order / need"].between(0.75, 1.7).all()
