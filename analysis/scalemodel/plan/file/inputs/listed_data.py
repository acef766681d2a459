"""The size of the data that the `Load` of a listing measures, beside the size that a plan states."""

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Self

from ....display import format_bytes
from ....stores import Listing
from ....workload import Workload
from ...cluster_model.design.design import Design, evenly
from ...cluster_model.state.resources import disk_bytes, stored_bytes
from ..tables.cluster_tables import PlanTables
from .data_size import ObjectStorage

MIN_LISTED_SHARE = 0.1
"""The share of the planned data below which a listing holds test data, whose imbalance says nothing. An assumption."""

SIZE_KEYS = ("workload.data", "workload.data_history", "workload.retention")


@dataclass(frozen=True)
class ListedData:
    """What a plan has concluded from a listed `Load`. A changed plan keeps it, unless it has another listing.

    Attributes
    ----------
    loads : tuple of float
        The listed bytes of each node.
    replica_bytes : mapping of str to float
        The bytes of one replica in each listed region. A nearly empty region, or one without replicas, has 0.
    has_shares : bool, optional
        Whether the imbalance of `Load` applies to the planned data. None until that is decided.
    is_overridden : bool
        Whether a user's change has set the size of the data, as for a planned purge.
    """

    loads: tuple[float, ...] = ()
    replica_bytes: Mapping[str, float] = field(default_factory=dict)
    has_shares: bool | None = None
    is_overridden: bool = False

    def of_listing(
        self, listing: Listing | None, planned_regions: Iterable[str], replicas: int | str | Mapping[str, int]
    ) -> Self:
        """Return the conclusions for a listing. A new layout without one still has the listed data.

        `replicas` are those of the listed cluster, unless its `Owns` shows them.
        """
        if listing is None or listing._stored_bytes == self.loads:
            return self
        stated_order = [region for region in planned_regions if region in listing.regions]
        regions = list(dict.fromkeys([*stated_order, *listing.regions])) or [""]
        replicas = listing._owned_replicas or replicas
        if isinstance(replicas, Mapping) and len(regions) == 1:
            replicas = sum(replicas.values())
        if not isinstance(replicas, Mapping):
            total = len(listing.members) if isinstance(replicas, str) else replicas
            replicas = dict(zip(regions, evenly(total, len(regions)), strict=True))
        replica_bytes = {
            region: sum(listing.within(region)._stored_bytes) / copies if (copies := replicas.get(region)) else 0.0
            for region in regions
        }
        return replace(self, loads=listing._stored_bytes, replica_bytes=replica_bytes, has_shares=None)

    def of_design(self, design: Design) -> Self:
        """Return the conclusions for the listing of a design. Only a new listing is assumed to have its replicas."""
        calibration = design.node.calibration
        replicas = (calibration and calibration.design.replicas) or design.held
        return self.of_listing(design.listing, design.regions, replicas)

    def after_change(self, values: Mapping[str, Any], *, states_data: bool) -> Self:
        """Return the conclusions after a user's change. Beside `workload.data`, the number of objects is no size."""
        keys = SIZE_KEYS if states_data else (*SIZE_KEYS, "workload.objects")
        sizes = [value for key, value in values.items() if ".".join(key.split(".")[:2]) in keys]
        if not sizes:
            return self
        return replace(self, has_shares=None, is_overridden=any(size is not None for size in sizes))

    @property
    def size(self) -> float:
        """The bytes of one replica in the region with the least data, or 0. Other regions have further keyspaces."""
        return min(filter(None, self.replica_bytes.values()), default=0.0)

    def with_default_size(self, tables: PlanTables) -> PlanTables:
        """Return the tables with the listed size as `workload.data`, unless they give a size."""
        workload = tables.workload
        objects = workload.stated_objects
        if not self.size or workload.data or workload.retention or workload.data_history is not None:
            return tables
        if objects and (
            workload.with_trace().object_bytes or self.size < objects * ObjectStorage.of(tables).bytes_of(1)
        ):
            return tables
        return tables.model_copy(update={"workload": workload.model_copy(update={"data": self.size})})

    def decided(self, design: Design, workload: Workload) -> Self:
        """Decide whether the imbalance of `Load` counts, given today's planned data."""
        if self.has_shares is not None:
            return self
        planned = (stored_bytes(design, workload) or 0.0) / design.replicas
        return replace(self, has_shares=max(self.replica_bytes.values(), default=0.0) >= MIN_LISTED_SHARE * planned)

    def needs_saving(self, design: Design, workload: Workload, *, states_data: bool) -> bool:
        """Return whether the disks hold `size`, which a file with this design would no longer find in its listing."""
        if ListedData().of_design(design).size >= self.size:
            return False
        if states_data:
            return bool(design._load_factors)
        planned = (stored_bytes(design, workload) or 0.0) / design.replicas
        return math.isclose(planned, self.size, rel_tol=1e-3)  # the default size is rounded to whole objects

    def applied_to(self, design: Design, workload: Workload) -> Design:
        """Return a design whose disks hold at least the listed bytes of their replicas."""
        if not self.size:
            return design
        if design.listing is not None and not self.has_shares:
            design = replace(design, listing=design.listing._without_load_shares())
        planned = (stored_bytes(design, workload) or 0.0) / design.replicas
        if self.is_overridden or not planned or design.placing.provider_places_replicas:
            return design
        factors = {region: max(size / planned, 1.0) for region, size in self.replica_bytes.items()}
        return replace(design, _load_factors=factors) if max(factors.values()) > 1 else design


def listed_size_text(design: Design, workload: Workload) -> str:
    """Give both sizes, if a listed `Load` exceeds the plan's data."""
    planned, listed = (
        format_bytes((size(design, workload) or 0.0) / design.replicas) for size in (stored_bytes, disk_bytes)
    )
    if planned == listed:
        return ""
    return (
        f"The Load in the node list is {listed} per replica, but the plan has {planned} of data. The disks hold the "
        "listed size, which includes other keyspaces."
    )
