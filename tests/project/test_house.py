"""The library follows the README and CONTRIBUTING.md: its subjects, its public names, and its rules for plain code."""

import ast
import doctest
import inspect
import re
import subprocess
import sys
from collections import Counter
from importlib import import_module

import plain_code
import pytest
import structure
from compatibility.stored import RELEASES
from paths import ROOT

import scalemodel as sm

LIBRARY = ROOT / "analysis" / "scalemodel"
PACKAGES = sorted(path.parent.name for path in LIBRARY.glob("[a-z]*/__init__.py"))
SUBJECTS = [name for name in PACKAGES if name != "cli"]

NAMES = {
    "hashing": "hash_keys",
    "topology": "Topology RoundTrips",
    "failures": "Failures Maintenance",
    "workload": "Workload Zipf Uniform Trace",
    "latency": "Latency Exponential LogNormal fit from_percentiles kth_of fastest slowest fan_out hedged",
    "placement": "HashRing Rendezvous JumpHash Maglev CassandraRing balance movement",
    "quorum": "Node choose majority QuorumSystem",
    "replication": "Replication Cassandra DynamoDB",
    "consensus": "Raft MultiPaxos FlexiblePaxos EPaxos Spanner TwoPhaseCommit election_downtime",
    "cache": "Trace simulate sweep miss_ratio_curve compare_curves che",
    "availability": "unavailability k_of_n_unavailability Replicas ReedSolomon LRC durability copyset_loss",
    "capacity": "origin_load nodes_for dispatch",
    "resilience": "Policy simulate_outage compare_policies metastability_map Resilience4j replay hedged_under_load",
    "measured": "read Measurement coordinated_omission",
    "plan": "read_plan evaluate explore optimize pareto Design "
    "simulate_scenarios optimize_robust sensitivity interactive max_utilisation Targets",
}
METHODS = {
    "placement.HashRing": "lookup replicas add remove ownership nodes",
    "latency.Latency": "cdf sf pdf quantile isf mean var sample plot",
    "replication.Replication": "read_latency write_latency staleness t_visibility",
    "replication.Cassandra": "read_latency write_latency staleness t_visibility",
    "replication.DynamoDB": "read_latency write_latency staleness t_visibility",
    "quorum.QuorumSystem": "load capacity latency network_load resilience strategy unavailability",
}


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_subject_has_a_short_docstring_and_a_row_in_the_docs(name):
    assert name in sm.__all__
    subject = getattr(sm, name)
    assert all(hasattr(subject, public) for public in subject.__all__)
    lines = subject.__doc__.strip().splitlines()
    assert lines[0].rstrip().endswith(("?", ".")), "the first line is a sentence"
    assert len(lines) < 25, "ten lines and an example"
    page = (ROOT / "docs" / "api.md").read_text(encoding="utf-8")
    assert re.search(rf"^\| .+ \| [^|]*`{name}`[^|]* \|", page, re.M), "the contents of the API name it"


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_subjects_example_runs_when_it_is_pasted(name):
    example = doctest.DocTestParser().get_doctest(getattr(sm, name).__doc__, {}, name, None, 0)
    assert example.examples
    assert doctest.DocTestRunner().run(example).failed == 0


def test_slow_packages_are_imported_on_first_use():
    code = "import sys, scalemodel.plan, scalemodel.resilience; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], text=True).split()
    heavy = {"matplotlib", "pandas", "pyarrow", "scipy.linalg", "scipy.special", "scipy.stats", "seaborn", "tqdm"}
    assert not heavy.intersection(loaded)


@pytest.mark.parametrize("subject", NAMES)
def test_names_that_users_rely_on(subject):
    for name in NAMES[subject].split():
        assert hasattr(getattr(sm, subject), name), name


@pytest.mark.parametrize("path", METHODS)
def test_methods_that_users_rely_on(path):
    subject, name = path.split(".")
    for method in METHODS[path].split():
        assert hasattr(getattr(getattr(sm, subject), name), method), method


@pytest.mark.parametrize("name", PACKAGES)
def test_no_function_hides_a_module_of_the_same_name(name):
    """``from scalemodel.placement import balance`` must not depend on which of two things was imported first."""
    for path in (LIBRARY / name).glob("[a-z]*.py"):
        module = import_module(f"scalemodel.{name}.{path.stem}")
        assert getattr(import_module(f"scalemodel.{name}"), path.stem) is module


@pytest.mark.parametrize("name", SUBJECTS)
def test_public_classes_print_without_a_memory_address(name):
    """A notebook that shows an address fails when it runs again."""
    subject = getattr(sm, name)
    for public in map(vars(subject).get, subject.__all__):
        if isinstance(public, type) and not inspect.isabstract(public) and not getattr(public, "_is_protocol", False):
            assert public.__repr__ is not object.__repr__, public


def test_annotations_of_dataclasses_import_nothing():
    """Python 3.15 resolves an annotation such as "pd.DataFrame" when it builds a dataclass."""
    from scalemodel._base.lazy import pd

    assert eval("getattr(pd, 'DataFrame', None)", {"__name__": "dataclasses", "pd": pd}) is None
    assert pd.DataFrame.__name__ == "DataFrame"


PLANNING_PACKAGES = ("plan", "services", "stores", "cluster", "_planner", "cli")
MAX_LINES = 600
MAX_FILES_PER_FOLDER = 20


@pytest.fixture(scope="module")
def trees():
    """The syntax tree of each file outside the kernels, by its path in the library."""
    paths = [path for path in sorted(LIBRARY.rglob("*.py")) if "_kernels" not in path.parts]
    return {path.relative_to(LIBRARY): ast.parse(path.read_text(encoding="utf-8")) for path in paths}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("finder", "example", "allowed"),
    [
        (plain_code.vague_variables, "[each for each in nodes]", 0),
        (plain_code.promise_identifiers, "evaluation.promises", 120),  # released keywords and attributes
        (plain_code.packed_assignments, "low, high = 0, 1", 80),  # swaps and true pairs
        (plain_code.long_packed_assignments, "a, b, c = 1, 2, 3", 0),
        (plain_code.nested_conditionals, "1 if a else 2 if b else 3", 0),
        (plain_code.boolean_products, "'s' * (count > 1)", 0),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
def test_code_stays_plain(trees, finder, example, allowed):
    assert len(list(finder(ast.parse(example)))) == 1
    places = [f"{path}:{node.lineno}" for path, tree in trees.items() for node in finder(tree)]
    assert len(places) <= allowed, "\n".join(places)


@pytest.mark.slow
def test_a_class_name_means_one_thing(trees):
    planning = [tree for path, tree in trees.items() if path.parts[0] in PLANNING_PACKAGES]
    names = Counter(node.name for tree in planning for node in ast.walk(tree) if isinstance(node, ast.ClassDef))
    assert {name: count for name, count in names.items() if count > 1} == {"Targets": 2}  # two subjects export it


@pytest.mark.slow
def test_no_three_classes_share_a_name(trees):
    names = Counter(node.name for tree in trees.values() for node in tree.body if isinstance(node, ast.ClassDef))
    assert [name for name, count in names.items() if count > 2 and not name.startswith("_")] == []


@pytest.mark.slow
def test_the_planner_seldom_reads_a_private_member_of_another_file(trees):
    planner = {path: tree for path, tree in trees.items() if path.parts[0] == "plan"}
    places = [f"{path}:{node.lineno}" for path, tree in planner.items() for node in structure.foreign_reads(tree)]
    assert len(list(structure.foreign_reads(ast.parse("answer._fix, self._fix, row._replace")))) == 1
    assert len(places) <= 300, "pass an internal record instead"


@pytest.mark.slow
def test_a_question_keeps_its_analysis_wording_and_chart_apart(trees):
    questions = {path: tree for path, tree in trees.items() if path.parts[:2] == ("plan", "questions")}
    drawing = [path for path, tree in questions.items() if structure.draws(tree)]
    assert {path.stem for path in drawing} == {"chart", "charts", "load_profile", "measured_node", "system_questions"}
    assert len([path for path in drawing if structure.writes_sentences(questions[path])]) <= 4
    assert 0 < len(structure.overridden_hooks(questions)) <= 8


def test_the_top_of_the_package_has_no_helper_module():
    assert [path.name for path in LIBRARY.glob("_[a-z]*.py")] == []


@pytest.mark.slow
def test_no_file_of_the_planner_is_too_long(trees):
    lengths = {path: tree.body[-1].end_lineno for path, tree in trees.items() if path.parts[0] in PLANNING_PACKAGES}
    assert {path: length for path, length in lengths.items() if length > MAX_LINES} == {}


def test_no_folder_of_the_planner_has_too_many_files():
    counts = Counter(path.parent for path in (LIBRARY / "plan").rglob("*.py"))
    del counts[LIBRARY / "plan" / "questions"]  # a short question has a file beside the shared ones
    assert {folder: count for folder, count in counts.items() if count > MAX_FILES_PER_FOLDER} == {}


@pytest.mark.parametrize(
    ("code", "is_implicit"),
    [
        ("path.read_text()", True),
        ("path.write_text(text)", True),
        ("open(path, newline='')", True),
        ("path.open('w')", True),
        ("gzip.open(path, 'rt')", True),
        ("tempfile.TemporaryFile('w+')", True),
        ("path.read_text('utf-8')", False),
        ("path.write_text(text, encoding='utf-8')", False),
        ("open(path, mode='rb')", False),
        ("gzip.open(path)", False),
    ],
)
def test_an_implicit_encoding_is_recognised(code, is_implicit):
    assert any(plain_code.implicit_encodings(ast.parse(code))) == is_implicit


@pytest.mark.slow
def test_text_files_are_opened_with_an_explicit_encoding():
    paths = [path for folder in ("analysis", "docs", "notebooks", "tests") for path in (ROOT / folder).rglob("*.py")]
    places = [
        f"{path.relative_to(ROOT)}:{call.lineno}"
        for path in paths
        if not any(map(path.is_relative_to, RELEASES))  # programs of users, as they were written
        for call in plain_code.implicit_encodings(ast.parse(path.read_bytes()))
        if ast.unparse(call.func) != "formatter.write_text"  # click's help, not a file
    ]
    assert places == []


ALIAS_PATTERNS = [
    *(rf"{function}\(" for function in ("Promises", "odds", "tornado", "explorer", "how_full", "after_stall")),
    r"hedge(?<!\whedge)\(",
    r"\.(?:comes_back|unhurried|worst_death)\b",
    r"plan\.promises\b",
    r"\[promises\]",
    r"promises=\{",
    r'"(?:promises|survive|elects|at_once)(?:":|\.)',
    r'survive = ["[]',
]
"""Uses of the aliases of functions, attributes, tables and keys. Each starts with a literal, which is fast to find."""


def aliases_in(path):
    text = path.read_text(encoding="utf-8")
    return [use for pattern in ALIAS_PATTERNS for use in re.findall(pattern, text)]


def test_only_the_compatibility_tests_use_aliases():
    assert {"[promises]", 'survive = "'} <= set(aliases_in(ROOT / "tests/compatibility/test_aliases.py"))
    paths = [*ROOT.glob("tests/**/*.py"), *ROOT.glob("tests/**/*.toml"), *ROOT.glob("analysis/lab/*.py")]
    paths = [path for path in paths if not {"compatibility", "test_house.py"} & set(path.relative_to(ROOT).parts)]
    assert {path: aliases for path in paths if (aliases := aliases_in(path))} == {}
