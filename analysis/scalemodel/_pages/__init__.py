"""What all HTML reports share: the frame, the style sheet, tables and pictures."""
