"""The requests that a measured load takes to be free of queueing."""


def at_low_load(load, side=""):
    """Return the successful requests at the lowest load, or None if they are too few."""
    return load._if_enough(load._successes(side) & load._low_load(side)[load._window_of_row])
