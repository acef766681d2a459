"""The example plans of earlier releases: their sweeps run on, never mix two plans, and their values stay."""

import shutil
import tarfile
import tomllib
from contextlib import suppress

import pytest
from compatibility.example_sweeps import ARCHIVE, folder_of, stored_rows, subjects_of
from compatibility.stored import RELEASES, RELEASES_WITH_STATED_KEYS
from paths import ROOT

from scalemodel.errors import InputError
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.file.inputs.differences import flattened
from scalemodel.plan.file.inputs.editing import edited
from scalemodel.plan.file.inputs.equality import built_digest

ADDED_KEYS = {
    "targets.lead_time": "5 months",
    "explore.horizon": "2 years",
    "latency.contention": 1.25,
    "workload.retention": "9 days",
    "cluster.price": 9000,
    "cluster.iops": 7000,
}


def name_of(release):
    return release.name


@pytest.fixture
def examples(origin, tmp_path):
    with tarfile.open(origin / ARCHIVE) as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(tmp_path)
    paths = sorted(tmp_path.glob("*.toml"))
    assert paths
    return paths


def edited_plans(path):
    """Yield each valid plan in which one key is removed, changed or added, as if in the file."""
    tables = read_plan(path)._tables
    edits = list(ADDED_KEYS.items())
    for key, value in flattened(tables):
        edits.append((key, None))
        if isinstance(value, bool):
            edits.append((key, not value))
        elif isinstance(value, int | float):
            edits.append((key, 2 * value if value >= 1 else 0.9 * value))
    for key, value in edits:
        with suppress(InputError):
            yield key, Plan.of(**edited(tables, {key: value}))


@pytest.mark.slow
@pytest.mark.parametrize("origin", RELEASES, ids=name_of)
def test_an_unchanged_sweep_runs_to_its_end(origin, examples):
    for path in examples:
        for kind, subject in subjects_of(read_plan(path)).items():
            folder = folder_of(path, kind)
            old_block = (folder / "block-00000.parquet").read_bytes()
            rows = stored_rows(subject, folder)
            assert rows == [not (folder / "recomputed").exists(), False]
            assert (folder / "block-00000.parquet").read_bytes() == old_block
            if origin in RELEASES_WITH_STATED_KEYS and kind != "copy":
                assert rows[0], folder


@pytest.mark.slow
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize(
    ("origin", "names"),
    [
        *(
            pytest.param(release, ("growing", "ledger", "shop"), id=f"{release.name}-three")
            for release in RELEASES[4:6]
        ),
        *(pytest.param(release, (), id=f"{release.name}-all") for release in RELEASES),
    ],
)
@pytest.mark.filterwarnings("ignore:.* without a unit")  # the edits try arbitrary numbers for every key
def test_no_edit_of_a_key_mixes_two_plans(origin, names, examples):
    edit_count = 0
    for path in (path for path in examples if not names or path.stem in names):
        originals = subjects_of(read_plan(path))
        for key, plan in edited_plans(path):
            edit_count += 1
            for kind, subject in subjects_of(plan).items():
                folder = folder_of(path, kind)
                if resumes(subject, folder):
                    assert is_same(subject, originals[kind]), (folder, key)
                if origin in RELEASES_WITH_STATED_KEYS and kind != "copy":
                    assert not (folder / "recomputed").exists(), "a changed input is refused"
                shutil.rmtree(folder / "recomputed", ignore_errors=True)
    assert edit_count > 100


def resumes(subject, folder):
    try:
        return any(stored_rows(subject, folder))
    except InputError as error:
        if "holds a different sweep" not in str(error):
            raise
    return False


def is_same(subject, original):
    return subject == original or built_digest((subject,)) == built_digest((original,)) is not None


@pytest.mark.parametrize("origin", RELEASES_WITH_STATED_KEYS, ids=name_of)
def test_examples_keep_the_values_that_saved_notebooks_rely_on(origin):
    """A saved notebook reads the examples of the installed release. A lesson with other values needs a new file."""
    for path in [*origin.glob("notebooks/*.toml"), *origin.glob("data/**/*.toml")]:
        then, now = (
            dict(flattened(tomllib.loads(file.read_text(encoding="utf-8"))))
            for file in (path, ROOT / path.relative_to(origin))
        )
        assert {key: now.get(key) for key in then} == then, path.name
