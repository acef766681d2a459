"""The structure of `terraform show -json`: modules, unknown values, links between resources, and the prior state.

The format is described at https://developer.hashicorp.com/terraform/internals/json-format.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from ...errors import InputError
from .settings import Attributes, lookup, mappings_in, safe_name

_INSTANCE_KEY = re.compile(r'\[(?:\d+|"(?:[^"\\]|\\.)*")\]')

KNOWN_REFERENCES = ("count.", "each.key", "path.", "terraform.")
"""References whose values are always known in a plan."""

OPAQUE_REFERENCES = ("local.", "each.", "data.")
"""References whose values are usually known, which the JSON does not show."""

COMPUTED_IF_NULL = (
    *("iops", "storage_throughput", "storage_type", "multi_az", "ebs_options.iops", "ebs_options.throughput"),
    *("num_cache_clusters", "num_node_groups", "replicas_per_node_group", "replication_group_id"),
    "global_replication_group_id",
)
"""Optional arguments that a plan marks as unknown if they are null, because the provider then computes them."""


@dataclass(frozen=True, eq=False)
class TerraformResource(Attributes):
    """One instance of a managed resource. Its name is its address.

    Attributes
    ----------
    type, module : str
        The resource type, and the address of the module instance.
    change : dict
        The entry of `resource_changes`; empty in a state.
    expressions : dict
        The arguments in the configuration; empty in a state.
    module_calls : tuple of dict
        The arguments of each module call, from the root to the resource's module.
    provider : str
        The region of the provider's configuration, or else its name; empty in a state.
    neighbours, prior_neighbours : list of TerraformResource
        All resources that are read from the same plan or state, and from the state before the plan.
    """

    type: str = ""
    module: str = ""
    change: Any = field(default=None, repr=False)
    expressions: Any = field(default=None, repr=False)
    module_calls: tuple[Any, ...] = field(default=(), repr=False)
    provider: str = ""
    neighbours: Sequence[TerraformResource] = field(default=(), repr=False)
    prior_neighbours: Sequence[TerraformResource] = field(default=(), repr=False)

    def raw(self, path: str) -> Any:
        """Return the value at a dotted path, or None if the code does not set it."""
        if self.is_unknown(path):
            raise self.unreadable(path, "is known only after apply")
        return lookup(self.values, path)

    def is_unknown(self, path: str) -> bool:
        """Return whether an argument depends on a value that is known only after apply.

        The plan also marks an unset argument as unknown if the provider computes it. Then its default applies.
        """
        return self._depends_on_others(path, OPAQUE_REFERENCES if path in COMPUTED_IF_NULL else ())

    def _depends_on_others(self, path: str, known_references: tuple[str, ...] = ()) -> bool:
        """Return whether an argument without a value may depend on another resource, also through variables."""
        if lookup(self.change, f"change.after_unknown.{path}") is not True:
            return False
        references = set(_references(lookup(self.expressions, path)))
        for arguments in reversed([None, *self.module_calls]):
            if any(not name.startswith(("var.", *KNOWN_REFERENCES, *known_references)) for name in references):
                return True
            variables = {re.split(r"[.\[]", name)[1] for name in references if name.startswith("var.")}
            references = {name for variable in variables for name in _references(lookup(arguments, variable))}
        return False

    @property
    def assumed_nulls(self) -> list[str]:
        """The arguments that are taken as null, although they could also be known only after apply."""
        return [path for path in COMPUTED_IF_NULL if self._depends_on_others(path) and not self.is_unknown(path)]

    def shares_region(self, other: TerraformResource) -> bool:
        """Return whether two resources are in one region. Only version 6 and later of the provider have `region`."""
        pairs = zip(self._region_names, other._region_names, strict=True)
        return next((first == second for first, second in pairs if first and second), True)

    @property
    def _region_names(self) -> tuple[Any, ...]:
        arn_region = safe_name(lookup(self.values, "arn")).split(":")[3:4]
        return lookup(self.values, "region"), arn_region, self.provider

    def is_configured(self, path: str) -> bool:
        """Return whether the configuration has an argument."""
        return lookup(self.expressions, path) is not None

    def is_changed(self, path: str) -> bool:
        """Return whether the plan gives an existing resource another value of an attribute."""
        before = lookup(self.change, f"change.before.{path}")
        return before is not None and lookup(self.values, path) not in (None, before)

    def members(self, member_type: str, link: str, identifiers: Sequence[str]) -> list[TerraformResource]:
        """Return the resources whose attribute `link` holds one of the `identifiers` of this resource."""
        own_identifiers = [name for name in (lookup(self.values, path) for path in identifiers) if name]
        candidates = [other for other in self.neighbours if other.type == member_type and other is not self]
        return [
            other
            for other in candidates
            if (
                other.refers_to(self, link) if other.is_unknown(link) else lookup(other.values, link) in own_identifiers
            )
        ]

    def refers_to(self, target: TerraformResource, link: str) -> bool:
        """Return whether an unknown attribute refers to a resource, according to the configuration."""
        references = [
            name for name in _references(lookup(self.expressions, link)) if name.startswith(f"{target.type}.")
        ]
        if not references:
            raise self.unreadable(link, "is known only after apply")
        address = target.name.removeprefix(f"{target.module}.")
        block = _INSTANCE_KEY.sub("", address)
        if self.module != target.module or address in references:
            return self.module == target.module
        if block not in references or any(name.startswith(f"{block}[") for name in references):
            return False
        # The index is computed, as in `[each.key]`.
        stem = target.name.removesuffix(address) + block
        instance_keys = [
            other.name.removeprefix(stem) for other in self.neighbours if other.name.startswith(f"{stem}[")
        ]
        if len(instance_keys) > 1 and not (
            self.name.endswith(tuple(instance_keys)) and instance_keys[0].startswith('["')
        ):
            raise self.unreadable(link, "is known only after apply")
        return len(instance_keys) == 1 or self.name.endswith(address.removeprefix(block))


def _references(expression: Any) -> list[str]:
    references = lookup(expression, "references")
    return [name for name in references if isinstance(name, str)] if isinstance(references, list) else []


@dataclass(frozen=True)
class TerraformFile:
    """The managed resources of a plan or a state.

    Attributes
    ----------
    resources, prior_resources : list of TerraformResource
        The resources of the supported types after and before the change. A state has no prior resources.
    other_addresses : set of str
        The resources of all other types.
    is_plan : bool
    """

    resources: list[TerraformResource]
    prior_resources: list[TerraformResource]
    other_addresses: set[str]
    is_plan: bool


def read_terraform(document: dict[str, Any], types: Collection[str]) -> TerraformFile:
    """Return the resources of some types in the output of `terraform show -json`."""
    if not isinstance(document["format_version"], str) or document["format_version"].partition(".")[0] != "1":
        raise InputError("has a format_version other than 1.x: write it with Terraform 1.1 or later, or with OpenTofu")
    if document.get("errored") is True:
        raise InputError("is an incomplete plan, because `terraform plan` failed: correct that error first")
    is_plan = "planned_values" in document
    root = lookup(document, "planned_values.root_module" if is_plan else "values.root_module")
    prior_root = lookup(document, "prior_state.values.root_module")
    changes = {
        safe_name(change.get("address")): change
        for change in mappings_in(document.get("resource_changes"))
        if safe_name(change.get("type")) in types and "deposed" not in change
    }
    moves = {address: {"previous_address": change.get("previous_address")} for address, change in changes.items()}
    prior_resources = _resources(prior_root, types, moves)
    return TerraformFile(
        resources=_resources(root, types, changes, document.get("configuration"), prior_resources),
        prior_resources=prior_resources,
        other_addresses={
            safe_name(entry.get("address")) for _, entry in _entries(root) if safe_name(entry.get("type")) not in types
        },
        is_plan=is_plan,
    )


def _entries(module: Any) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the managed resources of a module and its children, each with the address of its module."""
    for entry in mappings_in(lookup(module, "resources")):
        if entry.get("mode") == "managed" and "deposed_key" not in entry:
            yield safe_name(lookup(module, "address")), entry
    for child in mappings_in(lookup(module, "child_modules")):
        yield from _entries(child)


def _resources(
    root: Any,
    types: Collection[str],
    changes: dict[str, Any],
    configuration: Any = None,
    prior_resources: Sequence[TerraformResource] = (),
) -> list[TerraformResource]:
    resources: list[TerraformResource] = []
    blocks_by_module: dict[str, tuple[dict[str, Any], tuple[Any, ...]]] = {}
    for module, entry in _entries(root):
        if safe_name(entry.get("type")) not in types:
            continue
        if module not in blocks_by_module:
            blocks_by_module[module] = _module_configuration(lookup(configuration, "root_module"), module)
        blocks, module_calls = blocks_by_module[module]
        address = safe_name(entry.get("address"))
        block = blocks.get(f"{entry['type']}.{safe_name(entry.get('name'))}")
        provider = safe_name(lookup(block, "provider_config_key"))
        provider_block = lookup(configuration, f"provider_config.{provider}")
        resource = TerraformResource(
            name=address,
            values=entry.get("values"),
            type=entry["type"],
            module=module,
            change=changes.get(address),
            expressions=lookup(block, "expressions"),
            provider=safe_name(lookup(provider_block, "expressions.region.constant_value"))
            or provider.rpartition(":")[2],
            module_calls=module_calls,
            neighbours=resources,
            prior_neighbours=prior_resources,
        )
        resources.append(resource)
    return resources


def _module_configuration(configuration: Any, module: str) -> tuple[dict[str, Any], tuple[Any, ...]]:
    """Return the blocks of a module's resources by their addresses, and the arguments of the calls that lead to it."""
    module_calls = []
    for name in _INSTANCE_KEY.sub("", module).split(".")[1::2]:
        call = lookup(configuration, f"module_calls.{name}")
        module_calls.append(lookup(call, "expressions"))
        configuration = lookup(call, "module")
    blocks = mappings_in(lookup(configuration, "resources"))
    return {safe_name(block.get("address")): block for block in blocks}, tuple(module_calls)
