"""The TOML tables of a plan, with the types and limits of their keys."""
