"""Account states, whole refunds, statements and the list of payouts. Times are in ns."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from operator import attrgetter
from typing import Any, Literal

from . import _billing_wire as wire
from ._batcher import Method
from ._billing import BillingCalls
from ._core import all_rows
from ._proto import lifecycle_pb2 as pb
from ._proto.billing_pb2 import TransactionResults
from ._proto.queries_pb2 import PageRequest
from ._queries import ANY_TRANSFER
from ._reports import ReportCalls
from .billing import AccountRef, BalanceChange, ByKey, TransactionResult
from .ids import Id
from .types import LedgerRef, Page, TransferFilter

# These requests have no list, so they cannot be merged.
_STATE = Method("Lifecycle/ChangeAccountState", TransactionResults, attrgetter("results"), weight_max=1)
_REFUND = Method("Lifecycle/RefundTransaction", TransactionResults, attrgetter("results"), weight_max=1)


@dataclass(frozen=True)
class StatementSummary:
    """The posted amounts of a whole period: closing_balance = opening_balance + credits - debits."""

    opening_balance: Decimal
    debits: Decimal
    credits: Decimal
    closing_balance: Decimal
    currency: str


@dataclass(frozen=True)
class StatementPage(Page[BalanceChange]):
    """Some rows of a statement."""

    rows: list[BalanceChange]
    summary: StatementSummary | None
    """The same on every page. None if the caller sees no such account."""


@dataclass(frozen=True)
class PayoutView:
    """A payout in a list. The parts of a ``divided`` one are listed too, so leave it out of sums."""

    id: int
    status: str
    debit_account_id: int
    ledger: int
    amount: Decimal
    currency: str
    payee_name: str
    payee_account: str
    remittance: str
    timestamp: int
    debit_account_name: str = ""
    rail: str = ""
    """The rail of its current or successful order."""
    attempts: int = 0
    last_failure: str = ""
    part_ids: Sequence[int] = ()
    """The payouts that a divided one became."""


class LifecycleCalls(BillingCalls, ReportCalls):
    async def change_account_state(
        self,
        key: str,
        account: AccountRef,
        action: Literal["freeze", "unfreeze", "close", "reopen"],
        *,
        sweep_to: AccountRef = "",
        description: str = "",
        metadata: Mapping[str, str] | None = None,
        deadline_s: float | None = None,
    ) -> TransactionResult:
        """Changes the state at most once. ``close`` moves the balance to ``sweep_to``. Raises as ``transact`` does."""
        request = pb.AccountStateChange(
            key=key,
            account=wire.reference(account),
            action=f"ACCOUNT_ACTION_{action.upper()}",
            sweep_to=wire.reference(sweep_to),
            description=description,
            metadata=metadata,
        )
        return (await self._write(_STATE, request, [key], 1, wire.transaction_result, deadline_s))[0].check()

    async def refund_transaction(
        self,
        key: str,
        original_id: Id | str | ByKey,
        *,
        incurred: bool = False,
        description: str = "",
        metadata: Mapping[str, str] | None = None,
        deadline_s: float | None = None,
    ) -> TransactionResult:
        """Refunds what remains of a transaction, given its key or any transfer id. Raises as ``transact`` does.

        ``incurred`` applies to every refund, as in Leg.
        """
        request = pb.TransactionRefund(key=key, incurred=incurred, description=description, metadata=metadata)
        if not isinstance(original_id, ByKey):
            request.original_id = wire.reference(original_id)
        elif original_id.index is None:
            request.original_key = original_id.key
        else:
            raise ValueError("a refund of a whole transaction takes no index; use Leg.refund for one payment")
        return (await self._write(_REFUND, request, [key], 1, wire.transaction_result, deadline_s))[0].check()

    async def list_statement_page(
        self,
        account: AccountRef,
        *,
        filter: TransferFilter = ANY_TRANSFER,
        posted_only: bool = False,
        include_reservations: bool = False,
        token: str = "",
        size: int = 0,
        reversed: bool = False,
    ) -> StatementPage:
        """One page of a statement. The filter's ``since`` and ``until`` set the period; other fields select rows.

        ``include_reservations`` also lists the holds that reserve funds for edges.
        """
        until = self._until(None)
        request = pb.ListStatementRequest(
            filter=await self._transfer_filter(filter, until, account),
            posted_only=posted_only,
            include_reservations=include_reservations,
            page=PageRequest(size=size, token=token, reversed=reversed),
        )
        reply = await self._read("Lifecycle/ListStatement", request, pb.StatementPage, until)
        return wire.view(StatementPage, reply, next=reply.next_page_token or None)

    def list_statement(self, /, account: AccountRef, **options: Any) -> AsyncIterator[BalanceChange]:
        """Every row of a statement. It takes the options of :meth:`list_statement_page`."""
        return all_rows(lambda token: self.list_statement_page(account, token=token, **options))

    async def list_payouts(
        self,
        account: AccountRef | None = None,
        *,
        status: str = "",
        ledger: LedgerRef = 0,
        size: int = 0,
        reversed: bool = False,
    ) -> AsyncIterator[PayoutView]:
        """The payouts that the caller may see, oldest first, including those of other clients."""
        request = pb.ListPayoutsRequest(
            account=wire.selector(account),
            status=status,
            ledger=await self._ledger_number(ledger),
            page=PageRequest(size=size, reversed=reversed),
        )
        async for page in self._pages("Lifecycle/ListPayouts", request, pb.PayoutPage):
            for payout in page.payouts:
                yield wire.view(PayoutView, payout)
