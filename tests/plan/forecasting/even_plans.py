"""A plan whose forecast has a closed form."""

import numpy as np

from scalemodel.plan import Plan

PER_NODE = 1600
"""Requests per second of a node in `simple`, at its limit of 80%."""


def simple(workload, nodes=10, targets=(), **tables):
    """Return a plan whose nodes share the load evenly."""
    return Plan.of(
        workload=workload,
        cluster={"nodes": nodes, "capacity": 2000, "price": 1200} | tables.pop("cluster", {}),
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": 0.8, **dict(targets)},
        **tables,
    )


DOUBLING = {"rate": 5000, "peak": 2, "growth": 1.0, "as_of": "2026-01-01"}
ENDS = np.cumsum([31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]) / 365.25


def column(answer, name):
    return [row[name] for row in answer.to_dict()["table"]]
