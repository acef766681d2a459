"""Run every command, question, chart and export on a plan, and list the faults.

    python tests/cli/every_command.py tests/data/corpus/*.toml

The commands and their forms come from the command line's own definitions, so a new one is covered too.
"""

import ast
import html
import json
import pickle
import re
import sys
import tempfile
import threading
import traceback
from contextlib import ExitStack, chdir, contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from unittest import mock
from urllib.parse import parse_qs, urlsplit
from xml.etree import ElementTree

import click
import matplotlib as mpl
import matplotlib.pyplot as plt
import yaml
from click.testing import CliRunner

from scalemodel.cli import main
from scalemodel.plan import SystemPlan, read_plan
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.questions.system_questions import ANSWERS

RAW_VALUE = re.compile(
    r"\b(?:NaT|nan|NaN|inf|None(?! of ))\b|<NA>|\bnp\.\w+\(| at 0x"
    r"|[ T]00:00:00"
    r"|(?<![\w.])(?!99\.9|0\.99|\d\.\d{5}e-)(?:[1-9][\d,]*\.\d{5,}|0\.0*[1-9]\d{5,}|\d{5,}\.\d+)|\.\d{12,}"
)
"""A missing value, a repr, a timestamp at midnight, or an unrounded number.

An availability has many digits, and a default price per byte is shown with six, to be copied into a plan.
"""

FORMS = ("--all", "--json")
"""Flags that show the same result in another form."""

SHARED_METHODS = ("evaluate", "_ask", "compare", "explore", "optimize", "pareto", "sensitivity")

REFUSALS = {
    "simulate": ["needs the plan of a whole system"],
    "export": ["needs the plan of one cluster", "no pods to scale", "no node count meets the plan's targets"],
    "observe": ["needs the plan of one cluster"],
}
"""By command, the reasons for which it may refuse a valid plan."""


def strict_json(text):
    def refuse(constant):
        raise ValueError(f"{constant} is not JSON")

    return json.loads(text, parse_constant=refuse)


def yaml_documents(text):
    return list(yaml.safe_load_all(text))


EXPORT_PARSERS = {
    "rules": yaml_documents,
    "dashboard": strict_json,
    "locust": ast.parse,
    "jmeter": lambda text: list(ElementTree.fromstring(text)),
    "hpa": yaml_documents,
}


def command_lines(path, is_system, prometheus):
    """Yield the arguments of each command that takes a plan, with each of its choices and in each of its forms."""
    required_options = {
        "check": ["--base", path],
        "compare": ["--vary", "workload.peak=1.5,3"],
        "notebook": ["--to", "notebooks"],
        "observe": ["--prometheus", prometheus, "--last", "1 h"],
        "report": ["-o", "report.html"],
        "simulate": ["--duration", "2 s", "--seeds", "2"],
    }
    context = click.Context(main)
    for name in main.list_commands(context):
        command = main.get_command(context, name)
        options = {option: parameter for parameter in command.params for option in parameter.opts}
        if command.hidden or "--set" not in options or not {"path", "paths"} & options.keys():
            continue
        forms = [["--plot", "chart.svg"] if "--plot" in options else [], *([flag] for flag in FORMS if flag in options)]
        for option in ("--to", "--output-format"):
            if option in options and isinstance(options[option].type, click.Choice):
                forms = [[option, choice] for choice in options[option].type.choices]
        questions = ANSWERS if is_system else QUESTIONS
        for words in [[name, question] for question in questions] if name == "ask" else [[name]]:
            yield from ([*words, path, *required_options.get(name, []), *form] for form in forms)


def raw_values(text):
    """Return each raw value of a text, with the words around it."""
    text = " ".join(re.sub(r"https?://\S+", "", text).split())
    return [f"raw value in {text[max(raw.start() - 50, 0) : raw.end() + 20]!r}" for raw in RAW_VALUE.finditer(text)]


def visible_text(markup):
    return html.unescape(re.sub(r"<(style|script|metadata)\b.*?</\1>|<[^>]*>", " ", markup, flags=re.DOTALL))


def command_faults(arguments):
    name = arguments[0]
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    if result.exit_code == 2 and any(reason in " ".join(result.stderr.split()) for reason in REFUSALS.get(name, ())):
        return []
    if result.exit_code not in ((0, 1) if name in ("check", "observe") else (0,)):
        return [f"exit status {result.exit_code}: {result.stderr[-700:]}"]
    if name == "export":
        return [] if EXPORT_PARSERS[arguments[-1]](result.stdout) else ["the export is empty"]
    if arguments[-1] in ("--json", "json"):
        return [] if strict_json(result.stdout) else ["the JSON is empty"]
    faults = raw_values(result.output)
    for file in filter(Path.exists, map(Path, ("report.html", "chart.svg"))):
        faults += raw_values(visible_text(file.read_text(encoding="utf-8")))
        file.unlink()
    return faults


def result_faults(result, has_chart):
    """Check what only Python shows of a result: its HTML, its other tables and charts, and its pickle."""
    parts = [result.part(name) for name in result.parts] if hasattr(result, "part") else []
    texts = [
        visible_text(shown._repr_html_() or " ".join(shown._repr_mimebundle_().values())) for shown in (result, *parts)
    ]
    for shown in [result, *parts] if has_chart else parts:
        if hasattr(shown, "plot") and (ax := shown.plot()) is not None:
            texts += [text.get_text() for text in ax.figure.findobj(mpl.text.Text)]
    pickle.dumps(result)
    return raw_values(" ".join(texts))


@contextmanager
def shared_results(plan):
    """Compute each result of a plan's file once, for all the forms that show it."""
    results = {}

    def shared(name):
        method = getattr(type(plan), name)

        def call(self, *arguments, **options):
            if self.file != plan.file:
                return method(self, *arguments, **options)
            key = name, repr(arguments), repr(options)
            if key not in results:
                results[key] = method(plan, *arguments, **options)
            return results[key]

        return call

    with ExitStack() as patches:
        for name in SHARED_METHODS:
            patches.enter_context(mock.patch.object(type(plan), name, shared(name)))
        yield results


class ConstantSeries(BaseHTTPRequestHandler):
    """Answers each query of Prometheus with a third."""

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        query = parse_qs(body or urlsplit(self.path).query)
        start, end, step = (int(float(query[name][0])) for name in ("start", "end", "step"))
        series = {"metric": {}, "values": [[time, str(1 / 3)] for time in range(start, end + 1, step)]}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(
            json.dumps({"status": "success", "data": {"resultType": "matrix", "result": [series]}}).encode()
        )

    do_POST = do_GET

    def log_message(self, *arguments):
        pass


@contextmanager
def prometheus_url():
    with HTTPServer(("127.0.0.1", 0), ConstantSeries) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def _checked(label, check, *arguments):
    try:
        return [f"{label}: {fault}" for fault in check(*arguments)]
    except Exception:
        return [f"{label}: {traceback.format_exc(-2)}"]
    finally:
        plt.close("all")


def faults_of(path):
    """Return the faults of all commands on a plan."""
    path = path.resolve()
    plan = read_plan(path)
    faults = []
    with (
        tempfile.TemporaryDirectory() as folder,
        chdir(folder),
        mpl.rc_context({"svg.fonttype": "none"}),
        prometheus_url() as url,
        shared_results(plan) as results,
    ):
        for arguments in command_lines(str(path), isinstance(plan, SystemPlan), url):
            faults += _checked(" ".join(arguments).replace(str(path), path.name), command_faults, arguments)
        for (name, arguments, _), result in list(results.items()):
            faults += _checked(f"{path.name}: {name}{arguments}", result_faults, result, name != "_ask")
    return faults


if __name__ == "__main__":
    all_faults = [fault for file in sys.argv[1:] for fault in faults_of(Path(file))]
    print(*all_faults, f"{len(all_faults)} faults in {len(sys.argv) - 1} plans", sep="\n")
    sys.exit(bool(all_faults))
