"""Load balancing policies, such as power of choices or round robin: how evenly jobs spread, and how long they queue."""

from collections.abc import Iterable
from concurrent.futures import Executor
from dataclasses import dataclass
from typing import Any, Literal, get_args

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd

from .._base.arrays import Floats, Ints, Words
from .._base.check import one_of, share, whole
from ..display import Shown, band
from ..streams import random_keys
from ..sweep import sweep
from ..topology import Nodes, Topology, as_topology
from ._kernels import load_balancing as kernels

Policy = Literal["random", "choices", "round_robin", "least_loaded"]

MAX_JOBS = 10**9
QUEUE_LEVELS = 4096
"""The number of distinct queue lengths that are tracked."""


_WARM_UP_SHARE = 0.2  # share of the events before the averages begin
_POLICY_CODES = {
    "random": kernels.CHOICES,
    "choices": kernels.CHOICES,
    "round_robin": kernels.ROUND_ROBIN,
    "least_loaded": kernels.LEAST_LOADED,
}


@dataclass(frozen=True, eq=False)
class Dispatch(Shown):
    """The number of jobs on each node when jobs never end, over many runs.

    Attributes
    ----------
    fair : float64[nodes]
        Each node's fair share of the jobs, by weight; the sum is 1.
    loads : int64[seeds, nodes]
        Jobs of each node in each run.
    """

    policy: str
    nodes: tuple[str, ...]
    fair: Floats
    loads: Ints

    @property
    def jobs(self) -> int:
        """The number of jobs per run."""
        return int(self.loads[0].sum())

    @property
    def peak_to_mean(self) -> Floats:
        """Load of the busiest node divided by its fair share, ``float64[seeds]``."""
        return np.max(self.loads / (self.fair * self.jobs), axis=1)

    @property
    def excess(self) -> Floats:
        """The largest number of jobs by which any node exceeds its fair share, ``float64[seeds]``."""
        return np.max(self.loads - self.fair * self.jobs, axis=1)

    @property
    def most(self) -> Ints:
        """Jobs of the busiest node, ``int64[seeds]``."""
        return self.loads.max(axis=1)

    @property
    def tail(self) -> Floats:
        """Share of the nodes that have at least 0, 1, 2, … jobs, over all runs."""
        counts = np.bincount(self.loads.ravel())
        return np.cumsum(counts[::-1])[::-1] / self.loads.size

    @property
    def title(self) -> str:
        """The verdict in one line."""
        low, middle, high = band(self.peak_to_mean)
        run_text = f"{self.jobs:,} jobs over {len(self.nodes)} nodes, {len(self.loads)} runs"
        return f"{self.policy}: {run_text}: peak-to-mean {middle:.3f} (90% between {low:.3f} and {high:.3f})"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per measure: its mean over the runs, the standard error and the 90% interval."""
        rows = []
        for measure in ("peak_to_mean", "excess", "most"):
            values = getattr(self, measure)
            low, middle, high = band(values)
            rows.append((self.policy, measure, np.mean(values), _standard_error(values), middle, low, high))
        columns = ["policy", "measure", "mean", "standard_error", "median", "value_low", "value_high"]
        return pd.DataFrame(rows, columns=columns)


@dataclass(frozen=True, eq=False)
class DispatchQueue(Shown):
    """The queue lengths when jobs leave after service, over many runs.

    Attributes
    ----------
    utilisation : float
        The arrival rate divided by the total service rate.
    service_rate : float
        The total service rate, which is the sum of the node weights.
    tails : float64[seeds, levels]
        Share of the nodes, on average over time, that have at least 0, 1, 2, … jobs, the one in service included.
    """

    policy: str
    nodes: tuple[str, ...]
    utilisation: float
    service_rate: float
    tails: Floats

    @property
    def tail(self) -> Floats:
        """Mean of `tails` over the runs."""
        return self.tails.mean(axis=0)

    @property
    def responses(self) -> Floats:
        """Mean time from arrival to departure in each run, in mean service times of a node of weight 1."""
        jobs = self.tails[:, 1:].sum(axis=1) * len(self.nodes)  # Little's law
        return jobs / (self.utilisation * self.service_rate)

    @property
    def response(self) -> float:
        """Mean of `responses`."""
        return float(np.mean(self.responses))

    @property
    def standard_error(self) -> float:
        """The standard error of `response`."""
        return _standard_error(self.responses)

    @property
    def title(self) -> str:
        """The verdict in one line."""
        response_text = f"mean response {self.response:.3g} ± {2 * self.standard_error:.1g} service times"
        nodes_text = f"{len(self.nodes)} nodes at utilisation {self.utilisation:g}"
        return f"{self.policy}: {nodes_text}, {len(self.tails)} runs: {response_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return the share of nodes with at least each queue length, down to one node in a million.

        The bounds are two standard errors from the mean over the runs.
        """
        row_count = max(2, int(np.sum(self.tail >= 1e-6)))
        error = np.array([_standard_error(column) for column in self.tails.T[:row_count]])
        mean = self.tail[:row_count]
        bounds = {"share_low": np.maximum(mean - 2 * error, 0), "share_high": np.minimum(mean + 2 * error, 1)}
        return pd.DataFrame({"policy": self.policy, "jobs": np.arange(row_count), "share_of_nodes": mean} | bounds)


def dispatch(
    policy: Policy,
    nodes: Nodes,
    jobs: int,
    *,
    d: int = 2,
    seeds: int | Iterable[int] = 30,
    executor: Executor | None = None,
    progress: bool = True,
) -> Dispatch:
    """Assign long-lived jobs, such as connections, sessions or partitions, to nodes one at a time.

    Parameters
    ----------
    policy : {"random", "choices", "round_robin", "least_loaded"}
        A random node by weight; the least loaded of `d` random nodes, drawn with replacement; smooth weighted round
        robin (nginx); or the least loaded of all nodes, with random tie-breaking. Loads are compared as jobs divided by
        weight, counting the new job.
    nodes : int, sequence of str, or Topology
        The nodes with their weights.
    jobs : int
    d : int
        The number of nodes that ``"choices"`` compares.
    seeds : int or iterable of int
        The number of runs, or their seeds.
    executor : concurrent.futures.Executor, optional
        The executor for the runs.
    progress : bool
        Show a progress bar after one second.

    Examples
    --------
    >>> [int(dispatch(policy, 100, 100, seeds=5).most.max()) for policy in ("random", "choices", "round_robin")]
    [5, 3, 1]

    References
    ----------
    Azar, Broder, Karlin and Upfal, "Balanced allocations", STOC 1994.
    """
    one_of(policy, "policy", get_args(Policy))
    d = whole(d, "d", 1, 64)
    jobs = whole(jobs, "jobs", 1, MAX_JOBS)
    topology = as_topology(nodes)
    run = _Run(topology, jobs, d)
    loads = _run_seeds(run, policy, seeds, len(topology), executor, progress).astype(np.int64)
    return Dispatch(policy=_policy_label(policy, d), nodes=topology.nodes, fair=topology.shares, loads=loads)


def dispatch_queue(
    policy: Policy,
    nodes: Nodes,
    utilisation: float,
    jobs: int = 200_000,
    *,
    d: int = 2,
    seeds: int | Iterable[int] = 30,
    executor: Executor | None = None,
    progress: bool = True,
) -> DispatchQueue:
    """Assign jobs to nodes that serve them one at a time, with Poisson arrivals and exponential service.

    A node of weight 2 serves twice as fast. The first fifth of each run is warm-up and is excluded from the averages.
    Near a utilisation of 1, queues fill slowly, so use more jobs.

    Parameters
    ----------
    policy, nodes, d, seeds, executor, progress
        As for `dispatch`.
    utilisation : float
        The arrival rate divided by the sum of the weights; above 0 and below 1.
    jobs : int
        The expected number of jobs per run.

    Raises
    ------
    InputError
        If an argument is invalid.

    Examples
    --------
    >>> import numpy as np
    >>> two = dispatch_queue("choices", 200, 0.9, seeds=10)
    >>> bool(np.allclose(two.tail[:4], [1, 0.9, 0.9**3, 0.9**7], atol=0.02))
    True

    References
    ----------
    Mitzenmacher, "The power of two choices in randomized load balancing", IEEE TPDS 2001.
    """
    one_of(policy, "policy", get_args(Policy))
    utilisation = share(utilisation, "utilisation", ends=False)
    d = whole(d, "d", 1, 64)
    jobs = whole(jobs, "jobs", 1, MAX_JOBS)
    topology = as_topology(nodes)
    run = _Run(topology, jobs, d, utilisation)
    tails = _run_seeds(run, policy, seeds, QUEUE_LEVELS, executor, progress)
    longest_queue = int(np.flatnonzero(tails.any(axis=0)).max())
    return DispatchQueue(
        policy=_policy_label(policy, d),
        nodes=topology.nodes,
        utilisation=utilisation,
        service_rate=sum(topology.weights),
        tails=tails[:, : longest_queue + 2],
    )


@dataclass(frozen=True)
class _Run:
    """One run of a policy; a class, so that it can be sent to other processes."""

    topology: Topology
    jobs: int
    d: int
    utilisation: float | None = None

    def __call__(self, policy: Policy, seed: int) -> pd.DataFrame:
        weights = np.asarray(self.topology.weights)
        share_thresholds = _share_thresholds(self.topology.shares)
        policy_arguments = _POLICY_CODES[policy], 1 if policy == "random" else self.d, weights, share_thresholds
        if self.utilisation is None:
            random_words = random_keys(self.jobs, seed)
            values = kernels.dispatch(random_words, *policy_arguments).astype(np.float64)
        else:
            arrival_share = self.utilisation / (1 + self.utilisation)  # of all events
            random_words = random_keys(round(self.jobs / arrival_share), seed)
            arrival_threshold = np.uint64(arrival_share * 2.0**64)
            warm_up_events = round(_WARM_UP_SHARE * len(random_words))
            values = kernels.dispatch_queue(
                random_words, *policy_arguments, arrival_threshold, warm_up_events, QUEUE_LEVELS
            ) / len(weights)
        return pd.DataFrame({"value": values})


def _run_seeds(
    run: _Run, policy: Policy, seeds: int | Iterable[int], width: int, executor: Executor | None, progress: bool
) -> Floats:
    """Return the values of each seed's run, ``float64[seeds, width]``."""
    frame = sweep(run, {"policy": [policy]}, seeds, executor=executor, progress=progress)
    return frame["value"].to_numpy(np.float64).reshape(-1, width)


def _share_thresholds(shares: Floats) -> Words:
    """Return the cumulative shares as 64-bit thresholds. The last threshold is the largest such number."""
    thresholds = np.cumsum(shares)[:-1] * 2.0**64
    return np.append(thresholds.astype(np.uint64), np.uint64(2**64 - 1))


def _policy_label(policy: Policy, d: int) -> str:
    return f"{d} choices" if policy == "choices" else policy.replace("_", " ")


def _standard_error(values: NDArray[Any]) -> float:
    """Return the standard error of the mean."""
    return float(np.std(values, ddof=1) / np.sqrt(len(values))) if len(values) > 1 else float("nan")
