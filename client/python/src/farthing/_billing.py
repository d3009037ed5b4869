"""Billing writes and lookups."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from operator import attrgetter
from typing import Any, TypeVar

from . import _billing_wire as wire
from . import _wire, errors, ids
from ._batcher import BYTES_MAX, ITEMS_MAX, Method, Part
from ._core import check_size
from ._failure import ARCHIVE_REASONS
from ._proto import billing_pb2 as pb
from ._references import GET_ACCOUNTS, References
from ._retries import Unknown
from .billing import (
    AccountRef,
    AccountResult,
    AccountUpdate,
    AccountView,
    Leg,
    NewAccount,
    Result,
    Transaction,
    TransactionResult,
    TransferView,
)

R = TypeVar("R", bound=Result)

_OPEN = Method("Billing/OpenAccounts", pb.AccountResults, attrgetter("results"), weight_max=1000)
_UPDATE = Method("Billing/UpdateAccounts", pb.AccountResults, attrgetter("results"), weight_max=1000)
_CREATE = Method("Billing/CreateTransactionsStream", pb.TransactionsReply, attrgetter("results"))
_TRANSFERS = Method("Billing/GetTransfers", pb.TransferPage, attrgetter("transfers"), weight_max=1000)


class BillingCalls(References):
    async def open_accounts(
        self, accounts: Iterable[NewAccount], *, deadline_s: float | None = None
    ) -> list[AccountResult]:
        """Opens up to 1,000 accounts independently. It is safe to repeat."""
        items = list(accounts)
        numbers, deadline_s = await self._resolve_currencies([item.ledger for item in items], deadline_s, {})
        request = pb.OpenAccountsRequest(accounts=[wire.account_to(item, numbers) for item in items])
        names = [it.name or it.id for it in request.accounts]
        return await self._write(_OPEN, request, names, len(names), wire.account_result, deadline_s)

    async def update_accounts(
        self, updates: Iterable[AccountUpdate], *, deadline_s: float | None = None
    ) -> list[AccountResult]:
        """Applies up to 1,000 updates independently, each at most once."""
        request = pb.UpdateAccountsRequest(updates=[wire.update_to(it) for it in updates])
        keys = [it.key for it in request.updates]
        return await self._write(_UPDATE, request, keys, len(keys), wire.account_result, deadline_s)

    async def create_transactions(
        self, transactions: Iterable[Transaction], *, deadline_s: float | None = None
    ) -> list[TransactionResult]:
        """Applies transactions independently, each at most once. With their legs, they number at most 8,189."""
        items = list(transactions)
        legs = [leg for it in items for leg in it.legs]
        weight = len(items) + sum(
            [1 + len(leg.fallback_accounts or ()) + len(leg.shares or ()) + (leg.kind == "settle") for leg in legs]
        )
        check_size("transactions and legs", weight, ITEMS_MAX)
        # A leg's ledger is only checked against its accounts, so a remembered one cannot redirect a payment.
        ledgers = [leg.ledger for leg in legs]
        numbers, deadline_s = await self._resolve_currencies(ledgers, deadline_s, self._ledger_numbers)
        request = wire.transactions_to(items, numbers)
        return await self._write(
            _CREATE, request, [it.key for it in items], weight, wire.transaction_result, deadline_s
        )

    async def transact(
        self,
        key: str,
        *legs: Leg,
        description: str = "",
        metadata: Mapping[str, str] | None = None,
        quantities: Mapping[str, int] | None = None,
        used_at: int | datetime | None = None,
        spenders: Sequence[str] = (),
        deadline_s: float | None = None,
    ) -> TransactionResult:
        """Applies one transaction at most once. Raises Declined, KeyConflict or Refused unless it succeeds."""
        transaction = Transaction(
            key, legs, description, metadata or {}, quantities=quantities, used_at=used_at, spenders=spenders
        )
        [result] = await self.create_transactions([transaction], deadline_s=deadline_s)
        return result.check()

    async def identify(self, *, deadline_s: float | None = None) -> str:
        """This client's principal, such as ``client/shop``; empty without TLS."""
        reply, _ = await self._call("Billing/Identify", pb.IdentifyRequest(), pb.IdentifyReply, self._until(deadline_s))
        return str(reply.principal)

    async def get_transactions(
        self, keys: Iterable[str], *, deadline_s: float | None = None
    ) -> list[TransactionResult]:
        """The results of up to 1,000 keys in the caller's key space. An unused one has the status ``key_not_found``."""
        request = pb.GetRequest(references=wire.several(keys))
        if not request.references:
            return []
        reply = await self._read("Billing/GetTransactions", request, pb.TransactionResults, self._until(deadline_s))
        return [wire.transaction_result(it, reply.log_index) for it in reply.results]

    async def get_accounts(
        self,
        accounts: Iterable[AccountRef],
        *,
        min_log_index: int | None = None,
        stale: bool = False,
        deadline_s: float | None = None,
    ) -> list[AccountView | None]:
        """Up to 1,000 accounts by name or id, in order; None where there is none."""
        found = await self._get(GET_ACCOUNTS, accounts, _wire.consistency_to(min_log_index, stale), deadline_s)
        return [wire.account_view(it) if it.HasField("account") else None for it in found]

    async def get_transfers(
        self,
        transfer_ids: Iterable[ids.Id | str],
        *,
        min_log_index: int | None = None,
        stale: bool = False,
        deadline_s: float | None = None,
    ) -> list[TransferView | None]:
        """Up to 1,000 transfers with their hold state and refunded amount, in order; None where there is none."""
        found = await self._get(_TRANSFERS, transfer_ids, _wire.consistency_to(min_log_index, stale), deadline_s)
        return [wire.transfer_view(it) if it.HasField("transfer") else None for it in found]

    async def _get(
        self, method: Method, wanted: Iterable[AccountRef], consistency: Any, deadline_s: float | None
    ) -> Any:
        request = pb.GetRequest(references=[wire.reference(it) for it in wire.several(wanted)], consistency=consistency)
        return (await self._lookup(method, request, len(request.references), self._until(deadline_s)))[0]

    async def _write(
        self,
        method: Method,
        request: Any,
        keys: list[str],
        weight: int,
        convert: Callable[[Any, int], R],
        deadline_s: float | None,
    ) -> list[R]:
        if not keys:
            return []

        def unknown(cause: str) -> errors.UnknownOutcome:
            return errors.UnknownOutcome([], cause, keys)

        part = Part(request.SerializeToString(), len(keys), weight, method.weight_max == 1)
        check_size("bytes", len(part.data), BYTES_MAX)
        (messages, reply), in_doubt = await self._batched(method, part, self._until(deadline_s), unknown)
        results = [convert(it, reply.log_index) for it in messages[:]]
        for result in results:
            check_retry(result, in_doubt, unknown)
        return results


def check_retry(result: Result, in_doubt: bool, unknown: Unknown) -> None:
    """A refusal covers only one attempt: a permission may have been withdrawn after an earlier one was applied."""
    if in_doubt and result.refusal and result.refusal.reason not in ARCHIVE_REASONS:
        raise unknown(f"a response was lost, and the retry was refused: {result.refusal}")
