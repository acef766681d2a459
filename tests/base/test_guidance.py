"""A wrong name or keyword gets a note that says what exists. The error itself, and every right call, stay the same."""

import copy
import dataclasses
import inspect
import pickle
import subprocess
import sys
import traceback
from unittest import mock

import pytest
from IPython.core.completer import IPCompleter, provisionalcompleter
from IPython.core.formatters import DisplayFormatter

import scalemodel as sm
from scalemodel._base import guidance
from scalemodel._guidance import modules
from scalemodel.errors import InputTypeError

TABLES = {
    "workload": {"rate": 4000, "peak": 1, "growth": "20%"},
    "cluster": {"nodes": 4, "zones": 1, "capacity": 1000},
    "placement": {"replicas": 1, "scheme": "jump"},
    "targets": {"utilisation": "75%"},
}
SYSTEM = {
    "requests": {"page": {"rate": 100, "service": "web"}},
    "services": {"web": {"nodes": 2, "capacity": 900, "latency": "5 ms"}},
}
OBJECTS = {
    "ring": lambda: sm.placement.HashRing(3),
    "law": lambda: sm.latency.Exponential(0.001),
    "keys": lambda: sm.cache.Zipf(100, 0.9),
    "result": lambda: sm.cache.che(sm.cache.Zipf(100, 0.9), 10),
    "plan": lambda: sm.Plan.of(**TABLES),
    "system": lambda: sm.Plan.of(**SYSTEM),
    "verdict": lambda: sm.Plan.of(**TABLES).evaluate(),
}


@pytest.fixture(scope="module")
def names():
    return {"sm": sm, **{name: make() for name, make in OBJECTS.items()}}


def error_of(call, names):
    with pytest.raises((AttributeError, TypeError)) as caught:
        eval(call, dict(names))
    return caught.value


def notes_of(error):
    return "\n".join(getattr(error, "__notes__", []))


@pytest.mark.parametrize(
    ("call", "guide"),
    [
        ("sm.placment", "Related: placement"),
        ("sm.HashRing", "scalemodel.placement.HashRing"),
        ("sm.placement.ConsistentHashRing", "Related: HashRing"),
        ("sm.placement.imbalance", "Load balance: `balance`"),
        ("sm.latency.lognormal", "Related: LogNormal"),
        ("sm.availability.nines", "Related: scalemodel.display.nines"),
        ("sm.placement.vnodes_needed(12)", "vnodes_for_peak(peak, nodes)\n    Return the smallest number"),
        ("sm.replication.stale_reads(3, 1, 1)", ">>> store = Replication(3, r=1, w=1, write="),
        ("sm.latency.mmc(9, 10)", "scalemodel.capacity.MMc(arrival_rate, service_rate, c=1)"),
        ("sm.queueing", "capacity: Capacity and queueing"),
        ("sm.units.minute", "Related: minutes"),
        ("ring.add_node('x')", "\n    Return a new placement with one more node"),
        ("law.percentile(99)", "quantile,"),
        ("keys.cdf(1)", "head,"),
        ("result.hit_rate", "Related: hit_ratio"),
        ("plan.nodes", 'value("nodes")'),
        ("plan.save('a.toml')", "to_toml,"),
        ("system.verdict", "evaluate,"),
        ("verdict.passed", "holds,"),
        ("verdict.recommended.changes", "Related: change"),
        ("sm.placement.HashRing(3, virtual_nodes=5)", "Usage: HashRing(nodes, vnodes=128, "),
        ("ring.lookup(key='a')", "Usage: lookup(keys, hashed=False)\n>>> "),
        ("law.quantile(q=0.5)", "Usage: quantile(p)\n>>> "),
        ("keys.sample(n=5)", "Usage: sample(size, seed=0)"),
        ("sm.cache.che(keys, sizes=[5, 10])", "che_curve"),
        ("sm.latency.kth_of(2, 3)", "Usage: kth_of(k, parts)\n>>> "),
        ("plan.replace({'nodes': 3})", "Usage: replace(**values)"),
        ("sm.display.nines(p=0.001)", "Usage: nines(unavailability)"),
        ("sm.quorum.majority([sm.quorum.Node(name) for name in 'abc']).load", "QuorumSystem(reads=expression)"),
        ("plan.evaluate(strict=True)", "Usage: evaluate()"),
        ("sm.Plan.of({})", "Usage: of(*, title=..., system=..., "),
    ],
)
def test_a_miss_says_what_exists(call, guide, names):
    error = error_of(call, names)
    assert guide in notes_of(error)
    assert len(error.__notes__) == 1
    assert guide in "".join(traceback.format_exception(error))


@pytest.mark.parametrize(
    ("call", "kind", "text"),
    [
        ("sm.nothing", AttributeError, "module 'scalemodel' has no attribute 'nothing'"),
        ("sm.cache.nothing", AttributeError, "module 'scalemodel.cache' has no attribute 'nothing'"),
        ("sm.units.nothing", AttributeError, "module 'scalemodel.units' has no attribute 'nothing'"),
        ("ring.nothing", AttributeError, "'HashRing' object has no attribute 'nothing'"),
        ("plan.nothing", AttributeError, "'Plan' object has no attribute 'nothing'"),
        ("sm.cache.che(keys, 5, nothing=1)", TypeError, "che() got an unexpected keyword argument 'nothing'"),
    ],
)
def test_the_type_and_the_text_of_the_error_stay(call, kind, text, names):
    error = error_of(call, names)
    assert type(error) is kind
    assert str(error).startswith(text)  # Python 3.13 adds its own suggestion
    assert "\n" not in str(error)


@pytest.mark.parametrize("owner", ["sm", "sm.placement", "sm.replication", "sm.plan", *OBJECTS])
@pytest.mark.parametrize("missing", ["ConsistentHashRing", "get_nodes", "nothing"])
def test_an_error_and_its_note_fit_a_screen(owner, missing, names):
    assert len("".join(traceback.format_exception_only(error_of(f"{owner}.{missing}", names)))) <= 1200


def test_a_note_ends_with_the_best_match_and_its_example(names):
    *_, related, best = notes_of(error_of("sm.placement.ConsistentHashRing", names)).split("\n\n")
    assert related.startswith("Related: HashRing, ")
    assert best.startswith("HashRing(nodes, ")
    assert ">>> ring = HashRing(" in best


@pytest.mark.parametrize("subject", sm.__all__)
def test_the_names_in_a_note_are_those_of_the_subject(subject):
    module = getattr(sm, subject)
    listed = modules.names_by_subject()[subject]
    assert listed
    assert all(hasattr(module, name) for name in listed)
    assert set(listed) >= set(getattr(module, "__all__", ()))


def test_hasattr_imports_no_subject():
    code = "import sys, scalemodel as sm; hasattr(sm, 'HashRing'); print(*sys.modules)"
    assert not {"scalemodel.placement", "numpy"} & set(
        subprocess.check_output([sys.executable, "-c", code], text=True).split()
    )


def test_only_the_users_own_call_gets_a_usage():
    in_the_library = {"__name__": "scalemodel.plan.somewhere", "sm": sm}
    assert notes_of(error_of("sm.latency.kth_of(2, 3)", in_the_library)) == ""
    with pytest.raises(InputTypeError) as caught:
        sm.latency.fastest([sm.latency.Constant(1), 0.5])
    assert notes_of(caught.value).count("Usage:") == 1
    assert "Usage: fastest(" in notes_of(caught.value)


def test_an_error_in_a_users_function_gets_no_usage():
    class Broken(sm.placement.JumpHash):
        def _lookup(self, hashes):
            return len(5)

    texts = []
    try:  # `pytest.raises` would take the error for a bug of the library
        sm.placement.balance(Broken(3), sm.cache.Zipf(100, 1))
    except TypeError as error:
        texts = traceback.format_exception_only(error)
    assert texts == ["TypeError: object of type 'int' has no len()\n"]


@pytest.mark.parametrize("name", OBJECTS)
def test_hasattr_copies_pickles_mocks_and_display_work(name, names):
    value = names[name]
    assert not hasattr(value, "nothing")
    assert getattr(value, "_nothing", 5) == 5
    for twin in (copy.copy(value), copy.deepcopy(value), pickle.loads(pickle.dumps(value))):
        assert (type(twin), repr(twin)) == (type(value), repr(value))
    assert [getattr(type(value), name) for name in dir(type(value)) if name != "__abstractmethods__"]
    assert isinstance(mock.create_autospec(type(value), instance=True), type(value))
    data, _ = DisplayFormatter().format(value)
    assert "text/plain" in data
    assert ("text/html" in data) == hasattr(type(value), "_repr_html_")


def test_a_repeated_miss_builds_no_listing(names):
    hasattr(names["ring"], "nothing")
    hasattr(sm.cache, "nothing")
    with mock.patch.object(guidance, "related_names", None), mock.patch.object(modules, "related_names", None):
        assert not hasattr(sm.placement.HashRing(3), "nothing")
        assert not hasattr(sm.cache, "nothing")


def test_an_error_inside_a_property_keeps_its_message():
    class Ring(sm.placement.HashRing):
        @property
        def broken(self):
            return self.nodes.nothing

    error = error_of("ring.broken", {"ring": Ring(3)})
    assert (str(error), notes_of(error)) == ("'tuple' object has no attribute 'nothing'", "")


def test_the_getattr_of_a_later_base_class_is_still_asked():
    class Labels:
        def __getattr__(self, name):
            if name == "label":
                return "mine"
            raise AttributeError(f"no label {name}")

    class Ring(sm.placement.HashRing, Labels):
        pass

    assert Ring(3).label == "mine"
    assert str(error_of("ring.nothing", {"ring": Ring(3)})) == "no label nothing"
    assert Ring.__getattr__ is Labels.__getattr__  # so IPython still knows that a lookup can run code


def completions(text, names, use_jedi=False):
    completer = IPCompleter(namespace=dict(names), use_jedi=use_jedi)
    with provisionalcompleter():
        return {completion.text.rpartition(".")[2] for completion in completer.completions(text, len(text))}


def test_ipython_completes_behind_a_guided_object(names):
    assert "nodes" in completions("ring.topology.", names)
    assert "nodes" in completions("plan.design.", names)


def test_completion_omits_implementation_modules_which_stay_importable():
    from scalemodel.cache import che_model

    assert sm.cache.che_model is che_model
    assert {name for name in dir(sm.cache) if not name.startswith("__")} == set(sm.cache.__all__)


def test_plan_of_shows_every_table_of_a_file():
    from scalemodel.plan.file.inputs.differences import current_name
    from scalemodel.plan.file.tables.cluster_tables import PlanTables
    from scalemodel.plan.file.tables.system_tables import SystemTables

    *keywords, _ = inspect.signature(sm.Plan.of).parameters
    assert set(keywords) == set(map(current_name, [*PlanTables.model_fields, *SystemTables.model_fields]))


def test_a_signature_prints_its_aliases_and_keeps_its_annotations():
    signature = inspect.signature(sm.availability.k_of_n_unavailability)
    assert str(signature).startswith("(k: int, p_down: ArrayLike, n: int | None = None)")
    assert signature.parameters["k"].annotation is int
    assert "write: Leg," in str(inspect.signature(sm.replication.Replication))


@pytest.mark.slow
@pytest.mark.parametrize("subject", sm.__all__)
def test_no_signature_expands_arraylike(subject):
    module = getattr(sm, subject)
    for name in modules.names_by_subject()[subject]:
        member = getattr(module, name)
        methods = [method for key, method in inspect.getmembers(member, inspect.isroutine) if not key.startswith("_")]
        is_class = isinstance(member, type) and member.__module__.startswith("scalemodel.")
        for function in [member.__init__, *methods] if is_class else filter(inspect.isfunction, [member]):
            if getattr(function, "__module__", None) and function.__module__.startswith("scalemodel."):
                parameters = inspect.signature(function).parameters.values()
                assert "_SupportsArray" not in " ".join(map(str, parameters)), function


def test_the_truth_of_a_verdict_warns_and_stays_true(names):
    assert not names["verdict"].holds
    for verdict in (names["verdict"], names["system"].evaluate()):
        with pytest.warns(UserWarning, match=r"test plan\.evaluate\(\)\.holds") as caught:
            assert verdict
        assert caught[0].filename == __file__


def test_the_librarys_own_tests_of_a_verdict_do_not_warn(names):
    assert names["plan"].forecast(6).to_frame().shape[0] >= 6
    assert eval("bool(verdict)", {"__name__": "scalemodel.plan.somewhere", **names})


@pytest.mark.parametrize("key", ["nodes", "utilisation", "machine", "tolerate", "read_p99", "replicas"])
@pytest.mark.parametrize("kind", ["plan", "system"])
def test_an_assignment_to_a_key_warns_also_if_the_plan_does_not_set_it(kind, key):
    plan = OBJECTS[kind]()
    with pytest.warns(UserWarning, match=rf"plan\.replace\({key}=") as caught:
        setattr(plan, key, 21)
    assert (caught[0].filename, getattr(plan, key)) == (__file__, 21)


@pytest.mark.parametrize("kind", ["plan", "system"])
def test_a_plan_still_takes_a_users_own_attributes(kind):
    plan = OBJECTS[kind]()
    for name in ("label", "name", "note", "result"):
        setattr(plan, name, 1)
    assert plan.note == 1
    with pytest.raises(dataclasses.FrozenInstanceError):
        plan.file = "other.toml"
