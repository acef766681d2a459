"""The command line: what it prints, and that bad input ends in one sentence and exit status 2."""

import json
import os
import re
import subprocess
import sys

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from outside_data import dataset
from paths import ROOT, TEST_PLANS
from shared_plans import evaluation_of
from wording import says, starts_with

from scalemodel.cli import main
from scalemodel.placement import build

EXAMPLE = TEST_PLANS / "sessions.toml"


def run(*arguments, **more):
    return CliRunner().invoke(main, [str(argument) for argument in arguments], **more)


def refusal(*arguments, **more):
    """Run what must be refused and return the sentence."""
    result = run(*arguments, **more)
    assert result.exit_code == 2, result.output
    assert result.stdout == ""
    assert "Traceback" not in result.stderr
    assert result.stderr.startswith(("scalemodel: ", "Usage: "))
    if result.stderr.startswith("scalemodel"):
        assert result.stderr.count("\n") == 1, result.stderr
    return result.stderr


@pytest.fixture
def keys(tmp_path):
    path = tmp_path / "keys.txt"
    path.write_text("".join(f"user:{i % 300}\n" for i in range(1000)), encoding="utf-8")
    return path


@pytest.mark.parametrize("command", [[], ["balance"], ["evaluate"], ["mrc"]])
def test_help_everywhere(command):
    result = run(*command, "--help")
    assert result.exit_code == 0
    assert "Usage" in result.output


def test_short_help_works_after_a_command_ran_without_the_group():
    """This needs a new process, because click keeps the help option of a command's first run."""
    program = """
from scalemodel.cli import main
for name, command in main.commands.items():
    command.main(["--help"], standalone_mode=False)
    main.main([name, "-h"], standalone_mode=False)
"""
    result = subprocess.run([sys.executable, "-X", "utf8", "-c", program], capture_output=True, encoding="utf-8")
    assert result.returncode == 0, result.stderr
    assert result.stdout.count("-h, --help") == 2 * len(main.commands)


def test_init_writes_a_plan_and_never_over_one(tmp_path):
    path = tmp_path / "my_orders.toml"
    assert run("init", path).exit_code == 0
    kept = path.read_text("utf-8")
    example = (ROOT / "notebooks/orders.toml").read_text("utf-8")
    written_keys, readme_keys = (re.findall(r"^(?:# )?(\[\w+\]|\w+ =)", text, re.MULTILINE) for text in (kept, example))
    assert written_keys == readme_keys
    assert "File exists" in refusal("init", path)
    assert path.read_text("utf-8") == kept
    assert starts_with(run("evaluate", path).output, snapshot("My orders:"))
    assert run("check", path).exit_code == 0


@pytest.mark.slow
def test_a_plan_may_come_from_standard_input():
    plan = EXAMPLE.read_text("utf-8")
    assert run("evaluate", "-", input=plan).output == run("evaluate", EXAMPLE).output
    assert "did you mean 'rate'?" in refusal("evaluate", "-", input=plan.replace("\nrate", "\nraet"))


@pytest.mark.weekly
def test_output_works_on_a_code_page_without_check_marks():
    command = [sys.executable, "-m", "scalemodel", "evaluate", str(EXAMPLE)]
    shown = subprocess.run(command, capture_output=True, env=os.environ | {"PYTHONIOENCODING": "cp1252"}, check=True)
    assert "✓" in shown.stdout.decode("utf-8")


@pytest.mark.slow
def test_wide_tables_wrap_at_80_columns():
    """Six columns of figures, on a terminal of 80 columns; none is lost."""
    shown = str(evaluation_of(ROOT / "data" / "designs" / "session_store.toml"))
    assert max(map(len, shown.splitlines())) <= 80
    for head in ("requests/s", "read p99", "write p99", "busiest node", "availability per key", "fullest disk"):
        assert re.search(rf"^[ ✓].*{head}", shown, re.MULTILINE), head


def test_a_missing_extra_is_named(tmp_path, monkeypatch):
    (tmp_path / "a.hlog").write_text("#[Histogram log format version 1.3]\n0.1,1.0,5.0,HISTFAAA\n", encoding="utf-8")
    monkeypatch.setitem(sys.modules, "hdrh.histogram", None)
    monkeypatch.setitem(sys.modules, "hdrh", None)
    assert "pip install 'scalemodel[measured]'" in refusal("fit", tmp_path / "a.hlog")


def test_help_lists_commands_in_the_order_of_use():
    listed = re.findall(r"^  ([a-z]+)  ", run("--help").output.partition("Main commands:")[2], re.MULTILINE)
    assert listed[:5] == ["init", "evaluate", "forecast", "ask", "check"]
    assert sorted(listed) == sorted(name for name, command in main.commands.items() if not command.hidden)
    assert listed.index("evaluate") < listed.index("explore") < listed.index("report") < listed.index("balance")


@pytest.mark.weekly
def test_evaluate_imports_nothing_heavy():
    code = "import sys, scalemodel.cli as cli; cli.main(sys.argv[1:], standalone_mode=False); print(*sys.modules)"
    output = subprocess.check_output([sys.executable, "-c", code, "evaluate", ROOT / "notebooks" / "orders.toml"])
    assert output.startswith(b"Orders")
    assert not {b"pandas", b"pyarrow", b"numba", b"matplotlib"}.intersection(output.split())


@pytest.mark.slow
def test_a_verdict_on_a_plan_without_a_peak_imports_no_placement_scheme():
    plan = "Plan.of(workload={'rate': 100}, cluster={'nodes': 3, 'capacity': 1000}, targets={'utilisation': 0.5})"
    code = f"import sys; from scalemodel import Plan; str({plan}.evaluate()); print(*sys.modules)"
    assert b"scalemodel.placement.schemes" not in subprocess.check_output([sys.executable, "-c", code]).split()


def test_help_imports_nothing_heavy():
    code = (
        "import sys, scalemodel.cli; print([m for m in ('numba', 'pandas', 'scipy', 'matplotlib') if m in sys.modules])"
    )
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == "[]"


def balance_of(path, *more, **options):
    result = run("balance", "--nodes", 10, "--vnodes", 64, "--keys", path, "--seeds", 5, "--json", *more, **options)
    assert result.exit_code == 0, result.output
    return json.loads(result.stdout)


@pytest.mark.slow
def test_every_format_gives_the_same_balance(tmp_path, keys):
    names = keys.read_text(encoding="utf-8").splitlines()
    frame = pd.DataFrame({"when": range(1000), "key": names})
    frame.to_csv(tmp_path / "k.csv", index=False)
    frame.to_csv(tmp_path / "k.csv.gz", index=False)
    frame.to_parquet(tmp_path / "k.parquet")
    np.savez(tmp_path / "k.npz", other=np.arange(3), key=np.array(names))
    expected = balance_of(keys)
    assert (expected["keys"], expected["requests"]) == (300, 1000)
    for name in ("k.csv", "k.csv.gz", "k.parquet", "k.npz"):
        assert balance_of(tmp_path / name) == expected, name
        assert balance_of(tmp_path / name, "--key", "key") == expected, name
    assert balance_of("-", input=keys.read_bytes()) == expected
    assert balance_of("-", input=keys.read_bytes().replace(b"\n", b"\r\n")) == expected


def test_integer_keys_are_not_their_decimal_text(tmp_path):
    np.savez(tmp_path / "k.npz", id=np.arange(1000))
    (tmp_path / "k.txt").write_text("\n".join(map(str, range(1000))), encoding="utf-8")
    assert balance_of(tmp_path / "k.npz")["balance"] != balance_of(tmp_path / "k.txt")["balance"]


def test_json_matches_the_library_result(keys):
    from scalemodel.placement import HashRing, balance
    from scalemodel.workload import Empirical

    trace = Empirical.from_trace(keys.read_text(encoding="utf-8").splitlines())
    peaks = [balance(HashRing(10, vnodes=64, seed=seed), trace).peak_to_mean for seed in range(5)]
    rows = {row["basis"]: row for row in balance_of(keys)["balance"]}
    assert rows["requests"]["peak_to_mean"] == pytest.approx(np.median(peaks))
    assert rows["requests"]["peak_to_mean_high"] == pytest.approx(np.quantile(peaks, 0.95))
    assert rows["requests"]["peak_to_mean_low"] <= rows["requests"]["peak_to_mean"]


@pytest.mark.parametrize("scheme", ["ring", "jump", "rendezvous"])
def test_balance_prints_a_table(keys, scheme):
    result = run("balance", "--nodes", 4, "--keys", keys, "--seeds", 3, "--scheme", scheme)
    assert result.exit_code == 0
    assert "300 keys, 1,000 requests" in result.output
    assert all(basis in result.output for basis in ("key space", "keys", "requests"))


@pytest.mark.parametrize("scheme", ["spark", "postgresql"])
@pytest.mark.parametrize(
    ("suffix", "pattern", "key_type"),
    [("txt", "{}", int), ("csv", "{}", int), ("txt", "{:05}", str), ("txt", "id{}", str), ("parquet", "{}", str)],
)
def test_whole_numbers_in_a_text_file_are_bigints(tmp_path, scheme, suffix, pattern, key_type):
    log = pd.DataFrame({"key": [pattern.format(number) for number in range(-3, 60)] * 2})
    path = tmp_path / f"keys.{suffix}"
    if suffix == "parquet":
        log.to_parquet(path)
    else:
        log.to_csv(path, index=False, header=suffix == "csv")
    result = run("balance", "--nodes", 12, "--keys", path, "--scheme", scheme, "--json")
    counts = np.bincount(build(scheme, 12).lookup(log["key"].astype(key_type)), minlength=12)
    assert json.loads(result.output)["balance"][-1]["cv"] == pytest.approx(counts.std() / counts.mean())


@pytest.mark.parametrize("option", ["variant=siphash", "scheme=siphash"])
def test_the_variant_of_maglev_is_an_option(keys, option):
    result = run("balance", "--nodes", 4, "--keys", keys, "--seeds", 1, "--scheme", "maglev", "-o", option)
    assert result.exit_code == 0
    assert "Maglev, 4 nodes, table_size=65537, scheme='siphash'" in result.output


@pytest.mark.parametrize(
    ("name", "data", "says"),
    [
        ("empty.txt", b"", "contains no requests"),
        ("blank.txt", b"\n\n\n", "contains no requests"),
        ("binary.txt", b"good\nbad \x00\x81\n", "is not a text file"),
        ("bad.npz", b"PK\x03\x04 not a zip", "not a readable .npz"),
        ("text.npz", b"hello", "not a readable .npz"),
        ("empty.csv", b"", "contains no requests"),
        ("header.csv", b"key\n", "contains no requests"),
        ("two.csv", b"a,b\n1,2\n", "has no recognised key column"),
        ("gaps.csv", b"key,x\na,1\n,2\n", "1 of 2 keys are missing"),
        ("float.csv", b"key\n1.5\n2.5\n", "integers or strings"),
        ("bad.parquet", b"hello", "not a readable parquet"),
    ],
)
def test_bad_key_files(tmp_path, name, data, says):
    path = tmp_path / name
    path.write_bytes(data)
    sentence = refusal("balance", "--nodes", 3, "--keys", path)
    assert str(path) in sentence
    assert says in sentence


def test_a_damaged_archive(tmp_path):
    path = tmp_path / "k.npz"
    np.savez_compressed(path, id=np.arange(100_000))
    data = bytearray(path.read_bytes())
    data[200:300] = bytes(100)
    path.write_bytes(data)
    assert "not a readable .npz" in refusal("balance", "--nodes", 3, "--keys", path)


def test_a_table_that_is_cut_off_and_an_archive_without_arrays(tmp_path):
    """Both end in an EOFError somewhere below, which click takes for the user's wish to stop."""
    path = tmp_path / "k.csv.gz"
    pd.DataFrame({"key": np.random.default_rng(0).integers(0, 10**9, 10_000)}).to_csv(path, index=False)
    path.write_bytes(path.read_bytes()[:20_000])
    np.savez(tmp_path / "nothing.npz")
    for command in (["balance", "--nodes", 3, "--keys"], ["mrc"]):
        assert f"{path} is damaged or truncated after" in refusal(*command, path)
        assert says(
            refusal(*command, tmp_path / "nothing.npz"),
            snapshot("nothing.npz has no recognised key column (columns found: none)"),
        )


def test_only_the_keys_of_a_table_matter_for_balance(tmp_path):
    np.savez(tmp_path / "k.npz", id=np.arange(1000) % 300, size=np.full(1000, -1), time=-np.arange(1000))
    np.savez(tmp_path / "bare.npz", id=np.arange(1000) % 300)
    assert balance_of(tmp_path / "k.npz") == balance_of(tmp_path / "bare.npz")
    message = refusal("mrc", tmp_path / "k.npz", "--size", "size")
    assert says(message, snapshot("request {} has a size of -{} bytes"), "0", 1)


def test_pickles_are_refused(tmp_path):
    path = tmp_path / "objects.npz"
    np.savez(path, id=np.array(["a", None], dtype=object))
    assert says(refusal("balance", "--nodes", 3, "--keys", path), snapshot("a pickled object, which is not loaded"))


@pytest.mark.parametrize(
    ("options", "says"),
    [
        (["--nodes", 0], "number of nodes must be an integer from 1 to 1000000 (got 0)"),
        (["--nodes", -3], "number of nodes must be an integer from 1 to 1000000 (got -3)"),
        (["--nodes", 3, "--vnodes", 0], "vnodes must be an integer of at least 1 (got 0)"),
        (["--nodes", 3, "--vnodes", -1], "vnodes must be an integer of at least 1 (got -1)"),
        (["--nodes", 3, "--replicas", 4], "4 replicas need 4 different nodes"),
        (["--nodes", 3, "--replicas", 0], "number of replicas must be an integer of 1 or more (got 0)"),
        (["--nodes", 3, "--seeds", 0], "seeds"),
        (["--nodes", "many"], "not a valid integer"),
        (["--nodes", 3, "--key", "id"], "has no named columns; omit 'id'"),
        (["--nodes", 3, "--scheme", "rings"], "did you mean 'ring'?"),
        (["--nodes", 3, "--scheme", "jump", "--vnodes", 5], "has no option 'vnodes'"),
    ],
)
def test_bad_options(keys, options, says):
    assert says in refusal("balance", *options, "--keys", keys)


def test_invalid_miss_ratio_is_rejected_before_the_trace_is_read():
    assert says(
        refusal("mrc", "there is no such trace", "--miss", "130 %"),
        snapshot("--miss must be between {} and {} (got {})"),
        "0",
        1,
        "1.3",
    )


@pytest.mark.slow
def test_plot_is_saved_under_the_given_name(tmp_path, keys):
    assert "is a directory" in refusal("mrc", keys, "--plot", tmp_path)
    assert run("mrc", keys, "--plot", tmp_path / "curve").exit_code == 0
    assert sorted(path.name for path in tmp_path.iterdir()) == ["curve", "keys.txt"]


def test_endless_input_ends_in_a_short_sentence(keys):
    endless = "x" * 100_000
    for option in (["--scheme", endless], ["-o", f"{endless}=1"], ["-o", endless], ["-o", "vnodes=" + "[" * 100_000]):
        assert len(refusal("balance", "--nodes", 3, "--keys", keys, *option)) < 1000
    assert "from 1 to 1000000" in refusal("balance", "--nodes", 10**9, "--keys", keys)


def test_a_missing_file_and_a_missing_column_are_named(tmp_path, keys):
    assert "nowhere.txt" in refusal("balance", "--nodes", 3, "--keys", tmp_path / "nowhere.txt")
    assert "nowhere.npz" in refusal("balance", "--nodes", 3, "--keys", tmp_path / "nowhere.npz")
    assert "nowhere.toml" in refusal("evaluate", tmp_path / "nowhere.toml")
    np.savez(tmp_path / "k.npz", object_id=np.arange(3))
    sentence = refusal("balance", "--nodes", 3, "--keys", tmp_path / "k.npz", "--key", "objct_id")
    assert "did you mean 'object_id'?" in sentence


@pytest.mark.slow
def test_evaluate_prints_the_summary_and_its_json():
    result = run("evaluate", EXAMPLE)
    assert result.exit_code == 0, result.output
    assert "Session store" in result.output
    assert re.search(r"^> 6 nodes ", result.output, re.MULTILINE)
    assert "hottest key load" in run("evaluate", "--all", EXAMPLE).output
    (design,) = json.loads(run("evaluate", "--json", EXAMPLE).stdout)
    values = {number["name"]: number["value"] for number in design["numbers"]}
    assert values["nodes"] == 3
    assert values["peak request rate"] == pytest.approx(9_600)


@pytest.mark.slow
def test_check_exit_status_reports_whether_targets_are_met(tmp_path):
    broken = run("check", EXAMPLE)
    assert broken.exit_code == 1
    assert says(broken.output, snapshot("Missed target: busiest node ≤ {} utilised. Result: {} (peak)"), "70%", "72%")
    kept = tmp_path / "kept.toml"
    kept.write_text(EXAMPLE.read_text(encoding="utf-8").replace("nodes = 3", "nodes = 6"), encoding="utf-8")
    assert run("check", kept).exit_code == 0
    assert run("check", EXAMPLE, kept).exit_code == 1
    marked = run("check", EXAMPLE, kept, "--output-format", "github")
    assert marked.exit_code == 1
    assert re.fullmatch(
        r"::error file=(.*/)?tests/data/sessions.toml,line=\d+,title=Capacity plan::Fails .*",
        marked.output.splitlines()[0],
    )
    assert re.fullmatch(r"::notice file=.*[0-9]%25 .*", marked.output.splitlines()[1])
    wrong = tmp_path / "wrong.toml"
    wrong.write_text("[target]\nread_p99 = 1\n", encoding="utf-8")
    marked = run("check", wrong, EXAMPLE, "--output-format", "github")
    assert marked.exit_code == 2
    files = re.findall(r"^::error file=(.*?),", marked.output, re.MULTILINE)
    assert [ROOT.joinpath(file) for file in files] == [wrong, EXAMPLE]
    assert says(marked.output, snapshot("target is not a known key; did you mean 'targets'?"))
    doubtful = tmp_path / "doubtful.toml"
    doubtful.write_text("workload.rate = 40.000\ncluster = { nodes = 3, capacity = 900 }\n", encoding="utf-8")
    assert says(
        run("check", doubtful).output, snapshot("  `rate = {}` is {}, because a dot is a decimal point"), "40.000", 40
    )
    assert run("check", doubtful, "--output-format", "github").output.splitlines()[1].startswith("::warning file=")
    told = json.loads(run("check", EXAMPLE, kept, "--output-format", "json").output)
    assert [(each["plan"], each["holds"], bool(each["missed"])) for each in told] == [
        (str(EXAMPLE), False, True),
        (str(kept), True, False),
    ]


@pytest.mark.weekly
def test_designs_are_explored_from_the_command_line(tmp_path):
    designs = run("explore", EXAMPLE).stdout
    told = " ".join(designs.split())
    assert re.match(r"Sized for the next 12 months\. .*: 6 nodes, 3 replicas, LOCAL_QUORUM", told)
    assert re.search(r"^now +\S.* 3 ", designs, re.M)
    assert says(told, snapshot("the busiest node exceeds {} utilisation"), "70%")
    best = json.loads(run("optimize", "--json", EXAMPLE).stdout)
    assert best["holds"]
    assert "6 nodes, 3 replicas, LOCAL_QUORUM" in best["title"]
    assert best["now"]["nodes"] == 3
    assert says(best["now"]["broken"], snapshot("the busiest node exceeds {} utilisation"), "70%")
    front = json.loads(run("pareto", "--json", "--objectives", "cost,stale_reads", EXAMPLE).stdout)
    assert len(front["designs"]) > 1
    assert front["now"]["nodes"] == 3
    assert "(got 'coast')" in refusal("pareto", "--objectives", "coast,nodes", EXAMPLE)
    page = tmp_path / "plan.html"
    assert run("report", EXAMPLE, "-o", page).exit_code == 0
    assert says(page.read_text(encoding="utf-8"), snapshot("Session store: misses its targets"))


@pytest.mark.slow
def test_the_exit_status_reaches_the_shell(tmp_path):
    command = [sys.executable, "-m", "scalemodel.cli", "balance", "--nodes", "3", "--keys", str(tmp_path / "no.txt")]
    result = subprocess.run(command, capture_output=True, text=True)
    assert result.returncode == 2
    assert result.stderr == f"scalemodel: No such file or directory: {tmp_path / 'no.txt'}\n"


@pytest.mark.slow
def test_real_keys_are_even_and_real_requests_are_not():
    path = dataset("twitter_cluster52")
    result = run("balance", "--nodes", 10, "--vnodes", 256, "--keys", path, "--json")
    report = json.loads(result.stdout)
    assert (report["keys"], report["requests"]) == (143_542, 1_000_000)
    assert report["hottest_key_share"] == pytest.approx(0.059, abs=0.0005)
    rows = {row["basis"]: row for row in report["balance"]}
    assert rows["keys"]["peak_to_mean"] == pytest.approx(1.1, abs=0.03)
    assert rows["requests"]["peak_to_mean_low"] > rows["keys"]["peak_to_mean_high"]
    # even a placement without a flaw cannot spread the hottest key
    assert rows["requests"]["cv"] == pytest.approx(rows["requests"]["cv_noise_floor"], rel=0.25)


def test_options_of_a_scheme(keys):
    asked = balance_of(keys, "--scheme", "ring", "-o", "hash=murmur2")
    assert asked["balance"] != balance_of(keys)["balance"]
    assert balance_of(keys, "-o", "hash=xxh64") == balance_of(keys)
    assert says(
        refusal("balance", "--nodes", 3, "--keys", keys, "-o", "hash"), snapshot("has no value: write NAME=VALUE")
    )
    assert says(
        refusal("balance", "--nodes", 3, "--keys", keys, "-o", "hush=1"),
        snapshot("no option 'hush'; did you mean 'hash'?"),
    )


@pytest.mark.parametrize(
    ("scheme", "option", "says"),
    [
        ("anchor", "capacity=many", "capacity must be an integer from 3 to 134217728 (got 'many')"),
        ("bounded", "load_factor=x", "load_factor must be a number above 1, such as 1.25 (got 'x')"),
    ],
)
def test_an_option_of_the_wrong_kind_is_refused_in_one_sentence(tmp_path, keys, scheme, option, says):
    assert says in refusal("balance", "--nodes", 3, "--keys", keys, "--scheme", scheme, "-o", option)
    name, value = option.split("=")
    path = tmp_path / "design.toml"
    path.write_text(
        f'{EXAMPLE.read_text(encoding="utf-8")}\n[placement]\nscheme = "{scheme}"\n{name} = "{value}"\n',
        encoding="utf-8",
    )
    sentence = refusal("evaluate", path)
    assert str(path) in sentence
    assert says in sentence


@pytest.mark.slow
def test_an_uncertain_plan_is_checked_across_scenarios(tmp_path):
    """Its medians would do: 3 nodes of 1,000 operations for 400 writes on three copies, but not for twice as many."""
    plan = tmp_path / "plan.toml"
    workload = "[workload]\nrate = { p5 = 300, p50 = 400, p95 = 1200 }\npeak = 1\nread_fraction = 0\n"
    text = f"{workload}[cluster]\nnodes = 3\ncapacity = 1_000\n"
    plan.write_text(text, encoding="utf-8")
    answer = run("check", plan)
    assert answer.exit_code == 1
    assert "FAIL" in answer.stdout
    assert "of the scenarios, but the plan requires 95%" in " ".join(answer.stdout.split())
    designs = run("explore", plan).stdout
    assert says(" ".join(designs.split()), snapshot(" of {} scenarios: "), 512)
    assert "assumed node price" in " ".join(designs.split())
    plan.write_text(text.replace("1200", "420"), encoding="utf-8")
    assert run("check", plan).exit_code == 0


@pytest.mark.slow
def test_a_closed_pipe_prints_no_error(keys):
    command = [sys.executable, "-m", "scalemodel.cli", "mrc", str(keys)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        process.stdout.close()
        assert process.stderr.read() == b""
