"""The result of a load test that has ended early is bad input, and not a bug."""

from click.testing import CliRunner
from inline_snapshot import snapshot
from wording import says

from scalemodel.cli import main


def test_a_memtier_file_without_statistics_is_refused(tmp_path):
    path = tmp_path / "memtier.json"
    path.write_text('{"BEST RUN RESULTS": {}}', encoding="utf-8")
    result = CliRunner().invoke(main, ["fit", str(path)])
    assert result.exit_code == 2
    assert says(result.stderr, snapshot("not a complete memtier_benchmark result"))
