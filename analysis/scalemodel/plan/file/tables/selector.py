"""The key `selector`: the series of a cluster in Prometheus."""

import re
from typing import NamedTuple

from ....errors import InputError

MATCHER = re.compile(r'\s*([a-zA-Z_]\w*|"[\w./:-]+")\s*(=~|!~|!=|=)\s*("(?:[^"\\]|\\.)*")\s*')
"""Groups: the label, the operator and the value. Prometheus 3 allows a label such as "service.name" in quotes."""

MATCHERS = re.compile(rf"{MATCHER.pattern}(,{MATCHER.pattern})*")


class Selector(NamedTuple):
    """The name of a metric, which chooses among the exporters of a store, and label matchers. Either may be empty."""

    metric: str
    where: str


def read_selector(text: str) -> Selector:
    """Return the parts of a selector.

    Examples
    --------
    >>> read_selector('job="a"'), read_selector('up{job="a"}')
    (Selector(metric='', where='job="a"'), Selector(metric='up', where='job="a"'))
    """
    braced = re.fullmatch(r"(\w*+)\s*+(?:\{(.*)\})?", text.strip(), re.DOTALL)
    metric, where = (braced[1], (braced[2] or "").rstrip().removesuffix(",")) if braced else ("", text)
    if where and not MATCHERS.fullmatch(where):
        raise InputError('selector must be label matchers, such as job="orders"')
    return Selector(metric, where.strip())
