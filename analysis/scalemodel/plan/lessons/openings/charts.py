"""The size of a chart on the first screen."""

lazy from matplotlib.axes import Axes


def lowered(ax: Axes, scale: float) -> Axes:
    """Scale the height of a chart, so that it fits on the first screen."""
    figure = ax.figure.figure
    figure.set_figheight(scale * figure.get_figheight())
    return ax
