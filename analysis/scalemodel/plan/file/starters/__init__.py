"""The plans that ``scalemodel init`` writes."""
