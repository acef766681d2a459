"""The numbers that the cells of a lesson read, as ``given``."""

from .failures import FailureNumbers
from .forecasts import ForecastNumbers
from .hot_keys import HotKeyNumbers
from .latency import LatencyNumbers
from .load_tests import LoadTestNumbers
from .moving_data import MovingDataNumbers
from .placement import PlacementNumbers
from .replicas import ReplicaNumbers
from .sizing import SizingNumbers


class Numbers(
    HotKeyNumbers,
    LatencyNumbers,
    MovingDataNumbers,
    FailureNumbers,
    ForecastNumbers,
    LoadTestNumbers,
    PlacementNumbers,
    ReplicaNumbers,
    SizingNumbers,
):
    """The parameters of a notebook and the numbers in its `uses`, in base units, and what follows from its plan.

    A cell reads these instead of the planner's records. Saved notebooks assign to them, so each is a cached property.
    """
