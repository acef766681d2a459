"""Read, normalise and edit the values of a plan, and derive those that it leaves out."""
