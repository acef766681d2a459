"""The README and each guide can be read in one sitting."""

import pytest
from paths import ROOT

DOCS = ROOT / "docs"


def word_count(page):
    return sum(any(map(str.isalnum, word)) for word in page.read_text(encoding="utf-8").split())


def test_the_readme_is_short():
    assert word_count(ROOT / "README.md") <= 1200


@pytest.mark.parametrize("page", [DOCS / "tutorial.md", *sorted(DOCS.glob("guides/*.md"))], ids=lambda page: page.stem)
def test_a_guide_is_short(page):
    assert word_count(page) <= 1500
