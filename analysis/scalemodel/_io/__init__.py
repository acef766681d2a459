"""Helpers that read and write files and TOML."""
