"""The starter plan that `scalemodel init` writes."""

from ...._io.toml import toml

PLAN = """\
system = "cassandra"        # or redis, etcd, postgresql, kafka, ...

[workload]
rate = 15_000               # mean requests per second
peak = 2                    # daily peak, as a multiple of the mean
read_fraction = "70%"
objects = 2_000_000_000
object_bytes = "1 kB"
alpha = 0.5                 # Zipf exponent of key popularity; 0 is uniform
growth = "30%"              # per year

[cluster]
nodes = 12
zones = 3
machine = "i4i.2xlarge"

# [observed]                # one reading of your dashboard, at the peak
# rate = 30_000
# nodes = 12
# machine = "i4i.2xlarge"
# cpu = "20%"
# read_p99 = "9 ms"

[targets]
read_p99 = "20 ms"
utilisation = "70%"         # of the busiest node
tolerate = "zone"           # meet the targets at peak with one zone down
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
