"""Credit grants, spending limits and low-balance alerts. See docs/coding/wallets.md. Times are in ns."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal
from operator import attrgetter
from typing import Literal

from . import _billing_wire as wire
from ._batcher import Method
from ._billing import BillingCalls
from ._proto import wallets_pb2 as pb
from ._proto.billing_pb2 import TransactionResults
from ._time import EPOCH, nanoseconds
from .billing import AccountRef, Money, SpendingLimit, TransactionResult
from .ids import Id

Period = Literal["hour", "day", "week", "month", "lifetime"]

_CHANGE = Method("Wallets/ChangeWallets", TransactionResults, attrgetter("results"), weight_max=1000)


@dataclass(frozen=True)
class GrantCredit:
    """Moves credit into a wallet. The result's transfer id is the id of the grant."""

    key: str
    account: AccountRef
    amount: Money
    _: KW_ONLY
    from_account: AccountRef
    """It pays for the credit, and by default gets back what is not used."""
    expires_at: int | datetime | None = None
    expires_in_s: int | None = None
    priority: int | None = None
    """0 to 100, and 50 by default. Lower numbers are spent first."""
    payee: AccountRef | None = None
    """What the credit may pay: an account, or a name prefix such as ``revenue:``. This or ``payees`` is required."""
    payees: Sequence[AccountRef] = ()
    """Further accounts and prefixes; at most 8 with ``payee``."""
    description: str = ""
    metadata: Mapping[str, str] = field(default_factory=dict)
    remainder_to: AccountRef | None = None
    """For sold credit: the account that receives what expires or is revoked. Only such a grant can be refunded."""
    suspense_account: AccountRef | None = None
    """It receives the amount, as cash, if the wallet cannot take the grant."""
    starts_at: int | datetime | None = None
    """It is booked now, and can be spent from this time. ``expires_in_s`` counts from here."""


@dataclass(frozen=True)
class RevokeCredit:
    """Returns what is neither spent nor held to the account that funded the grant, or to its ``remainder_to``."""

    key: str
    grant_id: Id | str
    _: KW_ONLY
    account: AccountRef | None = None
    """If set, the grant must belong to this wallet."""
    description: str = ""
    metadata: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class SetLimit:
    """Sets a spending limit of an account, or of one of its spenders.

    An amount of None removes the limit. With ``spent`` or ``thresholds``, it keeps the amount instead.
    """

    key: str
    account: AccountRef
    amount: Money | None
    period: Period
    _: KW_ONLY
    spender: str = ""
    """A label, or a client such as ``client/agent``."""
    anchor: int | datetime = 0
    """The start of any one window; 0 follows the calendar. A datetime needs a time zone."""
    utc_offset_minutes: int | None = None
    """By default, the offset of a datetime anchor. It does not follow daylight saving time."""
    thresholds: Sequence[int] | None = None
    """Up to 8 percentages of the amount, at which it emits ``limit.threshold_reached``. None keeps them."""
    spent: Money | None = None
    """Sets the counter of the current window; ``"0"`` resets it. None keeps it."""


@dataclass(frozen=True)
class SetAlert:
    """Emits ``wallet.low_balance`` when posted funds plus the overdraft limit fall below the threshold.

    A threshold of ``"0"`` removes the alert.
    """

    key: str
    account: AccountRef
    below: Money
    rearm_at: Money | None = None
    """Funds must reach this before the next event. By default, the threshold."""


WalletChange = GrantCredit | RevokeCredit | SetLimit | SetAlert


@dataclass(frozen=True)
class CreditGrant:
    """An unexpired grant."""

    id: int
    amount: Decimal
    remaining: Decimal
    """Neither spent nor held."""
    held: Decimal
    expires_at: int | None
    priority: int
    payee_id: int | None
    """The account, if the grant may pay exactly one."""
    remainder_to_id: int | None = None
    """None if the remainder returns to the account that funded the grant."""
    payees: Sequence[str] = ()
    """All that it may pay: account ids as UUID text, and name prefixes. If empty, any account."""
    starts_at: int | None = None
    """None if it started when it was granted."""


@dataclass(frozen=True)
class LowBalanceAlert:
    """A wallet's alert. While it is low, it emits no further event."""

    below: Decimal
    rearm_at: Decimal
    is_low: bool


@dataclass(frozen=True)
class WalletView:
    """An account's free cash and credit, with its grants in spending order."""

    account_id: int
    name: str
    currency: str
    cash: Decimal
    """Negative in debt."""
    credit: Decimal
    grants: list[CreditGrant]
    limits: list[SpendingLimit]
    alert: LowBalanceAlert | None


class WalletCalls(BillingCalls):
    async def change_wallets(
        self, changes: Iterable[WalletChange], *, deadline_s: float | None = None
    ) -> list[TransactionResult]:
        """Applies up to 1,000 independent changes in order, each at most once."""
        request = pb.ChangeWalletsRequest(changes=[_change_to(change) for change in changes])
        keys = [change.key for change in request.changes]
        return await self._write(_CHANGE, request, keys, len(keys), wire.transaction_result, deadline_s)

    async def change_wallet(self, change: WalletChange, *, deadline_s: float | None = None) -> TransactionResult:
        """Applies one change. Raises Declined or Refused unless it succeeds."""
        return (await self.change_wallets([change], deadline_s=deadline_s))[0].check()

    async def get_wallet(self, account: AccountRef, *, deadline_s: float | None = None) -> WalletView | None:
        """The wallet with the limits of all its spenders; None if the caller sees no such account."""
        request, until = pb.GetWalletRequest(account=wire.reference(account)), self._until(deadline_s)
        limits: list[SpendingLimit] = []
        while (reply := await self._read("Wallets/GetWallet", request, pb.GetWalletReply, until)).HasField("wallet"):
            wallet = reply.wallet
            limits += [wire.view(SpendingLimit, limit) for limit in wallet.limits]
            if not wallet.next_spender:
                return wire.view(WalletView, wallet, limits=limits)
            request.from_spender = wallet.next_spender
        return None


def _optional_account(account: AccountRef | None, name: str) -> str:
    if account == "":
        raise ValueError(f"{name} is empty; pass an account's name or id, or None")
    return wire.selector(account)


def _limit_to(change: SetLimit) -> pb.SpendingLimitChange:
    anchor, offset_minutes = change.anchor, change.utc_offset_minutes
    if isinstance(anchor, datetime):
        offset = anchor.utcoffset()
        if offset is None or anchor <= EPOCH:
            raise ValueError(f"the anchor {anchor} must have a time zone and be after 1970-01-01T00:00:00Z")
        if offset_minutes is None and offset:
            offset_minutes, seconds = divmod(offset, timedelta(minutes=1))
            if seconds:
                raise ValueError(f"the UTC offset of the anchor {anchor} must be whole minutes")
    return pb.SpendingLimitChange(
        period=change.period,
        spender=change.spender,
        amount=wire.money_to(change.amount),
        anchor=nanoseconds(anchor, "anchor"),
        utc_offset_minutes=offset_minutes,
        spent=wire.money_to(change.spent),
        thresholds=None if change.thresholds is None else pb.Thresholds(percents=wire.several(change.thresholds)),
    )


def _change_to(change: WalletChange) -> pb.WalletChange:
    match change:
        case GrantCredit():
            grant = pb.NewCreditGrant(
                from_account=wire.reference(change.from_account),
                amount=wire.money_to(change.amount),
                expires_at=None if change.expires_at is None else nanoseconds(change.expires_at, "expires_at"),
                starts_at=nanoseconds(change.starts_at, "starts_at"),
                expires_in_s=change.expires_in_s,
                priority=change.priority,
                payee=wire.selector(change.payee),
                payees=[wire.selector(payee) for payee in wire.several(change.payees)],
                remainder_to=_optional_account(change.remainder_to, "remainder_to"),
                suspense_account=_optional_account(change.suspense_account, "suspense_account"),
            )
            message = pb.WalletChange(grant=grant, description=change.description, metadata=change.metadata)
        case RevokeCredit():
            grant_id = wire.reference(change.grant_id)
            message = pb.WalletChange(revoke=grant_id, description=change.description, metadata=change.metadata)
        case SetLimit():
            message = pb.WalletChange(limit=_limit_to(change))
        case SetAlert():
            alert = pb.LowBalanceAlert(below=wire.money_to(change.below), rearm_at=wire.money_to(change.rearm_at))
            message = pb.WalletChange(alert=alert)
        case _:
            raise TypeError(f"expected GrantCredit, RevokeCredit, SetLimit or SetAlert, not {type(change).__name__}")
    message.key, message.account = change.key, wire.selector(change.account)
    return message
