"""A running cluster beside its plan: a server on the loopback answers as Prometheus does."""

import base64
import json
import re
import socket
import threading
from urllib.parse import parse_qs, urlsplit

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from live_server import serving
from wording import says

from scalemodel.cli import main
from scalemodel.measured.prometheus_server import MAX_POINTS, PrometheusServer
from scalemodel.plan import Metrics, Plan, export, observe

NOW = 1_800_000_000.0
TABLES = {
    "title": "Orders",
    "workload": {"rate": 1000, "peak": 1.5, "read_fraction": 0.7},
    "cluster": {"nodes": 6, "zones": 3, "capacity": 1000},
    "latency": {"read": {"p50": "2 ms", "p99": "9 ms"}},
    "targets": {"read_p99": "20 ms", "availability": "99.9 %", "utilisation": "70 %"},
}


class Cluster:
    """What Prometheus knows of a cluster, and what it was asked."""

    def __init__(self, rate=1000.0, reads=0.7, slow=0.005, failed=0.0005, busy=0.6, bounds=(0.01, 0.02, 0.05)):
        self.rate, self.reads, self.slow, self.failed, self.busy, self.bounds = rate, reads, slow, failed, busy, bounds
        self.asked, self.headers = [], []

    def __call__(self, method, path, headers, rng):
        asked = {name: values[0] for name, values in parse_qs(urlsplit(path).query).items()}
        self.asked.append(asked)
        self.headers.append(dict(headers))
        start, end, step = (float(asked[name]) for name in ("start", "end", "step"))
        points = round((end - start) / step) + 1
        if points > MAX_POINTS:
            error = "exceeded maximum resolution of 11,000 points per timeseries"
            return 400, json.dumps({"status": "error", "errorType": "bad_data", "error": error}).encode()
        result = [
            {"metric": labels, "values": [[start + i * step, str(value)] for i in range(points)]}
            for labels, value in self.series(asked["query"])
        ]
        return 200, json.dumps({"status": "success", "data": {"resultType": "matrix", "result": result}}).encode()

    def series(self, query):
        side = self.reads if 'method=~"GET|HEAD"' in query else 1 - self.reads if "method!~" in query else 1.0
        if "node_cpu" in query:
            return [({}, self.busy)]
        if 'code=~"5.."' in query:
            return [({}, self.rate * self.failed)] if self.failed else []
        if "_bucket" not in query:
            return [({}, self.rate * side)]
        below = {bound: 1 - self.slow if bound >= 0.02 else 0.9 for bound in self.bounds}
        return [({"le": str(le)}, self.rate * side * share) for le, share in (below | {"+Inf": 1.0}).items()]


def seen(cluster, **more):
    with serving(cluster) as url:
        return observe(Plan.of(**TABLES), url, now=NOW, **more)


def test_measurements_within_the_plan_pass():
    answer = seen(Cluster())
    assert answer.holds
    assert answer.verdict == snapshot("All measured values are within the planned limits.")
    assert answer.title == "Orders: matches its plan over the last 24 h"
    assert set(answer.to_frame()["name"]) >= {"mean load", "peak load", "read_p99", "availability", "utilisation"}


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("changed", "name", "words"),
    [
        ({"rate": 2000.0}, "peak load", "The peak load is 2k requests/s (planned 1.5k)"),
        ({"reads": 0.5}, "read fraction", "read fraction is 50% (planned 70%)"),
        ({"slow": 0.03}, "read_p99", "above the target of 20 ms"),
        ({"failed": 0.002}, "availability", "0.2% of requests failed, and the target allows 0.1%"),
        ({"busy": 0.8}, "utilisation", "The busiest node reached 80% CPU utilisation, above its target of 70%"),
    ],
)
def test_deviations_from_the_plan_are_reported(changed, name, words):
    answer = seen(Cluster(**changed))
    assert not answer.holds
    kept = dict(zip(answer.to_frame()["name"], answer.to_frame()["kept"], strict=True))
    assert kept[name] is False
    if name != "read_p99":
        assert words in answer.verdict


def test_a_target_inside_a_histogram_bucket_is_undecided():
    answer = seen(Cluster(bounds=(0.01, 0.05)))
    assert answer.holds
    assert says(answer.verdict, snapshot("the read p99 is within {} ms. Add a histogram bucket"), 20)


def limited_to(seconds, cluster):
    """Reject a longer range, as Mimir does."""

    def answer(method, path, headers, rng):
        asked = parse_qs(urlsplit(path).query)
        if float(asked["end"][0]) - float(asked["start"][0]) <= seconds:
            return cluster(method, path, headers, rng)
        error = "the total query time range exceeds the limit (query length: 19200h0m0s, limit: 768h0m0s)"
        return 400, json.dumps({"status": "error", "errorType": "bad_data", "error": error}).encode()

    return answer


@pytest.mark.parametrize(("days", "requests"), [(800, 1), (500, 2), (32, 32)])
def test_too_long_a_range_is_read_in_halves(days, requests):
    cluster = Cluster()
    with serving(limited_to(days * 86_400, cluster)) as url:
        (series,) = PrometheusServer(url).query_range("up", NOW - 800 * 86_400, NOW, 2 * 86_400)
    assert series.times.tolist() == [NOW - 2 * 86_400 * steps for steps in range(400, -1, -1)]
    assert len(cluster.asked) == requests


@pytest.mark.parametrize(
    ("status", "error"),
    [(400, "parse error"), (422, "would load too many samples"), (401, ""), (429, "too many requests"), (503, "")],
)
def test_any_other_failure_takes_one_request(status, error):
    paths = []

    def answer(method, path, headers, rng):
        paths.append(path)
        return status, json.dumps({"error": error}).encode()

    with serving(answer) as url, pytest.raises(ValueError, match="rejected the query"):
        PrometheusServer(url).query_range("up", 0, 1000, 1)
    assert len(paths) == 1


def test_a_limit_below_any_range_is_reported():
    with serving(limited_to(-1, Cluster())) as url, pytest.raises(ValueError, match="exceeds the limit"):
        PrometheusServer(url).query_range("up", 0, 1000, 1)


def test_a_partial_reply_of_victoriametrics_counts_as_one_with_warnings():
    def marked(**mark):
        return lambda *request: (200, json.dumps(json.loads(Cluster()(*request)[1]) | mark).encode())

    whole, partial, warned = (
        seen(marked(**mark)) for mark in ({"isPartial": False}, {"isPartial": True}, {"warnings": ["a node is down"]})
    )
    assert whole.holds
    assert partial.title == warned.title != whole.title


def test_the_tenant_comes_from_the_environment(monkeypatch):
    cluster = Cluster()
    with serving(cluster) as url:
        PrometheusServer(url).query_range("up", 0, 1, 1)
        monkeypatch.setenv("PROMETHEUS_TENANT", "team-a")
        PrometheusServer(url).query_range("up", 0, 1, 1)
        monkeypatch.setenv("PROMETHEUS_TENANT", "team-a\nteam-b")
        with pytest.raises(ValueError, match="PROMETHEUS_TENANT"):
            PrometheusServer(url).query_range("up", 0, 1, 1)
    sent = [{name.lower(): value for name, value in headers.items()} for headers in cluster.headers]
    assert [headers.get("x-scope-orgid") for headers in sent] == [None, "team-a"]


@pytest.mark.slow
def test_long_ranges_come_in_pages_without_a_gap():
    cluster = Cluster()
    with serving(cluster) as url:
        (series,) = PrometheusServer(url).query_range("up", NOW - 30_000, NOW, 1.0)
    assert len(cluster.asked) == 3
    assert len(series.times) == 30_001
    assert set((series.times[1:] - series.times[:-1]).round(6)) == {1.0}


@pytest.mark.parametrize("address", ["ann:secret@host:9090", "http://ann:secret/1@host", "htp://ann:secret@host"])
def test_an_address_with_a_password_is_never_quoted(address):
    with pytest.raises(ValueError, match="must not contain credentials") as error:
        PrometheusServer(address)
    assert "secret" not in str(error.value)
    with pytest.raises(ValueError, match="got 'host:9090'"):
        PrometheusServer("host:9090")


def test_credentials_come_from_the_environment_alone(monkeypatch):
    cluster = Cluster()
    monkeypatch.setenv("PROMETHEUS_USERNAME", "ann")
    monkeypatch.setenv("PROMETHEUS_PASSWORD", "secret")
    with serving(cluster) as url:
        server = PrometheusServer(url)
        server.query_range("up", 0, 1, 1)
        monkeypatch.setenv("PROMETHEUS_TOKEN", "token")
        server.query_range("up", 0, 1, 1)
    assert cluster.headers[0]["Authorization"] == "Basic " + base64.b64encode(b"ann:secret").decode()
    assert cluster.headers[1]["Authorization"] == "Bearer token"
    assert "secret" not in repr(server)
    with pytest.raises(ValueError, match="PROMETHEUS_USERNAME") as error:
        PrometheusServer("http://ann:secret@localhost:9090")
    assert "secret" not in str(error.value)


@pytest.mark.parametrize(
    ("status", "body", "words"),
    [
        (400, b'{"status":"error","error":"parse error"}', "rejected the query: parse error"),
        (401, b"", "rejected the query: 401 .*PROMETHEUS_TOKEN"),
        (502, b"<html>", "rejected the query: 502"),
        (200, b"<html>", "did not return a Prometheus response"),
        (200, b'{"data": [1]}', "did not return a Prometheus response"),
        (200, b'{"data": {"result": []}}', "has no requests in http_request"),
    ],
)
def test_invalid_responses_give_a_clear_error(status, body, words):
    with serving(lambda *_: (status, body)) as url, pytest.raises(ValueError, match=words):
        observe(Plan.of(**TABLES), url)


def test_an_unresponsive_server_times_out():
    asked_in_vain = threading.Event()

    def late(*_):
        asked_in_vain.wait()
        return 200, b"{}"

    with serving(late) as url, pytest.raises(TimeoutError, match=r"did not respond within 0\.2 s"):
        PrometheusServer(url, timeout=0.2).query_range("up", 0, 1, 1)
    asked_in_vain.set()
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        address = f"http://127.0.0.1:{free.getsockname()[1]}"
        with pytest.raises(ConnectionError, match="cannot connect to Prometheus"):
            PrometheusServer(address).query_range("up", 0, 1, 1)


@pytest.mark.parametrize("url", ["localhost:9090", "file:///etc/passwd", ""])
def test_only_http_addresses_are_accepted(url):
    with pytest.raises(ValueError, match="the address must be"):
        PrometheusServer(url)


@pytest.mark.parametrize("names", [{"requests": "up{}"}, {"reads": "GET"}, {"where": 'job="a"} or up{'}])
def test_invalid_names_are_refused(names):
    with pytest.raises(ValueError, match=f"{next(iter(names))} must be .*\\(got "):
        Metrics(**names)


def test_the_exit_status_reflects_the_result(tmp_path):
    path = tmp_path / "plan.toml"
    path.write_text(
        'title = "Orders"\nworkload = { rate = 1000 }\ncluster = { nodes = 6, capacity = 1000 }\n', encoding="utf-8"
    )
    for rate, status in ((1000.0, 0), (5000.0, 1)):
        cluster = Cluster(rate=rate)
        with serving(cluster) as url:
            options = ["--prometheus", url, "--last", "2 h", "--where", 'job="orders"', "--reads", 'verb="GET"']
            answer = CliRunner().invoke(main, ["observe", str(path), *options])
        assert answer.exit_code == status, answer.output
        assert all('job="orders"' in asked["query"] for asked in cluster.asked)
    assert CliRunner().invoke(main, ["observe", str(path), "--prometheus", "nowhere"]).exit_code == 2


class Labelled:
    """A Prometheus that knows the labels of its series: 100 requests/s, of which 90 read and 20 fail."""

    def __init__(self, failed="status=500", read="method=get", warnings=()):
        (self.status, self.bad), (self.method, self.read) = (each.split("=") for each in (failed, read))
        self.warnings = list(warnings)
        self.series = [
            ({self.method: method, self.status: status}, rate)
            for method, status, rate in ((self.read, "200", 72), (self.read, self.bad, 18), ("post", "200", 10))
        ]

    def found(self, query):
        tests = re.findall(r'(\w+)(=~|!~|!=|=)"([^"]*)"', query)
        for labels, rate in self.series:
            got = [(bool(re.fullmatch(value, labels.get(name, ""))), op) for name, op, value in tests]
            if all(same != op.startswith("!") for same, op in got):
                yield labels, rate

    def __call__(self, method, path, headers, rng):
        url = urlsplit(path)
        asked = {name: values[0] for name, values in parse_qs(url.query).items()}
        if url.path.endswith("/labels"):
            return 200, json.dumps({"status": "success", "data": ["__name__", self.method, self.status]}).encode()
        if url.path.endswith("/values"):
            name = url.path.split("/")[-2]
            return 200, json.dumps({"data": sorted({labels[name] for labels, _ in self.series})}).encode()
        by = re.search(r"by \(([^)]*)\)", asked["query"])
        sums = {}
        for labels, rate in self.found(asked["query"]) if "http_request" in asked["query"] else ():
            key = tuple((name, labels[name]) for name in (by[1].split(", ") if by else ()) if name in labels)
            for le in ("0.01", "0.05", "+Inf") if "_bucket" in asked["query"] else ("",):
                full = (*key, ("le", le)) if le else key
                sums[full] = sums.get(full, 0) + rate * (
                    0.5 if le == "0.01" else 0.02 if "_sum" in asked["query"] else 1
                )
        end = float(asked["end"])
        result = [{"metric": dict(key), "values": [[end - 300, str(v)], [end, str(v)]]} for key, v in sums.items()]
        return 200, json.dumps({"data": {"result": result}, "warnings": self.warnings}).encode()


SHOP = {
    "workload": {"rate": 100, "read_fraction": 0.9},
    "cluster": {"nodes": 3, "capacity": 1000},
    "targets": {"availability": "99.9 %", "read_p99": "50 ms", "utilisation": "70 %"},
}


def looked_at(cluster, **names):
    with serving(cluster) as url:
        answer = observe(Plan.of(**SHOP), url, now=NOW, last=600, metrics=Metrics(**names) if names else None)
    return answer, {each.name: each for each in answer.compared}


@pytest.mark.parametrize(
    ("failed", "read"), [("status=500", "method=GET"), ("code=500", "method=get"), ("status_code=503", "verb=GET")]
)
def test_labels_are_found_in_their_common_spellings(failed, read):
    answer, found = looked_at(Labelled(failed, read))
    assert found["availability"].low == pytest.approx(0.82)
    assert found["availability"].kept is False
    assert found["read fraction"].low == pytest.approx(0.9)
    assert found["read_p99"].kept is True
    assert says(str(answer), snapshot("The mean latency is {} ms."), 20)


def test_an_empty_result_is_unknown_and_lists_what_exists():
    answer, found = looked_at(Labelled(), failed='outcome="error"', reads='method="GET"')
    assert [found[name].kept for name in ("availability", "read fraction", "read_p99", "utilisation")] == [None] * 4
    assert "3 of" not in answer.title
    assert says(answer.title, snapshot("{} of {} values could not be checked"), 4, 6)
    query = 'sum(rate(http_request_duration_seconds_count{outcome="error"}[300s]))'
    assert f"the error rate: {query} returned no data. The labels of" in answer.verdict
    assert says(answer.verdict, snapshot("method: get, post; status: {}, {}"), 200, 500)
    assert "node utilisation: max(1 - avg" in answer.verdict


def test_availability_is_100_percent_only_if_all_status_codes_are_known():
    _, found = looked_at(Labelled("code=404"))
    assert (found["availability"].low, found["availability"].kept) == (1.0, True)
    assert looked_at(Labelled("code=oops"))[1]["availability"].kept is None


def test_partial_data_cannot_confirm_a_target():
    answer, found = looked_at(Labelled(warnings=["store-2 did not answer"]))
    assert found["mean load"].kept is None
    assert found["availability"].kept is False, "the part that was seen breaks it"
    assert says(str(answer), snapshot("Prometheus returned partial data: store-{} did not answer."), 2)


def with_warning(text):
    return lambda *request: (200, json.dumps(json.loads(Cluster()(*request)[1]) | {"warnings": [text]}).encode())


def test_a_hint_of_promql_is_not_partial_data():
    hint = 'PromQL info: metric might not be a counter, name does not end in _total/_sum/_count/_bucket: "hits"'
    assert str(seen(with_warning(hint))) == str(seen(Cluster()))


def test_nothing_matches_if_nothing_was_compared(tmp_path):
    path = tmp_path / "plan.toml"
    path.write_text(
        "workload = { rate = 1000, read_fraction = 0.7 }\ncluster = { nodes = 6, capacity = 1000 }\n", encoding="utf-8"
    )
    with serving(with_warning("store-2 did not answer")) as url:
        result = CliRunner().invoke(main, ["observe", str(path), "--prometheus", url])
    assert result.exit_code == 2
    assert says(result.output, snapshot("could not be compared"))
    assert "matches" not in result.output
    assert "within the planned" not in result.output


@pytest.mark.parametrize("selector", ['job="orders"', ' { job="orders", } '])
def test_the_selector_of_the_plan_is_the_default_of_where(selector):
    plan = Plan.of(**TABLES, selector=selector)
    for metrics, where in ((None, 'job="orders"'), (Metrics(where='job="other"'), 'job="other"')):
        cluster = Cluster()
        with serving(cluster) as url:
            observe(plan, url, now=NOW, metrics=metrics)
        assert all(where in asked["query"] for asked in cluster.asked if "http_" in asked["query"])
        assert export(plan, "rules", metrics) == export(Plan.of(**TABLES), "rules", Metrics(where=where))


@pytest.mark.parametrize("selector", ["job=orders", 'job="a"} or up{', '{job="a"} or {job="b"}', "orders"])
def test_a_selector_is_only_labels(selector):
    with pytest.raises(ValueError, match=r"selector must be .*label matchers"):
        export(Plan.of(**TABLES, selector=selector), "rules")
