"""A cluster's targets and situations, and the value of each target in each situation."""
