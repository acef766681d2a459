"""How do services, stores, caches and queues perform together?

A `System` has requests and the components that they call: sequentially, in parallel, or through a queue.

>>> from scalemodel.latency import Exponential
>>> from scalemodel.services import Call, Part, Request, System
>>> web = Part("web", nodes=2, workers=4, latency=Exponential(0.005), calls=((Call("db"),),))
>>> db = Part("db", "store", nodes=3, workers=2, latency=Exponential(0.002))
>>> System("Shop", (Request("GET /", 400, "web"),), {"web": web, "db": db}).order
('web', 'db')
"""

from typing import TYPE_CHECKING

from .._base.lazy import import_on_use

if TYPE_CHECKING:
    from .agreement import CrossCheck as CrossCheck
    from .agreement import cross_check as cross_check
    from .agreement import situation_of as situation_of
    from .components import Call as Call
    from .components import Part as Part
    from .components import Request as Request
    from .components import System as System
    from .components import Targets as Targets
    from .outages import AfterOutage as AfterOutage
    from .outages import after_outage as after_outage
    from .simulated_tables import Outage as Outage
    from .simulation import SimulatedSystem as SimulatedSystem
    from .simulation import simulate as simulate

import_on_use(__name__)
