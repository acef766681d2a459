"""The load on each node of a cluster and the latency that clients see, with or without failures.

A cluster is three tables: its nodes, its shards with their members, and the routes of its requests. `profile` computes
the load on every node at one request per second, and `latency` computes the response times. A failure is a mask over
the nodes. `scalemodel.stores` fills the tables from the rules of a store, and `ranges` and `groups` from zone sizes.

>>> import numpy as np
>>> from scalemodel.cluster import Cluster, Keys, Need, Nodes, Route, groups, profile
>>> shards, zone = groups(((2, 2, 2),), (2,), apart=True)  # three primaries, each with a replica
>>> one = ((Need(1),),)
>>> cluster = Cluster(
...     Nodes(zone, np.zeros(6, int), np.full(6, 80_000.0)),
...     shards,
...     reads=Route(one, to="leader"),
...     writes=Route(one, to="leader", every=True),
...     trips=np.zeros((1, 1)),
...     clients=np.ones(1),
...     majority="leaders",
... )
>>> busy = profile(cluster, Keys.of(None, reading=0.9)).busiest * 60_000.0
>>> print(f"the busiest primary is at {busy.median:.0%}")
the busiest primary is at 25%
"""

from typing import TYPE_CHECKING

from .._base.lazy import import_on_use

if TYPE_CHECKING:
    from .failures import worst as worst
    from .load import Band as Band
    from .load import Keys as Keys
    from .load import Profile as Profile
    from .load import fullest as fullest
    from .load import profile as profile
    from .loaded import Loaded as Loaded
    from .loaded import together as together
    from .placing import groups as groups
    from .placing import ranges as ranges
    from .responses import ClusterLatency as ClusterLatency
    from .responses import latency as latency
    from .tables import Cluster as Cluster
    from .tables import HotKey as HotKey
    from .tables import Limit as Limit
    from .tables import Need as Need
    from .tables import Nodes as Nodes
    from .tables import Route as Route
    from .tables import Shards as Shards

import_on_use(__name__)
