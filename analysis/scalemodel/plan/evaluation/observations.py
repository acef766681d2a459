"""What an evaluation adds for a calibrated plan: the context that a fix needs."""

from collections.abc import Sequence
from dataclasses import replace

from ..._planner.fix import Fix, Search
from ..._planner.interface import CapacityModel
from ..cluster_model.wording.calibration_notes import CalibratedComponent
from ..file.descriptions.observed_context import context_of_change


def fix_with_context[M: CapacityModel](fix: Fix[M], components: Sequence[CalibratedComponent]) -> Fix[M]:
    """Return a fix with the keys of [observed] that keep the corrections once the fix is written into the file."""
    context = context_of_change(components, fix.change)
    keys = {f"{table}.{key}": value for table, lines in context.items() for key, value in lines.items()}
    return replace(fix, change={**fix.change, **keys}, context=context) if keys else fix


def search_with_context[M: CapacityModel](search: Search[M], components: Sequence[CalibratedComponent]) -> Search[M]:
    """Return the result of a search with the context that each of its fixes needs."""
    return search.mapped(lambda fix: fix_with_context(fix, components))
