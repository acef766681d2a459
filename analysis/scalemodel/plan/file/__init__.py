"""The TOML file of a plan: its tables, defaults and validation."""
