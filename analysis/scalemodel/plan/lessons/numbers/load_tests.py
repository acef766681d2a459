"""The numbers of the lesson on load tests."""

from functools import cached_property
from typing import Any

from ...._io.files import shipped
from .base import BaseNumbers
lazy from ...questions.load_tests import LoadTests

SAMPLE_TEST = "data/step_test.csv.gz"


class LoadTestNumbers(BaseNumbers):
    """The load test with which a lesson sizes its plan."""

    @cached_property
    def worked_answer(self) -> Any:
        """The answer that the lesson works through. An example gets the sample test, and never the reader's."""
        if self._is_example and isinstance(self._answer, LoadTests):
            return self._plan.load_tests(str(shipped(SAMPLE_TEST)))
        return self._answer
