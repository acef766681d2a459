"""How far a verdict depends on defaults and on chance."""
