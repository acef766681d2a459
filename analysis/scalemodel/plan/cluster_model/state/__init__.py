"""A design under a load and a failure: its resource use, latency, availability and cost."""
