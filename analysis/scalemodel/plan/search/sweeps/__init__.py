"""Searches that vary a plan's inputs: sensitivity and robust designs."""
