"""The changes that a cluster proposes: sizes, machines, volumes and other remedies."""
