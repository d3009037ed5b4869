"""Named accounts, transactions and their results. Amounts are decimals in the ledger's unit, and times are in ns."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import Literal, TypedDict

from typing_extensions import Self, Unpack

from .errors import Archived, FarthingError, Refused, declined
from .ids import Id
from .types import Account, AccountFlag, LedgerRef, Transfer

Money = Decimal | str
"""Such as ``"12.50"``. A float raises TypeError, and so does an integer, which means minor units elsewhere."""
AccountRef = str | Id
"""An account's name or id."""
OnShortfall = Literal["decline", "collect", "debt"]


@dataclass(frozen=True)
class NewAccount:
    """An account with a unique, permanent name such as ``users:42:wallet``."""

    name: str
    ledger: LedgerRef
    """A currency such as ``"USD"``, or the ledger's number."""
    _: KW_ONLY
    overdraft_limit: Money | None = None
    """How far debits may exceed credits. ``"0"`` makes a prepaid wallet."""
    description: str = ""
    metadata: Mapping[str, str] = field(default_factory=dict)
    id: Id | None = None
    """By default, derived from the name."""
    code: int = 0
    flags: frozenset[AccountFlag] = frozenset()
    user_data_128: Id = 0
    user_data_64: int = 0
    user_data_32: int = 0


@dataclass(frozen=True)
class AccountUpdate:
    """A change under an idempotency key. Fields that are None keep their value."""

    key: str
    account: AccountRef
    _: KW_ONLY
    name: str | None = None
    """Only for an account that has no name."""
    description: str | None = None
    metadata: Mapping[str, str] = field(default_factory=dict)
    """Pairs to add or replace."""
    remove_metadata: Sequence[str] = ()
    overdraft_limit: Money | None = None
    expected_version: int | None = None


@dataclass(frozen=True)
class ByKey:
    """Names a hold or payment by the idempotency key that it was sent with, in place of its id."""

    key: str
    index: int | None = None
    """Its position in that transaction's ``transfer_ids``. Required if there are several holds or payments."""


@dataclass(frozen=True)
class Share:
    """A part of what a leg collects, which its payee passes on to an account. Build it with a static method.

    Shares are paid in order, each from what the earlier ones have left.
    """

    account: AccountRef
    kind: Literal["percent", "amount"]
    size: Decimal | str

    @staticmethod
    def percent(account: AccountRef, percent: Decimal | str | int) -> Share:
        """A percentage of what was collected, rounded down: 0 to 100, with up to six decimals."""
        return Share(account, "percent", str(percent) if isinstance(percent, int) else percent)

    @staticmethod
    def amount(account: AccountRef, amount: Money) -> Share:
        """At most this amount."""
        return Share(account, "amount", amount)


class LegOptions(TypedDict, total=False):
    """The fields of Leg that its static methods pass on."""

    code: int
    ledger: LedgerRef
    spender: str
    fallback_accounts: Sequence[AccountRef]
    on_shortfall: OnShortfall
    cash_only: bool
    include_balances: bool
    payee_controls: bool
    risk_decline: str
    incurred: bool
    suspense_account: AccountRef
    shares: Sequence[Share]
    payee_bears: bool


@dataclass(frozen=True)
class Leg:
    """One step of a transaction, which books a transfer. Build it with a static method.

    ``capture``, ``settle``, ``void`` and ``refund`` take their original as ``ByKey(key)`` or as a transfer id.
    """

    kind: Literal["transfer", "hold", "capture", "settle", "void", "refund"]
    _: KW_ONLY
    debit: AccountRef = ""
    credit: AccountRef = ""
    amount: Money | None = None
    original_id: Id | str | ByKey = ""
    timeout_s: int = 0
    code: int = 0
    ledger: LedgerRef = 0
    """A currency or number. If set, the leg is declined on any other ledger."""
    user_data_128: Id = 0
    user_data_64: int = 0
    user_data_32: int = 0
    spender: str = ""
    """The first of the transaction's ``spenders``."""
    fallback_accounts: Sequence[AccountRef] = ()
    """For a transfer: the accounts that pay, in order, what the debit account cannot."""
    on_shortfall: OnShortfall = "decline"
    """A settlement does not decline: by default, it collects."""
    cash_only: bool = False
    """Spend no granted credit."""
    include_balances: bool = False
    """Return the transaction's ``balances`` and ``movements``."""
    payee_controls: bool = False
    """For a hold: only the payee can capture or void it."""
    risk_decline: str = ""
    """Book nothing, and store ``risk_denied``, ``risk_review`` or ``risk_not_scored`` as the result of the key."""
    incurred: bool = False
    """Book a transfer, settlement or refund in full despite limits, freezes and closures. Needs ``record_debt``."""
    suspense_account: AccountRef = ""
    """For a transfer: the account that receives the amount if the credit account cannot."""
    shares: Sequence[Share] = ()
    """For a transfer, capture or settlement: up to 16. Not with ``fallback_accounts`` or ``suspense_account``."""
    payee_bears: bool = False
    """For a refund: the payee pays all of it. Otherwise the payment's shares come back in proportion."""

    @staticmethod
    def transfer(debit: AccountRef, credit: AccountRef, amount: Money, **options: Unpack[LegOptions]) -> Leg:
        """Moves the amount from the debit account to the credit account."""
        return Leg("transfer", debit=debit, credit=credit, amount=amount, **options)

    @staticmethod
    def hold(
        debit: AccountRef, credit: AccountRef, amount: Money, *, timeout_s: int = 0, **options: Unpack[LegOptions]
    ) -> Leg:
        """Reserves the amount. Without a timeout, the hold never expires."""
        return Leg("hold", debit=debit, credit=credit, amount=amount, timeout_s=timeout_s, **options)

    @staticmethod
    def capture(hold_id: Id | str | ByKey, amount: Money | None = None, **options: Unpack[LegOptions]) -> Leg:
        """Charges at most the held amount, by default all of it, and releases the rest."""
        return Leg("capture", original_id=hold_id, amount=amount, **options)

    @staticmethod
    def settle(hold_id: Id | str | ByKey, amount: Money, **options: Unpack[LegOptions]) -> Leg:
        """Charges the actual cost from the hold, which may have expired, then from free funds.

        What they do not cover is the ``draw.shortfall`` of the result's movement.
        """
        return Leg("settle", original_id=hold_id, amount=amount, **options)

    @staticmethod
    def void(hold_id: Id | str | ByKey, **options: Unpack[LegOptions]) -> Leg:
        """Releases a hold."""
        return Leg("void", original_id=hold_id, **options)

    @staticmethod
    def refund(transfer_id: Id | str | ByKey, amount: Money | None = None, **options: Unpack[LegOptions]) -> Leg:
        """Returns money of a payment, named by its charge, hold or settlement. By default, all that remains."""
        return Leg("refund", original_id=transfer_id, amount=amount, **options)


@dataclass(frozen=True)
class Transaction:
    """1 to 64 legs, applied atomically. Repeating the key returns the first result, also a decline."""

    key: str
    legs: Sequence[Leg]
    description: str = ""
    metadata: Mapping[str, str] = field(default_factory=dict)
    _: KW_ONLY
    quantities: Mapping[str, int] | None = None
    """What was used, such as ``input_tokens``: up to 8 integers below 2^53. Those of a refund are subtracted."""
    used_at: int | datetime | None = None
    """When the usage happened, up to 90 days ago. Usage reports and limits follow it. Needs ``backdate_usage``."""
    spenders: Sequence[str] = ()
    """Up to 6 labels whose spending limits apply, each of up to 100 characters."""
    _nonce: int = field(default=0, repr=False)


@dataclass(frozen=True)
class Result:
    """The result of one item. It is true if the status is ``ok``."""

    status: str
    """``ok``, ``refused``, or a decline such as ``exceeds_credits`` or ``key_conflict``."""
    replayed: bool
    """The result is that of an earlier request."""
    refusal: Refused | None
    """With ``refused``: the invalid field or missing permission."""
    log_index: int

    def __bool__(self) -> bool:
        return self.status == "ok"

    def check(self) -> Self:
        """Returns the result if it is ``ok``. Otherwise raises Refused, KeyConflict or Declined.

        For a key that was applied and is archived, it raises Archived.
        """
        if self.refusal and self.refusal.reason == "ARCHIVED":
            raise Archived(str(self.refusal))
        if not self:
            raise self.refusal or self._decline()
        return self

    def _decline(self) -> FarthingError:
        return declined(self.status)


@dataclass(frozen=True)
class AccountBalance:
    """An account as a transaction left it."""

    account_id: int
    name: str
    balance: Decimal
    held: Decimal
    """The part of the balance that open holds reserve."""


@dataclass(frozen=True)
class GrantPart:
    """The part of a transfer's credit that belongs to one grant."""

    grant_id: int
    amount: Decimal


@dataclass(frozen=True)
class Draw:
    """How much of a transfer was granted credit, was not collected, or became debt."""

    credit_amount: Decimal
    shortfall: Decimal
    debt: Decimal
    grants: Sequence[GrantPart] = ()
    """The grants of ``credit_amount`` in spending order, if the caller may read the wallet."""


@dataclass(frozen=True)
class Movement:
    """What one transfer of a transaction moved."""

    transfer_id: int
    amount: Decimal
    draw: Draw
    spender: str = ""
    """As in TransferView."""
    suspended: bool = False
    """The amount went to the suspense account."""
    is_share: bool = False
    """It pays a share, or takes one back."""


@dataclass(frozen=True)
class SpendingLimit:
    """A limit in its current window. The account's own limit has an empty spender."""

    spender: str
    period: str
    amount: Decimal
    spent: Decimal
    remaining: Decimal
    resets_at: int | None
    thresholds: tuple[int, ...] = ()
    """The percentages of the amount at which it emits ``limit.threshold_reached``."""


@dataclass(frozen=True)
class TransactionResult(Result):
    """The result of a transaction."""

    transfer_ids: list[int]
    """With ``ok``: one per leg, each followed by those of its fallback accounts or shares.
    A refund follows the shares that it takes back. A refund of sold credit has a second transfer."""
    failed_leg: int | None
    timestamp: int
    balances: Sequence[AccountBalance] = ()
    """With ``include_balances``: the accounts that the caller may read. A decline has its debit account."""
    movements: Sequence[Movement] = ()
    """One per transfer, with ``include_balances``, ``fallback_accounts``, ``on_shortfall``, ``incurred``,
    ``suspense_account``, ``shares`` or a settlement."""
    exceeded_limit: SpendingLimit | None = None
    """The limit that caused ``exceeds_credits``, if one did."""
    is_edge_payment: bool = False
    """A lookup found an edge payment with this key. No transaction has used the key."""
    cause: str = ""
    """With a decline: ``funds``, ``unusable_credit``, ``limit``, ``freeze``, ``closure`` or empty."""

    def _decline(self) -> FarthingError:
        error = declined(self.status, self.failed_leg)
        error.result, error.exceeded_limit, error.cause = self, self.exceeded_limit, self.cause
        return error


@dataclass(frozen=True)
class AccountResult(Result):
    """The result of opening or updating an account."""

    id: int
    account: AccountView | None
    """With ``ok``, if the caller may read it."""


@dataclass(frozen=True)
class AccountView:
    """An account with its name and metadata. In an event, the balances are None."""

    id: int
    name: str
    description: str
    metadata: dict[str, str]
    balance: Decimal | None
    """Posted credits minus posted debits."""
    available: Decimal | None
    """What can be spent, given holds and the overdraft limit."""
    overdraft_limit: Decimal | None
    version: int
    currency: str
    account: Account
    """The stored account, in minor units."""
    state: str = ""
    """``open``, ``frozen`` or ``closed``; empty in an event."""
    credit: Decimal | None = None
    """The granted credit that is part of ``available``; None without grants."""
    label: str = ""
    """What an unnamed account of Farthing's services is for."""


@dataclass(frozen=True)
class Hold:
    """The state of a hold: ``open``, ``posted`` (captured or settled), ``voided`` or ``expired``."""

    state: str
    resolved_by: int | None
    posted_amount: Decimal | None
    expires_at: int | None
    payee_controls: bool = False


@dataclass(frozen=True)
class TransferView:
    """A transfer with the details of its transaction. In an event, ``hold`` and ``refunded`` are None."""

    id: int
    kind: str
    amount: Decimal
    currency: str
    debit_account_name: str
    credit_account_name: str
    key: str
    description: str
    metadata: dict[str, str]
    hold: Hold | None
    original_id: int | None
    refunded: Decimal | None
    transfer: Transfer
    """The stored transfer, in minor units."""
    draw: Draw | None = None
    """None if it moved only cash, and in full."""
    has_key: bool = False
    """It has a key, even if the caller is outside its key space and cannot see it."""
    spender: str = ""
    """The first of ``spenders``."""
    transaction_id: int | None = None
    """For ``find_transaction``."""
    label: str = ""
    """What Farthing booked it for, such as ``Payout``; empty for an ordinary payment."""
    debit_account_label: str = ""
    """As in AccountView."""
    credit_account_label: str = ""
    payout_id: int | None = None
    share_of: int | None = None
    """For a share: the transfer that collected it."""
    spenders: Sequence[str] = ()
    """The labels that it or its original was spent under, if the caller may read the wallet."""
    quantities: dict[str, int] = field(default_factory=dict)
    """Those of its transaction, on the first transfer that is not a share."""
    used_at: int | None = None
    """The time of use, if its transaction stated one."""


@dataclass(frozen=True)
class BalanceChange:
    """An account's balance after a transfer, or after a hold expired."""

    timestamp: int
    transfer: TransferView
    expired: bool
    balance: Decimal


@dataclass(frozen=True)
class Total:
    """The summed balances of a group of accounts."""

    ledger: int
    group: str
    currency: str
    account_count: int
    balance: Decimal
    debits_pending: Decimal
    debits_posted: Decimal
    credits_pending: Decimal
    credits_posted: Decimal
    label: str = ""
    """For a service account or its code: the group in words."""


@dataclass(frozen=True)
class Event:
    """A change in the ledger. To resume, pass its sequence as ``after``."""

    sequence: int
    timestamp: int
    kind: str
    """``transfer_created``, ``hold_expired``, ``account_created``, ``account_updated``, or ``unknown`` if newer."""
    transfer: TransferView | None
    account: AccountView | None
