"""A long list of text keys, which is converted in one pass, is read like a short one."""

import pytest
import xxhash

from scalemodel.errors import InputError
from scalemodel.hashing import MAX_KEYS_WITHOUT_ARROW, hash_keys

PADDING = ["key"] * MAX_KEYS_WITHOUT_ARROW


@pytest.mark.parametrize("odd_keys", [["", "", "é", "🔑", ""], ["a"], ["a\0b", "\0"]])
def test_any_text_has_the_hash_of_its_utf8(odd_keys):
    keys = odd_keys + PADDING + odd_keys
    assert hash_keys(keys).tolist() == [xxhash.xxh64_intdigest(key.encode()) for key in keys]


@pytest.mark.parametrize(
    ("key", "cause"),
    [(b"a", "one type"), (1, "one type"), ("\ud800", "UTF-8"), (None, "missing"), (float("nan"), "missing")],
)
def test_one_other_value_is_refused(key, cause):
    with pytest.raises(InputError, match=cause):
        hash_keys([*PADDING, key])
