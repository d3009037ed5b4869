from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class PollDecodedEventsRequest(_message.Message):
    __slots__ = ("after_sequence", "until_sequence", "account", "ledger", "kinds", "name_prefixes", "size", "wait_ms")
    AFTER_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    UNTIL_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    KINDS_FIELD_NUMBER: _ClassVar[int]
    NAME_PREFIXES_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    after_sequence: int
    until_sequence: int
    account: str
    ledger: int
    kinds: _containers.RepeatedScalarFieldContainer[str]
    name_prefixes: _containers.RepeatedScalarFieldContainer[str]
    size: int
    wait_ms: int
    def __init__(self, after_sequence: _Optional[int] = ..., until_sequence: _Optional[int] = ..., account: _Optional[str] = ..., ledger: _Optional[int] = ..., kinds: _Optional[_Iterable[str]] = ..., name_prefixes: _Optional[_Iterable[str]] = ..., size: _Optional[int] = ..., wait_ms: _Optional[int] = ...) -> None: ...

class DecodedEvent(_message.Message):
    __slots__ = ("sequence", "timestamp", "kind", "subject", "json")
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    JSON_FIELD_NUMBER: _ClassVar[int]
    sequence: int
    timestamp: int
    kind: str
    subject: str
    json: str
    def __init__(self, sequence: _Optional[int] = ..., timestamp: _Optional[int] = ..., kind: _Optional[str] = ..., subject: _Optional[str] = ..., json: _Optional[str] = ...) -> None: ...

class DecodedEventPage(_message.Message):
    __slots__ = ("events", "last_sequence", "newest_sequence")
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    LAST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    NEWEST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[DecodedEvent]
    last_sequence: int
    newest_sequence: int
    def __init__(self, events: _Optional[_Iterable[_Union[DecodedEvent, _Mapping]]] = ..., last_sequence: _Optional[int] = ..., newest_sequence: _Optional[int] = ...) -> None: ...
