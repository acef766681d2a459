"""A pytest plugin: a `ValueError` or `TypeError` that a test expects from the library must be one for bad input.

Any other would be reported as a bug on the command line. Tests still name the built-in classes, as programs do.
"""

import traceback
from pathlib import Path

import pytest

import scalemodel
from scalemodel.errors import BAD_INPUT

LIBRARY = Path(scalemodel.__file__).parent
EXEMPT = ("type_checks.py", "progress.py", "special.py")
"""The wrappers that pass on Python's errors of a call, and the numerical routines that only the library calls."""


def is_bug(error):
    """Return whether an error looks like a refusal of the library, but is none."""
    files = [Path(frame.f_code.co_filename) for frame, _ in traceback.walk_tb(error.__traceback__)]
    is_from_library = any(LIBRARY in file.parents and file.name not in EXEMPT for file in files)
    return is_from_library and isinstance(error, ValueError | TypeError) and not isinstance(error, BAD_INPUT)


def pytest_configure(config):
    matches = pytest.RaisesExc.matches
    patch = pytest.MonkeyPatch()
    patch.setattr(pytest.RaisesExc, "matches", lambda self, error: matches(self, error) and not is_bug(error))
    config.add_cleanup(patch.undo)
