"""In any documented call, an equivalent value gives the same figures or a refusal, and a mistake gives no crash."""

import shutil
import zlib
from fnmatch import fnmatchcase

import pytest
from documented_calls import Study, examples_of
from paths import ROOT

PACKAGES = ["placement", "latency", "replication", "quorum", "cache", "availability", "capacity", "consensus"]
PACKAGES += ["resilience", "workload", "measured", "plan"]

QUICK_SHARE = 12
"""The default tier runs one in this number of doctests. Their names decide, so that the choice outlasts other edits."""

COSTLY_TRIALS = {"plan": 1, "placement": 4, "latency": 4}
"""The default tier's trials per call, in the packages whose examples are slow."""

DIFFERENCES = {
    ("Empirical", "counts", "*Series"): "the index of counts holds their keys",
    ("replay", "calls", "Timedelta"): "the table repeats the columns as they were given",
    ("Measurement", "label", "categorical Series"): "the labels keep the order of the categories",
    ("sweep", "sizes", "labelled Series"): "the sizes are an axis, and no column beside the policies",
}
"""The forms that have a meaning of their own, by patterns of function, argument and form."""


def faults_of(package, examples, seed, trials_per_call):
    study = Study(seed, trials_per_call)
    for _, source, names in examples:
        study.run(source, names)
    assert len(study.tried) > trials_per_call, package
    return "\n".join(
        f"{trial}: {fault}"
        for trial, fault in study.faults.items()
        if not (
            fault.startswith("changes") and any(all(map(fnmatchcase, trial, row, strict=False)) for row in DIFFERENCES)
        )
    )


@pytest.fixture(autouse=True)
def _empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("package", PACKAGES)
def test_some_odd_values(package):
    examples = [example for example in examples_of(package) if not zlib.crc32(example[0].encode()) % QUICK_SHARE]
    faults = faults_of(package, examples, seed=0, trials_per_call=COSTLY_TRIALS.get(package, 12))
    assert not faults, faults


@pytest.mark.weekly
@pytest.mark.parametrize("package", PACKAGES)
def test_all_documented_calls(package, tmp_path):
    shutil.copytree(ROOT / "data", tmp_path / "data")  # the examples name its files
    faults = faults_of(package, examples_of(package), seed=1, trials_per_call=100)
    assert not faults, faults
