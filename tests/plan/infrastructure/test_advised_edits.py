"""An advised edit, applied to the code, makes the plan pass."""

import random

import pytest
from code_files import database
from sample_code import Sample, samples, store, with_advice

from scalemodel.plan.file.inputs.editing import edited

SAMPLES = samples()


def varied(sample, seed):
    """Return a sample with more load and data, and with a failure to tolerate."""
    generator = random.Random(seed)
    targets = sample.tables["targets"] | {"tolerate": generator.choice([[], "node", "zone", ["node", "node"]])}
    values = {}
    if "requests" in sample.tables:
        values["requests.page.rate"] = 1000 * generator.uniform(3, 30)
    else:
        workload = sample.tables["workload"]
        values["workload.rate"] = workload["rate"] * 40 ** generator.random()
        if "data" in workload:
            values["workload.data"] = float(workload["data"].split()[0]) * 1e9 * 20 ** generator.random()
    return Sample(sample.code, edited(sample.tables | {"targets": targets}, values))


def passes(plan):
    return plan.evaluate().holds and not any(key.has_drifted for link in plan._code_links for key in link.keys)


@pytest.mark.slow
@pytest.mark.weekly(
    unless=["RDS", "K8ssandra", "KafkaTopic", "Kafka", "MSK", "MemoryDB", "Deployment", "StatefulSet", "CloudNativePG"]
)
@pytest.mark.parametrize("name", SAMPLES)
def test_the_advised_edit_passes(tmp_path, name):
    file = tmp_path / "code.json"
    edit_count = 0
    for seed in range(30):
        sample = varied(SAMPLES[name], f"{name} {seed}")
        evaluation = sample.plan(file).evaluate()
        if any(evaluation._code_edits):
            assert passes(with_advice(sample, evaluation.verdict).plan(file)), evaluation.verdict
            edit_count += 1
        elif evaluation._decision.fix is not None:  # a change of the plan alone must not contradict the code
            assert passes(Sample(sample.code, edited(sample.tables, evaluation._decision.fix.change)).plan(file))
        if edit_count == 3:
            break
    assert edit_count == 3


def test_the_standby_of_a_single_instance_is_multi_az(tmp_path):
    tables = store(500, targets={"utilisation": 0.7, "tolerate": "zone"})
    sample = Sample(database(readers=0, multi_az=False), tables)
    assert "In aws_db_instance.orders, set `multi_az = true`." in sample.plan(tmp_path / "a.json").evaluate().verdict
    assert passes(Sample(database(readers=0), tables).plan(tmp_path / "b.json"))
