"""Kubernetes manifests: their objects, their quantities, and the plan keys of workloads and their autoscalers.

These attributes are read:

- `Deployment`, `StatefulSet`: `replicas`. For a store, also the CPU and memory of the first or default container, and
  the volume claim. With a `system`, the StatefulSets of a primary and of its replicas count together, as in Bitnami's
  charts. They are found by the labels `name`, `instance` and `component` of `app.kubernetes.io`.
- `HorizontalPodAutoscaler`: Found by its `scaleTargetRef`. `minReplicas` replaces `replicas`; `maxReplicas` and the
  scale-down window become `scale`.
- `ScaledObject` (KEDA): Likewise, with `minReplicaCount` (at least 1), `maxReplicaCount` and a trigger's
  `lagThreshold`.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal
from functools import partial
from typing import Any

from ...units import GiB
from .settings import (
    Attributes,
    Setting,
    SettingReaders,
    UnreadableAttributeError,
    lookup,
    mappings_in,
    member_setting,
    names_text,
    safe_name,
)

SUFFIXES = {
    "m": Decimal("0.001"),
    "": Decimal(1),
    **{suffix: Decimal(1000**power) for power, suffix in enumerate("kMGTPE", 1)},
    **{f"{suffix}i": Decimal(1024**power) for power, suffix in enumerate("KMGTPE", 1)},
}

_QUANTITY = re.compile(r"\+?([0-9]{1,20}(?:\.[0-9]{0,20})?|\.[0-9]{1,20})([eE][+-]?[0-9]{1,2})?([a-zA-Z]{0,2})")

DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"

KEDA_MAX_REPLICAS = 100

APP_LABEL = "metadata.labels.app.kubernetes.io"

ROLES = (("master", "primary"), ("replica", "read", "secondary", "slave"))
"""The component labels of the StatefulSets of a primary and of its replicas, as in Bitnami's charts."""


@dataclass(frozen=True, eq=False)
class Manifest(Attributes):
    """A Kubernetes object. Its name is ``[namespace/]Kind/name``.

    Attributes
    ----------
    group, kind, namespace, own_name : str
    neighbours : list of Manifest
        All objects of the file.
    """

    group: str = ""
    kind: str = ""
    namespace: str = ""
    own_name: str = ""
    neighbours: Sequence[Manifest] = field(default=(), repr=False)

    def related(self, group: str, kind: str) -> list[Manifest]:
        """Return the objects of a kind in the same namespace. Helm often leaves the namespace to the installation."""
        return [
            other
            for other in self.neighbours
            if (other.group, other.kind) == (group, kind)
            and (other.namespace == self.namespace or not (other.namespace and self.namespace))
        ]


def read_manifests(documents: Sequence[Any]) -> list[Manifest]:
    """Return the objects of some documents, including those in lists."""
    manifests: list[Manifest] = []
    for entry in _objects(mappings_in(documents)):
        kind = safe_name(entry.get("kind"))
        namespace = safe_name(lookup(entry, "metadata.namespace"))
        object_name = safe_name(lookup(entry, "metadata.name"))
        if kind and object_name and "apiVersion" in entry:
            manifest = Manifest(
                name="/".join(filter(None, (namespace, kind, object_name))),
                values={key: entry.get(key) for key in ("metadata", "spec")},
                group=safe_name(entry["apiVersion"]).rpartition("/")[0],
                kind=kind,
                namespace=namespace,
                own_name=object_name,
                neighbours=manifests,
            )
            manifests.append(manifest)
    return manifests


def _objects(entries: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    pending = entries[::-1]
    while pending:
        entry = pending.pop()
        if safe_name(entry.get("kind")).endswith("List"):
            pending += mappings_in(entry.get("items"))[::-1]
        else:
            yield entry


def quantity_setting(block: Attributes, path: str, *, is_bytes: bool = True) -> Setting | None:
    """Read a quantity such as ``500m`` or ``2Ti``.

    Examples
    --------
    >>> block = Attributes("web", {"cpu": "1500m", "memory": "32G", "size": "1Gi"})
    >>> [quantity_setting(block, path).value for path in ("cpu", "memory", "size")]
    [1.5, 32000000000, 1073741824]
    """
    value = block.raw(path)
    if value is None:
        return None
    match = None if isinstance(value, dict | list) else _QUANTITY.fullmatch(str(value))
    if match is None or match[3] not in SUFFIXES:
        raise block.unreadable(path, "is not a quantity such as 500m or 2Gi")
    amount = Decimal(match[1] + (match[2] or "")) * SUFFIXES[match[3]]
    number = int(amount) if amount == int(amount) else float(amount)
    if not number:
        return None
    attribute = block.prefix + path
    if not is_bytes:
        return Setting(number, attribute, edit=f"`{attribute} = {{}}`")
    return Setting(
        number, attribute, edit=f"`{attribute} = {{}}Gi`", unit=GiB, text=f"{match[1]}{match[2] or ''} {match[3]}B"
    )


def requested(block: Attributes, path: str, resource: str) -> Setting | None:
    """Read the request for "cpu" or "memory" under `path`. As in Kubernetes, it defaults to the limit."""
    is_bytes = resource == "memory"
    request = quantity_setting(block, f"{path}.requests.{resource}", is_bytes=is_bytes)
    return request or quantity_setting(block, f"{path}.limits.{resource}", is_bytes=is_bytes)


def claimed_storage(block: Attributes, path: str, usual_name: str) -> Setting | None:
    """Read the size of the data volume among some claim templates: the only one, or the one with the usual name."""
    claims = block.blocks(path)
    if len(claims) > 1:
        claims = [claim for claim in claims if safe_name(claim.raw("metadata.name")).endswith(usual_name)]
        if len(claims) != 1:
            raise block.unreadable(path, "has several volumes")
    return quantity_setting(claims[0], "spec.resources.requests.storage") if claims else None


def _container_request(workload: Manifest, resource: str) -> Setting | None:
    """Read a request of the main container: the default container of kubectl, or else the first."""
    containers = workload.blocks("spec.template.spec.containers")
    name = safe_name(workload.raw(f"spec.template.metadata.annotations.{DEFAULT_CONTAINER}"))
    main_containers = [container for container in containers if name and container.raw("name") == name] or containers
    return requested(main_containers[0], "resources", resource) if main_containers else None


def _autoscaler(workload: Manifest) -> Manifest | None:
    """Return the ScaledObject or HorizontalPodAutoscaler of a workload. KEDA creates an autoscaler of its own."""
    for group, kind in (("keda.sh", "ScaledObject"), ("autoscaling", "HorizontalPodAutoscaler")):
        scalers = [
            scaler
            for scaler in workload.related(group, kind)
            if scaler.raw("spec.scaleTargetRef.name") == workload.own_name
            and (scaler.raw("spec.scaleTargetRef.kind") or "Deployment") == workload.kind
        ]
        if len(scalers) > 1:
            names = names_text(scaler.name for scaler in scalers)
            raise UnreadableAttributeError(f"{workload.name} has several autoscalers, {names}")
        if scalers:
            return scalers[0]
    return None


def of_object(setting: Setting, owner: Manifest) -> Setting:
    """Return a setting whose attribute belongs to another object than the one that the plan names."""
    name = owner.name.replace("{", "{{").replace("}", "}}")
    edit = setting.edit and f"{setting.edit} of {name}"
    return replace(setting, attribute=f"{setting.attribute} of {owner.name}", edit=edit)


def _replicas(workload: Manifest) -> Setting:
    scaler = _autoscaler(workload)
    if scaler is None:
        return workload.count_setting("spec.replicas", 1)
    minimum = scaler.count_setting("spec.minReplicaCount" if scaler.kind == "ScaledObject" else "spec.minReplicas", 1)
    return of_object(replace(minimum, value=max(minimum.value, 1)), scaler)  # under load, one replica runs


def _max_replicas(workload: Manifest) -> Setting | None:
    scaler = _autoscaler(workload)
    if scaler is None:
        return None
    if scaler.kind == "ScaledObject":
        return of_object(scaler.count_setting("spec.maxReplicaCount", KEDA_MAX_REPLICAS), scaler)
    return of_object(scaler.count_setting("spec.maxReplicas"), scaler)


def _lag_threshold(workload: Manifest) -> Setting | None:
    scaler = _autoscaler(workload)
    path = "metadata.lagThreshold"
    if scaler is None:
        return None
    triggers = [trigger for trigger in scaler.blocks("spec.triggers") if trigger.raw(path) is not None]
    return of_object(triggers[0].count_setting(path), scaler) if triggers else None


def _scale_down_window(workload: Manifest) -> Setting | None:
    """Read the stabilisation window. KEDA's `cooldownPeriod` applies only to scaling to zero."""
    scaler = _autoscaler(workload)
    if scaler is None:
        return None
    parent = "spec.advanced.horizontalPodAutoscalerConfig" if scaler.kind == "ScaledObject" else "spec"
    window = scaler.count_setting(f"{parent}.behavior.scaleDown.stabilizationWindowSeconds", 300)
    return of_object(replace(window, text=f"{window.value} s"), scaler)


WORKLOAD: SettingReaders[Manifest] = {
    "cluster.nodes": _replicas,
    "cluster.vcpu": lambda workload: _container_request(workload, "cpu"),
    "cluster.memory": lambda workload: _container_request(workload, "memory"),
    "cluster.disk": lambda workload: claimed_storage(workload, "spec.volumeClaimTemplates", "data"),
    "scale.max_replicas": _max_replicas,
    "scale.lag_threshold": _lag_threshold,
    "scale.window": _scale_down_window,
}


def primary_and_replicas(workload: Manifest) -> list[Manifest]:
    """Return the two StatefulSets of a store if a workload is one of them, and otherwise none."""
    labels = (f"{APP_LABEL}/name", f"{APP_LABEL}/instance")
    release = [
        other
        for other in workload.related("apps", "StatefulSet")
        if all(workload.raw(label) and other.raw(label) == workload.raw(label) for label in labels)
    ]
    roles = [[other for other in release if other.raw(f"{APP_LABEL}/component") in names] for names in ROLES]
    pair = [members[0] for members in roles if len(members) == 1]
    return pair if len(pair) == 2 and workload in pair else []


def _nodes_of_pair(workload: Manifest) -> Setting:
    primary, replicas = primary_and_replicas(workload)
    primary_count = _replicas(primary).value
    setting = _replicas(replicas) if _autoscaler(replicas) else of_object(_replicas(replicas), replicas)
    attribute = f"{setting.attribute}, and {primary.name}"
    return replace(setting, value=primary_count + setting.value, attribute=attribute, offset=primary_count)


def _hardware_of_pair(workload: Manifest, key: str) -> Setting | None:
    """Read the primary's CPU. Each member holds all data, so the smallest memory and disk count."""
    settings = list(filter(None, map(WORKLOAD[key], primary_and_replicas(workload))))
    return member_setting(settings, "StatefulSet", has_primary=key == "cluster.vcpu") if settings else None


PRIMARY_AND_REPLICAS: SettingReaders[Manifest] = {
    "cluster.nodes": _nodes_of_pair,
    **{key: partial(_hardware_of_pair, key=key) for key in ("cluster.vcpu", "cluster.memory", "cluster.disk")},
}
