"""What all questions share: their result, advice, estimates, tables and charts."""
