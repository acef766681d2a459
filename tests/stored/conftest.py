"""Every earlier release that this one is held to has a folder here."""

import pytest
from stored import releases


@pytest.fixture(scope="module")
def release(request, tmp_path_factory):
    """Return a copy of the folder, as a user of that release has it on disk."""
    folder = tmp_path_factory.mktemp(request.param.name)
    releases.copy_release(request.param, folder)
    return folder


@pytest.fixture(autouse=True)
def among_the_users_files(request, monkeypatch):
    """Work in that folder."""
    if "release" in request.fixturenames:
        monkeypatch.chdir(request.getfixturevalue("release"))
