"""The rules that describe a store: default values for plan keys, each with its reason and source."""

from typing import Any, NamedTuple

ASSUMED = "an assumption"
"""The source of a rule for which no published figure is known."""


class Rule(NamedTuple):
    """A default of a store, for a key that a plan omits.

    Attributes
    ----------
    key : str
        The key in the plan's file, such as ``"placement.replicas"``.
    value : object
        The value, as it would appear in the plan file.
    why : str
    source : str
        Where the rule is documented.
    unless : str
        Another key that overrides this rule when it is set.
    measured : str
        The server version on which a measurement confirmed the rule.
    """

    key: str
    value: Any
    why: str
    source: str
    unless: str = ""
    measured: str = ""
