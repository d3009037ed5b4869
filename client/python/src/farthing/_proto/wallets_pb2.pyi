from farthing._proto import billing_pb2 as _billing_pb2
from farthing._proto import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ChangeWalletsRequest(_message.Message):
    __slots__ = ("changes",)
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    changes: _containers.RepeatedCompositeFieldContainer[WalletChange]
    def __init__(self, changes: _Optional[_Iterable[_Union[WalletChange, _Mapping]]] = ...) -> None: ...

class WalletChange(_message.Message):
    __slots__ = ("key", "account", "grant", "revoke", "limit", "alert", "description", "metadata")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    KEY_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    GRANT_FIELD_NUMBER: _ClassVar[int]
    REVOKE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    ALERT_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    key: str
    account: str
    grant: NewCreditGrant
    revoke: str
    limit: SpendingLimitChange
    alert: LowBalanceAlert
    description: str
    metadata: _containers.ScalarMap[str, str]
    def __init__(self, key: _Optional[str] = ..., account: _Optional[str] = ..., grant: _Optional[_Union[NewCreditGrant, _Mapping]] = ..., revoke: _Optional[str] = ..., limit: _Optional[_Union[SpendingLimitChange, _Mapping]] = ..., alert: _Optional[_Union[LowBalanceAlert, _Mapping]] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ...) -> None: ...

class NewCreditGrant(_message.Message):
    __slots__ = ("from_account", "amount", "expires_at", "expires_in_s", "priority", "payee", "remainder_to", "suspense_account", "paid_from", "payees", "starts_at")
    FROM_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_IN_S_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    PAYEE_FIELD_NUMBER: _ClassVar[int]
    REMAINDER_TO_FIELD_NUMBER: _ClassVar[int]
    SUSPENSE_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    PAID_FROM_FIELD_NUMBER: _ClassVar[int]
    PAYEES_FIELD_NUMBER: _ClassVar[int]
    STARTS_AT_FIELD_NUMBER: _ClassVar[int]
    from_account: str
    amount: str
    expires_at: int
    expires_in_s: int
    priority: int
    payee: str
    remainder_to: str
    suspense_account: str
    paid_from: str
    payees: _containers.RepeatedScalarFieldContainer[str]
    starts_at: int
    def __init__(self, from_account: _Optional[str] = ..., amount: _Optional[str] = ..., expires_at: _Optional[int] = ..., expires_in_s: _Optional[int] = ..., priority: _Optional[int] = ..., payee: _Optional[str] = ..., remainder_to: _Optional[str] = ..., suspense_account: _Optional[str] = ..., paid_from: _Optional[str] = ..., payees: _Optional[_Iterable[str]] = ..., starts_at: _Optional[int] = ...) -> None: ...

class SpendingLimitChange(_message.Message):
    __slots__ = ("period", "spender", "amount", "anchor", "utc_offset_minutes", "spent", "thresholds")
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    SPENDER_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    ANCHOR_FIELD_NUMBER: _ClassVar[int]
    UTC_OFFSET_MINUTES_FIELD_NUMBER: _ClassVar[int]
    SPENT_FIELD_NUMBER: _ClassVar[int]
    THRESHOLDS_FIELD_NUMBER: _ClassVar[int]
    period: str
    spender: str
    amount: str
    anchor: int
    utc_offset_minutes: int
    spent: str
    thresholds: Thresholds
    def __init__(self, period: _Optional[str] = ..., spender: _Optional[str] = ..., amount: _Optional[str] = ..., anchor: _Optional[int] = ..., utc_offset_minutes: _Optional[int] = ..., spent: _Optional[str] = ..., thresholds: _Optional[_Union[Thresholds, _Mapping]] = ...) -> None: ...

class Thresholds(_message.Message):
    __slots__ = ("percents",)
    PERCENTS_FIELD_NUMBER: _ClassVar[int]
    percents: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, percents: _Optional[_Iterable[int]] = ...) -> None: ...

class LowBalanceAlert(_message.Message):
    __slots__ = ("below", "rearm_at", "is_low")
    BELOW_FIELD_NUMBER: _ClassVar[int]
    REARM_AT_FIELD_NUMBER: _ClassVar[int]
    IS_LOW_FIELD_NUMBER: _ClassVar[int]
    below: str
    rearm_at: str
    is_low: bool
    def __init__(self, below: _Optional[str] = ..., rearm_at: _Optional[str] = ..., is_low: bool = ...) -> None: ...

class GetWalletRequest(_message.Message):
    __slots__ = ("account", "from_spender", "consistency")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    FROM_SPENDER_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    account: str
    from_spender: str
    consistency: _common_pb2.Consistency
    def __init__(self, account: _Optional[str] = ..., from_spender: _Optional[str] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class GetWalletReply(_message.Message):
    __slots__ = ("wallet", "applied_index")
    WALLET_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    wallet: WalletView
    applied_index: int
    def __init__(self, wallet: _Optional[_Union[WalletView, _Mapping]] = ..., applied_index: _Optional[int] = ...) -> None: ...

class WalletView(_message.Message):
    __slots__ = ("account_id", "name", "currency", "cash", "credit", "grants", "limits", "next_spender", "alert")
    ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    CASH_FIELD_NUMBER: _ClassVar[int]
    CREDIT_FIELD_NUMBER: _ClassVar[int]
    GRANTS_FIELD_NUMBER: _ClassVar[int]
    LIMITS_FIELD_NUMBER: _ClassVar[int]
    NEXT_SPENDER_FIELD_NUMBER: _ClassVar[int]
    ALERT_FIELD_NUMBER: _ClassVar[int]
    account_id: str
    name: str
    currency: str
    cash: str
    credit: str
    grants: _containers.RepeatedCompositeFieldContainer[CreditGrant]
    limits: _containers.RepeatedCompositeFieldContainer[_billing_pb2.SpendingLimit]
    next_spender: str
    alert: LowBalanceAlert
    def __init__(self, account_id: _Optional[str] = ..., name: _Optional[str] = ..., currency: _Optional[str] = ..., cash: _Optional[str] = ..., credit: _Optional[str] = ..., grants: _Optional[_Iterable[_Union[CreditGrant, _Mapping]]] = ..., limits: _Optional[_Iterable[_Union[_billing_pb2.SpendingLimit, _Mapping]]] = ..., next_spender: _Optional[str] = ..., alert: _Optional[_Union[LowBalanceAlert, _Mapping]] = ...) -> None: ...

class CreditGrant(_message.Message):
    __slots__ = ("id", "amount", "remaining", "held", "expires_at", "priority", "payee_id", "remainder_to_id", "payees", "starts_at")
    ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    REMAINING_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    PAYEE_ID_FIELD_NUMBER: _ClassVar[int]
    REMAINDER_TO_ID_FIELD_NUMBER: _ClassVar[int]
    PAYEES_FIELD_NUMBER: _ClassVar[int]
    STARTS_AT_FIELD_NUMBER: _ClassVar[int]
    id: str
    amount: str
    remaining: str
    held: str
    expires_at: int
    priority: int
    payee_id: str
    remainder_to_id: str
    payees: _containers.RepeatedScalarFieldContainer[str]
    starts_at: int
    def __init__(self, id: _Optional[str] = ..., amount: _Optional[str] = ..., remaining: _Optional[str] = ..., held: _Optional[str] = ..., expires_at: _Optional[int] = ..., priority: _Optional[int] = ..., payee_id: _Optional[str] = ..., remainder_to_id: _Optional[str] = ..., payees: _Optional[_Iterable[str]] = ..., starts_at: _Optional[int] = ...) -> None: ...
