"""What tests ask of an evaluation of either kind, as numbers and names."""

import pytest

from scalemodel.plan.evaluation.json_fields import check_fields
from scalemodel.plan.system_model.failures import culprits
from scalemodel.plan.wording.note import texts_of


def failure(answer):
    """Return the subject, the metric, the situation and the value of the check that fails first."""
    check = answer._decision.failure
    return check.target.subject, check.target.metric.name, check.situation.name, check.value


def advised_change(answer):
    """Return the keys of `advice.change` in the JSON: the nodes alone if they are enough, else the recommendation."""
    fix = answer._decision.fix
    return {} if fix is None else dict(fix.change)


def note_texts(answer):
    """Return the notes on the assumptions and limits of the results."""
    return texts_of(answer._caveats.with_result(answer._result_notes))


def check_rows(answer):
    """Return each check that the table shows: its `target`, `situation`, `limit`, `value` and `met`."""
    decision = answer._decision
    return [check_fields(decision, check) for check in decision.shown_checks if check.target.limit is not None]


def missed_targets(answer):
    """Return the JSON names of the targets that the table shows as missed."""
    decision = answer._decision
    return {decision.words.identifier(check.target) for check in decision.shown_checks if check.missed}


def overloaded(component, situation, utilisation):
    """Return what `failure` gives for a component above its utilisation limit."""
    return component, "utilisation", situation, pytest.approx(utilisation, rel=0.005)


def causes(answer):
    """Return the share of the requests that each component makes fail."""
    return {
        culprit.part.name: culprit.share for culprit in culprits(answer._decision.planned, answer._decision.failure)
    }
