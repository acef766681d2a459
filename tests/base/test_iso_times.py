"""ISO 8601 times, which Arrow converts, against the pattern that reads all other dates."""

import random

import numpy as np
import pyarrow as pa
import pytest

from scalemodel._tables import dates
from scalemodel.errors import InputError

ZONES = ["", "Z", " UTC", "+05:30", "-0800", " +01"]


def outcome(convert, texts):
    try:
        return convert(pa.array(texts, pa.string()), "year").tobytes()
    except InputError as error:
        return str(error)


def random_time(draws):
    seconds = draws.randrange(-(9 * 10**9), 9 * 10**9) // draws.choice([1, 50, 10**5])
    text = str(np.datetime64(seconds, "s")).replace("T", draws.choice("T "))
    digits = draws.randrange(-1, 10)
    return text[:16] if digits < 0 else f"{text}.{draws.randrange(10**9):09}"[: 19 + digits + (digits > 0)]


@pytest.mark.parametrize("zone", ZONES)
def test_times_have_the_bits_of_the_pattern(zone):
    draws = random.Random(zone)
    texts = ["1974-04-03T14:01:41.476029" + zone, *(random_time(draws) + zone for _ in range(2000))]
    expected = outcome(dates._matched_seconds, texts)
    assert dates._iso_seconds(pa.array(texts)).tobytes() == expected
    assert dates.seconds(pa.chunked_array([texts[:9], texts[9:]]), "year").tobytes() == expected


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("", np.nan),
        (None, np.nan),
        ("1970-01-01T23:59:60", 86400),
        ("1970-01-01T24:00:00", 86400),
        ("1970-01-01T00:00:01,5", 1.5),
        ("1970-01-01T02:00:00+01:00", 3600),
        ("1970-01-01T01:00:00 PM", 46800),
        ("1970-01-02", 86400),
        ("9999-12-31T23:59:59", 253402300799),
        ("1601-01-01T00:00:00", -11644473600),
    ],
)
@pytest.mark.parametrize("zone", ["", "Z"])
def test_other_rows_beside_an_iso_time(text, seconds, zone):
    texts = ["1970-01-01T00:00:07" + zone, text]
    np.testing.assert_array_equal(dates.seconds(pa.array(texts), "year"), [7, seconds])
    np.testing.assert_array_equal(dates.seconds(pa.array(texts[::-1]), "year"), [seconds, 7])


@pytest.mark.parametrize("text", ["2026-12-22T09", "2026-12-22", "2026-12-22T09:00:00.", "2026-12-22T09:00Z"])
def test_a_time_that_only_arrow_accepts_is_refused(text):
    with pytest.raises(InputError, match="does not match the format"):
        dates.seconds(pa.array(["2026-12-22T08:00:00Z", text + "Z"]), "year")


def test_damaged_times_are_read_or_refused_as_by_the_pattern():
    draws = random.Random(0)
    for _ in range(60):
        zone = draws.choice(ZONES)
        text = random_time(draws) + zone
        position = draws.randrange(len(text))
        damaged = text[:position] + draws.choice(["", *"0369:-+.,TZé"]) + text[position + draws.choice([0, 1, 3]) :]
        texts = ["2026-12-22T08:00:00" + zone, damaged]
        assert outcome(dates.seconds, texts) == outcome(dates._matched_seconds, [text.strip() for text in texts])
