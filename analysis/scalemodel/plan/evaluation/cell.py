"""A check of an evaluation as plain values."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Cell:
    """A check as JSON-compatible values.

    Attributes
    ----------
    promise, situation : str
        The names of the target and of the situation.
    asked : float
        The limit, in base units.
    got : float, optional
        The value. It is None if the plan lacks the inputs, and infinite if requests are not served.
    kept : bool, optional
        Whether the target is met. It is None where the target does not apply or cannot be checked.
    promised : bool
        Whether the targets apply in the situation.
    judged : bool
        Whether this particular target applies. A yearly target does not apply during a failure.
    """

    promise: str
    situation: str
    asked: float
    got: float | None
    kept: bool | None
    promised: bool = True
    judged: bool = True

    @property
    def missed(self) -> bool:
        """Whether the target applies and is not met, or cannot be checked."""
        return self.promised and self.judged and not self.kept
