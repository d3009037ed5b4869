"""Billing lists, totals and events. The client's deadline applies to each page."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime
from typing import Any, Literal

from . import _billing_wire as wire
from . import errors, ids
from ._core import all_rows
from ._proto import billing_pb2 as pb
from ._proto.decoded_pb2 import DecodedEventPage, PollDecodedEventsRequest
from ._proto.queries_pb2 import PageRequest
from ._queries import ANY_ACCOUNT, ANY_TRANSFER
from ._references import References
from ._time import nanoseconds
from .billing import AccountRef, AccountView, Event, Total, TransferView
from .types import AccountFilter, LedgerRef, Page, TransferFilter


class ReportCalls(References):
    async def list_accounts_page(
        self,
        *,
        name_prefix: str = "",
        metadata: Mapping[str, str] | None = None,
        filter: AccountFilter = ANY_ACCOUNT,
        token: str = "",
        size: int = 0,
        reversed: bool = False,
    ) -> Page[AccountView]:
        """One page of the accounts that match all arguments. A page may be empty and not be the last."""
        until = self._until(None)
        request = pb.ListAccountsRequest(
            filter=await self._account_filter(filter, until),
            name_prefix=name_prefix,
            metadata=metadata,
            page=PageRequest(size=size, token=token, reversed=reversed),
        )
        reply = await self._read("Billing/ListAccounts", request, pb.AccountPage, until)
        return Page(
            [wire.account_view(it) for it in reply.accounts], reply.next_page_token or None, reply.applied_index
        )

    def list_accounts(self, /, **options: Any) -> AsyncIterator[AccountView]:
        """Every matching account; options as of :meth:`list_accounts_page`."""
        return all_rows(lambda token: self.list_accounts_page(token=token, **options))

    async def list_transfers_page(
        self,
        account: AccountRef | None = None,
        *,
        metadata: Mapping[str, str] | None = None,
        refund_of: ids.Id | str | None = None,
        spender: str = "",
        filter: TransferFilter = ANY_TRANSFER,
        token: str = "",
        size: int = 0,
        reversed: bool = False,
    ) -> Page[TransferView]:
        """One page of the transfers that match all arguments, in log order.

        ``spender`` needs the wallet as ``account``. A page may be empty and not be the last.
        """
        until = self._until(None)
        request = pb.ListTransfersRequest(
            filter=await self._transfer_filter(filter, until, account),
            metadata=metadata,
            refund_of=wire.selector(refund_of),
            spender=spender,
            page=PageRequest(size=size, token=token, reversed=reversed),
        )
        reply = await self._read("Billing/ListTransfers", request, pb.TransferPage, until)
        rows = [wire.transfer_view(it) for it in reply.transfers]
        return Page(rows, reply.next_page_token or None, reply.applied_index)

    def list_transfers(self, /, account: AccountRef | None = None, **options: Any) -> AsyncIterator[TransferView]:
        """Every matching transfer; options as of :meth:`list_transfers_page`."""
        return all_rows(lambda token: self.list_transfers_page(account, token=token, **options))

    async def list_holds(self, account: AccountRef, *, size: int = 0) -> AsyncIterator[TransferView]:
        """An account's open holds, newest first."""
        request = pb.ListHoldsRequest(account=wire.reference(account), page=PageRequest(size=size))
        async for page in self._pages("Billing/ListHolds", request, pb.TransferPage):
            for row in page.transfers:
                yield wire.transfer_view(row)

    async def totals(
        self,
        *,
        ledger: LedgerRef = 0,
        code: int = 0,
        name_prefix: str = "",
        group_by: Literal["ledger", "code", "name", "account"] = "ledger",
        name_depth: int = 1,
        as_of: int | datetime = 0,
        size: int = 1000,
    ) -> list[Total]:
        """Summed balances just before ``as_of`` (ns; 0 = now), by ledger and group. A ledger or code of 0 means any."""
        request = pb.ListTotalsRequest(
            ledger=await self._ledger_number(ledger),
            code=code,
            name_prefix=name_prefix,
            group_by=f"GROUPING_{group_by.upper()}",
            name_depth=name_depth,
            as_of=nanoseconds(as_of, "as_of"),
            page=PageRequest(size=size),
        )
        totals: dict[tuple[int, str], Total] = {}
        async for page in self._pages("Billing/ListTotals", request, pb.TotalsPage):
            for row in page.rows:
                totals[row.ledger, row.group] = wire.total(row, totals.get((row.ledger, row.group)))
        return [totals[key] for key in sorted(totals)]

    async def events(
        self, after: int = 0, *, account: AccountRef | None = None, ledger: LedgerRef = 0, follow: bool = True
    ) -> AsyncIterator[Event]:
        """The events after a sequence, in order and across failovers. It waits for more unless ``follow`` is false.

        It raises if the cluster is unreachable for a whole deadline. Resume with the last sequence that you handled.
        """
        request = pb.PollEventsRequest(
            after_sequence=after,
            account=wire.selector(account),
            ledger=await self._ledger_number(ledger),
            size=1000,
            wait_ms=2000 if follow else 0,
        )
        async for event in self._poll_events("Billing/PollEvents", request, pb.EventPage, follow):
            yield wire.event(event)

    async def decoded_events(
        self,
        after: int = 0,
        *,
        account: AccountRef | None = None,
        ledger: LedgerRef = 0,
        kinds: Sequence[str] = (),
        name_prefixes: Sequence[str] = (),
        follow: bool = True,
    ) -> AsyncIterator[dict[str, Any]]:
        """One event per transaction, as ``decoded-event.schema.json`` describes it. Otherwise like ``events``.

        ``kinds`` has kinds, such as ``hold.expired``, or families, such as ``hold``.
        """
        if isinstance(kinds, str) or isinstance(name_prefixes, str):
            raise TypeError("kinds and name_prefixes must be lists of strings")
        request = PollDecodedEventsRequest(
            after_sequence=after,
            account=wire.selector(account),
            ledger=await self._ledger_number(ledger),
            kinds=kinds,
            name_prefixes=name_prefixes,
            size=1000,
            wait_ms=2000 if follow else 0,
        )
        async for event in self._poll_events("DecodedEvents/PollDecodedEvents", request, DecodedEventPage, follow):
            yield json.loads(event.json)

    async def _poll_events(self, method: str, request: Any, reply: Any, follow: bool) -> AsyncIterator[Any]:
        async def poll() -> Any:
            address = await self._router.leader(self._waiter, until)
            page = await self._router.attempt(self._waiter, address, method, request.SerializeToString(), reply, until)
            if page.last_sequence <= request.after_sequence:
                # A node that is cut off from its peers has nothing new either.
                await self._router.confirm(self._waiter, address, until)
            return page

        close_count = self._close_count
        while close_count == self._close_count:
            until = self._until(None)
            page, _ = await self._retry(poll, until)
            for event in page.events:
                await self._waiter.checkpoint()
                if close_count != self._close_count:
                    raise errors.Closed("the client was closed")
                yield event
            # A node that lags must not move the position back.
            request.after_sequence = max(request.after_sequence, page.last_sequence)
            if not follow and request.after_sequence >= page.newest_sequence:
                return
        raise errors.Closed("the client was closed")
