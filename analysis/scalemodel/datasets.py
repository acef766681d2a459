"""Public data sets, downloaded from their publishers, verified by SHA-256 and converted to a common format.

The downloads are not part of this project. ``registry.csv`` lists the URL, digest and licence of each data set.
Traces become npz files with ``id`` (int32, dense, in order of first appearance) and, where the original has them,
``size`` (int32, bytes) and ``ts`` (int32, seconds); tables become CSV. The digest is that of the original.
"""

import csv
import gzip
import json
import lzma
import os
import shutil
import tempfile
import zipfile
import zlib
from collections.abc import Callable
from dataclasses import asdict, dataclass
from functools import cache, partial
from importlib import resources
from pathlib import Path
from typing import Any

import numpy as np
import pooch  # type: ignore[import-untyped]
from numpy.typing import NDArray
lazy import pandas as pd

from ._base import check as _check
from ._base.arrays import places_in_groups
from ._base.progress import Stage, watched
from ._io.files import replacing, shipped
from .errors import InputError

FOLDER = "SCALEMODEL_DATA"
"""The environment variable that names a folder of downloaded files."""

_FIRST_CACHE_KEYS = frozendict({"5871b881b341": "b33a21738d3e"})
"""By the start of its digest, the folder of a data set that was first cached under another digest of the same data."""


class DatasetUnavailable(OSError):
    """A data set is not on this machine and could not be downloaded."""


@dataclass(frozen=True)
class _Dataset:
    """A row of the registry; `file` is the path of the converted file in a folder of data sets."""

    name: str
    file: str
    url: str
    sha256: str
    bytes: int
    converter: str
    licence: str
    credit: str
    what: str

    @property
    def original(self) -> str:
        return self.url.rsplit("/", 1)[-1]

    @property
    def candidate_paths(self) -> list[Path]:
        """Possible paths of the converted file. The last is in the cache, keyed by digest so that it is never stale."""
        paths = [folder / self.file for folder in _data_folders()]
        key = self.sha256[:12]
        return [*paths, _cache_folder() / _FIRST_CACHE_KEYS.get(key, key) / Path(self.file).name]


@cache
def _registry() -> dict[str, _Dataset]:
    text = resources.files("scalemodel").joinpath("registry.csv").read_text(encoding="utf-8")
    rows: list[dict[str, Any]] = [{**row, "bytes": int(row["bytes"])} for row in csv.DictReader(text.splitlines())]
    return {row["name"]: _Dataset(**row) for row in rows}


def _data_folders() -> list[Path]:
    return [Path(os.environ[FOLDER]).expanduser()] if os.environ.get(FOLDER) else []


def _cache_folder() -> Path:
    return Path(pooch.os_cache("scalemodel"))


def _dataset(name: str) -> _Dataset:
    if name not in _registry():
        hint = _check.nearest(name, _registry(), likeness=0)
        raise InputError(f"unknown data set {name!r} (see catalogue()){hint}")
    return _registry()[name]


def names() -> list[str]:
    """Return the names of the data sets.

    Examples
    --------
    >>> names()[:2]
    ['twitter_cluster52', 'cache2k_web07']
    """
    return list(_registry())


def catalogue() -> pd.DataFrame:
    """Return a table of the data sets: description, licence, credit, URL, digest and file.

    Examples
    --------
    >>> catalogue().loc[0, ["name", "licence"]].tolist()
    ['twitter_cluster52', 'CC BY 4.0']
    """
    columns = ["name", "what", "licence", "credit", "url", "sha256", "bytes", "file"]
    return pd.DataFrame([asdict(row) for row in _registry().values()])[columns]


def advised_caches() -> pd.DataFrame:
    """Return this project's measurements of Redis and memcached with the advised memory, which ship with the package.

    Returns
    -------
    DataFrame
        A row for each `server` and size of the `values`, with the `promised` and the `measured` hit ratio.

    Examples
    --------
    >>> advised_caches()["server"].unique().tolist()
    ['Redis', 'memcached']
    """
    rows = pd.read_csv(shipped("data/measured") / "advised_caches.csv")
    cases = rows["quantity"].str.extract(r"(?P<server>\w+), (?P<values>.+): hit ratio").dropna()
    return cases.assign(promised=rows["predicted"] / 100, measured=rows["measured"] / 100).reset_index(drop=True)


def cassandra_levels() -> pd.DataFrame:
    """Return this project's measurements of consistency levels on a real Cassandra, which ship with the package.

    Returns
    -------
    DataFrame
        A row for each quantity, with its `unit`, the `measured` median of the runs, and their range from `low` to
        `high`. The `predicted` value is missing for the readings from which the others were predicted.

    Examples
    --------
    >>> cassandra_levels().loc["slow network: read QUORUM p50", "unit"]
    'ms'
    """
    folders = "data/measured/readings", "data/measured"
    rows = pd.concat(pd.read_csv(shipped(folder) / "cassandra_levels.csv", index_col="quantity") for folder in folders)
    return rows[["unit", "predicted", "measured", "low", "high"]]


def available(name: str) -> bool:
    """Return whether a data set is on this machine. This never uses the network.

    Raises
    ------
    InputError
        If the name is unknown.

    Examples
    --------
    >>> available("twitter_cluster25")  # doctest: +ELLIPSIS
    Traceback (most recent call last):
    scalemodel.errors.InputError: unknown data set 'twitter_cluster25' ...; did you mean 'twitter_cluster52'?
    """
    dataset = _dataset(name)
    originals = [folder / dataset.original for folder in _data_folders()]
    return any(path.is_file() for path in dataset.candidate_paths + originals)


@watched
def fetch(name: str) -> Path:
    """Return the path of a converted data set, downloading and converting it if necessary.

    Looks for the converted or the original file in the folder named by the environment variable ``SCALEMODEL_DATA``,
    then in the download cache, and finally at the publisher's URL.

    Parameters
    ----------
    name : str
        See `catalogue`. Check the licence there: some data sets are for your own use only.

    Returns
    -------
    Path
        An npz file (a trace) or a CSV file, possibly compressed (a table).

    Raises
    ------
    DatasetUnavailable
        If the data set is not on this machine, and the download fails or has the wrong digest.
    InputError
        If the name is unknown, or the local file is damaged.

    Notes
    -----
    Typical use::

        with np.load(fetch("cache2k_web07"), allow_pickle=False) as trace:
            keys = trace["id"]
    """
    dataset = _dataset(name)
    for path in dataset.candidate_paths:
        if path.is_file():
            _check_integrity(path)
            return path
    target = dataset.candidate_paths[-1]
    with tempfile.TemporaryDirectory() as scratch, replacing(target) as converted:
        _CONVERTERS[dataset.converter](_fetch_original(dataset, Path(scratch)), converted)
    return target


def _check_integrity(path: Path) -> None:
    """Read a file to its end, so that a damaged one is noticed here."""
    try:
        if path.suffix == ".npz":
            with zipfile.ZipFile(path) as arrays:
                is_intact = bool(arrays.namelist()) and arrays.testzip() is None
        else:
            with gzip.open(path) if path.suffix == ".gz" else path.open("rb") as lines:
                is_intact = sum(map(len, lines)) > 0
    except OSError, EOFError, zipfile.BadZipFile, zlib.error:
        is_intact = False
    if not is_intact:
        raise InputError(f"{path} is damaged: delete it and fetch it again")


class _Download(Stage):
    """A stage with the methods that pooch calls on a progress bar. pooch also sets `total`."""

    def update(self, size: int) -> None:
        self.advance(size)

    def reset(self) -> None:
        self.done = 0

    def close(self) -> None:
        pass


def _fetch_original(dataset: _Dataset, scratch: Path) -> Path:
    for folder in _data_folders():
        path = folder / dataset.original
        if path.is_file():
            if pooch.file_hash(str(path)) != dataset.sha256:
                raise _unavailable_error(dataset, f"the SHA-256 of {path} does not match the registry")
            return path
    try:
        with _Download(f"Downloading {dataset.name}", dataset.bytes, "bytes") as bar:
            path = pooch.retrieve(
                dataset.url,
                known_hash=f"sha256:{dataset.sha256}",
                fname=dataset.original,
                path=scratch,
                downloader=pooch.HTTPDownloader(progressbar=bar),
            )
    except ValueError:
        raise _unavailable_error(dataset, "the SHA-256 of the download does not match the registry") from None
    except OSError as error:  # all exceptions of `requests` derive from OSError
        response = getattr(error, "response", None)
        if response is not None:
            response.close()  # pooch leaves it open
        reason = type(error).__name__ if response is None else f"HTTP status {response.status_code}"
        raise _unavailable_error(dataset, f"it could not be downloaded ({reason})") from None
    return Path(path)


def _unavailable_error(dataset: _Dataset, reason: str) -> DatasetUnavailable:
    return DatasetUnavailable(
        f"data set {dataset.name!r} is not available, because {reason}: download {dataset.url} "
        f"(licence: {dataset.licence}) manually, save it as {dataset.original}, and set {FOLDER} to its folder"
    )


# ---------------------------------------------------------------- converters from the original formats


def _dense_ids(keys: NDArray) -> NDArray[np.int32]:
    """Number the keys in order of first appearance."""
    return pd.factorize(keys)[0].astype(np.int32)


def _convert_libcachesim_csv(original: Path, target: Path) -> None:
    dtypes = {"ts": np.int32, "id": np.uint64, "size": np.int32}
    trace = pd.read_csv(original, skiprows=1, names=[*dtypes], usecols=[0, 1, 2], dtype=dtypes, skipinitialspace=True)
    np.savez_compressed(
        target, id=_dense_ids(trace["id"].to_numpy()), size=trace["size"].to_numpy(), ts=trace["ts"].to_numpy()
    )


def _convert_integer_keys(dtype: str, original: Path, target: Path) -> None:
    with lzma.open(original) as keys:
        np.savez_compressed(target, id=_dense_ids(np.frombuffer(keys.read(), dtype).astype(np.int64)))


def _convert_arc(original: Path, target: Path) -> None:
    """Expand lines of ``first-block number-of-blocks ...``, a reference per block."""
    lines = pd.read_csv(original, sep=" ", header=None, usecols=[0, 1], compression="gzip", dtype=np.int64)
    first_blocks = lines[0].to_numpy()
    block_counts = lines[1].to_numpy()
    block_offsets = places_in_groups(block_counts)
    np.savez_compressed(target, id=_dense_ids(np.repeat(first_blocks, block_counts) + block_offsets))


def _convert_azure_llm(original: Path, target: Path) -> None:
    calls = pd.read_csv(original, parse_dates=["TIMESTAMP"])
    elapsed = calls["TIMESTAMP"] - calls["TIMESTAMP"].iloc[0]
    calls["t_s"] = elapsed.dt.total_seconds().round(4)
    new_column_names = {"t_s": "t_s", "ContextTokens": "context_tokens", "GeneratedTokens": "generated_tokens"}
    calls[[*new_column_names]].rename(columns=new_column_names).to_csv(target, index=False, lineterminator="\n")


def _convert_twitter_stats(original: Path, target: Path) -> None:
    columns = ["cluster", "production_miss_ratio", "category", "key_bytes", "value_bytes", "kqps", "mean_freq"]
    columns += ["one_hit_wonder_pct", "compulsory_miss_pct", "ttl_mix", "wss_mb_no_ttl", "wss_mb", "op_mix"]
    columns += ["zipf_alpha"]
    lines = original.read_text(encoding="utf-8").splitlines()[2:]  # below the heading and its rule
    rows = [[cell.strip().rstrip(",") for cell in line.strip().strip("|").split("|")] for line in lines]
    table = pd.DataFrame(rows, columns=columns).replace(["N/A", "NA"], "")
    table.to_csv(target, index=False, lineterminator="\n")


def _convert_fault_events(original: Path, target: Path) -> None:
    """Turn the starts and ends of faults, in days, into outages. A node is down while any of its faults lasts."""
    events = pd.DataFrame(json.loads(original.read_bytes()))
    period = 348 * 86_400
    seconds = (events["event_time"] * 86_400).round().clip(upper=period)
    changes = np.where(events["event_type"] == "fault_start", 1, -1)
    steps = pd.Series(changes).groupby([_dense_ids(events["node_id"].to_numpy()), seconds.to_numpy()]).sum()
    outages = []
    for node, own_steps in steps.groupby(level=0):
        times = np.append(own_steps.index.get_level_values(1), period)
        is_down = np.append(own_steps.cumsum() > 0, False)
        edges = times[np.diff(is_down, prepend=False)].reshape(-1, 2)
        outages += [(start, node, end) for start, end in edges.astype(np.int64).tolist() if end > start]
    table = pd.DataFrame(sorted(outages), columns=["start", "node", "end"])
    table["node"] = "n" + table["node"].astype(str)
    for column in ("start", "end"):
        table[column] = pd.to_datetime(table[column], unit="s", origin="2024-03-30")
    text = table[["node", "start", "end"]].to_csv(index=False, lineterminator="\n", date_format="%Y-%m-%dT%H:%M:%S")
    target.write_bytes(gzip.compress(text.encode(), mtime=0))


_CONVERTERS: dict[str, Callable[[Path, Path], object]] = {
    "none": shutil.copyfile,
    "libcachesim_csv": _convert_libcachesim_csv,
    "int32_keys": partial(_convert_integer_keys, ">i4"),
    "int64_keys": partial(_convert_integer_keys, ">i8"),
    "arc": _convert_arc,
    "azure_llm": _convert_azure_llm,
    "twitter_stats": _convert_twitter_stats,
    "fault_events": _convert_fault_events,
}
