"""Files that tests compare with, but that are not in the repository. A test is skipped if its file is missing."""

import os
from pathlib import Path

import pytest

from scalemodel import datasets

UNPUBLISHED_SOURCES = {
    "../golden/envoy_ring_maglev.json": "the ring_hash and maglev unit tests of envoyproxy/envoy",
    "../golden/jump_hash.csv": "the unit tests of dgryski/go-jump, Guava and the package jump-consistent-hash",
    "clusters/machines_2026-07.csv": "the machine types and list prices of AWS, GCP and Azure in July 2026",
    "clusters/managed_machines.csv": "AWS's list prices of managed databases and caches in December 2025",
    "distributions/hdr_histograms.csv": "the logs in src/test/resources of HdrHistogram/HdrHistogram",
    "latency/cloud_rtt.csv": "the folders latency_aws and latency_gcp of vitorenesduarte/fantoch",
    "load/nasa_http_1995_per_minute.csv.gz": "the trace NASA-HTTP of the Internet Traffic Archive",
    "load/pypi_linux_x86_64_daily.csv.gz": "the series of load in data/ATTRIBUTION.md, like the files beside it",
    "osg_outages/outages.csv": "the Open Science Grid in data/ATTRIBUTION.md, like the file beside it",
    "outages/fleets.csv.gz": "the outages of fleets in data/ATTRIBUTION.md, like the files beside it",
    "root_dns/dns_a_daily.csv.gz": "the series of load in data/ATTRIBUTION.md, like the files beside it",
}
"""The sources of the files that have no public address, by their paths relative to ``SCALEMODEL_DATA``."""


def dataset(name: str) -> Path:
    """Return the path of a data set of the registry, without downloading it."""
    if not datasets.available(name):
        command = f"python -c \"from scalemodel import datasets; datasets.fetch('{name}')\""
        pytest.skip(f"needs the data set {name}. Download it with: {command}")
    return datasets.fetch(name).resolve()


def unpublished_file(name: str) -> Path:
    """Return the path of a file that was compiled from other sources, and cannot be downloaded."""
    source = UNPUBLISHED_SOURCES[name]
    folder = os.environ.get(datasets.FOLDER)
    if not folder or not (path := Path(folder, name).expanduser()).is_file():
        pytest.skip(f"needs $SCALEMODEL_DATA/{name}, which has no public address. It is compiled from {source}")
    return path
