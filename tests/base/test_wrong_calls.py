"""What a wrong name, a wrong keyword or a misuse of a plan reports, and what completion offers."""

import copy
import dataclasses
import inspect
import pickle
import subprocess
import sys
from unittest import mock

import pytest
from IPython.core.completer import IPCompleter, provisionalcompleter
from IPython.core.formatters import DisplayFormatter

import scalemodel as sm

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
def test_a_wrong_name_or_keyword_raises_the_usual_error(call, kind, text, names):
    error = error_of(call, names)
    assert type(error) is kind
    assert str(error).startswith(text)  # Python adds its own suggestion
    assert "\n" not in str(error)


@pytest.mark.parametrize(
    ("call", "name"), [("sm.placment", "placement"), ("sm.placement.ConsistentHashRing", "HashRing")]
)
def test_a_missing_name_of_a_subject_lists_its_names(call, name, names):
    assert name in str(error_of(call, names)).partition("; it has ")[2].split(", ")


def test_hasattr_imports_no_subject():
    code = "import sys, scalemodel as sm; hasattr(sm, 'HashRing'); print(*sys.modules)"
    assert not {"scalemodel.placement", "numpy"} & set(
        subprocess.check_output([sys.executable, "-c", code], text=True).split()
    )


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


def completions(text, names, use_jedi=False):
    completer = IPCompleter(namespace=dict(names), use_jedi=use_jedi)
    with provisionalcompleter():
        return {completion.text.rpartition(".")[2] for completion in completer.completions(text, len(text))}


def test_ipython_completes_behind_a_model_and_a_plan(names):
    assert "nodes" in completions("ring.topology.", names)
    assert "nodes" in completions("plan.design.", names)


def test_completion_omits_implementation_modules_which_stay_importable():
    from scalemodel.cache import che_model

    assert sm.cache.che_model is che_model
    assert {name for name in dir(sm.cache) if not name.startswith("__")} == set(sm.cache.__all__)


def test_plan_of_shows_every_table_of_a_file():
    from scalemodel.plan.file.tables.cluster_tables import PlanTables
    from scalemodel.plan.file.tables.system_tables import SystemTables

    keywords = inspect.signature(sm.Plan.of).parameters
    assert set(keywords) == {*PlanTables.model_fields, *SystemTables.model_fields}
    assert "title: str = ..., " in str(inspect.signature(sm.Plan.of))


def test_a_verdict_is_true_only_if_its_plan_passes(names):
    assert not names["verdict"]
    assert names["plan"].replace(nodes=8).evaluate()
    assert names["system"].evaluate()
    assert not names["system"].replace(**{"requests.page.rate": 2_000}).evaluate()


@pytest.mark.parametrize("key", ["nodes", "utilisation", "machine", "tolerate", "read_p99", "replicas"])
@pytest.mark.parametrize("kind", ["plan", "system"])
def test_an_assignment_to_a_key_is_refused_also_if_the_plan_does_not_set_it(kind, key):
    plan = OBJECTS[kind]()
    with pytest.raises(AttributeError, match=rf"plan\.replace\({key}="):
        setattr(plan, key, 21)


@pytest.mark.parametrize("kind", ["plan", "system"])
def test_a_plan_still_takes_a_users_own_attributes(kind):
    plan = OBJECTS[kind]()
    for name in ("label", "name", "note", "result"):
        setattr(plan, name, 1)
    assert plan.note == 1
    with pytest.raises(dataclasses.FrozenInstanceError):
        plan.file = "other.toml"
