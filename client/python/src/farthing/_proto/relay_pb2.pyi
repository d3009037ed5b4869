from farthing._proto import billing_pb2 as _billing_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class RelayTransactionsRequest(_message.Message):
    __slots__ = ("transactions", "callers")
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    CALLERS_FIELD_NUMBER: _ClassVar[int]
    transactions: _containers.RepeatedCompositeFieldContainer[_billing_pb2.Transaction]
    callers: _containers.RepeatedCompositeFieldContainer[_billing_pb2.RelayedCaller]
    def __init__(self, transactions: _Optional[_Iterable[_Union[_billing_pb2.Transaction, _Mapping]]] = ..., callers: _Optional[_Iterable[_Union[_billing_pb2.RelayedCaller, _Mapping]]] = ...) -> None: ...

class GetKeySpaceRequest(_message.Message):
    __slots__ = ("principal",)
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    principal: str
    def __init__(self, principal: _Optional[str] = ...) -> None: ...

class KeySpace(_message.Message):
    __slots__ = ("key_space", "secret", "dated_from", "has_payees", "payees")
    KEY_SPACE_FIELD_NUMBER: _ClassVar[int]
    SECRET_FIELD_NUMBER: _ClassVar[int]
    DATED_FROM_FIELD_NUMBER: _ClassVar[int]
    HAS_PAYEES_FIELD_NUMBER: _ClassVar[int]
    PAYEES_FIELD_NUMBER: _ClassVar[int]
    key_space: str
    secret: bytes
    dated_from: int
    has_payees: bool
    payees: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, key_space: _Optional[str] = ..., secret: _Optional[bytes] = ..., dated_from: _Optional[int] = ..., has_payees: bool = ..., payees: _Optional[_Iterable[str]] = ...) -> None: ...
