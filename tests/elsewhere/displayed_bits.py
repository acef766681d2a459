"""Show each number of a table as its worst neighbour would be shown.

Another processor may compute 60.00000000000001 instead of 60.0. If that changes the text of a cell, the cell gets the
changed text here, whatever the seed is, and nbval reports the difference from the stored output.
"""

import math
import sys
from functools import wraps
from importlib.machinery import PathFinder

FORMATTERS = {"scalemodel.charts": "_cell_text", "scalemodel.plan.questions.answer.tables": "_cell"}
"""The function of each module that turns the value of a cell into its text."""


def with_worst_neighbour(formatter):
    @wraps(formatter)
    def format_cell(value, *arguments):
        text = formatter(value, *arguments)
        if not isinstance(value, float) or not math.isfinite(value) or value == 0:
            return text
        other_texts = (formatter(math.nextafter(value, side), *arguments) for side in (-math.inf, math.inf))
        return next((other for other in other_texts if other != text), text)

    return format_cell


class Finder:
    """Wraps a formatter when its module is imported. Importing it earlier would hide slow imports from their tests."""

    @staticmethod
    def find_spec(name, path=None, target=None):
        spec = PathFinder.find_spec(name, path, target) if name in FORMATTERS else None
        if spec is not None:
            execute = spec.loader.exec_module

            def execute_and_wrap(module):
                execute(module)
                setattr(module, FORMATTERS[name], with_worst_neighbour(getattr(module, FORMATTERS[name])))

            spec.loader.exec_module = execute_and_wrap
        return spec


def install():
    """`sitecustomize` calls this when Python starts."""
    sys.meta_path.insert(0, Finder)
