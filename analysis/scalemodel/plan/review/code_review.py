"""The review of a plan against its infrastructure code."""

from collections.abc import Iterator

from ..file.inputs.code_wording import drift_text, setting_text
from ..file.inputs.editing import BaseDescription
from .result import Problem

SPEED_KEYS = ("capacity", "workers")


def drift_problems(plan: BaseDescription) -> Iterator[Problem]:
    """Yield a problem for each key that contradicts the infrastructure code."""
    for link in plan._code_links:
        for key in link.keys:
            if key.has_drifted:
                hint = "Remove the key from the plan, or change the infrastructure code."
                yield Problem(f"Drift: {drift_text(link, key)}", (key.key, ".".join(link.table)), hint)


def changed_cpu_notes(old: BaseDescription, new: BaseDescription) -> Iterator[str]:
    """Yield a note wherever the CPU request of a pod changes, but the plan states a speed that does not follow it."""
    old_requests = {link.table: link.resource.settings.get("cluster.vcpu") for link in old._code_links}
    for link in new._code_links:
        table = ".".join(link.table)
        before = old_requests.get(link.table)
        after = link.resource.settings.get("cluster.vcpu")
        speed_key = next((key for key in SPEED_KEYS if new.value(f"{table}.{key}") is not None), None)
        if speed_key and before and after and before.value and after.value and before.value != after.value:
            yield (
                f"The CPU request of {link.resource.name} changes from {setting_text(before)} to "
                f"{setting_text(after)}, but {table}.{speed_key} does not follow it. Measure a node again."
            )
