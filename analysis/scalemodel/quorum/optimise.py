"""Optimal strategies for an objective under limits, found by one or a few linear programs.

With constant latencies, all measures are linear in the shares of `flows`, so one program is enough. With random
latencies, each quorum has its own probability of being late, and there may be too many quorums to list. The program
then starts with a few quorums, and adds those that its dual prices show to be improvements, until none is left (column
generation).
"""

import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Literal, get_args

import numpy as np

from .._base.arrays import Bools, Floats
from .._base.check import duration, number, one_of, quoted, share, whole
from .._base.same_time import SAME_TIME
from ..errors import InputError
from .cheapest_quorums import cheapest_quorum_of, improving_quorums
from .diagram import minimal_sets
from .expression import Expression, Node, aligned
from .flows import ColumnSide, FlowSide, Picks, flow_of
from .latency import Picked, QuorumLatency, constant_latencies, log_in_time, warn_about_dependent_nodes
from .linear_program import Sides, Solution, minimise
from .read_fraction import Mix

type Goal = Literal["load", "network", "latency", "percentile", "cost"]
GOALS = get_args(Goal.__value__)

MAX_QUORUMS = 20_000
"""Maximum number of minimal quorums per side that can be listed explicitly."""

MAX_EDGES = 3_000
"""Maximum number of decision diagram variables solved as one program. Larger diagrams use column generation."""

OPTIMALITY_GAP = 1e-7
"""Column generation stops when the remaining gain, relative to the objective, is at most this."""

TOLERANCE = 1e-9
"""Relative differences from a limit or the objective below this are treated as rounding errors."""


class Infeasible(InputError):
    """No strategy meets the limits."""


@dataclass(frozen=True)
class Task:
    """The objective that a strategy minimises, and the limits that it must meet."""

    goal: str
    limits: Mapping[str, float]
    """Limits on ``load``, ``network``, ``latency``, ``cost`` and ``late`` (the fraction slower than `late_after`)."""
    late_after: float | None = None
    """In seconds."""
    quantile: float = 0.0
    """For the goal ``percentile``: the quantile of latency to minimise, such as 0.99."""
    quantile_limit: float = math.inf
    """For the goal ``percentile``: the limit on that quantile, in seconds."""

    @classmethod
    def of(cls, goal: str, limits: Mapping[str, float | None], percentile: Any) -> Task:
        """Check the options of `QuorumSystem.strategy`; limits that are None are left out."""
        one_of(goal, "optimize", GOALS)
        checked_limits = {
            name: (duration if name == "latency" else number)(limit, f"{name}_limit")
            for name, limit in limits.items()
            if limit is not None
        }
        if goal in checked_limits:
            raise InputError(f"{goal}_limit cannot be set when optimize is {goal!r}; omit one of them")
        if percentile is None:
            if goal == "percentile":
                raise InputError("optimize='percentile' needs a percentile, such as percentile=0.99")
            return cls(goal, checked_limits)
        is_pair = isinstance(percentile, Sequence) and len(percentile) == 2
        if not is_pair and goal != "percentile":
            raise InputError(
                f"percentile must be a pair of a fraction and seconds, such as (0.99, 0.020) (got {quoted(percentile)})"
            )
        quantile = share(percentile[0] if is_pair else percentile, "the fraction in percentile", ends=False)
        time = duration(percentile[1], "the time in percentile") if is_pair else math.inf
        time *= 1 + SAME_TIME  # a response at the limit is in time, however it was rounded
        if goal == "percentile":
            return cls(goal, checked_limits, quantile=quantile, quantile_limit=time)
        return cls(goal, {**checked_limits, "late": 1 - quantile}, late_after=time)


class Optimiser:
    """Finds the best strategies of one system, for one mix of requests and number of failures to tolerate.

    Parameters
    ----------
    reads, writes : Expression
        The quorums.
    nodes : sequence of Node
        All nodes.
    mix : Mix
        The mix of reads and writes.
    f : int
        Number of members of a picked set that can fail.
    pricing : bool
        If the limits cannot be met, also solve the program that exceeds them least. A search needs its prices.

    Attributes
    ----------
    solution : Solution
        The solution of the last program. The attribute `met_limits` is True if it met the limits.
    """

    def __init__(
        self, reads: Expression, writes: Expression, nodes: Sequence[Node], mix: Mix, f: int, pricing: bool = False
    ) -> None:
        self.expressions = reads, writes
        self.nodes = nodes
        self.mix = mix
        self.pricing = pricing
        self.f = whole(f, "f (the number of failures to tolerate)", 0)
        for side, expression in (("read", reads), ("write", writes)):
            if self.f > expression.resilience:
                raise InputError(
                    f"f must be at most {expression.resilience}, the {side} resilience of the system (got {f})"
                )
        self.solution: Solution | None = None
        self.met_limits = False
        self._quorum_pools: list[dict[bytes, Bools]] = [{}, {}]

    @cached_property
    def latencies(self) -> Floats | None:
        """The latencies of the nodes, or None if one is random."""
        warn_about_dependent_nodes(self.nodes)
        return constant_latencies(self.nodes)

    @cached_property
    def times(self) -> Floats | None:
        """The different latencies in order, or None if one is random."""
        return None if self.latencies is None else np.unique(self.latencies)

    def best(self, task: Task) -> tuple[Picks, Picks]:
        """Return the chosen quorums and their probabilities, for reads and for writes.

        Raises
        ------
        Infeasible
            The message names the limit that cannot be met, and the closest achievable value.
        """
        picks = self.attempt(task)
        if picks is None:
            raise Infeasible(self._explain(task.limits, task.late_after))
        if (
            task.quantile_limit < math.inf
            and (best_latency := self._quantile(picks, task.quantile)) > task.quantile_limit
        ):
            raise Infeasible(
                f"the p{100 * task.quantile:g} latency is limited to {task.quantile_limit:g} s, but the best strategy "
                f"has {best_latency:.6g} s"
            )
        return picks

    def attempt(self, task: Task, cutoff: float = math.inf) -> tuple[Picks, Picks] | None:
        """Return the best picks, or None if the limits cannot be met or the optimum is not less than `cutoff`."""
        if task.goal == "percentile":
            return self._minimise_quantile(task.quantile, task.limits, cutoff)
        solution = self.solve(task.goal, task.limits, task.late_after)
        return None if solution is None or solution.value >= cutoff else solution.picks

    def _minimise_quantile(self, p: float, limits: Mapping[str, float], cutoff: float) -> tuple[Picks, Picks] | None:
        """Return the picks that minimise the `p` quantile of latency."""
        if cutoff < math.inf:
            solution = self.solve("late", limits, cutoff)
            if solution is None or solution.value > (1 - p) * (1 - TOLERANCE):
                return None
        initial_solution = self.solve("load" if "load" in limits else "network", limits, None)
        if initial_solution is None:
            return None
        best_picks = initial_solution.picks
        if self.times is not None:
            low, high = 0, len(self.times)
            while low < high:
                middle = (low + high) // 2
                trial_solution = self.solve("late", limits, float(self.times[middle]))
                if trial_solution is None:
                    return None
                if trial_solution.value <= (1 - p) + TOLERANCE:
                    high = middle
                    best_picks = trial_solution.picks
                else:
                    low = middle + 1
            return best_picks
        best_time = self._quantile(best_picks, p)
        for gap in (1e-1, 1e-3, OPTIMALITY_GAP):  # coarse steps first
            # A faster strategy must be in time before a point mass at the best time so far.
            while (trial_solution := self.solve("late", limits, best_time * (1 - SAME_TIME), gap)) is not None:
                trial_time = self._quantile(trial_solution.picks, p)
                if trial_time >= best_time * (1 - max(gap * 1e-2, 1e-10)):
                    break
                best_picks = trial_solution.picks
                best_time = trial_time
        return best_picks

    def _quantile(self, picks: tuple[Picks, Picks], p: float) -> float:
        """Return the `p` quantile of latency."""
        return float(QuorumLatency.of(self.expressions, self.nodes, self.mix, picks).quantile(p))

    def solve(
        self, goal: str, limits: Mapping[str, float], late_after: float | None, gap: float = OPTIMALITY_GAP
    ) -> Solution | None:
        """Return the optimal solution, or None if the limits cannot be met."""
        measure_names = {goal, *limits}
        if "latency" not in measure_names and "late" not in measure_names:
            flow_sides = self._flow_sides(measure_names, None)
            if max(side.size for side in flow_sides) <= MAX_EDGES:
                return self._solve_program(flow_sides, goal, limits)
            return self._solve_by_column_generation(goal, limits, None, gap)
        if self.times is not None:
            return self._solve_program(self._flow_sides(measure_names, late_after), goal, limits)
        if "latency" in measure_names or self.f:
            return self._solve_program(self._column_sides(self._minimal_sets, measure_names, late_after), goal, limits)
        return self._solve_by_column_generation(goal, limits, late_after, gap)

    def _solve_program(
        self, sides: Sides, goal: str, limits: Mapping[str, float], excess: bool = False
    ) -> Solution | None:
        solution = minimise(sides, self.nodes, self.mix, goal, limits, excess)
        if solution is None and self.pricing:
            self.solution = minimise(sides, self.nodes, self.mix, goal, limits, excess=True)
        elif solution is not None:
            self.solution = solution
        self.met_limits = solution is not None and not excess
        return solution

    def _flow_sides(self, measure_names: Iterable[str], late_after: float | None) -> Sides:
        """Return both sides as flows, with one copy per latency threshold if latency matters."""
        deadlines = [math.inf] if late_after is None else [late_after, math.inf]
        if "latency" in measure_names:
            assert self.times is not None
            deadlines = self.times.tolist()
        symmetric = aligned(*self.expressions)
        sides = []
        for expression in self.expressions:
            flows = [
                (deadline, flow_of(expression, self.nodes, self.f, self._answered_by(deadline), symmetric))
                for deadline in deadlines
            ]
            feasible_flows = [(deadline, flow) for deadline, flow in flows if flow is not None]
            measures = {}
            if "latency" in measure_names:
                measures["latency"] = [deadline for deadline, _ in feasible_flows]
            if late_after is not None:
                measures["late"] = [float(deadline > late_after) for deadline, _ in feasible_flows]
            sides.append(FlowSide([flow for _, flow in feasible_flows], self.nodes, measures))
        return sides[0], sides[1]

    def _answered_by(self, time: float) -> set[Node] | None:
        """Return the nodes of constant latency that have answered by then, None if all have."""
        if time == math.inf:
            return None
        assert self.latencies is not None
        responders = {node for node, latency in zip(self.nodes, self.latencies, strict=True) if latency <= time}
        return None if len(responders) == len(self.nodes) else responders

    @cached_property
    def _cheapest_quorum_finders(self) -> list[Callable[[Floats], Bools]]:
        return [cheapest_quorum_of(side, self.nodes, self.f) for side in self.expressions]

    @cached_property
    def _minimal_sets(self) -> list[Bools]:
        """The minimal sets of both sides."""
        advice = (
            "random latencies need the full list here, so use constant latencies, or f=0 and a percentile instead of "
            "the mean"
        )
        return [minimal_sets(side, self.nodes, self.f, MAX_QUORUMS, advice) for side in self.expressions]

    def _column_sides(self, quorums: Sequence[Bools], measure_names: Iterable[str], late_after: float | None) -> Sides:
        sides = []
        for expression, rows in zip(self.expressions, quorums, strict=True):
            measures = {}
            picked = Picked(expression, self.nodes, rows, minimal=self.f == 0)
            if "latency" in measure_names:
                measures["latency"] = picked.means()
            if late_after is not None:
                measures["late"] = picked.tails(np.array([late_after]))[1][:, 0]
            sides.append(ColumnSide(rows, self.nodes, measures))
        return sides[0], sides[1]

    def _solve_by_column_generation(
        self, goal: str, limits: Mapping[str, float], late_after: float | None, max_gap: float
    ) -> Solution | None:
        """Solve by column generation: first to meet the limits, then to optimise the goal."""
        n = len(self.nodes)
        slowness = np.zeros(n)
        seed_weights = [np.ones(n)]  # the cheapest quorum under each of these weights starts the pool
        if late_after is not None:
            slowness = np.minimum(-log_in_time(self.nodes, np.array([late_after]))[:, 0], 700.0)
            seed_weights.append(slowness)
            self._seed_pool(goal, limits, slowness)
        else:
            seed_weights += list(1 + n * (1 - np.eye(n)))
        for pool, cheapest in zip(self._quorum_pools, self._cheapest_quorum_finders, strict=True):
            pool |= {quorum.tobytes(): quorum for quorum in map(cheapest, seed_weights)}
        measure_names = {goal, *limits}
        for excess in (True, False) if limits else (False,):
            while True:
                quorums = [np.array(list(pool.values())) for pool in self._quorum_pools]
                solution = self._solve_program(
                    self._column_sides(quorums, measure_names, late_after), goal, limits, excess
                )
                assert solution is not None or not excess
                if solution is None or (excess and solution.value <= TOLERANCE):
                    break
                weights = solution.prices.of_nodes(self.nodes, self.mix)
                late_price = solution.prices.measures.get("late", 0.0)
                gap = 0.0
                pool_size = sum(map(len, self._quorum_pools))
                for side, request_share in enumerate((self.mix.reads, self.mix.writes)):
                    quorum_value = solution.prices.normalisation[side]
                    improvements = improving_quorums(
                        self._cheapest_quorum_finders[side],
                        weights[side],
                        slowness,
                        late_price * request_share,
                        quorum_value,
                    )
                    gap += max([gain for gain, _ in improvements], default=0.0)
                    self._quorum_pools[side] |= {quorum.tobytes(): quorum for _, quorum in improvements}
                if gap <= max_gap * max(solution.scaled_value, 1e-3) or sum(map(len, self._quorum_pools)) == pool_size:
                    break  # `gap` is an upper bound on the remaining gain
            if solution is None or (excess and solution.value > TOLERANCE):
                return None
        assert solution is not None
        self._quorum_pools = [{quorum.tobytes(): quorum for quorum in quorums} for quorums, _ in solution.picks]
        return solution

    def _seed_pool(self, goal: str, limits: Mapping[str, float], slowness: Floats) -> None:
        """Add good quorums to the pool: E[P(in time)] >= exp(-E[slowness]), and slowness is linear in the shares."""
        sides = self._flow_sides({goal, *limits}, None)
        for side in sides:
            shares = side.shares
            total_slowness = np.bincount(shares.columns, shares.values * slowness[shares.rows], side.size)
            side.measures["late"] = total_slowness.astype(np.float64)
        linear_limits = {name: -math.log1p(-limit) if name == "late" else limit for name, limit in limits.items()}
        solution = minimise(sides, self.nodes, self.mix, goal, linear_limits)
        if solution is not None:
            for pool, (quorums, _) in zip(self._quorum_pools, solution.picks, strict=True):
                pool |= {quorum.tobytes(): quorum for quorum in quorums}

    def _explain(self, limits: Mapping[str, float], late_after: float | None) -> str:
        """Describe the limit that cannot be met, and the closest achievable value."""
        unconstrained_optima = {name: self.solve(name, {}, late_after) for name in limits}
        for name, limit in limits.items():
            optimum = unconstrained_optima[name]
            assert optimum is not None
            if optimum.value > limit * (1 + TOLERANCE):
                best_text = _describe_optimum(name, optimum.value)
                return f"{_describe_limit(name, limit, late_after)}, but the best strategy has {best_text}"
        optimum_texts = []
        for name in limits:
            other_limits = {other: limit for other, limit in limits.items() if other != name}
            optimum = self.solve(name, other_limits, late_after)
            if optimum is not None:
                optimum_texts.append(_describe_optimum(name, optimum.value))
        limits_text = " and ".join(_describe_limit(name, limit, late_after) for name, limit in limits.items())
        if not optimum_texts:
            return f"{limits_text}, but no strategy meets even two of these limits at once; relax the limits"
        return (
            f"{limits_text}, but no strategy meets all limits; within the other limits, the best strategy has "
            f"{', or '.join(optimum_texts)}"
        )


_MEASURE_LABELS = {"load": "load", "network": "network load", "cost": "cost", "latency": "mean latency"}


def _describe_limit(name: str, limit: float, late_after: float | None) -> str:
    if name == "late":
        return f"{100 * (1 - limit):.6g}% of requests must complete within {late_after:.6g} s"
    unit = " s" if name == "latency" else ""
    return f"the {_MEASURE_LABELS[name]} is limited to {limit:.6g}{unit}"


def _describe_optimum(name: str, value: float) -> str:
    if name == "late":
        return f"{100 * (1 - value):.6g}% of requests within that time"
    unit = " s" if name == "latency" else ""
    return f"a {_MEASURE_LABELS[name]} of {value:.6g}{unit}"
