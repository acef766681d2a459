"""Client resilience: timeouts, retries, hedging, circuit breakers and idempotency.

`simulate_outage` shows whether servers recover from an outage when clients follow a `Policy`. `metastability_map`
covers many loads and outage durations, `compare_policies` covers several policies, and `amplification` gives the retry
amplification across layers. Hedged requests shorten the tail but add load: `hedged_under_load` includes both effects,
`break_even_utilisation` is the highest utilisation at which hedging helps, and `learned_hedge` models an adaptive
delay. `SpeculativeReads` finds the best delay for speculative reads of a replicated store. `replay` runs a circuit
breaker (`Resilience4j`, `Hystrix`, `Consecutive`) on recorded calls, and `tune` finds its settings. `Delivery` gives
the probability of duplicate calls, which an `IdempotencyStore` prevents.

>>> from scalemodel.resilience import Policy, Retries, TokenBudget, simulate_outage
>>> print(simulate_outage(capacity=10_000, rate=5_000, policy=Policy(retries=Retries(3))).title)
Not recovered 10 min after an outage of 10 s: the load is 15k calls/s and the capacity is 10k
>>> print(simulate_outage(capacity=10_000, rate=5_000, policy=Policy(retries=Retries(3), budget=TokenBudget())).title)
Recovered 10 s after an outage of 10 s
"""

from .._base.type_checks import check_kinds
lazy from .breaker_tuning import Tuning as Tuning
lazy from .breaker_tuning import tune as tune
lazy from .breakers import Consecutive as Consecutive
lazy from .breakers import Hystrix as Hystrix
lazy from .breakers import Resilience4j as Resilience4j
lazy from .contention import Contended as Contended
lazy from .contention import contended_writes as contended_writes
lazy from .hedging_under_load import LearnedHedge as LearnedHedge
lazy from .hedging_under_load import LoadedHedge as LoadedHedge
lazy from .hedging_under_load import break_even_utilisation as break_even_utilisation
lazy from .hedging_under_load import hedged_under_load as hedged_under_load
lazy from .hedging_under_load import learned_hedge as learned_hedge
lazy from .idempotency import Delivery as Delivery
lazy from .idempotency import key_lifetime as key_lifetime
lazy from .idempotency_store import IdempotencyStore as IdempotencyStore
lazy from .metastability import MetastabilityMap as MetastabilityMap
lazy from .metastability import critical_load as critical_load
lazy from .metastability import metastability_map as metastability_map
lazy from .policy import AdaptiveLimit as AdaptiveLimit
lazy from .policy import CoDel as CoDel
lazy from .policy import Policy as Policy
lazy from .policy import Retries as Retries
lazy from .policy import TokenBudget as TokenBudget
lazy from .policy import WindowBudget as WindowBudget
lazy from .policy import amplification as amplification
lazy from .policy_comparison import PolicyComparison as PolicyComparison
lazy from .policy_comparison import compare_policies as compare_policies
lazy from .recorded_calls import replay as replay
lazy from .recovery import Recovery as Recovery
lazy from .recovery import simulate_outage as simulate_outage
lazy from .resilience4j_settings import to_resilience4j as to_resilience4j
lazy from .speculative_reads import SpeculativeReads as SpeculativeReads

check_kinds(__name__)
