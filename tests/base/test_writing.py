"""A user's file is written whole or not at all, and only its content changes."""

import errno
import os
import stat
import subprocess
import sys
from pathlib import Path
from tempfile import NamedTemporaryFile

import pytest
from full_disk import contents, fails_to_write

from scalemodel._io.files import write_new, write_whole

LONG_TEXT = "é" * 5000


@pytest.fixture
def page(tmp_path):
    path = tmp_path / "page.html"
    path.write_text("old", "utf-8")
    return path


def refuse(number):
    def refused(*arguments, **options):
        raise OSError(number, os.strerror(number))

    return refused


@pytest.mark.parametrize("old_size", [None, 0, 10, 1000, 20_000])
@pytest.mark.parametrize("is_linked", [False, True])
def test_a_failed_write_leaves_the_old_file_or_none(tmp_path, old_size, is_linked):
    path = tmp_path / "page.html"
    if old_size is not None:
        path.write_bytes(b"o" * old_size)
        if is_linked:
            os.link(path, tmp_path / "second")
    with fails_to_write(path):
        write_whole(path, LONG_TEXT)


def test_a_new_file_has_the_usual_mode_and_an_old_one_keeps_its_own(page):
    write_whole(page.with_name("n" * 250), "new")
    assert page.with_name("n" * 250).stat().st_mode == page.stat().st_mode
    page.chmod(0o640)
    os.utime(page, (1000, 1000))
    before = page.stat()
    write_whole(page, LONG_TEXT)
    assert page.read_text("utf-8") == LONG_TEXT
    assert stat.S_IMODE(page.stat().st_mode) == 0o640
    assert page.stat().st_ino != before.st_ino  # a killed process could not have left a mixture
    assert page.stat().st_mtime > before.st_mtime  # from which JupyterLab warns of a changed file


def test_extended_attributes_stay(page):
    try:
        os.setxattr(page, "user.team", b"storage")
    except AttributeError, OSError:
        pytest.skip("needs a file system with extended attributes")
    write_whole(page, "new")
    assert os.getxattr(page, "user.team") == b"storage"


@pytest.mark.parametrize("link", [os.link, os.symlink])
def test_links_stay(page, link):
    second = page.with_name("second")
    link(page, second)
    write_whole(second, "n")
    assert page.read_text("utf-8") == "n"
    assert second.samefile(page)


def test_a_link_to_a_missing_file_creates_that_file(tmp_path):
    link = tmp_path / "link"
    link.symlink_to("target")
    with fails_to_write(link):
        write_whole(link, LONG_TEXT)
    write_whole(link, "new")
    assert (tmp_path / "target").read_text("utf-8") == "new"


def test_another_users_ownership_stays(page):
    try:
        os.chown(page, 1234, 1234)
    except AttributeError, OSError:
        pytest.skip("needs the right to change a file's owner")
    write_whole(page, "new")
    assert (page.read_text("utf-8"), page.stat().st_uid, page.stat().st_gid) == ("new", 1234, 1234)


@pytest.mark.parametrize(("step", "number"), [("touch", errno.EACCES), ("replace", errno.EBUSY)])
def test_a_file_in_a_read_only_folder_or_mounted_alone_is_written_in_place(page, monkeypatch, step, number):
    monkeypatch.setattr(Path, step, refuse(number))
    write_whole(page, "n")
    assert contents(page.parent) == {"page.html": b"n"}


def test_a_read_only_file_is_refused_by_name(page, monkeypatch):
    page.chmod(0o444)
    if os.access(page, os.W_OK):  # root may write any file
        monkeypatch.setattr(os, "access", lambda path, mode: mode == os.R_OK)
        monkeypatch.setattr("scalemodel._io.files._write_in_place", refuse(errno.EACCES))
    with pytest.raises(PermissionError, match=r"page\.html"):
        write_whole(page, "new")
    assert contents(page.parent) == {"page.html": b"old"}


def test_a_missing_folder_is_reported_with_the_users_name_of_the_file(tmp_path):
    path = tmp_path / "missing" / "page.html"
    for write in (lambda: write_whole(path, "new"), lambda: write_new({path: "new"})):
        with pytest.raises(FileNotFoundError) as caught:
            write()
        assert caught.value.filename == str(path)


@pytest.mark.skipif(os.name == "nt", reason="Windows cannot open such a file twice")
def test_an_open_handle_sees_each_new_content():
    with NamedTemporaryFile() as file:
        for content in (b"first", b"2nd"):
            write_whole(Path(file.name), content)
            assert os.pread(file.fileno(), 100, 0) == content


@pytest.mark.skipif(os.name == "nt", reason="needs /dev/stdout")
def test_standard_output_can_be_a_pipe_or_a_file(page):
    program = "from scalemodel._io.files import Path, write_whole; write_whole(Path('/dev/stdout'), 'n')"
    assert subprocess.check_output([sys.executable, "-c", program]) == b"n"
    with page.open("r+b") as file:
        subprocess.run([sys.executable, "-c", program], stdout=file, check=True)
        assert file.read() == b"n"


def test_new_files_are_all_written_or_none(page):
    first = page.with_name("first")
    second = page.with_name("second")
    with fails_to_write(second):
        write_new({first: "short", second: LONG_TEXT})
    with pytest.raises(FileExistsError, match=r"page\.html"):
        write_new({first: "short", page: "new"})
    assert contents(page.parent) == {"page.html": b"old"}
    write_new({first: "1", second: "2"})
    assert contents(page.parent) == {"page.html": b"old", "first": b"1", "second": b"2"}
