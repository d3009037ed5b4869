"""A stand-in for Stripe. It keeps its own books, in cents, and signs webhooks with the fields that matter here."""

import csv
import json
import random
from contextlib import closing
from functools import partial
from http.client import HTTPConnection, HTTPException
from typing import Any
from uuid import uuid4

from stripe import WebhookSignature

from .stack import Stack

Event = dict[str, Any]
VERSION = "2026-09-30.endive"


def new_id(prefix: str) -> str:
    return f"{prefix}_{uuid4().hex}"


def event(kind: str, subject: dict[str, Any]) -> Event:
    return {"id": new_id("evt"), "object": "event", "api_version": VERSION, "type": kind, "data": {"object": subject}}


class Charge:
    """Each method changes the processor's balance, and returns the event that reports it."""

    def __init__(self, customer: str | None, currency: str = "eur") -> None:
        self.id, self.customer, self.currency = new_id("ch"), customer, currency
        self.amount = self.captured = self.fees = 0
        self.dispute_id = new_id("du")
        self.disputed: list[dict[str, Any]] = []

    def pay(self, cents: int, kind: str = "charge.succeeded") -> Event:
        """Captures a further amount. With 0 cents, the card is only authorized."""
        self.captured += cents
        self.amount += cents
        metadata = {} if self.customer is None else {"customer": self.customer}
        charge = {"id": self.id, "object": "charge", "currency": self.currency, "metadata": metadata}
        webhook = event(kind, charge | {"status": "succeeded", "captured": cents > 0, "amount_captured": self.captured})
        if kind == "charge.updated":
            webhook["data"]["previous_attributes"] = {"amount_captured": self.captured - cents}
        return webhook

    def refund(self, cents: int, status: str = "succeeded") -> Event:
        self.amount -= cents
        refund = {"id": new_id("re"), "object": "refund", "charge": self.id, "currency": self.currency}
        return event("refund.created", refund | {"amount": cents, "status": status})

    def fail(self, created: Event, status: str = "failed") -> Event:
        refund = created["data"]["object"]
        self.amount += refund["amount"]
        return event("refund.failed" if status == "failed" else "refund.updated", refund | {"status": status})

    def dispute(self, step: str, cents: int = 0, fee: int = 0) -> Event:
        self.amount += cents
        self.fees += fee
        if cents or fee:
            change = {"id": new_id("txn"), "object": "balance_transaction", "currency": "eur"}
            self.disputed.append(change | {"amount": cents, "fee": fee})
        dispute = {"id": self.dispute_id, "object": "dispute", "charge": self.id, "currency": self.currency}
        return event(f"charge.dispute.{step}", dispute | {"balance_transactions": list(self.disputed)})


def post(stack: Stack, body: bytes, signature: str) -> int:
    with closing(HTTPConnection(stack.url.removeprefix("http://"), timeout=60)) as connection:
        try:
            connection.request("POST", "/stripe", body, {"Stripe-Signature": signature})
            response = connection.getresponse()
            response.read()
        except (OSError, HTTPException) as error:
            raise ConnectionError(error) from error
    if response.status >= 500:
        raise ConnectionError(f"/stripe returned {response.status}")
    return response.status


def deliver(stack: Stack, webhook: Event) -> None:
    """Retries while the application or the cluster is down."""
    body = json.dumps(webhook)
    sign = partial(WebhookSignature.generate_signature_header, body, stack.settings["METERED_STRIPE_SECRET"])
    status = stack.wait_for("a webhook's response", lambda: post(stack, body.encode(), sign()))
    if status != 200:
        raise RuntimeError(f"/stripe returned {status} for {body}")


def month_of_webhooks(stack: Stack, customer: str) -> list[Event]:
    """Writes the processor's report of four payments, and returns each webhook twice, in random order."""
    charges = refunded, won, lost, unnamed = Charge(customer), Charge(customer), Charge(customer), Charge(None)
    webhooks = [charge.pay(2500) for charge in charges]
    webhooks += [refunded.refund(500), failing := refunded.refund(300), refunded.fail(failing), unnamed.refund(100)]
    webhooks += [won.dispute("funds_withdrawn", -2500, 2000), won.dispute("funds_reinstated", 2500)]
    webhooks += [lost.dispute("funds_withdrawn", -2500, 2000), lost.dispute("closed")]
    with (stack.directory / "stripe.csv").open("w", newline="", encoding="utf-8") as file:
        rows = csv.writer(file)
        rows.writerow(["charge", "customer", "amount", "fees"])
        rows.writerows([charge.id, charge.customer, charge.amount, charge.fees] for charge in charges)
    return random.sample(webhooks * 2, len(webhooks) * 2)
