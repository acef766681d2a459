"""Searches over designs: explore, optimize and the Pareto front."""
