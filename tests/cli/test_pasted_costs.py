"""The output of `bench` in a plan."""

from scalemodel.plan import Plan

CPU = {"read": {"p5": "9 us", "p50": "11 us", "p95": "13 us"}, "write": "12 us"}


def notes_of(**cluster):
    return " ".join(Plan.of(system="redis", workload={"rate": 1000}, cluster={"nodes": 6, "cpu": CPU, **cluster}).notes)


def test_the_notes_show_a_cpu_time_with_its_unit_and_only_if_it_is_used():
    assert "cluster.cpu.read = 11 µs" in notes_of()
    assert "cluster.cpu is not used" in notes_of(capacity=50_000)
    assert "Medians" not in notes_of(capacity=50_000)
