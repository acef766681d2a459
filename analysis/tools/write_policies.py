"""Write the table of eviction policies into api/cache.md."""

from generated import DOCS, with_parts

from scalemodel.cache import catalogue

PAGE = DOCS / "api" / "cache.md"


def written() -> str:
    """Return the page with its table of policies up to date."""
    return with_parts(PAGE, lambda _: _policy_table())


def _policy_table() -> str:
    rows = (f"| `{row['policy']}` | {_first_sentence(row['what'])} |\n" for row in catalogue().to_dict("records"))
    return "| policy | rule |\n|---|---|\n" + "".join(rows)


def _first_sentence(text: str) -> str:
    return text.partition(". ")[0].removesuffix(".") + "."


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
