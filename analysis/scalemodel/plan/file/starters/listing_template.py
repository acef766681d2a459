"""The starter plan that `scalemodel init --from` writes for a listing of nodes."""

from contextlib import suppress
from itertools import combinations
from pathlib import Path

from ...._io.files import path_from
from ...._io.toml import comment, commented, toml
from ....errors import InputError
from ....latency.cloud_round_trips import known_round_trips
from ....stores import read_nodes, store_of
from ....stores.listing_formats import listed_store
from ...infrastructure.documents import is_infrastructure_file
from ..tables.names import system_name
from .code_template import TARGETS, workload_table
from .template import title_line


def is_listing(file: Path) -> bool:
    """Return whether a file is the output of a store's tool, even a damaged one, or a table of nodes."""
    with suppress(InputError):
        return file.is_file() and not is_infrastructure_file(file) and bool(listed_store(file) or read_nodes(file))
    return False


def plan_from_listing(path: Path, file: Path, system: str | None = None) -> str:
    """Return a plan for the file `path` that names a listing. By default, `system` is the store whose tool wrote it."""
    listing = read_nodes(file)
    system = system or listed_store(file) or "postgresql"
    lines = [
        *commented(f"system = {toml(system)}", "the store that the nodes run"),
        "",
        workload_table(is_log=store_of(system_name(system)).is_log),
        "[cluster]",
        f"from = {toml(path_from(path.parent, file))}",
        *commented("capacity = 15_000", "operations per second of one node"),
    ]
    unknown_pairs = [pair for pair in combinations(listing.regions, 2) if frozenset(pair) not in known_round_trips()]
    if unknown_pairs:
        trips = [f"  {toml({'between': list(pair), 'seconds': '70 ms'})}," for pair in unknown_pairs]
        lines += [*comment("Enter your own round trips between the regions."), "round_trips = [", *trips, "]"]
    return "\n".join([title_line(path.stem), *lines, "", TARGETS])
