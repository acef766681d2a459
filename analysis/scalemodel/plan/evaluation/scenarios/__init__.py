"""Scenarios drawn from a plan's uncertain inputs, and the probability of meeting its targets."""
