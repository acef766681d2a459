"""From a plan's tables to its design or system, with defaults and observations applied."""
