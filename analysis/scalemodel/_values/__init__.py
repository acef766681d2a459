"""The readers of values as people type them, for plan files, Python calls and notebooks alike.

`quantity.py` parses a number with its unit. `amount.py` adds its valid range, and the rule for a number without a unit.
`arguments.py` applies both to an argument in Python. `words.py` finds the option that a word names.
"""
