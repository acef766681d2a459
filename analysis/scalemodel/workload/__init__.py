"""Workloads: request rates, key popularity, object sizes and traces, as used by all the models.

- `Workload` combines a rate, a read fraction, a popularity distribution and object sizes.
- Key popularity (`Popularity`): `Zipf`, `Uniform`, `HotSet` and `Empirical` (from counts or a trace).
- Object sizes in bytes (`ObjectSize`): `ConstantSize`, `LogNormalSize` and `EmpiricalSize`.
- Requests per second over time (`Load`): `ConstantLoad`, `DiurnalLoad`, `SpikeLoad`, `EmpiricalLoad`, and their sums
  (`SumLoad`) and multiples (`ScaledLoad`).
- Sequences of requests (`Trace`): recorded (`Trace.read`) or generated (`irm_trace`, `synthetic_trace`).
  `count_keys` counts the keys of a trace without loading it into memory.

>>> from scalemodel.workload import Workload, Zipf
>>> workload = Workload(50_000, read_fraction=0.9, popularity=Zipf(10**7, 0.99), object_size=1000)
>>> workload.read_rate, workload.data_bytes
(45000.0, 10000000000.0)
"""

from .._base.type_checks import check_kinds
lazy from .load import ConstantLoad as ConstantLoad
lazy from .load import Load as Load
lazy from .load import ScaledLoad as ScaledLoad
lazy from .load import SumLoad as SumLoad
lazy from .load_shapes import DiurnalLoad as DiurnalLoad
lazy from .load_shapes import EmpiricalLoad as EmpiricalLoad
lazy from .load_shapes import SpikeLoad as SpikeLoad
lazy from .model import Workload as Workload
lazy from .popularity import Empirical as Empirical
lazy from .popularity import Groups as Groups
lazy from .popularity import HotSet as HotSet
lazy from .popularity import Popularity as Popularity
lazy from .popularity import Uniform as Uniform
lazy from .popularity import Zipf as Zipf
lazy from .sizes import ConstantSize as ConstantSize
lazy from .sizes import EmpiricalSize as EmpiricalSize
lazy from .sizes import LogNormalSize as LogNormalSize
lazy from .sizes import ObjectSize as ObjectSize
lazy from .streaming import count_keys as count_keys
lazy from .synthetic import irm_trace as irm_trace
lazy from .synthetic import synthetic_trace as synthetic_trace
lazy from .trace import Trace as Trace
lazy from .trace import TraceDescription as TraceDescription

check_kinds(__name__)
