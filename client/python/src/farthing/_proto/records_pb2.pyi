from farthing._proto import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class RecordFlag(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    RECORD_FLAG_UNSPECIFIED: _ClassVar[RecordFlag]
    RECORD_FLAG_LINKED: _ClassVar[RecordFlag]
    RECORD_FLAG_DELETE: _ClassVar[RecordFlag]

class WriteRecordStatus(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    WRITE_RECORD_STATUS_WRITTEN: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_LINKED_EVENT_FAILED: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_LINKED_EVENT_CHAIN_OPEN: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_RESERVED_FLAG: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_RESERVED_FIELD: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_OPERATION_ID_MUST_NOT_BE_ZERO: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_OPERATION_ID_MUST_NOT_BE_INT_MAX: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_NAMESPACE_MUST_NOT_BE_ZERO: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_KEY_LENGTH_OUT_OF_RANGE: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_VALUE_TOO_LARGE: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_DELETE_WITH_VALUE: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_EXISTS: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_EXISTS_WITH_DIFFERENT_CONTENT: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_NOT_FOUND: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_VERSION_MISMATCH: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_NAMESPACE_FULL: _ClassVar[WriteRecordStatus]
    WRITE_RECORD_STATUS_ACCOUNT_FROZEN: _ClassVar[WriteRecordStatus]
RECORD_FLAG_UNSPECIFIED: RecordFlag
RECORD_FLAG_LINKED: RecordFlag
RECORD_FLAG_DELETE: RecordFlag
WRITE_RECORD_STATUS_WRITTEN: WriteRecordStatus
WRITE_RECORD_STATUS_LINKED_EVENT_FAILED: WriteRecordStatus
WRITE_RECORD_STATUS_LINKED_EVENT_CHAIN_OPEN: WriteRecordStatus
WRITE_RECORD_STATUS_RESERVED_FLAG: WriteRecordStatus
WRITE_RECORD_STATUS_RESERVED_FIELD: WriteRecordStatus
WRITE_RECORD_STATUS_OPERATION_ID_MUST_NOT_BE_ZERO: WriteRecordStatus
WRITE_RECORD_STATUS_OPERATION_ID_MUST_NOT_BE_INT_MAX: WriteRecordStatus
WRITE_RECORD_STATUS_NAMESPACE_MUST_NOT_BE_ZERO: WriteRecordStatus
WRITE_RECORD_STATUS_KEY_LENGTH_OUT_OF_RANGE: WriteRecordStatus
WRITE_RECORD_STATUS_VALUE_TOO_LARGE: WriteRecordStatus
WRITE_RECORD_STATUS_DELETE_WITH_VALUE: WriteRecordStatus
WRITE_RECORD_STATUS_EXISTS: WriteRecordStatus
WRITE_RECORD_STATUS_EXISTS_WITH_DIFFERENT_CONTENT: WriteRecordStatus
WRITE_RECORD_STATUS_NOT_FOUND: WriteRecordStatus
WRITE_RECORD_STATUS_VERSION_MISMATCH: WriteRecordStatus
WRITE_RECORD_STATUS_NAMESPACE_FULL: WriteRecordStatus
WRITE_RECORD_STATUS_ACCOUNT_FROZEN: WriteRecordStatus

class RecordItem(_message.Message):
    __slots__ = ("operation_id", "namespace", "key", "value", "expected_version", "flags")
    OPERATION_ID_FIELD_NUMBER: _ClassVar[int]
    NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_VERSION_FIELD_NUMBER: _ClassVar[int]
    FLAGS_FIELD_NUMBER: _ClassVar[int]
    operation_id: str
    namespace: int
    key: bytes
    value: bytes
    expected_version: int
    flags: _containers.RepeatedScalarFieldContainer[RecordFlag]
    def __init__(self, operation_id: _Optional[str] = ..., namespace: _Optional[int] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., expected_version: _Optional[int] = ..., flags: _Optional[_Iterable[_Union[RecordFlag, str]]] = ...) -> None: ...

class Record(_message.Message):
    __slots__ = ("namespace", "key", "value", "version", "operation_id", "timestamp")
    NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    OPERATION_ID_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    namespace: int
    key: bytes
    value: bytes
    version: int
    operation_id: str
    timestamp: int
    def __init__(self, namespace: _Optional[int] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., version: _Optional[int] = ..., operation_id: _Optional[str] = ..., timestamp: _Optional[int] = ...) -> None: ...

class WriteRecordsRequest(_message.Message):
    __slots__ = ("records",)
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[RecordItem]
    def __init__(self, records: _Optional[_Iterable[_Union[RecordItem, _Mapping]]] = ...) -> None: ...

class WriteRecordsReply(_message.Message):
    __slots__ = ("results",)
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[WriteRecordResult]
    def __init__(self, results: _Optional[_Iterable[_Union[WriteRecordResult, _Mapping]]] = ...) -> None: ...

class WriteRecordResult(_message.Message):
    __slots__ = ("status", "timestamp", "log_index")
    STATUS_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    status: WriteRecordStatus
    timestamp: int
    log_index: int
    def __init__(self, status: _Optional[_Union[WriteRecordStatus, str]] = ..., timestamp: _Optional[int] = ..., log_index: _Optional[int] = ...) -> None: ...

class RecordKey(_message.Message):
    __slots__ = ("namespace", "key")
    NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    namespace: int
    key: bytes
    def __init__(self, namespace: _Optional[int] = ..., key: _Optional[bytes] = ...) -> None: ...

class LookupRecordsRequest(_message.Message):
    __slots__ = ("keys", "consistency")
    KEYS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedCompositeFieldContainer[RecordKey]
    consistency: _common_pb2.Consistency
    def __init__(self, keys: _Optional[_Iterable[_Union[RecordKey, _Mapping]]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, _Mapping]] = ...) -> None: ...

class LookupRecordsReply(_message.Message):
    __slots__ = ("records", "applied_index")
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[LookedUpRecord]
    applied_index: int
    def __init__(self, records: _Optional[_Iterable[_Union[LookedUpRecord, _Mapping]]] = ..., applied_index: _Optional[int] = ...) -> None: ...

class LookedUpRecord(_message.Message):
    __slots__ = ("record", "deleted_version", "deleted_by")
    RECORD_FIELD_NUMBER: _ClassVar[int]
    DELETED_VERSION_FIELD_NUMBER: _ClassVar[int]
    DELETED_BY_FIELD_NUMBER: _ClassVar[int]
    record: Record
    deleted_version: int
    deleted_by: str
    def __init__(self, record: _Optional[_Union[Record, _Mapping]] = ..., deleted_version: _Optional[int] = ..., deleted_by: _Optional[str] = ...) -> None: ...

class ListRecordsRequest(_message.Message):
    __slots__ = ("namespace", "prefix", "after")
    NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    namespace: int
    prefix: bytes
    after: bytes
    def __init__(self, namespace: _Optional[int] = ..., prefix: _Optional[bytes] = ..., after: _Optional[bytes] = ...) -> None: ...

class RecordPage(_message.Message):
    __slots__ = ("records", "next_after")
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    NEXT_AFTER_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[Record]
    next_after: bytes
    def __init__(self, records: _Optional[_Iterable[_Union[Record, _Mapping]]] = ..., next_after: _Optional[bytes] = ...) -> None: ...
