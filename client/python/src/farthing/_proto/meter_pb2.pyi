from farthing._proto import billing_pb2 as _billing_pb2
from farthing._proto import books_pb2 as _books_pb2
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class MeterRequest(_message.Message):
    __slots__ = ("transaction", "ticket")
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    transaction: _billing_pb2.Transaction
    ticket: bytes
    def __init__(self, transaction: _Optional[_Union[_billing_pb2.Transaction, _Mapping]] = ..., ticket: _Optional[bytes] = ...) -> None: ...

class MeterReply(_message.Message):
    __slots__ = ("result", "ticket", "payment")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    PAYMENT_FIELD_NUMBER: _ClassVar[int]
    result: _billing_pb2.TransactionResult
    ticket: bytes
    payment: _books_pb2.PaymentView
    def __init__(self, result: _Optional[_Union[_billing_pb2.TransactionResult, _Mapping]] = ..., ticket: _Optional[bytes] = ..., payment: _Optional[_Union[_books_pb2.PaymentView, _Mapping]] = ...) -> None: ...
