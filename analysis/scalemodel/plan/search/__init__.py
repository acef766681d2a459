"""Searches over designs and inputs: explore, optimize, Pareto front and sensitivity."""
