"""Trace files that are cut, overwritten, or lie about what they hold: a trace comes of them, or one sentence."""

import bz2
import gzip
import lzma
import re
import warnings
import zipfile

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from spoiled import of_error

from scalemodel.workload import Trace

KEYS = np.arange(300) * 7919 % 100
TABLE = pd.DataFrame({"key": KEYS, "size": KEYS + 1, "time": np.arange(300) / 2, "write": KEYS % 2 == 0})
COMPRESSORS = {"": bytes, ".gz": gzip.compress, ".xz": lzma.compress, ".bz2": bz2.compress}


def contents():
    """Return a good file of each format, as bytes by ending."""
    records = np.zeros(300, [("time", "<u4"), ("id", "<u8"), ("size", "<u4"), ("next", "<i8")])
    records["id"], records["size"], records["next"] = KEYS, 1, -1
    lcs = (0x123456789ABCDEF0).to_bytes(8, "little") + (1).to_bytes(8, "little") + bytes(8176) + records.tobytes()
    disk = np.zeros(300, [("len", "<u4", 3), ("cmd", "<u2"), ("ver", "<u2"), ("lbn", "<u8"), ("ts", "<u8")])
    disk["lbn"], disk["len"], disk["ver"] = KEYS, 512, 256
    return {
        ".csv": TABLE.to_csv(index=False).encode(),
        ".txt": "\n".join(map(str, KEYS)).encode(),
        ".arc": "".join(f"{key} 2 0 0\n" for key in KEYS).encode(),
        ".lirs": "\n".join(map(str, KEYS)).encode(),
        ".lcs": lcs,
        ".oracleGeneral": records.tobytes(),
        ".vscsi": disk.tobytes(),
    }


GOOD = contents()


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("files")
    TABLE.to_parquet(folder / "good.parquet")
    np.savez(folder / "good.npz", **{name: TABLE[name].to_numpy() for name in TABLE})
    return folder


def outcome(path):
    """Read a file; return what is wrong with the answer, or None."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            # As the manual says, a damaged field that was found automatically is left out with this warning.
            warnings.filterwarnings("ignore", f".* cannot be read: {re.escape(str(path))}: ", UserWarning)
            assert Trace.read(path).requests > 0
    except ValueError as error:
        return of_error(error) or (None if str(path) in str(error) else f"no name in: {error}")
    return None


@pytest.mark.slow
@settings(max_examples=300, derandomize=True, deadline=None)
@given(
    st.sampled_from([*GOOD, ".parquet", ".npz"]),
    st.sampled_from(list(COMPRESSORS)),
    st.floats(0, 1),
    st.binary(max_size=12),
    st.booleans(),
)
def test_a_damaged_file_gives_a_trace_or_a_one_sentence_error(folder, ending, compressed, place, more, cut):
    if ending in GOOD:
        data, ending = COMPRESSORS[compressed](GOOD[ending]), ending + compressed
    else:
        data = (folder / f"good{ending}").read_bytes()
    at = int(place * len(data))
    path = folder / f"damaged{ending}"
    path.write_bytes(data[:at] + more + (b"" if cut else data[at + len(more) :]))
    assert outcome(path) is None


@pytest.mark.parametrize(("good", "damaged"), [(b"107.0", b"\x0107.0"), (b"False", b"Fal\x01e")])
def test_a_damaged_field_that_nobody_named_is_left_out_with_a_warning(tmp_path, good, damaged):
    (tmp_path / "damaged.csv").write_bytes(GOOD[".csv"].replace(good, damaged, 1))
    with pytest.warns(UserWarning, match=r"cannot be read: .*damaged\.csv: "):
        assert Trace.read(tmp_path / "damaged.csv").requests == len(TABLE)


def header(shape, kind="<i8"):
    text = repr({"descr": kind, "fortran_order": False, "shape": shape}).ljust(117) + "\n"
    return b"\x93NUMPY\x01\x00" + len(text).to_bytes(2, "little") + text.encode()


@pytest.mark.parametrize("array", [header((2**50,)), header((-5,)), header((5,), "zzz"), header((5,)), b"hello", b""])
def test_an_archive_with_false_array_headers_is_rejected(tmp_path, array):
    with zipfile.ZipFile(tmp_path / "lies.npz", "w") as archive:
        archive.writestr("key.npy", array)
    with pytest.raises(ValueError, match=r"lies\.npz"):
        Trace.read(tmp_path / "lies.npz")


@pytest.mark.parametrize(
    ("name", "text", "says"),
    [
        ("t.csv", "key,size\n1,1e300\n", r"sizes must be whole numbers of bytes \(got type float64\)"),
        ("t.csv", "key,size\n", "the trace contains no requests"),
        ("t.csv", "key,time\n1,soon\n2,late\n", "'soon' in column 'time' is not a valid time"),
        ("t.csv", "key,write\n1,maybe\n", r"the write column must contain true/false or 1/0 \(got 'maybe'\)"),
        (
            "t.arc",
            "1 1000000000000 0 0\n",
            "is not in ARC format: each line must start with a block number and a block count from 1 to 65536",
        ),
        ("t.lirs", "9" * 40, r"must be below 2\*\*63 \(got 9999999999999999999999999999999999999999\)"),
    ],
)
def test_invalid_trace_values_are_rejected(tmp_path, name, text, says):
    (tmp_path / name).write_text(text, encoding="utf-8")
    roles = {role: role for role in text.partition("\n")[0].split(",")} if name == "t.csv" else {}
    with pytest.raises(ValueError, match=says):
        Trace.read(tmp_path / name, **roles)
