"""Anchors, originals by key and the comparison of wallet results, without a cluster."""

import pickle
from datetime import datetime
from decimal import Decimal

import farthing as f
import pytest
from farthing import _billing_wire, streams, wallets
from farthing._proto import billing_pb2, streams_pb2


def monthly(anchor: str) -> f.SetLimit:
    return f.SetLimit("key", "wallet", "1", "month", anchor=datetime.fromisoformat(anchor))


@pytest.mark.parametrize(
    ("anchor", "offset_minutes"),
    [
        ("2026-03-01T00:00:00.000001+09:00", 540),
        ("2026-02-28T11:30:00.000001-03:30", -210),
        ("2026-02-28T15:00:00.000001+00:00", None),
    ],
)
def test_a_zoned_anchor_is_exact_and_supplies_its_offset(anchor: str, offset_minutes: int | None) -> None:
    expected = f.SetLimit("key", "wallet", "1", "month", anchor=1772290800000001000, utc_offset_minutes=offset_minutes)
    assert wallets._change_to(monthly(anchor)) == wallets._change_to(expected)
    assert f.jsonable(monthly(anchor))["anchor"] == anchor


@pytest.mark.parametrize("anchor", ["2026-03-01T00:00:00", "1970-01-01T09:00:00+09:00", "2026-03-01T00:00:00+09:00:30"])
def test_an_unusable_anchor_is_refused(anchor: str) -> None:
    with pytest.raises(ValueError, match="anchor"):
        wallets._change_to(monthly(anchor))


def test_an_empty_name_does_not_turn_sold_credit_into_a_gift() -> None:
    with pytest.raises(ValueError, match="remainder_to is empty"):
        wallets._change_to(f.GrantCredit("key", "wallet", "1", from_account="bank", remainder_to=""))


def test_a_grant_expires_at_a_zoned_time() -> None:
    expiry = datetime.fromisoformat("2026-03-01T00:00:00.000001+09:00")
    grant = f.GrantCredit("key", "wallet", "1", from_account="bank", payee="revenue:", expires_at=expiry)
    assert wallets._change_to(grant).grant.expires_at == 1772290800000001000


def test_one_name_is_not_a_list_of_payees() -> None:
    with pytest.raises(TypeError, match="expected a list"):
        wallets._change_to(f.GrantCredit("key", "wallet", "1", from_account="bank", payees="revenue"))


def test_a_share_is_exact() -> None:
    def sent(*shares: f.Share) -> list[billing_pb2.Share]:
        transaction = f.Transaction("key", [f.Leg.transfer("wallet", "revenue", "1", shares=shares)])
        return list(_billing_wire.transaction_to(transaction).legs[0].shares)

    assert sent(f.Share.percent("a", 70), f.Share.percent("b", Decimal("1e-6")), f.Share.amount("c", "0")) == [
        billing_pb2.Share(account="a", percent="70"),
        billing_pb2.Share(account="b", percent="0.000001"),
        billing_pb2.Share(account="c", amount="0"),
    ]
    for share in (f.Share.percent("a", 0.7), f.Share.amount("a", 1)):
        with pytest.raises(TypeError):
            sent(share)


def test_a_key_of_digits_is_not_an_id() -> None:
    [leg] = _billing_wire.transaction_to(f.Transaction("key", [f.Leg.void(f.ByKey("17"))])).legs
    assert leg == billing_pb2.Leg(kind="LEG_KIND_VOID", original_key="17")


def test_a_whole_refund_does_not_ignore_an_index() -> None:
    with f.Client("127.0.0.1:0") as client, pytest.raises(ValueError, match="takes no index"):
        client.refund_transaction("refund", f.ByKey("order", 0))


def test_a_payment_lookup_does_not_ignore_an_index() -> None:
    with f.Client("127.0.0.1:0") as client, pytest.raises(ValueError, match="takes no index"):
        client.get_payment(f.ByKey("order", 0))


def test_a_movement_names_its_spender_and_grants() -> None:
    reply = billing_pb2.TransactionResult(status="ok")
    draw = reply.movements.add(transfer_id=f.ids.format_id(7), amount="3", spender="agent").draw
    draw.credit_amount = "2"
    draw.grants.add(grant_id=f.ids.format_id(8), amount="2")
    [movement] = _billing_wire.transaction_result(reply, 1).movements
    assert (movement.spender, movement.draw.grants) == ("agent", [f.GrantPart(8, Decimal(2))])


def test_a_raised_decline_names_its_limit() -> None:
    limit = billing_pb2.SpendingLimit(period="lifetime", amount="5", spent="2", remaining="3")
    stream = streams_pb2.StreamResult(status="exceeds_credits", exceeded_limit=limit)
    transaction = billing_pb2.TransactionResult(status="exceeds_credits", exceeded_limit=limit)
    for result in (streams._result(stream, 1), _billing_wire.transaction_result(transaction, 1)):
        with pytest.raises(f.Declined) as declined:
            result.check()
        expected = f.SpendingLimit("", "lifetime", Decimal(5), Decimal(2), Decimal(3), None)
        assert pickle.loads(pickle.dumps(declined.value)).exceeded_limit == expected
