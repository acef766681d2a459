"""Cache hit rates, sizing, staleness and the load on the origin.

- `simulate` replays a `Trace` through one cache, sized in objects or bytes, and `sweep` through several. `catalogue`
  lists the 20 eviction policies. An `Admission` decides which missed objects are stored.
- `miss_ratio_curve` gives the miss ratio at every size, `compare_curves` compares several policies, and `cache_cost`
  finds the size with the lowest total cost.
- A curve's ``size_for(hit_ratio=0.8)`` gives the size for a target. ``trace.describe()`` has a trace's Zipf exponent.
- `observed_curve` estimates that curve from the hit ratio of a running cache.
- `che` and `che_curve` need only a popularity distribution, not a trace. So do `expiring_lru` and `ttl_cache` for
  caches with expiry, and `cache_tree` and `tandem` for cache hierarchies. `model_error` checks Che's model on a trace.
- `freshness` counts stale reads under each write strategy.
- `delayed_hits`, `stampede`, `warm_up` and `Misses` describe the load on the origin.

>>> from scalemodel.cache import Zipf, irm_trace, simulate
>>> trace = irm_trace(Zipf(10_000, alpha=1.0), requests=100_000)
>>> round(simulate(trace, "s3fifo", 1000).miss_ratio, 2)
0.27
"""

from .._base.type_checks import check_kinds
lazy from ..workload import Trace as Trace
lazy from ..workload import TraceDescription as TraceDescription
lazy from ..workload import Zipf as Zipf
lazy from ..workload import irm_trace as irm_trace
lazy from .admission import AdaptSize as AdaptSize
lazy from .admission import Admission as Admission
lazy from .admission import Bloom as Bloom
lazy from .admission import Probability as Probability
lazy from .admission import SizeLimit as SizeLimit
lazy from .admission import SizeProbability as SizeProbability
lazy from .admission import TinyLFU as TinyLFU
lazy from .che_error import ModelError as ModelError
lazy from .che_error import model_error as model_error
lazy from .che_model import CheResult as CheResult
lazy from .che_model import che as che
lazy from .cold_start import WarmUp as WarmUp
lazy from .cold_start import warm_up as warm_up
lazy from .cost import CacheCost as CacheCost
lazy from .cost import cache_cost as cache_cost
lazy from .curve import MissRatioCurve as MissRatioCurve
lazy from .exact import exact_lru as exact_lru
lazy from .expiring import ExpiringResult as ExpiringResult
lazy from .expiring import expiring_lru as expiring_lru
lazy from .fetch_delay import DelayedHits as DelayedHits
lazy from .fetch_delay import delayed_hits as delayed_hits
lazy from .invalidation import FreshnessResult as FreshnessResult
lazy from .invalidation import compare_freshness as compare_freshness
lazy from .invalidation import freshness as freshness
lazy from .law_curve import che_curve as che_curve
lazy from .misses import Misses as Misses
lazy from .network import CacheNetwork as CacheNetwork
lazy from .network import cache_tree as cache_tree
lazy from .network import tandem as tandem
lazy from .observed_hits import observed_curve as observed_curve
lazy from .policies import POLICIES as POLICIES
lazy from .policies import Policy as Policy
lazy from .policies import catalogue as catalogue
lazy from .policy_curves import PolicyCurves as PolicyCurves
lazy from .policy_curves import compare_curves as compare_curves
lazy from .replay import CacheResult as CacheResult
lazy from .replay import simulate as simulate
lazy from .replay import sweep as sweep
lazy from .stampedes import Stampede as Stampede
lazy from .stampedes import expiry_wave as expiry_wave
lazy from .stampedes import stampede as stampede
lazy from .streamed_curve import read_lru_curve as read_lru_curve
lazy from .trace_curve import miss_ratio_curve as miss_ratio_curve
lazy from .ttl import TTLResult as TTLResult
lazy from .ttl import ttl_cache as ttl_cache
lazy from .write_strategies import STRATEGIES as STRATEGIES

check_kinds(__name__)
