"""Histories, traces, load tests and price lists read the same dates, numbers and rows, or refuse them."""

import csv
import datetime
import io
import random

import numpy as np
import pandas as pd
import pytest

from scalemodel._tables import Table, dates, table
from scalemodel.errors import InputError
from scalemodel.measured.files import File
from scalemodel.measured.tables import read_csv
from scalemodel.plan.history.readers import series_in
from scalemodel.plan.machines.price_list import machines
from scalemodel.workload import Trace

DAY = 86_400
START = datetime.datetime(2026, 2, 20, 9, tzinfo=datetime.UTC)
DATE_FORMS = ("%Y-%m-%dT%H:%M:%SZ", "%d.%m.%Y %H:%M", "%d/%m/%y %H:%M", "%m/%d/%Y %I:%M:%S %p", "%y/%m/%d %H:%M")
DATE_FORMS += ("%d %b %Y %H:%M", "%a %b %d %H:%M:%S %Y", "serial", "unix")


def saved(folder, text, name="table.csv"):
    (folder / name).write_text(text, encoding="utf-8", newline="")
    return folder / name


def numbers_of(path, name, **options):
    return np.concatenate([block[name] for block in Table(path, **options).blocks(numbers=[name])]).tolist()


def history_of(text, **options):
    (series,) = series_in(text.encode(), **options)
    return series.read()


def values_of(text):
    _, _, values, _ = history_of(text)
    return values.tolist()


def in_some_form(rows, draws):
    """Write rows of a time, a key, a latency, a size and a price as some program or locale would."""
    separator = draws.choice(",;\t|")
    sign, group = draws.choice([(".", ""), (".", ","), (",", ""), (",", "."), (",", "\u00a0"), (".", "'")])
    date_form = draws.choice(DATE_FORMS)

    def number(value):
        return f"{value:,}".translate({ord(","): group, ord("."): sign})

    def date(time):
        by_form = {"serial": f"{time.timestamp() / DAY + 25_569:.9f}", "unix": f"{time.timestamp():.0f}"}
        return by_form[date_form].replace(".", sign) if date_form in by_form else time.strftime(date_form)

    header = ["time", "name", "latency_ms", "size", "price", "vcpu", "memory"]
    lines = [[date(time), key, *map(number, values), 4, 16] for time, key, *values in rows]
    lines.insert(draws.randrange(1, len(lines)), draws.choice([header, [""] * 7, []]))
    lines += draws.choice([[], [["Total", "", "", 7, "", "", ""]], [[], []]])
    text = io.StringIO()
    text.write(draws.choice(["", "Export of May\n\n"]))
    quoting = draws.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL])
    writer = csv.writer(text, delimiter=separator, quoting=quoting, lineterminator=draws.choice(["\n", "\r\n"]))
    writer.writerows([header, *lines])
    return text.getvalue()


@pytest.mark.parametrize("seed", range(24))
def test_every_reader_returns_the_values_of_a_table_in_any_form(tmp_path, seed):
    draws = random.Random(seed)
    rows = [
        (
            START + datetime.timedelta(hours=13 * row, minutes=draws.randrange(60)),
            draws.choice(["total:", 'tv 5" ', "a;b,", "name"]) + str(row),
            draws.randrange(1, 10**6) / 100,
            draws.randrange(1, 10**6),
            draws.randrange(100, 10**5),
        )
        for row in range(30)
    ]
    times, keys, latencies, sizes, prices = map(list, zip(*rows, strict=True))
    times = pytest.approx([time.timestamp() for time in times], abs=0.01)
    path = saved(tmp_path, in_some_form(rows, draws))

    trace = Trace.read(path, key="name", size="size", time="time")
    assert (trace.times.tolist(), trace.names.tolist(), trace.sizes.tolist()) == (times, keys, sizes)
    history_times, _, values, _ = next(series for series in series_in(path) if series.names == ("latency_ms",)).read()
    assert (history_times.tolist(), values.tolist()) == (times, latencies)
    assert {name: machine.price for name, machine in machines(str(path)).items()} == dict(
        zip(keys, prices, strict=True)
    )
    (test,) = read_csv(File(path))
    assert (test.time.tolist(), test.low.tolist()) == (times, pytest.approx(np.array(latencies) / 1000))


@pytest.fixture
def small_blocks(monkeypatch):
    monkeypatch.setattr(table, "HEAD_BYTES", 2**10)
    monkeypatch.setattr(table, "BLOCK_BYTES", 2**14)


@pytest.mark.parametrize("separator", ";,")
def test_a_late_decimal_comma_settles_its_whole_column(tmp_path, small_blocks, separator):
    cells = ["16"] * 6000 + ["2.400"] + ["16"] * 6000 + ['"16,5"']
    text = f"time{separator}rps\n" + "".join(f"{1_800_000_000 + n}{separator}{cell}\n" for n, cell in enumerate(cells))
    expected = [16] * 6000 + [2400] + [16] * 6000 + [16.5]
    assert numbers_of(saved(tmp_path, text), "rps") == values_of(text) == expected


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ('a,b\n"4,960",1\n', 4960),
        ("a,b\n2.746,1\n", 2.746),
        ("a;b\n2.400;7,5\n", 2400),
        ("a;b\n2.400;7,5\n1.5;1\n", 2.4),
        ("a;b\n" + "2.400;7\n" * 500 + "1;7,5\n", 2400),
        ('a\n"4,960"\n"5,100"\n', 4960),
    ],
)
def test_a_column_then_its_neighbours_then_the_separator_decide(tmp_path, small_blocks, text, value):
    assert numbers_of(saved(tmp_path, text), "a")[0] == value


@pytest.mark.parametrize(
    ("text", "options", "message"),
    [
        ("a;b\n" + "1.5;1\n" * 500 + "16,5;1\n", {}, "different decimal separators"),
        ("a;b\n" + "1;1\n" * 500 + "2.400;1\n", {}, "is ambiguous"),
        ("a;b\n16,5;1\n", {"decimal": "."}, "not a valid number with the decimal separator"),
        ("a;b\n1,2,3;1\n", {}, "not a valid number"),
    ],
)
def test_a_sign_is_never_just_removed(tmp_path, small_blocks, text, options, message):
    with pytest.raises(InputError, match=message):
        numbers_of(saved(tmp_path, text), "a", **options)


def days_of(texts, **options):
    times = history_of("date,rps\n" + "".join(f"{text},5\n" for text in texts), **options).times
    return times.astype("datetime64[s]").astype("datetime64[D]").astype(str).tolist()


def test_the_firsts_of_months_are_months_unless_the_order_is_stated():
    texts = [f"01/{day:02}/2026" for day in range(1, 13)]
    assert days_of(texts)[-1] == "2026-12-01"
    with pytest.raises(InputError, match="is ambiguous"):
        days_of(texts[:2])
    assert days_of(texts, dates="month first")[-1] == "2026-01-12"
    assert days_of([f"{text} {hour}:00" for text in texts for hour in (8, 12, 16)])[-1] == "2026-01-12"


@pytest.mark.parametrize(
    ("form", "step", "periods"),
    [
        ("%-m/%-d/%Y", "MS", 24),
        ("%d/%m/%y", "MS", 24),
        ("%d/%m/%y", "D", 400),
        ("%y/%m/%d", "D", 400),
        ("%y-%m-%d", "7D", 60),
        ("%y.%m.%d", "MS", 24),
        ("%m/%d/%Y", "QS", 12),
        ("%d/%m/%y", "QS", 12),
    ],
)
def test_evenly_spaced_rows_show_their_order(form, step, periods):
    days = pd.date_range("2025-01-01", periods=periods, freq=step)
    texts = [f"{day.month}/{day.day}/{day.year}" if "%-" in form else day.strftime(form) for day in days]
    assert days_of(texts) == days.strftime("%Y-%m-%d").tolist()


def test_one_short_date_is_day_first_unless_the_year_is_stated_to_be():
    assert dates.form_of(["14/03/26"]) == "day first"
    assert days_of(["26/03/14", "26/09/15"], dates="year first") == ["2026-03-14", "2026-09-15"]


def test_another_column_shows_the_order_of_dates():
    text = "start,end,rps\n03/05/2026,03/15/2026,5\n"
    assert history_of(text).times[0] == np.datetime64("2026-03-05", "s").astype(int)


@pytest.mark.parametrize("text", ["2026-02-31 09:15", "2026-02-21 09:75", "2026-02-21 09:15:75"])
def test_a_date_that_does_not_exist_is_refused(tmp_path, text):
    content = f"time,key\n2026-02-20 09:15,1\n{text},2\n"
    with pytest.raises(InputError, match=text):
        Trace.read(saved(tmp_path, content), time="time")
    with pytest.raises(InputError, match=text):
        history_of(content)


def test_times_that_can_be_seconds_or_days_need_a_unit_in_a_load_test(tmp_path):
    def times_of(name):
        path = saved(tmp_path, f"{name},latency_ms\n46095.375,1\n46097.5,2\n")
        return next(read_csv(File(path))).time

    with pytest.raises(InputError, match=r"'time \(s\)' or 'time \(days\)'"):
        times_of("time")
    assert [np.ptp(times_of(name)) for name in ("time (s)", "time (days)")] == pytest.approx(
        [2.125, 2.125 * DAY], rel=1e-12
    )


@pytest.mark.parametrize(
    "agents", [{500: '"Mozilla/5.0'}, {2: '"Mozilla/5.0', 900: '"curl'}, {500: '"Mozilla/5.0', 900: 'curl"'}]
)
def test_a_stray_quote_joins_no_rows(tmp_path, small_blocks, agents):
    text = "key\tagent\tsize\n" + "".join(f"k{row}\t{agents.get(row, 'x')}\t{row + 1}\n" for row in range(3000))
    assert Trace.read(saved(tmp_path, text)).sizes.tolist() == list(range(1, 3001))
    assert len(list(Table(saved(tmp_path, text)).rows())) == 3000
    if 'curl"' not in agents.values():
        with pytest.raises(InputError, match=r"the quote before 'Mozilla/5\.0"):
            Trace.read(saved(tmp_path, text.replace("\t", ",")))


def test_a_stray_quote_in_a_single_column_is_text(tmp_path):
    trace = Trace.read(saved(tmp_path, 'key\na\n"b\nc\n"d e\nf\n'))
    assert trace.names.tolist() == ["a", '"b', "c", '"d e', "f"]


@pytest.mark.parametrize("separator", ",\t")
def test_quoted_separators_and_newlines_stay_in_their_field(tmp_path, small_blocks, separator):
    keys = ["a\tb\nc", 'say "hi"\nand, go\n\nthen', "plain", '5" disk'] * 800
    pd.DataFrame({"key": keys, "size": 7}).to_csv(tmp_path / "table.csv", sep=separator, index=False)
    trace = Trace.read(tmp_path / "table.csv")
    assert trace.names[trace.ids].tolist() == keys


@pytest.mark.parametrize("keys", [["a", "key", "b"], ["a", "total:views"], ["max", "a", "max"]])
def test_a_key_that_resembles_a_header_or_a_total_is_data(tmp_path, keys):
    trace = Trace.read(saved(tmp_path, "key,size\n" + "".join(f"{key},5\n" for key in keys)))
    assert trace.names[trace.ids].tolist() == keys


def test_a_value_without_a_time_may_only_end_a_history():
    assert values_of("date,rps\n2026-01-01,5\n2026-01-02,6\n,11\n") == [5, 6]
    with pytest.raises(InputError, match="the row ',11' has no time"):
        history_of("date,rps\n2026-01-01,5\n,11\n2026-01-02,6\n")


def test_a_lirs_trace_loses_no_line(tmp_path):
    assert Trace.read(saved(tmp_path, "1\n*\n2\n\n", "t.lirs")).requests == 2
    with pytest.raises(InputError, match="got '3x'"):
        Trace.read(saved(tmp_path, "1\n2\n3x\n4\n", "t.lirs"))


def test_prices_need_one_currency_and_can_have_wide_digits(tmp_path):
    header = "machine,vcpu,memory,price\n"
    wide_price = "1100.75".translate({code: code + 0xFEE0 for code in range(33, 127)})
    assert machines(str(saved(tmp_path, f"{header}a,4,16,{wide_price}\n")))["a"].price == pytest.approx(
        1100.75, rel=1e-12
    )
    assert len(machines(str(saved(tmp_path, f"{header}a,4,16,$900\nb,4,16,800 USD\n", "same.csv")))) == 2
    with pytest.raises(InputError, match="900' and '800 EUR' have different currencies"):
        machines(str(saved(tmp_path, f"{header}a,4,16,$900\nb,4,16,800 EUR\n", "mixed.csv")))


def prices_of(folder, *cells):
    rows = "".join(f"m{row},4,16,{cell}\n" for row, cell in enumerate(cells))
    return [machine.price for machine in machines(str(saved(folder, f"machine,vcpu,memory,price\n{rows}"))).values()]


@pytest.mark.parametrize("cells", [("900 (830 EUR)", "$800"), ("900 Europe", "$800"), ("$900 CAD", "CA$800", "$700")])
def test_a_remark_or_a_shared_symbol_is_no_second_currency(tmp_path, cells):
    assert prices_of(tmp_path, *cells) == [900, 800, 700][: len(cells)]


@pytest.mark.parametrize("cells", [("900 EUR", "800 JPY"), ("$900 CAD", "$800", "$700 USD"), ("900 (EUR)", "$800")])
def test_two_currencies_are_refused(tmp_path, cells):
    with pytest.raises(InputError, match="different currencies"):
        prices_of(tmp_path, *cells)


def test_the_mark_of_a_footnote_is_no_digit(tmp_path):
    assert prices_of(tmp_path, "900²", "1800¹") == [900, 1800]
    with pytest.raises(InputError, match="²"):
        history_of("date,rps\n2026-01-01,900²\n2026-01-02,900\n")
    with pytest.raises(InputError, match="not a valid number"):
        numbers_of(saved(tmp_path, "a,b\n900,1\n900²,1\n"), "a")
