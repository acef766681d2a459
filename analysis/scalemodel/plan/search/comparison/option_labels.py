"""Short labels for the options of a comparison. Combinations of values are grouped under the values that they share."""

from collections.abc import Sequence
from typing import NamedTuple

from ...._io.toml import printable
from ...wording.text import joined
from .evaluated_option import EvaluatedOption

NAME_HEAD = "option"


class RowLabels(NamedTuple):
    """The head of the labels, and under each heading the label of each option by its index. A heading can be empty."""

    head: str
    groups: dict[str, dict[int, str]]

    @property
    def width(self) -> int:
        """The characters of the widest label, which is indented under a heading."""
        widths = (len(label) + bool(heading) for heading, rows in self.groups.items() for label in rows.values())
        return max(len(self.head), *widths)


def labellings(options: Sequence[EvaluatedOption]) -> list[RowLabels]:
    """Return the ways to label the rows, those with the fewest lines first: by name, or by one of the varied keys."""
    by_name = RowLabels(NAME_HEAD, {"": {row: printable(option.name) for row, option in enumerate(options)}})
    by_key = [_by_part(options, index) for index in reversed(range(len(options[0].name_parts)))]
    return sorted([*by_key, by_name], key=lambda labels: sum(map(bool, labels.groups)))


def _by_part(options: Sequence[EvaluatedOption], index: int) -> RowLabels:
    groups: dict[str, dict[int, str]] = {}
    for row, option in enumerate(options):
        parts = list(option.name_parts)
        _, value = parts.pop(index)
        heading = "; ".join(joined(*part) for part in parts)
        groups.setdefault(printable(heading), {})[row] = printable(value)
    return RowLabels(printable(options[0].name_parts[index][0]) or NAME_HEAD, groups)
