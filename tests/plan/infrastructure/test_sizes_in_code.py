"""Sizes that the code spreads over several blocks or resources, leaves to the provider, or states in unread blocks."""

import pytest
from code_files import (
    UNKNOWN,
    cluster_plan,
    database,
    references,
    resource,
    terraform_plan,
    terraform_state,
    values_of,
    write,
)
from inline_snapshot import snapshot
from sample_code import (
    CACHE,
    aurora,
    cache_group,
    cloudnative_pg,
    joined_node,
    msk,
    opensearch,
    placed_shards,
    workload,
)
from wording import says

from scalemodel.plan import Plan
from scalemodel.units import GiB, MiB


@pytest.fixture
def file(tmp_path):
    return tmp_path / "code.json"


def drift_of(plan):
    return [key.key for link in plan._code_links for key in link.keys if key.has_drifted]


@pytest.mark.parametrize(
    ("brokers", "machine", "zones", "is_guess"),
    [
        (9, "kafka.m7g.xlarge", 3, False),
        (8, "kafka.m7g.xlarge", 2, False),
        (6, "kafka.m7g.xlarge", 2, True),
        (6, "express.m7g.xlarge", 3, False),
    ],
)
def test_unknown_subnets_are_the_fewest_zones_that_divide_the_brokers(file, brokers, machine, zones, is_guess):
    write(file, terraform_plan(msk(brokers, machine=machine, volume_size=1000 * machine.startswith("kafka"))))
    plan = cluster_plan(file)
    assert values_of(plan, "zones", "placement.replicas") == (zones, zones)
    assert plan._code_links[0].guessed_zones == (zones if is_guess else 0)
    accepted_zones = [count for count in (1, 2, 3, 4) if not drift_of(cluster_plan(file, zones=count))]
    assert accepted_zones == ([2, 3] if is_guess else [zones])


def test_the_replicas_of_msk_follow_a_change_of_its_open_zones(file):
    plan = cluster_plan(write(file, terraform_plan(msk(6))))
    assert plan.replace(rate=2000)._code_links[0].guessed_zones == 2
    three_zones = plan.replace(**{"cluster.zones": 3})
    assert (three_zones.design.replicas, three_zones._code_links[0].guessed_zones) == (3, 0)


@pytest.mark.slow
def test_guessed_zones_are_named_if_more_of_them_fill_the_disks(file):
    load = {"rate": 27_000, "peak": 1, "object_bytes": 1000, "retention": "20 h"}
    plan = cluster_plan(write(file, terraform_plan(msk(6))), tables={"workload": load})
    assert (plan.evaluate().holds, plan.replace(zones=3).evaluate().holds) == (True, False)
    assert says(
        plan.evaluate().verdict,
        snapshot("With {} zones, the plan fails. Count the zones of the subnets or of the node pool."),
        3,
    )


def test_nine_brokers_hold_three_replicas(file):
    write(file, terraform_plan(msk(9, machine="kafka.m7g.xlarge")))
    load = {"rate": 40_000, "object_bytes": 1000, "retention": "20 h", "groups": 1}
    evaluation = cluster_plan(file, tables={"workload": load}).evaluate()
    assert evaluation._decision.failure.target.metric.name == "disk"
    assert evaluation._decision.failure.value == pytest.approx(40e6 * 20 * 3600 * 3 / (9000 * GiB))


def test_brokers_that_no_number_of_zones_divides_are_refused(file):
    write(file, terraform_plan(msk(7)))
    with pytest.raises(ValueError, match=r"`number_of_broker_nodes` .* evenly over 2 or 3 zones"):
        cluster_plan(file)


def test_a_smaller_replica_leaves_the_class_of_the_primary_checked(file):
    write(file, terraform_plan(database("db.r6g.2xlarge")[0], database("db.r6g.large")[1]))
    assert values_of(cluster_plan(file), "machine") == ("db.r6g.2xlarge",)
    reading_replicas = cluster_plan(file, tables={"placement": {"reads_from": "replicas"}})
    assert values_of(reading_replicas, "machine") == ("db.r6g.large",)
    assert drift_of(cluster_plan(file, machine="db.r6g.large")) == []
    assert drift_of(cluster_plan(file, machine="db.r6g.16xlarge")) == ["cluster.machine"]


def test_a_larger_replica_does_not_stand_for_the_primary(file):
    write(file, terraform_plan(database("db.r6g.large")[0], database("db.r6g.2xlarge")[1]))
    assert drift_of(cluster_plan(file, machine="db.r6g.2xlarge")) == ["cluster.machine"]


def test_aurora_has_its_smallest_class_because_any_instance_can_be_the_writer(file):
    write(file, terraform_plan(*aurora("db.r7g.12xlarge", "db.r7g.2xlarge")))
    assert values_of(cluster_plan(file), "machine") == ("db.r7g.2xlarge",)
    assert drift_of(cluster_plan(file, machine="db.r7g.12xlarge")) == []
    assert drift_of(cluster_plan(file, machine="db.r7g.16xlarge")) == ["cluster.machine"]


def test_placed_shards_state_their_replicas_and_zones(file):
    write(file, terraform_plan(placed_shards(2, 2)))
    assert values_of(cluster_plan(file), "nodes", "placement.replicas", "zones") == (6, 3, 3)


def test_computed_shards_are_stale_if_the_replicas_change(file):
    def group(replicas):
        entry = placed_shards(2, 2)
        entry["values"]["replicas_per_node_group"] = replicas
        return entry | {"expressions": {"node_group_configuration": None}}

    write(file, terraform_plan(group(1), prior=[group(2)]))
    assert cluster_plan(file).design.nodes == 4


def test_new_nodes_join_a_new_group_through_the_configuration(file):
    link = {"replication_group_id": references(f"{CACHE}.id", CACHE)}
    nodes = [
        resource(f"aws_elasticache_cluster.extra[{index}]", replication_group_id=UNKNOWN, expressions=link)
        for index in range(2)
    ]
    memcached = resource("aws_elasticache_cluster.pages", replication_group_id=UNKNOWN)
    write(file, terraform_plan(cache_group(num_cache_clusters=2), *nodes, memcached))
    assert cluster_plan(file).design.nodes == 4
    with pytest.raises(ValueError, match="resources of that type are not read"):
        cluster_plan(file, memcached["address"])


@pytest.mark.parametrize("joined_count", [0, 1, 2, 3])
def test_a_running_group_counts_each_joined_node_once(file, joined_count):
    members = ["main-001", "main-002", "extra-0", "extra-1"]
    group = cache_group(num_cache_clusters=4, num_node_groups=1, member_clusters=members)
    running = [group, joined_node(0), joined_node(1)]
    assert cluster_plan(write(file, terraform_state(*running))).design.nodes == 4
    write(file, terraform_plan(group, *map(joined_node, range(joined_count)), prior=running))
    assert cluster_plan(file).design.nodes == 2 + joined_count


@pytest.mark.parametrize(("old_size", "new_size"), [(300, 500), (500, 300)])
def test_a_resized_gp3_volume_has_the_baseline_of_its_new_size(file, old_size, new_size):
    baselines = {300: (3000, 125), 500: (12_000, 500)}
    speeds = dict(zip(("iops", "storage_throughput"), baselines[old_size], strict=True))
    before, after = (database(readers=0, allocated_storage=size, **speeds) for size in (old_size, new_size))
    iops, bandwidth = baselines[new_size]
    write(file, terraform_plan(*after, prior=before))
    assert values_of(cluster_plan(file), "iops", "disk_bandwidth") == (iops, bandwidth * MiB)


@pytest.mark.parametrize(
    ("regions", "nodes"),
    [(("eu-west-1", "us-east-1"), 2), (("eu-west-1", "eu-west-1"), 3), ((None, None), 2)],
    ids=["other region", "same region", "variables"],
)
def test_the_provider_of_a_replica_tells_its_region(file, regions, nodes):
    document = terraform_plan(*database())
    configuration = document["configuration"]
    configuration["provider_config"] = {}
    for block, key, region in zip(configuration["root_module"]["resources"], ("aws", "aws.dr"), regions, strict=True):
        block["provider_config_key"] = key
        configuration["provider_config"][key] = {"expressions": {"region": {"constant_value": region}}}
    assert cluster_plan(write(file, document)).design.nodes == nodes


def test_the_arn_of_a_replica_tells_its_region_in_a_state(file):
    primary, replica = database(arn="arn:aws:rds:eu-west-1:1:db:orders")
    replica["values"]["arn"] = "arn:aws:rds:us-east-1:1:db:reader"
    assert cluster_plan(write(file, terraform_state(primary, replica))).design.nodes == 2


@pytest.mark.parametrize("reference", ["local.prod", "each.value.iops", "data.aws_ssm_parameter.iops.value"])
def test_a_null_leaves_the_default(file, reference):
    (primary,) = database(readers=0, allocated_storage=200, iops=UNKNOWN)
    plan = cluster_plan(write(file, terraform_plan(primary | {"expressions": {"iops": references(reference)}})))
    assert plan.value("cluster.iops") == 3000
    assert sum("`iops`" in note and "null" in note for note in plan.notes) == 1


def test_a_group_from_a_module_has_null_shards(file):
    shards = dict.fromkeys(("num_node_groups", "replicas_per_node_group", "global_replication_group_id"), UNKNOWN)
    group = cache_group(num_cache_clusters=3, **shards, expressions=dict.fromkeys(shards, references("local.sharded")))
    assert values_of(cluster_plan(write(file, terraform_plan(group))), "nodes", "placement.replicas") == (3, 3)


def test_a_local_value_that_cannot_be_null_is_known_only_after_apply(file):
    (primary,) = database(UNKNOWN, readers=0)
    write(file, terraform_plan(primary | {"expressions": {"instance_class": references("local.size")}}))
    with pytest.raises(ValueError, match=r"`instance_class` .* known only after apply"):
        cluster_plan(file)


def legacy_msk():
    brokers = {"instance_type": "kafka.m5.large", "client_subnets": ["a", "b"], "ebs_volume_size": 100}
    return resource("aws_msk_cluster.main", number_of_broker_nodes=4, broker_node_group_info=[brokers])


@pytest.mark.parametrize(
    ("code", "name"),
    [
        ([placed_shards(2, 1)], "replica_count"),
        ([cache_group(cluster_mode=[{"num_node_groups": 3, "replicas_per_node_group": 1}])], "cluster_mode"),
        ([cache_group(number_cache_clusters=3)], "number_cache_clusters"),
        ([cache_group(global_replication_group_id="global", num_cache_clusters=2)], "global_replication_group_id"),
        ([legacy_msk()], "ebs_volume_size"),
        ([opensearch(multi_az_with_standby_enabled=True)], "multi_az_with_standby_enabled"),
        (aurora("db.serverless"), "serverlessv2_scaling_configuration"),
    ],
)
def test_a_size_that_is_not_read_is_refused_by_name(file, code, name):
    with pytest.raises(ValueError, match=rf"{name}.*, so set cluster\.\w+ in the plan"):
        cluster_plan(write(file, terraform_plan(*code)))


def test_a_multi_az_cluster_counts_its_read_replicas(file):
    cluster = resource("aws_rds_cluster.main", engine="mysql", db_cluster_instance_class="db.r6gd.large", arn="arn")
    write(file, terraform_plan(cluster, resource("aws_db_instance.reader", replicate_source_db="arn")))
    assert cluster_plan(file).design.nodes == 4


@pytest.mark.parametrize("name", ["master", "replicas"])
@pytest.mark.parametrize(("primary", "replica"), [("master", "replica"), ("primary", "read"), ("primary", "secondary")])
def test_a_store_has_its_primary_and_its_replicas_in_two_statefulsets(file, name, primary, replica):
    other_release = workload("other", 5, component=replica)
    other_release["metadata"]["labels"]["app.kubernetes.io/instance"] = "other"
    write(file, [workload("master", 1, component=primary), workload("replicas", 3, component=replica), other_release])
    tables = {"system": "redis-sentinel"}
    assert cluster_plan(file, f"StatefulSet/{name}", tables=tables).design.nodes == 4
    assert drift_of(cluster_plan(file, f"StatefulSet/{name}", tables=tables, nodes=4)) == []


def test_a_pool_of_identical_nodes_is_only_the_statefulset_that_it_names(file):
    write(file, [workload("primary", 1, component="primary"), workload("read", 3, component="read")])
    pool = {"from": {"file": str(file), "resource": "StatefulSet/read"}, "capacity": 500, "latency": "1 ms"}
    assert Plan.of(requests={"get": {"rate": 1, "service": "db"}}, stores={"db": pool}).system.parts["db"].nodes == 3


def test_cloudnative_pg_has_a_deprecated_way_to_state_synchronous_replicas(file):
    write(file, [cloudnative_pg(minSyncReplicas=1, maxSyncReplicas=2)])
    assert cluster_plan(file).design.consistency.writes == "IN_SYNC"
