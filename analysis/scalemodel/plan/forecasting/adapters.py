"""Choose the adapter through which a forecast scales a model."""

from typing import Any

from ..cluster_model.model import ClusterModel
from .models import GrowingCluster, GrowingModel
lazy from .systems import GrowingSystem


def growing(model: Any) -> GrowingModel:
    """Return the model of a cluster or of a system as one that can grow."""
    if isinstance(model, GrowingCluster):
        return model
    if isinstance(model, ClusterModel):
        return GrowingCluster(model.model, model.stated_targets)
    return model if isinstance(model, GrowingSystem) else GrowingSystem(model.system)
