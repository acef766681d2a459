"""`init --system` writes a plan that every store accepts, and that reproduces its own observation."""

import datetime
import tomllib

import pytest
from click.testing import CliRunner

from scalemodel.cli import main
from scalemodel.plan import Model, read_plan
from scalemodel.plan.file.starters.starters import starter_plan
from scalemodel.stores import STORES
from scalemodel.stores.borrowed_rules import PRODUCTS_WITHOUT_RULES
from scalemodel.stores.products import PRODUCTS

TODAY = datetime.date(2026, 12, 1)


def starter(tmp_path, system, without=""):
    text = starter_plan("db", system, TODAY)
    head, table, rest = text.partition("\n[workload]")
    lines = [line for line in head.splitlines() if not line.startswith(f"{without} =")]
    (tmp_path / "db.toml").write_text("\n".join(lines) + table + rest, "utf-8")
    return read_plan(tmp_path / "db.toml")


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("system", [*STORES, *PRODUCTS])
def test_the_starter_of_each_store_passes_without_a_warning(tmp_path, system):
    evaluation = starter(tmp_path, system).evaluate()
    assert not evaluation._decision.missed
    assert evaluation.model.design.node.calibration.corrections
    assert not evaluation._caveats.observation_doubts
    assert not evaluation._decision.verdict_estimates
    assert max(map(len, (tmp_path / "db.toml").read_text("utf-8").splitlines())) <= 80


@pytest.mark.slow(after=4)
@pytest.mark.parametrize("system", [*PRODUCTS_WITHOUT_RULES, "Postgres 16", "RDS for MySQL"])
def test_other_names_of_a_store_have_a_starter(tmp_path, system):
    assert starter(tmp_path, system).design.node.calibration.of("cpu")


@pytest.mark.parametrize("system", ["postgresql", "cassandra", "redis", "kafka"])
def test_the_peak_of_a_starter_is_its_observation(tmp_path, system):
    plan = starter(tmp_path, system)
    at_peak = Model(plan.design, plan.workload).under(plan.workload.load.peak())
    assert at_peak.resources["CPU"] == pytest.approx(plan.value("observed.cpu"), rel=0.01)


@pytest.mark.slow(after=3)
@pytest.mark.parametrize("system", ["postgresql", "redis"])
@pytest.mark.parametrize("measurement", ["cpu", "iops", "disk", "connections"])
def test_any_measurement_can_be_deleted(tmp_path, system, measurement):
    plan = starter(tmp_path, system, without=measurement)
    assert plan.design.node.calibration.of(measurement) is None
    assert all(check.met is not None for check in plan.evaluate()._decision.missed)


@pytest.mark.slow
def test_init_writes_the_starter_of_a_store(tmp_path):
    path = tmp_path / "my_db.toml"
    assert CliRunner().invoke(main, ["init", "--system", "postgresql", str(path)]).exit_code == 0
    tables = tomllib.loads(path.read_text("utf-8"))
    assert list(tables)[:3] == ["title", "system", "observed"]
    assert tables["observed"].keys() == {"rate", "nodes", "machine", "cpu", "iops", "disk", "connections"}
    assert CliRunner().invoke(main, ["evaluate", str(path)]).output.startswith("My db: meets its targets (PostgreSQL, ")


@pytest.mark.parametrize(
    ("options", "message"),
    [(["--system", "postgrsql"], "postgresql"), (["--system", "redis", "--example", "shop"], "remove one")],
)
def test_init_refuses_without_writing_a_file(tmp_path, options, message):
    result = CliRunner().invoke(main, ["init", *options, str(tmp_path / "db.toml")])
    assert (result.exit_code, list(tmp_path.iterdir())) == (2, [])
    assert message in result.output
