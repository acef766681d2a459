"""Does a cluster meet its targets, what fails first, and which design is the cheapest that meets them?

A plan describes a workload, a cluster and its targets. Load one from a file with `read_plan`, or build it from the same
tables in Python with `Plan.of`.

- `evaluate` checks the targets, `compare` shows plans side by side, and `forecast` adds up their orders and costs.
- `explore` compares designs at their minimum size, `optimize` finds the cheapest, and `pareto` the Pareto-optimal ones.
- `max_utilisation` finds the highest utilisation within a latency limit.
- `simulate_scenarios` estimates the probability of meeting all targets under uncertain inputs, and `optimize_robust`
  finds the cheapest design for a required probability. `sensitivity` ranks the inputs by their effect.
- `interactive` shows a plan with sliders.
- `fit_plan` derives a plan from a load test, `observe` compares a running cluster with its plan, and `export` writes
  alert rules, dashboards and load tests.

>>> from scalemodel.plan import Plan
>>> plan = Plan.of(
...     system="cassandra",
...     workload={"rate": 30_000, "peak": 2.2, "read_fraction": 0.7, "objects": 400_000_000, "alpha": 0.8},
...     cluster={"nodes": 24, "zones": 3, "capacity": 15_000},
...     targets={"utilisation": "70%", "tolerate": "zone"},
... )
>>> evaluation = plan.evaluate()
>>> evaluation.holds, round(evaluation.headroom, 2)
(True, 0.17)
"""

from .._base.lazy import import_on_use
lazy from ..workload import Workload as Workload
lazy from .cache_target import CacheTarget as CacheTarget
lazy from .cluster_model.state.state import Model as Model
lazy from .cluster_model.state.state import State as State
lazy from .evaluation.cluster_evaluation import Evaluation as Evaluation
lazy from .evaluation.evaluate import evaluate as evaluate
lazy from .evaluation.option import Option as Option
lazy from .evaluation.options import Options as Options
lazy from .evaluation.scenarios.odds import Odds as Odds
lazy from .evaluation.scenarios.odds import simulate_scenarios as simulate_scenarios
lazy from .exports import LoadTest as LoadTest
lazy from .exports import export as export
lazy from .fitting.cluster import Fitted as Fitted
lazy from .fitting.cluster import fit_plan as fit_plan
lazy from .fitting.system import FittedSystem as FittedSystem
lazy from .fitting.system import fit_system as fit_system
lazy from .lessons.lesson import Lesson as Lesson
lazy from .monitoring.metrics import Metrics as Metrics
lazy from .monitoring.observed import Observed as Observed
lazy from .monitoring.observed import observe as observe
lazy from .parameters import with_parameters as with_parameters
lazy from .plan import Plan as Plan
lazy from .plan import read_plan as read_plan
lazy from .portfolio.portfolio import Portfolio as Portfolio
lazy from .portfolio.portfolio import forecast as forecast
lazy from .quantity import Quantiles as Quantiles
lazy from .report.sliders import interactive as interactive
lazy from .search.comparison.comparing import compare as compare
lazy from .search.designs.designs import Designs as Designs
lazy from .search.designs.exploration import explore as explore
lazy from .search.designs.optimum import optimize as optimize
lazy from .search.designs.optimum import optimize_robust as optimize_robust
lazy from .search.designs.pareto_front import pareto as pareto
lazy from .search.sensitivity.sensitivity import Tornado as Tornado
lazy from .search.sensitivity.sensitivity import sensitivity as sensitivity
lazy from .search.sensitivity.utilisation_limit import Fullness as Fullness
lazy from .search.sensitivity.utilisation_limit import max_utilisation as max_utilisation
lazy from .system_plan import SystemPlan as SystemPlan

import_on_use(__name__)
