"""What a cluster consists of, and the choices that a search may vary."""
