"""Write dashboard.csv.gz for the guides: a made-up week of a primary with 8 vCPUs, an idle CPU and a nightly backup."""

import gzip
from pathlib import Path

import numpy as np

hours = np.arange("2026-03-02T00", "2026-03-09T00", dtype="datetime64[h]")
hour_of_day = np.arange(len(hours)) % 24
random = np.random.default_rng(0)

rates = 8_000 + 3_900 * np.sin(2 * np.pi * (hour_of_day - 9) / 24) + random.normal(0, 100, len(hours))
percentages = 12 + 33 * rates / 12_000 + 30 * (hour_of_day == 2) + random.normal(0, 1, len(hours))

rows = [
    f"{hour}:00,{cpu:.1f},{0.8 * rate:.0f},{0.2 * rate:.0f}\n".replace("T", " ")
    for hour, cpu, rate in zip(hours, percentages, rates, strict=True)
]
text = "time,cpu (%),reads/s,writes/s\n" + "".join(rows)
Path(__file__).with_name("dashboard.csv.gz").write_bytes(gzip.compress(text.encode(), mtime=0))
