"""Turns Stripe's events into entries. An entry is named after Stripe's object, because several events report it."""

import re
from decimal import Decimal
from typing import Any

from .cards import Cards, Entry
from .settings import CENT, CUSTOMER_NAME, CUSTOMERS

# Earlier versions report the uncaptured part of an authorization as a refund.
API_VERSION_MIN = "2025-03-31"


class UnsupportedVersion(Exception):
    pass


def euros(cents: int) -> Decimal:
    return cents * CENT


def payment_entries(charge: dict[str, Any]) -> list[Entry]:
    customer = charge["metadata"].get("customer", "")
    wallet = CUSTOMERS + customer if re.fullmatch(CUSTOMER_NAME, customer) else None
    cents = charge["amount_captured"]
    return [Entry(f"payment/{cents}", "Card payment", wallet=wallet, captured=euros(cents))]


def refund_entries(refund: dict[str, Any]) -> list[Entry]:
    # A pending refund counts at once, so that the customer cannot spend the money in the meantime.
    entries = [Entry(refund["id"], "Card refund", -euros(refund["amount"]))]
    if refund["status"] in ("failed", "canceled"):
        entries.append(Entry(f"{refund['id']}/failed", "Failed card refund", euros(refund["amount"])))
    return entries


def dispute_entries(dispute: dict[str, Any]) -> list[Entry]:
    # The status does not say what moved. An inquiry moves nothing, and a lost dispute can return a part.
    changes = sorted(dispute["balance_transactions"], key=lambda change: change["amount"])
    return [Entry(change["id"], "Card dispute", euros(change["amount"]), euros(change["fee"])) for change in changes]


def handle(cards: Cards, event: dict[str, Any]) -> None:
    kind, subject = event["type"], event["data"]["object"]
    if (version := event["api_version"] or "") < API_VERSION_MIN:
        raise UnsupportedVersion(f"the endpoint needs Stripe API version {API_VERSION_MIN} or later, not {version!r}")
    is_capture = kind in ("charge.succeeded", "charge.captured") or (
        kind == "charge.updated" and "amount_captured" in event["data"].get("previous_attributes", {})
    )
    if is_capture and subject["status"] == "succeeded" and subject["amount_captured"]:
        charge, entries = subject["id"], payment_entries(subject)
    elif kind.startswith("refund.") and subject["charge"]:
        charge, entries = subject["charge"], refund_entries(subject)
    elif kind.startswith("charge.dispute."):
        charge, entries = subject["charge"], dispute_entries(subject)
    else:
        return
    if any(part["currency"] != "eur" for part in [subject, *subject.get("balance_transactions", [])]):
        cards.flag_currency(charge, event["id"])
        return
    for entry in entries:
        cards.book(charge, entry)
