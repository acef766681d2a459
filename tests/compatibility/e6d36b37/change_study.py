"""A user's plans whose manifests hold what the library made of an input: the total of `rf`, or the order of a log."""

import warnings

import pandas as pd

import scalemodel as sm

LOG = pd.DataFrame({"timestamp": range(600), "key": [f"sku:{n * n % 97}" for n in range(600)]})
LOGS = {
    "sorted_log": LOG.sort_values(["key", "timestamp"]),
    "response_times": LOG.assign(time=[1 + n * n % 97 for n in range(600)]),
}


def with_rf(system):
    cluster = {"nodes": 18, "zones": 3, "regions": ["us-east-1", "us-east-2", "us-west-2"], "capacity": 9000}
    with warnings.catch_warnings(action="ignore"):
        return sm.Plan.of(system=system, workload={"rate": 2000}, cluster=cluster).replace(rf=3)


def with_log(name):
    return sm.Plan.of(
        workload={"rate": 2000, "trace": LOGS[name]}, cluster={"nodes": 3, "capacity": 5000}, cache={"objects": 10}
    )
