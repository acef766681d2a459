"""Long kernels report their position, stop at Ctrl-C, and compute the same in a thread."""

import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest

from scalemodel._base import jit as _jit
from scalemodel._base import progress as _progress
from scalemodel.cache import simulate
from scalemodel.placement import Rendezvous
from scalemodel.placement.schemes.ring import build_index
from scalemodel.quorum import Node, reliability
from scalemodel.streams import random_keys

ITEMS = 5_000_000
CALLS = {
    "hashing": lambda size: Rendezvous(5_000).lookup(range(size)),
    "cache": lambda size: simulate(np.arange(size) % 10_000, "hyperbolic", 1_000).hit,
}


@pytest.mark.slow
@pytest.mark.parametrize("model", CALLS)
def test_ctrl_c_stops_the_kernel_itself(model, monkeypatch, set_cores):
    set_cores(1)  # one call then takes all items
    controls = []
    submit = ThreadPoolExecutor.submit

    def record_control(executor, kernel, *arguments):
        controls.append(arguments[-1])
        return submit(executor, kernel, *arguments)

    class InterruptedStage(_progress.Stage):
        def __setattr__(self, name, value):
            super().__setattr__(name, value)
            if name == "done" and value:
                signal.default_int_handler(signal.SIGINT, None)

    monkeypatch.setattr(ThreadPoolExecutor, "submit", record_control)
    monkeypatch.setattr(_jit, "Stage", InterruptedStage)
    monkeypatch.setattr(_jit, "REFRESH_SECONDS", 0.001)
    threads = set(threading.enumerate())
    with pytest.raises(KeyboardInterrupt):
        CALLS[model](ITEMS)
    assert 0 < controls[-1][_jit.POSITION] < 0.9 * ITEMS
    assert all(thread.daemon for thread in set(threading.enumerate()) - threads)


@pytest.mark.slow
@pytest.mark.parametrize("model", CALLS)
def test_a_thread_changes_no_result(model, monkeypatch):
    direct_result = CALLS[model](20_000)
    monkeypatch.setattr(_jit, "MIN_ITEMS_FOR_THREAD", 1)
    np.testing.assert_array_equal(CALLS[model](20_000), direct_result)


def test_chunks_of_cases_give_the_unavailability_of_a_majority(monkeypatch):
    monkeypatch.setattr(reliability, "MAX_STEPS_PER_CHUNK", 30)
    nodes = a, b, c = [Node(name) for name in "abc"]
    p = np.linspace(0, 1, 23)
    down, _ = reliability.tails(a * b + b * c + a * c, dict.fromkeys(nodes, p), dict.fromkeys(nodes, 1 - p))
    assert down == pytest.approx(3 * p**2 - 2 * p**3)


@pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="needs a timer that sends a signal")
def test_ctrl_c_in_a_kernel_that_returns_arrays_is_no_system_error():
    arguments = random_keys(200_000), np.array([200_000])
    build_index(*arguments)

    def sort_until_interrupted():
        signal.setitimer(signal.ITIMER_VIRTUAL, 0.01)
        while True:
            build_index(*arguments)

    previous = signal.signal(signal.SIGVTALRM, signal.default_int_handler)
    try:
        for _ in range(5):
            with pytest.raises(KeyboardInterrupt):
                sort_until_interrupted()
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, previous)
