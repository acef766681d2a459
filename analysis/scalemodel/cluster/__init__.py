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

from .._base.lazy import import_on_use
lazy from .failures import worst as worst
lazy from .load import Band as Band
lazy from .load import Keys as Keys
lazy from .load import Profile as Profile
lazy from .load import fullest as fullest
lazy from .load import profile as profile
lazy from .loaded import Loaded as Loaded
lazy from .loaded import together as together
lazy from .placing import groups as groups
lazy from .placing import ranges as ranges
lazy from .responses import ClusterLatency as ClusterLatency
lazy from .responses import latency as latency
lazy from .tables import Cluster as Cluster
lazy from .tables import HotKey as HotKey
lazy from .tables import Limit as Limit
lazy from .tables import Need as Need
lazy from .tables import Nodes as Nodes
lazy from .tables import Route as Route
lazy from .tables import Shards as Shards

import_on_use(__name__)
