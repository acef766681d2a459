"""A pytest plugin that keeps jsonschema from building a parser of IRIs, which takes seconds and which no test uses.

nbval imports jsonschema, so `-p` loads this plugin before the installed ones.
"""

import sys

sys.modules["rfc3987_syntax"] = None
