"""Design files that nobody should write: each ends in one short sentence that names the file, and soon."""

import pytest
from small_plans import GOOD, read
from spoiled import bounded, of_error

BAD = {
    "a key of 30,000 parts": ("rate = 1000", "a." * 30_000 + "b = 1"),
    "100,000 brackets": ("rate = 1000", "rate = " + "[" * 100_000),
    "an endless unknown key": ("rate = 1000", "x" * 200_000 + " = 1"),
    "an endless text": ("rate = 1000", f'rate = "{"x" * 200_000}"'),
    "true for a number": ("rate = 1000", "rate = true"),
    "true for a count": ("nodes = 6", "nodes = true"),
    "true for an option": ("vnodes = 64", "vnodes = true"),
    "an infinite rate": ("rate = 1000", "rate = inf"),
    "a rate that is none": ("rate = 1000", "rate = nan"),
    "a rate beyond numbers": ("rate = 1000", "rate = 1e308"),
    "a date": ("rate = 1000", "rate = 2026-01-01"),
    "an infinite capacity": ("capacity = 500", "capacity = inf"),
    "an infinite bandwidth": ("capacity = 500", "capacity = 500\nrebalance_bandwidth = inf"),
    "a share that is none": ("read_fraction = 0.5", "read_fraction = nan"),
    "an infinite peak": ("peak = 1.5", "peak = inf"),
    "an exponent that is none": ("alpha = 0.8", "alpha = nan"),
    "infinite objects": ("object_bytes = 100", "object_bytes = inf"),
    "too many objects": ("objects = 10_000", f"objects = {10**30}"),
    "too many nodes": ("nodes = 6", "nodes = 1000000000"),
    "too many zones": ("zones = 3", "zones = 1000000000"),
    "a unit of another kind": ("capacity = 500", 'capacity = "500 ms"'),
    "a unit that is none": ("[cluster]", '[targets]\nread_p99 = "20 parsecs"\n[cluster]'),
    "a share above one": ("[cluster]", '[targets]\nutilisation = "170 %"\n[cluster]'),
    "a higher percentile that is faster": ("[cluster]", "[targets]\nread_p50 = 2\nread_p99 = 1\n[cluster]"),
    "quantiles out of order": ("rate = 1000", "rate = { p5 = 3, p50 = 2, p95 = 1 }"),
    "more copies than nodes": ("replicas = 3", "replicas = 7"),
    "a shard that is not whole": ("replicas = 3", "replicas = 4\nshards = true"),
    "more zones than nodes": ("zones = 3", "zones = 7"),
    "a quorum that no store waits for": ("[cluster]", '[quorum]\nreads = "a*b + c*d"\n[cluster]'),
    "a machine that nobody sells": ("capacity = 500", 'machine = "i4i.2xlager"'),
    "a system that nobody knows": ('title = "A store"', 'system = "casandra"'),
    "too many points": ("vnodes = 64", "vnodes = 1000000000"),
    "too many copies": ("replicas = 3", f"replicas = {10**30}"),
    "a seed below zero": ("replicas = 3", "replicas = 3\nseed = -1"),
    "a key for another": ("replicas = 3", "replica = 3"),
    "a table beyond memory": ('"ring"\nvnodes = 64', '"maglev"\ntable_size = 1000000000039'),
    "an endless TTL that is none": ("[cluster]", "[cache]\nobjects = 5\nttl = nan\n[cluster]"),
    "an infinite cache": ("[cluster]", "[cache]\nobjects = inf\n[cluster]"),
    "a quorum of 3,000 terms": ("[cluster]", f'[quorum]\nreads = "{" + ".join(["a"] * 3000)}"\n[cluster]'),
    "a quorum of 1,000 levels": ("[cluster]", f'[quorum]\nreads = "{"(" * 1000}a{")" * 1000}"\n[cluster]'),
    "a quorum of nonsense": ("[cluster]", f'[quorum]\nreads = "{"? " * 100_000}"\n[cluster]'),
    "a target that is not a number": ("[cluster]", '[targets]\navailability = "nan %"\n[cluster]'),
    "an infinite target": ("[cluster]", '[targets]\navailability = "inf %"\n[cluster]'),
    "odds that are none": ("[cluster]", "[risks]\ndown = { node = nan }\n[cluster]"),
    "true for odds": ("[cluster]", "[risks]\ndown = { node = true }\n[cluster]"),
    "a repair that never ends": ("[cluster]", "[risks]\nfailures_per_year = 1\nrepair = inf\n[cluster]"),
    "infinite timers": ("[cluster]", "[risks]\nelection = { heartbeat = 1, timeout = inf }\n[cluster]"),
    "a law of no number": ("[cluster]", '[latency]\nhit = { law = "exponential", mean = nan }\n[cluster]'),
    "a law of true": ("[cluster]", '[latency]\nhit = { law = "exponential", mean = true }\n[cluster]'),
    "percentiles that fall": ("[cluster]", '[latency]\nhit = { law = "percentiles", p50 = 2, p99 = 1 }\n[cluster]'),
    "a round trip of minutes": (
        "[placement]",
        'regions = ["a", "b"]\nround_trips = [{ between = ["a", "b"], seconds = 97 }]\n[placement]',
    ),
    "a list for a table": ("[cluster]", "[[cluster]]"),
}


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("what", BAD)
def test_a_bad_file_raises_a_short_error_that_names_the_file(tmp_path, what):
    old, new = BAD[what]
    assert old in GOOD
    with bounded(), pytest.raises(ValueError, match=r"design\.toml") as refused:
        read(tmp_path, GOOD.replace(old, new, 1))
    assert of_error(refused.value) is None
    assert "@" not in str(refused.value)
