"""The trade-offs of a change, for a verdict, a search and a step of a forecast."""

from typing import Any

from ..._planner.fix import Fix
from .text import listed


def tradeoffs(fix: Fix[Any]) -> list[str]:
    """Return what a change gives up, in clauses: guarantees, the trade-offs of its moves, and tolerated failures."""
    guarantees = list(fix.model.lost_guarantees(fix.original))
    stated_clauses = {guarantee.tradeoff for guarantee in guarantees}
    move_clauses = [*(remedy.tradeoff for remedy in fix.remedies), *(size.tradeoff for size in fix.sizes)]
    clauses = [guarantee.text for guarantee in guarantees]
    clauses += [clause for clause in dict.fromkeys(move_clauses) if clause and clause not in stated_clauses]
    if fix.no_longer_served:
        clauses.append(f"requests fail {listed((situation.when for situation in fix.no_longer_served), 'or')}")
    if fix.no_longer_tolerated:
        clauses.append(f"targets are missed {listed((situation.when for situation in fix.no_longer_tolerated), 'or')}")
    return clauses
