"""A user's plans whose observation is a week of samples, as Series or as a frame."""

import pandas as pd

import scalemodel as sm

HOURS = pd.date_range("2026-03-02", periods=7 * 24, freq="h")
RATE = pd.Series([6000.0 + 500 * min(hour % 24, 24 - hour % 24) + 10 * (hour % 7) for hour in range(len(HOURS))], HOURS)
SAMPLES = pd.DataFrame(
    {
        "rate": RATE,
        "cpu": RATE / 30_000,
        "read_fraction": 0.8,
        "nodes": 6,
        "iops": RATE / 10,
        "network": RATE * 1000,
        "disk_bandwidth": RATE * 500,
        "disk": 3e11,
        "read_p99": 0.008,
        "write_p99": 0.006,
    }
)


def plan(observed):
    return sm.Plan.of(
        system="cassandra",
        workload={"rate": 12_000, "read_fraction": 0.8},
        cluster={"nodes": 6, "zones": 3, "machine": "i4i.xlarge"},
        observed=observed,
    )


def with_series():
    return plan({**{name: SAMPLES[name] for name in SAMPLES}, "machine": "i4i.xlarge"})


def with_frame():
    return plan(SAMPLES.assign(machine="i4i.xlarge").rename_axis("time").reset_index())


def with_changed_series():
    numbers = plan({"rate": 9000, "nodes": 6, "machine": "i4i.xlarge", "cpu": "40%"})
    return numbers.replace(**{"observed.rate": SAMPLES["rate"], "observed.cpu": SAMPLES["cpu"]})
