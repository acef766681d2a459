"""One table of replication factors, placements and consistency levels. It has no model of its own.

`compare.py` has the public call. It reads the arguments with `inputs.py`, `regions.py` and `targets.py`, lists the
designs with `layouts.py`, and asks the models in `figures.py`. `result.py` shows the table with `wording.py` and
`chart.py`.
"""
