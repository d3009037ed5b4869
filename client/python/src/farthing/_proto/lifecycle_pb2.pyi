from farthing._proto import billing_pb2 as _billing_pb2
from farthing._proto import common_pb2 as _common_pb2
from farthing._proto import queries_pb2 as _queries_pb2
from farthing._proto import streams_pb2 as _streams_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AccountAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ACCOUNT_ACTION_UNSPECIFIED: _ClassVar[AccountAction]
    ACCOUNT_ACTION_FREEZE: _ClassVar[AccountAction]
    ACCOUNT_ACTION_UNFREEZE: _ClassVar[AccountAction]
    ACCOUNT_ACTION_CLOSE: _ClassVar[AccountAction]
    ACCOUNT_ACTION_REOPEN: _ClassVar[AccountAction]
ACCOUNT_ACTION_UNSPECIFIED: AccountAction
ACCOUNT_ACTION_FREEZE: AccountAction
ACCOUNT_ACTION_UNFREEZE: AccountAction
ACCOUNT_ACTION_CLOSE: AccountAction
ACCOUNT_ACTION_REOPEN: AccountAction

class AccountStateChange(_message.Message):
    __slots__ = ("key", "account", "action", "sweep_to", "description", "metadata")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    KEY_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    SWEEP_TO_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    key: str
    account: str
    action: AccountAction
    sweep_to: str
    description: str
    metadata: _containers.ScalarMap[str, str]
    def __init__(self, key: _Optional[str] = ..., account: _Optional[str] = ..., action: _Optional[_Union[AccountAction, str]] = ..., sweep_to: _Optional[str] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ...) -> None: ...

class TransactionRefund(_message.Message):
    __slots__ = ("key", "original_id", "description", "metadata", "original_key", "incurred")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    KEY_FIELD_NUMBER: _ClassVar[int]
    ORIGINAL_ID_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    ORIGINAL_KEY_FIELD_NUMBER: _ClassVar[int]
    INCURRED_FIELD_NUMBER: _ClassVar[int]
    key: str
    original_id: str
    description: str
    metadata: _containers.ScalarMap[str, str]
    original_key: str
    incurred: bool
    def __init__(self, key: _Optional[str] = ..., original_id: _Optional[str] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., original_key: _Optional[str] = ..., incurred: bool = ...) -> None: ...

class ListStatementRequest(_message.Message):
    __slots__ = ("filter", "posted_only", "page", "consistency", "include_reservations")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    POSTED_ONLY_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_RESERVATIONS_FIELD_NUMBER: _ClassVar[int]
    filter: _queries_pb2.TransferFilter
    posted_only: bool
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    include_reservations: bool
    def __init__(self, filter: _Optional[_Union[_queries_pb2.TransferFilter, _Mapping]] = ..., posted_only: bool = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ..., include_reservations: bool = ...) -> None: ...

class StatementSummary(_message.Message):
    __slots__ = ("opening_balance", "debits", "credits", "closing_balance", "currency", "scale")
    OPENING_BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEBITS_FIELD_NUMBER: _ClassVar[int]
    CREDITS_FIELD_NUMBER: _ClassVar[int]
    CLOSING_BALANCE_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    opening_balance: str
    debits: str
    credits: str
    closing_balance: str
    currency: str
    scale: int
    def __init__(self, opening_balance: _Optional[str] = ..., debits: _Optional[str] = ..., credits: _Optional[str] = ..., closing_balance: _Optional[str] = ..., currency: _Optional[str] = ..., scale: _Optional[int] = ...) -> None: ...

class StatementPage(_message.Message):
    __slots__ = ("rows", "next_page_token", "summary", "applied_index")
    ROWS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    rows: _containers.RepeatedCompositeFieldContainer[_billing_pb2.BalanceChange]
    next_page_token: str
    summary: StatementSummary
    applied_index: int
    def __init__(self, rows: _Optional[_Iterable[_Union[_billing_pb2.BalanceChange, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., summary: _Optional[_Union[StatementSummary, _Mapping]] = ..., applied_index: _Optional[int] = ...) -> None: ...

class ListStreamsRequest(_message.Message):
    __slots__ = ("account", "state", "ledger", "page", "consistency")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    account: str
    state: str
    ledger: int
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, account: _Optional[str] = ..., state: _Optional[str] = ..., ledger: _Optional[int] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class ListPayoutsRequest(_message.Message):
    __slots__ = ("account", "status", "ledger", "page", "consistency")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    PAGE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    account: str
    status: str
    ledger: int
    page: _queries_pb2.PageRequest
    consistency: _common_pb2.Consistency
    def __init__(self, account: _Optional[str] = ..., status: _Optional[str] = ..., ledger: _Optional[int] = ..., page: _Optional[_Union[_queries_pb2.PageRequest, _Mapping]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class PayoutView(_message.Message):
    __slots__ = ("id", "status", "debit_account_id", "ledger", "amount", "currency", "scale", "payee_name", "payee_account", "remittance", "timestamp", "debit_account_name", "rail", "attempts", "last_failure", "part_ids")
    ID_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    PAYEE_NAME_FIELD_NUMBER: _ClassVar[int]
    PAYEE_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    REMITTANCE_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_NAME_FIELD_NUMBER: _ClassVar[int]
    RAIL_FIELD_NUMBER: _ClassVar[int]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    LAST_FAILURE_FIELD_NUMBER: _ClassVar[int]
    PART_IDS_FIELD_NUMBER: _ClassVar[int]
    id: str
    status: str
    debit_account_id: str
    ledger: int
    amount: str
    currency: str
    scale: int
    payee_name: str
    payee_account: str
    remittance: str
    timestamp: int
    debit_account_name: str
    rail: str
    attempts: int
    last_failure: str
    part_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, id: _Optional[str] = ..., status: _Optional[str] = ..., debit_account_id: _Optional[str] = ..., ledger: _Optional[int] = ..., amount: _Optional[str] = ..., currency: _Optional[str] = ..., scale: _Optional[int] = ..., payee_name: _Optional[str] = ..., payee_account: _Optional[str] = ..., remittance: _Optional[str] = ..., timestamp: _Optional[int] = ..., debit_account_name: _Optional[str] = ..., rail: _Optional[str] = ..., attempts: _Optional[int] = ..., last_failure: _Optional[str] = ..., part_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class PayoutPage(_message.Message):
    __slots__ = ("payouts", "next_page_token", "applied_index")
    PAYOUTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    payouts: _containers.RepeatedCompositeFieldContainer[PayoutView]
    next_page_token: str
    applied_index: int
    def __init__(self, payouts: _Optional[_Iterable[_Union[PayoutView, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., applied_index: _Optional[int] = ...) -> None: ...
