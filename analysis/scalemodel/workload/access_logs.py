"""The requests of an access log. A key is a path, after its site if the log names several."""

from collections.abc import Iterator
from typing import Any

import numpy as np
lazy import pandas as pd
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from . import logs
from .columns import Columns
from .field_lines import FieldTable
from .field_positions import depends_on_request, well_formed
from .origin import SITE_AND_PATH, Origin, Role
from .responses import response_kinds
from .roles import RequestedFields
from .text_source import Source, line_blocks

_DOMAIN = r"(?:[\w-]+\.)+[a-z][a-z0-9-]*"
_SITE = (
    rf"(?i)(?:(?:^|[ :])(?P<domain>{_DOMAIN})\.?(?::\d+)?|(?:^| )(?P<name>[a-z][\w-]*):\d+)"
    r" (?:[0-9a-f:.]+,? )*[^ -]\S* - \S"
)
"""A site stands before the client, which may end a chain of addresses. It is a domain, or a name with a port.

The client's own name has no other field before the identity, which is a dash.
"""

_ORIGIN = Origin(
    roles=(
        Role("key", ("path",)),
        Role("size", ("bytes",)),
        Role("time", ("time",)),
        Role("operation", ("method",)),
        Role("status", ("status",)),
    ),
    is_http=True,
)


def read_access_log(source: Source, requested: RequestedFields) -> Iterator[Columns]:
    """Read an access log. A role that is named comes from those fields between spaces instead.

    Each key has its site, if its line has one, so that all files agree. `with_short_keys` removes an only site.
    """
    named = {role: fields for role, fields in requested.items() if fields}
    table = None

    def read_lines() -> Iterator[Any]:
        for lines in line_blocks(source):
            yield well_formed(lines) if named and depends_on_request(lines, named) else lines

    for lines in read_lines():
        entries = logs.parse_access(lines)
        if not len(entries.key):
            continue
        keys, sites = (entries.key, ()) if "key" in named else _with_sites(entries.key, entries.prefix)
        origin = _ORIGIN.with_roles(Role("key", SITE_AND_PATH)) if sites else _ORIGIN
        part = Columns(
            keys=pd.Series(keys, dtype="str"),
            sizes=entries.size,
            times=entries.time,
            writes=logs.is_write(entries.verb),
            responses=response_kinds(entries.verb, entries.status),
            origin=origin._replace(sites=sites if len(sites) > 1 else ()),
        )
        if named:
            request_lines = pc.ascii_trim_whitespace(logs.access_requests(lines))
            table = table or FieldTable(request_lines, named, lambda: map(logs.access_requests, read_lines()))
            fields = table.requests(request_lines)
            origin = part.origin.with_roles(*fields.origin.roles)._replace(positions=fields.origin.positions)
            part = part._replace(**fields.by_name(), origin=origin)
            if fields.responses is not None:
                methods = table.texts(request_lines, "operation") if "operation" in named else entries.verb
                statuses = table.texts(request_lines, "status") if "status" in named else entries.status
                part = part._replace(responses=response_kinds(methods, statuses))
        yield part


def _with_sites(paths: Any, prefixes: Any) -> tuple[Any, tuple[str, ...]]:
    """Put the site of each line before its path, and also return the sites. A whole URL has one already."""
    if pc.all(pc.match_substring_regex(prefixes, r"^\S+ - ")).as_py():
        return paths, ()
    encoded = prefixes.dictionary_encode()  # a client sends many requests
    matches = pc.extract_regex(encoded.dictionary, _SITE)
    if matches.null_count == len(matches):
        return paths, ()
    sites = pc.ascii_lower(pc.binary_join_element_wise(*matches.flatten(), ""))
    sites_and_paths = pc.binary_join_element_wise(sites.fill_null("").take(encoded.indices), paths, "")
    keys = pc.if_else(pc.starts_with(paths, "/"), sites_and_paths, paths)
    return keys, tuple(sorted(sites.drop_null().unique().to_pylist()))


def with_short_keys(names: Any, origin: Origin) -> tuple[Any, Origin]:
    """Return the distinct keys of a whole trace as paths, if it is an access log of one site. Other keys stay."""
    if origin.format != "access-log" or origin.fields_of("key") != SITE_AND_PATH:
        return names, origin
    keys = pa.array(names) if isinstance(names, np.ndarray) else names
    sites = pc.extract_regex(keys, r"^(?P<site>[\w.-]*)/").drop_null().flatten()[0].unique().to_pylist()
    origin = origin._replace(sites=tuple(sorted(filter(None, sites))) if len(sites) > 1 else ())
    if len(sites) != 1:
        return names, origin
    origin = origin.with_roles(Role("key", ("path",)))._replace(example_key=origin.example_key.removeprefix(sites[0]))
    return pc.replace_substring_regex(keys, r"^[\w.-]*/", "/", max_replacements=1), origin
