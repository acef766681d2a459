"""`check --base` on an observed plan whose histories get other options."""

import pandas as pd
import pytest
from repositories import PLAN, check, commit, start_repository

TEMPLATE = """system = "cassandra"
workload = { read_fraction = 0.9, KEYS }
cluster = { nodes = 6, zones = 3, machine = "i4i.xlarge" }
observed = { rate = 3_000, nodes = 6, machine = "i4i.xlarge", cpu = "25%", iops = 900 }
targets = { utilisation = "70%" }
"""

PATH = 'history = "load.csv"'
TABLE = 'history = { file = "load.csv", burst = 1.3 }'
DATA_PATH = 'rate = 3000, data_history = "data.csv"'
DATA_TABLE = 'rate = 3000, data_history = { file = "data.csv", copies = 1 }'


@pytest.fixture
def checked(tmp_path, monkeypatch):
    def run(old, new):
        start_repository(tmp_path, monkeypatch, TEMPLATE.replace("KEYS", old))
        days = pd.date_range("2026-01-01", periods=120, name="date")
        series = {"load": pd.Series(3000, days, name="qps"), "data": pd.Series(200, days, name="used (GB)")}
        commit({f"plans/{name}.csv": values.to_csv() for name, values in series.items()})
        PLAN.write_text(TEMPLATE.replace("KEYS", new), "utf-8")
        return check("--base", "main")

    return run


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=3)
@pytest.mark.parametrize(
    ("old", "new"), [(PATH, TABLE), (TABLE, PATH), (DATA_PATH, DATA_TABLE), (DATA_TABLE, DATA_PATH)]
)
def test_an_option_of_a_history_is_the_only_change_and_no_drift(checked, old, new):
    result = checked(old, new)
    assert result.exit_code == 0, result.output
    assert ".csv →" not in result.output
    assert "[observed]" not in result.output


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new"), [("rate = 3000", TABLE), (TABLE, "rate = 3900")])
def test_a_history_in_place_of_a_rate_is_no_drift(checked, old, new):
    assert "[observed]" not in checked(old, new).output


def test_a_burst_that_misses_a_target_fails(checked):
    result = checked(PATH, TABLE.replace("1.3", "3"))
    assert result.exit_code == 1
    assert "[observed]" not in result.output
