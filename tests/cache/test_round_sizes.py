"""The command prints a curve at a few round sizes, and its JSON keeps every point."""

import json

from click.testing import CliRunner

from scalemodel.cli import main


def test_a_loop_hits_only_in_a_cache_that_holds_it(tmp_path):
    path = tmp_path / "loop.csv"
    path.write_text("key,size\n" + "".join(f"k{key},10240\n" for key in range(300)) * 10, encoding="utf-8")
    lines = CliRunner().invoke(main, ["mrc", str(path), "--bytes"]).stdout.splitlines()
    rows = [line.split() for line in lines if line.endswith("%")]
    assert rows[-3:] == [["1", "MiB", "100.0%"], ["2", "MiB", "100.0%"], ["2.93", "MiB", "10.0%"]]
    assert len(rows) <= 11
    curve = json.loads(CliRunner().invoke(main, ["mrc", str(path), "--bytes", "--json"]).stdout)["curve"]
    assert curve[-1] == {"size_bytes": 300 * 10240, "miss_ratio": 0.1}
