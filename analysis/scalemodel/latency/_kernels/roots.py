"""Root finding for many targets at once. The caller evaluates the function."""

import math

import numpy as np

from scalemodel._base.jit import compiled_late

_FAR = 800.0

A, B, C, FA, FB, FC, OPEN = range(7)


@compiled_late
def next_times(state, t):
    """Write the next trial time of every open bracket (Chandrupatla 1997), and return how many are open.

    A row of `state` is ``(a, b, c, fa, fb, fc, open)``. The root lies between b and the latest trial a, and c is the
    previous end of the bracket.
    """
    still = 0
    for i in range(len(t)):
        if not state[i, OPEN]:
            continue
        a, b, c = state[i, A], state[i, B], state[i, C]
        fa, fb, fc = state[i, FA], state[i, FB], state[i, FC]
        best = a if abs(fa) < abs(fb) else b
        width = abs(b - a)
        tolerance = 2e-15 * abs(best) + 1e-300
        if fa == 0 or width <= tolerance:
            state[i, OPEN] = 0.0
            continue
        still += 1
        step = 0.5
        if c != c:  # the first time: a secant
            step = min(max(fa / (fa - fb), 0.05), 0.95)
        elif fc != fb and fc != fa:
            xi, phi = (a - b) / (c - b), (fa - fb) / (fc - fb)
            if phi * phi < xi and (1 - phi) * (1 - phi) < 1 - xi:
                step = fa / (fb - fa) * fc / (fb - fc) + (c - a) / (b - a) * fa / (fc - fa) * fb / (fc - fb)
        edge = min(0.5, 0.5 * tolerance / width)
        t[i] = a + min(max(step, edge), 1 - edge) * (b - a)
    return still


@compiled_late
def gaps(below, above, deep, goal):
    """Return the logarithmic distance of each probability from its target, which is positive until it is reached."""
    out = np.empty(len(goal))
    for i in range(len(goal)):
        far, near = (above[i], goal[i]) if deep[i] else (goal[i], below[i])
        if far <= 0 or near <= 0:
            out[i] = -_FAR if far <= near else _FAR
        else:
            out[i] = min(max(math.log(far / near), -_FAR), _FAR)
    return out


@compiled_late
def narrow(state, t, f):
    """Narrow the brackets with the values `f` at the times that `next_times` returned."""
    for i in range(len(t)):
        if not state[i, OPEN]:
            continue
        if (f[i] > 0) == (state[i, FA] > 0):
            state[i, C], state[i, FC] = state[i, A], state[i, FA]
        else:
            state[i, C], state[i, FC] = state[i, B], state[i, FB]
            state[i, B], state[i, FB] = state[i, A], state[i, FA]
        state[i, A], state[i, FA] = t[i], f[i]
