"""Write the library's table of guesses into reference/verdicts.md."""

from generated import DOCS, with_parts

from scalemodel.plan.cluster_model.guesses import GUESSES

PAGE = DOCS / "reference" / "verdicts.md"


def written() -> str:
    """Return the page with its table up to date."""
    return with_parts(PAGE, lambda _: _guesses_table())


def _guesses_table() -> str:
    lines = ["| name | default | range | key |", "|---|---|---|---|"]
    lines += [f"| `{name}` | {guess.default} | {guess.range} | `{guess.key}` |" for name, guess in GUESSES.items()]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
