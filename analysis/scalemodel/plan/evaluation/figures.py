"""Format headroom and relative changes."""

import math


def percent_text(share: float, sign: str = "") -> str:
    """Write a share, with a decimal only below 10%.

    Examples
    --------
    >>> percent_text(0.173), percent_text(0.0372), percent_text(9.0, sign="+")
    ('17%', '3.7%', '+900%')
    """
    return f"{share:{sign},.{1 if 0 < abs(share) < 0.0995 else 0}%}"


def headroom_text(headroom: float) -> str:
    """Format the additional load that a plan can take.

    Examples
    --------
    >>> headroom_text(-0.12), headroom_text(-1.0), headroom_text(math.inf)
    ('-12%', 'fails at any load', 'unlimited')
    """
    if math.isinf(headroom):
        return "unlimited"
    return "fails at any load" if headroom <= -1 else percent_text(headroom)
