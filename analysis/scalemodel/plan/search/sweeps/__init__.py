"""Searches that vary a plan's inputs: sweeps, sensitivity and robust designs."""
