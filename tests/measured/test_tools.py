"""What each tool's file says comes back from `read`, and from the plan that `fit` makes of it."""

import re

import numpy as np
import pytest
import reports
from inline_snapshot import snapshot
from paths import GOLDEN
from wording import says

from scalemodel.measured import read
from scalemodel.plan import fit_plan

NO_FAILURES = ("hdr_0.hlog", "hdr_1.hlog", "memtier.json")
"""These tools do not tell them."""


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    folder = tmp_path_factory.mktemp("reports")
    for name, text in reports.FILES.items():
        (folder / name).write_text(text, encoding="utf-8")
    return folder


@pytest.mark.slow(after=4)
@pytest.mark.parametrize("name", reports.FILES)
def test_a_file_is_read_to_the_totals_of_its_test(files, name):
    measured = read(files / name)
    assert measured.requests == reports.REQUESTS
    assert measured.failures == (0 if name in NO_FAILURES else 100)
    assert measured.duration == pytest.approx(reports.SECONDS, rel=0.01)
    for p, ms in reports.PERCENTILES.items():
        if (name, p) != ("stats.json", 0.9) and (name, p) != ("cassandra_stress.txt", 0.9):  # these do not tell it
            assert measured.law.quantile(p) == pytest.approx(ms / 1000, rel=0.05), p


@pytest.mark.slow
@pytest.mark.weekly(unless=["k6_summary.json"])
@pytest.mark.parametrize("name", reports.FILES)
def test_a_fitted_plan_matches_the_file(files, name):
    """Its load, its failures, and the latencies of requests that went well."""
    found = fit_plan(read(files / name))
    plan = found.plan
    assert plan.workload.load.mean() == pytest.approx(reports.RATE, rel=0.05)
    assert plan.workload.load.peak() == pytest.approx(reports.RATE, rel=0.05)
    (state, *_) = plan.evaluate()._decision.states.values()
    failed = 0 if name in NO_FAILURES else 0.05
    assert state.availability == pytest.approx(1 - failed, rel=0.05)
    assert found.laws, name
    estimates = name in ("stats.json", "cassandra_stress.txt")  # which do not tell the 90th
    assert ("estimates:" in found.to_toml()) <= estimates
    for p in (0.5, 0.99):
        assert state.reads.quantile(p) == pytest.approx(reports.PERCENTILES[p] / 1000, rel=0.05), p
    assert str(found.load.counted).startswith("2,000 requests in 40 s" if name != "run.jtl" else "2,000 requests in")


KEPT = GOLDEN / "measured"


def test_reports_of_ab_and_hey_agree_with_their_tables():
    """A server answers in 5 ms, each tenth time in 40 ms, and half of those answers are failures."""
    for text, table in (("ab.txt", "ab.tsv"), ("hey.txt", "hey.csv")):
        printed, each = read(KEPT / text), read(KEPT / table)
        assert printed.requests == each.requests
        assert 20 * printed.failures == printed.requests
        assert each.failures == (0 if text == "ab.txt" else each.requests / 20), "the table of ab does not tell them"
        told = float(
            re.search(r"Requests(?: per second|/sec):\s+([\d.]+)", (KEPT / text).read_text(encoding="utf-8"))[1]
        )
        assert printed.requests / printed.duration == pytest.approx(told, rel=0.001)
        if text == "ab.txt":
            assert fit_plan(each).load.rate.value == pytest.approx(told, rel=0.05), "though its clock has whole seconds"
            for p in (0.5, 0.8, 0.99):
                assert each.law.quantile(p) == pytest.approx(float(printed.law.quantile(p)), abs=0.001)


def test_nginx_access_log():
    measured = read(KEPT / "nginx.log")
    lines = (KEPT / "nginx.log").read_text(encoding="utf-8").splitlines()
    assert (measured.requests, measured.failures) == (600, 30)
    assert measured.labels == ("GET /cart",)
    took = np.array([float(line.rpartition(" ")[2]) for line in lines])
    assert measured.law.quantile(0.5) == pytest.approx(np.median(took))


def test_redis_benchmark_report():
    text = re.sub(r"[^\n]*\r", "", (KEPT / "redis_benchmark.txt").read_text(encoding="utf-8"))
    told = re.findall(r"throughput summary: ([\d.]+)", text)
    medians = re.findall(r"avg .*\n\s+[\d.]+\s+[\d.]+\s+([\d.]+)", text)
    measured = read(KEPT / "redis_benchmark.txt")
    assert measured.requests == 100_000
    assert measured.duration == pytest.approx(sum(50_000 / float(rate) for rate in told), rel=0.05)
    for label, median in zip(("SET", "GET"), medians, strict=True):
        assert measured.only(label=label).law.quantile(0.5) * 1000 == pytest.approx(float(median), rel=0.05)
    rates = read(KEPT / "redis_benchmark.csv")
    assert rates.notes == ("the file has rates but no request counts, so each test counts as one second",)
    assert rates.only(label="SET").requests == round(
        float(re.search(r'"SET","([\d.]+)"', (KEPT / "redis_benchmark.csv").read_text(encoding="utf-8"))[1])
    )


def test_commands_that_redis_saw_have_a_load_and_no_latencies():
    found = fit_plan(read(KEPT / "redis_monitor.txt"))
    assert found.load.everything.requests == 300
    assert found.load.read_fraction.value == 0.5
    assert "latency" not in found.tables
    assert says(found.to_toml(), snapshot("reports no latencies, so commands are only counted"))
    assert found.plan.evaluate().verdict
