"""The miss ratio curve of a trace: its arguments, and the choice between a loaded trace and samples of files."""

from collections.abc import Iterable, Mapping, Sequence
from types import EllipsisType
from typing import Any, get_args

from .._base import check as _check
from .._base.threads import checked_executor
from ..errors import InputError, InputTypeError
from ..workload.file_set import TraceFiles
from ..workload.popularity import Popularity
from ..workload.trace import TraceLike, as_trace
from .curve import MissRatioCurve
from .file_curves import FileCurves, curves_of_files, files_named_by
from .loaded_curves import LoadedCurves
from .policies import PolicyLike, find_policy, label_of
from .replay import By, cache_sizes, check_logged_ttls
from .sampled_curves import DEFAULT_SAMPLING_RATE, CurveSettings, Method


def miss_ratio_curve(
    trace: TraceLike | TraceFiles,
    method: Method = "exact",
    policy: PolicyLike = "lru",
    by: By = "objects",
    *,
    sizes: Iterable[int] | None = None,
    rate: float = DEFAULT_SAMPLING_RATE,
    samples: int | None = None,
    salts: int = 10,
    seed: int = 0,
    read_options: Mapping[str, Any] | EllipsisType | None = ...,
    executor: Any = ...,
    **options: Any,
) -> MissRatioCurve:
    """Compute the miss ratio of a trace as a function of cache size.

    Parameters
    ----------
    trace : Trace, Series of keys, DataFrame, str, Path or list of Path
        The requests in arrival order. A DataFrame needs the column ``key``, and can have ``size``, ``time``,
        ``write``, ``status`` and ``ttl``. With "minisim", a file, a folder, a pattern or several `Path` objects name a
        trace that is sampled while it is read, and need not fit in memory. A list of strings is one of keys.
    method : str
        - ``"exact"``: for LRU, all sizes in one pass from stack distances. Other policies, including "belady", are
          replayed at each of `sizes`.
        - ``"shards"``: LRU, estimated from a sample of the objects.
        - ``"aet"``: LRU, modelled from the reuse times in linear time, without sampling.
        - ``"minisim"``: any policy, replayed on a sample of the objects with a proportionally smaller cache.
    policy : str or class
        Eviction policy, as for `simulate`. Only "exact" and "minisim" support policies other than LRU.
    by : {"objects", "bytes"}
        Unit of the cache size. Bytes need a trace with object sizes, and the method "exact" or "minisim".
    sizes : sequence of int, optional
        Cache sizes to evaluate, in the unit of `by`. By default, every size for exact LRU, and otherwise up to 48 sizes
        that are spaced logarithmically.
    rate : float
        Fraction of the objects in each sample of "shards" and "minisim". It is not a request rate. If a sample would
        have fewer than ten objects, or if `AdaptSize` adapts within the trace, the result is the exact curve. For
        files, a warning then says that they are loaded. Standard input is always loaded.
    samples : int, optional
        Number of objects in each sample, instead of `rate`. This fixed-size variant of SHARDS needs a loaded trace.
    salts : int
        Number of disjoint samples, of which at most 1 / `rate` are taken. Two or more give a confidence band.
    seed : int
        Seed for sampling, and for randomised eviction and admission policies.
    read_options : dict, optional
        For files, the arguments of `Trace.read`, as in ``{"format": "csv", "key": "url", "ttl": "max_age"}``.
    executor : concurrent.futures.Executor or Dask client, optional
        For files, samples them in parallel, with one task per file. Its workers must find the files at the same paths.
        The result is the same as without it.
    **options : dict
        Passed to `simulate`: policy options, ``admission=``, ``ttl=``, ``renew=`` and ``warmup=``. With any of them,
        LRU is replayed like other policies. For a policy's own ``rate`` or ``samples``, use `sweep`.

    Returns
    -------
    MissRatioCurve
        ``at(size)`` is the miss ratio, from 0 to 1, and ``size_for(hit_ratio=0.9)`` the size for a target. `compulsory`
        is the miss ratio that remains at any size. A sampled curve has the confidence band `low` and `high`.

    See Also
    --------
    scalemodel.cache.che : For a popularity law, if there is no log.

    Notes
    -----
    In the log of a cache (see ``count`` of `Trace`), only reads count: a write stores, a delete frees and a key
    expires. Such a log is sampled only from files. Its LRU curve in objects is exact. Its LRU curve in bytes is exact
    for every cache that can hold the largest object. The `method` of the curve is "estimated" for smaller caches, for
    other policies, and with any option except ``warmup=``. The same holds for a log with commands that the replay
    ignores, such as ``FLUSHDB``. The title then names those commands.

    An HTTP log with deletes, and any log with TTLs, is replayed in the same way. Without operations, its rows are
    reads. A TTL beside a read applies when that read fills its key, which depends on the size, so such a log is
    replayed at each size.

    A number in ``ttl=`` replaces the TTLs of such a log. A write to a cached key does not restart that TTL, because the
    write may only be the fill of an earlier miss.

    An exact curve equals `simulate` at each of its sizes. For other traces, LRU by bytes is therefore replayed if
    objects change their size, and for caches below the largest object. Samples are corrected for missing requests
    (SHARDS_adj). The published error of SHARDS, 0.01, does not hold at a 1% sampling rate if a few objects dominate the
    load, so check the confidence band. The band is a 99% Student's t interval, which gives 95% coverage when hot
    objects skew the samples.

    The samples of files have other objects than those of a loaded trace, and hashes in place of their keys. There is a
    warning if they have fewer than 1,000 keys each. In bytes, any sampled curve warns if the smaller caches of its
    samples refuse objects that hold over a tenth of the bytes.

    Examples
    --------
    >>> trace = Trace([1, 2, 3, 1, 2, 3, 3])
    >>> curve = miss_ratio_curve(trace)
    >>> curve.at([1, 2, 3]) * 7
    array([6., 6., 3.])

    References
    ----------
    - R. Mattson et al., "Evaluation techniques for storage hierarchies", IBM Systems Journal 1970.
    - C. Waldspurger et al., "Efficient MRC construction with SHARDS", FAST 2015.
    - X. Hu et al., "Fast miss ratio curve modeling for storage cache" (AET), ACM TOS 2018.
    - C. Waldspurger et al., "Cache modeling and optimization using miniature simulations", USENIX ATC 2017.
    """
    if isinstance(trace, Popularity):
        raise InputTypeError("a popularity is not a trace: call che_curve(popularity), or draw a trace with irm_trace")
    sizes = None if sizes is None else cache_sizes(sizes)
    options |= {"rate": rate, "samples": samples, "salts": salts, "seed": seed}
    curves = curves_of(trace, [policy], method, by, read_options=read_options, executor=executor, **options)
    if method == "exact":
        _warn_of_hidden_options(policy, rate, samples)
    curve = curves.curve(policy, sizes)
    curves.warn_of_samples(policy, curve, has_default_sizes=sizes is None)
    return curve


def curves_of(
    trace: TraceLike | TraceFiles,
    policies: Sequence[PolicyLike],
    method: Method,
    by: By,
    /,
    *,
    rate: float = DEFAULT_SAMPLING_RATE,
    samples: int | None = None,
    salts: int = 10,
    seed: int = 0,
    read_options: Any = ...,
    executor: Any = ...,
    **options: Any,
) -> LoadedCurves | FileCurves:
    """Return what computes the curves of some policies. The arguments are those of `miss_ratio_curve`."""
    _check.one_of(by, "by", get_args(By))
    settings = CurveSettings(method, by, rate, samples, salts, seed, options)
    file_arguments = {"read_options": read_options, "executor": executor}
    file_arguments = {name: value for name, value in file_arguments.items() if value is not ...}
    if (files := files_named_by(trace)) is not None:
        if method != "minisim":
            raise InputTypeError(
                f'a curve reads files only with the method "minisim" (got {_check.quoted(method)}): for other methods, '
                "read a file with workload.Trace.read(path)"
            )
        pool = checked_executor(file_arguments.get("executor"))
        return curves_of_files(files, policies, settings, file_arguments.get("read_options") or {}, pool)
    for name, value in file_arguments.items():
        if any(name in find_policy(policy)[0].options for policy in policies):
            options[name] = value
        elif value is not None:
            raise InputError(f'{name} applies only to files: pass their path with the method "minisim", or omit it')
    trace = as_trace(trace)
    check_logged_ttls(trace, options.get("ttl"), renew=bool(options.get("renew")))
    return LoadedCurves(trace, settings)


def _warn_of_hidden_options(policy: PolicyLike, rate: float, samples: int | None) -> None:
    """Warn if an argument for sampling is set, and the policy has an option of the same name."""
    for name, is_set in (("rate", rate != DEFAULT_SAMPLING_RATE), ("samples", samples is not None)):
        if is_set and name in find_policy(policy)[0].options:
            _check.warn(
                f"{name} applies only to sampled curves: to set the option of {label_of(policy)}, use cache.sweep"
            )
