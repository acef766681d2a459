"""The clauses, notes and figures of a cluster's answer."""
