"""Packing keeps every byte of a release, and only the last release has programs."""

import os
import zipfile

from stored import archives
from stored.releases import RELEASES

FILES = {
    "plan_keys.txt": b"workload.rate = 1\n",
    "small.toml": b"rate = 1\r\n",
    "sweeps/laws/plan_keys.txt": bytes(range(256)),
}


def packed(folder, names, time):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(FILES[name])
        os.utime(folder / name, (time, time))
    archives.pack(folder, folder)
    return archives.contents(folder)


def test_the_folder_of_each_release_has_only_its_lists_and_its_archive():
    folders = {path.parent for path in archives.HERE.glob("*/files.zip")}
    assert {folder.name for folder in folders} == {release.name for release in RELEASES}
    for folder in folders:
        assert {path.name for path in folder.iterdir()} - set(archives.LISTS) == {archives.ARCHIVE}


def test_packing_is_reproducible_and_keeps_every_byte(tmp_path):
    first = packed(tmp_path / "first", FILES, time=1e9)
    assert first == packed(tmp_path / "second", reversed(FILES), time=1.5e9)
    assert first.keys() == {"plan_keys.txt", archives.ARCHIVE}
    with zipfile.ZipFile(tmp_path / "first" / archives.ARCHIVE) as archive:
        assert {member.date_time for member in archive.infolist()} == {(1980, 1, 1, 0, 0, 0)}
    archives.unpack(tmp_path / "first", tmp_path / "unpacked")
    assert archives.contents(tmp_path / "unpacked") == FILES


def test_only_the_last_release_has_programs():
    programs = [path for release in RELEASES for path in release.rglob("*") if path.suffix in (".ipynb", ".md", ".py")]
    assert programs
    assert [path for path in programs if not path.is_relative_to(RELEASES[-1])] == []
