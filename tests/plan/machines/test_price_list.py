"""Price lists as spreadsheets and clouds save them."""

import codecs

import pytest

from scalemodel.plan import read_plan
from scalemodel.plan.machines.price_list import Machine, machines
from scalemodel.units import GB, GiB

PLAIN = "machine,vcpu,memory_gib,disk_gib,price\nstore.large,4,32,900,1200.5\nstore.none,8,64,,2400.75\n"
SAVED = {
    "as it is": PLAIN.encode(),
    "a byte-order mark": codecs.BOM_UTF8 + PLAIN.encode(),
    "semicolons and decimal commas": PLAIN.replace(",", ";").replace(".5", ",5").replace(".75", ",75").encode(),
    "tabs in UTF-16": codecs.BOM_UTF16_LE + PLAIN.replace(",", "\t").encode("utf-16-le"),
    "a title, an empty row and totals": f"Our machines\n\n{PLAIN},,,,\nTotal,12,96,900,3601.25\n".encode(),
    "capital names": PLAIN.replace("machine,vcpu,memory_gib", "Machine , vCPU,Memory (GiB)").encode(),
    "lines of Windows": PLAIN.replace("\n", "\r\n").encode(),
}


@pytest.mark.parametrize("how", SAVED)
def test_all_file_formats_give_the_same_price_list(tmp_path, how):
    path = tmp_path / "prices.csv"
    path.write_bytes(SAVED[how])
    assert list(machines(str(path)).values()) == [
        Machine("store.large", 4, 32 * GiB, 900 * GiB, 1200.5),
        Machine("store.none", 8, 64 * GiB, None, 2400.75),
    ]


def test_units_in_a_cloud_providers_table_are_parsed(tmp_path):
    path = tmp_path / "cloud.csv"
    path.write_text(
        "API Name,Instance Memory,vCPUs,Instance Storage,On Demand\n"
        "i4i.large,16.0 GiB,2 vCPUs,468 GB,$0.172 hourly\nm7.large,8.0 GiB,2 vCPUs,EBS only,$0.1 hourly\n",
        encoding="utf-8",
    )
    found = machines(str(path))
    assert found["i4i.large"] == Machine(
        "i4i.large", 2, 16 * GiB, 468 * GB, pytest.approx(0.172 * 8766), is_on_demand=True, in_usd=True
    )
    assert found["m7.large"].disk is None


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("machine,vcpu,price\na,4,100\n", "no column 'memory'; the columns are machine, vcpu, price"),
        ("machine,vcpu,memory_gib,price\na,four,16,100\n", r"vcpu of a must .*got 'four'"),
        (
            "machine,vcpu,memory_gib,price\na,4,16,0.688\n",
            "price of a is 0.688, too low for a yearly price: name the column price_per_hour",
        ),
        ("", "it is empty"),
    ],
)
def test_an_invalid_price_list_is_refused(tmp_path, text, says):
    path = tmp_path / "prices.csv"
    path.write_text(text, encoding="utf-8")
    with pytest.raises(ValueError, match=says) as refused:
        machines(str(path))
    assert "prices.csv" in str(refused.value)


def test_the_path_is_relative_to_the_plan(tmp_path, monkeypatch):
    (tmp_path / "prices.csv").write_text(PLAIN, encoding="utf-8")
    plan = tmp_path / "plan.toml"
    plan.write_text(
        'workload = { rate = 10 }\ncluster = { nodes = 3, machine = "store.large", machines = "prices.csv" }\n',
        encoding="utf-8",
    )
    assert read_plan(plan).design.price == pytest.approx(1200.5, rel=1e-12)
    (tmp_path / "elsewhere").mkdir()
    (tmp_path / "prices.csv").rename(tmp_path / "elsewhere" / "prices.csv")
    monkeypatch.chdir(tmp_path / "elsewhere")  # as older plans have it
    assert read_plan(plan).design.price == pytest.approx(1200.5, rel=1e-12)


def test_a_list_that_has_changed_is_read_again(tmp_path):
    prices = tmp_path / "prices.csv"
    prices.write_text(PLAIN, encoding="utf-8")
    before = machines(str(prices))["store.large"].price
    prices.write_text(PLAIN.replace("1200.5", "2401"), encoding="utf-8")
    assert machines(str(prices))["store.large"].price == pytest.approx(2 * before, rel=1e-12)


def listed(tmp_path, text):
    (tmp_path / "prices.csv").write_text(text, encoding="utf-8")
    return machines(str(tmp_path / "prices.csv"))


@pytest.mark.parametrize(
    ("header", "cell", "yearly"),
    [
        ("price_per_hour", "1.248", 1.248 * 8766),
        ("price_per_hour", "1,248", 1.248 * 8766),
        ("Price (USD/hr)", "1.248", 1.248 * 8766),
        ("PricePerHour", "0.5", 0.5 * 8766),
        ("$/h", "1.248", 1.248 * 8766),
        ("Linux On Demand cost", "$1.248 hourly", 1.248 * 8766),
        ("price", "USD 0.25 per Hour (1 year reserved)", 0.25 * 8766),
        ("Monthly price", "1,248", 1248 * 12),
        ("Cost in EUR per month", "1.248,50 €", 1248.5 * 12),
        ("price_per_hour", "$70/mo", 840),
        ("price", "$11,000", 11_000),
        ("price", "1.248 k", 1248),
        ("price", "11 000", 11_000),
    ],
)
def test_prices_take_their_period_from_the_cell_or_the_header(tmp_path, header, cell, yearly):
    assert listed(tmp_path, f"machine;vcpu;memory;{header}\na;16;128;{cell}\n")["a"].price == pytest.approx(yearly)


@pytest.mark.parametrize(
    ("header", "cell", "size"),
    [
        ("disk (TB)", "4", 4000 * GB),
        ("disk_tb", "1.875", 1875 * GB),
        ("Storage [TiB]", "2", 2048 * GiB),
        ("DiskGB", "1,900", 1900 * GB),
        ("disk (TB)", "500 GB", 500 * GB),
        ("Instance Storage", "3800 GB (2 * 1900 GB NVMe SSD)", 3800 * GB),
        ("Storage (GB)", "2 x 1900 NVMe SSD", 3800 * GB),
        ("disk", "1.9 TB x 2", 3800 * GB),
    ],
)
def test_sizes_take_their_unit_from_the_cell_or_the_header(tmp_path, header, cell, size):
    assert listed(tmp_path, f"machine;vcpu;memory;{header};price\na;16;128;{cell};900\n")["a"].disk == pytest.approx(
        size
    )


@pytest.mark.parametrize(
    ("row", "message"),
    [
        ("bad,448,6144,unavailable", r"price of bad must .*got 'unavailable'"),
        ("bad,448,6144,", r"""price of bad must be a price, such as "0.172 / hour" \(got ''\)"""),
        ("bad,4,16,11.000", r"price of bad must be 11000 or 11.0000 to be unambiguous \(got '11.000'\)"),
        ("bad,4,16,100 - 200", "one price per hour, month or year"),
        ("bad,4,16,100 per core", "one price per hour, month or year"),
        ("bad,4,16,1,200", "the row of bad has more fields than the header"),
        ("bad,4,16,100\nbad,4,16,200", "bad has 2 conflicting rows: keep one region and operating system"),
    ],
)
def test_a_bad_row_matters_only_to_a_plan_that_uses_it(tmp_path, row, message):
    good = "good,2 vCPUs for a 4h 48m burst,8,900\n"
    prices = listed(tmp_path, f"machine,vcpu,memory,price\n{good}{row}\n{good}")
    assert dict(prices) == {"good": Machine("good", 2, 8 * GiB, None, 900)}
    plan = tmp_path / "plan.toml"
    plan.write_text(
        'workload = { rate = 10 }\ncluster = { nodes = 3, machine = "bad", machines = "prices.csv" }\n',
        encoding="utf-8",
    )
    with pytest.raises(ValueError, match=message):
        read_plan(plan)
