"""The load test of a plan, for Locust and for JMeter."""

from itertools import pairwise
from pathlib import Path
from string import Template

import numpy as np

from ..._io.toml import quoted
from ...workload import Uniform, Workload
from ..questions.load_tests.load_profile import LoadCourse
from .escaping import jmeter_name

DEFAULT_OBJECTS = 1_000_000
DEFAULT_OBJECT_BYTES = 1000
"""The number and the size of the requested objects, if the plan sets neither."""


class LoadTest(LoadCourse):
    """The load test of a plan: one day starting at its quietest hour, then each event.

    The day is compressed into 8 minutes, and each event adds 70 seconds. `to_frame()` has the columns ``second``, which
    is the time since the start, and ``requests_per_second``. The rate changes linearly between the rows.

    Parameters
    ----------
    plan : Plan
        The plan of one cluster, whose workload gives the rates, the read fraction and the popularity of the keys.
    share : float
        The fraction of the plan's load to generate, such as 0.01 for a test system with 1% of the nodes. It can
        exceed 1.

    Examples
    --------
    >>> from scalemodel.plan import Plan
    >>> plan = Plan.of(workload={"rate": 1000}, cluster={"nodes": 3, "capacity": 2000}, events={"sale": 1.5})
    >>> test = LoadTest(plan, share=0.1)
    >>> print(test.title)
    A load test of 9.2 min, with up to 150 requests/s
    >>> [tuple(moment) for moment in test.moments]
    [(0.0, 100.0), (480.0, 100.0), (490.0, 150.0), (540.0, 150.0), (550.0, 100.0)]
    """

    def locust(self) -> str:
        """Return a locustfile that runs one user for each request per second."""
        moment_lines = "\n".join(f"    ({second:g}, {rate})," for second, rate in self.moments)
        return render_template(
            "locustfile", **_objects(self.plan.workload), title=quoted(self.plan.title), moments=moment_lines
        )

    def jmeter(self) -> str:
        """Return a test plan for JMeter 5.5 or later, with open-loop random arrivals."""
        steps = [f"rate({self.moments[0].rate}/sec)"]
        for start, end in pairwise(self.moments):
            steps.append(f"random_arrivals({end.second - start.second:g} sec) rate({end.rate}/sec)")
        return render_template(
            "jmeter", **_objects(self.plan.workload), title=jmeter_name(self.plan.title), schedule=" ".join(steps)
        )


class _Template(Template):
    delimiter = "§"  # has no meaning in Python or JMeter


def render_template(template: str, **values: str) -> str:
    """Return a template of this folder with the values substituted."""
    return _Template((Path(__file__).parent / f"{template}.template").read_text(encoding="utf-8")).substitute(values)


def _objects(workload: Workload) -> dict[str, str]:
    """Return the values that describe the requests, with the objects in groups of similar popularity."""
    groups = (workload.popularity or Uniform(DEFAULT_OBJECTS)).groups(exact=16, per_decade=8)
    cumulative_shares = np.cumsum(groups.counts * groups.probabilities)
    return {
        "reads": f"{workload.read_fraction:.6g}",
        "bytes": str(round(DEFAULT_OBJECT_BYTES if workload.object_size is None else workload.mean_object_size)),
        "edges": str(np.append(0, np.cumsum(groups.counts)).tolist()),
        "shares": str([float(f"{share:.9g}") for share in cumulative_shares]),
    }
