"""Arguments of the wrong kind are named, by what their annotations say."""

import inspect
import linecache
import pickle

import pytest

from scalemodel import cache, latency, placement, quorum, replication

RING = placement.HashRing(3)


@pytest.mark.parametrize(
    ("call", "says"),
    [
        (
            lambda: placement.balance(RING, 5),
            "workload must be a distribution such as Zipf(n, alpha), a column of keys or their value_counts() (got 5)",
        ),
        (lambda: placement.balance(4), "placement must be a Placement (got 4)"),
        (lambda: quorum.parse(None), "text must be a string (got None)"),
        (lambda: cache.simulate(None, "lru", 5), "trace must be a Trace or a column of keys (got None)"),
        (lambda: latency.Mixture(5), "the parts of a mixture must be a list"),  # its own words come first
        (lambda: replication.Replication(3, 1, 1, write="slow"), "write must be a latency"),
    ],
)
def test_the_argument_is_named(call, says):
    with pytest.raises(TypeError) as refused:
        call()
    assert str(refused.value).startswith(says)


def test_checked_functions_keep_their_metadata():
    assert pickle.loads(pickle.dumps(placement.balance)) is placement.balance
    assert list(inspect.signature(placement.balance).parameters)[:2] == ["placement", "workload"]


def test_a_constructor_may_accept_types_that_it_converts():
    law = latency.Exponential(0.004)
    assert replication.Replication(3, 2, 1, write=law, down=2).down == (2,)


def test_messages_do_not_depend_on_source_files(monkeypatch):
    monkeypatch.setattr(linecache, "getline", lambda *_: "")
    with pytest.raises(TypeError, match="the parts of a mixture must be a list"):
        latency.Mixture(5)
