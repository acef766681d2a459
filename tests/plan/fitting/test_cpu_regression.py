"""CPU costs from the metrics of a node: the regression, and `fit` with tables and with Prometheus."""

import json
import tomllib
from urllib.parse import parse_qs, urlsplit

import numpy as np
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from live_server import serving
from scipy import signal, stats
from wording import says

from scalemodel.cli import main
from scalemodel.measured import cpu_regression, fit_cpu
from scalemodel.plan import read_plan

READ, WRITE = 80e-6, 200e-6
EXACT = {"cluster": {"cpu": {"read": "80 us", "write": "200 us", "per_kb": "0 s"}}}


def node(samples=288, noise=0.0, seed=0, together=False, base=0.0):
    """Return cores, reads and writes over a day. The noise persists from one sample to the next."""
    rng, day = np.random.default_rng(seed), np.linspace(0, 2 * np.pi, samples)
    reads = np.round(8000 + 5000 * np.sin(day) + rng.normal(0, 500, samples))
    writes = reads / 4 if together else np.round(3000 + 1500 * np.cos(3 * day) + rng.normal(0, 200, samples))
    errors = signal.lfilter([1], [1, -0.7], rng.normal(0, noise, samples))
    return base + READ * reads + WRITE * writes + errors, reads, writes


def fit(*arguments):
    return CliRunner().invoke(main, ["fit", *map(str, arguments)], catch_exceptions=False)


def test_the_estimates_are_those_of_least_squares():
    cores, reads, writes = node(noise=0.05, base=0.3)
    result = fit_cpu(cores, reads, writes)
    expected = np.linalg.lstsq(np.column_stack([reads, writes, np.ones(len(reads))]), cores)[0]
    assert result.fitted == pytest.approx(expected[0] * reads + expected[1] * writes + expected[2])
    assert result.base_load == pytest.approx(expected[2])
    assert result.cpu.read.value / result.cpu.write.value == pytest.approx(expected[0] / expected[1])
    assert not result.combined
    assert len(result.plot().lines[0].get_xdata()) == len(cores)


@pytest.mark.slow
def test_the_interval_covers_the_true_cost_although_errors_persist(monkeypatch):
    monkeypatch.setattr(cpu_regression, "RESAMPLES", 100)
    fits = [fit_cpu(*node(noise=0.05, seed=seed, base=0.05)).cpu for seed in range(60)]
    covered = [cost.low <= true <= cost.high for cpu in fits for cost, true in ((cpu.read, READ), (cpu.write, WRITE))]
    assert 0.78 < np.mean(covered) < 0.98


def test_the_estimate_explains_all_cpu_use_at_peak():
    cores, reads, writes = node(base=0.5)
    cpu, peak = fit_cpu(cores, reads, writes).cpu, cores.argmax()
    assert cpu.read.low == pytest.approx(READ)
    assert cpu.read.value * reads[peak] + cpu.write.value * writes[peak] == pytest.approx(cores[peak])


def test_rates_that_move_together_give_one_cost():
    cores, reads, writes = node(noise=0.05, together=True, base=0.3)
    result = fit_cpu(cores, reads, writes)
    assert result.combined
    assert result.cpu.read == result.cpu.write
    line = stats.linregress(reads + writes, cores)
    assert result.fitted == pytest.approx(line.intercept + line.slope * (reads + writes))
    assert result.cpu.read.value == pytest.approx(result.fitted.max() / (reads + writes).max(), rel=0.03)
    assert says(result.notes[0], snapshot("one combined cost. It is valid only near {} reads"), "80%")


@pytest.mark.parametrize("rate", [0.0, 500.0])
def test_the_cost_of_a_steady_rate_is_unknown(rate):
    _, reads, _ = node()
    result = fit_cpu(READ * reads + WRITE * rate, reads, np.full(len(reads), rate))
    assert list(result.cpu.table) == ["read", "per_kb"]
    assert result.cpu.read.value == pytest.approx(READ + WRITE * rate / reads.max())
    assert result.base_load == pytest.approx(WRITE * rate, abs=1e-9)


def test_samples_that_determine_nothing_are_refused():
    cores, reads, writes = node()
    for samples, cause in (
        ((cores[:5], reads[:5], writes[:5]), "at least 12"),
        ((cores, reads * 0 + 100, writes * 0), "hardly vary"),
        ((cores * 0 + 1, reads, writes), "does not rise"),
        ((5 - cores, reads, writes), "does not rise"),
        ((cores, -reads, writes), "0 or more"),
    ):
        with pytest.raises(ValueError, match=cause):
            fit_cpu(*samples)


@pytest.mark.parametrize(
    ("header", "row", "options"),
    [
        ("time,cpu_cores,reads,writes", lambda c, r, w: f"1,{c:.6f},{r},{w}", ()),
        ("CPU (%);Reads/s;Writes/s", lambda c, r, w: f"{c * 25:.5f};{r};{w}".replace(".", ","), ("--vcpu", 4)),
        ("cpu,gets,sets,read latency", lambda c, r, w: f"{c * 12.5:.5f}%,{r},{w},2", ("--vcpu", 8)),
        ("cpu\treads per minute\twrites per minute", lambda c, r, w: f"{c * 1000:.2f}m\t{60 * r}\t{60 * w}", ()),
        (
            "busy,a,b",
            lambda c, r, w: f"{c / 4:.7f},{r},{w}",
            ("--cpu", "busy", "--read-rate", "a", "--write-rate", "b", "--cpu-unit", "share", "--vcpu", 4),
        ),
    ],
    ids=["cores", "percent", "percent signs", "millicores", "named"],
)
def test_tables_as_monitoring_exports_them(tmp_path, header, row, options):
    path = tmp_path / "node.csv"
    path.write_text("\n".join([header, *map(row, *node(40), strict=False)]) + "\n", encoding="utf-8")
    result = fit(path, *options)
    assert tomllib.loads(result.stdout) == EXACT, result.output
    assert max(map(len, result.stdout.splitlines())) <= 80


@pytest.mark.parametrize(
    ("header", "cause"),
    [
        ("cpu,reads,writes", "--cpu-unit"),
        ("cpu_percent,reads,writes", "--vcpu"),
        ("cpu_cores,reads a,reads b", "--read-rate"),
        ("cpu_seconds_total,reads_total,writes_total", "counter"),
    ],
)
def test_an_ambiguous_table_is_rejected(tmp_path, header, cause):
    path = tmp_path / "node.csv"
    path.write_text(
        "\n".join([header, *(f"{step},{100 * step},{50 * step}" for step in range(20))]) + "\n", encoding="utf-8"
    )
    result = fit(path)
    assert result.exit_code == 2
    assert cause in result.stderr


@pytest.mark.parametrize("read_fraction", [1.0, 0.75])
def test_a_plan_with_the_fitted_costs_has_the_measured_utilisation(tmp_path, read_fraction):
    _, reads, writes = node()
    writes *= read_fraction < 1
    keys = fit_cpu(READ * reads + WRITE * writes, reads, writes).to_toml()
    (tmp_path / "plan.toml").write_text(
        f'system = "mongodb"\n[workload]\nrate = 8000\nread_fraction = {read_fraction}\nobject_bytes = "20 kB"\n'
        f"[placement]\nreplicas = 1\n[cluster]\nnodes = 1\nvcpu = 4\n{keys}",
        encoding="utf-8",
    )
    state = read_plan(tmp_path / "plan.toml").evaluate().model.under(8000)
    cores = 8000 * (read_fraction * READ + (1 - read_fraction) * WRITE)
    assert state.utilisation.median == pytest.approx(cores / 4, rel=0.01)


def test_the_series_of_prometheus_are_matched_by_node_and_time():
    nodes = {"a:9100": node(40, seed=1), "b:9100": node(40, seed=2)}

    def answer(method, path, headers, rng):
        query = parse_qs(urlsplit(path).query)["query"][0]
        row = {"cpu": 0, "reads": 1, "writes": 2, "unlabelled": 1}.get(query)
        series = [
            {
                "metric": {"job": query, "pod" if query == "unlabelled" else "instance": name},
                "values": [[60 * step, str(value)] for step, value in enumerate(samples[row])][row:],
            }
            for name, samples in sorted(nodes.items(), reverse=row == 1)
            if row is not None
        ]
        return 200, json.dumps({"status": "success", "data": {"result": series}, "warnings": ["a\nb = 1"]}).encode()

    with serving(answer) as url:
        queries = ["--prometheus", url, "--cpu", "cpu", "--write-rate", "writes", "--read-rate"]
        result = fit(*queries, "reads")
        assert tomllib.loads(result.stdout) == EXACT, result.output
        assert "76 samples" in result.stdout
        assert "Prometheus warned" in result.stdout
        assert "no data" in fit(*queries, "absent").stderr
        assert "sum by (instance)" in fit(*queries, "unlabelled").stderr
        assert "counter" in fit(*queries, "reads_total").stderr
