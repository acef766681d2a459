"""A pytest plugin that shortens the time to the first test. `-p` loads it before the installed plugins."""

import gc
import sys
from contextlib import suppress

import pytest

gc.set_threshold(50_000, 20, 20)  # numba and matplotlib make millions of objects, which the default scans too often

# nbval imports jsonschema, which would build a parser of IRIs. That takes seconds, and no test uses it.
sys.modules["rfc3987_syntax"] = None


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector):
    """Let each worker import its own part of a folder first, so that it finds the rest compiled by the others."""
    report = yield
    config = collector.config
    if hasattr(config, "workerinput") and config.args_source is config.ArgsSource.TESTPATHS:
        modules = [node for node in report.result if type(node) is pytest.Module]
        worker = int(config.workerinput["workerid"].removeprefix("gw"))
        for module in modules[worker :: config.workerinput["workercount"]]:
            with suppress(Exception, pytest.skip.Exception):  # the collection of the module reports it
                _ = module.obj
    return report
