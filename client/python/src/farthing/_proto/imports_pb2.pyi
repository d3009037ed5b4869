from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ImportedTransfer(_message.Message):
    __slots__ = ("transfer", "description", "metadata")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    transfer: bytes
    description: str
    metadata: _containers.ScalarMap[str, str]
    def __init__(self, transfer: _Optional[bytes] = ..., description: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ...) -> None: ...

class ImportTransfersRequest(_message.Message):
    __slots__ = ("transfers", "edge_key")
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    EDGE_KEY_FIELD_NUMBER: _ClassVar[int]
    transfers: _containers.RepeatedCompositeFieldContainer[ImportedTransfer]
    edge_key: str
    def __init__(self, transfers: _Optional[_Iterable[_Union[ImportedTransfer, _Mapping]]] = ..., edge_key: _Optional[str] = ...) -> None: ...

class ImportTransfersReply(_message.Message):
    __slots__ = ("statuses", "log_index", "timestamp")
    STATUSES_FIELD_NUMBER: _ClassVar[int]
    LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    statuses: _containers.RepeatedScalarFieldContainer[int]
    log_index: int
    timestamp: int
    def __init__(self, statuses: _Optional[_Iterable[int]] = ..., log_index: _Optional[int] = ..., timestamp: _Optional[int] = ...) -> None: ...

class FindDeclinedRequest(_message.Message):
    __slots__ = ("ids",)
    IDS_FIELD_NUMBER: _ClassVar[int]
    ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, ids: _Optional[_Iterable[str]] = ...) -> None: ...

class FindDeclinedReply(_message.Message):
    __slots__ = ("declined",)
    DECLINED_FIELD_NUMBER: _ClassVar[int]
    declined: _containers.RepeatedScalarFieldContainer[bool]
    def __init__(self, declined: _Optional[_Iterable[bool]] = ...) -> None: ...

class CheckImportRequest(_message.Message):
    __slots__ = ("new_ledger", "accounts", "transfers")
    NEW_LEDGER_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    new_ledger: int
    accounts: _containers.RepeatedCompositeFieldContainer[PlannedAccount]
    transfers: _containers.RepeatedCompositeFieldContainer[PlannedTransfer]
    def __init__(self, new_ledger: _Optional[int] = ..., accounts: _Optional[_Iterable[_Union[PlannedAccount, _Mapping]]] = ..., transfers: _Optional[_Iterable[_Union[PlannedTransfer, _Mapping]]] = ...) -> None: ...

class PlannedAccount(_message.Message):
    __slots__ = ("account", "name", "exists", "line")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    EXISTS_FIELD_NUMBER: _ClassVar[int]
    LINE_FIELD_NUMBER: _ClassVar[int]
    account: bytes
    name: str
    exists: bool
    line: int
    def __init__(self, account: _Optional[bytes] = ..., name: _Optional[str] = ..., exists: bool = ..., line: _Optional[int] = ...) -> None: ...

class PlannedTransfer(_message.Message):
    __slots__ = ("transfer", "line")
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    LINE_FIELD_NUMBER: _ClassVar[int]
    transfer: bytes
    line: int
    def __init__(self, transfer: _Optional[bytes] = ..., line: _Optional[int] = ...) -> None: ...

class CheckImportReply(_message.Message):
    __slots__ = ("unrestricted",)
    UNRESTRICTED_FIELD_NUMBER: _ClassVar[int]
    unrestricted: bool
    def __init__(self, unrestricted: bool = ...) -> None: ...
