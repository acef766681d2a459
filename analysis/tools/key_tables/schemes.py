"""The options of the placement schemes, which are keys of [placement]."""

import inspect
from collections.abc import Iterator

from scalemodel.placement import SCHEMES, scheme_options
from scalemodel.placement.schemes import chooses_partitions
from scalemodel.plan.file.tables.cluster import PlacementTable
from scalemodel.stores import all_stores

from .cells import code_list, default_text, type_text
from .rows import COMMENTS, Row, explained, markdown, table_text

NOT_FOR_PLANS = ("weights", "backup", "more")
"""A plan refuses `weights` and `backup`, and `more` only names the keyword arguments that some schemes inherit."""

VALUES = {
    **dict.fromkeys(("tokens", "ranges", "ids", "reweights"), "list of lists"),
    **dict.fromkeys(("buckets", "removed"), "list (number)"),
    "levels": "list (text)",
    "table": "text",
    "method": "`permutation`, `random`",  # "tiered" needs `backup`
}
"""The options that take less in a plan than in Python."""

COMMON_OPTIONS = {
    "cassandra": ("num_tokens", "allocation", "replication_factor"),
    "table": ("partitions",),
    "ring": ("vnodes",),
}
"""The options that the page of keys explains. The API explains the others."""

UNUSED_DEFAULTS = {("table", "partitions")}
"""The defaults of a scheme that the verdict does not assume."""


def option_table() -> str:
    """Return the common options, each with its scheme."""
    rows = [
        row._replace(of=f"`{scheme}`")
        for scheme, options in COMMON_OPTIONS.items()
        for row in option_rows(scheme)
        if row.key in options
    ]
    seeded_schemes = f"{code_list(COMMON_OPTIONS)} and most others"
    rows += [row._replace(of=seeded_schemes) for row in option_rows("ring") if row.key == "seed"]
    return markdown(explained(rows, COMMENTS, "placement."), "scheme")


def scheme_table() -> str:
    """Return the names of each scheme's options, with its class."""
    rows = [
        [code_list(row.key for row in option_rows(scheme)), f"`{scheme}`", f"`{kind.__name__}`"]
        for scheme, kind in SCHEMES.items()
        if not chooses_partitions(scheme)
    ]
    return table_text(["keys", "scheme", "class"], rows)


def option_rows(scheme: str) -> Iterator[Row]:
    """Yield each option that a plan accepts for a scheme, without its meaning."""
    parameters = list(inspect.signature(SCHEMES[scheme]).parameters.values())[1:]
    for option, parameter in zip(scheme_options(scheme), parameters, strict=True):
        if option not in NOT_FOR_PLANS and option not in PlacementTable.model_fields:
            value = VALUES.get(option) or type_text(parameter.annotation)
            default = "" if (scheme, option) in UNUSED_DEFAULTS else default_text(parameter.default, value)
            other_defaults = [
                f'{text} with `system = "{store}"`'
                for store, store_default in _store_defaults(option).items()
                if (text := default_text(store_default, value)) != default
            ]
            yield Row(option, value, "; ".join([default, *other_defaults]))


def _store_defaults(key: str) -> dict[str, str | int]:
    """Return the default of a key of [placement] for each store that has one. The first rule for a key wins."""
    return {
        name: rule.value
        for name, store in all_stores().items()
        for rule in reversed(store.rules)
        if rule.key == f"placement.{key}"
    }
