"""Present a bill as clauses, as sentences and as a table."""

from collections.abc import Mapping, Sequence

from ...._base.terminal import table_text, wrap
from ...wording.text import joined, listed, money
from ..state.bill import PART_LABELS, Bill, combined

MAX_UNPRICED_LISTED = 4

ASSUMED_PRICE_REMARK = "assumed node price"


def unpriced_text(unpriced: Sequence[str]) -> str:
    """Name what has no price. Parts of the same component share its name.

    Examples
    --------
    >>> unpriced_text(["storage of db", "traffic of db"]), unpriced_text(["storage", "traffic"])
    ('storage and traffic of db', 'storage and traffic')
    """
    parts_by_owner: dict[str, list[str]] = {}
    for name in unpriced:
        part, _, owner = name.partition(" of ")
        parts_by_owner.setdefault(owner, []).append(part)
    names = parts_by_owner.pop("", [])
    if len(names) > MAX_UNPRICED_LISTED:
        return f"{len(names):,} components"
    owners_by_parts: dict[str, list[str]] = {}
    for owner, parts in parts_by_owner.items():
        owners_by_parts.setdefault(listed(parts), []).append(owner)
    for parts_text, owners in owners_by_parts.items():
        owners_text = f"{len(owners):,} components" if len(owners) > MAX_UNPRICED_LISTED else listed(owners)
        names.append(f"{parts_text} of {owners_text}")
    return listed(names) if names else ""


def with_caveats(cost_text: str, bill: Bill, *remarks: str, node_price: str = "") -> str:
    """Add some remarks to a cost, that it rests on an assumed price, and what it leaves out."""
    if bill.has_assumed_price:
        remarks += (f"assumed {node_price}/node" if node_price else ASSUMED_PRICE_REMARK,)
    text = f"{cost_text} ({'; '.join(remarks)})" if remarks else cost_text
    return f"{text}, excluding {unpriced_text(bill.unpriced)}" if bill.unpriced else text


def parts_text(bill: Bill, currency: str) -> str:
    """Write the cost of each part.

    Examples
    --------
    >>> parts_text(Bill({"nodes": 5000.0, "io": 120.0}), "USD")
    'nodes $5,000, I/O $120'
    """
    return ", ".join(f"{PART_LABELS[part]} {money(cost, currency)}" for part, cost in bill.parts.items())


def basis_text(bill: Bill) -> str:
    """Name the kinds of prices that a bill uses."""
    return f"Price basis: {listed(bill.basis)}." if bill.basis else ""


def basis_and_exclusions_text(bill: Bill) -> str:
    """Write the price basis of a bill, and what it leaves out."""
    return joined(basis_text(bill), f"Not priced: {unpriced_text(bill.unpriced)}." if bill.unpriced else "")


def table(bills: Mapping[str, Bill], whole: Bill, currency: str) -> str:
    """Format the cost of each component by part for a terminal. Empty if nothing has a price."""
    if not whole.total:
        return ""
    rows = [*bills.values(), combined(bills.values())] if len(bills) > 1 else [whole]
    columns = {"cost per year": [*bills, "total"] if len(bills) > 1 else [name or "cluster" for name in bills]}
    for part in whole.parts:
        columns[PART_LABELS[part]] = [money(bill.parts[part], currency) if part in bill.parts else "" for bill in rows]
    columns["total"] = [money(bill.total if bill.basis or bill.total else None, currency) for bill in rows]
    return "\n".join(filter(None, [table_text(columns.items()), wrap(basis_and_exclusions_text(whole))]))
