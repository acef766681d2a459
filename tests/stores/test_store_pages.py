"""The pages of the manual that describe the stores."""

import csv

import pytest
from generated import PART
from pydantic import TypeAdapter
from write_stores import DEFAULTS_FILE, NAMES_FILE, PAGES, all_rules, defaults_csv, names_csv, toml_line, written

from scalemodel.plan.file.inputs.reading import read_tables
from scalemodel.plan.file.tables.cluster import TrafficPrices
from scalemodel.stores import STORES, all_stores, store_of


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_the_page_is_current(page):
    assert page.read_text(encoding="utf-8") == written(page), "run: ./dev refresh"


def test_the_file_of_defaults_is_current():
    assert DEFAULTS_FILE.read_text(encoding="utf-8") == defaults_csv(), "run: ./dev refresh"


def test_the_file_of_names_is_current_and_each_name_selects_its_store():
    text = NAMES_FILE.read_text(encoding="utf-8")
    assert text == names_csv(), "run: ./dev refresh"
    systems = {row["name"]: row["system"] for row in csv.DictReader(text.splitlines())}
    assert {name: store_of(name).name for name in systems} == systems


def test_every_store_and_product_has_one_section():
    parts = [name for page in PAGES for name in PART.findall(page.read_text(encoding="utf-8"))]
    assert {name: parts.count(name) for name in all_stores()} == dict.fromkeys(all_stores(), 1)


def test_every_rule_has_a_reason_and_a_source():
    rules = [rule for store in STORES.values() for rule in store.rules]
    assert not [rule.key for rule in rules if not (rule.why and rule.source)]


@pytest.mark.parametrize("name", all_stores())
def test_a_default_can_be_copied_into_a_plan(name, tmp_path):
    """With its unit, each default reads back as the value of its rule."""
    path = tmp_path / "plan.toml"
    for rule in all_rules(all_stores()[name]):
        path.write_text(toml_line(rule.key, rule.value), encoding="utf-8")
        value = read_tables(path)
        for _ in rule.key.split("."):
            (value,) = value.values()
        if rule.key == "cluster.traffic_prices":  # converted when the table is validated
            value = TypeAdapter(TrafficPrices).validate_python(value)
        assert value == pytest.approx(rule.value, abs=1e-18), rule.key
