from farthing._proto import accounts_pb2 as _accounts_pb2
from farthing._proto import ledgers_pb2 as _ledgers_pb2
from farthing._proto import queries_pb2 as _queries_pb2
from farthing._proto import records_pb2 as _records_pb2
from farthing._proto import transfers_pb2 as _transfers_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class EventKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    EVENT_KIND_TRANSFER_CREATED: _ClassVar[EventKind]
    EVENT_KIND_ACCOUNT_CREATED: _ClassVar[EventKind]
    EVENT_KIND_LEDGER_REGISTERED: _ClassVar[EventKind]
    EVENT_KIND_RECORD_WRITTEN: _ClassVar[EventKind]
    EVENT_KIND_TRANSFER_EXPIRED: _ClassVar[EventKind]
    EVENT_KIND_SETTING_CHANGED: _ClassVar[EventKind]
EVENT_KIND_TRANSFER_CREATED: EventKind
EVENT_KIND_ACCOUNT_CREATED: EventKind
EVENT_KIND_LEDGER_REGISTERED: EventKind
EVENT_KIND_RECORD_WRITTEN: EventKind
EVENT_KIND_TRANSFER_EXPIRED: EventKind
EVENT_KIND_SETTING_CHANGED: EventKind

class EventFilter(_message.Message):
    __slots__ = ("account_ids", "ledger", "code", "kinds")
    ACCOUNT_IDS_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    KINDS_FIELD_NUMBER: _ClassVar[int]
    account_ids: _containers.RepeatedScalarFieldContainer[str]
    ledger: int
    code: int
    kinds: _containers.RepeatedScalarFieldContainer[EventKind]
    def __init__(self, account_ids: _Optional[_Iterable[str]] = ..., ledger: _Optional[int] = ..., code: _Optional[int] = ..., kinds: _Optional[_Iterable[_Union[EventKind, str]]] = ...) -> None: ...

class SubscribeRequest(_message.Message):
    __slots__ = ("from_sequence", "filter", "include_balances", "until_sequence", "packed", "record_namespace")
    FROM_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_BALANCES_FIELD_NUMBER: _ClassVar[int]
    UNTIL_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    PACKED_FIELD_NUMBER: _ClassVar[int]
    RECORD_NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    from_sequence: int
    filter: EventFilter
    include_balances: bool
    until_sequence: int
    packed: bool
    record_namespace: int
    def __init__(self, from_sequence: _Optional[int] = ..., filter: _Optional[_Union[EventFilter, _Mapping]] = ..., include_balances: bool = ..., until_sequence: _Optional[int] = ..., packed: bool = ..., record_namespace: _Optional[int] = ...) -> None: ...

class SubscribeReply(_message.Message):
    __slots__ = ("events", "packed", "last_sequence", "newest_sequence", "scales")
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    PACKED_FIELD_NUMBER: _ClassVar[int]
    LAST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    NEWEST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    SCALES_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[Event]
    packed: bytes
    last_sequence: int
    newest_sequence: int
    scales: _containers.RepeatedCompositeFieldContainer[_queries_pb2.LedgerScale]
    def __init__(self, events: _Optional[_Iterable[_Union[Event, _Mapping]]] = ..., packed: _Optional[bytes] = ..., last_sequence: _Optional[int] = ..., newest_sequence: _Optional[int] = ..., scales: _Optional[_Iterable[_Union[_queries_pb2.LedgerScale, _Mapping]]] = ...) -> None: ...

class Event(_message.Message):
    __slots__ = ("sequence", "timestamp", "transfer_created", "account_created", "ledger_registered", "record_written", "transfer_expired", "setting_changed")
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_CREATED_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_CREATED_FIELD_NUMBER: _ClassVar[int]
    LEDGER_REGISTERED_FIELD_NUMBER: _ClassVar[int]
    RECORD_WRITTEN_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_EXPIRED_FIELD_NUMBER: _ClassVar[int]
    SETTING_CHANGED_FIELD_NUMBER: _ClassVar[int]
    sequence: int
    timestamp: int
    transfer_created: TransferEvent
    account_created: _accounts_pb2.Account
    ledger_registered: _ledgers_pb2.Ledger
    record_written: RecordEvent
    transfer_expired: TransferEvent
    setting_changed: SettingEvent
    def __init__(self, sequence: _Optional[int] = ..., timestamp: _Optional[int] = ..., transfer_created: _Optional[_Union[TransferEvent, _Mapping]] = ..., account_created: _Optional[_Union[_accounts_pb2.Account, _Mapping]] = ..., ledger_registered: _Optional[_Union[_ledgers_pb2.Ledger, _Mapping]] = ..., record_written: _Optional[_Union[RecordEvent, _Mapping]] = ..., transfer_expired: _Optional[_Union[TransferEvent, _Mapping]] = ..., setting_changed: _Optional[_Union[SettingEvent, _Mapping]] = ...) -> None: ...

class TransferEvent(_message.Message):
    __slots__ = ("transfer", "debit_account", "credit_account")
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    transfer: _transfers_pb2.Transfer
    debit_account: _queries_pb2.BalanceAmounts
    credit_account: _queries_pb2.BalanceAmounts
    def __init__(self, transfer: _Optional[_Union[_transfers_pb2.Transfer, _Mapping]] = ..., debit_account: _Optional[_Union[_queries_pb2.BalanceAmounts, _Mapping]] = ..., credit_account: _Optional[_Union[_queries_pb2.BalanceAmounts, _Mapping]] = ...) -> None: ...

class RecordEvent(_message.Message):
    __slots__ = ("record", "deleted")
    RECORD_FIELD_NUMBER: _ClassVar[int]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    record: _records_pb2.Record
    deleted: bool
    def __init__(self, record: _Optional[_Union[_records_pb2.Record, _Mapping]] = ..., deleted: bool = ...) -> None: ...

class SettingEvent(_message.Message):
    __slots__ = ("setting", "value")
    SETTING_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    setting: int
    value: int
    def __init__(self, setting: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...

class GetCheckpointRequest(_message.Message):
    __slots__ = ("size",)
    SIZE_FIELD_NUMBER: _ClassVar[int]
    size: int
    def __init__(self, size: _Optional[int] = ...) -> None: ...

class GetCheckpointReply(_message.Message):
    __slots__ = ("note", "public_key")
    NOTE_FIELD_NUMBER: _ClassVar[int]
    PUBLIC_KEY_FIELD_NUMBER: _ClassVar[int]
    note: str
    public_key: str
    def __init__(self, note: _Optional[str] = ..., public_key: _Optional[str] = ...) -> None: ...

class ProveInclusionRequest(_message.Message):
    __slots__ = ("sequence", "size")
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    sequence: int
    size: int
    def __init__(self, sequence: _Optional[int] = ..., size: _Optional[int] = ...) -> None: ...

class ProveInclusionReply(_message.Message):
    __slots__ = ("event", "size", "path", "root")
    EVENT_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    event: bytes
    size: int
    path: _containers.RepeatedScalarFieldContainer[bytes]
    root: bytes
    def __init__(self, event: _Optional[bytes] = ..., size: _Optional[int] = ..., path: _Optional[_Iterable[bytes]] = ..., root: _Optional[bytes] = ...) -> None: ...

class ProveConsistencyRequest(_message.Message):
    __slots__ = ("earlier_size", "size")
    EARLIER_SIZE_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    earlier_size: int
    size: int
    def __init__(self, earlier_size: _Optional[int] = ..., size: _Optional[int] = ...) -> None: ...

class ProveConsistencyReply(_message.Message):
    __slots__ = ("size", "path", "earlier_root", "root")
    SIZE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    EARLIER_ROOT_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    size: int
    path: _containers.RepeatedScalarFieldContainer[bytes]
    earlier_root: bytes
    root: bytes
    def __init__(self, size: _Optional[int] = ..., path: _Optional[_Iterable[bytes]] = ..., earlier_root: _Optional[bytes] = ..., root: _Optional[bytes] = ...) -> None: ...

class GetPeaksRequest(_message.Message):
    __slots__ = ("size",)
    SIZE_FIELD_NUMBER: _ClassVar[int]
    size: int
    def __init__(self, size: _Optional[int] = ...) -> None: ...

class GetPeaksReply(_message.Message):
    __slots__ = ("peaks",)
    PEAKS_FIELD_NUMBER: _ClassVar[int]
    peaks: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, peaks: _Optional[_Iterable[bytes]] = ...) -> None: ...
