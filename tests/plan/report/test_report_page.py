"""The report of a plan: complete, the same each time, and readable for everybody."""

import os
import re
from html.parser import HTMLParser
from itertools import product

import pytest
from inline_snapshot import snapshot
from paths import ROOT
from shared_plans import evaluation_of, shared_plan
from wording import says

from scalemodel.plan import read_plan
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.report.first_page import summary
from scalemodel.plan.report.sections import question_section

ORDERS = ROOT / "tests/data/starter/orders.toml"


class Page(HTMLParser):
    """The tags of a page with their attributes, and its text."""

    def __init__(self, text):
        super().__init__()
        self.tags, self.text = [], ""
        self.feed(text)

    def handle_starttag(self, tag, attributes):
        self.tags.append((tag, dict(attributes)))

    def handle_data(self, data):
        self.text += data.replace("\N{NO-BREAK SPACE}", " ")

    def all(self, tag):
        return [attributes for name, attributes in self.tags if name == tag]


@pytest.fixture(scope="module")
def written(tmp_path_factory):
    return shared_plan(ORDERS).report(tmp_path_factory.mktemp("report") / "orders.html").read_text("utf-8")


@pytest.fixture(scope="module")
def page(written):
    return Page(written)


def text_between(written, start, end):
    return Page(written[written.index(start) : written.index(end, written.index(start))]).text


@pytest.mark.weekly
def test_the_decision_comes_first_and_then_each_question(page):
    verdict = evaluation_of(ORDERS)
    parts = [verdict.title, verdict._finding, "Recommendation:", "Options", "Actions", "Contents"]
    places = [*map(page.text.find, [*parts, "Targets in each situation"]), page.text.rfind("Appendix")]
    assert -1 not in places
    assert places == sorted(places)
    assert all(f"{question.asks}" in page.text for question in QUESTIONS.values())


@pytest.mark.slow
def test_page_1_has_the_options_of_the_evaluation_and_the_cost_of_the_recommended_one(written):
    verdict = evaluation_of(ORDERS)
    first_page = text_between(written, "<header", "</header>")
    assert f"Recommendation: Use {verdict.recommended.label}." in first_page
    rows = re.findall(r"<tr.*?</tr>", written.split('<table class="options">')[1].split("</table>")[0], re.DOTALL)[1:]
    assert len(rows) == len(verdict.options) > 1
    for row, option in zip(rows, verdict.options, strict=True):
        assert Page(row).text.startswith(option.label)
        assert f">${round(option.cost, -2):,.0f}<" in row
        assert ("(recommended)" in row) == option.recommended
    assert says(first_page, snapshot("Cost with the recommendation (an estimate)$56,300/year"))
    assert says(first_page, snapshot("Cost per year, by part"))
    assert says(first_page, snapshot("A node is assumed to cost {}/year"), "$1,560")


@pytest.mark.slow
def test_page_1_ranks_the_actions_of_all_questions(written):
    actions = text_between(written, '<ol class="actions"', "</ol>")
    texts = ["Use a cache for the 10 hottest keys", "Set an alert at"]
    open_questions = text_between(written, '<div class="unstated"', "</div>")
    assert 0 < open_questions.find("Take backups") < open_questions.find("Use a retry budget")
    places = list(map(actions.find, texts))
    assert -1 not in places
    assert places == sorted(places)


@pytest.mark.slow
def test_no_key_is_named_before_the_appendix(written):
    key = r"\b(cluster|workload|cache|clients|targets|placement|risks)\.[a-z]|\[[a-z]+\]|[a-z] = "
    assert not re.search(
        key, Page(written.split("<main>")[1].split('<section id="appendix">')[0].replace("<", " <")).text
    )
    assert "cache.objects = 10" in text_between(written, '<section id="appendix">', "</main>")


@pytest.mark.slow
def test_no_section_recommends_another_design_than_page_1(written):
    sections = text_between(written, "<nav", '<section id="appendix">')
    assert not re.search(r"resize the cluster|Add nodes|you also need|Fix:|Use a cache of|\(now \d", sections)
    assert "Cheapest design that meets" not in written


@pytest.mark.slow
def test_the_contents_show_each_answer_with_its_status_and_quiet_sections_are_folded(written):
    entries = re.findall(r'<li><span class="status (\w+)">.*?href="#(.*?)".*?<span>(.*?)</span>', written)
    statuses = {name: status for status, name, _ in entries}
    assert [statuses[name] for name in ("targets", "data-loss", "consistency")] == ["missed", "unstated", "quiet"]
    assert all(len(answer) > 20 for *_, answer in entries)
    open_sections = set(re.findall(r'<section id="([\w-]+)"><details class="answer" open>', written))
    assert open_sections == {name for name, status in statuses.items() if status in ("missed", "action")}
    assert len(open_sections) < len(statuses)


@pytest.mark.slow
def test_print_has_page_numbers_and_keeps_sections_together(written):
    assert "counter(page)" in written.split("@page")[1].split("@media")[0]
    print_rules = written.split("@media print")[1].split("</style>")[0]
    assert re.search(r"\.answer,[^{]*\{ break-inside: avoid", print_rules)
    assert re.search(r"caption, thead \{ break-after: avoid", print_rules)


@pytest.mark.slow
def test_no_caption_repeats_an_answer(written):
    answers = {answer.removesuffix(".") for answer in re.findall(r'<p class="decision">(.*?)</p>', written)}
    assert len(answers) > 10
    assert answers.isdisjoint(re.findall(r"<caption>(.*?)</caption>", written))


@pytest.mark.slow
def test_the_contents_follow_page_1_and_link_every_section(written, page):
    assert written.index("</header>") < written.index("<nav") < written.index("<section")
    contents = Page(written[written.index("<nav") : written.index("</nav>")])
    assert [link["href"] for link in contents.all("a")] == [f"#{section['id']}" for section in page.all("section")]
    assert {link["href"][1:] for link in page.all("a")} <= {attributes.get("id") for _, attributes in page.tags}


@pytest.mark.slow
def test_the_verdict_is_stated_once(page):
    assert page.text.count(evaluation_of(ORDERS)._finding) == 1
    assert "The plan misses its targets" not in page.text


@pytest.mark.weekly
def test_page_1_of_a_growing_plan_has_the_date_the_order_the_costs_and_one_chart():
    plan = shared_plan(ROOT / "notebooks" / "growing.toml")
    first, steps = summary(plan.evaluate(), plan.description), plan.forecast().to_dict()["steps"]
    budget = "Cost of the next 12 months"
    assert list(first.figures) == ["Capacity runs out", "First order", "Cost today", budget]
    assert steps[0]["order_by"] in first.figures["First order"]
    assert first.steps["total nodes"][1:] == [str(step["nodes"]) for step in steps]
    assert {"history", "forecast", "capacity"} <= set(first.chart.get_legend_handles_labels()[1])


@pytest.mark.slow
def test_a_numeric_card_heading_includes_its_column_name(page):
    """On a phone each row is a card, and the names of the columns are not above it."""
    named = {cell["data-label"] for cell in page.all("th") if "data-label" in cell}
    assert {"replicas", "time into the test (s)"} <= named
    assert "situation" not in named


@pytest.mark.slow
def test_commands_are_formatted_as_code(written):
    assert "<code>scalemodel ask recovery</code>" in written


@pytest.mark.slow
def test_missed_targets_come_first_with_how_far_they_are_missed(written):
    rows = re.findall(r"<tr>.*?</tr>", written.split('<section id="targets">')[1].split("<tbody>")[1], re.DOTALL)
    missed = ["✗" in row for row in rows[:6]]
    assert missed == sorted(missed, reverse=True)
    assert missed[0]
    assert "15% over the limit" in rows[0].replace("\N{NO-BREAK SPACE}", " ")


@pytest.mark.slow
def test_the_page_has_accessible_markup(page):
    assert page.all("main")
    assert page.all("html")[0]["lang"] == "en"
    assert len(page.all("caption")) == len(page.all("table")) > 3
    assert all(cell.get("scope") in ("col", "row") for cell in page.all("th"))
    assert page.all("img")
    assert all(len(picture["alt"]) > 20 for picture in page.all("img"))


@pytest.mark.weekly
def test_the_same_file_gives_the_same_page(written, tmp_path):
    copy = tmp_path / "orders.toml"
    copy.write_bytes(ORDERS.read_bytes())
    os.utime(copy, (1.7e9, 1.7e9))
    again = read_plan(copy).report(tmp_path / "orders.html").read_text("utf-8")
    assert "orders.toml, last changed on 2023-11-14" in again
    assert re.sub(r"last changed on [\d-]+", "", again) == re.sub(r"last changed on [\d-]+", "", written)


def contrast(one, other):
    """Return the ratio of two colours' luminance, as WCAG 2 defines it."""

    def luminance(colour):
        digits = colour[1:] if len(colour) == 7 else "".join(2 * digit for digit in colour[1:])
        parts = [int(digits[i : i + 2], 16) / 255 for i in (0, 2, 4)]
        red, green, blue = (part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in parts)
        return 0.2126 * red + 0.7152 * green + 0.0722 * blue

    dark, light = sorted((luminance(one), luminance(other)))
    return (light + 0.05) / (dark + 0.05)


@pytest.mark.slow
def test_contrast_is_enough_in_light_and_in_dark(written):
    assert contrast("#000", "#fff") == pytest.approx(21)
    themes = re.findall(r":root \{(.*?)\}", written, re.DOTALL)
    assert len(themes) == 3  # light, dark, print
    for theme in themes:
        colours = dict(re.findall(r"--([\w-]+): (#\w+)", theme))
        pairs = [*product(["text", "faint", "good", "bad"], ["page"]), ("good", "good-fill"), ("bad", "bad-fill")]
        for text, behind in [*pairs, ("text", "good-fill"), ("text", "bad-fill")]:
            assert contrast(colours[text], colours[behind]) >= 4.5, (text, behind)


@pytest.mark.slow
def test_a_missing_input_affects_only_its_own_question():
    plan = shared_plan(ROOT / "data" / "designs" / "product_catalogue.toml").replace(takeover=None)
    part = question_section(QUESTIONS["failover"], plan._ask, plan.evaluate())
    assert "set placement.takeover" in part.decision
    assert part.frame is None
    assert question_section(QUESTIONS["headroom"], plan._ask, plan.evaluate()).frame is not None
