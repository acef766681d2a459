"""A cluster at both ends of the ranges of its defaults."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.sizes import min_valid_size
from ...cluster_model.state.state import Model
from ...cluster_model.state.uncertain_defaults import Stated, plausible_ranges
from .estimates import Variation


def cluster_variations(cluster: ClusterModel, stated: Stated) -> list[Variation[ClusterModel]]:
    """Return a variation for each default that a cluster uses."""
    return [
        Variation[ClusterModel](name, (), favourable and partial(_varied, favourable), partial(_varied, adverse))
        for name, (favourable, adverse) in plausible_ranges(cluster.model, stated).items()
    ]


def _varied(vary: Callable[[Model], Model], cluster: ClusterModel) -> ClusterModel:
    model = vary(cluster.model)
    return cluster if model is cluster.model else replace(cluster, model=model)


def smaller_cluster(cluster: ClusterModel) -> Iterator[ClusterModel]:
    """Yield the cluster with one step fewer nodes, if there can be one."""
    design = cluster.design
    if not design.splits and design.nodes - design.step >= min_valid_size(design):
        yield cluster.with_nodes(design.nodes - design.step)
