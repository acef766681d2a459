"""The parts from which answers are written: numbers as text, notes, summaries and trade-offs."""
