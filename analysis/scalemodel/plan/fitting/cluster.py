"""Derive the plan of a cluster from measurements: workload, latency and node capacity."""

import tomllib

from ..._base import check as _check
from ...errors import prefixed
from ...measured import Measurement
from ...measured.load import MeasuredLoad
from ...workload import Trace
from ..file.inputs.normalise import model_of, with_base_units
from ..plan import Plan
from ..questions.load_tests.measured_node import FittedNode


class Fitted(FittedNode):
    """The values fitted to measurements, and the resulting plan. Returned by `fit_plan`.

    `plan` is the resulting plan, and `tables` has its keys. `to_frame()` has a row for each fitted number. Its columns
    are ``key``, the estimate ``value`` in base units, the ends ``low`` and ``high`` of its 90% interval, and ``known``,
    which describes the source.

    Attributes
    ----------
    load : MeasuredLoad
        The measured requests, with their rate and their latencies over time.
    nodes : int
        The number of nodes that served them.
    operations : float
        Node operations per request, over all nodes.
    trace : Trace, optional
        The requested keys. Without it, the plan has no number of objects and no Zipf exponent.
    """

    @property
    def plan(self) -> Plan:
        """The plan of the measured load on the tested nodes."""
        return Plan.of(title="As measured", **self.tables)

    def to_toml(self) -> str:
        """Return the plan file, with the source of each number as a comment."""
        text = super().to_toml()
        tables = tomllib.loads(text)
        with prefixed("the measurements give no valid plan: "):
            Plan.of(**with_base_units(tables, model_of(tables)))
        return text


def fit_plan(
    measured: Measurement,
    *,
    reads: str | None = None,
    nodes: int = 1,
    operations: float = 1.0,
    trace: Trace | None = None,
) -> Fitted:
    """Derive a plan from measurements of a load test or a running system.

    Parameters
    ----------
    measured : Measurement
        The requests with their timestamps, as returned by `scalemodel.measured.read`.
    reads : str, optional
        A regular expression for the labels of reads. By default, reads are recognised by verbs such as GET.
    nodes : int
        Number of nodes tested. The capacity of a node is the throughput times `operations`, divided by this number.
    operations : float
        Node operations per request: 1 for a single node; with three replicas and quorums, 2 for a read and 3 for a
        write.
    trace : Trace, optional
        The requested keys, from which `workload.objects` and `workload.alpha` are fitted. For a Series of keys, pass
        ``Trace(keys)``.

    Returns
    -------
    Fitted
        `plan` is the resulting plan, and `tables` has its keys. `to_frame()` has each fitted number with its 90%
        interval: the rate in requests per second, the capacity in operations per second of one node, and the latency
        percentiles in seconds.

    Examples
    --------
    >>> from scalemodel.workload import ConstantLoad
    >>> from scalemodel.latency import LogNormal
    >>> from scalemodel.measured import Measurement
    >>> times = ConstantLoad(100.0).arrivals(600.0)
    >>> fitted = fit_plan(Measurement(LogNormal(0.002, 0.8).sample(len(times)), times))
    >>> fitted.tables["workload"]
    {'rate': 99.61, 'peak': 1.0}
    """
    nodes = _check.whole(nodes, "nodes", 1)
    operations = _check.positive(operations, "operations", " of node operations per request")
    return Fitted(load=MeasuredLoad(measured, reads), nodes=nodes, operations=operations, trace=trace)
