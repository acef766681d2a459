"""Bad input ends in one line with status 2, and a bug in its traceback with status 70."""

import mutated
import pytest
from click.testing import CliRunner

from scalemodel._values.amount import Amount
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.design.design import Design
from scalemodel.workload import Uniform

OVERLOADED = "[workload]\nrate = 1000\n[cluster]\ncapacity = 100\nnodes = 3\n"


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run_command(command, text):
        (tmp_path / "plan.toml").write_text(text, encoding="utf-8")
        return CliRunner().invoke(main, [*command.split(), "plan.toml"], catch_exceptions=False)

    return run_command


@pytest.mark.slow
def test_a_mutated_file_is_read_or_refused_in_one_line(tmp_path):
    samples = mutated.samples(tmp_path)
    complaints = {seed: mutated.mutant(samples, seed).complaint() for seed in range(400)}
    assert {seed: complaint for seed, complaint in complaints.items() if complaint} == {}


@pytest.mark.parametrize("system", ["cockroachdb", "cassandra", "postgresql", "etcd"])
def test_a_repeated_region_is_named(system):
    cluster = {"nodes": 9, "capacity": 1000, "regions": ["us-east-1", "us-east-2", "us-east-1"]}
    with pytest.raises(InputError, match="region 'us-east-1' appears more than once"):
        Plan.of(system=system, workload={"rate": 100}, cluster=cluster)


def test_an_unknown_key_of_the_placement_leads_to_the_replicas():
    with pytest.raises(InputError, match=r"\breplicas\b") as error:
        Plan.of(system="cassandra", workload={"rate": 100}, cluster={"nodes": 3}, placement={"replica_count": 3})
    assert len(str(error.value)) < 240


def test_an_option_of_another_scheme_asks_for_its_system(run):
    result = run("evaluate", OVERLOADED + "[placement]\nnum_tokens = 8\n")
    assert result.exit_code == 2
    assert "set a system or scheme that has it" in " ".join(result.stderr.split())


@pytest.mark.parametrize("command", ["evaluate", "check"])
@pytest.mark.parametrize("kind", [ValueError, TypeError, KeyError])
@pytest.mark.parametrize(("owner", "method"), [(Design, "__post_init__"), (Amount, "_number")])
def test_a_bug_while_a_plan_is_read_keeps_its_traceback(run, monkeypatch, command, kind, owner, method):
    def fail(*_):
        raise kind("planted")

    monkeypatch.setattr(owner, method, fail)
    result = run(command, OVERLOADED)
    assert result.exit_code == 70
    assert "Traceback" in result.stderr
    assert "in fail" in result.stderr


@pytest.mark.parametrize(("kind", "status"), [(ValueError, 70), (InputError, 0)])
def test_a_search_skips_an_impossible_design_but_not_a_bug(run, monkeypatch, kind, status):
    check = Design.__post_init__

    def fail_if_changed(design):
        check(design)
        if design.replicas != 3:
            raise kind("planted")

    monkeypatch.setattr(Design, "__post_init__", fail_if_changed)
    assert run("explore", OVERLOADED + "[explore]\nreplicas = [2, 3]\n").exit_code == status


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (OVERLOADED.replace("1000", "9" * 5000), "has a number with thousands of digits"),
        (OVERLOADED.replace("1000", "9" * 400), "workload.rate must be a finite number"),
        (OVERLOADED + '[latency]\nread = { p50 = {}, p99 = "1 s" }', "latency.read.p50"),
        (OVERLOADED + "[placement]\nscheme = 0", "scheme"),
        (OVERLOADED + "[placement]\nvnodes = {}", "vnodes"),
        (OVERLOADED + "[risks]\nelection = { heartbeat = 1e-320 }", "heartbeat must be at least 1e-150"),
        (
            'system = "kafka"\nworkload = 1\n[cluster]\nnodes = 3\n[observed]\nrate = 1\nnodes = 3\ncpu = 0.5',
            "workload",
        ),
    ],
    ids=range(7),
)
def test_an_odd_value_is_refused_in_one_line(run, text, message):
    result = run("evaluate", text)
    assert result.exit_code == 2
    assert message in result.stderr
    assert result.stderr.count("\n") == 1


def test_an_empty_group_of_calls_is_no_step():
    service = {"nodes": 3, "workers": 4, "latency": "1 ms", "calls": [[]]}
    plan = Plan.of(requests={"r": {"rate": 10, "service": "s"}}, services={"s": service})
    assert plan.system.parts["s"].calls == ()


def test_growth_beyond_any_number_ends_at_the_most_objects():
    assert Uniform(1000).grown(1e308) == Uniform(1000).grown(1e100)


@pytest.mark.slow
def test_options_are_shown_when_no_label_fits_its_column(run):
    workload = (
        "[workload]\nrate = 1e-30\npeak = 2\nread_fraction = 0.85\nobjects = 4e8\nobject_bytes = 800\nalpha = 0.6\n"
    )
    cluster = '[cluster]\nnodes = 12\nzones = 3\nmachine = "r6gd.2xlarge"\n'
    result = run("evaluate", f'system = "sharded-sql"\n{workload}{cluster}')
    assert result.exit_code == 0
    assert "option" in result.stdout


def test_a_speed_with_a_suffix_gets_the_same_default_price():
    def price(speed):
        return Plan.of(
            workload={"rate": 10}, cluster={"nodes": 3, "capacity": 9000, "operations_per_vcpu": speed}
        ).design.price

    assert price("4k") == pytest.approx(price(4000))


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("ask headroom --plot chart.jgp", "a chart cannot be saved as chart.jgp"),
        ("fit -o format=hey", "-o cannot set format"),
        ("fit -o path=hey", "-o cannot set path"),
        ("balance --nodes 3 -o nodes=1 --keys", "has no option 'nodes'"),
        ("observe --prometheus http://[abc", "the address is not a valid URL"),
        ("evaluate --set latency.read=0ms", "latency.read must be a positive time"),
    ],
)
@pytest.mark.slow
def test_a_mistyped_option_is_refused_in_one_line(run, command, message):
    result = run(command, 'system = "redis"\nworkload = { rate = 100 }\ncluster = { nodes = 6, capacity = 1000 }\n')
    assert result.exit_code == 2
    assert message in " ".join(result.output.split())
