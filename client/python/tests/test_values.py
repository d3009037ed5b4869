"""Ids and amounts, without a cluster."""

import pickle
import time
from dataclasses import replace
from datetime import datetime, timedelta
from decimal import Decimal
from uuid import uuid4

import pytest
from farthing import (
    ALL,
    AS_MUCH_AS_POSSIBLE,
    Account,
    AsyncClient,
    Client,
    Leg,
    Transaction,
    Transfer,
    _packed,
    dated_key,
    ids,
)
from farthing._billing_wire import transaction_to


def test_both_clients_have_the_same_methods() -> None:
    assert [it for it in dir(Client) if it[0] != "_"] == [it for it in dir(AsyncClient) if it[0] != "_"]


def test_a_uuid_equals_its_integer() -> None:
    one, two = uuid4(), uuid4()
    transfer = Transfer(one, two, one, 5, two, user_data_128=one)
    assert transfer == Transfer(one.int, two.int, one.int, 5, two.int, user_data_128=one.int)
    assert pickle.loads(pickle.dumps(transfer)) == replace(transfer) == transfer
    assert Account(one).id == one.int and ids.format_id(one) == str(one)


def test_a_dated_key_has_its_second() -> None:
    epoch = datetime.fromisoformat("1970-01-01T02:00+02:00")
    for seconds, digits in [(0, "0000000000"), (1_799_233_933.999, "1799233933"), (2**32 - 1, "4294967295")]:
        assert dated_key("order-7", epoch + timedelta(seconds=seconds)) == f"dated~{digits}~order-7"
    for bad in (None, datetime(2027, 1, 1), epoch - timedelta(milliseconds=1), epoch + timedelta(seconds=2**32)):
        with pytest.raises(ValueError):
            dated_key("order-7", bad)
    assert dated_key() != dated_key()
    assert abs(int(dated_key().split("~")[1]) - time.time()) < 60


def test_only_an_omitted_id_is_generated() -> None:
    made = [Transfer().id for _ in range(3000)]
    assert made == sorted(set(made))
    assert Transfer(id=0).id == Account(id=0).id == 0


@pytest.mark.parametrize("amount", [1250, 12.5, True, Decimal("NaN"), Decimal("1e999999999")])
def test_a_leg_takes_only_finite_decimals(amount: object) -> None:
    with pytest.raises((TypeError, ValueError), match="amount"):
        transaction_to(Transaction("key", [Leg.transfer("a", "b", amount)]))


@pytest.mark.parametrize("amount", [12.0, True, "12", Decimal(12), -1, 2**128, ALL, AS_MUCH_AS_POSSIBLE])
def test_a_plain_transfer_packs_only_minor_units(amount: object) -> None:
    with pytest.raises((TypeError, ValueError)):
        _packed.transfer(Transfer(1, 2, 3, amount))


def test_text_that_could_be_either_of_two_ids_is_refused() -> None:
    with pytest.raises(ValueError, match="decimal or hexadecimal"):
        Transfer(debit_account_id=str(10**31))
    with pytest.raises(ValueError, match="decimal or hexadecimal"):
        transaction_to(Transaction("key", [Leg.void(str(10**31))]))


def test_an_id_can_be_passed_back_as_text() -> None:
    for number in (7, ids.new()):
        for text in (str(number), ids.format_id(number), f"{number:032x}"):
            [leg] = transaction_to(Transaction("key", [Leg.void(text)])).legs
            assert ids.parse_id(leg.original_id) == Transfer(pending_id=text).pending_id == number
