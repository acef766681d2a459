"""The record of how the file of a trace was read."""

from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

MAX_SHOWN_LENGTH = 60
MAX_SHOWN_FIELDS = 40
MAX_SHOWN_SITES = 5

SITE_AND_PATH = ("site", "path")
"""The fields of the key in an access log that names its sites."""


class Role(NamedTuple):
    """The fields from which a role was read, and whether the reader has chosen them."""

    name: str
    fields: tuple[str, ...]
    is_guessed: bool = True


class Origin(NamedTuple):
    """How the file of a trace was read. For several files, it describes the first.

    Attributes
    ----------
    format : str
        A format of `Trace.read`. It is empty for a trace that does not come from a file.
    roles : tuple
        The `name`, the `fields` and `is_guessed` of each role that was read. A binary format has none.
    example_key : str
        The first key.
    left_out : tuple of str
        The fields that have no role.
    """

    format: str = ""
    roles: tuple[Role, ...] = ()
    example_key: str = ""
    left_out: tuple[str, ...] = ()
    unread_clock: str = ""
    """A field without a role whose values advance like dates or Unix times."""
    time_unit: float = 0.0
    """The seconds per number, if the unit of the times was guessed from their digits."""
    date_order: str = ""
    """The order of dates such as 03/05/2026."""
    lacks_zone: bool = False
    database: str = ""
    """The Redis database whose keys keep their names."""
    declared_names: str = ""
    """What the directive "#Fields:" calls the numbered fields that were read."""
    positions: str = ""
    """Where the numbered fields of a line stand, if quoted texts count as one."""
    is_http: bool = False
    count_option: str = "auto"
    """The option of `Trace` that says which requests count."""
    sites: tuple[str, ...] = ()
    """The sites with which the keys of an access log begin, if it has several."""

    def fields_of(self, role: str) -> tuple[str, ...]:
        """Return the fields of a role, such as "key". There are none if it was not read."""
        return next((other.fields for other in self.roles if other.name == role), ())

    def with_roles(self, *roles: Role) -> Origin:
        """Return the record with other fields for some roles."""
        role_by_name = {role.name: role for role in (*self.roles, *roles)}
        return self._replace(roles=tuple(role_by_name.values()))

    @property
    def assumption(self) -> str:
        """What the hits of an HTTP log assume, because no log can show it. It is empty for other logs."""
        if not self.is_http:
            return ""
        keys = "paths" if self.fields_of("key") == ("path",) else "keys"
        return f"every response can be stored, and equal {keys} are one object"

    def http_advice(self, name_of: Callable[[str], str]) -> str:
        """Return sentences on the sites and the status of an HTTP log. `name_of` spells the option of a role."""
        sentences = []
        if self.sites:
            sites = listed(map(shown_name, self.sites), MAX_SHOWN_SITES)
            sentences.append(
                f"Each site has its own objects: {sites}. If these are servers of one site, name the field of the "
                f"path with {name_of('key')}."
            )
        if self.is_http and not self.fields_of("status"):
            sentences.append(
                f"No status was read, so errors can hit, and a range or a 304 can look like a small object. Name its "
                f"field with {name_of('status')}."
            )
        return " ".join(sentences)

    def to_dict(self) -> dict[str, Any]:
        """Return the record as ``mrc --json`` prints it."""
        return {
            "format": self.format,
            "roles": {role.name: {"fields": list(role.fields), "guessed": role.is_guessed} for role in self.roles},
            "example_key": self.example_key,
            "left_out": list(self.left_out),
        }

    def describe(self) -> str:
        """Return sentences that continue "The file was"."""
        roles = [
            f"{role.name} from {' + '.join(map(shown_name, role.fields))}{' (guessed)' if role.is_guessed else ''}"
            for role in self.roles
        ]
        sentences = [f"read as {self.format}{': ' if roles else ''}{', '.join(roles)}."]
        if self.example_key:
            sentences.append(f"The first key is {shown(self.example_key)}.")
        if self.left_out:
            sentences.append(f"Fields left out: {listed(map(shown_name, self.left_out))}.")
        return " ".join(sentences)


def shortened(value: Any) -> str:
    """Return a value of a log as a short text."""
    text = value.decode(errors="replace") if isinstance(value, bytes) else str(value)
    return text if len(text) <= MAX_SHOWN_LENGTH else f"{text[: MAX_SHOWN_LENGTH - 3]}..."


def shown(value: Any) -> str:
    r"""Quote a value of a log. Its control characters could otherwise command a terminal.

    Examples
    --------
    >>> print(shown("\x1b[2Jcart"))
    '\x1b[2Jcart'
    """
    return repr(shortened(value))


def shown_name(name: Any) -> str:
    """Return the name of a field, in quotes only if it has a control character."""
    return shortened(name) if str(name).isprintable() else shown(name)


def listed(texts: Iterable[str], limit: int = MAX_SHOWN_FIELDS) -> str:
    """Join the first of some texts with commas."""
    items = list(texts)
    rest = f", and {len(items) - limit:,} more" if len(items) > limit else ""
    return ", ".join(items[:limit]) + rest
