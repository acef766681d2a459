"""Well-known quorum systems."""

import pytest
from quorum_examples import close, named

from scalemodel.quorum import (
    QuorumSystem,
    grid,
    hierarchical,
    parse,
    paths,
    primary_backup_quorums,
    read_one_write_all,
    tree,
    weighted,
)


def test_builders_make_the_systems_of_their_papers():
    assert grid(list("abcdef"), rows=2).equivalent(parse("a*b*c + d*e*f"))
    assert hierarchical([list("abc"), list("def"), list("ghi")]).quorum_count() == 27
    binary = tree(7)
    assert sorted(map(len, binary.minimal_quorums()))[0] == 3
    assert binary.dual().equivalent(binary)
    ternary = tree(list("abcd"), degree=3)
    assert {"".join(sorted(q)) for q in ternary.minimal_quorums()} == {"ab", "ac", "ad", "bcd"}
    assert paths(list("abcde")).equivalent(parse("a*b + a*c*e + d*e + d*c*b"))
    for order in (1, 2, 3):
        bridge = paths(2 * order * (order + 1) + 1)
        assert bridge.resilience == bridge.dual().resilience == order
        half = QuorumSystem(reads=bridge).unavailability(0.5)
        assert half.read == close(0.5, 1e-12)  # a path and its dual are equally likely
    assert weighted(dict(zip(named("abcd"), (3, 1, 1, 1), strict=True)), 4).quorum_count() == 3
    everywhere = read_one_write_all(list("abc"))
    assert (everywhere.read_resilience, everywhere.write_resilience) == (2, 0)
    backed = primary_backup_quorums(["p", "a", "b"])
    assert (str(backed.reads), str(backed.writes)) == ("p", "p * a * b")
    assert str(primary_backup_quorums(["p"]).writes) == "p"


@pytest.mark.weekly
def test_load_of_paths_is_of_order_one_over_root_n():
    assert [QuorumSystem(reads=paths(n)).load(0.5) for n in (5, 13, 25)] == [close(1 / 2), close(1 / 3), close(1 / 4)]
