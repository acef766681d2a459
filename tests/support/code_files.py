"""Small files in the formats of `terraform show -json` and of Kubernetes, and plans that name them."""

import json

import yaml

from scalemodel.plan import Plan

SECRET = "hunter2-do-not-print"

UNKNOWN = ...  # a copy of it is the same object
"""In place of a value that is known only after apply."""


def resource(address, *, expressions=None, mode="managed", **values):
    """Describe a resource. `expressions` are the arguments of its configuration; by default, constants."""
    return {"address": address, "mode": mode, "values": values, "expressions": expressions or {}}


def _known(value):
    if isinstance(value, dict):
        return {key: _known(item) for key, item in value.items() if item is not UNKNOWN}
    return [_known(item) for item in value] if isinstance(value, list) else value


def _unknown(value):
    if isinstance(value, dict):
        return {key: _unknown(item) for key, item in value.items()}
    return [_unknown(item) for item in value] if isinstance(value, list) else value is UNKNOWN


def _parts(address):
    *module, type_name, name = address.removeprefix("data.").split(".")
    return ".".join(module), type_name, name.partition("[")[0]


def _values(resources):
    root = {"resources": [], "child_modules": []}
    modules = {"": root}
    for entry in resources:
        module, type_name, name = _parts(entry["address"])
        if module not in modules:
            modules[module] = {"address": module, "resources": []}
            root["child_modules"].append(modules[module])
        fields = {"address": entry["address"], "mode": entry["mode"], "type": type_name, "name": name}
        modules[module]["resources"].append(fields | {"values": _known(entry["values"])})
    return {"root_module": root}


def terraform_state(*resources):
    return {"format_version": "1.0", "terraform_version": "1.11.5", "values": _values(resources)}


def terraform_plan(*resources, prior=(), module_arguments=None):
    before = {entry["address"]: entry["values"] for entry in prior}
    configuration = {"resources": [], "module_calls": {}}
    changes = []
    for entry in resources:
        module, type_name, name = _parts(entry["address"])
        constants = {key: {"constant_value": value} for key, value in _known(entry["values"]).items()}
        expressions = {key: value for key, value in (constants | entry["expressions"]).items() if value is not None}
        owner = configuration
        if module:
            call = {"expressions": module_arguments or {}, "module": {"resources": []}}
            owner = configuration["module_calls"].setdefault(module.split(".")[1].partition("[")[0], call)["module"]
        owner["resources"].append({"address": f"{type_name}.{name}", "expressions": expressions})
        change = {
            "before": before.get(entry["address"]),
            "after": _known(entry["values"]),
            "after_unknown": _unknown(entry["values"]),
        }
        changes.append({"address": entry["address"], "type": type_name, "change": change})
    document = {
        "format_version": "1.2",
        "variables": {"password": {"value": SECRET}},
        "planned_values": _values(resources),
        "resource_changes": changes,
        "configuration": {"root_module": configuration},
    }
    return document | ({"prior_state": terraform_state(*prior)} if prior else {})


def references(*names):
    return {"references": list(names)}


def database(instance_class="db.r6g.xlarge", readers=1, **changes):
    """Describe a Multi-AZ instance of RDS with its read replicas."""
    values = {"engine": "postgres", "instance_class": instance_class, "allocated_storage": 500, "storage_type": "gp3"}
    primary = values | {"identifier": "orders", "multi_az": True, "password": SECRET} | changes
    replicas = [
        resource(f"aws_db_instance.reader[{index}]", **values, replicate_source_db="orders") for index in range(readers)
    ]
    return [resource("aws_db_instance.orders", **primary), *replicas]


def manifest(api_version, kind, name, spec, **metadata):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def deployment(name, cpu="500m", kind="Deployment", **spec):
    container = {"name": name, "env": [{"name": "KEY", "value": SECRET}], "resources": {"requests": {"cpu": cpu}}}
    return manifest("apps/v1", kind, name, {"template": {"spec": {"containers": [container]}}, **spec})


def write(path, content):
    """Write Terraform's JSON, or a list of manifests as YAML."""
    path.write_text(json.dumps(content) if isinstance(content, dict) else yaml.safe_dump_all(content), encoding="utf-8")
    return path


def cluster_plan(path, name="", *, rate=1000, tables=None, **cluster):
    source = {"file": str(path), "resource": name}
    tables = {"workload": {"rate": rate}, "targets": {"utilisation": 0.7}} | (tables or {})
    return Plan.of(cluster={"from": source, **cluster}, **tables)


def values_of(plan, *keys):
    return tuple(plan.value(key if "." in key or key == "system" else f"cluster.{key}") for key in keys)
