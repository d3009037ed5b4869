from farthing._proto import edge_pb2 as _edge_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class PaymentKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    PAYMENT_KIND_UNSPECIFIED: _ClassVar[PaymentKind]
    PAYMENT_KIND_HOLD: _ClassVar[PaymentKind]
    PAYMENT_KIND_SETTLEMENT: _ClassVar[PaymentKind]

class Advice(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ADVICE_UNSPECIFIED: _ClassVar[Advice]
    ADVICE_ALLOW: _ClassVar[Advice]
    ADVICE_REVIEW: _ClassVar[Advice]
    ADVICE_DENY: _ClassVar[Advice]
PAYMENT_KIND_UNSPECIFIED: PaymentKind
PAYMENT_KIND_HOLD: PaymentKind
PAYMENT_KIND_SETTLEMENT: PaymentKind
ADVICE_UNSPECIFIED: Advice
ADVICE_ALLOW: Advice
ADVICE_REVIEW: Advice
ADVICE_DENY: Advice

class GetAdviceRequest(_message.Message):
    __slots__ = ("transfer_id",)
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    def __init__(self, transfer_id: _Optional[str] = ...) -> None: ...

class GetAdviceReply(_message.Message):
    __slots__ = ("transfer_id", "score")
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    SCORE_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    score: Score
    def __init__(self, transfer_id: _Optional[str] = ..., score: _Optional[_Union[Score, _Mapping]] = ...) -> None: ...

class ApproveRequest(_message.Message):
    __slots__ = ("transfer_id", "context")
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    context: PaymentContext
    def __init__(self, transfer_id: _Optional[str] = ..., context: _Optional[_Union[PaymentContext, _Mapping]] = ...) -> None: ...

class ApproveReply(_message.Message):
    __slots__ = ("transfer_id",)
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    def __init__(self, transfer_id: _Optional[str] = ...) -> None: ...

class DescribeRequest(_message.Message):
    __slots__ = ("accounts", "transfer_ids")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_IDS_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedScalarFieldContainer[str]
    transfer_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, accounts: _Optional[_Iterable[str]] = ..., transfer_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class DescribeReply(_message.Message):
    __slots__ = ("accounts", "transfers")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[AccountFacts]
    transfers: _containers.RepeatedCompositeFieldContainer[TransferFacts]
    def __init__(self, accounts: _Optional[_Iterable[_Union[AccountFacts, _Mapping]]] = ..., transfers: _Optional[_Iterable[_Union[TransferFacts, _Mapping]]] = ...) -> None: ...

class AccountFacts(_message.Message):
    __slots__ = ("id", "name", "scale", "is_limited")
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    IS_LIMITED_FIELD_NUMBER: _ClassVar[int]
    id: str
    name: str
    scale: int
    is_limited: bool
    def __init__(self, id: _Optional[str] = ..., name: _Optional[str] = ..., scale: _Optional[int] = ..., is_limited: bool = ...) -> None: ...

class TransferFacts(_message.Message):
    __slots__ = ("id", "debit_account_id", "credit_account_id", "amount", "code", "is_hold", "is_payment")
    ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    IS_HOLD_FIELD_NUMBER: _ClassVar[int]
    IS_PAYMENT_FIELD_NUMBER: _ClassVar[int]
    id: str
    debit_account_id: str
    credit_account_id: str
    amount: str
    code: int
    is_hold: bool
    is_payment: bool
    def __init__(self, id: _Optional[str] = ..., debit_account_id: _Optional[str] = ..., credit_account_id: _Optional[str] = ..., amount: _Optional[str] = ..., code: _Optional[int] = ..., is_hold: bool = ..., is_payment: bool = ...) -> None: ...

class PurchaseDetails(_message.Message):
    __slots__ = ("total_units", "advice", "approved", "kind")
    TOTAL_UNITS_FIELD_NUMBER: _ClassVar[int]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    APPROVED_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    total_units: str
    advice: Advice
    approved: bool
    kind: PaymentKind
    def __init__(self, total_units: _Optional[str] = ..., advice: _Optional[_Union[Advice, str]] = ..., approved: bool = ..., kind: _Optional[_Union[PaymentKind, str]] = ...) -> None: ...

class NamedPayment(_message.Message):
    __slots__ = ("debit_account", "credit_account", "amount", "code", "context")
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    debit_account: str
    credit_account: str
    amount: str
    code: int
    context: PaymentContext
    def __init__(self, debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., amount: _Optional[str] = ..., code: _Optional[int] = ..., context: _Optional[_Union[PaymentContext, _Mapping]] = ...) -> None: ...

class PayRequest(_message.Message):
    __slots__ = ("key", "payment", "right", "metadata")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    KEY_FIELD_NUMBER: _ClassVar[int]
    PAYMENT_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    key: str
    payment: NamedPayment
    right: bytes
    metadata: _containers.ScalarMap[str, str]
    def __init__(self, key: _Optional[str] = ..., payment: _Optional[_Union[NamedPayment, _Mapping]] = ..., right: _Optional[bytes] = ..., metadata: _Optional[_Mapping[str, str]] = ...) -> None: ...

class PayReply(_message.Message):
    __slots__ = ("decision", "transfer", "replayed", "fall_back", "booked_at")
    DECISION_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    FALL_BACK_FIELD_NUMBER: _ClassVar[int]
    BOOKED_AT_FIELD_NUMBER: _ClassVar[int]
    decision: _edge_pb2.Decision
    transfer: bytes
    replayed: bool
    fall_back: bool
    booked_at: int
    def __init__(self, decision: _Optional[_Union[_edge_pb2.Decision, _Mapping]] = ..., transfer: _Optional[bytes] = ..., replayed: bool = ..., fall_back: bool = ..., booked_at: _Optional[int] = ...) -> None: ...

class AssessRequest(_message.Message):
    __slots__ = ("payments", "kinds")
    PAYMENTS_FIELD_NUMBER: _ClassVar[int]
    KINDS_FIELD_NUMBER: _ClassVar[int]
    payments: _containers.RepeatedCompositeFieldContainer[NamedPayment]
    kinds: _containers.RepeatedScalarFieldContainer[PaymentKind]
    def __init__(self, payments: _Optional[_Iterable[_Union[NamedPayment, _Mapping]]] = ..., kinds: _Optional[_Iterable[_Union[PaymentKind, str]]] = ...) -> None: ...

class AssessReply(_message.Message):
    __slots__ = ("assessments",)
    ASSESSMENTS_FIELD_NUMBER: _ClassVar[int]
    assessments: _containers.RepeatedCompositeFieldContainer[Assessment]
    def __init__(self, assessments: _Optional[_Iterable[_Union[Assessment, _Mapping]]] = ...) -> None: ...

class Assessment(_message.Message):
    __slots__ = ("score", "error", "action")
    SCORE_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    score: Score
    error: str
    action: Advice
    def __init__(self, score: _Optional[_Union[Score, _Mapping]] = ..., error: _Optional[str] = ..., action: _Optional[_Union[Advice, str]] = ...) -> None: ...

class ObserveRequest(_message.Message):
    __slots__ = ("payments", "details")
    PAYMENTS_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    payments: _containers.RepeatedCompositeFieldContainer[BookedPayment]
    details: _containers.RepeatedCompositeFieldContainer[PurchaseDetails]
    def __init__(self, payments: _Optional[_Iterable[_Union[BookedPayment, _Mapping]]] = ..., details: _Optional[_Iterable[_Union[PurchaseDetails, _Mapping]]] = ...) -> None: ...

class BookedPayment(_message.Message):
    __slots__ = ("transfer_id", "context")
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    context: PaymentContext
    def __init__(self, transfer_id: _Optional[str] = ..., context: _Optional[_Union[PaymentContext, _Mapping]] = ...) -> None: ...

class ObserveReply(_message.Message):
    __slots__ = ("learned_count",)
    LEARNED_COUNT_FIELD_NUMBER: _ClassVar[int]
    learned_count: int
    def __init__(self, learned_count: _Optional[int] = ...) -> None: ...

class ReportRequest(_message.Message):
    __slots__ = ("transfer_id", "key", "debit_account")
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    key: str
    debit_account: str
    def __init__(self, transfer_id: _Optional[str] = ..., key: _Optional[str] = ..., debit_account: _Optional[str] = ...) -> None: ...

class ReportReply(_message.Message):
    __slots__ = ("transfer_id", "replayed")
    TRANSFER_ID_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    transfer_id: str
    replayed: bool
    def __init__(self, transfer_id: _Optional[str] = ..., replayed: bool = ...) -> None: ...

class PaymentContext(_message.Message):
    __slots__ = ("device_id", "network", "country", "channel")
    DEVICE_ID_FIELD_NUMBER: _ClassVar[int]
    NETWORK_FIELD_NUMBER: _ClassVar[int]
    COUNTRY_FIELD_NUMBER: _ClassVar[int]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    device_id: str
    network: str
    country: str
    channel: str
    def __init__(self, device_id: _Optional[str] = ..., network: _Optional[str] = ..., country: _Optional[str] = ..., channel: _Optional[str] = ...) -> None: ...

class AuthoriseWithContextRequest(_message.Message):
    __slots__ = ("request", "contexts")
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    CONTEXTS_FIELD_NUMBER: _ClassVar[int]
    request: _edge_pb2.AuthoriseRequest
    contexts: _containers.RepeatedCompositeFieldContainer[PaymentContext]
    def __init__(self, request: _Optional[_Union[_edge_pb2.AuthoriseRequest, _Mapping]] = ..., contexts: _Optional[_Iterable[_Union[PaymentContext, _Mapping]]] = ...) -> None: ...

class ScoreRequest(_message.Message):
    __slots__ = ("payments",)
    PAYMENTS_FIELD_NUMBER: _ClassVar[int]
    payments: _containers.RepeatedCompositeFieldContainer[ScorePayment]
    def __init__(self, payments: _Optional[_Iterable[_Union[ScorePayment, _Mapping]]] = ...) -> None: ...

class ScorePayment(_message.Message):
    __slots__ = ("debit_account_id", "credit_account_id", "amount", "ledger", "code", "user_data_64", "context")
    DEBIT_ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_64_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    debit_account_id: str
    credit_account_id: str
    amount: str
    ledger: int
    code: int
    user_data_64: int
    context: PaymentContext
    def __init__(self, debit_account_id: _Optional[str] = ..., credit_account_id: _Optional[str] = ..., amount: _Optional[str] = ..., ledger: _Optional[int] = ..., code: _Optional[int] = ..., user_data_64: _Optional[int] = ..., context: _Optional[_Union[PaymentContext, _Mapping]] = ...) -> None: ...

class ScoreReply(_message.Message):
    __slots__ = ("scores",)
    SCORES_FIELD_NUMBER: _ClassVar[int]
    scores: _containers.RepeatedCompositeFieldContainer[Score]
    def __init__(self, scores: _Optional[_Iterable[_Union[Score, _Mapping]]] = ...) -> None: ...

class Score(_message.Message):
    __slots__ = ("probability", "advice", "reasons", "model")
    PROBABILITY_FIELD_NUMBER: _ClassVar[int]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    probability: float
    advice: Advice
    reasons: _containers.RepeatedCompositeFieldContainer[ScoreReason]
    model: str
    def __init__(self, probability: _Optional[float] = ..., advice: _Optional[_Union[Advice, str]] = ..., reasons: _Optional[_Iterable[_Union[ScoreReason, _Mapping]]] = ..., model: _Optional[str] = ...) -> None: ...

class ScoreReason(_message.Message):
    __slots__ = ("feature", "percent")
    FEATURE_FIELD_NUMBER: _ClassVar[int]
    PERCENT_FIELD_NUMBER: _ClassVar[int]
    feature: str
    percent: int
    def __init__(self, feature: _Optional[str] = ..., percent: _Optional[int] = ...) -> None: ...
