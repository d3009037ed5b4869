"""Transfers and their results as the fixed records of docs/internals/disk.md."""

from __future__ import annotations

import struct
from typing import Any

from . import _wire, amounts
from ._batcher import Method
from ._proto import packed_pb2, transfers_pb2
from .types import _OMITTED, ALL, AS_MUCH_AS_POSSIBLE, Outcome, Transfer, TransferFlag

_TRANSFER = struct.Struct("<16s16s16s16s16s16sQIIIHHQ")
# Timestamp, status, and the comparison with the age above it.
_RESULT = struct.Struct("<QII")
_BITS = {flag: 1 << (flag.value - 1) for flag in TransferFlag}
_POST = _BITS[TransferFlag.POST_PENDING_TRANSFER]
_RESOLVES = _POST | _BITS[TransferFlag.VOID_PENDING_TRANSFER]
_BALANCING = _BITS[TransferFlag.BALANCING_DEBIT] | _BITS[TransferFlag.BALANCING_CREDIT]


def transfer(item: Transfer) -> bytes:
    """Raises ValueError for a transfer that is incomplete or does not fit the record."""
    try:
        flags, amount = 0, item.amount
        for flag in item.flags:
            flags |= _BITS[flag]
        if type(amount) is not int:
            if (amount == ALL and flags & _POST) or (amount == AS_MUCH_AS_POSSIBLE and flags & _BALANCING):
                amount = amounts.MAX
            elif amount is _OMITTED:
                amount = 0
            else:
                raise ValueError(f"{amount!r} is not an integer of minor units")
        if not (item.debit_account_id and item.credit_account_id or flags & _RESOLVES):
            raise ValueError("a transfer requires a debit and a credit account")
        return _TRANSFER.pack(
            item.id.to_bytes(16, "little"),
            item.debit_account_id.to_bytes(16, "little"),
            item.credit_account_id.to_bytes(16, "little"),
            amount.to_bytes(16, "little"),
            item.pending_id.to_bytes(16, "little"),
            item.user_data_128.to_bytes(16, "little"),
            item.user_data_64,
            item.user_data_32,
            item.timeout_s,
            item.ledger,
            item.code,
            flags,
            item.timestamp,
        )
    except (AttributeError, KeyError, OverflowError, struct.error) as error:
        raise ValueError(f"invalid transfer: {error}") from None


def transfer_from(record: bytes) -> Transfer:
    """The inverse of `transfer`. Raises ValueError for a record of another size."""
    if len(record) != _TRANSFER.size:
        raise ValueError(f"a transfer has {_TRANSFER.size} bytes, not {len(record)}")
    *wide, data_64, data_32, timeout_s, ledger, code, bits, timestamp = _TRANSFER.unpack(record)
    id, debit, credit, amount, pending, data_128 = (int.from_bytes(field, "little") for field in wide)
    flags = frozenset(flag for flag, bit in _BITS.items() if bits & bit)
    return Transfer(
        id, debit, credit, amount, pending, ledger, code, flags, timeout_s, data_128, data_64, data_32, timestamp
    )


def outcomes(results: list[tuple[int, int, int]], log_index: int) -> list[Outcome]:
    def unusual(timestamp: int, status: Any, comparison: Any) -> Outcome:
        result = transfers_pb2.CreateTransferResult(
            status=status, timestamp=timestamp, log_index=log_index, comparison=comparison
        )
        return _wire.outcome_from(result, doubtful=False)

    return [
        unusual(timestamp, status, resent & 0xFF) if status else Outcome("created", timestamp, log_index)
        for timestamp, status, resent in results
    ]


def _request(items: bytes) -> bytes:
    section = packed_pb2.Section(
        kind=packed_pb2.SECTION_KIND_TRANSFERS, count=len(items) // _TRANSFER.size, items=items
    )
    return packed_pb2.SubmitRequest(sections=[section]).SerializeToString()


SUBMIT = Method(
    "Packed/SubmitStream", packed_pb2.SubmitReply, lambda reply: list(_RESULT.iter_unpack(reply.results[0])), _request
)
