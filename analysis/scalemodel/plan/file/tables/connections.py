"""The keys for pools, poolers and connection limits."""

from typing import Annotated

from pydantic import AfterValidator

from ...._base import check as _check
from ...._values.amount import KEY_PLACEHOLDER
from ....errors import InputError
from ....stores.connection_limits import Pools
from ...cluster_model.design.connections import MAX_CONNECTIONS, Connections
from .values import StrictTable, Whole

ConnectionCount = Annotated[
    Whole, AfterValidator(lambda count: _check.whole(count, KEY_PLACEHOLDER, 1, MAX_CONNECTIONS))
]


class PoolerTable(StrictTable):
    """Poolers in transaction mode, and the connections that each keeps to one node of the store."""

    nodes: ConnectionCount = 1
    pool: ConnectionCount

    def build(self) -> Pools:
        """Return the pools of the poolers."""
        return Pools(self.nodes, self.pool)


def connections_of(
    limit: int | None, pooler: PoolerTable | None, processes: int | None, pool: int | None, max_concurrent: int | None
) -> Connections:
    """Return the connection settings of a cluster from the keys of [cluster] and [clients]."""
    if pool is not None and processes is None:
        raise InputError("clients.pool is the pool of one process: also set clients.processes, such as processes = 10")
    return Connections(
        limit=limit,
        clients=Pools(processes, pool) if processes and pool else None,
        pooler=None if pooler is None else pooler.build(),
        in_flight=Pools(processes, max_concurrent) if processes and max_concurrent else None,
    )
