"""The readers of values as people type them, for plan files, Python calls and notebooks alike.

`quantity.py` parses a number with its unit. `amount.py` adds its valid range, and the rule for a number without a unit.
`words.py` finds the option that a word names.
"""
