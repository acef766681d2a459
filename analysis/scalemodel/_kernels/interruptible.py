"""Kernels that show their progress, and stop at Ctrl-C.

Python handles no signal while machine code runs, and a cache replay cannot be split into calls without its state. A
long call therefore runs in a thread, and shares an array with the caller: its position, and whether it must stop.
"""

from functools import partial
from time import thread_time

lazy from numba import types

from scalemodel._base.jit import POSITION, STOP, Interruptible, instructions

interruptible = Interruptible


@partial(instructions, in_python=lambda deadline, _: thread_time() > deadline)
def must_stop(typing_context, control, position):
    """Report a position, and return whether to stop. Atomic accesses are not optimised out of a loop."""

    def generate(context, builder, signature, arguments):
        data = context.make_array(signature.args[0])(context, builder, arguments[0]).data
        word = arguments[1].type
        position_address, stop_address = (builder.gep(data, [word(index)]) for index in (POSITION, STOP))
        builder.store_atomic(arguments[1], position_address, "monotonic", 8)
        return builder.icmp_signed("!=", builder.load_atomic(stop_address, "monotonic", 8), word(0))

    return types.boolean(control, types.int64), generate
