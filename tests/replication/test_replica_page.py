"""The page that `compare_replicas` hands over."""

import pytest
from pages import Page

from scalemodel.errors import InputError
from scalemodel.replication import compare_replicas

REPLICA = {"p50": "1 ms", "p99": "8 ms"}
GIVES_UP = "What this choice gives up"
LOSERS = "Why the other designs lose"


def page_of(tmp_path, **arguments):
    return Page(compare_replicas(REPLICA, **arguments).report(tmp_path / "page.html"))


@pytest.mark.slow
def test_the_page_explains_each_design(tmp_path):
    page = page_of(tmp_path, replicas=[3, 5], levels=["QUORUM", "ALL"], spread="even", targets={"tolerate": "zone"})
    assert page.rows[0][:2] == ["3", "QUORUM"]
    assert page.best_rows == [0]
    assert page.lists[LOSERS] == [
        '"3 replicas at ALL" stops with a zone down.',
        '"5 replicas at QUORUM" passes, but needs 5 copies (instead of 3).',
        '"5 replicas at ALL" stops with a zone down.',
    ]
    lost_writes, stops, downtime = page.lists[GIVES_UP][:3]
    assert lost_writes.endswith("with a region.")
    assert stops.endswith("2 nodes or a region.")
    assert downtime.startswith("With 5 replicas at QUORUM")
    assert "a p50 of 1 ms and a p99 of 8 ms" in page.lists["Assumptions"][1]
    assert [source.partition(";")[0] for source in page.sources] == ["data:image/svg+xml"]


@pytest.mark.slow
def test_equal_designs_tie(tmp_path):
    page = page_of(tmp_path, replicas=3, levels=["QUORUM", 2])
    (reason,) = page.lists[LOSERS]
    assert " ties " in reason


@pytest.mark.slow
def test_without_a_best_design_all_are_accounted_for(tmp_path):
    comparison = compare_replicas(REPLICA, replicas=[3, 4, 5, 7], targets={"read_p99": "1 ms"})
    page = Page(comparison.report(tmp_path / "page.html"))
    assert page.best_rows == []
    assert GIVES_UP not in page.lists
    *reasons, others = page.lists["Why the other designs fail"]
    count = len(comparison.to_frame()) - len(reasons) - 1
    assert others.startswith(f'Of {count} further designs, {count} miss "read p99"')
    assert others.endswith("A design can miss several targets.")


@pytest.mark.slow
def test_names_of_regions_stay_text(tmp_path):
    name = '<script>alert("x")</script> &amp; `old` $5 $6'
    page = page_of(tmp_path, replicas=3, levels=["QUORUM"], round_trips={(name, "eu"): "80 ms"})
    assert "script" not in page.tags
    assert f"Round trips: 80 ms between {name} and eu." in page.lists["Assumptions"]


@pytest.mark.slow
def test_the_cheapest_of_the_designs_without_downtime_is_named(tmp_path):
    page = page_of(tmp_path, replicas=[3], regions=[1, 3, 5], levels=["QUORUM"], round_trips="20 ms")
    assert any(text.startswith("With 3+3+3 replicas at QUORUM, the downtime") for text in page.lists[GIVES_UP])


def test_a_missed_downtime_is_not_shown_as_equal_to_its_target():
    comparison = compare_replicas(REPLICA, replicas=7, levels=["QUORUM"], targets={"availability": "99.99%"})
    assert comparison.title.endswith("is down slightly more than the target of 53 min per year")


def test_another_file_stays(tmp_path):
    path = tmp_path / "notes.html"
    path.write_text("mine", encoding="utf-8")
    with pytest.raises(InputError, match="is not a report"):
        compare_replicas(REPLICA, replicas=3, levels=["QUORUM"]).report(path)
    assert path.read_text(encoding="utf-8") == "mine"
