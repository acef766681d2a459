"""Helpers that every subject uses: checks of arguments, lazy imports, compilation, progress and text."""
