"""Repeat the public calls of the doctests with one argument in another form, and collect what goes wrong."""

import ast
import doctest
import inspect
import pkgutil
import random
import re
import traceback
import warnings
from collections.abc import Callable, Iterator, Mapping
from contextlib import redirect_stdout, suppress
from dataclasses import dataclass, field
from functools import cached_property, partial
from importlib import import_module
from numbers import Real
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
from value_forms import EQUIVALENT, MISTAKEN, traits_of

from scalemodel.errors import BAD_INPUT
from scalemodel.latency import Exponential
from scalemodel.topology import Topology
from scalemodel.workload import Empirical, Zipf

MORE_EXAMPLES = {
    "placement": """
ring = HashRing(["a", "b", "c"], weights=[1, 2, 4])
Topology(["a", "b", "c"], {"c": 4, "a": 1, "b": 2}, {"zone": ["x", "x", "y"]}).with_weights([3, 1, 2])
balance(ring, Empirical([50, 30, 15, 5]), by="bytes", sizes=[10, 20, 400, 80], capacity=[100.0, 150.0, 500.0])
disk_use(ring, 1e9, 2e9), ring.add("d", 2.0).remove("a"), ring.lookup([7, 8, 100])
rebalance_time(movement(ring, ring.remove("a"), 2), 1e12, 1e8, dead=["a"])
Tablets(["k", "j", "l"], reads=[5, 1, 2], writes=[1, 9, 3], bytes=[10, 20, 70])
""",
    "latency": """
Empirical([0.003, 0.001, 0.02], weights=[5, 1, 2]).to_frame([0.5, 0.9])
retry(Exponential(0.01), 0.02, 3, [0.005, 0.05]), correlated([Exponential(0.001), Exponential(0.002)], [0.2, 0.6])
""",
    "replication": """
legs = [Exponential(0.001), Exponential(0.002), Exponential(0.02)]
store = Replication(3, 1, 1, write=legs, read=Exponential(0.001), coordinator=0, down=[1])
store.k_staleness(2), store.staleness([0.001, 0.01])
run = store.simulate(2000)
run.staleness(0.001), run.t_visibility_interval(0.9), run.read_quantile(0.9)
ReplicationMixture([store, Replication(3, 2, 1, write=legs)], [0.9, 0.1])
""",
    "quorum": """
system = QuorumSystem(reads=parse("a * b + c"))
system.unavailability({"c": 0.1, "a": 0.01, "b": 0.02}), system.load({0.1: 0.25, 0.9: 0.75})
""",
    "cache": """
trace = Trace([5, 7, 5, 7], [10, 20, 10, 20], [0, 1, 30, 31], [False, True, False, False], [60, 5, 60, 5])
simulate(trace, "lru", 30, "bytes", ttl=20.0), miss_ratio_curve(trace, sizes=[1, 2]).size_for(hit_ratio=0.25)
che(Empirical([5, 30, 15, 50]), 100, object_size=50), che_curve(Zipf(1000, 0.9), sizes=[10, 50]).at(10)
cache_tree(Zipf(1000, 0.9), [10, 100], 200, [0.8, 0.2])
""",
    "availability": """
cluster = Topology(["a", "b", "c"], places={"zone": ["x", "x", "y"]})
unavailability(replica_quorums(cluster, 3, 2, 2), cluster, Failures({"c": 0.1, "a": 0.01, "b": 0.02}), lost=["a"])
down_from_afr(0.02, 3600.0), replica_counts(1e-4, Failures(0.001), [3, 5], [1, 3])
""",
    "consensus": """RaftElection(["a", "b", "c"], priorities=[1, 2, 9], logs=[3, 1, 2])""",
    "workload": """
Empirical([1, 2, 9], ["a", "b", "c"]).grown(2.5), EmpiricalSize([100, 2000, 300], [6, 1, 3])
DiurnalLoad(1000.0, 1.5, 3600.0, 600.0).requests(60.0, 900.0), SpikeLoad(100.0, 60.0, 30.0, 2.0, 600.0)
""",
    "capacity": """LagScaler().desired(3, 500.0, 12), erlang_c([10, 20], [8.0, 12.0])""",
    "resilience": """critical_load(Policy(), 10_000.0, 20)""",
    "plan": """
plan = Plan.of(
    system="cassandra",
    workload={"rate": 9000, "peak": 1.5, "read_fraction": 0.7, "objects": 100_000, "alpha": 0.8, "object_bytes": 1000},
    cluster={"nodes": 6, "zones": 3, "capacity": 15_000, "price": 500},
    targets={"utilisation": 0.7, "read_p99": 0.05},
)
plan.replace(nodes=9), plan.compare(nodes=[6, 9]), plan.sensitivity()
plan.moving_data(), plan.hot_keys(), plan.tail_latency(), plan.quorum_systems(), plan.replicas_and_zones()
plan.data_loss(), plan.headroom(), plan.recovery(), plan.failover(), plan.load_tests(), plan.cache_size()
plan.replace(**{"cache.objects": 10_000}).cold_cache(), plan.replace(growth=0.3).forecast(12)
plan.explore(replicas=[3, 5], zones=[1, 3])
services = {"web": {"nodes": 2, "capacity": 900, "latency": "5 ms"}}
system = SystemPlan.of({"requests": {"GET /": {"rate": 300, "service": "web"}}, "services": services})
system.latency("GET /"), system.recovery(), system.forecast()
""",
}
"""What the doctests lack: the questions, and columns with unequal values. These always run."""

PROBES = ["x.mean()", "x.quantile(0.99)", "x.ownership()", "x.lookup(range(50))", "x.head(2)", "x.staleness(0.0)"]
PROBES += ["x.to_frame()", "x.commit_latency(x.deployment.replicas[0]).mean()", "x.evaluate().headroom", "str(x)[:0]"]
"""What is asked of a result beside its properties, as far as it answers. Printing must work, too."""


class Trial(NamedTuple):
    """One argument, or one value of a mapping, in another form."""

    argument: str
    key: Any
    form: str
    value: Any


@dataclass
class Call:
    """A call that an example made."""

    function: Callable[..., Any]
    name: str
    positional: dict[str, Any]
    keywords: dict[str, Any]
    returns: type = object

    def run(self, trial: Trial | None = None) -> Any:
        """Make the call, with the replacement of a trial."""
        positional, keywords = dict(self.positional), dict(self.keywords)
        if trial:
            value = (EQUIVALENT | MISTAKEN)[trial.form][1](trial.value)
            given = positional if trial.argument in positional else keywords
            given[trial.argument] = value if trial.key is None else {**given[trial.argument], trial.key: value}
        return self.function(*positional.values(), **keywords)

    def trials(self) -> Iterator[Trial]:
        """List the replacements that suit each argument."""
        parameters = inspect.signature(self.function).parameters
        given = {name: as_list(value) for name, value in (self.positional | self.keywords).items()}
        lists = [value for value in given.values() if isinstance(value, list)]
        labels = next((items for items in lists if all(isinstance(item, str) for item in items)), [])
        for name, value in ({name: p.default for name, p in parameters.items() if name[0] != "_"} | given).items():
            annotation = str(parameters.get(name, name)).partition(" = ")[0]
            found = re.search(rf"^(\w+, )*{name}\b(, \w+)* : .*(\n +.*)*", inspect.getdoc(self.function) or "", re.M)
            forms = EQUIVALENT | MISTAKEN
            if value is None and (kind := re.search(r": (float|int)\b", annotation)):
                value, forms = (0.5 if kind[1] == "float" else 2), MISTAKEN
            if isinstance(value, list) and value is not labels and len(value) == len(set(labels)):
                yield Trial(name, None, "labelled Series", dict(zip(labels, value, strict=False)))
            for key, part in [(None, value), *(list(value.items())[:8] if isinstance(value, dict) else ())]:
                if isinstance(part, str | Real | list | dict):
                    traits = traits_of(part, f"{annotation} {found[0] if found else ''}")
                    if isinstance(part, list) and sum(len(items) == len(part) for items in lists) > 1:
                        traits.add("paired")
                    suited = (form for form, (needs, _) in forms.items() if set(needs.split()) <= traits)
                    yield from (Trial(name, key, form, part) for form in suited)


def as_list(value: Any) -> Any:
    """Return a filled sequence as a list, and any other value unchanged."""
    if isinstance(value, np.ndarray) and value.dtype != np.uint64:  # not hashes
        value = value.tolist()
    return (list(value) or None) if type(value) in (list, tuple, range) else value


def is_ours(value: Any) -> bool:
    """Return whether the library defines a class or a function."""
    return str(getattr(value, "__module__", "")).startswith("scalemodel.")


def questions_for(result: Any) -> list[str]:
    """Return expressions in `x` that read a result. The properties of a plan's results can start long searches."""
    kind = type(result)
    if not is_ours(kind):
        return ["x"]
    names = [name for name in dir(kind) if isinstance(getattr(kind, name, None), property | cached_property)]
    names = [] if ".plan." in kind.__module__ else names + list(getattr(kind, "__dataclass_fields__", ()))
    return [f"x.{name}" for name in names if not name.startswith("_")] + PROBES


def figures(value: Any, path: str) -> Iterator[tuple[str, Any]]:
    """Flatten a value into arrays of numbers and texts without numbers. Of inner models, only latencies count."""
    if isinstance(value, pd.DataFrame | Mapping):
        for key, part in list(value.items())[:40]:
            yield from figures(part, f"{path}[{key}]")
    elif isinstance(value, Real | np.bool_):
        yield path, np.asarray(value, dtype=float)
    elif isinstance(value, str | list | tuple | np.ndarray | pd.Series):
        try:
            yield path, np.asarray(value, dtype=float)
        except TypeError, ValueError:
            items = [value] if isinstance(value, str) else list(value)[:40]
            yield path, [re.sub(r"np\.\w+|[\d.()]", "", item) for item in items if isinstance(item, str)]
    elif is_ours(type(value)) and hasattr(value, "sf"):
        yield path, np.asarray(value.sf(0.005))


def read(result: Any, question: str) -> dict[str, Any]:
    """Return the figures of one expression."""
    return dict(figures(eval(question, {"x": result}), question))


def difference(old: Any, new: Any, tolerance: float) -> bool:
    """Return whether two figures differ."""
    if isinstance(old, np.ndarray) and isinstance(new, np.ndarray):
        return old.shape != new.shape or not np.allclose(old, new, rtol=tolerance, atol=1e-15, equal_nan=True)
    return type(old) is not type(new) or old != new


def fault_of(call: Call, trial: Trial, expected: dict[str, dict[str, Any]]) -> str:
    """Run a trial, and describe a crash, or the figures that an equivalent form has changed without a warning."""
    found: dict[str, Any] = {}
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", UserWarning)
        try:
            result = call.run(trial)
            for question in expected if type(result) is call.returns or trial.form in EQUIVALENT else ():
                found |= read(result, question)
        except BAD_INPUT:
            return ""
        except Exception as error:
            return f"{error!r:.150} in {traceback.extract_tb(error.__traceback__)[-1].name}"
    if trial.form in MISTAKEN or any(warning.category is UserWarning for warning in caught):
        return ""
    tolerance = 1e-4 if "Timedelta" in trial.form else 1e-9  # a Timedelta has whole nanoseconds
    before = {path: figure for answer in expected.values() for path, figure in answer.items()}
    changed = [path for path, old in before.items() if difference(old, found.get(path), tolerance)]
    return f"changes {', '.join(changed[:3])}" if changed else ""


@dataclass
class Study:
    """Runs examples, and tries each of their public calls when it is made."""

    seed: int
    trials_per_call: int
    tried: set[tuple[Any, ...]] = field(default_factory=set)
    faults: dict[tuple[str, str, str], str] = field(default_factory=dict)
    """What went wrong, by function, argument and form."""

    def run(self, source: str, names: dict[str, Any]) -> None:
        """Run an example."""
        tree = ast.parse(source)
        for node in [node for node in ast.walk(tree) if isinstance(node, ast.Call)]:
            node.func = ast.Call(ast.Name("_watch", ast.Load()), [node.func], [])
        with redirect_stdout(None), warnings.catch_warnings(action="ignore"):
            exec(compile(ast.fix_missing_locations(tree), "<example>", "exec"), {**names, "_watch": self._watch})

    def _watch(self, function: Any) -> Any:
        """Return a function that is tried when it is called, if it is public."""
        owner = getattr(function, "__self__", None)
        owner = owner if owner is None or isinstance(owner, type) else type(owner)
        if not is_ours(function) or not hasattr(function, "__name__") or function.__name__.startswith("_"):
            return function
        name = f"{owner.__name__}.{function.__name__}" if owner else function.__name__
        subject = import_module(".".join(function.__module__.split(".")[:2]))
        is_of_instance = owner and function.__self__ is not owner  # such as a result, whose class has no public name
        is_public = is_of_instance or name.partition(".")[0] in getattr(subject, "__all__", ())
        return partial(self._try, function, name) if is_public else function

    def _try(self, function: Any, name: str, /, *args: Any, **keywords: Any) -> Any:
        """Try some replacements that no earlier call of this function had, and return the unchanged call's result."""
        names = [p.name for p in inspect.signature(function).parameters.values() if p.kind <= p.VAR_POSITIONAL]
        names += [f"{names[-1]}_{i}" for i in range(len(args) - len(names))]
        values = [list(value) if isinstance(value, Iterator) else value for value in args]
        call = Call(function, name, dict(zip(names, values, strict=False)), keywords)
        trials = [trial for trial in call.trials() if (name, *trial[:3]) not in self.tried]
        random.Random(f"{self.seed} {name}").shuffle(trials)
        result = call.run()
        call.returns = type(result)
        expected = {}
        for question in questions_for(result) if trials else ():
            with suppress(Exception):  # the result has no such member
                expected[question] = read(result, question)
        for trial in trials[: self.trials_per_call]:
            self.tried.add((name, *trial[:3]))
            if fault := fault_of(call, trial, expected):
                self.faults[name, trial.argument, trial.form] = fault
        return result


def examples_of(package: str) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yield the origin, the source and the global names of each example. The first are the `MORE_EXAMPLES`."""
    subject = import_module(f"scalemodel.{package}")
    public = {name: getattr(subject, name) for name in subject.__all__}
    names = {"Exponential": Exponential, "Topology": Topology, "Empirical": Empirical, "Zipf": Zipf}
    yield "", MORE_EXAMPLES.get(package, ""), names | public
    if package == "plan":  # its doctests run long searches
        return
    modules = pkgutil.walk_packages(subject.__path__, f"{subject.__name__}.")
    for module in [subject, *(import_module(module.name) for module in modules if "._" not in module.name)]:
        for test in doctest.DocTestFinder().find(module):
            runs = [example for example in test.examples if not example.exc_msg and doctest.SKIP not in example.options]
            if runs:
                yield test.name, "".join(example.source for example in runs), vars(module) | public
