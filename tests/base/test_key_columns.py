"""Hashing, traces, counts and tablets read the same columns of keys in the same way."""

from collections import deque

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from scalemodel.cache import Trace
from scalemodel.placement import HashRing, Tablets, balance
from scalemodel.workload import Empirical
from scalemodel.workload.numbering import Numbering

TEXTS = ["b", "a\0x", "b", "é", "a\0y", "", "b"]
INTEGERS = [7, -3, 7, 2**40, 0, 5, 7]


class ForeignColumn:
    """Offers its values as a polars Series does."""

    def __init__(self, values):
        self.values = values

    def to_arrow(self):
        return pa.array(self.values)


def polars_series(keys):
    return pytest.importorskip("polars").Series(keys)


def polars_categories(keys):
    return polars_series(keys).cast(pytest.importorskip("polars").Categorical if isinstance(keys[0], str) else int)


def unused_categories(keys):
    return pd.Series(pd.Categorical(keys, [keys[3] * 2, *reversed(dict.fromkeys(keys))]))


CONTAINERS = {
    "deque": deque,
    "objects": lambda keys: np.array(keys, object),
    "pandas": pd.Series,
    "pandas objects": lambda keys: pd.Series(keys, dtype=object),
    "unused categories": unused_categories,
    "arrow": pa.array,
    "arrow slice": lambda keys: pa.array(keys[3:] + keys).dictionary_encode()[4:],
    "arrow repeats": lambda keys: pa.DictionaryArray.from_arrays(list(range(len(keys))), keys),
    "arrow chunks": lambda keys: pa.chunked_array(
        [pa.array(part).dictionary_encode() for part in (keys[:3], keys[3:])]
    ),
    "foreign": ForeignColumn,
    "polars": polars_series,
    "polars categories": polars_categories,
}


@pytest.mark.parametrize("keys", [TEXTS, INTEGERS], ids=["text", "integers"])
@pytest.mark.parametrize("container", CONTAINERS.values(), ids=CONTAINERS)
def test_every_container_gives_the_result_of_a_list(container, keys):
    column = container(keys)
    order = list(dict.fromkeys(keys))
    trace = Trace(column)
    assert trace.objects == len(order)
    assert trace.names.tolist() == order
    assert trace.ids.tolist() == [order.index(key) for key in keys]
    assert Empirical.from_trace(column).keys.tolist() == order
    assert HashRing(8).lookup(column).tolist() == HashRing(8).lookup(keys).tolist()


@pytest.mark.parametrize("container", [pd.Series, pa.array, ForeignColumn])
@pytest.mark.parametrize("keys", [["b", "c", "a"], [2, 3, 1]])
def test_tablets_take_the_same_containers(container, keys):
    assert Tablets(container(keys)).keys.tolist() == Tablets(keys).keys.tolist()


@pytest.mark.parametrize("use", [Trace, Empirical.from_trace, HashRing(8).lookup, Tablets])
@pytest.mark.parametrize(
    "keys",
    [
        ["a", None],
        pd.Series([1, None]),
        pd.Series(["a", None], dtype="category"),
        pa.DictionaryArray.from_arrays([0, 1], ["a", None]),
        ForeignColumn([1, None]),
    ],
)
def test_a_missing_key_gets_one_message(use, keys):
    with pytest.raises(ValueError, match=r"^1 of 2 keys are missing"):
        use(keys)


def test_blocks_in_different_containers_share_their_numbers():
    numbering = Numbering()
    blocks = [pd.Series(["b", "a"]), ["c", "a"], pd.Series(["d", "b"], dtype="category")]
    assert [numbering.number(block).tolist() for block in blocks] == [[0, 1], [2, 1], [3, 0]]
    assert numbering.names().tolist() == ["b", "a", "c", "d"]


@pytest.mark.parametrize("keys", [[2**70, 1, 2**70], [-1, 2**63, -1], ["\ud800", "a", "\ud800"]])
def test_a_trace_keeps_keys_that_fit_no_column(keys):
    trace = Trace(keys)
    assert trace.names[trace.ids].tolist() == keys


@pytest.mark.parametrize("form", ["text", "integers", "category"])
def test_value_counts_keep_their_keys(form):
    keys = pd.Series(np.random.default_rng(0).zipf(1.3, 3000) % 500)
    if form != "integers":
        keys = ("user:" + keys.astype(str)).astype("category" if form == "category" else str)
    ring = HashRing(8)
    assert balance(ring, Empirical(keys.value_counts())).share == pytest.approx(np.bincount(ring.lookup(keys)) / 3000)


def test_labels_of_a_series_are_not_taken_for_its_attributes():
    assert Trace(pd.Series(["a", "b"], index=["columns", "to_arrow"], dtype=object)).names.tolist() == ["a", "b"]


def test_stated_keys_outrank_the_labels_of_counts():
    assert Empirical(pd.Series([1, 2], ["a", "b"]), keys=["x", "y"]).keys.tolist() == ["y", "x"]


def test_counts_of_a_table_with_one_column_keep_their_keys():
    assert Empirical(pd.DataFrame({"user": ["y", "x", "x"]}).value_counts()).keys.tolist() == ["x", "y"]


@pytest.mark.parametrize(
    "labels", [[0.5, 1.5], [True, False], ["a", None], ["a", 1], [("a", 1), ("b", 2)], pd.date_range("2026", periods=2)]
)
def test_labels_that_cannot_be_keys_give_way_to_positions(labels):
    popularity = Empirical(pd.Series([1, 3], pd.Index(labels)))
    assert popularity.keys.tolist() == [1, 0]
    assert balance(HashRing(8), popularity).share.sum() == pytest.approx(1)


@pytest.mark.parametrize("kind", [bytearray, memoryview])
def test_a_buffer_is_not_hashed_byte_by_byte(kind):
    with pytest.raises(TypeError, match=f"keys must be a list.*got {kind.__name__}"):
        HashRing(8).lookup(kind(b"user"))
