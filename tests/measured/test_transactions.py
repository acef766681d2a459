"""Each request of a JMeter file counts once, however its Transaction Controllers are nested and saved."""

import pytest

from scalemodel.measured import read

MESSAGE = "Number of samples in transaction : {}, number of failing samples : 0"
REQUEST = None


def sample(tree, start, thread, label="Visit"):
    """Return the fields, the children and the number of requests of a tree, in which a list is a transaction."""
    if tree is REQUEST:
        return (start, 100, label, "OK", thread), [], 1
    children = []
    requests = 0
    for i, branch in enumerate(tree):
        children.append(sample(branch, start + 100 * requests, thread, f"{label}-{i}"))
        requests += children[-1][2]
    return (start, 100 * requests, label, MESSAGE.format(requests), thread), children, requests


def lines(node, suffix, mode):
    fields, children, _ = node
    inner_lines = [] if mode == "alone" else [line for child in children for line in lines(child, suffix, mode)]
    if suffix == "csv":
        line = '{},{},{},"{}",{},true'.format(*fields)
        return [line, *inner_lines] if mode == "parent" else [*inner_lines, line]
    tag = '<sample ts="{}" t="{}" lb="{}" rm="{}" tn="{}">'.format(*fields)
    return ["".join([tag, *inner_lines, "</sample>"])] if mode == "parent" else [*inner_lines, tag + "</sample>"]


def measured(folder, trees, suffix, mode):
    """Read ten iterations of three threads, whose lines alternate."""
    body = []
    for i, tree in enumerate(10 * trees):
        nodes = [sample(tree, 1_790_000_000_000 + 1000 * i + 7 * user, f"T{user}") for user in range(3)]
        body += [line for row in zip(*(lines(node, suffix, mode) for node in nodes), strict=True) for line in row]
    frames = {
        "csv": "timeStamp,elapsed,label,responseMessage,threadName,success\n{}\n",
        "xml": '<?xml version="1.0"?>\n<testResults version="1.2">\n{}\n</testResults>\n',
    }
    (folder / f"run.{suffix}").write_text(frames[suffix].format("\n".join(body)), encoding="utf-8")
    return read(folder / f"run.{suffix}")


@pytest.mark.parametrize("suffix", ["csv", "xml"])
@pytest.mark.parametrize("mode", ["after", "parent"])
@pytest.mark.parametrize(
    ("tree", "requests"),
    [
        ([[[REQUEST] * 3, [REQUEST] * 3]], 6),
        ([[[[[REQUEST]]]]], 1),
        ([REQUEST, [REQUEST, [REQUEST, [REQUEST, [REQUEST]]]]], 5),
        ([[], [REQUEST] * 2], 2),
    ],
)
def test_each_request_counts_once(tmp_path, tree, requests, suffix, mode):
    measurement = measured(tmp_path, [tree], suffix, mode)
    assert measurement.requests == 30 * requests
    assert measurement.high == pytest.approx(0.1, rel=1e-12, abs=0)


@pytest.mark.parametrize("suffix", ["csv", "xml"])
@pytest.mark.parametrize("other_requests", [0, 2])
def test_transactions_without_their_requests_are_kept(tmp_path, suffix, other_requests):
    measurement = measured(tmp_path, [[REQUEST] * 3, [REQUEST] * 2, [], *[REQUEST] * other_requests], suffix, "alone")
    assert measurement.requests == 30 * (2 + other_requests)
    assert "each row is a transaction" in " ".join(measurement.notes)
