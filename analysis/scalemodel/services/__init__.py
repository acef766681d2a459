"""How do services, stores, caches and queues perform together?

A `System` has requests and the components that they call: sequentially, in parallel, or through a queue.

>>> from scalemodel.latency import Exponential
>>> from scalemodel.services import Call, Part, Request, System
>>> web = Part("web", nodes=2, workers=4, latency=Exponential(0.005), calls=((Call("db"),),))
>>> db = Part("db", "store", nodes=3, workers=2, latency=Exponential(0.002))
>>> System("Shop", (Request("GET /", 400, "web"),), {"web": web, "db": db}).order
('web', 'db')
"""

from .._base.lazy import import_on_use
lazy from .agreement import CrossCheck as CrossCheck
lazy from .agreement import cross_check as cross_check
lazy from .agreement import situation_of as situation_of
lazy from .components import Call as Call
lazy from .components import Part as Part
lazy from .components import Request as Request
lazy from .components import System as System
lazy from .components import Targets as Targets
lazy from .outages import AfterOutage as AfterOutage
lazy from .outages import after_outage as after_outage
lazy from .simulated_tables import Outage as Outage
lazy from .simulation import SimulatedSystem as SimulatedSystem
lazy from .simulation import simulate as simulate

import_on_use(__name__)
