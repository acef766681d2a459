"""The keys of the Redis commands whose only key is not their first argument."""

from collections.abc import Sequence
from typing import Any

import numpy as np

from .._base.arrays import Bools

_WITHOUT_KEYS = (
    *("ACL", "FUNCTION", "MODULE", "OBJECT", "PUBSUB", "XGROUP", "XINFO", "PFDEBUG"),  # they start with a subcommand
    *("EVAL_RO", "EVALSHA_RO", "FCALL", "FCALL_RO"),  # MONITOR also logs the commands of a script
    *("MIGRATE", "REPLICAOF", "SLAVEOF", "SWAPDB", "WAITAOF"),
    *("SPUBLISH", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE"),
)

_KEY_POSITIONS = {
    **dict.fromkeys(_WITHOUT_KEYS, slice(0)),
    **dict.fromkeys(("MGET", "DEL", "UNLINK", "EXISTS", "TOUCH", "WATCH", "PFCOUNT", "PFMERGE"), slice(None)),
    **dict.fromkeys(("SINTER", "SUNION", "SDIFF", "SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"), slice(None)),
    **dict.fromkeys(("BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX", "JSON.MGET"), slice(-1)),
    **dict.fromkeys(("RENAME", "RENAMENX", "COPY", "LCS", "ZRANGESTORE", "GEOSEARCHSTORE"), slice(2)),
    **dict.fromkeys(("SMOVE", "LMOVE", "BLMOVE", "RPOPLPUSH", "BRPOPLPUSH"), slice(2)),
    **dict.fromkeys(("MSET", "MSETNX"), slice(None, None, 2)),
    "JSON.MSET": slice(None, None, 3),
    "BITOP": slice(1, None),
}

_COUNT_POSITIONS = {
    **dict.fromkeys(("ZINTER", "ZUNION", "ZDIFF", "ZINTERCARD", "SINTERCARD", "LMPOP", "ZMPOP"), 0),
    **dict.fromkeys(("ZINTERSTORE", "ZUNIONSTORE", "ZDIFFSTORE", "BLMPOP", "BZMPOP"), 1),
}
"""The argument that counts the keys after it."""

_FIRST_OPTIONS = {"XREAD": 0, "XREADGROUP": 3}
"""Where the search for the word STREAMS starts. A group may have that name too."""

COMMANDS = (*_KEY_POSITIONS, *_COUNT_POSITIONS, *_FIRST_OPTIONS)


def is_lone_argument_a_key(command: str) -> bool:
    """Return whether a command that has only one argument has it as its key."""
    return command not in COMMANDS or 0 in _key_positions(command, ["key"])


def are_keys(commands: Any, arguments: Any) -> Bools:
    """Return which values in an Arrow array of lists are keys, given a dictionary array of `COMMANDS`."""
    starts = np.asarray(arguments.offsets)
    codes = np.asarray(commands.indices)
    is_key = np.zeros(starts[-1], bool)
    for code in np.unique(codes):
        command = commands.dictionary[code].as_py()
        rows = np.flatnonzero(codes == code)
        if command in _KEY_POSITIONS:  # only the number of its arguments matters
            counts = starts[rows + 1] - starts[rows]
            for count in np.unique(counts):
                is_key[starts[rows[counts == count], None] + np.arange(count)[_KEY_POSITIONS[command]]] = True
        else:
            calls = zip(starts[rows].tolist(), arguments.take(rows).to_pylist(), strict=True)
            is_key[[start + position for start, words in calls for position in _key_positions(command, words)]] = True
    return is_key


def _key_positions(command: str, arguments: list[str]) -> Sequence[int]:
    """Return the positions of the keys among the arguments of one of the `COMMANDS`.

    Examples
    --------
    >>> [*_key_positions("MSET", ["a", "1", "b", "2"])], [*_key_positions("XREAD", ["streams", "a", "b", "0", "0"])]
    ([0, 2], [1, 2])
    """
    positions = range(len(arguments))
    if command in _KEY_POSITIONS:
        return positions[_KEY_POSITIONS[command]]
    if command in _COUNT_POSITIONS:
        count, *_ = arguments[_COUNT_POSITIONS[command] :] or [""]
        destination = [0] if command.endswith("STORE") else []
        return [*destination, *positions[_COUNT_POSITIONS[command] + 1 :][: int(count)]] if count.isdecimal() else []
    options = [word.upper() for word in (*arguments[_FIRST_OPTIONS[command] :], "STREAMS")]
    keys_and_ids = positions[_FIRST_OPTIONS[command] + options.index("STREAMS") + 1 :]
    return keys_and_ids[: len(keys_and_ids) // 2]
