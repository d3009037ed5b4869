from farthing._proto import billing_pb2 as _billing_pb2
from farthing._proto import common_pb2 as _common_pb2
from farthing._proto import lifecycle_pb2 as _lifecycle_pb2
from farthing._proto import queries_pb2 as _queries_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ReportAccounts(_message.Message):
    __slots__ = ("account", "name_prefix", "ledger", "code", "group_by", "name_depth", "account_key")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    NAME_PREFIX_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    GROUP_BY_FIELD_NUMBER: _ClassVar[int]
    NAME_DEPTH_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_KEY_FIELD_NUMBER: _ClassVar[int]
    account: str
    name_prefix: str
    ledger: int
    code: int
    group_by: _billing_pb2.Grouping
    name_depth: int
    account_key: str
    def __init__(self, account: _Optional[str] = ..., name_prefix: _Optional[str] = ..., ledger: _Optional[int] = ..., code: _Optional[int] = ..., group_by: _Optional[_Union[_billing_pb2.Grouping, str]] = ..., name_depth: _Optional[int] = ..., account_key: _Optional[str] = ...) -> None: ...

class ReportRange(_message.Message):
    __slots__ = ("since", "until", "period", "time_zone")
    SINCE_FIELD_NUMBER: _ClassVar[int]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    since: str
    until: str
    period: str
    time_zone: str
    def __init__(self, since: _Optional[str] = ..., until: _Optional[str] = ..., period: _Optional[str] = ..., time_zone: _Optional[str] = ...) -> None: ...

class ReportProgress(_message.Message):
    __slots__ = ("fraction", "rows_read")
    FRACTION_FIELD_NUMBER: _ClassVar[int]
    ROWS_READ_FIELD_NUMBER: _ClassVar[int]
    fraction: float
    rows_read: int
    def __init__(self, fraction: _Optional[float] = ..., rows_read: _Optional[int] = ...) -> None: ...

class ListPeriodsRequest(_message.Message):
    __slots__ = ("accounts", "range", "page", "consistency")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    accounts: ReportAccounts
    range: ReportRange
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, accounts: _Optional[_Union[ReportAccounts, _Mapping]] = ..., range: _Optional[_Union[ReportRange, _Mapping]] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class PeriodRow(_message.Message):
    __slots__ = ("period", "start", "end", "ledger", "currency", "group", "account_id", "account_count", "opening_balance", "debits", "credits", "closing_balance")
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_COUNT_FIELD_NUMBER: _ClassVar[int]
    OPENING_BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEBITS_FIELD_NUMBER: _ClassVar[int]
    CREDITS_FIELD_NUMBER: _ClassVar[int]
    CLOSING_BALANCE_FIELD_NUMBER: _ClassVar[int]
    period: str
    start: int
    end: int
    ledger: int
    currency: str
    group: str
    account_id: str
    account_count: int
    opening_balance: str
    debits: str
    credits: str
    closing_balance: str
    def __init__(self, period: _Optional[str] = ..., start: _Optional[int] = ..., end: _Optional[int] = ..., ledger: _Optional[int] = ..., currency: _Optional[str] = ..., group: _Optional[str] = ..., account_id: _Optional[str] = ..., account_count: _Optional[int] = ..., opening_balance: _Optional[str] = ..., debits: _Optional[str] = ..., credits: _Optional[str] = ..., closing_balance: _Optional[str] = ...) -> None: ...

class PeriodPage(_message.Message):
    __slots__ = ("rows", "next_page_token", "progress")
    ROWS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    rows: _containers.RepeatedCompositeFieldContainer[PeriodRow]
    next_page_token: str
    progress: ReportProgress
    def __init__(self, rows: _Optional[_Iterable[_Union[PeriodRow, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., progress: _Optional[_Union[ReportProgress, _Mapping]] = ...) -> None: ...

class ListLiabilitiesRequest(_message.Message):
    __slots__ = ("accounts", "as_of", "time_zone", "page", "consistency")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    AS_OF_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    accounts: ReportAccounts
    as_of: str
    time_zone: str
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, accounts: _Optional[_Union[ReportAccounts, _Mapping]] = ..., as_of: _Optional[str] = ..., time_zone: _Optional[str] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class LiabilityRow(_message.Message):
    __slots__ = ("ledger", "currency", "group", "account_id", "account_count", "cash", "credit", "expired_credit", "debt", "balance", "suspense", "earned_by_streams")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_COUNT_FIELD_NUMBER: _ClassVar[int]
    CASH_FIELD_NUMBER: _ClassVar[int]
    CREDIT_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_CREDIT_FIELD_NUMBER: _ClassVar[int]
    DEBT_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    SUSPENSE_FIELD_NUMBER: _ClassVar[int]
    EARNED_BY_STREAMS_FIELD_NUMBER: _ClassVar[int]
    ledger: int
    currency: str
    group: str
    account_id: str
    account_count: int
    cash: str
    credit: str
    expired_credit: str
    debt: str
    balance: str
    suspense: str
    earned_by_streams: str
    def __init__(self, ledger: _Optional[int] = ..., currency: _Optional[str] = ..., group: _Optional[str] = ..., account_id: _Optional[str] = ..., account_count: _Optional[int] = ..., cash: _Optional[str] = ..., credit: _Optional[str] = ..., expired_credit: _Optional[str] = ..., debt: _Optional[str] = ..., balance: _Optional[str] = ..., suspense: _Optional[str] = ..., earned_by_streams: _Optional[str] = ...) -> None: ...

class LiabilityPage(_message.Message):
    __slots__ = ("rows", "next_page_token", "progress")
    ROWS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    rows: _containers.RepeatedCompositeFieldContainer[LiabilityRow]
    next_page_token: str
    progress: ReportProgress
    def __init__(self, rows: _Optional[_Iterable[_Union[LiabilityRow, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., progress: _Optional[_Union[ReportProgress, _Mapping]] = ...) -> None: ...

class ListUsageRequest(_message.Message):
    __slots__ = ("accounts", "range", "by_transaction", "by_spender", "metadata_keys", "page", "consistency", "spender_prefix", "by_booking_time", "only_paid_quantities")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    BY_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    BY_SPENDER_FIELD_NUMBER: _ClassVar[int]
    METADATA_KEYS_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    SPENDER_PREFIX_FIELD_NUMBER: _ClassVar[int]
    BY_BOOKING_TIME_FIELD_NUMBER: _ClassVar[int]
    ONLY_PAID_QUANTITIES_FIELD_NUMBER: _ClassVar[int]
    accounts: ReportAccounts
    range: ReportRange
    by_transaction: bool
    by_spender: bool
    metadata_keys: _containers.RepeatedScalarFieldContainer[str]
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    spender_prefix: str
    by_booking_time: bool
    only_paid_quantities: bool
    def __init__(self, accounts: _Optional[_Union[ReportAccounts, _Mapping]] = ..., range: _Optional[_Union[ReportRange, _Mapping]] = ..., by_transaction: bool = ..., by_spender: bool = ..., metadata_keys: _Optional[_Iterable[str]] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ..., spender_prefix: _Optional[str] = ..., by_booking_time: bool = ..., only_paid_quantities: bool = ...) -> None: ...

class UsageRow(_message.Message):
    __slots__ = ("period", "start", "end", "ledger", "currency", "group", "account_id", "label", "spender", "metadata", "transaction_id", "timestamp", "description", "transaction_count", "debits", "credits", "refunded_debits", "refunded_credits", "net", "balance", "quantities", "paid_by_credit")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class QuantitiesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_COUNT_FIELD_NUMBER: _ClassVar[int]
    DEBITS_FIELD_NUMBER: _ClassVar[int]
    CREDITS_FIELD_NUMBER: _ClassVar[int]
    REFUNDED_DEBITS_FIELD_NUMBER: _ClassVar[int]
    REFUNDED_CREDITS_FIELD_NUMBER: _ClassVar[int]
    NET_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    QUANTITIES_FIELD_NUMBER: _ClassVar[int]
    PAID_BY_CREDIT_FIELD_NUMBER: _ClassVar[int]
    period: str
    start: int
    end: int
    ledger: int
    currency: str
    group: str
    account_id: str
    label: str
    spender: str
    metadata: _containers.ScalarMap[str, str]
    transaction_id: str
    timestamp: int
    description: str
    transaction_count: int
    debits: str
    credits: str
    refunded_debits: str
    refunded_credits: str
    net: str
    balance: str
    quantities: _containers.ScalarMap[str, str]
    paid_by_credit: str
    def __init__(self, period: _Optional[str] = ..., start: _Optional[int] = ..., end: _Optional[int] = ..., ledger: _Optional[int] = ..., currency: _Optional[str] = ..., group: _Optional[str] = ..., account_id: _Optional[str] = ..., label: _Optional[str] = ..., spender: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., transaction_id: _Optional[str] = ..., timestamp: _Optional[int] = ..., description: _Optional[str] = ..., transaction_count: _Optional[int] = ..., debits: _Optional[str] = ..., credits: _Optional[str] = ..., refunded_debits: _Optional[str] = ..., refunded_credits: _Optional[str] = ..., net: _Optional[str] = ..., balance: _Optional[str] = ..., quantities: _Optional[_Mapping[str, str]] = ..., paid_by_credit: _Optional[str] = ...) -> None: ...

class UsagePage(_message.Message):
    __slots__ = ("rows", "next_page_token", "progress", "opening_balance", "closing_balance")
    ROWS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    OPENING_BALANCE_FIELD_NUMBER: _ClassVar[int]
    CLOSING_BALANCE_FIELD_NUMBER: _ClassVar[int]
    rows: _containers.RepeatedCompositeFieldContainer[UsageRow]
    next_page_token: str
    progress: ReportProgress
    opening_balance: str
    closing_balance: str
    def __init__(self, rows: _Optional[_Iterable[_Union[UsageRow, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., progress: _Optional[_Union[ReportProgress, _Mapping]] = ..., opening_balance: _Optional[str] = ..., closing_balance: _Optional[str] = ...) -> None: ...

class ListJournalRequest(_message.Message):
    __slots__ = ("accounts", "range", "include_opening", "decimals", "format", "page", "consistency")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_OPENING_FIELD_NUMBER: _ClassVar[int]
    DECIMALS_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    accounts: ReportAccounts
    range: ReportRange
    include_opening: bool
    decimals: int
    format: str
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, accounts: _Optional[_Union[ReportAccounts, _Mapping]] = ..., range: _Optional[_Union[ReportRange, _Mapping]] = ..., include_opening: bool = ..., decimals: _Optional[int] = ..., format: _Optional[str] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class JournalLine(_message.Message):
    __slots__ = ("entry", "date", "ledger", "currency", "kind", "account", "debit", "credit")
    ENTRY_FIELD_NUMBER: _ClassVar[int]
    DATE_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    DEBIT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_FIELD_NUMBER: _ClassVar[int]
    entry: str
    date: str
    ledger: int
    currency: str
    kind: str
    account: str
    debit: str
    credit: str
    def __init__(self, entry: _Optional[str] = ..., date: _Optional[str] = ..., ledger: _Optional[int] = ..., currency: _Optional[str] = ..., kind: _Optional[str] = ..., account: _Optional[str] = ..., debit: _Optional[str] = ..., credit: _Optional[str] = ...) -> None: ...

class JournalPage(_message.Message):
    __slots__ = ("lines", "next_page_token", "progress", "text")
    LINES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    lines: _containers.RepeatedCompositeFieldContainer[JournalLine]
    next_page_token: str
    progress: ReportProgress
    text: str
    def __init__(self, lines: _Optional[_Iterable[_Union[JournalLine, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., progress: _Optional[_Union[ReportProgress, _Mapping]] = ..., text: _Optional[str] = ...) -> None: ...

class FindTransactionsRequest(_message.Message):
    __slots__ = ("id", "key", "client", "consistency")
    ID_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    CLIENT_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    id: str
    key: str
    client: str
    consistency: _common_pb2.Consistency
    def __init__(self, id: _Optional[str] = ..., key: _Optional[str] = ..., client: _Optional[str] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class TransactionView(_message.Message):
    __slots__ = ("id", "status", "timestamp", "key", "client", "description", "metadata", "legs", "decline", "quantities", "used_at")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class QuantitiesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    ID_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    CLIENT_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    LEGS_FIELD_NUMBER: _ClassVar[int]
    DECLINE_FIELD_NUMBER: _ClassVar[int]
    QUANTITIES_FIELD_NUMBER: _ClassVar[int]
    USED_AT_FIELD_NUMBER: _ClassVar[int]
    id: str
    status: str
    timestamp: int
    key: str
    client: str
    description: str
    metadata: _containers.ScalarMap[str, str]
    legs: _containers.RepeatedCompositeFieldContainer[_billing_pb2.TransferView]
    decline: DeclineView
    quantities: _containers.ScalarMap[str, int]
    used_at: int
    def __init__(self, id: _Optional[str] = ..., status: _Optional[str] = ..., timestamp: _Optional[int] = ..., key: _Optional[str] = ..., client: _Optional[str] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., legs: _Optional[_Iterable[_Union[_billing_pb2.TransferView, _Mapping]]] = ..., decline: _Optional[_Union[DeclineView, _Mapping]] = ..., quantities: _Optional[_Mapping[str, int]] = ..., used_at: _Optional[int] = ...) -> None: ...

class FoundTransactions(_message.Message):
    __slots__ = ("transactions", "searched")
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    SEARCHED_FIELD_NUMBER: _ClassVar[int]
    transactions: _containers.RepeatedCompositeFieldContainer[TransactionView]
    searched: str
    def __init__(self, transactions: _Optional[_Iterable[_Union[TransactionView, _Mapping]]] = ..., searched: _Optional[str] = ...) -> None: ...

class PaymentView(_message.Message):
    __slots__ = ("id", "status", "key", "client", "description", "metadata", "payer_id", "payer_name", "payee_id", "payee_name", "currency", "held", "charged", "paid_by_credit", "shared", "refunded", "shortfall", "debt", "shares", "timeline", "decline", "quantities", "used_at", "spenders")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class QuantitiesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    ID_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    CLIENT_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    PAYER_ID_FIELD_NUMBER: _ClassVar[int]
    PAYER_NAME_FIELD_NUMBER: _ClassVar[int]
    PAYEE_ID_FIELD_NUMBER: _ClassVar[int]
    PAYEE_NAME_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    CHARGED_FIELD_NUMBER: _ClassVar[int]
    PAID_BY_CREDIT_FIELD_NUMBER: _ClassVar[int]
    SHARED_FIELD_NUMBER: _ClassVar[int]
    REFUNDED_FIELD_NUMBER: _ClassVar[int]
    SHORTFALL_FIELD_NUMBER: _ClassVar[int]
    DEBT_FIELD_NUMBER: _ClassVar[int]
    SHARES_FIELD_NUMBER: _ClassVar[int]
    TIMELINE_FIELD_NUMBER: _ClassVar[int]
    DECLINE_FIELD_NUMBER: _ClassVar[int]
    QUANTITIES_FIELD_NUMBER: _ClassVar[int]
    USED_AT_FIELD_NUMBER: _ClassVar[int]
    SPENDERS_FIELD_NUMBER: _ClassVar[int]
    id: str
    status: str
    key: str
    client: str
    description: str
    metadata: _containers.ScalarMap[str, str]
    payer_id: str
    payer_name: str
    payee_id: str
    payee_name: str
    currency: str
    held: str
    charged: str
    paid_by_credit: str
    shared: str
    refunded: str
    shortfall: str
    debt: str
    shares: _containers.RepeatedCompositeFieldContainer[PaymentShare]
    timeline: _containers.RepeatedCompositeFieldContainer[PaymentStep]
    decline: DeclineView
    quantities: _containers.ScalarMap[str, int]
    used_at: int
    spenders: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, id: _Optional[str] = ..., status: _Optional[str] = ..., key: _Optional[str] = ..., client: _Optional[str] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., payer_id: _Optional[str] = ..., payer_name: _Optional[str] = ..., payee_id: _Optional[str] = ..., payee_name: _Optional[str] = ..., currency: _Optional[str] = ..., held: _Optional[str] = ..., charged: _Optional[str] = ..., paid_by_credit: _Optional[str] = ..., shared: _Optional[str] = ..., refunded: _Optional[str] = ..., shortfall: _Optional[str] = ..., debt: _Optional[str] = ..., shares: _Optional[_Iterable[_Union[PaymentShare, _Mapping]]] = ..., timeline: _Optional[_Iterable[_Union[PaymentStep, _Mapping]]] = ..., decline: _Optional[_Union[DeclineView, _Mapping]] = ..., quantities: _Optional[_Mapping[str, int]] = ..., used_at: _Optional[int] = ..., spenders: _Optional[_Iterable[str]] = ...) -> None: ...

class PaymentShare(_message.Message):
    __slots__ = ("account_id", "account_name", "amount", "refunded")
    ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_NAME_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    REFUNDED_FIELD_NUMBER: _ClassVar[int]
    account_id: str
    account_name: str
    amount: str
    refunded: str
    def __init__(self, account_id: _Optional[str] = ..., account_name: _Optional[str] = ..., amount: _Optional[str] = ..., refunded: _Optional[str] = ...) -> None: ...

class PaymentStep(_message.Message):
    __slots__ = ("kind", "timestamp", "amount", "transfer_id", "key", "client", "description")
    KIND_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    CLIENT_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    kind: str
    timestamp: int
    amount: str
    transfer_id: str
    key: str
    client: str
    description: str
    def __init__(self, kind: _Optional[str] = ..., timestamp: _Optional[int] = ..., amount: _Optional[str] = ..., transfer_id: _Optional[str] = ..., key: _Optional[str] = ..., client: _Optional[str] = ..., description: _Optional[str] = ...) -> None: ...

class FoundPayments(_message.Message):
    __slots__ = ("payments", "searched")
    PAYMENTS_FIELD_NUMBER: _ClassVar[int]
    SEARCHED_FIELD_NUMBER: _ClassVar[int]
    payments: _containers.RepeatedCompositeFieldContainer[PaymentView]
    searched: str
    def __init__(self, payments: _Optional[_Iterable[_Union[PaymentView, _Mapping]]] = ..., searched: _Optional[str] = ...) -> None: ...

class ListDeclinesRequest(_message.Message):
    __slots__ = ("account", "range", "page", "consistency")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    account: str
    range: ReportRange
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, account: _Optional[str] = ..., range: _Optional[_Union[ReportRange, _Mapping]] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class DeclineView(_message.Message):
    __slots__ = ("transaction_id", "timestamp", "status", "reason", "key", "client", "description", "spender", "amount", "currency", "debit_account_id", "debit_account_name", "credit_account_id", "credit_account_name", "balance", "exceeded_limit", "cause")
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    CLIENT_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_NAME_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_NAME_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    EXCEEDED_LIMIT_FIELD_NUMBER: _ClassVar[int]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    transaction_id: str
    timestamp: int
    status: str
    reason: str
    key: str
    client: str
    description: str
    spender: str
    amount: str
    currency: str
    debit_account_id: str
    debit_account_name: str
    credit_account_id: str
    credit_account_name: str
    balance: _billing_pb2.AccountBalance
    exceeded_limit: _billing_pb2.SpendingLimit
    cause: str
    def __init__(self, transaction_id: _Optional[str] = ..., timestamp: _Optional[int] = ..., status: _Optional[str] = ..., reason: _Optional[str] = ..., key: _Optional[str] = ..., client: _Optional[str] = ..., description: _Optional[str] = ..., spender: _Optional[str] = ..., amount: _Optional[str] = ..., currency: _Optional[str] = ..., debit_account_id: _Optional[str] = ..., debit_account_name: _Optional[str] = ..., credit_account_id: _Optional[str] = ..., credit_account_name: _Optional[str] = ..., balance: _Optional[_Union[_billing_pb2.AccountBalance, _Mapping]] = ..., exceeded_limit: _Optional[_Union[_billing_pb2.SpendingLimit, _Mapping]] = ..., cause: _Optional[str] = ...) -> None: ...

class DeclinePage(_message.Message):
    __slots__ = ("declines", "next_page_token")
    DECLINES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    declines: _containers.RepeatedCompositeFieldContainer[DeclineView]
    next_page_token: str
    def __init__(self, declines: _Optional[_Iterable[_Union[DeclineView, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class FindPayoutRequest(_message.Message):
    __slots__ = ("id", "consistency")
    ID_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    id: str
    consistency: _common_pb2.Consistency
    def __init__(self, id: _Optional[str] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class FoundPayout(_message.Message):
    __slots__ = ("payout",)
    PAYOUT_FIELD_NUMBER: _ClassVar[int]
    payout: _lifecycle_pb2.PayoutView
    def __init__(self, payout: _Optional[_Union[_lifecycle_pb2.PayoutView, _Mapping]] = ...) -> None: ...
