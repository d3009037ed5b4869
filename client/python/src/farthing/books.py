"""Reports for the month end. Every row is final, and the client's deadline applies to each page."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Sequence
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from typing import Any, Literal

from . import _billing_wire as wire
from ._proto import books_pb2 as pb
from ._proto.queries_pb2 import PageRequest
from ._reports import ReportCalls
from .billing import AccountRef
from .types import LedgerRef

ReportTime = str | int | date
"""A month such as ``"2026-12"``, a date, a datetime or a timestamp in ns. A naive datetime is in the report's zone."""


@dataclass(frozen=True)
class ReportAccounts:
    """Which accounts a report covers, and how it groups them. A ledger or code of 0 means any."""

    account: AccountRef | None = None
    name_prefix: str = ""
    ledger: LedgerRef = 0
    code: int = 0
    group_by: Literal["ledger", "code", "name", "account"] = "ledger"
    name_depth: int = 1
    account_key: str = ""
    """A key of account metadata. An account that has it is grouped by its value."""


@dataclass(frozen=True)
class ReportRange:
    """A span of time, and its periods."""

    since: ReportTime | None = None
    until: ReportTime | None = None
    """A month or day is included in full, and any other time is excluded. None means now."""
    period: Literal["", "hour", "day", "month"] = ""
    time_zone: str = ""
    """An IANA name, such as ``Europe/Berlin``; empty means UTC."""


@dataclass(frozen=True)
class ReportProgress:
    """How far a report has got."""

    fraction: float
    """An estimate, which is 1 on the last page."""
    rows_read: int


@dataclass(frozen=True)
class PeriodRow:
    """closing_balance = opening_balance + credits - debits."""

    period: str
    """In local time, such as ``2026-12-01``; empty for the whole range."""
    start: int
    end: int
    ledger: int
    currency: str
    group: str
    account_id: int | None
    account_count: int
    opening_balance: Decimal
    debits: Decimal
    credits: Decimal
    closing_balance: Decimal


@dataclass(frozen=True)
class LiabilityRow:
    """balance = cash + credit + expired_credit + suspense + earned_by_streams - debt."""

    ledger: int
    currency: str
    group: str
    account_id: int | None
    account_count: int
    cash: Decimal
    credit: Decimal
    expired_credit: Decimal
    """Expired or revoked credit that had not left the wallets yet."""
    debt: Decimal
    balance: Decimal
    suspense: Decimal = Decimal(0)
    """Money that waited in suspense accounts. It is owed to customers, like cash."""
    earned_by_streams: Decimal = Decimal(0)
    """What streams had earned and not yet paid to their payees."""


@dataclass(frozen=True)
class UsageRow:
    """A refund counts in its own period, under the label, spender and metadata of its original."""

    period: str
    start: int
    end: int
    ledger: int
    currency: str
    group: str
    account_id: int | None
    label: str
    """Such as ``Payout``; empty for ordinary payments."""
    spender: str
    metadata: dict[str, str]
    transaction_id: int | None
    timestamp: int | None
    description: str
    transaction_count: int
    debits: Decimal
    """Net of refunds, as are the credits."""
    credits: Decimal
    refunded_debits: Decimal
    refunded_credits: Decimal
    net: Decimal
    balance: Decimal | None
    """For one account: its opening balance plus the net amounts up to this row.

    None once a time of use has moved a transaction to another period."""
    quantities: dict[str, int] = field(default_factory=dict)
    """Net of those of refunds, so a sum may be negative."""
    paid_by_credit: Decimal = Decimal(0)
    """The part of the charges that granted credit paid, net of refunds."""


@dataclass(frozen=True)
class UsagePage:
    """Some rows of a usage report. It may be empty and not be the last."""

    rows: list[UsageRow]
    next: str | None
    progress: ReportProgress
    opening_balance: Decimal | None
    """For one account. It is the same on every page, as is the closing balance."""
    closing_balance: Decimal | None


@dataclass(frozen=True)
class JournalLine:
    """One line of a balanced entry for a general ledger."""

    entry: str
    date: str
    ledger: int
    currency: str
    kind: str
    """``account``, ``debt``, ``rounding``, or ``other`` for the accounts that the report does not cover."""
    account: str
    debit: Decimal
    credit: Decimal


OnProgress = Callable[[ReportProgress], None]
ALL_ACCOUNTS = ReportAccounts()
ALL_TIME = ReportRange()


class BookCalls(ReportCalls):
    async def list_periods(
        self,
        accounts: ReportAccounts = ALL_ACCOUNTS,
        range: ReportRange = ALL_TIME,
        *,
        size: int = 1000,
        progress: OnProgress | None = None,
    ) -> AsyncIterator[PeriodRow]:
        """Opening and closing balances by period. Its cost does not depend on the number of transfers."""
        request = pb.ListPeriodsRequest(accounts=await self._report_accounts(accounts), range=range_to(range))
        async for page in self._report("ListPeriods", request, pb.PeriodPage, size, progress):
            for row in page.rows:
                yield wire.view(PeriodRow, row)

    async def list_liabilities(
        self,
        accounts: ReportAccounts = ALL_ACCOUNTS,
        *,
        as_of: ReportTime | None = None,
        time_zone: str = "",
        size: int = 1000,
        progress: OnProgress | None = None,
    ) -> AsyncIterator[LiabilityRow]:
        """Cash, credit and debt at the end of a month or day, or just before a time.

        Without an account, prefix or code, it covers all wallets.
        """
        request = pb.ListLiabilitiesRequest(
            accounts=await self._report_accounts(accounts), as_of=_time(as_of), time_zone=time_zone
        )
        async for page in self._report("ListLiabilities", request, pb.LiabilityPage, size, progress):
            for row in page.rows:
                yield wire.view(LiabilityRow, row)

    async def list_usage_page(
        self,
        accounts: ReportAccounts = ALL_ACCOUNTS,
        range: ReportRange = ALL_TIME,
        *,
        by_transaction: bool = False,
        by_spender: bool = False,
        spender_prefix: str = "",
        by_booking_time: bool = False,
        only_paid_quantities: bool = False,
        metadata_keys: Sequence[str] = (),
        token: str = "",
        size: int = 1000,
    ) -> UsagePage:
        """One page of sums of transfers, net of refunds. With one account, it is a summarised statement.

        ``spender_prefix``, such as ``key:``, groups by the first label that starts with it.
        Periods follow times of use. A statement needs ``by_booking_time``, which ignores them.
        ``only_paid_quantities`` leaves out the quantities that a row's group was paid for.
        """
        request = pb.ListUsageRequest(
            accounts=await self._report_accounts(accounts),
            range=range_to(range),
            by_transaction=by_transaction,
            by_spender=by_spender,
            spender_prefix=spender_prefix,
            by_booking_time=by_booking_time,
            only_paid_quantities=only_paid_quantities,
            metadata_keys=wire.several(metadata_keys),
            page=PageRequest(size=size, token=token),
        )
        page = await self._read("Books/ListUsage", request, pb.UsagePage)
        return wire.view(UsagePage, page, next=page.next_page_token or None)

    async def list_usage(
        self,
        /,
        accounts: ReportAccounts = ALL_ACCOUNTS,
        range: ReportRange = ALL_TIME,
        *,
        progress: OnProgress | None = None,
        **options: Any,
    ) -> AsyncIterator[UsageRow]:
        """Every row of a usage report. It takes the options of :meth:`list_usage_page`."""
        token: str | None = ""
        while token is not None:
            page = await self.list_usage_page(accounts, range, token=token, **options)
            if progress:
                progress(page.progress)
            for row in page.rows:
                yield row
            token = page.next

    async def list_journal(
        self,
        accounts: ReportAccounts = ALL_ACCOUNTS,
        range: ReportRange = ALL_TIME,
        *,
        include_opening: bool = False,
        decimals: int | None = None,
        size: int = 1000,
        progress: OnProgress | None = None,
    ) -> AsyncIterator[JournalLine]:
        """An entry for each period and ledger, with a line for each group. By default, accounts are grouped by name."""
        request = pb.ListJournalRequest(
            accounts=await self._report_accounts(accounts),
            range=range_to(range),
            include_opening=include_opening,
            decimals=decimals,
        )
        async for page in self._report("ListJournal", request, pb.JournalPage, size, progress):
            for line in page.lines:
                yield wire.view(JournalLine, line)

    async def export_journal(
        self,
        format: Literal["csv", "csv-raw", "hledger"],
        accounts: ReportAccounts = ALL_ACCOUNTS,
        range: ReportRange = ALL_TIME,
        *,
        include_opening: bool = False,
        decimals: int | None = None,
        size: int = 1000,
        progress: OnProgress | None = None,
    ) -> str:
        """The lines of :meth:`list_journal` as a file. ``csv`` is escaped for spreadsheets; ``csv-raw`` is exact."""
        if not format:
            raise ValueError("the format must be csv, csv-raw or hledger")
        request = pb.ListJournalRequest(
            accounts=await self._report_accounts(accounts),
            range=range_to(range),
            include_opening=include_opening,
            decimals=decimals,
            format=format,
        )
        pages = self._report("ListJournal", request, pb.JournalPage, size, progress)
        return "".join([page.text async for page in pages])

    async def _report_accounts(self, accounts: ReportAccounts) -> pb.ReportAccounts:
        return pb.ReportAccounts(
            account=wire.selector(accounts.account),
            name_prefix=accounts.name_prefix,
            ledger=await self._ledger_number(accounts.ledger),
            code=accounts.code,
            group_by=f"GROUPING_{accounts.group_by.upper()}",
            name_depth=accounts.name_depth,
            account_key=accounts.account_key,
        )

    async def _report(
        self, method: str, request: Any, reply: Any, size: int, progress: OnProgress | None
    ) -> AsyncIterator[Any]:
        request.page.size = size
        async for page in self._pages(f"Books/{method}", request, reply):
            if progress:
                progress(wire.view(ReportProgress, page.progress))
            yield page


def _time(time: ReportTime | None) -> str:
    if isinstance(time, date):
        return time.isoformat()
    return "" if time is None else str(time)


def range_to(it: ReportRange) -> pb.ReportRange:
    return pb.ReportRange(since=_time(it.since), until=_time(it.until), period=it.period, time_zone=it.time_zone)
