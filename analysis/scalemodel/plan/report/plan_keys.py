"""Tell the texts that name keys of a plan's file, which belong in a report's appendix, from all others."""

import re
from collections.abc import Iterable

from ..file.tables.cluster_tables import PlanTables
from ..file.tables.system_tables import SystemTables

_TABLES = "|".join(sorted({*PlanTables.model_fields, *SystemTables.model_fields}))
_FILE_ENDINGS = "csv|tsv|json|jsonl|toml|txt|log|parquet|tf|yaml|yml"
_KEY = re.compile(rf"(?<![\w./-])({_TABLES})\.(?!({_FILE_ENDINGS})\b)\w|\[({_TABLES})[].]|[a-z\"] = \S")


def names_key(text: str) -> bool:
    """Return whether a text names a key or a table of a plan, or shows an assignment.

    Examples
    --------
    >>> names_key("Set cluster.machine."), names_key("Set yours in [clients]."), names_key('Add tolerate = "zone".')
    (True, True, True)
    >>> names_key("Resize the cluster. Then read requests.csv.")
    False
    """
    return _KEY.search(text) is not None


def without_keys(texts: Iterable[str]) -> list[str]:
    """Return the texts that are not empty and name no key."""
    return [text for text in texts if text and not names_key(text)]


def with_keys(texts: Iterable[str]) -> list[str]:
    """Return the texts that name a key."""
    return list(filter(names_key, texts))
