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

from .._base.type_checks import check_kinds
lazy from .agreement import Agreement as Agreement
lazy from .agreement import Figures as Figures
lazy from .benchmark.result import Benchmark as Benchmark
lazy from .benchmark.run import bench as bench
lazy from .cpu_cost import CpuCost as CpuCost
lazy from .cpu_regression import CpuFit as CpuFit
lazy from .cpu_regression import fit_cpu as fit_cpu
lazy from .formats import read as read
lazy from .load import Estimate as Estimate
lazy from .load import MeasuredLoad as MeasuredLoad
lazy from .measurement import Measurement as Measurement
lazy from .omission import CoordinatedOmission as CoordinatedOmission
lazy from .omission import coordinated_omission as coordinated_omission
lazy from .prometheus_server import PrometheusServer as PrometheusServer
lazy from .promql import histogram_quantile as histogram_quantile
lazy from .promql import increase as increase
lazy from .promql import native_quantile as native_quantile
lazy from .promql import rate as rate
lazy from .runs import together as together

check_kinds(__name__)
