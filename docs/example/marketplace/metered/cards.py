"""Books card payments. A payment's wallet holds what remains of it after refunds and disputes.

The suspense account holds it instead until a wallet has accepted it, and bears what Stripe takes beyond the payment.
"""

import logging
from dataclasses import dataclass
from decimal import Decimal

from farthing import Declined, KeyConflict, Leg, Refused, TransferView

from .settings import CARD_FEES, CUSTOMERS, STRIPE, SUSPENSE, connect

ZERO = Decimal(0)
LOOKUP_KEYS = 8


@dataclass(frozen=True)
class Entry:
    """One change to a payment. It is booked once per name. A negative amount returns to the card."""

    name: str
    description: str
    amount: Decimal = ZERO
    fee: Decimal = ZERO
    wallet: str | None = None
    captured: Decimal = ZERO
    """The sum of the charge's captures so far. Only an increase is booked."""


@dataclass(frozen=True)
class Payment:
    """The transfers of one charge so far, and the key of its next transaction."""

    transfers: list[TransferView]
    next_key: str

    def has(self, name: str) -> bool:
        return any(row.metadata["entry"] == name for row in self.transfers)

    def wallet(self) -> str | None:
        credited = (row.credit_account_name for row in self.transfers)
        return next((account for account in credited if account.startswith(CUSTOMERS)), None)

    def total(self, name: str) -> Decimal:
        """Each transaction records Stripe's running totals, `captured` and `net`."""
        return Decimal(self.transfers[-1].metadata[name]) if self.transfers else ZERO

    def refundable(self, wallet: str) -> dict[int, Decimal]:
        """What the wallet still has of each transfer. Staff may have refunded some without Stripe."""
        credits = (row for row in self.transfers if row.credit_account_name == wallet)
        return {row.id: row.amount - (row.refunded or ZERO) for row in credits}

    def legs(self, entry: Entry, net: Decimal) -> list[Leg]:
        """Brings the wallet and the suspense account to their shares of the new net amount."""
        wallet, legs = self.wallet(), []
        share = max(net, ZERO) if wallet or entry.wallet else ZERO
        in_suspense = min(self.total("net"), ZERO) if wallet else self.total("net")
        if wallet:
            change = share - sum(self.refundable(wallet).values())
            legs = (
                self.refunds(wallet, -change) if change < 0 else [Leg.transfer(STRIPE, wallet, change, incurred=True)]
            )
        elif entry.wallet:
            # A wallet that cannot take the money sends a payment to suspense, and fails a release.
            legs = [Leg.transfer(STRIPE, entry.wallet, share, suspense_account=SUSPENSE if entry.captured else "")]
        return legs + from_stripe(SUSPENSE, net - share - in_suspense) + from_stripe(CARD_FEES, -entry.fee)

    def refunds(self, wallet: str, amount: Decimal) -> list[Leg]:
        """Unlike a transfer, a refund takes no bonus credit and does not count against the monthly limit."""
        legs = []
        for transfer_id, refundable in self.refundable(wallet).items():
            if part := min(amount, refundable):
                legs.append(Leg.refund(transfer_id, part, incurred=True))
                amount -= part
        return legs


def from_stripe(account: str, amount: Decimal) -> list[Leg]:
    debit, credit = (STRIPE, account) if amount > 0 else (account, STRIPE)
    return [Leg.transfer(debit, credit, abs(amount))] if amount else []


class Cards:
    def __init__(self) -> None:
        self.client = connect("cards")

    def read(self, charge: str) -> Payment:
        """A charge's transactions have the keys card/CHARGE/0, card/CHARGE/1 and so on."""
        first = 0
        transfer_ids: list[int] = []
        while True:
            keys = [f"card/{charge}/{number}" for number in range(first, first + LOOKUP_KEYS)]
            for key, result in zip(keys, self.client.get_transactions(keys), strict=True):
                if result.status == "key_not_found":
                    transfers = [row for row in self.client.get_transfers(transfer_ids) if row]
                    if len(transfers) < len(transfer_ids):
                        raise RuntimeError(f"cannot read the transfers of {charge}")
                    return Payment(transfers, key)
                transfer_ids += result.transfer_ids
            first += LOOKUP_KEYS

    def book(self, charge: str, entry: Entry) -> None:
        """Concurrent entries compete for the next key, so each is computed from all earlier ones."""
        metadata = {"charge": charge, "entry": entry.name} | ({"wallet": entry.wallet} if entry.wallet else {})
        while not (payment := self.read(charge)).has(entry.name):
            if entry.wallet and not entry.captured and payment.wallet():
                raise Declined("not_in_suspense", None)
            captured = max(entry.captured, payment.total("captured"))
            net = payment.total("net") + entry.amount + captured - payment.total("captured")
            metadata |= {"captured": str(captured), "net": str(net)}
            try:
                if legs := payment.legs(entry, net):
                    self.client.transact(payment.next_key, *legs, description=entry.description, metadata=metadata)
                return
            except KeyConflict:
                continue

    def release(self, charge: str, customer: str) -> None:
        """Moves what remains of a payment from suspense to a wallet. After a decline, it can be tried again."""
        if not self.read(charge).total("captured"):
            raise Declined("not_in_suspense", None)
        try:
            self.book(charge, Entry(f"release/{customer}", "Card payment", wallet=CUSTOMERS + customer))
        except Refused as refusal:
            if refusal.reason != "INVALID_FIELD":
                raise
            raise Declined("wallet_missing_or_closed", None) from refusal

    def flag_currency(self, charge: str, event: str) -> None:
        """The event lacks the value in euros, so a transfer of zero records it for an operator."""
        logging.error("event %s of %s is not in euros, so an operator must book it", event, charge)
        metadata = {"charge": charge, "event": event, "review": "currency"}
        self.client.transact(f"review/{event}", Leg.transfer(STRIPE, SUSPENSE, ZERO), metadata=metadata)
