"""Measurements of real systems: load tests, logs and monitoring data, with error bounds on percentiles.

- `read` accepts the files of 21 load testing and monitoring tools, logs, and any table with named columns. It returns a
  `Measurement` with `requests`, `failures` and `percentile(p)`. A percentile is a range, because buckets and rounding
  limit its precision.
- `coordinated_omission` adds the requests that a load test omitted while its users waited.
- `MeasuredLoad` estimates the rate, the peak and the share of reads, each with an interval, for `plan.fit_plan`.
  `PrometheusServer` queries a running server.
- `bench` measures the CPU time per operation of a Redis or PostgreSQL server. `fit_cpu` derives it from the metrics of
  any store.
- `histogram_quantile`, `native_quantile`, `rate` and `increase` give the same results as Prometheus.

>>> from scalemodel.measured import Measurement
>>> test = Measurement([0.010, 0.012, 0.011, 0.250], ok=[True, True, True, False])
>>> test.requests, test.failures, test.percentile(0.5)
(4, 1, (0.011, 0.012))
"""

from typing import TYPE_CHECKING

from .._base.type_checks import check_kinds

if TYPE_CHECKING:
    from .agreement import Agreement as Agreement
    from .agreement import Figures as Figures
    from .benchmark.result import Benchmark as Benchmark
    from .benchmark.run import bench as bench
    from .cpu_cost import CpuCost as CpuCost
    from .cpu_regression import CpuFit as CpuFit
    from .cpu_regression import fit_cpu as fit_cpu
    from .formats import read as read
    from .load import Estimate as Estimate
    from .load import MeasuredLoad as MeasuredLoad
    from .measurement import Measurement as Measurement
    from .omission import CoordinatedOmission as CoordinatedOmission
    from .omission import coordinated_omission as coordinated_omission
    from .prometheus_server import PrometheusServer as PrometheusServer
    from .promql import histogram_quantile as histogram_quantile
    from .promql import increase as increase
    from .promql import native_quantile as native_quantile
    from .promql import rate as rate
    from .runs import together as together

check_kinds(__name__)
