"""Clusters and components whose size is read from Kubernetes manifests."""

import json

import pytest
from code_files import cluster_plan, database, deployment, manifest, resource, terraform_plan, values_of, write

from scalemodel.plan import Plan
from scalemodel.units import GiB, TiB, days

STRIMZI = "kafka.strimzi.io/v1beta2"


@pytest.fixture
def file(tmp_path):
    return tmp_path / "rendered.yaml"


def node_pool(name, role, cluster="events", **spec):
    labels = {"strimzi.io/cluster": cluster}
    return manifest(STRIMZI, "KafkaNodePool", name, {"replicas": 3, "roles": [role], **spec}, labels=labels)


def kafka(second_disk="1000Gi"):
    config = {"default.replication.factor": 3, "min.insync.replicas": 2}
    jbod = {"type": "jbod", "volumes": [{"size": "500Gi"}, {"size": "500Gi"}]}
    topic = {"partitions": 24, "config": {"retention.ms": "259200000"}}
    return [
        manifest(STRIMZI, "Kafka", "events", {"kafka": {"config": config}}),
        node_pool("controllers", "controller", storage={"size": "20Gi"}),
        node_pool("a", "broker", storage=jbod, resources={"requests": {"cpu": "4000m"}, "limits": {"cpu": "8"}}),
        node_pool("b", "broker", storage={"size": second_disk}, resources={"requests": {"cpu": 4}}),
        node_pool("other", "broker", cluster="staging"),
        None,
        manifest(STRIMZI, "KafkaTopic", "orders", topic, labels={"strimzi.io/cluster": "events"}),
    ]


def shop():
    autoscaler = {"scaleTargetRef": {"kind": "Deployment", "name": "web"}, "minReplicas": 4, "maxReplicas": 12}
    scaled_object = {
        "scaleTargetRef": {"name": "mailer"},
        "minReplicaCount": 2,
        "maxReplicaCount": 20,
        "cooldownPeriod": 60,
        "triggers": [{"type": "kafka", "metadata": {"lagThreshold": "50"}}],
    }
    postgres = {"instances": 3, "resources": {"requests": {"cpu": "1500m", "memory": "6Gi"}}}
    volumes = {"storage": {"size": "200Gi"}, "walStorage": {"size": "20Gi"}}
    return [
        deployment("web"),
        deployment("mailer", replicas=1),
        manifest("autoscaling/v2", "HorizontalPodAutoscaler", "web-cpu", autoscaler),
        manifest("keda.sh/v1alpha1", "ScaledObject", "mailer-lag", scaled_object),
        manifest("postgresql.cnpg.io/v1", "Cluster", "shop-db", postgres | volumes),
        manifest("cluster.x-k8s.io/v1beta1", "Cluster", "shop-db", {}),
    ]


def source(file, name):
    return {"from": {"file": str(file), "resource": name}}


def web_plan(file, rate, **tables):
    requests = {"GET /": {"rate": rate, "service": "web"}}
    services = {"web": source(file, "Deployment/web") | {"capacity": 400, "latency": "5 ms"}}
    return Plan.of(**{"requests": requests, "services": services, "targets": {"utilisation": 0.8}} | tables)


def test_each_component_of_a_system_is_read_with_its_autoscaler(file):
    write(file, shop() + kafka())
    plan = Plan.of(
        requests={"POST /order": {"rate": 300, "service": "web", "calls": ["db.write", "orders"]}},
        services={
            "web": source(file, "deployment/web") | {"capacity": 400, "latency": "5 ms"},
            "mailer": source(file, "Deployment/mailer") | {"workers": 8, "latency": "20 ms"},
        },
        stores={"db": source(file, "Cluster/shop-db")},
        queues={"orders": source(file, "KafkaTopic/orders") | {"consumer": "mailer"}},
    )
    web, mailer, db, orders = (plan.system.parts[name] for name in ("web", "mailer", "db", "orders"))
    assert (web.nodes, web.scale.max_replicas) == (4, 12)
    assert (mailer.nodes, mailer.scale.max_replicas, mailer.scale.lag_threshold, mailer.scale.window) == (
        2,
        20,
        50,
        300,
    )
    assert (db.nodes, db.rules.design.node.vcpu, db.rules.design.disk) == (3, 1.5, 200 * GiB)
    queue = orders.rules.queue
    assert (queue.nodes, queue.partitions, queue.replicas, queue.min_in_sync) == (6, 24, 3, 2)
    assert (queue.retention, queue.disk, queue.vcpu) == (3 * days, 1000 * GiB, 4)
    assert plan.evaluate().holds
    assert "spec.minReplicas of HorizontalPodAutoscaler/web-cpu" in plan.evaluate()._details()


def test_an_autoscaled_service_holds_up_to_its_maximum(file):
    write(file, shop())
    assert web_plan(file, 12 * 400 * 0.8).evaluate().holds
    evaluation = web_plan(file, 15 * 400 * 0.8).evaluate()
    assert not evaluation.holds
    assert "set `spec.maxReplicas = 15` of HorizontalPodAutoscaler/web-cpu." in evaluation.verdict


def test_a_cache_and_a_store_of_a_system_are_read_from_terraform(file, tmp_path):
    group = resource("aws_elasticache_replication_group.main", node_type="cache.r7g.large", num_cache_clusters=2)
    terraform = write(tmp_path / "plan.json", terraform_plan(*database(), group))
    plan = web_plan(
        write(file, shop()),
        100,
        caches={"cache": source(terraform, group["address"]) | {"hits": 0.9}},
        stores={"db": source(terraform, "aws_db_instance.orders") | {"nodes": 4}},
    )
    assert (plan.system.parts["cache"].nodes, plan.value("caches.cache.machine")) == (2, "cache.r7g.large")
    assert plan.system.parts["db"].rules.design.placing.standbys == 1
    assert sum(note.startswith("stores.db.nodes is 4 in the plan, but 3") for note in plan.notes) == 1
    with pytest.raises(ValueError, match=r"services\.web\.from names a store.*\[stores\]"):
        web_plan(file, 1, services={"web": source(terraform, "aws_db_instance.orders")})


def test_cloudnative_pg_has_fractions_of_a_cpu_and_synchronous_replicas(file):
    manifests = shop()
    plan = cluster_plan(write(file, manifests), "Cluster/shop-db", zones=3)
    assert values_of(plan, "system", "nodes", "memory", "disk") == ("postgresql", 3, 6 * GiB, 200 * GiB)
    assert values_of(plan, "vcpu") == pytest.approx((1.5,))
    assert plan.replace(**{"cluster.vcpu": 3}).design.capacity == pytest.approx(2 * plan.design.capacity)
    manifests[4]["spec"]["postgresql"] = {"synchronous": {"method": "any", "number": 1}}
    assert cluster_plan(write(file, manifests), "Cluster/shop-db").design.consistency.writes == 2


def test_broker_pools_with_different_disks_need_the_disk_in_the_plan(file):
    write(file, kafka("2Ti"))
    with pytest.raises(
        ValueError, match=r"KafkaNodePool/a \(1,000 GiB\) and KafkaNodePool/b \(2 TiB\), so set cluster"
    ):
        cluster_plan(file, "Kafka/events")
    plan = cluster_plan(file, "Kafka/events", disk="1000 GiB", zones=2)
    assert values_of(plan, "nodes", "placement.coordinator") == (6, {"members": 3, "zones": 2})


def test_kafka_without_node_pools_has_kafkas_own_defaults(file):
    spec = {"kafka": {"replicas": 5, "storage": {"size": "1Ti"}, "resources": {"limits": {"cpu": 2}}}}
    plan = cluster_plan(write(file, [manifest(STRIMZI, "Kafka", "events", spec)]))
    assert values_of(plan, "nodes", "disk", "placement.replicas", "placement.min_in_sync") == (5, TiB, 1, 1)


def test_k8ssandra_has_a_region_for_each_running_datacenter(file):
    sizes = {"us-east-1": 9, "eu-west-1": 6, "us-west-2": 3}
    cassandra = {
        "resources": {"limits": {"cpu": 8, "memory": "32G"}},
        "storageConfig": {"cassandraDataVolumeClaimSpec": {"resources": {"requests": {"storage": "2Ti"}}}},
        "racks": [{"name": name} for name in "abc"],
        "datacenters": [
            {"metadata": {"name": name}, "size": size, "stopped": size == 3} for name, size in sizes.items()
        ],
    }
    clusters = [
        manifest("k8ssandra.io/v1alpha1", "K8ssandraCluster", "profiles", {"cassandra": cassandra}, namespace=name)
        for name in ("live", "staging")
    ]
    write(file, [{"apiVersion": "v1", "kind": "List", "items": clusters}])
    plan = cluster_plan(file, "live/K8ssandraCluster/profiles")
    assert values_of(plan, "system", "regions", "zones") == ("cassandra", {"us-east-1": 9, "eu-west-1": 6}, 3)
    assert values_of(plan, "vcpu", "memory", "disk") == (8, 32e9, 2 * TiB)
    larger = cluster_plan(file, "live/K8ssandraCluster/profiles", nodes=18)
    assert larger.design.nodes == 18
    assert any("cluster.nodes is 18 in the plan, but 15" in note for note in larger.notes)
    with pytest.raises(ValueError, match="live/K8ssandraCluster/profiles or staging/K8ssandraCluster/profiles"):
        cluster_plan(file, "K8ssandraCluster/profiles")


def test_eck_counts_only_data_nodes(file):
    containers = [{"name": "sidecar"}, {"name": "elasticsearch", "resources": {"requests": {"cpu": 4}}}]
    data_nodes = {
        "count": 3,
        "podTemplate": {"spec": {"containers": containers}},
        "volumeClaimTemplates": [{"spec": {"resources": {"requests": {"storage": "300Gi"}}}}],
    }
    node_sets = [
        {"name": "masters", "count": 3, "config": {"node.roles": ["master"]}},
        {"name": "a", "config": {"node": {"roles": ["data_hot", "data_content"]}}, **data_nodes},
        {"name": "b", "config": {"node.roles": ["data", "ingest"]}, **data_nodes},
        {"name": "coordinating", "count": 2, "config": {"node.roles": []}},
    ]
    api_version = "elasticsearch.k8s.elastic.co/v1"
    plan = cluster_plan(write(file, [manifest(api_version, "Elasticsearch", "logs", {"nodeSets": node_sets})]))
    assert values_of(plan, "system", "nodes", "vcpu", "disk") == ("elasticsearch", 6, 4, 300 * GiB)
    assert (plan.design.placing.coordinator.members, plan.design.placing.elects) == (3, False)
    all_roles = {"nodeSets": [{"name": "default", **data_nodes}]}
    plan = cluster_plan(write(file, [manifest(api_version, "Elasticsearch", "logs", all_roles)]))
    assert (plan.design.nodes, plan.design.placing.elects) == (3, "nodes")


def test_a_statefulset_needs_a_system_and_its_volume_does_not_hold_a_store_in_memory(file):
    claims = [{"spec": {"resources": {"requests": {"storage": "1Ti"}}}}]
    file.write_text(
        json.dumps(deployment("db", 2, "StatefulSet", replicas=6, volumeClaimTemplates=claims)), encoding="utf-8"
    )
    with pytest.raises(ValueError, match="system is missing"):
        cluster_plan(file)
    assert values_of(cluster_plan(file, tables={"system": "cassandra"}), "nodes", "vcpu", "disk") == (6, 2, TiB)
    assert values_of(cluster_plan(file, tables={"system": "redis"}), "nodes", "disk") == (6, None)


def test_anchors_merge_keys_and_utf_16_are_read(file):
    text = (
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web, annotations: {alert: '{{ $value }}'}}\n"
        "defaults: &defaults {replicas: 7, paused: =}\nspec:\n  <<: *defaults\n  template: !custom {}\n"
    )
    file.write_text(text, encoding="utf-16")
    assert web_plan(file, 1).system.parts["web"].nodes == 7


def test_the_retention_of_a_topic_fills_the_disks_unless_the_plan_states_the_data(file):
    write(file, kafka())
    workload = {"rate": 1000, "object_bytes": 1000}
    plan = cluster_plan(file, "KafkaTopic/orders", tables={"workload": workload})
    assert plan.workload.popularity.n == 1000 * 3 * days
    plan = cluster_plan(file, "KafkaTopic/orders", tables={"workload": workload | {"data": "1 TB"}})
    assert plan.value("workload.retention") is None


@pytest.mark.slow
def test_an_observation_keeps_its_own_size_when_the_code_shrinks(file):
    manifests = shop()
    observed = {"rate": 1000, "nodes": 3, "vcpu": 1.5, "cpu": "30%"}
    utilisations = []
    for cpu in ("1500m", "750m"):
        manifests[4]["spec"]["resources"]["requests"]["cpu"] = cpu
        plan = cluster_plan(write(file, manifests), "Cluster/shop-db", tables={"observed": observed})
        utilisations.append(plan.evaluate().to_dict()["situations"][0]["busiest_utilisation"])
    assert utilisations == pytest.approx([0.3, 0.6])
    del observed["nodes"]
    with pytest.raises(ValueError, match="nodes"):
        cluster_plan(file, "Cluster/shop-db", tables={"observed": observed})


def test_an_autoscaled_service_needs_a_second_pod_to_tolerate_a_failure(file):
    manifests = shop()
    manifests[2]["spec"]["minReplicas"] = 1
    evaluation = web_plan(write(file, manifests), 100, targets={"tolerate": "zone"}).evaluate()
    assert evaluation._decision.fix.change == {"services.web.nodes": 2}
    assert "`spec.minReplicas = 2`" in evaluation.verdict
