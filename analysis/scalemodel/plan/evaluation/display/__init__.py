"""The sentences, tables and charts of an evaluation."""
