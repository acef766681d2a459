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

from typing import TYPE_CHECKING

from .._base.type_checks import check_kinds

if TYPE_CHECKING:
    from ..workload import Trace as Trace
    from ..workload import TraceDescription as TraceDescription
    from ..workload import Zipf as Zipf
    from ..workload import irm_trace as irm_trace
    from .admission import AdaptSize as AdaptSize
    from .admission import Admission as Admission
    from .admission import Bloom as Bloom
    from .admission import Probability as Probability
    from .admission import SizeLimit as SizeLimit
    from .admission import SizeProbability as SizeProbability
    from .admission import TinyLFU as TinyLFU
    from .che_error import ModelError as ModelError
    from .che_error import model_error as model_error
    from .che_model import CheResult as CheResult
    from .che_model import che as che
    from .cold_start import WarmUp as WarmUp
    from .cold_start import warm_up as warm_up
    from .cost import CacheCost as CacheCost
    from .cost import cache_cost as cache_cost
    from .curve import MissRatioCurve as MissRatioCurve
    from .exact import exact_lru as exact_lru
    from .expiring import ExpiringResult as ExpiringResult
    from .expiring import expiring_lru as expiring_lru
    from .fetch_delay import DelayedHits as DelayedHits
    from .fetch_delay import delayed_hits as delayed_hits
    from .invalidation import FreshnessResult as FreshnessResult
    from .invalidation import compare_freshness as compare_freshness
    from .invalidation import freshness as freshness
    from .law_curve import che_curve as che_curve
    from .misses import Misses as Misses
    from .network import CacheNetwork as CacheNetwork
    from .network import cache_tree as cache_tree
    from .network import tandem as tandem
    from .observed_hits import observed_curve as observed_curve
    from .policies import POLICIES as POLICIES
    from .policies import Policy as Policy
    from .policies import catalogue as catalogue
    from .policy_curves import PolicyCurves as PolicyCurves
    from .policy_curves import compare_curves as compare_curves
    from .replay import CacheResult as CacheResult
    from .replay import simulate as simulate
    from .replay import sweep as sweep
    from .stampedes import Stampede as Stampede
    from .stampedes import expiry_wave as expiry_wave
    from .stampedes import stampede as stampede
    from .streamed_curve import read_lru_curve as read_lru_curve
    from .trace_curve import miss_ratio_curve as miss_ratio_curve
    from .ttl import TTLResult as TTLResult
    from .ttl import ttl_cache as ttl_cache
    from .write_strategies import STRATEGIES as STRATEGIES

check_kinds(__name__)
