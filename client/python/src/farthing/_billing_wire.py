"""Billing types to and from messages."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from decimal import Context, Decimal
from functools import cache, partial
from os.path import commonprefix
from types import MappingProxyType, NoneType
from typing import Any, TypeVar, cast, get_args, get_origin, get_type_hints

from . import _wire, errors, ids
from ._proto import billing_pb2 as pb
from ._time import nanoseconds
from .billing import (
    AccountBalance,
    AccountRef,
    AccountResult,
    AccountUpdate,
    AccountView,
    ByKey,
    Event,
    Leg,
    Money,
    Movement,
    NewAccount,
    SpendingLimit,
    Total,
    Transaction,
    TransactionResult,
    TransferView,
)
from .types import LedgerRef

T = TypeVar("T")
Reader = Callable[[Any], Any]

# The default context rounds to 28 digits, and amounts have up to 39.
_DIGITS_MAX = 100
_EXACT = Context(prec=_DIGITS_MAX)
_NO_CURRENCIES: Mapping[str, int] = MappingProxyType({})


def money_to(amount: Money | None) -> str | None:
    if amount is None or isinstance(amount, str):
        return amount
    if not isinstance(amount, Decimal):
        raise TypeError(f"{amount!r} is not an amount in the ledger's unit: use a Decimal or text such as '12.50'")
    if not amount.is_finite() or abs(amount.adjusted()) > _DIGITS_MAX:
        raise ValueError(f"the amount {amount} is out of range")
    return format(amount, "f")


def reference(value: AccountRef) -> str:
    # A name starts with a letter, so digits are an id, such as `str(id)`.
    return value if isinstance(value, str) and not value.isdigit() else ids.format_id(value)


def selector(value: AccountRef | None) -> str:
    """A reference in a filter, where empty text would select everything."""
    if value == "":
        raise ValueError("an empty name or id selects nothing; pass None to select everything")
    return "" if value is None else reference(value)


def several(values: Iterable[T]) -> list[T]:
    if isinstance(values, str):
        raise TypeError(f"expected a list, such as [{values!r}]")
    return list(values)


def view(kind: type[T], message: Any, **given: Any) -> T:
    """Fills a dataclass from `given`, and otherwise from the message's fields of the same names."""
    for name, read, has_presence in _readers(cast(type, kind), message.DESCRIPTOR, *given):
        if has_presence and not message.HasField(name):
            given[name] = None
        else:
            given[name] = read(getattr(message, name)) if read else getattr(message, name)
    return _filled(kind, given)


def _filled(kind: type[T], fields: dict[str, Any]) -> T:
    """The constructor of a frozen dataclass sets each field with a call, which takes longer than reading them."""
    value = object.__new__(kind)
    value.__dict__.update(fields)
    return value


@cache
def _readers(kind: type, message: Any, *given: str) -> list[tuple[str, Reader | None, bool]]:
    """For each field: its name, its conversion, and whether an absent message is None."""
    readers = []
    for name, annotation in get_type_hints(kind).items():
        if name not in given:
            field = message.fields_by_name[name]
            has_presence = bool(field.message_type) and NoneType in get_args(annotation)
            readers.append((name, _reader(annotation, field), has_presence))
    return readers


def _reader(annotation: Any, field: Any) -> Reader | None:
    """The conversion from a protobuf field to the annotated type. None if the value needs none."""
    origin, arguments = get_origin(annotation), get_args(annotation)
    if origin is dict:
        # Sums travel as text.
        return (lambda pairs: {name: int(pairs[name]) for name in pairs}) if arguments[1] is int else dict
    if origin is tuple:
        return tuple
    if origin:
        inner = _reader(arguments[0], field) or (lambda value: value)
        if NoneType not in arguments:
            return lambda values: [inner(value) for value in values[:]]
        return inner if field.message_type else lambda value: inner(value) if value else None
    if field.message_type:
        return transfer_view if annotation is TransferView else partial(view, annotation)
    if field.enum_type:
        prefix = commonprefix(list(field.enum_type.values_by_name))
        names = {value.number: value.name.removeprefix(prefix).lower() for value in field.enum_type.values}
        return lambda number: names.get(number, "unknown")
    if annotation is Decimal:
        return lambda text: Decimal(text or 0)
    return _wire.id_from if annotation is int and field.type == field.TYPE_STRING else None


def _ledger_to(ledger: LedgerRef, numbers: Mapping[str, int]) -> int:
    return numbers[ledger] if isinstance(ledger, str) else ledger


def account_to(it: NewAccount, numbers: Mapping[str, int] = _NO_CURRENCIES) -> pb.NewAccount:
    return pb.NewAccount(
        id=None if it.id is None else ids.format_id(it.id),
        name=it.name,
        ledger=_ledger_to(it.ledger, numbers),
        code=it.code,
        flags=sorted(f"ACCOUNT_FLAG_{flag.name}" for flag in it.flags),
        description=it.description,
        metadata=it.metadata,
        overdraft_limit=money_to(it.overdraft_limit),
        user_data_128=_wire.id_to(it.user_data_128),
        user_data_64=it.user_data_64,
        user_data_32=it.user_data_32,
    )


def update_to(it: AccountUpdate) -> pb.AccountUpdate:
    return pb.AccountUpdate(
        key=it.key,
        account=reference(it.account),
        name=it.name,
        description=it.description,
        metadata=it.metadata,
        remove_metadata=several(it.remove_metadata),
        overdraft_limit=money_to(it.overdraft_limit),
        expected_version=it.expected_version,
    )


def _add_leg(it: Leg, transaction: pb.Transaction, numbers: Mapping[str, int]) -> None:
    leg = transaction.legs.add(
        kind="LEG_KIND_CAPTURE" if it.kind == "settle" else f"LEG_KIND_{it.kind.upper()}",
        debit_account=reference(it.debit),
        credit_account=reference(it.credit),
        amount=money_to(it.amount),
    )
    # Most legs have none of the other fields, and testing one is much cheaper than setting it.
    if it.original_id != "":
        leg.settle = it.kind == "settle"
        if isinstance(it.original_id, ByKey):
            leg.original_key = it.original_id.key
            if it.original_id.index is not None:
                leg.original_index = it.original_id.index
        else:
            leg.original_id = reference(it.original_id)
    if it.code or it.timeout_s or it.ledger:
        leg.code, leg.timeout_s, leg.ledger = it.code or 0, it.timeout_s or 0, _ledger_to(it.ledger or 0, numbers)
    if it.user_data_128 or it.user_data_64 or it.user_data_32:
        leg.user_data_128 = _wire.id_to(it.user_data_128)
        leg.user_data_64, leg.user_data_32 = it.user_data_64 or 0, it.user_data_32 or 0
    if it.spender or it.cash_only or it.include_balances:
        leg.spender, leg.cash_only, leg.include_balances = it.spender, it.cash_only, it.include_balances
    if it.fallback_accounts:
        leg.fallback_accounts.extend(map(reference, several(it.fallback_accounts)))
    if it.on_shortfall != "decline":
        leg.MergeFrom(pb.Leg(on_shortfall=f"ON_SHORTFALL_{it.on_shortfall.upper()}"))
    if it.incurred:
        leg.incurred = it.incurred
    if it.suspense_account:
        leg.suspense_account = reference(it.suspense_account)
    for share in it.shares or ():
        leg.shares.add(account=reference(share.account), **{share.kind: money_to(share.size)})
    if it.payee_bears:
        leg.payee_bears = it.payee_bears
    if it.payee_controls:
        leg.controlling_payee, leg.credit_account = leg.credit_account, ""
    if it.risk_decline:
        leg.risk_decline.status, leg.risk_decline.amount = it.risk_decline, leg.amount
        leg.ClearField("amount")


def transaction_to(
    it: Transaction, new: Callable[..., pb.Transaction] = pb.Transaction, numbers: Mapping[str, int] = _NO_CURRENCIES
) -> pb.Transaction:
    transaction = new(key=it.key, description=it.description, metadata=it.metadata or None)
    if it.quantities:
        transaction.quantities.update(it.quantities)
    if it.used_at is not None:
        transaction.used_at = nanoseconds(it.used_at, "used_at")
    if it.spenders:
        transaction.spenders.extend(several(it.spenders))
    if it._nonce:
        transaction.nonce = it._nonce
    for leg in it.legs:
        _add_leg(leg, transaction, numbers)
    return transaction


def transactions_to(
    items: Iterable[Transaction], numbers: Mapping[str, int] = _NO_CURRENCIES
) -> pb.TransactionsRequest:
    # Built in place, because protobuf copies a message that is passed to its parent.
    request = pb.TransactionsRequest()
    add = request.transactions.add
    for it in items:
        transaction_to(it, add, numbers)
    return request


def refusal(result: Any) -> errors.Refused | None:
    if result.status != "refused":
        return None

    def own(text: str) -> str:
        # The item's position in a shared request means nothing to its caller.
        return re.sub(r"\b(transactions|accounts|updates|changes)\[\d+\]\.", "", text)

    violations = [errors.FieldViolation(own(it.field), it.description) for it in result.refusal.violations]
    return errors.Refused(result.refusal.reason, own(result.refusal.message), violations)


def transaction_result(it: pb.TransactionResult, log_index: int) -> TransactionResult:
    status, refused, failed_leg, limit = it.status, None, None, None
    if status != "ok":
        refused = refusal(it)
        failed_leg = it.failed_leg if it.HasField("failed_leg") else None
        limit = view(SpendingLimit, it.exceeded_limit) if it.HasField("exceeded_limit") else None
    # A repeated field has no iterator of its own, so a loop over it ends with an exception. A slice is faster.
    fields = {
        "status": status,
        "replayed": it.replayed,
        "refusal": refused,
        "log_index": log_index,
        "transfer_ids": [_wire.id_from(text) for text in it.transfer_ids[:]],
        "failed_leg": failed_leg,
        "timestamp": it.timestamp,
        "balances": [view(AccountBalance, row) for row in it.balances[:]] if it.balances else (),
        "movements": [view(Movement, row) for row in it.movements[:]] if it.movements else (),
        "exceeded_limit": limit,
        "is_edge_payment": it.is_edge_payment,
        "cause": it.cause,
    }
    return _filled(TransactionResult, fields)


def account_result(it: pb.AccountResult, log_index: int) -> AccountResult:
    account = account_view(it.account) if it.account.HasField("account") else None
    return AccountResult(it.status, it.replayed, refusal(it), log_index, _wire.id_from(it.id), account)


def account_view(it: pb.AccountView) -> AccountView:
    account = _wire.account_from(it.account, it.scale)
    return view(AccountView, it, id=account.id, account=account)


def transfer_view(it: pb.TransferView) -> TransferView:
    transfer = _wire.transfer_from(it.transfer, it.scale)
    return view(TransferView, it, id=transfer.id, amount=Decimal(it.transfer.amount), transfer=transfer)


def total(it: pb.TotalsRow, before: Total | None) -> Total:
    """Adds a row to the total of the earlier pages."""
    names = ("debits_pending", "debits_posted", "credits_pending", "credits_posted")
    texts = {"balance": it.balance, **{name: getattr(it.totals, name) for name in names}}
    sums = {name: _EXACT.add(Decimal(text or 0), getattr(before, name, 0)) for name, text in texts.items()}
    count = it.account_count + (before.account_count if before else 0)
    return Total(it.ledger, it.group, it.currency, count, **sums, label=it.label)


def event(it: pb.BillingEvent) -> Event:
    kind = it.WhichOneof("body") or "unknown"
    body = getattr(it, kind, None)
    transfer = transfer_view(body) if isinstance(body, pb.TransferView) else None
    account = account_view(body) if isinstance(body, pb.AccountView) else None
    return Event(it.sequence, it.timestamp, kind, transfer, account)
