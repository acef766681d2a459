"""The folder of a release has its list of keys as text, and all other files in one archive.

``python tests/stored/archives.py FOLDER`` moves the files that you have added to a folder into its archive.
"""

import hashlib
import shutil
import sys
import tempfile
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
CACHE = HERE.parents[1] / ".cache" / "releases"

ARCHIVE = "files.zip"
LISTS = ("plan_keys.txt",)
"""These files stay text, so that they can be searched."""

UNIX = 3
"""The number by which a zip file says that its members have Unix permissions."""


def contents(folder: Path) -> dict[str, bytes]:
    """Return the files below a folder by their relative paths, in sorted order."""
    paths = {path.relative_to(folder).as_posix(): path for path in folder.rglob("*") if path.is_file()}
    return {name: paths[name].read_bytes() for name in sorted(paths)}


def pack(source: Path, folder: Path) -> None:
    """Replace the folder of a release with the files of `source`. Their times, modes and order do not matter."""
    files = contents(source)
    shutil.rmtree(folder)
    folder.mkdir()
    with zipfile.ZipFile(folder / ARCHIVE, "w") as archive:
        for name, content in files.items():
            if name in LISTS:
                (folder / name).write_bytes(content)
                continue
            member = zipfile.ZipInfo(name, date_time=(1980, 1, 1, 0, 0, 0))
            member.create_system = UNIX
            member.external_attr = 0o100644 << 16
            archive.writestr(member, content, zipfile.ZIP_DEFLATED, compresslevel=9)


def unpack(folder: Path, target: Path) -> None:
    """Write the members of a release's archive, and the files beside it, into `target`."""
    if (folder / ARCHIVE).exists():
        shutil.unpack_archive(folder / ARCHIVE, target)
    shutil.copytree(folder, target, dirs_exist_ok=True, ignore=shutil.ignore_patterns(ARCHIVE))


def unpacked(commit: str) -> Path:
    """Return a folder with all files of a release. All test runs share it, so copy it before you write."""
    digest = hashlib.sha256()
    for name, content in contents(HERE / commit).items():
        digest.update(name.encode() + content)
    target = CACHE / digest.hexdigest()[:16] / commit
    if not target.exists():
        target.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=target.parent) as scratch:
            unpack(HERE / commit, Path(scratch, commit))
            try:
                Path(scratch, commit).rename(target)
            except OSError:
                if not target.exists():  # otherwise, another test process was faster
                    raise
    return target


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    folder = Path(sys.argv[1]).resolve()
    if folder.parent != HERE or not (folder / ARCHIVE).exists():
        sys.exit(f"{folder} is not the folder of a release: give one in {HERE}")
    with tempfile.TemporaryDirectory() as copy:
        unpack(folder, Path(copy))
        pack(Path(copy), folder)
