from farthing._proto import accounts_pb2 as _accounts_pb2
from farthing._proto import common_pb2 as _common_pb2
from farthing._proto import queries_pb2 as _queries_pb2
from farthing._proto import transfers_pb2 as _transfers_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class LegKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    LEG_KIND_TRANSFER: _ClassVar[LegKind]
    LEG_KIND_HOLD: _ClassVar[LegKind]
    LEG_KIND_CAPTURE: _ClassVar[LegKind]
    LEG_KIND_VOID: _ClassVar[LegKind]
    LEG_KIND_REFUND: _ClassVar[LegKind]

class OnShortfall(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ON_SHORTFALL_DECLINE: _ClassVar[OnShortfall]
    ON_SHORTFALL_COLLECT: _ClassVar[OnShortfall]
    ON_SHORTFALL_DEBT: _ClassVar[OnShortfall]

class HoldState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    HOLD_STATE_UNSPECIFIED: _ClassVar[HoldState]
    HOLD_STATE_OPEN: _ClassVar[HoldState]
    HOLD_STATE_POSTED: _ClassVar[HoldState]
    HOLD_STATE_VOIDED: _ClassVar[HoldState]
    HOLD_STATE_EXPIRED: _ClassVar[HoldState]

class Grouping(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    GROUPING_LEDGER: _ClassVar[Grouping]
    GROUPING_CODE: _ClassVar[Grouping]
    GROUPING_NAME: _ClassVar[Grouping]
    GROUPING_ACCOUNT: _ClassVar[Grouping]
LEG_KIND_TRANSFER: LegKind
LEG_KIND_HOLD: LegKind
LEG_KIND_CAPTURE: LegKind
LEG_KIND_VOID: LegKind
LEG_KIND_REFUND: LegKind
ON_SHORTFALL_DECLINE: OnShortfall
ON_SHORTFALL_COLLECT: OnShortfall
ON_SHORTFALL_DEBT: OnShortfall
HOLD_STATE_UNSPECIFIED: HoldState
HOLD_STATE_OPEN: HoldState
HOLD_STATE_POSTED: HoldState
HOLD_STATE_VOIDED: HoldState
HOLD_STATE_EXPIRED: HoldState
GROUPING_LEDGER: Grouping
GROUPING_CODE: Grouping
GROUPING_NAME: Grouping
GROUPING_ACCOUNT: Grouping

class NewAccount(_message.Message):
    __slots__ = ("id", "name", "ledger", "code", "flags", "description", "metadata", "overdraft_limit", "user_data_128", "user_data_64", "user_data_32")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    FLAGS_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    OVERDRAFT_LIMIT_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_128_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_64_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_32_FIELD_NUMBER: _ClassVar[int]
    id: str
    name: str
    ledger: int
    code: int
    flags: _containers.RepeatedScalarFieldContainer[_accounts_pb2.AccountFlag]
    description: str
    metadata: _containers.ScalarMap[str, str]
    overdraft_limit: str
    user_data_128: str
    user_data_64: int
    user_data_32: int
    def __init__(self, id: _Optional[str] = ..., name: _Optional[str] = ..., ledger: _Optional[int] = ..., code: _Optional[int] = ..., flags: _Optional[_Iterable[_Union[_accounts_pb2.AccountFlag, str]]] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., overdraft_limit: _Optional[str] = ..., user_data_128: _Optional[str] = ..., user_data_64: _Optional[int] = ..., user_data_32: _Optional[int] = ...) -> None: ...

class OpenAccountsRequest(_message.Message):
    __slots__ = ("accounts",)
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[NewAccount]
    def __init__(self, accounts: _Optional[_Iterable[_Union[NewAccount, _Mapping]]] = ...) -> None: ...

class AccountUpdate(_message.Message):
    __slots__ = ("key", "account", "name", "description", "metadata", "remove_metadata", "overdraft_limit", "expected_version")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    KEY_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    REMOVE_METADATA_FIELD_NUMBER: _ClassVar[int]
    OVERDRAFT_LIMIT_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_VERSION_FIELD_NUMBER: _ClassVar[int]
    key: str
    account: str
    name: str
    description: str
    metadata: _containers.ScalarMap[str, str]
    remove_metadata: _containers.RepeatedScalarFieldContainer[str]
    overdraft_limit: str
    expected_version: int
    def __init__(self, key: _Optional[str] = ..., account: _Optional[str] = ..., name: _Optional[str] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., remove_metadata: _Optional[_Iterable[str]] = ..., overdraft_limit: _Optional[str] = ..., expected_version: _Optional[int] = ...) -> None: ...

class UpdateAccountsRequest(_message.Message):
    __slots__ = ("updates",)
    UPDATES_FIELD_NUMBER: _ClassVar[int]
    updates: _containers.RepeatedCompositeFieldContainer[AccountUpdate]
    def __init__(self, updates: _Optional[_Iterable[_Union[AccountUpdate, _Mapping]]] = ...) -> None: ...

class AccountResult(_message.Message):
    __slots__ = ("status", "replayed", "refusal", "id", "account")
    STATUS_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    status: str
    replayed: bool
    refusal: _common_pb2.Refusal
    id: str
    account: AccountView
    def __init__(self, status: _Optional[str] = ..., replayed: bool = ..., refusal: _Optional[_Union[_common_pb2.Refusal, _Mapping]] = ..., id: _Optional[str] = ..., account: _Optional[_Union[AccountView, _Mapping]] = ...) -> None: ...

class AccountResults(_message.Message):
    __slots__ = ("results", "log_index")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[AccountResult]
    log_index: int
    def __init__(self, results: _Optional[_Iterable[_Union[AccountResult, _Mapping]]] = ..., log_index: _Optional[int] = ...) -> None: ...

class AccountView(_message.Message):
    __slots__ = ("account", "name", "description", "metadata", "balance", "available", "overdraft_limit", "version", "currency", "scale", "state", "credit", "label")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    OVERDRAFT_LIMIT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    CREDIT_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    account: _accounts_pb2.Account
    name: str
    description: str
    metadata: _containers.ScalarMap[str, str]
    balance: str
    available: str
    overdraft_limit: str
    version: int
    currency: str
    scale: int
    state: str
    credit: str
    label: str
    def __init__(self, account: _Optional[_Union[_accounts_pb2.Account, _Mapping]] = ..., name: _Optional[str] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., balance: _Optional[str] = ..., available: _Optional[str] = ..., overdraft_limit: _Optional[str] = ..., version: _Optional[int] = ..., currency: _Optional[str] = ..., scale: _Optional[int] = ..., state: _Optional[str] = ..., credit: _Optional[str] = ..., label: _Optional[str] = ...) -> None: ...

class RiskDecline(_message.Message):
    __slots__ = ("status", "amount")
    STATUS_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    status: str
    amount: str
    def __init__(self, status: _Optional[str] = ..., amount: _Optional[str] = ...) -> None: ...

class Share(_message.Message):
    __slots__ = ("account", "percent", "amount")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    PERCENT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    account: str
    percent: str
    amount: str
    def __init__(self, account: _Optional[str] = ..., percent: _Optional[str] = ..., amount: _Optional[str] = ...) -> None: ...

class Leg(_message.Message):
    __slots__ = ("kind", "risk_decline", "debit_account", "credit_account", "amount", "original_id", "code", "timeout_s", "ledger", "user_data_128", "user_data_64", "user_data_32", "controlling_payee", "fallback_accounts", "on_shortfall", "cash_only", "settle", "spender", "include_balances", "incurred", "suspense_account", "original_key", "original_index", "shares", "payee_bears")
    KIND_FIELD_NUMBER: _ClassVar[int]
    RISK_DECLINE_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    ORIGINAL_ID_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_S_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_128_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_64_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_32_FIELD_NUMBER: _ClassVar[int]
    CONTROLLING_PAYEE_FIELD_NUMBER: _ClassVar[int]
    FALLBACK_ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    ON_SHORTFALL_FIELD_NUMBER: _ClassVar[int]
    CASH_ONLY_FIELD_NUMBER: _ClassVar[int]
    SETTLE_FIELD_NUMBER: _ClassVar[int]
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_BALANCES_FIELD_NUMBER: _ClassVar[int]
    INCURRED_FIELD_NUMBER: _ClassVar[int]
    SUSPENSE_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    ORIGINAL_KEY_FIELD_NUMBER: _ClassVar[int]
    ORIGINAL_INDEX_FIELD_NUMBER: _ClassVar[int]
    SHARES_FIELD_NUMBER: _ClassVar[int]
    PAYEE_BEARS_FIELD_NUMBER: _ClassVar[int]
    kind: LegKind
    risk_decline: RiskDecline
    debit_account: str
    credit_account: str
    amount: str
    original_id: str
    code: int
    timeout_s: int
    ledger: int
    user_data_128: str
    user_data_64: int
    user_data_32: int
    controlling_payee: str
    fallback_accounts: _containers.RepeatedScalarFieldContainer[str]
    on_shortfall: OnShortfall
    cash_only: bool
    settle: bool
    spender: str
    include_balances: bool
    incurred: bool
    suspense_account: str
    original_key: str
    original_index: int
    shares: _containers.RepeatedCompositeFieldContainer[Share]
    payee_bears: bool
    def __init__(self, kind: _Optional[_Union[LegKind, str]] = ..., risk_decline: _Optional[_Union[RiskDecline, _Mapping]] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., amount: _Optional[str] = ..., original_id: _Optional[str] = ..., code: _Optional[int] = ..., timeout_s: _Optional[int] = ..., ledger: _Optional[int] = ..., user_data_128: _Optional[str] = ..., user_data_64: _Optional[int] = ..., user_data_32: _Optional[int] = ..., controlling_payee: _Optional[str] = ..., fallback_accounts: _Optional[_Iterable[str]] = ..., on_shortfall: _Optional[_Union[OnShortfall, str]] = ..., cash_only: bool = ..., settle: bool = ..., spender: _Optional[str] = ..., include_balances: bool = ..., incurred: bool = ..., suspense_account: _Optional[str] = ..., original_key: _Optional[str] = ..., original_index: _Optional[int] = ..., shares: _Optional[_Iterable[_Union[Share, _Mapping]]] = ..., payee_bears: bool = ...) -> None: ...

class Transaction(_message.Message):
    __slots__ = ("key", "legs", "description", "metadata", "quantities", "used_at", "spenders", "nonce")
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
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEGS_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    QUANTITIES_FIELD_NUMBER: _ClassVar[int]
    USED_AT_FIELD_NUMBER: _ClassVar[int]
    SPENDERS_FIELD_NUMBER: _ClassVar[int]
    NONCE_FIELD_NUMBER: _ClassVar[int]
    key: str
    legs: _containers.RepeatedCompositeFieldContainer[Leg]
    description: str
    metadata: _containers.ScalarMap[str, str]
    quantities: _containers.ScalarMap[str, int]
    used_at: int
    spenders: _containers.RepeatedScalarFieldContainer[str]
    nonce: int
    def __init__(self, key: _Optional[str] = ..., legs: _Optional[_Iterable[_Union[Leg, _Mapping]]] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., quantities: _Optional[_Mapping[str, int]] = ..., used_at: _Optional[int] = ..., spenders: _Optional[_Iterable[str]] = ..., nonce: _Optional[int] = ...) -> None: ...

class CreateTransactionsRequest(_message.Message):
    __slots__ = ("transactions", "include_transfers")
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    transactions: _containers.RepeatedCompositeFieldContainer[Transaction]
    include_transfers: bool
    def __init__(self, transactions: _Optional[_Iterable[_Union[Transaction, _Mapping]]] = ..., include_transfers: bool = ...) -> None: ...

class TransactionsRequest(_message.Message):
    __slots__ = ("transactions", "include_transfers", "callers", "request_number", "deadline_ms", "traceparent")
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    CALLERS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_NUMBER_FIELD_NUMBER: _ClassVar[int]
    DEADLINE_MS_FIELD_NUMBER: _ClassVar[int]
    TRACEPARENT_FIELD_NUMBER: _ClassVar[int]
    transactions: _containers.RepeatedCompositeFieldContainer[Transaction]
    include_transfers: bool
    callers: _containers.RepeatedCompositeFieldContainer[RelayedCaller]
    request_number: int
    deadline_ms: int
    traceparent: str
    def __init__(self, transactions: _Optional[_Iterable[_Union[Transaction, _Mapping]]] = ..., include_transfers: bool = ..., callers: _Optional[_Iterable[_Union[RelayedCaller, _Mapping]]] = ..., request_number: _Optional[int] = ..., deadline_ms: _Optional[int] = ..., traceparent: _Optional[str] = ...) -> None: ...

class RelayedCaller(_message.Message):
    __slots__ = ("api_key", "count")
    API_KEY_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    api_key: str
    count: int
    def __init__(self, api_key: _Optional[str] = ..., count: _Optional[int] = ...) -> None: ...

class TransactionsReply(_message.Message):
    __slots__ = ("results", "log_index", "request_number", "refusal", "history_position")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    REQUEST_NUMBER_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    HISTORY_POSITION_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[TransactionResult]
    log_index: int
    request_number: int
    refusal: _common_pb2.Refusal
    history_position: str
    def __init__(self, results: _Optional[_Iterable[_Union[TransactionResult, _Mapping]]] = ..., log_index: _Optional[int] = ..., request_number: _Optional[int] = ..., refusal: _Optional[_Union[_common_pb2.Refusal, _Mapping]] = ..., history_position: _Optional[str] = ...) -> None: ...

class TransactionResult(_message.Message):
    __slots__ = ("status", "replayed", "refusal", "failed_leg", "timestamp", "transfer_ids", "transfers", "balances", "movements", "exceeded_limit", "is_edge_payment", "cause")
    STATUS_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    FAILED_LEG_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_IDS_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    MOVEMENTS_FIELD_NUMBER: _ClassVar[int]
    EXCEEDED_LIMIT_FIELD_NUMBER: _ClassVar[int]
    IS_EDGE_PAYMENT_FIELD_NUMBER: _ClassVar[int]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    status: str
    replayed: bool
    refusal: _common_pb2.Refusal
    failed_leg: int
    timestamp: int
    transfer_ids: _containers.RepeatedScalarFieldContainer[str]
    transfers: _containers.RepeatedCompositeFieldContainer[_transfers_pb2.Transfer]
    balances: _containers.RepeatedCompositeFieldContainer[AccountBalance]
    movements: _containers.RepeatedCompositeFieldContainer[Movement]
    exceeded_limit: SpendingLimit
    is_edge_payment: bool
    cause: str
    def __init__(self, status: _Optional[str] = ..., replayed: bool = ..., refusal: _Optional[_Union[_common_pb2.Refusal, _Mapping]] = ..., failed_leg: _Optional[int] = ..., timestamp: _Optional[int] = ..., transfer_ids: _Optional[_Iterable[str]] = ..., transfers: _Optional[_Iterable[_Union[_transfers_pb2.Transfer, _Mapping]]] = ..., balances: _Optional[_Iterable[_Union[AccountBalance, _Mapping]]] = ..., movements: _Optional[_Iterable[_Union[Movement, _Mapping]]] = ..., exceeded_limit: _Optional[_Union[SpendingLimit, _Mapping]] = ..., is_edge_payment: bool = ..., cause: _Optional[str] = ...) -> None: ...

class AccountBalance(_message.Message):
    __slots__ = ("account_id", "name", "balance", "held")
    ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    account_id: str
    name: str
    balance: str
    held: str
    def __init__(self, account_id: _Optional[str] = ..., name: _Optional[str] = ..., balance: _Optional[str] = ..., held: _Optional[str] = ...) -> None: ...

class Draw(_message.Message):
    __slots__ = ("credit_amount", "shortfall", "debt", "grants")
    CREDIT_AMOUNT_FIELD_NUMBER: _ClassVar[int]
    SHORTFALL_FIELD_NUMBER: _ClassVar[int]
    DEBT_FIELD_NUMBER: _ClassVar[int]
    GRANTS_FIELD_NUMBER: _ClassVar[int]
    credit_amount: str
    shortfall: str
    debt: str
    grants: _containers.RepeatedCompositeFieldContainer[GrantPart]
    def __init__(self, credit_amount: _Optional[str] = ..., shortfall: _Optional[str] = ..., debt: _Optional[str] = ..., grants: _Optional[_Iterable[_Union[GrantPart, _Mapping]]] = ...) -> None: ...

class GrantPart(_message.Message):
    __slots__ = ("grant_id", "amount")
    GRANT_ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    grant_id: str
    amount: str
    def __init__(self, grant_id: _Optional[str] = ..., amount: _Optional[str] = ...) -> None: ...

class Movement(_message.Message):
    __slots__ = ("transfer_id", "amount", "draw", "spender", "suspended", "is_share")
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    DRAW_FIELD_NUMBER: _ClassVar[int]
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    SUSPENDED_FIELD_NUMBER: _ClassVar[int]
    IS_SHARE_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    amount: str
    draw: Draw
    spender: str
    suspended: bool
    is_share: bool
    def __init__(self, transfer_id: _Optional[str] = ..., amount: _Optional[str] = ..., draw: _Optional[_Union[Draw, _Mapping]] = ..., spender: _Optional[str] = ..., suspended: bool = ..., is_share: bool = ...) -> None: ...

class SpendingLimit(_message.Message):
    __slots__ = ("spender", "period", "amount", "spent", "remaining", "resets_at", "thresholds")
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    SPENT_FIELD_NUMBER: _ClassVar[int]
    REMAINING_FIELD_NUMBER: _ClassVar[int]
    RESETS_AT_FIELD_NUMBER: _ClassVar[int]
    THRESHOLDS_FIELD_NUMBER: _ClassVar[int]
    spender: str
    period: str
    amount: str
    spent: str
    remaining: str
    resets_at: int
    thresholds: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, spender: _Optional[str] = ..., period: _Optional[str] = ..., amount: _Optional[str] = ..., spent: _Optional[str] = ..., remaining: _Optional[str] = ..., resets_at: _Optional[int] = ..., thresholds: _Optional[_Iterable[int]] = ...) -> None: ...

class TransactionResults(_message.Message):
    __slots__ = ("results", "log_index")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[TransactionResult]
    log_index: int
    def __init__(self, results: _Optional[_Iterable[_Union[TransactionResult, _Mapping]]] = ..., log_index: _Optional[int] = ...) -> None: ...

class Hold(_message.Message):
    __slots__ = ("state", "resolved_by", "posted_amount", "expires_at", "payee_controls")
    STATE_FIELD_NUMBER: _ClassVar[int]
    RESOLVED_BY_FIELD_NUMBER: _ClassVar[int]
    POSTED_AMOUNT_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    PAYEE_CONTROLS_FIELD_NUMBER: _ClassVar[int]
    state: HoldState
    resolved_by: str
    posted_amount: str
    expires_at: int
    payee_controls: bool
    def __init__(self, state: _Optional[_Union[HoldState, str]] = ..., resolved_by: _Optional[str] = ..., posted_amount: _Optional[str] = ..., expires_at: _Optional[int] = ..., payee_controls: bool = ...) -> None: ...

class TransferView(_message.Message):
    __slots__ = ("transfer", "kind", "debit_account_name", "credit_account_name", "key", "description", "metadata", "hold", "original_id", "refunded", "currency", "scale", "draw", "has_key", "spender", "transaction_id", "label", "debit_account_label", "credit_account_label", "payout_id", "share_of", "spenders", "quantities", "used_at")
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
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_NAME_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_NAME_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    ORIGINAL_ID_FIELD_NUMBER: _ClassVar[int]
    REFUNDED_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    DRAW_FIELD_NUMBER: _ClassVar[int]
    HAS_KEY_FIELD_NUMBER: _ClassVar[int]
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_LABEL_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_LABEL_FIELD_NUMBER: _ClassVar[int]
    PAYOUT_ID_FIELD_NUMBER: _ClassVar[int]
    SHARE_OF_FIELD_NUMBER: _ClassVar[int]
    SPENDERS_FIELD_NUMBER: _ClassVar[int]
    QUANTITIES_FIELD_NUMBER: _ClassVar[int]
    USED_AT_FIELD_NUMBER: _ClassVar[int]
    transfer: _transfers_pb2.Transfer
    kind: LegKind
    debit_account_name: str
    credit_account_name: str
    key: str
    description: str
    metadata: _containers.ScalarMap[str, str]
    hold: Hold
    original_id: str
    refunded: str
    currency: str
    scale: int
    draw: Draw
    has_key: bool
    spender: str
    transaction_id: str
    label: str
    debit_account_label: str
    credit_account_label: str
    payout_id: str
    share_of: str
    spenders: _containers.RepeatedScalarFieldContainer[str]
    quantities: _containers.ScalarMap[str, int]
    used_at: int
    def __init__(self, transfer: _Optional[_Union[_transfers_pb2.Transfer, _Mapping]] = ..., kind: _Optional[_Union[LegKind, str]] = ..., debit_account_name: _Optional[str] = ..., credit_account_name: _Optional[str] = ..., key: _Optional[str] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., hold: _Optional[_Union[Hold, _Mapping]] = ..., original_id: _Optional[str] = ..., refunded: _Optional[str] = ..., currency: _Optional[str] = ..., scale: _Optional[int] = ..., draw: _Optional[_Union[Draw, _Mapping]] = ..., has_key: bool = ..., spender: _Optional[str] = ..., transaction_id: _Optional[str] = ..., label: _Optional[str] = ..., debit_account_label: _Optional[str] = ..., credit_account_label: _Optional[str] = ..., payout_id: _Optional[str] = ..., share_of: _Optional[str] = ..., spenders: _Optional[_Iterable[str]] = ..., quantities: _Optional[_Mapping[str, int]] = ..., used_at: _Optional[int] = ...) -> None: ...

class GetRequest(_message.Message):
    __slots__ = ("references", "consistency")
    REFERENCES_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    references: _containers.RepeatedScalarFieldContainer[str]
    consistency: _common_pb2.Consistency
    def __init__(self, references: _Optional[_Iterable[str]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class AccountPage(_message.Message):
    __slots__ = ("accounts", "next_page_token", "applied_index")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[AccountView]
    next_page_token: str
    applied_index: int
    def __init__(self, accounts: _Optional[_Iterable[_Union[AccountView, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., applied_index: _Optional[int] = ...) -> None: ...

class TransferPage(_message.Message):
    __slots__ = ("transfers", "next_page_token", "applied_index")
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    transfers: _containers.RepeatedCompositeFieldContainer[TransferView]
    next_page_token: str
    applied_index: int
    def __init__(self, transfers: _Optional[_Iterable[_Union[TransferView, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., applied_index: _Optional[int] = ...) -> None: ...

class ListAccountsRequest(_message.Message):
    __slots__ = ("filter", "name_prefix", "metadata", "page", "consistency")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    FILTER_FIELD_NUMBER: _ClassVar[int]
    NAME_PREFIX_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    filter: _queries_pb2.AccountFilter
    name_prefix: str
    metadata: _containers.ScalarMap[str, str]
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, filter: _Optional[_Union[_queries_pb2.AccountFilter, _Mapping]] = ..., name_prefix: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class ListTransfersRequest(_message.Message):
    __slots__ = ("filter", "metadata", "refund_of", "page", "consistency", "spender", "omit_details")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    FILTER_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    REFUND_OF_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    OMIT_DETAILS_FIELD_NUMBER: _ClassVar[int]
    filter: _queries_pb2.TransferFilter
    metadata: _containers.ScalarMap[str, str]
    refund_of: str
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    spender: str
    omit_details: bool
    def __init__(self, filter: _Optional[_Union[_queries_pb2.TransferFilter, _Mapping]] = ..., metadata: _Optional[_Mapping[str, str]] = ..., refund_of: _Optional[str] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ..., spender: _Optional[str] = ..., omit_details: bool = ...) -> None: ...

class ListHoldsRequest(_message.Message):
    __slots__ = ("account", "page", "consistency")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    account: str
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, account: _Optional[str] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class BalanceChange(_message.Message):
    __slots__ = ("timestamp", "transfer", "expired", "balances", "balance")
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_FIELD_NUMBER: _ClassVar[int]
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    timestamp: int
    transfer: TransferView
    expired: bool
    balances: _queries_pb2.BalanceAmounts
    balance: str
    def __init__(self, timestamp: _Optional[int] = ..., transfer: _Optional[_Union[TransferView, _Mapping]] = ..., expired: bool = ..., balances: _Optional[_Union[_queries_pb2.BalanceAmounts, _Mapping]] = ..., balance: _Optional[str] = ...) -> None: ...

class ListTotalsRequest(_message.Message):
    __slots__ = ("ledger", "code", "name_prefix", "group_by", "name_depth", "as_of", "page", "consistency")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    NAME_PREFIX_FIELD_NUMBER: _ClassVar[int]
    GROUP_BY_FIELD_NUMBER: _ClassVar[int]
    NAME_DEPTH_FIELD_NUMBER: _ClassVar[int]
    AS_OF_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    ledger: int
    code: int
    name_prefix: str
    group_by: Grouping
    name_depth: int
    as_of: int
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, ledger: _Optional[int] = ..., code: _Optional[int] = ..., name_prefix: _Optional[str] = ..., group_by: _Optional[_Union[Grouping, str]] = ..., name_depth: _Optional[int] = ..., as_of: _Optional[int] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class TotalsRow(_message.Message):
    __slots__ = ("ledger", "group", "account_count", "totals", "balance", "currency", "scale", "label")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_COUNT_FIELD_NUMBER: _ClassVar[int]
    TOTALS_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    ledger: int
    group: str
    account_count: int
    totals: _queries_pb2.BalanceAmounts
    balance: str
    currency: str
    scale: int
    label: str
    def __init__(self, ledger: _Optional[int] = ..., group: _Optional[str] = ..., account_count: _Optional[int] = ..., totals: _Optional[_Union[_queries_pb2.BalanceAmounts, _Mapping]] = ..., balance: _Optional[str] = ..., currency: _Optional[str] = ..., scale: _Optional[int] = ..., label: _Optional[str] = ...) -> None: ...

class TotalsPage(_message.Message):
    __slots__ = ("rows", "next_page_token", "sequence")
    ROWS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    rows: _containers.RepeatedCompositeFieldContainer[TotalsRow]
    next_page_token: str
    sequence: int
    def __init__(self, rows: _Optional[_Iterable[_Union[TotalsRow, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., sequence: _Optional[int] = ...) -> None: ...

class PollEventsRequest(_message.Message):
    __slots__ = ("after_sequence", "account", "ledger", "size", "wait_ms")
    AFTER_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    after_sequence: int
    account: str
    ledger: int
    size: int
    wait_ms: int
    def __init__(self, after_sequence: _Optional[int] = ..., account: _Optional[str] = ..., ledger: _Optional[int] = ..., size: _Optional[int] = ..., wait_ms: _Optional[int] = ...) -> None: ...

class BillingEvent(_message.Message):
    __slots__ = ("sequence", "timestamp", "transfer_created", "hold_expired", "account_created", "account_updated")
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_CREATED_FIELD_NUMBER: _ClassVar[int]
    HOLD_EXPIRED_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_CREATED_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_UPDATED_FIELD_NUMBER: _ClassVar[int]
    sequence: int
    timestamp: int
    transfer_created: TransferView
    hold_expired: TransferView
    account_created: AccountView
    account_updated: AccountView
    def __init__(self, sequence: _Optional[int] = ..., timestamp: _Optional[int] = ..., transfer_created: _Optional[_Union[TransferView, _Mapping]] = ..., hold_expired: _Optional[_Union[TransferView, _Mapping]] = ..., account_created: _Optional[_Union[AccountView, _Mapping]] = ..., account_updated: _Optional[_Union[AccountView, _Mapping]] = ...) -> None: ...

class EventPage(_message.Message):
    __slots__ = ("events", "last_sequence", "newest_sequence")
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    LAST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    NEWEST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[BillingEvent]
    last_sequence: int
    newest_sequence: int
    def __init__(self, events: _Optional[_Iterable[_Union[BillingEvent, _Mapping]]] = ..., last_sequence: _Optional[int] = ..., newest_sequence: _Optional[int] = ...) -> None: ...

class IdentifyRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class IdentifyReply(_message.Message):
    __slots__ = ("principal", "key_space")
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    KEY_SPACE_FIELD_NUMBER: _ClassVar[int]
    principal: str
    key_space: str
    def __init__(self, principal: _Optional[str] = ..., key_space: _Optional[str] = ...) -> None: ...
