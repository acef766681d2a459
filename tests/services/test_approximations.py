"""Each approximation of the service model, in a small system whose latency it decides, against the simulation."""

import pytest
from services.systems import calls, page, system

from scalemodel.latency import Constant, Exponential, Gamma
from scalemodel.services import Call, Part, Request, System, simulate
from scalemodel.services.state import SystemState

WORK = Exponential(0.01)
REGULAR = Constant(0.01)


def store(name="db", latency=WORK, **keys):
    return Part(name, "store", latency=latency, **keys)


def closed(users, *parts, rate=0):
    requests = [Request("GET /", 0.0, parts[0].name, users=users, think_time=0.2)]
    requests += [Request("POST /", rate, parts[0].name)] if rate else []
    return System("Test", tuple(requests), {part.name: part for part in parts})


def web(*steps, latency=WORK, **keys):
    return Part("web", latency=latency, calls=calls(*steps), **keys)


SYSTEMS = {
    "three visits": page(*["db"] * 3, rate=20, parts=[store(latency=REGULAR)]),
    "visits to random nodes": page(*["db"] * 6, rate=45, parts=[store(nodes=2, workers=2)]),
    "an occasional second visit": page("db", Call("db", share=0.4), rate=45, parts=[store()]),
    "a pause between visits": page(
        "db", "far", "db", rate=30, parts=[store(), store("far", Constant(0.1), workers=50)]
    ),
    "parallel queues": page(["db", "log"], rate=60, parts=[store(latency=REGULAR), store("log", REGULAR)]),
    "parallel batches": page(
        [Call("db", times=4), Call("log", times=4)], rate=30, parts=[store(nodes=2), store("log", workers=2)]
    ),
    "balanced with downstream calls": system(300, web("db", nodes=4, routing="least"), store(nodes=2, workers=2)),
    "balanced batches": page(Call("web", times=6), rate=60, parts=[web(nodes=3, workers=2, routing="least")]),
    "copies in one pool": system(50, web(Call("db", times=4), workers=8, pools={"db": 4}), store(workers=50)),
    "few threads": system(200, web("db", nodes=2, workers=4, threads=3), store(workers=50)),
    "users behind a balancer": closed(110, web(nodes=3, workers=2, routing="least")),
    "users beside open requests": closed(22, store(nodes=2), rate=60),
    "users behind threads by key": closed(
        50, web("db", nodes=2, workers=4, threads=3, routing="key"), store(workers=50)
    ),
}


def assert_as_simulated(design, shares):
    state = SystemState(design)
    simulated = simulate(design, duration=5e5 / sum(map(state.rate, design.parts)), progress=False)
    expected = [simulated.percentile("GET /", share)[1] for share in shares]
    assert [state.response("GET /").quantile(share) for share in shares] == pytest.approx(expected, rel=0.05)


@pytest.mark.parametrize("name", SYSTEMS)
def test_the_model_is_within_five_percent_of_the_simulation(name):
    assert_as_simulated(SYSTEMS[name], (0.5, 0.95))


@pytest.mark.parametrize(
    "design",
    [
        system(70, web("db", latency=REGULAR), store(latency=Gamma(4, 0.01))),
        page("log", "db", rate=70, parts=[store("log", REGULAR), store(latency=Gamma(4, 0.01))]),
    ],
)
def test_the_tail_behind_a_regular_worker(design):
    """The median is 9% too high here."""
    assert_as_simulated(design, (0.95,))
