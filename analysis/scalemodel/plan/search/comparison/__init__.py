"""Plans and alternatives side by side."""
