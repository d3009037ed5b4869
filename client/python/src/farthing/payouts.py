"""Payouts to bank accounts, through the HTTP gateway. See docs/services/gateway.md."""

from __future__ import annotations

import os
from collections.abc import AsyncIterator
from dataclasses import asdict, dataclass, fields
from decimal import Decimal
from typing import Any
from urllib.parse import urlencode

from . import _billing_wire as wire
from . import errors, ids
from ._core import all_rows
from ._gateway import Gateway
from ._references import only_ledger
from ._waiting import BLOCKING, blocking, iterating
from .billing import AccountRef, Money
from .types import LedgerRef, Page


@dataclass(frozen=True)
class Party:
    """A bank account and its holder."""

    name: str
    account: str
    """An IBAN or account number."""
    bank: str = ""
    """A BIC or routing number; not needed with an IBAN."""


@dataclass(frozen=True, kw_only=True)
class PostalAddress:
    """An address in Latin script. The country is an ISO 3166-1 code, such as CH."""

    town: str
    country: str
    street: str = ""
    building_number: str = ""
    postal_code: str = ""
    region: str = ""


@dataclass(frozen=True)
class PayoutPart:
    """A part of a divided payout, which is paid separately."""

    status: str
    amount: Decimal
    rail: str | None
    last_failure: str | None


@dataclass(frozen=True)
class PayoutSummary:
    """A payout in a list."""

    id: int
    status: str
    """``ready``, ``sent``, ``review``, ``paid``, ``divided``, ``failed``, ``cancelled`` or ``returned``."""
    amount: Decimal
    currency: str
    debit_account_id: int
    payee_name: str
    payee_account: str
    remittance: str
    created_at: str
    """RFC 3339."""


@dataclass(frozen=True)
class Payout(PayoutSummary):
    """A payout and its progress."""

    rail: str | None
    last_failure: str | None
    """The most recent failure, which a later attempt may have overcome."""
    payee_address: PostalAddress | None
    reference: str | None
    parts: list[PayoutPart]


class AsyncPayouts(Gateway):
    """The asyncio form of Payouts. A cancelled write may still be applied."""

    async def create(
        self,
        key: str,
        debit: AccountRef,
        amount: Money,
        currency: str,
        *,
        payer: Party,
        payee: Party,
        payee_address: PostalAddress | None = None,
        remittance: str | None = None,
        reference: str | None = None,
        code: int | None = None,
        rail: str | None = None,
        expires_in_s: int | None = None,
        deadline_s: float | None = None,
    ) -> Payout:
        """Holds the funds and creates a payout, at most once per key. A repeat returns its current state.

        Workers keep trying for ``expires_in_s``, a day by default. Raises as ``Client.transact`` does.
        """
        body = {
            "debit_account": wire.reference(debit),
            "amount": wire.money_to(amount),
            "currency": currency,
            "payer": asdict(payer),
            "payee": asdict(payee),
            "payee_address": payee_address and asdict(payee_address),
            "remittance": remittance,
            "reference": reference,
            "code": code,
            "rail": rail,
            "deadline_s": expires_in_s,
        }
        given = {name: value for name, value in body.items() if value is not None}
        return await self._request(
            "/v1/payouts", _payout, deadline_s, lambda cause: errors.UnknownOutcome([], cause, [key]), given, key
        )

    async def get(self, payout_id: ids.Id | str, *, deadline_s: float | None = None) -> Payout | None:
        """One of this client's payouts; None if there is none."""
        try:
            return await self._request(f"/v1/payouts/{ids.format_id(payout_id)}", _payout, deadline_s)
        except errors.Refused as error:
            if error.reason != "NOT_FOUND":
                raise
            return None

    async def cancel(self, payout_id: ids.Id | str, *, deadline_s: float | None = None) -> Payout:
        """Releases the funds. It is safe to repeat. Raises Declined with ``not_cancellable`` once a bank has it."""
        number = ids.to_int(payout_id)
        path = f"/v1/payouts/{ids.format_id(number)}/cancel"
        return await self._request(path, _payout, deadline_s, lambda cause: errors.UnknownOutcome([number], cause))

    def list(
        self,
        /,
        account: AccountRef | None = None,
        *,
        status: str = "",
        ledger: LedgerRef = 0,
        size: int = 0,
        reversed: bool = False,
    ) -> AsyncIterator[PayoutSummary]:
        """This client's payouts that match all arguments, oldest first. The deadline applies to each page."""
        search = {
            "account": wire.selector(account),
            "status": status,
            "ledger": ledger,
            "limit": size,
            "order": "desc" if reversed else "",
        }

        async def page(cursor: str) -> Page[PayoutSummary]:
            # The gateway reads digits as a ledger's number.
            if isinstance(text := search["ledger"], str) and text and not text.isdigit():
                search["ledger"] = only_ledger(text, await self._currencies())
            query = urlencode({name: value for name, value in {**search, "cursor": cursor}.items() if value})
            return await self._request(f"/v1/payouts?{query}", _page, None)

        return all_rows(page)

    async def _currencies(self) -> dict[int, str]:
        """The currency of every ledger, by number."""

        async def page(cursor: str) -> Page[tuple[int, str]]:
            return await self._request(
                "/v1/ledgers" + (f"?{urlencode({'cursor': cursor})}" if cursor else ""), _ledgers, None
            )

        return {number: currency async for number, currency in all_rows(page)}


class _BlockingPayouts(AsyncPayouts):
    _waiter = BLOCKING


class Payouts:
    """The payouts of one API key's client. Any thread may use it, and it keeps no connection open.

    ``url`` is that of the gateway, and must be https except on loopback. ``ca`` replaces the system's trusted
    certificates: it is the path of a PEM file, or its bytes.
    """

    def __init__(
        self, url: str, api_key: str, *, ca: str | os.PathLike[str] | bytes | None = None, deadline_s: float = 10.0
    ) -> None:
        self._calls = _BlockingPayouts(url, api_key, ca=ca, deadline_s=deadline_s)

    create = blocking(AsyncPayouts.create)
    get = blocking(AsyncPayouts.get)
    cancel = blocking(AsyncPayouts.cancel)
    list = iterating(AsyncPayouts.list)


def _fields(kind: Any, body: Any) -> dict[str, Any]:
    """The JSON members that a dataclass has. A newer gateway may send more."""
    parsers: dict[Any, Any] = {"int": ids.parse_id, "Decimal": Decimal, "str": str}
    return {
        field.name: parsers[field.type](body[field.name]) if field.type in parsers else body.get(field.name)
        for field in fields(kind)
    }


def _payout(body: Any) -> Payout:
    values = _fields(Payout, body)
    values["parts"] = [PayoutPart(**_fields(PayoutPart, part)) for part in values["parts"] or ()]
    if address := values["payee_address"]:
        values["payee_address"] = PostalAddress(**_fields(PostalAddress, address))
    return Payout(**values)


def _ledgers(body: Any) -> Page[tuple[int, str]]:
    return Page([(row["number"], row["currency"] or "") for row in body["data"]], body["next_cursor"], 0)


def _page(body: Any) -> Page[PayoutSummary]:
    rows = [PayoutSummary(**_fields(PayoutSummary, {**row, "created_at": row["reserved_at"]})) for row in body["data"]]
    return Page(rows, body["next_cursor"], 0)
