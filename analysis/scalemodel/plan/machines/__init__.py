"""Machine types, the classes of managed products, and their prices."""
