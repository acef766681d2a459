"""The starter plan that `scalemodel init` writes."""

from ...._io.toml import toml

PLAN = """\
system = "cassandra"        # or redis, etcd, postgresql, kafka, ...

[workload]
rate = 40_000               # mean requests per second
peak = 2.2                  # peak rate, as a multiple of the mean
read_fraction = 0.7
objects = 400_000_000
alpha = 0.99                # Zipf exponent of key popularity; 0 is uniform

[cluster]
nodes = 36
zones = 3
capacity = 15_000           # replica reads and writes per second, per node

[targets]
read_p99 = "20 ms"
utilisation = "70%"         # of the busiest node
tolerate = "zone"           # meet the targets at peak with one zone down

[events]
"Black Friday" = 3.0        # load, as a multiple of the mean
"""


def first_plan(name: str) -> str:
    """Return a plan whose title is derived from a file name.

    Examples
    --------
    >>> first_plan("my_orders").splitlines()[0]
    'title = "My orders"'
    """
    return f"{title_line(name)}\n{PLAN}"


def title_line(name: str) -> str:
    """Return the line of a plan with a title that is derived from a file name."""
    title = name.replace("_", " ").replace("-", " ").strip()
    return f"title = {toml(title[:1].upper() + title[1:])}"
