"""Some of the documentation's examples with an argument that makes no sense: an answer or a sentence, nothing else."""

import zlib

import pytest
import spoiled

EACH = 100
"""Which cases are tried hangs on their text alone, so that they stay when an example elsewhere changes."""


@pytest.mark.slow
def test_invalid_arguments_get_a_clear_error():
    chosen = [
        c for module in spoiled.modules() for c in spoiled.cases(module) if not zlib.crc32(str(c).encode()) % EACH
    ]
    complaints = {str(case): found for case in chosen if (found := case.complaint())}
    assert len(chosen) > 20
    assert not complaints
