"""A pytest plugin that fails a run if the tests of a tier construct more than their budget allows. It needs no clock.

Test files in one process share cached results, so more workers do more work in total. `--cold-files` empties the caches
after each file and prints the counts. No number of workers does more work, so budgets are set from these counts.
"""

import subprocess
import sys
import tomllib
from collections import Counter, defaultdict
from functools import wraps

import pytest
from tiers import tier_of

from scalemodel._base.array_cache import SHARED_MEMORY
from scalemodel._planner.fix import FixSearch
from scalemodel.plan.cluster_model.state.state import Model
from scalemodel.services.state import SystemState

BUDGET = "tests/work_budget.toml"
UNITS = {"designs": Model, "states": SystemState, "searches": FixSearch, "processes": subprocess.Popen}
MAX_NAMED_FILES = 5


def pytest_addoption(parser):
    parser.addoption("--cold-files", action="store_true", help="share no results between files, and print the work")


def pytest_configure(config):
    config.pluginmanager.register(WorkCounter())
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(WorkBudget(tomllib.loads((config.rootpath / BUDGET).read_text("utf-8"))))


def empty_caches():
    """Forget shared plans and the library's results. Its caches without a size limit hold constants, and are kept."""
    for name, module in list(sys.modules.items()):
        if name.startswith(("scalemodel.", "shared_plans")):
            for value in list(vars(module).values()):
                if hasattr(type(value), "cache_clear") and (value.cache_info().maxsize or name == "shared_plans"):
                    value.cache_clear()
    for entry in list(SHARED_MEMORY._entries):
        SHARED_MEMORY._evict(entry)


class WorkCounter:
    """Writes into each report what its test, or a fixture of that test, has constructed."""

    def __init__(self):
        self._counts = Counter()

    def pytest_collection_finish(self, session):
        """Start to count only now, because every worker repeats the collection."""
        patch = pytest.MonkeyPatch()
        session.config.add_cleanup(patch.undo)
        for unit, cls in UNITS.items():
            patch.setattr(cls, "__init__", self._counting(cls.__init__, unit))

    def _counting(self, construct, unit):
        @wraps(construct)
        def counted(*arguments, **options):
            self._counts[unit] += 1
            construct(*arguments, **options)

        return counted

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item):
        report = yield
        if isinstance(item, pytest.Function):  # how many processes the notebooks need depends on the platform
            report.tier = tier_of(item)
            report.work = dict(self._counts)
        self._counts.clear()
        return report

    def pytest_runtest_teardown(self, item, nextitem):
        if item.config.getoption("cold_files") and nextitem and nextitem.path != item.path:
            empty_caches()


class WorkBudget:
    """Adds up the reports of all workers, and compares the totals with the limits."""

    def __init__(self, limits):
        self._limits = {(tier, unit): limit for tier, units in limits.items() for unit, limit in units.items()}
        self._work_by_file = defaultdict(Counter)

    def pytest_runtest_logreport(self, report):
        for unit, count in getattr(report, "work", {}).items():
            self._work_by_file[report.tier, unit][report.fspath] += count

    def _exceeded(self):
        return [key for key, limit in self._limits.items() if self._work_by_file[key].total() > limit]

    def pytest_sessionfinish(self, session):
        if self._exceeded() and session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter, config):
        if config.getoption("cold_files"):
            for (tier, unit), files in sorted(self._work_by_file.items()):
                if files:
                    terminalreporter.write_line(f"{tier}.{unit} = {files.total():_}")
        for tier, unit in self._exceeded():
            files = self._work_by_file[tier, unit]
            terminalreporter.write_line(
                f"FAILED: the {tier} tier has {files.total():,} {unit}, and {BUDGET} allows "
                f"{self._limits[tier, unit]:,}. Give its tests smaller inputs. These files have the most:",
                red=True,
            )
            for path, count in files.most_common(MAX_NAMED_FILES):
                terminalreporter.write_line(f"{count:9,}  {path}")
