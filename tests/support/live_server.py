"""A real server on the loopback, with so many workers and known service times, and a client that measures it."""

import http.client
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import numpy as np


@contextmanager
def serving(answer, workers: int = 64) -> Iterator[str]:
    """Serve ``answer(method, path, headers, rng) -> (status, body)`` at the address that is given back.

    Only so many requests are worked on at once; others wait.
    """
    free = threading.Semaphore(workers)
    rng = np.random.default_rng(0)

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def _answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with free:
                status, body = answer(self.command, self.path, self.headers, rng)
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = do_POST = _answer

        def log_message(self, *_):
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 256
        daemon_threads = True

        def handle_error(self, *_):  # clients that are stopped leave in the middle of an answer
            pass

    with Server(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.02,))
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
            thread.join()


def step_test(url: str, clients: list[int], seconds: float, read_fraction: float = 0.7) -> list[tuple]:
    """Ask as fast as answers come, with more and more clients; return time, latency, label, ok and clients."""
    rows: list[tuple] = []

    def client(number: int, busy: int, until: float) -> None:
        rng = np.random.default_rng([number, busy])
        connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=10)
        while (start := time.perf_counter()) < until:
            method = "GET" if rng.random() < read_fraction else "PUT"
            connection.request(method, "/object", b"x" if method == "PUT" else None)
            answer = connection.getresponse()
            answer.read()
            rows.append((start, time.perf_counter() - start, f"{method} /object", answer.status == 200, busy))
        connection.close()

    for busy in clients:
        until = time.perf_counter() + seconds
        threads = [threading.Thread(target=client, args=(i, busy, until)) for i in range(busy)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    return sorted(rows)
