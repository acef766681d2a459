"""The planner: situations, checks, headroom and the smallest fix, for any model that implements `interface`.

Models only measure and propose changes. Everything that judges a plan is here, and none of it knows a store.

These things keep searches fast:

- No search runs inside a search. Under another guess, a question sizes only nodes alone and the recommended option
  (`Decision._rechecked`). If its decision needs a search of its own, it overrides `_gist_of` with a check.
- Rivals are ruled out by a bound. A cache needs at least the nodes of a larger one, and a volume costs at least as much
  as with its included speeds.
- A target that no size can meet, such as a latency below the round trip, leaves a knob without values. If no remedy
  shortens that latency, the search ends.
- A check is skipped if it passes under a higher load with the same failure (`covers`), or judged by a bound (`meets`).
  `tests/invariants/test_covered_checks.py` compares both with the full table.
- Equal clusters share their results, and the headroom of a model is computed once.
- A candidate is priced by arithmetic before it is checked. It is checked only at sizes that it can afford.
- The optional parts of a search share a `DesignAllowance`. The number of nodes is always searched in full.
- A knob or a remedy carries the function that applies it, so a search does not read the file for each candidate.
- A system is split into groups of components that share nothing. Each group is searched alone, and its measurements are
  cached by value. A group with users is first checked as if they never waited, which is a cheap upper bound.
- The work of a node does not depend on its machine, so one calculation per layout and size gives a lower bound on the
  cost of every machine. Designs are checked from the lowest bound up, until none can beat the best. `python
  tests/invariants/tools/screened_searches.py` compares it with sizing every design.
"""
