"""A store's own words for consistency levels, such as Kafka's "all" and MongoDB's "majority"."""

from collections.abc import Mapping
from typing import Any

from ...._values.words import squashed
from ....replication import LEVELS
from ....stores import Store
from ....stores.placing import IN_SYNC

COMMON_LEVELS = {"majority": "QUORUM"} | {squashed(level): level for level in (*LEVELS, IN_SYNC)}

SEMISYNCHRONOUS_WORDS = ("semisync", "semisynchronous")
"""An SQL primary waits for a standby, but continues alone if none responds."""


def with_common_levels(tables: dict[str, Any], store: Store) -> dict[str, Any]:
    """Return a plan's tables with the levels that its words stand for in a store.

    Examples
    --------
    >>> from scalemodel.stores import store_of
    >>> with_common_levels({"consistency": {"writes": "all"}}, store_of("kafka"))
    {'consistency': {'writes': 'IN_SYNC'}}
    """
    tables = dict(_with_levels(tables, store))
    if isinstance(tables.get("tables"), Mapping):
        tables["tables"] = {name: _with_levels(table, store) for name, table in tables["tables"].items()}
    explore = tables.get("explore")
    if isinstance(explore, Mapping) and isinstance(explore.get("consistency"), list):
        tables["explore"] = {**explore, "consistency": [_pair(choice, store) for choice in explore["consistency"]]}
    return tables


def _with_levels(table: Any, store: Store) -> Any:
    levels = table.get("consistency") if isinstance(table, Mapping) else None
    if not isinstance(levels, Mapping):
        return table  # validation reports any mistake later
    return {**table, "consistency": {side: level_of(side, word, store) for side, word in levels.items()}}


def _pair(choice: Any, store: Store) -> Any:
    """Return the levels of a choice, which is a pair or one word for reads and writes."""
    words = choice if isinstance(choice, list | tuple) else [choice, choice]
    if len(words) != 2:
        return choice
    levels = [level_of("reads", words[0], store), level_of("writes", words[1], store)]
    return choice if levels == list(words) else levels


def level_of(side: str, word: Any, store: Store) -> Any:
    """Return the level of a word. A store's own words describe writes; one member still answers each read."""
    spelling = "-1" if str(word) == "-1" else squashed(str(word))
    if spelling in store.write_levels:
        return store.write_levels[spelling] if side == "writes" else 1
    if store.ships_after_flush and spelling in SEMISYNCHRONOUS_WORDS:
        return IN_SYNC if side == "writes" else 1
    return COMMON_LEVELS.get(spelling, word)
