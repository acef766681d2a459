"""A file, `Plan.of`, `replace` and `compare_replicas` read a typed target alike."""

import subprocess
import sys

import numpy as np
import pandas as pd
import pytest

from scalemodel import Plan, read_plan
from scalemodel.errors import InputError
from scalemodel.replication import compare_replicas
from scalemodel.units import ms

TABLES = {"workload": {"rate": 100}, "cluster": {"nodes": 3, "capacity": 9000}, "latency": {"read": "2 ms"}}
FILE = '[workload]\nrate = 100\n[cluster]\nnodes = 3\ncapacity = 9000\n[latency]\nread = "2 ms"\n[targets]\n'


def of_file(key, text, folder):
    (folder / "plan.toml").write_text(f'{FILE}{key} = "{text}"\n', encoding="utf-8")
    return getattr(read_plan(folder / "plan.toml").targets, key)


def of_call(key, value, _):
    return getattr(Plan.of(**TABLES, targets={key: value}).targets, key)


def of_replace(key, value, _):
    return getattr(Plan.of(**TABLES).replace(**{f"targets.{key}": value}).targets, key)


def of_comparison(key, value, _):
    targets = compare_replicas("2 ms", replicas=1, levels="ONE", targets={key: value})._targets
    return targets.latencies[key.replace(".", "")].limit if "_p" in key else getattr(targets, key)


IN_PYTHON = [of_call, of_replace, of_comparison]


@pytest.mark.parametrize("read", [of_file, *IN_PYTHON])
@pytest.mark.parametrize(
    ("key", "text", "number"),
    [
        ("read_p99", "20 ms", 0.02),
        ("read_p99", "1,5 ms", 0.0015),
        ("read_p99", "0.02", 0.02),
        ("availability", "99.99%", 0.9999),
        ("availability", "99,9 %", 0.999),
        ("availability", "99.9", 0.999),
        ("stale_reads", "5", 0.05),
    ],
)
def test_text_means_the_same_everywhere(read, key, text, number, tmp_path):
    assert read(key, text, tmp_path) == pytest.approx(number)


@pytest.mark.parametrize("read", [of_file, *IN_PYTHON])
@pytest.mark.parametrize(
    ("key", "text", "message"),
    [
        ("read_p99", "20", 'write "20 ms" or "20 s"'),
        ("read_p99", "5 m", 'write "5 ms" or "5 min"'),
        ("stale_reads", "1", 'write "1%" or "100%"'),
    ],
)
def test_ambiguous_text_is_refused_everywhere(read, key, text, message, tmp_path):
    with pytest.raises(InputError, match=message):
        read(key, text, tmp_path)


@pytest.mark.parametrize("read", IN_PYTHON)
@pytest.mark.parametrize(
    ("key", "value", "number"),
    [
        ("availability", 0.9999, 0.9999),
        ("read_p99", 0.02, 0.02),
        ("read_p99", 1500 * ms, 1.5),
        ("read_p99", np.float32(1.5), 1.5),
        ("read_p99", pd.Timedelta("2 s"), 2),
        ("stale_reads", 0, 0),
    ],
)
def test_a_value_of_python_is_in_base_units(read, key, value, number):
    assert read(key, value, None) == pytest.approx(number)


@pytest.mark.parametrize("read", IN_PYTHON)
@pytest.mark.parametrize(
    ("key", "value", "message"),
    [
        ("stale_reads", 1, 'write "1%" or "100%"'),
        ("stale_reads", 5, 'did you mean "5%"'),
        ("availability", 99.99, 'did you mean "99.99%"'),
        ("read_p99", 20, 'write "20 ms" or "20 s"'),
    ],
)
def test_a_doubtful_number_is_refused_in_python(read, key, value, message):
    with pytest.raises(InputError, match=message):
        read(key, value, None)


def test_a_comparison_takes_the_spellings_of_a_file():
    assert of_comparison("read_p99.9", "20 ms", None) == pytest.approx(0.02)
    typed, clean = (
        compare_replicas({"p50": p50, "p99": "8 ms"}, replicas=3, levels=level, targets={"tolerate": lost}).to_frame()
        for p50, level, lost in [("1,5 ms", "local-quorum", "AZ"), ("1.5 ms", "LOCAL_QUORUM", "zone")]
    )
    pd.testing.assert_frame_equal(typed, clean)


@pytest.mark.slow
def test_a_comparison_loads_neither_pydantic_nor_plans():
    code = (
        "import sys, scalemodel as sm\n"
        "sm.replication.compare_replicas('2 ms', targets={'read_p99': '9 ms'})\n"
        "assert not {'pydantic', 'scalemodel.plan'} & set(sys.modules)"
    )
    subprocess.run([sys.executable, "-c", code], check=True)
