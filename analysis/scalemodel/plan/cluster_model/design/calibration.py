"""The corrections that an observation of a running system makes to the model, and the design on which it was made."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Literal, NamedTuple, Self

from ...._sweeps.pickled import OfOneRelease
from ....cache.observed_hits import ObservedHits
from ....cluster.resources import ResourceDemand
from ....stores.resources import NETWORK_EFFICIENCY, CpuCost
from ....workload.model import EarlierCaches
from ...machines.catalogue import MachineType
from .machine_families import architecture_of, family_of, generation_of, is_successor
lazy from ....measured.sampled_week import SampledWeek

CorrectionKind = Literal["factor", "surplus", "value"]

MAX_SERVED_USE = 0.99
"""The highest utilisation that the model gives a resource under a load that was served."""

LIMITS = "limits"
"""Stands for all that an observation shows about the default limits of its store."""


class SampledValue(float):
    """A value of [observed] that was taken from a Series. It is a plain number, except that an answer can explain it.

    Attributes
    ----------
    source : str
        The samples that it stands for.
    text : str
        The value with its unit, if an answer shows it.
    warning : str
    week : SampledWeek, optional
        The samples, if they have times.
    fixed_share : float
        The share of a number of connections that does not follow the rate.
    named_unit : float
        The unit in the name of the Series, in base units, if the samples were converted from it.
    """

    source: str
    text: str
    warning: str
    week: SampledWeek | None
    fixed_share = 0.0
    named_unit = 1.0

    def __new__(
        cls, value: float, source: str = "", text: str = "", warning: str = "", week: SampledWeek | None = None
    ) -> Self:
        """Return the number with its explanation."""
        number = super().__new__(cls, value)
        number.source = source
        number.text = text
        number.warning = warning
        number.week = week
        return number


class Correction(NamedTuple):
    """What one measurement changes in the model.

    Attributes
    ----------
    resource : str
        The key of [observed], such as "cpu" or "iops".
    observed : float
    modelled : float, optional
        The model's figure for the observed design before the correction; None if the model has none.
    kind : {"factor", "surplus", "value"}
        A factor multiplies the model's figure, and a surplus is added to each operation. A value is an input that the
        plan lacks: a node's capacity, the bytes of an operation, the size of the data, connections per call/s, or the
        cache memory to which a hit ratio belongs.
    amount : float
        The factor, the surplus or the value.
    """

    resource: str
    observed: float
    modelled: float | None
    kind: CorrectionKind
    amount: float

    @property
    def unexplained(self) -> float:
        """What was measured beyond the model's figure; 0 if the model has none."""
        return 0.0 if self.modelled is None else max(self.observed - self.modelled, 0.0)


class GuessedImbalance(NamedTuple):
    """The part of a measurement that the model explains by uneven tokens or leaders, which the plan does not state.

    Attributes
    ----------
    key : str
        The key of [observed], such as "cpu".
    resource : str
        The resource that is corrected. The network has one for each direction.
    demand : ResourceDemand, optional
        What each task uses of the resource; None for stored bytes.
    read_fraction : float
        The share of reads among the requests that reached the nodes.
    scheme : tuple
        The placement scheme and its options. A change of these is a stated reason for another imbalance.
    factor : float
        The measured use of the busiest node, as a multiple of its use with even nodes.
    layout : Design, optional
        The observed brokers of a log.
    """

    key: str
    resource: str
    demand: ResourceDemand | None
    read_fraction: float
    scheme: tuple[object, ...]
    factor: float
    layout: Any = None


@dataclass(frozen=True)
class ObservedDesign:
    """The design and the load at the time of an observation.

    Attributes
    ----------
    rate : float
        Requests per second.
    nodes : int, optional
        None where a provider splits partitions by itself.
    machine : MachineType, optional
    operations : float
        Operations per second of the busiest node.
    system : str
    replicas : int, optional
        None for a component without replicas.
    consistency : str
    read_fraction : float, optional
    has_cache : bool
    memory, data : float, optional
        Bytes of memory and of data on the fullest node.
    cpu_cost : CpuCost, optional
        The CPU times that an observed CPU corrects. They apply to every machine, so a vCPU counts as a vCPU.
    _searched_shards : float, optional
        The shards that each search queried.
    mean_write : tuple of float, optional
        The replicas of the mean write, and its relative CPU time.
    """

    rate: float
    nodes: int | None
    machine: MachineType | None = None
    operations: float = 0.0
    system: str = ""
    replicas: int | None = None
    consistency: str = ""
    read_fraction: float | None = None
    has_cache: bool = False
    memory: float | None = None
    data: float | None = None
    cpu_cost: CpuCost | None = field(default=None, repr=False)
    _searched_shards: float | None = field(default=None, repr=False)
    mean_write: tuple[float, float] | None = field(default=None, repr=False, compare=False)


@dataclass(frozen=True)
class Calibration(OfOneRelease):
    """The corrections from one observation. They apply to every other load, failure, size and machine.

    Attributes
    ----------
    design : ObservedDesign
    corrections : tuple of Correction
    dropped : tuple of Correction
        The corrections that do not apply, because a change names another store or states the corrected input.
    caps : tuple of Correction
        The factors on guessed resources that were not measured. `modelled` is the utilisation of such a resource in
        the observed design, and `observed` is the most that the observation allows.
    replaced_inputs : frozenset of str
        The keys of [observed] whose corrections and caps do not apply, and `LIMITS` for another store.
    network_efficiency : float
        The share of its network that a node can use. An observation can raise it.
    observation : mapping
        The table [observed], as the plan has it.
    plan_tables : mapping
        The tables of the plan as it was read.
    design_tables : mapping
        The tables of the observed design: `plan_tables`, with the context of the observation put over them.
    context_keys : tuple of str
        The keys of the plan whose values the observation states.
    _served_speeds : mapping
        The `iops` and `disk_bandwidth` of the observed load, where these exceed a basic volume that was not stated.
    _raised_limits : frozenset of str
        The keys of the default limits that the observed cluster exceeds, so that they must have been raised.
    _utilisation : float
        That of the busiest node, if a latency was observed.
    _model : Model, optional
        The observed design with its corrections. None for a pool of identical nodes.
    _latency_regions : mapping
        For each observed latency in several regions, those whose clients it can describe.
    _task_scale : float, optional
        The factor on the relative CPU times of the tasks, if the CPU was observed.
    _has_idle_fetches : bool
        Whether the observed writes are too fast to wait for the next fetch of Kafka's followers.
    _log_growth : float
        The factor by which the plan's load enlarges the observed data of a log.
    _imbalances : tuple of GuessedImbalance
    _uncertain_keys : tuple of str
        In a scenario, the keys for which `design_tables` has the median of the range that it was drawn from.
    _earlier_caches : tuple
        The caches of a system that the reads of an observed store had missed.
    """

    design: ObservedDesign
    corrections: tuple[Correction, ...] = ()
    dropped: tuple[Correction, ...] = ()
    caps: tuple[Correction, ...] = ()
    replaced_inputs: frozenset[str] = frozenset()
    network_efficiency: float = NETWORK_EFFICIENCY
    observation: Mapping[str, Any] = field(default_factory=dict, compare=False, repr=False)
    plan_tables: Mapping[str, Any] = field(default_factory=dict, compare=False, repr=False)
    design_tables: Mapping[str, Any] = field(default_factory=dict, compare=False, repr=False)
    context_keys: tuple[str, ...] = field(default=(), compare=False, repr=False)
    _served_speeds: Mapping[str, float] = field(default_factory=dict, compare=False, repr=False)
    _raised_limits: frozenset[str] = field(default=frozenset(), repr=False)
    _utilisation: float = field(default=0.0, compare=False, repr=False)
    _model: Any = field(default=None, compare=False, repr=False)
    _latency_regions: Mapping[str, Sequence[int]] = field(default_factory=dict, compare=False, repr=False)
    _hits: ObservedHits | None = field(default=None, repr=False)
    _task_scale: float | None = field(default=None, repr=False)
    _has_idle_fetches: bool = field(default=False, repr=False)
    _log_growth: float = field(default=1.0, compare=False, repr=False)
    _imbalances: tuple[GuessedImbalance, ...] = field(default=(), repr=False)
    _uncertain_keys: tuple[str, ...] = field(default=(), compare=False, repr=False)
    _earlier_caches: EarlierCaches = field(default=(), compare=False, repr=False)

    @property
    def _hits_in_force(self) -> ObservedHits | None:
        """The observed hit ratio of the cache, unless a change has replaced it."""
        return None if "hits" in self.replaced_inputs else self._hits

    @property
    def _refuted_limits(self) -> frozenset[str]:
        """The keys of the default limits that the observed load exceeded. That says nothing about another store."""
        return frozenset() if LIMITS in self.replaced_inputs else self._raised_limits.union(self._served_speeds)

    def is_from(self, observed: Any) -> bool:
        """Return whether an observation has the same numbers, from the same samples. Others differ at another load."""
        if observed != self.observation:
            return False
        return getattr(observed.get("rate"), "week", None) is getattr(self.observation.get("rate"), "week", None)

    def of(self, resource: str) -> Correction | None:
        """Return the correction for a key of [observed], or None if there is none."""
        return next((correction for correction in self.corrections if correction.resource == resource), None)

    def cap(self, resource: str) -> Correction | None:
        """Return the cap on a resource that was not measured, or None if none applies."""
        if resource in self.replaced_inputs:
            return None
        return next((cap for cap in self.caps if cap.resource == resource), None)

    def factor(self, resource: str) -> float:
        """Return the factor on the model's figure for a key of [observed]; 1 if the correction is not a factor."""
        correction = self.of(resource) or self.cap(resource)
        return correction.amount if correction is not None and correction.kind == "factor" else 1.0

    def value(self, resource: str) -> float | None:
        """Return the input that a key of [observed] defines, or None if it defines none."""
        correction = self.of(resource)
        return correction.amount if correction is not None and correction.kind == "value" else None

    def without(self, resources: Collection[str]) -> Calibration:
        """Return the calibration with all of its corrections in force, except those of some resources."""
        corrections = sorted(self.corrections + self.dropped, key=lambda correction: correction.resource)
        return replace(
            self,
            corrections=tuple(correction for correction in corrections if correction.resource not in resources),
            dropped=tuple(correction for correction in corrections if correction.resource in resources),
            replaced_inputs=frozenset(resources),
        )

    def settles_cpu(self, machine: MachineType | None) -> bool:
        """Return whether the CPU cost on a machine is measured, which it is within the observed family of machines."""
        return self.of("cpu") is not None and not self.on_other_family(machine)

    def on_other_family(self, machine: MachineType | None) -> bool:
        """Return whether a machine is known to have other processors than the observed one."""
        observed_machine = self.design.machine
        if machine is None or observed_machine is None:
            return False
        return _processor(machine.name) != _processor(observed_machine.name)

    def may_have_speed(self, machine: MachineType | None, speed: float) -> bool:
        """Return whether a vCPU of a machine may have a multiple of the observed speed.

        A newer generation of the same series and architecture is not slower.
        """
        if machine is None or self.design.machine is None or not self.on_other_family(machine):
            return False
        names = machine.name, self.design.machine.name
        is_newer = is_successor(*names) and generation_of(names[0]) > generation_of(names[1])
        return speed > 1 or not is_newer or architecture_of(names[0]) != architecture_of(names[1])


def _processor(name: str) -> str:
    """Return what the machines with the same processors share in their names.

    Examples
    --------
    >>> [_processor(name) for name in ("db.r6g.large", "r6g.large.search", "n2-highmem-8", "Standard_E8ds_v5")]
    ['r6g', 'r6g', 'n2', 'Standard_Eds_v5']
    """
    return family_of(name).removeprefix("express.").partition("-")[0]
