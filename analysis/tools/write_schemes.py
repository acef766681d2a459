"""Write the placement schemes of a plan, with their classes and options, into api/placement.md."""

from generated import DOCS, with_parts
from key_tables.schemes import scheme_table

PAGE = DOCS / "api" / "placement.md"


def written() -> str:
    """Return the page with its table of schemes up to date."""
    return with_parts(PAGE, lambda _: scheme_table())


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
