"""Write the table of eviction policies into api/cache.md."""

from generated import DOCS, with_parts

from scalemodel.cache import catalogue

PAGE = DOCS / "api" / "cache.md"


def written() -> str:
    """Return the page with its table of policies up to date."""
    return with_parts(PAGE, lambda _: _policy_table())


def _policy_table() -> str:
    rows = (f"| `{row['policy']}` | {row['what']} |\n" for row in catalogue().to_dict("records"))
    return "| policy | rule |\n|---|---|\n" + "".join(rows)


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
