"""The code behind the notebooks. `Lesson` is its public face.

Each of `first_cell`, `numbers`, `framing` and `drawings` has a module per subject, and lists these in its own
``__init__.py``.
"""
