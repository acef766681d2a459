"""Where tests find things."""

from pathlib import Path

ROOT = Path(__file__).parents[2]
DATA = ROOT / "data"
GOLDEN = ROOT / "tests" / "golden"
TEST_PLANS = ROOT / "tests" / "data"
