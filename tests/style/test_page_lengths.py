"""The README and each guide can be read in one sitting, and the manual has few pages besides its reference."""

import pytest
from paths import ROOT

DOCS = ROOT / "docs"


def word_count(page):
    return sum(any(map(str.isalnum, word)) for word in page.read_text(encoding="utf-8").split())


def test_the_readme_is_short():
    assert word_count(ROOT / "README.md") <= 850


@pytest.mark.parametrize("page", [DOCS / "tutorial.md", *sorted(DOCS.glob("guides/*.md"))], ids=lambda page: page.stem)
def test_a_guide_is_short(page):
    assert word_count(page) <= 1500


def test_the_manual_has_few_pages():
    pages = [ROOT / "CONTRIBUTING.md", *DOCS.rglob("*.md")]
    assert len([page for page in pages if page.parent.name not in ("stores", "api", "methods", "accuracy")]) <= 28
