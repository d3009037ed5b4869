from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Answer(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ANSWER_UNSPECIFIED: _ClassVar[Answer]
    ANSWER_ACCEPTED: _ClassVar[Answer]
    ANSWER_NO_ALLOWANCE: _ClassVar[Answer]
    ANSWER_EXHAUSTED: _ClassVar[Answer]
    ANSWER_LAPSED: _ClassVar[Answer]
    ANSWER_PAYMENT_TOO_LARGE: _ClassVar[Answer]
    ANSWER_OVER_CAP: _ClassVar[Answer]
    ANSWER_CODE_NOT_ALLOWED: _ClassVar[Answer]
    ANSWER_TOO_RISKY: _ClassVar[Answer]
    ANSWER_NEEDS_REVIEW: _ClassVar[Answer]
    ANSWER_NOT_PERMITTED: _ClassVar[Answer]
    ANSWER_INVALID: _ClassVar[Answer]
    ANSWER_ID_TAKEN: _ClassVar[Answer]
    ANSWER_OVERLOADED: _ClassVar[Answer]
ANSWER_UNSPECIFIED: Answer
ANSWER_ACCEPTED: Answer
ANSWER_NO_ALLOWANCE: Answer
ANSWER_EXHAUSTED: Answer
ANSWER_LAPSED: Answer
ANSWER_PAYMENT_TOO_LARGE: Answer
ANSWER_OVER_CAP: Answer
ANSWER_CODE_NOT_ALLOWED: Answer
ANSWER_TOO_RISKY: Answer
ANSWER_NEEDS_REVIEW: Answer
ANSWER_NOT_PERMITTED: Answer
ANSWER_INVALID: Answer
ANSWER_ID_TAKEN: Answer
ANSWER_OVERLOADED: Answer

class AuthoriseRequest(_message.Message):
    __slots__ = ("transfers", "right")
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    transfers: bytes
    right: bytes
    def __init__(self, transfers: _Optional[bytes] = ..., right: _Optional[bytes] = ...) -> None: ...

class AuthoriseReply(_message.Message):
    __slots__ = ("decisions",)
    DECISIONS_FIELD_NUMBER: _ClassVar[int]
    decisions: _containers.RepeatedCompositeFieldContainer[Decision]
    def __init__(self, decisions: _Optional[_Iterable[_Union[Decision, _Mapping]]] = ...) -> None: ...

class Decision(_message.Message):
    __slots__ = ("answer", "sequence", "verdict")
    ANSWER_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    answer: Answer
    sequence: int
    verdict: bytes
    def __init__(self, answer: _Optional[_Union[Answer, str]] = ..., sequence: _Optional[int] = ..., verdict: _Optional[bytes] = ...) -> None: ...

class Cap(_message.Message):
    __slots__ = ("window_s", "amount")
    WINDOW_S_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    window_s: int
    amount: str
    def __init__(self, window_s: _Optional[int] = ..., amount: _Optional[str] = ...) -> None: ...

class Terms(_message.Message):
    __slots__ = ("account", "ledger", "name", "amount_max", "amount_min", "payment_max", "caps", "codes", "valid_s", "grace_s", "priority", "net", "offline_max", "prefix")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MAX_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MIN_FIELD_NUMBER: _ClassVar[int]
    PAYMENT_MAX_FIELD_NUMBER: _ClassVar[int]
    CAPS_FIELD_NUMBER: _ClassVar[int]
    CODES_FIELD_NUMBER: _ClassVar[int]
    VALID_S_FIELD_NUMBER: _ClassVar[int]
    GRACE_S_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    NET_FIELD_NUMBER: _ClassVar[int]
    OFFLINE_MAX_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    account: str
    ledger: int
    name: str
    amount_max: str
    amount_min: str
    payment_max: str
    caps: _containers.RepeatedCompositeFieldContainer[Cap]
    codes: _containers.RepeatedScalarFieldContainer[int]
    valid_s: int
    grace_s: int
    priority: int
    net: bool
    offline_max: str
    prefix: str
    def __init__(self, account: _Optional[str] = ..., ledger: _Optional[int] = ..., name: _Optional[str] = ..., amount_max: _Optional[str] = ..., amount_min: _Optional[str] = ..., payment_max: _Optional[str] = ..., caps: _Optional[_Iterable[_Union[Cap, _Mapping]]] = ..., codes: _Optional[_Iterable[int]] = ..., valid_s: _Optional[int] = ..., grace_s: _Optional[int] = ..., priority: _Optional[int] = ..., net: bool = ..., offline_max: _Optional[str] = ..., prefix: _Optional[str] = ...) -> None: ...

class AllowReply(_message.Message):
    __slots__ = ("allowance", "right")
    ALLOWANCE_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    allowance: Allowance
    right: bytes
    def __init__(self, allowance: _Optional[_Union[Allowance, _Mapping]] = ..., right: _Optional[bytes] = ...) -> None: ...

class Allowance(_message.Message):
    __slots__ = ("terms", "reservation", "reserved", "unsettled", "valid_for_s", "accepted_count", "settled_count", "held", "credit")
    TERMS_FIELD_NUMBER: _ClassVar[int]
    RESERVATION_FIELD_NUMBER: _ClassVar[int]
    RESERVED_FIELD_NUMBER: _ClassVar[int]
    UNSETTLED_FIELD_NUMBER: _ClassVar[int]
    VALID_FOR_S_FIELD_NUMBER: _ClassVar[int]
    ACCEPTED_COUNT_FIELD_NUMBER: _ClassVar[int]
    SETTLED_COUNT_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    CREDIT_FIELD_NUMBER: _ClassVar[int]
    terms: Terms
    reservation: str
    reserved: str
    unsettled: str
    valid_for_s: int
    accepted_count: int
    settled_count: int
    held: str
    credit: str
    def __init__(self, terms: _Optional[_Union[Terms, _Mapping]] = ..., reservation: _Optional[str] = ..., reserved: _Optional[str] = ..., unsettled: _Optional[str] = ..., valid_for_s: _Optional[int] = ..., accepted_count: _Optional[int] = ..., settled_count: _Optional[int] = ..., held: _Optional[str] = ..., credit: _Optional[str] = ...) -> None: ...

class SettleRequest(_message.Message):
    __slots__ = ("account", "prefix")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    account: str
    prefix: str
    def __init__(self, account: _Optional[str] = ..., prefix: _Optional[str] = ...) -> None: ...

class SettleReply(_message.Message):
    __slots__ = ("settled_count", "refused_count", "left_count")
    SETTLED_COUNT_FIELD_NUMBER: _ClassVar[int]
    REFUSED_COUNT_FIELD_NUMBER: _ClassVar[int]
    LEFT_COUNT_FIELD_NUMBER: _ClassVar[int]
    settled_count: int
    refused_count: int
    left_count: int
    def __init__(self, settled_count: _Optional[int] = ..., refused_count: _Optional[int] = ..., left_count: _Optional[int] = ...) -> None: ...

class ListRequest(_message.Message):
    __slots__ = ("account", "after", "limit")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    account: str
    after: str
    limit: int
    def __init__(self, account: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ...) -> None: ...

class ListReply(_message.Message):
    __slots__ = ("allowances", "prefixes")
    ALLOWANCES_FIELD_NUMBER: _ClassVar[int]
    PREFIXES_FIELD_NUMBER: _ClassVar[int]
    allowances: _containers.RepeatedCompositeFieldContainer[Allowance]
    prefixes: _containers.RepeatedCompositeFieldContainer[Terms]
    def __init__(self, allowances: _Optional[_Iterable[_Union[Allowance, _Mapping]]] = ..., prefixes: _Optional[_Iterable[_Union[Terms, _Mapping]]] = ...) -> None: ...

class LabelRequest(_message.Message):
    __slots__ = ("fraud", "genuine")
    FRAUD_FIELD_NUMBER: _ClassVar[int]
    GENUINE_FIELD_NUMBER: _ClassVar[int]
    fraud: bytes
    genuine: bytes
    def __init__(self, fraud: _Optional[bytes] = ..., genuine: _Optional[bytes] = ...) -> None: ...

class LabelReply(_message.Message):
    __slots__ = ("learned_count", "unknown_count")
    LEARNED_COUNT_FIELD_NUMBER: _ClassVar[int]
    UNKNOWN_COUNT_FIELD_NUMBER: _ClassVar[int]
    learned_count: int
    unknown_count: int
    def __init__(self, learned_count: _Optional[int] = ..., unknown_count: _Optional[int] = ...) -> None: ...

class StatusRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class StatusReply(_message.Message):
    __slots__ = ("name", "cluster_id", "allowance_count", "outstanding", "answers", "unsettled_count", "settled_count", "refused_count", "transfer_count", "ledger_silent_ms", "decision_us_p50", "decision_us_p99", "durable_us_p50", "durable_us_p99", "listed_count")
    NAME_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    ALLOWANCE_COUNT_FIELD_NUMBER: _ClassVar[int]
    OUTSTANDING_FIELD_NUMBER: _ClassVar[int]
    ANSWERS_FIELD_NUMBER: _ClassVar[int]
    UNSETTLED_COUNT_FIELD_NUMBER: _ClassVar[int]
    SETTLED_COUNT_FIELD_NUMBER: _ClassVar[int]
    REFUSED_COUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_COUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_SILENT_MS_FIELD_NUMBER: _ClassVar[int]
    DECISION_US_P50_FIELD_NUMBER: _ClassVar[int]
    DECISION_US_P99_FIELD_NUMBER: _ClassVar[int]
    DURABLE_US_P50_FIELD_NUMBER: _ClassVar[int]
    DURABLE_US_P99_FIELD_NUMBER: _ClassVar[int]
    LISTED_COUNT_FIELD_NUMBER: _ClassVar[int]
    name: str
    cluster_id: str
    allowance_count: int
    outstanding: _containers.RepeatedCompositeFieldContainer[Outstanding]
    answers: _containers.RepeatedCompositeFieldContainer[AnswerCount]
    unsettled_count: int
    settled_count: int
    refused_count: int
    transfer_count: int
    ledger_silent_ms: int
    decision_us_p50: int
    decision_us_p99: int
    durable_us_p50: int
    durable_us_p99: int
    listed_count: int
    def __init__(self, name: _Optional[str] = ..., cluster_id: _Optional[str] = ..., allowance_count: _Optional[int] = ..., outstanding: _Optional[_Iterable[_Union[Outstanding, _Mapping]]] = ..., answers: _Optional[_Iterable[_Union[AnswerCount, _Mapping]]] = ..., unsettled_count: _Optional[int] = ..., settled_count: _Optional[int] = ..., refused_count: _Optional[int] = ..., transfer_count: _Optional[int] = ..., ledger_silent_ms: _Optional[int] = ..., decision_us_p50: _Optional[int] = ..., decision_us_p99: _Optional[int] = ..., durable_us_p50: _Optional[int] = ..., durable_us_p99: _Optional[int] = ..., listed_count: _Optional[int] = ...) -> None: ...

class Outstanding(_message.Message):
    __slots__ = ("ledger", "reserved", "unsettled", "stranded")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    RESERVED_FIELD_NUMBER: _ClassVar[int]
    UNSETTLED_FIELD_NUMBER: _ClassVar[int]
    STRANDED_FIELD_NUMBER: _ClassVar[int]
    ledger: int
    reserved: str
    unsettled: str
    stranded: str
    def __init__(self, ledger: _Optional[int] = ..., reserved: _Optional[str] = ..., unsettled: _Optional[str] = ..., stranded: _Optional[str] = ...) -> None: ...

class AnswerCount(_message.Message):
    __slots__ = ("answer", "count")
    ANSWER_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    answer: Answer
    count: int
    def __init__(self, answer: _Optional[_Union[Answer, str]] = ..., count: _Optional[int] = ...) -> None: ...

class ListUnpaidRequest(_message.Message):
    __slots__ = ("after", "account")
    AFTER_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    after: int
    account: str
    def __init__(self, after: _Optional[int] = ..., account: _Optional[str] = ...) -> None: ...

class ResolveUnpaidRequest(_message.Message):
    __slots__ = ("transfer_ids", "cancel")
    TRANSFER_IDS_FIELD_NUMBER: _ClassVar[int]
    CANCEL_FIELD_NUMBER: _ClassVar[int]
    transfer_ids: _containers.RepeatedScalarFieldContainer[str]
    cancel: bool
    def __init__(self, transfer_ids: _Optional[_Iterable[str]] = ..., cancel: bool = ...) -> None: ...

class UnpaidPage(_message.Message):
    __slots__ = ("payments", "already_booked")
    PAYMENTS_FIELD_NUMBER: _ClassVar[int]
    ALREADY_BOOKED_FIELD_NUMBER: _ClassVar[int]
    payments: _containers.RepeatedCompositeFieldContainer[UnpaidPayment]
    already_booked: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, payments: _Optional[_Iterable[_Union[UnpaidPayment, _Mapping]]] = ..., already_booked: _Optional[_Iterable[str]] = ...) -> None: ...

class UnpaidPayment(_message.Message):
    __slots__ = ("sequence", "transfer_id", "payer", "payee", "amount", "ledger", "key", "principal", "metadata", "accepted_at", "reason", "hold_id", "next")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    PAYER_FIELD_NUMBER: _ClassVar[int]
    PAYEE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    ACCEPTED_AT_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    HOLD_ID_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    sequence: int
    transfer_id: str
    payer: str
    payee: str
    amount: str
    ledger: int
    key: str
    principal: str
    metadata: _containers.ScalarMap[str, str]
    accepted_at: int
    reason: str
    hold_id: str
    next: str
    def __init__(self, sequence: _Optional[int] = ..., transfer_id: _Optional[str] = ..., payer: _Optional[str] = ..., payee: _Optional[str] = ..., amount: _Optional[str] = ..., ledger: _Optional[int] = ..., key: _Optional[str] = ..., principal: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., accepted_at: _Optional[int] = ..., reason: _Optional[str] = ..., hold_id: _Optional[str] = ..., next: _Optional[str] = ...) -> None: ...
