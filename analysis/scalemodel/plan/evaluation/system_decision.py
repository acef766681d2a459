"""What the decision on a whole system adds: a cheaper size for a plan that lasts, and its guesses."""

from collections.abc import Iterable

from ..._planner.fix import Fix
from ..cluster_model.state.uncertain_defaults import Stated, Variation
from ..system_model.model import SystemModel
from .decision import Decision
from .estimates.system_variations import smaller_systems, system_variations


class SystemDecision(Decision[SystemModel]):
    """The figures of a system's evaluation."""

    @property
    def _optional_fixes(self) -> list[Fix[SystemModel]]:
        """The resize that `optimize` recommends, unless cold caches overload today's nodes already."""
        model = self.planned
        if self.cost is None or self.fix is not None or not self.lasts_horizon:
            return super()._optional_fixes
        has_cache = any(part.hits for part in self.planned.system.parts.values())
        if has_cache and any(model.utilisation(name, model.demand.cold) >= 1 for name in self.planned.system.parts):
            return []
        return list(filter(self.saves_money, self.resizes.options[:1]))

    def _find_variations(self, stated: Stated) -> list[Variation[SystemModel]]:
        return system_variations(self.planned.system, stated, self.calibrated)

    def _smaller(self, variation: Variation[SystemModel], advised: SystemModel) -> Iterable[SystemModel]:
        return smaller_systems(self.planned.system, variation.components, advised)
