"""The options of realistic plans, and the one that is recommended."""

import json

import pytest
from inline_snapshot import snapshot
from verdicts import note_texts
from wording import says, starts_with

from scalemodel._planner.checks import without_cost
from scalemodel._planner.interface import Knob
from scalemodel._planner.moves import HOT_KEY_CACHE, RESIZES, KeyChange, MoveChoice
from scalemodel._planner.sizing import least_value
from scalemodel.plan import Plan
from scalemodel.plan.evaluation.evaluate import decide

TARGETS = {"utilisation": "70%", "tolerate": "zone"}


def planned(system, cluster, load, data, growth=None, targets=TARGETS, **tables):
    """Return a plan from (rate, peak, read fraction) and (objects, object size, alpha). It has 3 zones by default."""
    workload = dict(
        zip(("rate", "peak", "read_fraction", "objects", "object_bytes", "alpha"), (*load, *data), strict=True)
    )
    workload |= {"growth": growth} if growth else {}
    return Plan.of(system=system, workload=workload, cluster={"zones": 3} | cluster, targets=targets, **tables)


def machines(nodes, machine, **keys):
    return {"nodes": nodes, "machine": machine} | keys


def checked_options(plan):
    """Return the options of a plan, after checking that each is what `evaluate` says of the changed plan."""
    options = plan.evaluate().options
    assert [option.recommended for option in options] == [True] + [False] * (len(options) - 1)
    for option in options:
        changed = plan.replace(**option.change).evaluate()
        assert changed.holds
        assert option.cost == pytest.approx(changed.cost)
        assert option.headroom == pytest.approx(changed._decision.limit.factor - 1)
        assert option.tradeoffs or option.disruption in ("none", "resize")
    return options


def summary(options):
    return [(option.label, option.disruption) for option in options]


def orders():
    return Plan.of(
        system="cassandra",
        workload={"rate": 40_000, "peak": 2.2, "read_fraction": 0.7, "objects": 400_000_000, "alpha": 0.99},
        cluster={"nodes": 36, "zones": 3, "capacity": 15_000},
        targets=TARGETS | {"read_p99": "20 ms"},
        events={"Black Friday": 3.0},
    )


def slow_volumes(**tables):
    cluster = machines(3, "r7i.4xlarge", disk="800 GB", iops=4_000)
    return planned("postgresql", cluster, (4_500, 1.8, 0.8), (300_000_000, "1.5 kB", 0.75), **tables)


# ---------------------------------------------------------------- the rule


@pytest.mark.slow
def test_a_hot_key_cache_is_preferred_to_nodes_that_pass_only_by_luck():
    cache, nodes = checked_options(orders())
    assert cache.change == {"cache.objects": 10, "cache.policy": "lfu"}
    assert (cache.nodes, cache.disruption, round(cache.headroom, 2)) == (36, "redesign", 0.18)
    assert "stale" in cache.tradeoffs[0]
    assert (nodes.change, round(nodes.chance, 2)) == ({"cluster.nodes": 51}, 0.54)
    assert cache.chance >= 0.9


@pytest.mark.weekly
def test_a_primary_gets_a_larger_machine_of_its_family_for_a_year_of_growth():
    """The limit is the machine's link of 12,000 IOPS, so a faster volume alone changes nothing."""
    plan = planned("postgresql", machines(3, "r6g.2xlarge"), (6_000, 2, 0.85), (450_000_000, "2 kB", 0), "40%")
    options = checked_options(plan)
    assert summary(options)[0] == ("r6g.12xlarge, 50,000 IOPS", "resize")
    assert options[0].months >= 12
    assert summary(options)[-1] == ("i4g.2xlarge", "redesign")
    assert options[-1].cost == pytest.approx(13_900, rel=0.01)


@pytest.mark.slow
def test_a_slow_volume_gets_the_needed_iops_and_a_margin():
    """13,500 IOPS are just enough; a tenth more is 14,850."""
    options = checked_options(slow_volumes())
    assert options[0].change == {"cluster.iops": 15_000}
    assert options[0].cost == pytest.approx(20_000, rel=0.01)
    assert summary(options)[1] == ("r6a.4xlarge, 15,000 IOPS", "migrate")  # an r7g on ARM costs only 6% less
    assert options[1].tradeoffs == ["another machine family needs a load test"]


@pytest.mark.weekly
def test_a_volume_that_fills_within_the_year_is_enlarged():
    """840 GB x 1.45 may fill 90%: 1,353 GB, and a tenth more is 1,489 GB.

    The basic volume's 3,000 IOPS are 60% busy today, so 87% in a year. 2,000 more on three nodes cost $360 per year.
    """
    cluster = machines(3, "r7g.2xlarge", disk="1.2 TB")
    answer = planned("mysql", cluster, (900, 1.8, 0.9), (700_000_000, "1.2 kB", 0.85), "45%").evaluate()
    assert answer.holds
    assert answer.recommended.change == {"cluster.disk": 1_500_000_000_000, "cluster.iops": 5_000}
    assert answer.recommended.cost == pytest.approx(9_360 + 360, rel=0.01)
    assert starts_with(
        answer._advice_sentences,
        snapshot("Needed within a year: volumes with {} TB and {} IOPS. Cost: {}/year (now {})"),
        "1.5",
        "5,000",
        "$9,720",
        "$8,490",
    )


@pytest.mark.slow
def test_a_volume_grows_for_a_stated_disk_target():
    """450 GB may fill half: 900 GB, and a tenth more is 990 GB."""
    plan = slow_volumes(targets={"disk": "50%"}).replace(iops=20_000)
    assert plan.evaluate().recommended.change == {"cluster.disk": 1_000_000_000_000}


@pytest.mark.slow
def test_only_the_machines_of_explore_are_tried():
    options = slow_volumes(explore={"machine": ["r6a.*"]}).evaluate().options
    assert [option.change.get("cluster.machine") for option in options] == [None, "r6a.4xlarge"]


@pytest.mark.weekly
def test_a_migration_that_saves_less_than_half_is_only_listed():
    cluster = machines(12, "m7i.4xlarge", disk="800 GB", iops=4_000)
    options = checked_options(planned("cassandra", cluster, (22_000, 1.8, 0.65), (800_000_000, "1.5 kB", 0.65)))
    assert summary(options) == [("14,000 IOPS", "resize"), ("30 nodes", "resize"), ("m6gd.4xlarge", "migrate")]


@pytest.mark.slow
def test_a_managed_writer_gets_the_next_class_of_its_family():
    plan = planned("aurora", machines(3, "r7g.2xlarge"), (16_000, 2.2, 0.3), (900_000_000, "700 B", 0.75))
    assert checked_options(plan)[0].change == {"cluster.machine": "r7g.4xlarge"}


@pytest.mark.weekly
def test_a_tie_goes_to_todays_machine_and_a_small_saving_to_no_migration():
    plan = planned("memcached", machines(6, "r7g.xlarge"), (15_000, 1.8, 0.97), (1_500_000, "50 kB", 0.7))
    more, larger, migration = checked_options(plan)
    assert (larger.label, more.label, migration.disruption) == ("r7g.2xlarge, 9 nodes", "18 nodes", "migrate")
    assert 0 < larger.cost - migration.cost < 10_000


@pytest.mark.weekly
def test_a_migration_that_saves_half_is_only_listed():
    cluster = machines(15, "r7i.4xlarge", disk="1.5 TB")
    options = checked_options(planned("mongodb", cluster, (70_000, 1.8, 0.75), (2_500_000_000, "1.5 kB", 0.65)))
    assert options[0].label == "r7i.8xlarge, 40,000 IOPS, 18 nodes"
    assert [(option.nodes, option.disruption) for option in options] == [
        (18, "resize"),
        (102, "resize"),  # more nodes alone keep their basic volumes
        (15, "migrate"),
    ]


# ---------------------------------------------------------------- hardware that can be ordered


@pytest.mark.slow
@pytest.mark.weekly(unless=["msk"])
@pytest.mark.parametrize(
    ("system", "cluster", "load", "data", "change"),
    [
        (
            "aurora",
            machines(2, "r6g.2xlarge", zones=2),
            (20_000, 2, 0.4),
            (2_000_000_000, "500 B", 0.7),
            {"cluster.machine": "r6g.4xlarge"},
        ),
        (
            "msk",
            machines(3, "m5.large", disk="2 TB"),
            (60_000, 2, 0.66),
            (1_700_000_000, "1 kB", 0),
            {"cluster.machine": "m5.xlarge", "cluster.disk": 2_400_000_000_000},
        ),
        (
            "rds",
            machines(2, "m6g.xlarge", zones=2, disk="400 GB", iops=12_000),
            (1_500, 3, 0.8),
            (200_000_000, "1 kB", 0.8),
            {"cluster.machine": "m6in.xlarge"},
        ),
        (
            "postgresql",
            machines(3, "r6i.2xlarge", disk="2 TB"),
            (40_000, 2, 0.9),
            (2_000_000_000, "400 B", 0.9),
            {"cluster.machine": "r6i.12xlarge", "cluster.iops": 56_000},
        ),
        (
            "cassandra",
            machines(9, "m6i.4xlarge", disk="1 TB", iops=3_000),
            (15_000, 2, 0.6),
            (1_000_000_000, "2 kB", 0.6),
            {"cluster.iops": 16_000},
        ),
        (
            "etcd",
            machines(5, "m6i.large", disk="100 GB"),
            (15_000, 2, 0.7),
            (500_000, "3 kB", 0.8),
            {"cluster.machine": "m6i.2xlarge"},
        ),
    ],
    ids=["aurora", "msk", "rds", "postgresql", "cassandra", "etcd"],
)
def test_a_fix_is_a_resize_and_no_option_shrinks_anything(system, cluster, load, data, change):
    plan = planned(system, cluster, load, data)
    options = plan.evaluate().options
    assert options[0].change == change
    for design in (plan.replace(**option.change).design for option in options):
        assert design.node.machine.offered
        assert design.nodes >= plan.design.nodes
        assert design.node.machine.vcpu >= plan.design.node.machine.vcpu
        assert design.node.machine.memory >= plan.design.node.machine.memory
        assert (design.disk or 0) >= (plan.design.disk or 0)


@pytest.mark.slow
def test_local_disks_replace_a_volume_only_with_their_trade_off():
    cluster = machines(2, "m6i.4xlarge", zones=2, disk="2 TB", iops=16_000)
    plan = planned("postgresql", cluster, (20_000, 2, 0.3), (4_000_000_000, "300 B", 0.5))
    option = checked_options(plan)[0]
    assert (option.disruption, option.change["cluster.iops"], option.change["cluster.disk"]) == ("redesign", None, None)
    assert says(option.tradeoffs[0], snapshot("a stopped machine loses the data"))


@pytest.mark.slow
def test_the_second_shard_of_a_replica_set_is_a_redesign():
    cluster = machines(3, "r6i.2xlarge", disk="1 TB", iops=3_000)
    answer = planned("mongodb", cluster, (6_000, 2.5, 0.8), (200_000_000, "2 kB", 0.8)).evaluate()
    assert answer.recommended.nodes == 3
    (sharded,) = (option for option in answer.options if option.nodes > 3)
    assert (sharded.disruption, sharded.change) == ("redesign", answer._decision.fix.change)
    assert "shard key" in sharded.tradeoffs[0]


# ---------------------------------------------------------------- fixes that help


def test_a_failing_plan_is_sized_for_its_horizon_unless_that_is_zero():
    """20,000 reads at QUORUM on nodes of 10,000 need 4 nodes today, and 6 after 50% of growth."""
    tables = {"workload": {"rate": 19_900, "read_fraction": 1, "growth": "50%"}}
    tables |= {"cluster": {"nodes": 3, "capacity": 10_000, "price": 1_000}}
    answer = Plan.of(**tables).evaluate()
    assert (answer.recommended.nodes, answer.recommended.months) == (6, 12)
    assert answer._decision.fix.model.workload.load.mean() == pytest.approx(19_900)
    assert Plan.of(**tables, explore={"horizon": 0}).evaluate().recommended.nodes == 4


def test_a_plan_that_lasts_a_short_horizon_is_kept_and_lists_what_its_first_year_needs():
    tables = {"workload": {"rate": 14_000, "read_fraction": 1, "growth": "50%"}, "explore": {"horizon": 0}}
    answer = Plan.of(**tables, cluster={"nodes": 3, "capacity": 10_000}).evaluate()
    assert [option.change for option in answer.options] == [{}, {"cluster.nodes": 5}]
    assert starts_with(answer._advice_sentences, snapshot("Needed within a year: {} nodes"), 5)


def test_where_no_fix_lasts_the_horizon_the_longest_lasting_one_is_recommended():
    """The budget buys 5 nodes, which serve 25,000 reads: 6.75 months of growth."""
    answer = Plan.of(
        workload={"rate": 19_900, "read_fraction": 1, "growth": "50%"},
        cluster={"nodes": 3, "capacity": 10_000, "price": 1_000},
        targets={"cost": 5_000},
    ).evaluate()
    assert answer.recommended.nodes == 5
    assert answer.recommended.months == pytest.approx(6.75, abs=0.5)
    assert says(answer._advice_sentences, snapshot("No change within the cost target lasts for a year of growth"))


@pytest.mark.slow
def test_replicas_that_more_nodes_would_undo_are_not_proposed():
    targets = TARGETS | {"availability": "99.999%"}
    plan = planned("cassandra", machines(9, "i4i.2xlarge"), (10_000, 2, 0.7), (500_000_000, "1 kB", 0.7), None, targets)
    answer = plan.evaluate()
    assert plan.replace(replicas=7).evaluate().holds
    assert not plan.replace(replicas=7, nodes=12).evaluate().holds
    assert [option.change for option in answer.options] == [{"placement.replicas": 5, "cluster.zones": 4}]
    assert plan.replace(replicas=5, zones=4, nodes=12).evaluate().holds
    assert "risks.down" in " ".join(note_texts(answer))


def test_where_failovers_alone_exceed_the_downtime_the_answer_names_their_keys():
    """24 failovers of 26 s are 10.4 minutes per year, and 99.999% allows 5.3."""
    answer = slow_volumes(targets={"availability": "99.999%"}).evaluate()
    assert answer.options == []
    assert "placement.takeover" in answer._advice_sentences


def test_a_small_size_is_found_even_if_all_larger_ones_fail():
    failing, passing = (Plan.of(workload={"rate": rate}, cluster={"nodes": 3, "capacity": 100}) for rate in (900, 9))
    knob = Knob(lambda _, size: (passing if size == 4 else failing)._model, range(3, 60), likely=20)
    assert least_value(failing._model, knob, without_cost(failing._model)) == 4


@pytest.mark.slow
def test_a_busy_index_gets_nodes_with_replicas_or_a_reindex():
    plan = planned("elasticsearch", machines(3, "m6i.2xlarge", disk="300 GB"), (2_000, 2, 0.95), (10**7, "2 kB", 0))
    resize, larger = (option for option in plan.evaluate().options if option.disruption == "resize")
    assert resize.change.keys() == {"cluster.nodes", "placement.replicas"}
    assert "cluster.machine" in larger.change
    assert resize.cost > plan.evaluate().cost
    assert plan.replace(**resize.change).evaluate().holds


@pytest.mark.weekly
def test_a_missed_budget_allows_smaller_machines():
    load, data = (2_000, 3, 0.5), (100_000_000, "1 kB", 0.9)
    cost = planned("cassandra", machines(3, "m5.8xlarge"), load, data).evaluate().cost
    plan = planned("cassandra", machines(3, "m5.8xlarge"), load, data, targets=TARGETS | {"cost": 0.7 * cost})
    option = checked_options(plan)[0]
    assert option.disruption == "resize"
    assert option.change["cluster.machine"].startswith("m5.")


def test_the_headroom_of_a_log_ends_where_its_disks_fill():
    """Retained bytes grow with the rate, and 70% x 1.14 = 80%."""
    plan = planned("kafka", machines(6, "i3en.2xlarge"), (300_000, 2, 0.66), (7_000_000_000, "1 kB", 0))
    option = plan.evaluate().recommended
    assert (option.disruption, option.change, round(option.headroom, 2)) == ("none", {}, 0.14)


# ---------------------------------------------------------------- one table everywhere


@pytest.mark.weekly
def test_a_store_has_the_same_options_alone_and_in_a_system():
    alone = slow_volumes().evaluate().options
    store = {"system": "postgresql", "zones": 3, "objects": 300_000_000, "object_bytes": "1.5 kB", "alpha": 0.75}
    system = Plan.of(
        workload={"peak": 1.8},
        targets=TARGETS,
        requests={
            "read": {"rate": 3_600, "service": "web", "calls": ["db"]},
            "write": {"rate": 900, "service": "web", "calls": ["db.write"]},
        },
        services={"web": {"nodes": 3, "zones": 3, "capacity": 4_000, "latency": "1 ms", "price": 500}},
        stores={"db": store | machines(3, "r7i.4xlarge", disk="800 GB", iops=4_000)},
    )
    options = checked_options(system)
    assert options[0].label == "15,000 IOPS for db, 5 nodes for web"
    for own, whole in zip(alone, options, strict=True):
        store_keys = {key.replace("cluster.", "stores.db."): value for key, value in own.change.items()}
        assert whole.change == store_keys | {"services.web.nodes": 5}
        assert (whole.disruption, whole.nodes) == (own.disruption, 8)
        assert whole.cost == pytest.approx(own.cost + 2_500)


@pytest.mark.slow
def test_the_brokers_of_a_queue_get_larger_volumes_instead_of_more_brokers():
    """2 MB/s for 7 days are 1,210 GB on each broker. They may fill 80%: 1,512 GB, and a tenth more is 1,663 GB."""
    queue = {"system": "kafka", "partitions": 12, "message": "1 kB", "retention": "7 days", "consumer": "worker"}
    service = {"nodes": 3, "capacity": 5_000, "latency": "1 ms", "price": 500}
    plan = Plan.of(
        requests={"publish": {"rate": 2_000, "service": "web", "calls": ["events"]}},
        services={"web": service, "worker": service},
        queues={"events": queue | machines(3, "m7g.2xlarge", disk="1 TB")},
    )
    volumes, nodes, other_family = checked_options(plan)
    assert other_family.disruption == "migrate"
    assert volumes.change == {"queues.events.disk": 1_700_000_000_000}
    assert nodes.change == {"queues.events.nodes": 6}


@pytest.mark.slow
def test_python_json_terminal_and_notebook_show_the_same_options():
    answer = orders().evaluate()
    data = json.loads(json.dumps(answer.to_dict()))
    assert data["options"] == [option.to_dict() for option in answer.options]
    assert data["moves"] == answer._decision.moves
    assert {"nodes", "hot-key cache"} <= set(answer._decision.moves)
    assert list(answer.options.to_frame()) == list(data["options"][0])
    assert str(answer.options) in str(answer)
    assert answer.options._repr_html_() in answer._repr_html_()
    assert str(answer.options).splitlines()[:4] == [
        "  option                           nodes  cost/year  headroom  chance",
        "> a cache for the 10 hottest keys     36    $56,300       18%    100%",
        "    Redesign: reads may be stale, and each client needs the cache.",
        "  51 nodes                            51    $79,700        1%     54%",
    ]


@pytest.mark.slow
def test_released_names_keep_the_nodes_and_sentences_name_the_recommendation():
    cluster = machines(12, "m7i.4xlarge", disk="800 GB", iops=4_000)
    answer = planned("cassandra", cluster, (22_000, 1.8, 0.65), (800_000_000, "1.5 kB", 0.65)).evaluate()
    advice = answer.to_dict()["advice"]
    assert advice["change"] == answer._decision.fix.change == {"cluster.nodes": 30}
    assert answer._decision.fix.only_resizes
    assert advice["alternatives"][0]["change"] == answer.recommended.change
    assert "14,000 IOPS" in answer._advice_sentences
    assert "30 nodes" not in answer.verdict + answer._chance_text


def test_a_long_label_stays_whole_within_80_columns_and_a_name_stays_text():
    name = "<b>a service with a very long name that fills the whole line"
    answer = Plan.of(
        requests={"read": {"rate": 900, "service": name}},
        services={name: {"nodes": 1, "capacity": 500, "latency": "1 ms", "price": 500}},
    ).evaluate()
    assert f"> 2 nodes for {name}" in str(answer.options).splitlines()
    assert max(map(len, str(answer.options).splitlines())) <= 80
    assert name not in answer.options._repr_html_()


def test_a_plan_that_lasts_is_kept_and_one_without_a_fix_has_no_options():
    tables = {"workload": {"rate": 1_000}, "cluster": {"nodes": 9, "capacity": 10_000}}
    keep, smaller = Plan.of(**tables).evaluate().options
    assert (keep.change, keep.disruption, keep.recommended, smaller.nodes) == ({}, "none", True, 3)
    impossible = Plan.of(**tables, targets={"tolerate": "region"}).evaluate()
    assert (impossible.options, impossible.recommended) == ([], None)


def test_the_verdict_and_the_headroom_start_no_search():
    answer = slow_volumes().evaluate()
    assert not answer.holds
    assert answer._decision.limit.factor < 1
    assert answer._decision.moves[:2] == ["nodes", "volume"]
    assert "search" not in vars(answer._decision)


@pytest.mark.slow
def test_a_command_chooses_its_moves():
    def find_options(plan, choice):
        decision = decide(plan)
        return decision.options_of(decision.search_with(choice, decision.horizon), choice, decision.horizon)

    assert find_options(slow_volumes(), MoveChoice(frozenset())) == []
    assert {option.disruption for option in find_options(slow_volumes(), RESIZES)} == {"resize"}
    cache = KeyChange(HOT_KEY_CACHE, "100 keys", {"cache.objects": 100, "cache.policy": "lfu"}, "reads may be stale")
    options = find_options(orders(), MoveChoice(frozenset(), suggestions=(cache,)))
    assert ([option.label for option in options], options.moves) == (
        ["100 keys", "51 nodes"],
        ["nodes", "hot-key cache"],
    )


@pytest.mark.weekly
def test_optimize_finds_a_design_where_evaluate_has_a_fix_and_recommends_the_same():
    plan = planned("etcd", machines(5, "m6i.large", disk="100 GB"), (15_000, 2, 0.7), (500_000, "3 kB", 0.8))
    best = plan.optimize()
    assert best.found
    assert best.recommended.change == plan.evaluate().recommended.change


@pytest.mark.slow
def test_optimize_adds_no_cache_to_save_one_percent():
    plan = planned("cassandra", machines(3, "m5.2xlarge", disk="500 GB"), (2_000, 3, 0.5), (100_000_000, "1 kB", 0.9))
    assert not any(key.startswith("cache") for key in plan.optimize().change)


@pytest.mark.slow
def test_the_cause_of_a_busy_writer_is_that_it_takes_every_write():
    plan = planned("aurora", machines(2, "r6g.2xlarge", zones=2), (20_000, 2, 0.4), (2_000_000_000, "500 B", 0.7))
    assert "every write" in plan.evaluate()._finding
