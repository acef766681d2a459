"""The TOML file of a plan: its tables, defaults and validation."""

from .inputs.normalise import named
from .inputs.reading import doubtful, read_tables
from .tables.cluster_tables import PlanTables
from .tables.errors import models_in, sentence
from .tables.limits import LIMITS

__all__ = ["LIMITS", "PlanTables", "doubtful", "models_in", "named", "read_tables", "sentence"]
