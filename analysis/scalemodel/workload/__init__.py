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

from typing import TYPE_CHECKING

from .._base.type_checks import check_kinds

if TYPE_CHECKING:
    from .load import ConstantLoad as ConstantLoad
    from .load import Load as Load
    from .load import ScaledLoad as ScaledLoad
    from .load import SumLoad as SumLoad
    from .load_shapes import DiurnalLoad as DiurnalLoad
    from .load_shapes import EmpiricalLoad as EmpiricalLoad
    from .load_shapes import SpikeLoad as SpikeLoad
    from .model import Workload as Workload
    from .popularity import Empirical as Empirical
    from .popularity import Groups as Groups
    from .popularity import HotSet as HotSet
    from .popularity import Popularity as Popularity
    from .popularity import Uniform as Uniform
    from .popularity import Zipf as Zipf
    from .sizes import ConstantSize as ConstantSize
    from .sizes import EmpiricalSize as EmpiricalSize
    from .sizes import LogNormalSize as LogNormalSize
    from .sizes import ObjectSize as ObjectSize
    from .streaming import count_keys as count_keys
    from .synthetic import irm_trace as irm_trace
    from .synthetic import synthetic_trace as synthetic_trace
    from .trace import Trace as Trace
    from .trace import TraceDescription as TraceDescription

check_kinds(__name__)
