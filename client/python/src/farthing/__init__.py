"""The Python SDK for Farthing, a replicated double-entry ledger for micro-payments.

This charges a wallet for one metered call, on a USD ledger of scale 9 (nine decimals)::

    from farthing import ByKey, Client, Leg, NewAccount

    with Client(endpoints, identity=directory) as client:
        wallet = NewAccount("users:42", "USD", overdraft_limit="0")
        for result in client.open_accounts([NewAccount("bank", "USD"), NewAccount("revenue", "USD"), wallet]):
            result.check()
        client.transact("top-up/1", Leg.transfer("bank", "users:42", "5"))
        with client.meter("call/1", "users:42", "revenue", estimate="0.01") as call:  # Raises Declined without funds.
            call.charge("0.0042", quantities={"input_tokens": 12})
        client.transact("refund/1", Leg.refund(ByKey("call/1"), "0.001"))
        print(client.get_wallet("users:42").cash)  # 4.996800000

The first argument is an idempotency key, so a repeat moves no money: ``transact`` returns the first result, and
``meter`` raises AlreadyMetered.
Amounts are decimal text or Decimal, never floats.

Read Client next, then Leg and ``errors``. AsyncClient is the same for asyncio, and Payouts pays bank accounts.
Account, Transfer and Outcome belong to plain transfers, the fast path with numeric ids, which few applications need.
"""

from . import amounts, errors, ids
from ._dated import dated_key
from ._edge import Paid, Payment
from ._headers import trace
from ._identity import Certificates
from ._json import jsonable
from ._records import Record, RecordWrite
from .billing import (
    AccountBalance,
    AccountResult,
    AccountUpdate,
    AccountView,
    BalanceChange,
    ByKey,
    Draw,
    Event,
    GrantPart,
    Hold,
    Leg,
    Movement,
    NewAccount,
    Share,
    SpendingLimit,
    Total,
    Transaction,
    TransactionResult,
    TransferView,
)
from .books import (
    JournalLine,
    LiabilityRow,
    PeriodRow,
    ReportAccounts,
    ReportProgress,
    ReportRange,
    UsagePage,
    UsageRow,
)
from .client import AsyncClient, Client
from .errors import (
    AlreadyMetered,
    Archived,
    Closed,
    ClusterMismatch,
    DeadlineExceeded,
    Declined,
    FarthingError,
    FieldViolation,
    Forked,
    IdentityUnusable,
    KeyConflict,
    NotReachable,
    Overloaded,
    Refused,
    UnknownOutcome,
    Unsettled,
)
from .lifecycle import PayoutView, StatementPage, StatementSummary
from .lookups import DeclineView, FoundTransactions, TransactionView
from .metering import MeteredCall
from .payments import PaymentShare, PaymentStep, PaymentView
from .payouts import AsyncPayouts, Party, Payout, PayoutPart, Payouts, PayoutSummary, PostalAddress
from .risk import Assessment, FraudReport, NamedPayment, Receipt, RiskContext, Score
from .streams import StreamChange, StreamResult, StreamView
from .types import (
    ALL,
    AS_MUCH_AS_POSSIBLE,
    Account,
    AccountFilter,
    AccountFlag,
    Balances,
    Ledger,
    Outcome,
    Page,
    SumRow,
    Transfer,
    TransferFilter,
    TransferFlag,
)
from .wallets import (
    CreditGrant,
    GrantCredit,
    LowBalanceAlert,
    RevokeCredit,
    SetAlert,
    SetLimit,
    WalletChange,
    WalletView,
)

__all__ = [
    "ALL",
    "AS_MUCH_AS_POSSIBLE",
    "Account",
    "AccountBalance",
    "AccountFilter",
    "AccountFlag",
    "AccountResult",
    "AccountUpdate",
    "AccountView",
    "AlreadyMetered",
    "Archived",
    "Assessment",
    "AsyncClient",
    "AsyncPayouts",
    "BalanceChange",
    "Balances",
    "ByKey",
    "Certificates",
    "Client",
    "Closed",
    "ClusterMismatch",
    "CreditGrant",
    "DeadlineExceeded",
    "DeclineView",
    "Declined",
    "Draw",
    "Event",
    "FarthingError",
    "FieldViolation",
    "Forked",
    "FoundTransactions",
    "FraudReport",
    "GrantCredit",
    "GrantPart",
    "Hold",
    "IdentityUnusable",
    "JournalLine",
    "KeyConflict",
    "Ledger",
    "Leg",
    "LiabilityRow",
    "LowBalanceAlert",
    "MeteredCall",
    "Movement",
    "NamedPayment",
    "NewAccount",
    "NotReachable",
    "Outcome",
    "Overloaded",
    "Page",
    "Paid",
    "Party",
    "Payment",
    "PaymentShare",
    "PaymentStep",
    "PaymentView",
    "Payout",
    "PayoutPart",
    "PayoutSummary",
    "PayoutView",
    "Payouts",
    "PeriodRow",
    "PostalAddress",
    "Receipt",
    "Record",
    "RecordWrite",
    "Refused",
    "ReportAccounts",
    "ReportProgress",
    "ReportRange",
    "RevokeCredit",
    "RiskContext",
    "Score",
    "SetAlert",
    "SetLimit",
    "Share",
    "SpendingLimit",
    "StatementPage",
    "StatementSummary",
    "StreamChange",
    "StreamResult",
    "StreamView",
    "SumRow",
    "Total",
    "Transaction",
    "TransactionResult",
    "TransactionView",
    "Transfer",
    "TransferFilter",
    "TransferFlag",
    "TransferView",
    "UnknownOutcome",
    "Unsettled",
    "UsagePage",
    "UsageRow",
    "WalletChange",
    "WalletView",
    "amounts",
    "dated_key",
    "errors",
    "ids",
    "jsonable",
    "trace",
]
