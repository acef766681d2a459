"""The line under a first answer names the example only if the answer uses it."""

import pytest
from notebooks.test_replica_lessons import run_notebook

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("number", "parameters", "uses_example"),
    [
        ("01", {"nodes": 40}, False),
        ("04", {"p50": "2 ms", "p99": "45 ms"}, False),
        ("08", {"log": [number**2 % 97 for number in range(500)], "object_bytes": "1 kB"}, False),
        ("08", {"object_bytes": "1 kB"}, True),
    ],
)
def test_all_else_is_from_the_example_only_if_something_is(number, parameters, uses_example):
    _, (text,), _ = run_notebook(number, whole=False, **parameters)
    assert ("All else is from the example" in text) == uses_example
