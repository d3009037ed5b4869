from farthing._proto import billing_pb2 as _billing_pb2
from farthing._proto import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class StreamAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    STREAM_ACTION_UNSPECIFIED: _ClassVar[StreamAction]
    STREAM_ACTION_OPEN: _ClassVar[StreamAction]
    STREAM_ACTION_TOP_UP: _ClassVar[StreamAction]
    STREAM_ACTION_SET_RATE: _ClassVar[StreamAction]
    STREAM_ACTION_PAUSE: _ClassVar[StreamAction]
    STREAM_ACTION_RESUME: _ClassVar[StreamAction]
    STREAM_ACTION_SETTLE: _ClassVar[StreamAction]
    STREAM_ACTION_CLOSE: _ClassVar[StreamAction]
STREAM_ACTION_UNSPECIFIED: StreamAction
STREAM_ACTION_OPEN: StreamAction
STREAM_ACTION_TOP_UP: StreamAction
STREAM_ACTION_SET_RATE: StreamAction
STREAM_ACTION_PAUSE: StreamAction
STREAM_ACTION_RESUME: StreamAction
STREAM_ACTION_SETTLE: StreamAction
STREAM_ACTION_CLOSE: StreamAction

class StreamChange(_message.Message):
    __slots__ = ("key", "action", "stream_id", "payer", "payee", "amount", "rate")
    KEY_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    PAYER_FIELD_NUMBER: _ClassVar[int]
    PAYEE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    RATE_FIELD_NUMBER: _ClassVar[int]
    key: str
    action: StreamAction
    stream_id: str
    payer: str
    payee: str
    amount: str
    rate: str
    def __init__(self, key: _Optional[str] = ..., action: _Optional[_Union[StreamAction, str]] = ..., stream_id: _Optional[str] = ..., payer: _Optional[str] = ..., payee: _Optional[str] = ..., amount: _Optional[str] = ..., rate: _Optional[str] = ...) -> None: ...

class ChangeStreamsRequest(_message.Message):
    __slots__ = ("changes",)
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    changes: _containers.RepeatedCompositeFieldContainer[StreamChange]
    def __init__(self, changes: _Optional[_Iterable[_Union[StreamChange, _Mapping]]] = ...) -> None: ...

class StreamResult(_message.Message):
    __slots__ = ("status", "replayed", "refusal", "timestamp", "stream_id", "paid", "refunded", "transfer_ids", "scale", "stream", "exceeded_limit")
    STATUS_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    PAID_FIELD_NUMBER: _ClassVar[int]
    REFUNDED_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_IDS_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    EXCEEDED_LIMIT_FIELD_NUMBER: _ClassVar[int]
    status: str
    replayed: bool
    refusal: _common_pb2.Refusal
    timestamp: int
    stream_id: str
    paid: str
    refunded: str
    transfer_ids: _containers.RepeatedScalarFieldContainer[str]
    scale: int
    stream: StreamView
    exceeded_limit: _billing_pb2.SpendingLimit
    def __init__(self, status: _Optional[str] = ..., replayed: bool = ..., refusal: _Optional[_Union[_common_pb2.Refusal, _Mapping]] = ..., timestamp: _Optional[int] = ..., stream_id: _Optional[str] = ..., paid: _Optional[str] = ..., refunded: _Optional[str] = ..., transfer_ids: _Optional[_Iterable[str]] = ..., scale: _Optional[int] = ..., stream: _Optional[_Union[StreamView, _Mapping]] = ..., exceeded_limit: _Optional[_Union[_billing_pb2.SpendingLimit, _Mapping]] = ...) -> None: ...

class StreamResults(_message.Message):
    __slots__ = ("results", "log_index")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[StreamResult]
    log_index: int
    def __init__(self, results: _Optional[_Iterable[_Union[StreamResult, _Mapping]]] = ..., log_index: _Optional[int] = ...) -> None: ...

class StreamView(_message.Message):
    __slots__ = ("id", "payer_id", "payee_id", "ledger", "currency", "scale", "state", "rate", "funded", "paid", "due", "remaining", "refunded", "arrears", "runs_dry_at", "as_of", "payer_name", "payee_name")
    ID_FIELD_NUMBER: _ClassVar[int]
    PAYER_ID_FIELD_NUMBER: _ClassVar[int]
    PAYEE_ID_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    RATE_FIELD_NUMBER: _ClassVar[int]
    FUNDED_FIELD_NUMBER: _ClassVar[int]
    PAID_FIELD_NUMBER: _ClassVar[int]
    DUE_FIELD_NUMBER: _ClassVar[int]
    REMAINING_FIELD_NUMBER: _ClassVar[int]
    REFUNDED_FIELD_NUMBER: _ClassVar[int]
    ARREARS_FIELD_NUMBER: _ClassVar[int]
    RUNS_DRY_AT_FIELD_NUMBER: _ClassVar[int]
    AS_OF_FIELD_NUMBER: _ClassVar[int]
    PAYER_NAME_FIELD_NUMBER: _ClassVar[int]
    PAYEE_NAME_FIELD_NUMBER: _ClassVar[int]
    id: str
    payer_id: str
    payee_id: str
    ledger: int
    currency: str
    scale: int
    state: str
    rate: str
    funded: str
    paid: str
    due: str
    remaining: str
    refunded: str
    arrears: str
    runs_dry_at: int
    as_of: int
    payer_name: str
    payee_name: str
    def __init__(self, id: _Optional[str] = ..., payer_id: _Optional[str] = ..., payee_id: _Optional[str] = ..., ledger: _Optional[int] = ..., currency: _Optional[str] = ..., scale: _Optional[int] = ..., state: _Optional[str] = ..., rate: _Optional[str] = ..., funded: _Optional[str] = ..., paid: _Optional[str] = ..., due: _Optional[str] = ..., remaining: _Optional[str] = ..., refunded: _Optional[str] = ..., arrears: _Optional[str] = ..., runs_dry_at: _Optional[int] = ..., as_of: _Optional[int] = ..., payer_name: _Optional[str] = ..., payee_name: _Optional[str] = ...) -> None: ...

class StreamPage(_message.Message):
    __slots__ = ("streams", "applied_index", "next_page_token")
    STREAMS_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    streams: _containers.RepeatedCompositeFieldContainer[StreamView]
    applied_index: int
    next_page_token: str
    def __init__(self, streams: _Optional[_Iterable[_Union[StreamView, _Mapping]]] = ..., applied_index: _Optional[int] = ..., next_page_token: _Optional[str] = ...) -> None: ...
