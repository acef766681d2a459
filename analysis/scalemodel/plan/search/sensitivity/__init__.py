"""How a plan's answer changes with its inputs."""
