"""A cache for functions whose arguments or results hold arrays that grow with the input.

A limit on the number of entries does not bound the memory, because one entry of a large cluster takes megabytes. All
functions that use `array_cache` therefore also share one limit in bytes.
"""

from collections import OrderedDict
from collections.abc import Callable, Hashable
from dataclasses import dataclass
from functools import cached_property, wraps
from threading import Lock
from typing import Any

import numpy as np

MAX_BYTES = 200_000_000
"""Enough for the loads of one cluster of any size in all its situations, which are reused most."""


class ArrayHolder:
    """A base class for objects whose attributes count towards the limit, as they are when the object is first cached.

    Other objects are not looked into. They are inputs, such as a trace, which the caller keeps alive anyway.
    """


@dataclass(eq=False, slots=True)
class CacheEntry:
    """One call of a function."""

    table: FunctionTable
    key: Hashable
    value: Any


class FunctionTable:
    """The entries of one function, by their arguments and from the least to the most recently used."""

    def __init__(self, maxsize: int) -> None:
        self.maxsize = maxsize
        self.by_key: dict[Hashable, CacheEntry] = {}
        self.by_use: OrderedDict[CacheEntry, None] = OrderedDict()


@dataclass(slots=True)
class RetainedObject:
    """An object that the cache keeps alive, the objects that it refers to, and the number of references to it."""

    value: object
    parts: tuple[object, ...]
    own_bytes: int
    references: int = 1


class CacheMemory:
    """The entries of several functions. An array counts once, however many arguments and results share it."""

    def __init__(self, max_bytes: int) -> None:
        self.max_bytes = max_bytes
        self.used_bytes = 0
        self._entries: OrderedDict[CacheEntry, None] = OrderedDict()
        self._objects: dict[int, RetainedObject] = {}
        self._lock = Lock()

    def cache[**P, T](self, maxsize: int) -> Callable[[Callable[P, T]], Callable[P, T]]:
        """Return a decorator that keeps at most `maxsize` results of a function, within the shared limit."""

        def decorate(function: Callable[P, T]) -> Callable[P, T]:
            table = FunctionTable(maxsize)

            @wraps(function)
            def cached_function(*args: P.args, **kwargs: P.kwargs) -> T:
                key = args, tuple(kwargs.items())
                entry = table.by_key.get(key)
                if entry is None:
                    entry = self._add(CacheEntry(table, key, function(*args, **kwargs)))
                else:
                    self._touch(entry)
                value: T = entry.value
                return value

            return cached_function

        return decorate

    def attach(self, holder: object, value: object) -> None:
        """Count a new attribute of an object, if the object is cached."""
        with self._lock:
            if (retained := self._objects.get(id(holder))) is not None:
                retained.parts += (value,)
                self._retain(value)
                self._shrink()

    def _shrink(self) -> None:
        while self.used_bytes > self.max_bytes:
            self._evict(next(iter(self._entries)))

    def _touch(self, entry: CacheEntry) -> None:
        with self._lock:
            if entry in self._entries:
                self._entries.move_to_end(entry)
                entry.table.by_use.move_to_end(entry)

    def _add(self, entry: CacheEntry) -> CacheEntry:
        """Store an entry and return it, or return the one that another thread has stored in the meantime."""
        with self._lock:
            stored_entry = entry.table.by_key.setdefault(entry.key, entry)
            if stored_entry is not entry:
                return stored_entry
            self._entries[entry] = None
            entry.table.by_use[entry] = None
            self._retain(entry.key)
            self._retain(entry.value)
            if len(entry.table.by_use) > entry.table.maxsize:
                self._evict(next(iter(entry.table.by_use)))
            self._shrink()
            return entry

    def _evict(self, entry: CacheEntry) -> None:
        del self._entries[entry]
        del entry.table.by_use[entry]
        del entry.table.by_key[entry.key]
        self._release(entry.key)
        self._release(entry.value)

    def _retain(self, value: object) -> None:
        if not isinstance(value, COUNTED_TYPES):
            return
        if id(value) in self._objects:
            self._objects[id(value)].references += 1
            return
        retained = _retained(value)
        self._objects[id(value)] = retained
        self.used_bytes += retained.own_bytes
        for part in retained.parts:
            self._retain(part)

    def _release(self, value: object) -> None:
        retained = self._objects.get(id(value))
        if retained is None:
            return
        retained.references -= 1
        if not retained.references:
            del self._objects[id(value)]
            self.used_bytes -= retained.own_bytes
            for part in retained.parts:
                self._release(part)


COUNTED_TYPES = (np.ndarray, tuple, ArrayHolder)


def _retained(value: object) -> RetainedObject:
    if isinstance(value, np.ndarray):
        if isinstance(value.base, np.ndarray):  # a view keeps the whole array alive
            return RetainedObject(value, (value.base,), 0)
        return RetainedObject(value, (), value.nbytes)
    parts = value if isinstance(value, tuple) else vars(value).values()
    return RetainedObject(value, tuple([part for part in parts if isinstance(part, COUNTED_TYPES)]), 0)


SHARED_MEMORY = CacheMemory(MAX_BYTES)
array_cache = SHARED_MEMORY.cache


def counted_property[T](method: Callable[[Any], T]) -> cached_property[T]:
    """Return a lazy attribute of an `ArrayHolder` that also counts if it is computed after the holder was cached."""

    @wraps(method)
    def compute(holder: ArrayHolder) -> T:
        value = method(holder)
        SHARED_MEMORY.attach(holder, value)
        return value

    return cached_property(compute)
