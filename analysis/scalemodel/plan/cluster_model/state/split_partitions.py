"""The partitions of a table that its provider splits as the load grows."""

from dataclasses import replace

from ....cluster import Loaded
from ..design.design import Design

MAX_PARTITIONS = 1_000
"""Partitions of a provider's table that are modelled. With more, the hottest keys alone decide how busy one gets."""

MAX_LOAD_OF_OTHER_KEYS = 0.25
"""Share of a partition's limit that is used beside its hottest key, however large the table is. An assumption."""


def split_further(design: Design) -> Design:
    """Return a design whose hot keys have partitions of their own, if a provider splits them."""
    return replace(design, nodes=MAX_PARTITIONS * design.replicas) if design.splits else design


def is_fully_split(design: Design) -> bool:
    """Return whether the partitions of a design stand for as many as its load needs."""
    return design.splits and design.nodes == MAX_PARTITIONS * design.replicas


def with_further_splits(partitions: Loaded) -> Loaded:
    """Return the load of the modelled partitions if each is split further. A split does not relieve a single key."""
    splits = partitions.utilisation.median / (partitions.hottest + MAX_LOAD_OF_OTHER_KEYS)
    if splits <= 1:
        return partitions
    profile = replace(partitions.profile, hottest=splits * partitions.profile.hottest)
    return replace(partitions, profile=profile, capacity=splits * partitions.capacity)
