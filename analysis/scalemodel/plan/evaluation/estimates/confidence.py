"""The sizes in notes on the confidence of a verdict, which rests on defaults and on where hot keys land."""

from dataclasses import replace

from ....workload import Workload
from ...cluster_model.checks.placement_chance import share_of_placements_met
from ...cluster_model.checks.targets import Targets
from ...cluster_model.design.design import Design
from ...cluster_model.model import ClusterModel, fewest_nodes
from ...cluster_model.moves.sizes import least_nodes, sizes_for_note

DEFAULT_CONFIDENCE = 0.95
"""Default share of the placements in which the targets must be met."""

PLACEMENT_PRECISION = 0.02
RANGE_PRECISION = 0.1
"""Shares by which the size in a note on a large cluster may exceed the smallest sufficient size."""


def nodes_between(favourable: ClusterModel, adverse: ClusterModel) -> tuple[int | None, int | None] | None:
    """Return the nodes needed at both ends of a default's range, each None if no number is enough.

    The sizes of a large cluster are approximate. The result is None if they are too large for a note.
    """
    node_counts = []
    for cluster in (adverse, favourable):
        min_nodes = least_nodes(cluster.design, cluster.workload, cluster.limits)
        sizes = sizes_for_note(cluster.design, min_nodes, RANGE_PRECISION)
        nodes = None if sizes == [] else cluster.fewest_nodes(sizes)
        if nodes is None and sizes is not None:
            return None
        node_counts.append(nodes)
    max_nodes, fewest = node_counts
    return fewest, max_nodes


def placement_note(design: Design, workload: Workload, targets: Targets) -> str:
    """Describe how often a design meets its targets, and which size nearly always does, if chance matters."""
    if targets.confidence is not None or workload.popularity is None or design.placing.partition is not None:
        return ""  # a provider splits busy partitions, so the user does not choose their number
    met_share = share_of_placements_met(design, workload, targets)
    if not 0.05 < met_share < DEFAULT_CONFIDENCE:
        return ""
    text = "The result depends on which nodes hold the hot keys. "
    text += f"The chance of meeting the targets is {met_share:.0%} with {design.nodes:,} nodes"
    sizes = sizes_for_note(design, design.nodes, PLACEMENT_PRECISION)
    confident_targets = replace(targets, confidence=DEFAULT_CONFIDENCE)
    nodes = None if sizes == [] else fewest_nodes(design, workload, confident_targets, sizes)
    return f"{text} and {DEFAULT_CONFIDENCE:.0%} with {nodes:,} (see targets.confidence)." if nodes else f"{text}."
