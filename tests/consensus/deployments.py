"""Deployments that several tests look at."""

import numpy as np
import pandas as pd
from paths import DATA
from trip_matrices import trips_of

from scalemodel.consensus import Deployment
from scalemodel.topology import RoundTrips

TABLE = pd.read_csv(DATA / "cloud_round_trips.csv")
COMMITS = pd.read_csv(DATA / "published_commits.csv", keep_default_na=False)
AWS = RoundTrips.from_frame(TABLE[TABLE.provider == "aws"])
GCP = RoundTrips.from_frame(TABLE[TABLE.provider == "gcp"])
PLACES = list("abcde")
TRIPS = 1e-3 * np.array(
    [[1, 10, 30, 70, 90], [10, 1, 25, 60, 85], [30, 25, 1, 45, 50], [70, 60, 45, 1, 20], [90, 85, 50, 20, 1.0]]
)
NETWORK = trips_of(PLACES, TRIPS)
PLAIN = Deployment(NETWORK)


def range_names(n):
    return [f"p{i}" for i in range(n)]


def in_one_spot(n):
    return Deployment(trips_of(range_names(n), np.zeros((n, n))))
