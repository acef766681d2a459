"""Readers for text files of any common layout: `Table` for tables, and `Text` for plain lines."""

from .layout import is_value, plain
from .table import Table
from .text import Text

__all__ = ["Table", "Text", "is_value", "plain"]
