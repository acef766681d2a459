"""Files that are not supported, malformed or too large get one sentence that contains nothing from the file."""

import json
import sys
import traceback

import pytest
import yaml
from code_files import SECRET, cluster_plan, database, deployment, manifest, resource, terraform_plan, write

from scalemodel.plan import Plan
from scalemodel.plan.infrastructure import documents

HEAD = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"

ALIASES = "a0: &a0 [x, x]\n" + "".join(f"a{level + 1}: &a{level + 1} [*a{level}, *a{level}]\n" for level in range(60))

BAD_FILES = {
    "template": (HEAD + f"password: {SECRET}\nspec:\n  replicas: {{{{ .Values.replicas }}}}\n", "helm template"),
    "template name": (HEAD.replace("web", "'{{ .Release.Name }}'"), "helm template"),
    "chart values": (f"replicaCount: 3\npassword: {SECRET}\n", "helm template.*--set"),
    "broken YAML": (HEAD + f"password: {SECRET}: x\n", "not valid YAML in line 4"),
    "undefined alias": (HEAD + f"password: *{SECRET}\n", "not valid YAML"),
    "secret as a number": (HEAD + f"spec: {{replicas: {SECRET}}}", r"`spec\.replicas` .* not a whole number"),
    "secret as a quantity": (yaml.safe_dump(deployment("web", SECRET)), "is not a quantity"),
    "no replicas": (HEAD + "spec: {replicas: 0}", "has no nodes"),
    "other kind": (yaml.safe_dump(manifest("v1", "Secret", "web", SECRET)), "--set"),
    "HCL": (f'resource "aws_db_instance" "orders" {{\n  password = "{SECRET}"\n}}\n', "terraform show -json"),
    "binary plan": ("PK\x03\x04" + SECRET, "terraform show -json"),
    "raw state": (json.dumps({"version": 4, "resources": [SECRET]}), "terraform show -json"),
    "log of a plan": (f'{{"@level": "info"}}\n{{"@message": "{SECRET}"}}', "not valid JSON in line 2"),
    "truncated JSON": (json.dumps(terraform_plan(*database()))[:-40], "not valid JSON"),
    "newer format": (json.dumps({"format_version": "2.0"}), "format_version other than 1"),
    "failed plan": (json.dumps(terraform_plan(*database()) | {"errored": True}), "incomplete plan"),
    "other type": (json.dumps(terraform_plan(resource("aws_dynamodb_table.main"))), "--set"),
    "empty": ("", "no Terraform resources or Kubernetes objects"),
    "deep JSON": ("[" * 101 + "]" * 101, "100 levels"),
    "very deep JSON": ("[" * 500_000, "100 levels"),
    "deep YAML": ("a: " + "[" * 500_000, "100 levels"),
    "wide JSON": ("[" + "0," * 5_000_000 + "0]", "5,000,000 JSON values"),
    "expanding aliases": (ALIASES, "with aliases expanded"),
}


@pytest.mark.slow(after=14)
@pytest.mark.parametrize("name", BAD_FILES)
def test_a_bad_file_is_refused_without_quoting_it(tmp_path, name):
    text, message = BAD_FILES[name]
    (tmp_path / "code").write_text(text, encoding="utf-8")
    with pytest.raises(ValueError, match=message) as error:
        cluster_plan(tmp_path / "code", tables={"system": "custom"}, capacity=100)
    assert SECRET not in "".join(traceback.format_exception(error.value))
    assert "\n" not in str(error.value)


@pytest.mark.parametrize(("start", "limit"), [(b'{"', documents.MAX_JSON_BYTES), (b"a:", documents.MAX_YAML_BYTES)])
def test_a_file_above_the_size_limit_is_refused(tmp_path, start, limit):
    with (tmp_path / "code").open("wb") as file:
        file.write(start.ljust(100))
        file.truncate(limit + 1)
    with pytest.raises(ValueError, match=f"limit of {limit // 10**6} MB"):
        cluster_plan(tmp_path / "code")


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ({"file": "missing.json"}, "missing.json is not a file"),
        ({"file": "plan.json", "resource": "aws_db_instance.order"}, "did you mean 'aws_db_instance.orders'"),
        ({"file": "plan.json", "resourse": "x"}, "did you mean 'resource'"),
        ({"resource": "x"}, "must be a table such as"),
        (["plan.json", "zones.csv"], "with other files"),
    ],
)
def test_a_mistake_in_from_is_named(tmp_path, monkeypatch, source, message):
    monkeypatch.chdir(tmp_path)
    write(tmp_path / "plan.json", terraform_plan(*database()))
    with pytest.raises(ValueError, match=message):
        Plan.of(workload={"rate": 1}, cluster={"from": source})
    assert Plan.of(workload={"rate": 1}, cluster={"from": "plan.json"}).design.nodes == 3


def test_a_missing_pyyaml_is_named(tmp_path, monkeypatch):
    file = write(tmp_path / "web.yaml", [deployment("web")])
    monkeypatch.setitem(sys.modules, "yaml", None)
    with pytest.raises(ValueError, match="pip install pyyaml"):
        cluster_plan(file)
