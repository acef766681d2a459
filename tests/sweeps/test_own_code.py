"""A user's policy, scheme or distribution in a process pool and in a stored sweep."""

import multiprocessing
import sys
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from functools import partial
from types import MappingProxyType, ModuleType

import numpy as np
import pytest
from own_algorithms import MyLru, linear, modulo
from scipy import stats

from scalemodel import cache
from scalemodel._base.mapping import FrozenMapping
from scalemodel._sweeps.own_code import own_code
from scalemodel.errors import InputError, InputTypeError
from scalemodel.latency.data import latency_of
from scalemodel.placement import SCHEMES, Custom, build
from scalemodel.plan import Plan
from scalemodel.sweep import sweep

TRACE = cache.Trace([1, 2, 1, 3, 1, 2])


class Ramp(stats.rv_continuous):
    def _cdf(self, x):
        return x**2

    def _pdf(self, x):
        return 2 * x


def misses(value):
    return {"result": cache.simulate(TRACE, value, 2).misses}


def node_of_key(value):
    return {"result": (build(value, 3) if isinstance(value, str) else value).get_node("b")}


def median(value):
    return {"result": round(latency_of(value, "value").quantile(0.5), 6)}


def holds(value):
    return {"result": value.evaluate().holds}


def results(function, values, **options):
    return sweep(function, {"value": values}, None, **options)["result"].tolist()


# --- process pools ----------------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def pool():
    """It starts no process until it gets a task."""
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as executor:
        yield executor


@pytest.mark.slow
def test_a_class_a_named_client_and_a_distribution_with_a_pickle_reach_a_process(pool):
    assert cache.sweep(TRACE, [MyLru], [2], executor=pool)["misses"].tolist() == [4]
    assert results(node_of_key, [Custom(3, modulo)], executor=pool) == [modulo(["n0", "n1", "n2"])("b")]
    distributions = [Ramp(a=0, b=1)(), stats.Uniform(a=1, b=2)]
    assert results(median, distributions, executor=pool) == pytest.approx([0.5**0.5, 1.5], abs=1e-6)


@pytest.mark.parametrize(
    "value",
    [Custom(3, lambda nodes: modulo(nodes)), stats.make_distribution(stats.expon)()],
    ids=["lambda", "make_distribution"],
)
def test_a_value_without_a_pickle_is_refused_wherever_it_is_on_its_axis(pool, value):
    with pytest.raises(InputTypeError, match="cannot be sent to another process"):
        results(median, [1, value], executor=pool)


def test_a_normal_is_not_sent_as_the_standard_normal(pool):
    normal = stats.Normal(mu=5, sigma=0.5)
    for value in (normal, stats.truncate(normal, lb=0), stats.Mixture([normal])):
        with pytest.raises(InputTypeError, match="SciPy would send Normal"):
            results(median, [value], executor=pool)
    with pytest.raises(InputTypeError, match="SciPy would send Normal"):
        results(partial(lambda law, value: median(law), normal), [1], executor=pool)
    with ThreadPoolExecutor(1) as threads:
        assert results(median, [normal], executor=threads) == [5]


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="only a fork inherits what is registered")
@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_plan_with_a_registered_lambda_reaches_a_process(monkeypatch):
    monkeypatch.setitem(SCHEMES, "mine", lambda nodes: Custom(nodes, linear, samples=5000))
    plan = Plan.of(
        workload={"rate": 6, "read_fraction": 1},
        cluster={"nodes": 12, "capacity": 1},
        placement={"scheme": "mine", "replicas": 1},
        targets={"utilisation": 0.6},
    )
    with ProcessPoolExecutor(1, multiprocessing.get_context("fork")) as executor:
        assert results(holds, [plan], executor=executor) == [False]


# --- stored sweeps ----------------------------------------------------------------------------------------------------


@pytest.fixture
def run_cell(monkeypatch):
    """Run code as a notebook does: in `__main__`, and without a file."""
    module = ModuleType("__main__")
    monkeypatch.setitem(sys.modules, "__main__", module)

    def run(source):
        exec(source, vars(module))
        return module

    return run


CALLS = []


def counted(function, value):
    CALLS.append(value)
    return function(value)


@pytest.fixture
def stored(tmp_path):
    """Return the result of a stored sweep over one value, and whether it was computed."""

    def run(function, value):
        CALLS.clear()
        return results(partial(counted, function), [value], store=tmp_path)[0], bool(CALLS)

    return run


POLICY = """
import functools
class Base:
    instances = 0
    def __init__(self, capacity, k=0):
        Base.instances += 1
        self.keys = []
        self.k = k
    def hit(self, key):
        pass
    def insert(self, key, size):
        self.keys.append(key)
class Mine(Base):
    @property
    def first(self):
        return 0
    @staticmethod
    def second():
        return 0
    @functools.cache
    def third(self):
        return 0
    def evict(self):
        return self.keys.pop(self.k + self.first + self.second() + self.third())
"""


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("pop(self.k", "pop(1 + self.k"),
        ("k=0", "k=1"),
        ("append(key)", "insert(0, key)"),
        *(
            (f"{call}:\n        return 0", f"{call}:\n        return 1")
            for call in ("first(self)", "()", "third(self)")
        ),
        ("    def evict", "    def insert(self, key, size): self.keys.insert(0, key)\n    def evict"),
    ],
    ids=["method", "default", "base", "property", "static", "decorated", "override"],
)
def test_an_edited_class_is_computed_again_and_its_old_rows_are_kept(run_cell, stored, tmp_path, old, new):
    assert stored(misses, run_cell(POLICY).Mine) == (5, True)
    assert stored(misses, run_cell(POLICY.replace(old, new)).Mine) == (4, True)
    assert (tmp_path / "recomputed").is_dir()
    assert stored(misses, run_cell(POLICY.replace(old, new)).Mine) == (4, False)
    assert stored(misses, run_cell(POLICY).Mine) == (5, False)


@pytest.mark.parametrize(
    "source",
    [
        "class Tuned(Mine):\n    def __init__(self, capacity, ks=[{}]): super().__init__(capacity, *ks)",
        "def make(k):\n    class Tuned(Mine):\n        def second(self): return k\n    return Tuned\nTuned = make({})",
    ],
    ids=["list", "factory"],
)
def test_another_default_or_closure_is_computed_again(run_cell, stored, source):
    outcomes = [stored(misses, run_cell(POLICY + source.format(k)).Tuned) for k in (0, 0, 1)]
    assert outcomes == [(5, True), (5, False), (4, True)]


STATEFUL = """
import functools, time
def timed(function):
    seconds = []
    calls = 0
    @functools.wraps(function)
    def wrapper(*arguments):
        nonlocal calls
        calls += 1
        seconds.append(time.perf_counter())
        return function(*arguments)
    return wrapper
def memo(n, factors=[2], known={}):
    return known.setdefault((n, *factors), n * factors[0])
def keyword(n, factors=[2], *, known={}):
    return known.setdefault((n, *factors), n * factors[0])
@timed
def decorated(n, factors=[2]):
    return n * factors[0]
class Model:
    def __repr__(self): return "Model()"
    @timed
    def __call__(self, n, factors=[2]): return n * factors[0]
model = Model()
"""


def of_three(value):
    return {"result": value(3)}


@pytest.mark.parametrize("name", ["memo", "keyword", "decorated", "model"])
def test_state_that_a_sweep_changes_is_no_edit(run_cell, stored, name):
    function = getattr(run_cell(STATEFUL), name)
    assert [stored(of_three, function), stored(of_three, function)] == [(6, True), (6, False)]
    function(4)  # outside a sweep, where a new entry could be a setting
    assert [stored(of_three, function), stored(of_three, function)] == [(6, True), (6, False)]
    assert stored(of_three, getattr(run_cell(STATEFUL), name)) == (6, False)
    assert stored(of_three, getattr(run_cell(STATEFUL.replace("[2]", "[5]")), name)) == (15, True)


def test_a_default_that_the_user_changes_beside_a_memo_is_an_edit(run_cell, stored):
    memo = run_cell(STATEFUL).memo
    assert stored(of_three, memo) == (6, True)
    memo.__defaults__[0][0] = 5
    assert stored(of_three, memo) == (15, True)


SETTINGS_BESIDE_STATE = """
settings = {"factor": 2, "calls": 0}
def counted(n, settings=settings):
    settings["calls"] += 1
    return n * settings["factor"]
"""


def test_a_setting_that_the_user_changes_in_the_same_dictionary_as_state_is_an_edit(run_cell, stored):
    cell = run_cell(SETTINGS_BESIDE_STATE)
    assert [stored(of_three, cell.counted), stored(of_three, cell.counted)] == [(6, True), (6, False)]
    cell.settings["factor"] = 5
    assert [stored(of_three, cell.counted), stored(of_three, cell.counted)] == [(15, True), (15, False)]


def test_a_setting_that_the_user_adds_beside_state_is_an_edit(run_cell, stored):
    cell = run_cell(SETTINGS_BESIDE_STATE.replace('"factor": 2, ', "").replace('["factor"]', '.get("factor", 2)'))
    assert "factor" not in cell.settings
    assert [stored(of_three, cell.counted), stored(of_three, cell.counted)] == [(6, True), (6, False)]
    cell.settings["factor"] = 5
    assert [stored(of_three, cell.counted), stored(of_three, cell.counted)] == [(15, True), (15, False)]


@pytest.mark.parametrize(
    ("state", "step", "factor", "edit"),
    [
        ("{}", "s['calls'] = s.get('calls', 0) + 1", "s.get('factor', 2)", "s['factor'] = 5"),
        ("{}", "s.setdefault('factor', 2)", "s['factor']", "s['factor'] = 5"),
        ("{'a': {'factor': 2}}", "s['a']['ran'] = True", "s['a']['factor']", "s['a']['factor'] = 5"),
        ("{'calls': 0}", "s['calls'] += 1", "s.get(n, 2)", "s[3] = 5"),
        ("[2, 0]", "s[1] += 1", "s[0]", "s[0] = 5"),
        ("{}", "s[n, 'done'] = True", "s.get(n, 2)", "s[3] = 5"),
        ("[2]", "s.append(s[-1])", "s[-1]", "s.append(5)"),
        ("[2, 1]", "s.sort()", "s[-1]", "s.append(5)"),
        ("(2, [])", "s[1].append(n)", "s[0]", "model.__defaults__ = ((5, s[1]),)"),
        ("{2, 1}", "s.discard(1)", "max(s)", "s.add(5)"),
        ("np.array([2, 0])", "s[1] += 1", "int(s[0])", "s[0] = 5"),
    ],
)
def test_a_change_of_what_a_sweep_left_is_an_edit(run_cell, stored, state, step, factor, edit):
    cell = run_cell(
        f"import numpy as np\ns = {state}\ndef model(n, s=s):\n    {step}\n    return n * {factor}\n"
        f"def edit():\n    {edit}"
    )
    assert [stored(of_three, cell.model), stored(of_three, cell.model)] == [(6, True), (6, False)]
    cell.edit()
    assert [stored(of_three, cell.model), stored(of_three, cell.model)] == [(15, True), (15, False)]


def test_a_scheme_with_another_bound_option_is_computed_again(stored, monkeypatch):
    def client(nodes, index):
        return lambda key: nodes[index]

    outcomes = []
    for index in (0, 0, 1):
        monkeypatch.setitem(SCHEMES, "mine", partial(Custom, client=partial(client, index=index)))
        outcomes.append(stored(node_of_key, "mine"))
    assert outcomes == [("n0", True), ("n0", False), ("n1", True)]


def test_a_counter_and_a_comment_are_no_edits(run_cell, stored):
    policy = run_cell(POLICY).Mine
    assert [stored(misses, policy), stored(misses, policy)] == [(5, True), (5, False)]
    commented = POLICY.replace("def evict(self):", "def evict(self):  # the oldest\n\n        # as FIFO does")
    assert stored(misses, run_cell(commented).Mine) == (5, False)


def test_a_further_member_of_an_enum_is_no_edit(run_cell, stored):
    def number(value):
        return {"result": value.value}

    source = "import enum\nclass Level(enum.Enum):\n    ONE = 1\n"
    assert stored(number, run_cell(source).Level.ONE) == (1, True)
    assert stored(number, run_cell(source + "    TWO = 2").Level.ONE) == (1, False)


MODEL = """
class Model:
    def __repr__(self): return "Model()"
    def row(self, value): return {"result": 1}
    def plot(self): return "red"
def row_of(model, value): return model.row(value)
"""


@pytest.mark.parametrize(
    "arguments_of",
    [
        lambda cell: (partial(cell.row_of, cell.Model()), [0]),
        lambda cell: (cell.Model().row, [0]),
        lambda cell: (lambda value: value.row(0), [cell.Model()]),
    ],
    ids=["partial", "self", "axis"],
)
def test_an_edit_of_an_object_is_not_refused_and_gets_no_old_rows(run_cell, tmp_path, arguments_of):
    sources = MODEL, MODEL.replace("red", "blue"), MODEL.replace(": 1}", ": 2}")
    assert [results(*arguments_of(run_cell(source)), store=tmp_path) for source in sources] == [[1], [1], [2]]


CLIENT = "def client(nodes):\n    return lambda key: nodes[0]"


@pytest.mark.parametrize("is_registered", [False, True])
def test_a_named_client_resumes_until_it_is_edited(run_cell, stored, monkeypatch, is_registered):
    cell = run_cell("from scalemodel.placement import Custom\nbuilder = lambda nodes: Custom(nodes, client)")
    monkeypatch.setitem(SCHEMES, "mine", cell.builder)
    outcomes = []
    for source in (CLIENT, CLIENT, CLIENT.replace("[0]", "[1]")):
        client = run_cell(source).client
        outcomes.append(stored(node_of_key, "mine" if is_registered else Custom(3, client)))
    assert outcomes == [("n0", True), ("n0", False), ("n1", True)]


@pytest.mark.parametrize("value", [Custom(3, lambda nodes: modulo(nodes)), Ramp(a=0, b=1)()], ids=["lambda", "Ramp"])
def test_a_value_without_a_name_is_not_stored(stored, value):
    with pytest.raises(InputError, match="prints as a memory address"):
        stored(median, value)


def test_a_random_variable_resumes_although_it_has_cached_results(stored):
    variable = stats.Normal(mu=5, sigma=0.5)
    assert stored(median, variable) == (5, True)
    variable.mean()
    assert stored(median, variable) == (5, False)
    with pytest.raises(InputError, match="holds a different sweep"):
        stored(median, stats.Normal(mu=6, sigma=0.5))


def test_a_law_with_another_attribute_is_computed_again(stored):
    class Decay:
        __make_distribution_version__ = "1.16.0"
        parameters = MappingProxyType({"c": (0, 9)})
        support = (0, np.inf)

        def __init__(self, rate):
            self.rate = rate

        def pdf(self, x, c):
            return self.rate * np.exp(-self.rate * x)

    def density(value):
        return {"result": round(float(value.pdf(1e-9)), 6)}

    outcomes = [stored(density, stats.make_distribution(Decay(rate))(c=1)) for rate in (1, 1, 2)]
    assert outcomes == [(1, True), (1, False), (2, True)]


def test_an_edited_law_is_computed_again(run_cell, stored):
    source = """
class Power:
    __make_distribution_version__ = "1.16.0"
    parameters, support = {"c": (0, 9)}, (0, 1)
    def pdf(self, x, c): return 1 * x ** (1 - 1)
    def cdf(self, x, c): return x ** 1
    def ccdf(self, x, c): return 1 - x ** 1
"""
    edited = source.replace("1 * x ** (1", "2 * x ** (2").replace("x ** 1", "x ** 2")
    laws = (stats.make_distribution(run_cell(text).Power()) for text in (source, source, edited))
    outcomes = [stored(median, 2 * law(c=1)) for law in laws]
    assert outcomes == [(1, True), (1, False), (round(np.sqrt(2), 6), True)]


def test_a_function_can_have_annotations_that_only_a_type_checker_resolves():
    def double(number: OnlyForTypeCheckers, seed: int) -> OnlyForTypeCheckers:  # noqa: F821
        return {"doubled": 2 * number}

    assert sweep(double, {"number": [1, 2]}, progress=False)["doubled"].tolist() == [2, 4]


@pytest.mark.parametrize("mapping", [dict, frozendict, FrozenMapping])
def test_own_code_is_found_inside_any_mapping(mapping):
    def cost(load):
        return 2 * load

    assert own_code([mapping({"web": cost})]) == own_code([cost]) != {}
