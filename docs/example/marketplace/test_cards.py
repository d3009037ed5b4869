"""Sends Stripe's webhooks to the application, which books them in a real cluster under its own role."""

import json
import os
import random
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from decimal import Decimal
from functools import partial
from itertools import permutations
from pathlib import Path
from uuid import uuid4

import pytest
from farthing import Client, GrantCredit, Leg, NewAccount, SetLimit, Transaction
from metered.gateway import JsonClient
from metered.settings import CARD_FEES, CENT, CUSTOMERS, LEDGER, REVENUE, STRIPE, SUSPENSE
from simulation.processor import Charge, Event, deliver, event, post
from simulation.stack import ENVIRONMENT, Stack, endpoints
from stripe import WebhookSignature

ENVIRONMENT["PATH"] = f"{Path(os.environ['FARTHING_BIN']).parent}:{os.environ['PATH']}"


class Shop:
    """The application, with an operator. Amounts are in cents."""

    def __init__(self, stack: Stack, admin: Client) -> None:
        self.stack, self.admin, self.api = stack, admin, JsonClient(stack.url)

    def customer(self, *changes: str) -> str:
        name = uuid4().hex
        for change in changes:
            self.change(name, change)
        return name

    def change(self, customer: str, action: str) -> None:
        if action == "open":
            assert all(self.admin.open_accounts([NewAccount(CUSTOMERS + customer, LEDGER, overdraft_limit="0")]))
        else:
            self.admin.change_account_state(uuid4().hex, CUSTOMERS + customer, action)

    def spend(self, customer: str, cents: int) -> int:
        usage = Transaction(uuid4().hex, [Leg.transfer(CUSTOMERS + customer, REVENUE, cents * CENT)])
        return cents if self.admin.create_transactions([usage])[0] else 0

    def deliver(self, *webhooks: Event) -> None:
        for webhook in webhooks:
            deliver(self.stack, webhook)

    def release(self, charge: Charge, customer: str, token: str = "") -> str:
        body = {"charge": charge.id, "customer": customer}
        token = token or self.stack.settings["METERED_OPERATOR_TOKEN"]
        return self.stack.wait_for("a release", lambda: self.api.request("/releases", token, body))[1].get(
            "error", "ok"
        )

    def balances(self, *accounts: str) -> list[Decimal]:
        return [account.balance / CENT for account in self.admin.get_accounts(accounts)]

    def books(self, charge: Charge) -> dict[str, Decimal]:
        """What the charge has added to each account."""
        sums = Counter()
        for row in self.admin.list_transfers(metadata={"charge": charge.id}):
            sums[row.credit_account_name.removeprefix(CUSTOMERS)] += row.amount / CENT
            sums[row.debit_account_name.removeprefix(CUSTOMERS)] -= row.amount / CENT
        return {account: cents for account, cents in sums.items() if cents}


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    directory = tmp_path_factory.mktemp("cards")
    with closing(Stack(directory)) as stack:
        stack.up("application")
        with Client(endpoints(directory), identity=directory / "cluster/certs/client-admin", deadline_s=60) as admin:
            yield Shop(stack, admin)


def won_after_a_refund(charge: Charge) -> list[Event]:
    paid, refunded = charge.pay(2500), charge.refund(400)
    return [paid, refunded, charge.dispute("funds_withdrawn", -2500, 1500), charge.dispute("funds_reinstated", 2500)]


def partly_disputed_after_a_failed_refund(charge: Charge) -> list[Event]:
    paid, refunded = charge.pay(2500), charge.refund(400)
    return [paid, refunded, charge.fail(refunded), charge.dispute("funds_withdrawn", -2300, 1500)]


def lost_after_a_refund(charge: Charge) -> list[Event]:
    return [charge.pay(2500), charge.refund(400), charge.dispute("funds_withdrawn", -2500, 1500)]


def partly_won(charge: Charge) -> list[Event]:
    return [*lost_after_a_refund(charge), charge.dispute("funds_reinstated", 400)]


@pytest.mark.parametrize(
    ("story", "wallet", "suspense"),
    [
        (won_after_a_refund, 2100, 0),
        (partly_disputed_after_a_failed_refund, 200, 0),
        (partly_won, 0, 0),
        (lost_after_a_refund, 0, -400),
    ],
)
def test_every_order_ends_equal_to_the_processor(shop: Shop, story, wallet: int, suspense: int) -> None:
    def run(order: tuple[int, ...]) -> tuple[int, bool, bool]:
        chance = random.Random(str(order))
        # The wallet is frozen from step `start` until step `end`. From -1, it has not been opened instead.
        start, end = sorted(chance.sample(range(-1, len(order) + 1), 2))
        start = chance.choice([-1, start])
        customer = shop.customer() if start < 0 else shop.customer("open")
        charge, spent = Charge(customer), 0
        webhooks = story(charge)
        is_suspended = start < 0 and order.index(0) < end
        for step in range(len(order) + 1):
            if step == start:
                shop.change(customer, "freeze")
            if step == end:
                shop.change(customer, "open" if start < 0 else "unfreeze")
                assert shop.release(charge, customer) == ("ok" if is_suspended else "not_in_suspense"), order
            if step < len(order):
                shop.deliver(webhooks[order[step]], webhooks[chance.choice(order[: step + 1])])
                spent = spent or shop.spend(customer, 1000)
        books = shop.books(charge)
        assert books[STRIPE] == charge.fees - charge.amount and books.get(SUSPENSE, 0) == suspense, order
        assert shop.balances(CUSTOMERS + customer) == [wallet - spent], order
        return charge.amount - charge.fees, is_suspended, spent > 0

    before = shop.balances(STRIPE, SUSPENSE, CARD_FEES)
    orders = list(permutations(range(len(story(Charge(None))))))
    with ThreadPoolExecutor(16) as pool:
        owed, suspended, spent = zip(*pool.map(run, orders), strict=True)
    changes = [new - old for old, new in zip(before, shop.balances(STRIPE, SUSPENSE, CARD_FEES), strict=True)]
    assert changes == [-sum(owed), suspense * len(orders), -1500 * len(orders)]
    assert any(suspended) and not all(suspended) and any(spent)


@pytest.mark.parametrize("seed", range(4))
def test_releases_race_with_each_other_and_with_reversals(shop: Shop, seed: int) -> None:
    customers = [shop.customer("open", "close"), shop.customer("open")]
    charge = Charge(customers[0])
    webhooks = [*won_after_a_refund(charge), charge.refund(250), failing := charge.refund(70), charge.fail(failing)]
    with ThreadPoolExecutor(20) as pool:
        list(pool.map(shop.deliver, webhooks[:1] * 3))
        shop.change(customers[0], "reopen")
        actions = [partial(shop.deliver, webhook) for webhook in webhooks * 2]
        actions += [partial(shop.release, charge, customer) for customer in customers * 2]
        random.Random(seed).shuffle(actions)
        results = list(pool.map(lambda action: (action.args[-1], action()), actions))
    [winner] = {customer for customer, result in results if result == "ok"}
    assert shop.books(charge) == {STRIPE: -350, CARD_FEES: -1500, winner: 1850}


@pytest.mark.parametrize("kind", ["charge.captured", "charge.updated"])
@pytest.mark.parametrize("changes", [["open"], ["open", "freeze"], ["open", "close"]])
def test_captures_add_up_in_every_order(shop: Shop, kind: str, changes: list[str]) -> None:
    for order in permutations(range(3)):
        charge = Charge(customer := shop.customer(*changes))
        webhooks = [charge.pay(1000, kind), charge.pay(1500, kind), charge.refund(1200)]
        shop.deliver(*(webhooks[index] for index in order * 2))
        assert shop.books(charge) == {STRIPE: -1300, SUSPENSE if "close" in changes else customer: 1300}, order


@pytest.mark.parametrize("own_refund", [1000, 2500])
@pytest.mark.parametrize("disputed", [400, 2500])
def test_a_refund_outside_stripe_is_not_taken_twice(shop: Shop, own_refund: int, disputed: int) -> None:
    charge = Charge(customer := shop.customer("open"))
    stripe, suspense = shop.balances(STRIPE, SUSPENSE)
    shop.deliver(charge.pay(2500))
    [paid] = shop.admin.list_transfers(CUSTOMERS + customer)
    shop.admin.transact(uuid4().hex, Leg.refund(paid.id, own_refund * CENT))
    for step, cents in [("funds_withdrawn", -disputed), ("funds_reinstated", disputed)]:
        shop.deliver(webhook := charge.dispute(step, cents), webhook)
        expected = [charge.amount, stripe - charge.amount, suspense]
        assert shop.balances(CUSTOMERS + customer, STRIPE, SUSPENSE) == expected


def test_an_api_version_that_refunds_uncaptured_money_is_refused(shop: Shop) -> None:
    charge = Charge(customer := shop.customer("open"))
    for webhook in [charge.pay(0), paid := charge.pay(1000, "charge.captured"), charge.refund(1500)]:
        for version in ["2025-02-24.acacia", "2024-06-20", None]:
            with pytest.raises(RuntimeError, match="returned 400"):
                shop.deliver(webhook | {"api_version": version})
    assert shop.books(charge) == {}
    shop.deliver(paid | {"api_version": "2025-03-31.basil"})
    assert shop.books(charge) == {STRIPE: -1000, customer: 1000}


@pytest.mark.parametrize(("changes", "fix"), [([], "open"), (["open", "close"], "reopen")])
def test_a_payment_waits_in_suspense(shop: Shop, changes: list[str], fix: str) -> None:
    charge = Charge(customer := shop.customer(*changes))
    # Each refund uses a key, so these take the payment beyond one lookup.
    shop.deliver(paid := charge.pay(2500), *(charge.refund(50) for _ in range(8)))
    assert shop.release(charge, customer) == "wallet_missing_or_closed"
    shop.change(customer, fix)
    shop.deliver(paid)
    assert shop.release(charge, customer, "wrong") == "invalid Authorization"
    assert shop.books(charge) == {STRIPE: -2100, SUSPENSE: 2100}
    assert [shop.release(charge, customer) for _ in range(2)] == ["ok", "ok"]
    assert shop.books(charge) == {STRIPE: -2100, customer: 2100}


@pytest.mark.parametrize("name", [None, "", "Zoë Smith", "a:b", "x" * 500])
def test_a_payment_without_a_valid_customer_can_be_assigned(shop: Shop, name: str | None) -> None:
    charge, customer = Charge(name), shop.customer("open")
    shop.deliver(charge.pay(2500))
    assert shop.books(charge) == {STRIPE: -2500, SUSPENSE: 2500}
    assert shop.release(charge, customer) == "ok"
    shop.deliver(charge.refund(400))
    assert shop.books(charge) == {STRIPE: -2100, customer: 2100}


def test_a_dispute_leaves_the_freeze_the_limit_and_the_bonus(shop: Shop) -> None:
    charge = Charge(customer := shop.customer("open"))
    name = CUSTOMERS + customer
    shop.admin.change_wallet(SetLimit("limit", name, "12", "lifetime"))
    shop.deliver(charge.pay(2500))
    assert shop.spend(customer, 1000)
    shop.admin.change_wallet(GrantCredit("bonus", name, "2", from_account=REVENUE, payee=REVENUE))
    shop.change(customer, "freeze")
    # An exchange rate can make a dispute larger than its payment.
    for step, cents, fee, cash in [("funds_withdrawn", -2530, 1500, -10), ("funds_reinstated", 2530, -1500, 15)]:
        shop.deliver(charge.dispute(step, cents, fee))
        wallet, [account] = shop.admin.get_wallet(name), shop.admin.get_accounts([name])
        assert (wallet.cash, wallet.credit, wallet.limits[0].remaining, account.state) == (cash, 2, 2, "frozen")
    assert shop.books(charge) == {STRIPE: -2500, customer: 2500}


def test_only_money_that_moved_is_booked(shop: Shop) -> None:
    charge = Charge(customer := shop.customer("open"))
    shop.deliver(authorized := charge.pay(0))
    subject = authorized["data"]["object"] | {"captured": True, "amount_captured": 2000}
    shop.deliver(event("charge.captured", subject | {"status": "pending"}), event("charge.updated", subject))
    assert shop.books(charge) == {}
    shop.deliver(captured := charge.pay(2000, "charge.captured"), pending := charge.refund(400, "pending"))
    shop.deliver(event("charge.refunded", captured["data"]["object"]), pending | {"id": "evt_duplicate"})
    shop.deliver(charge.dispute("created"), charge.dispute("closed"))
    assert shop.books(charge) == {STRIPE: -1600, customer: 1600}
    shop.deliver(charge.fail(pending, "canceled"))
    assert shop.books(charge) == {STRIPE: -2000, customer: 2000}


def test_another_currency_is_recorded_for_review(shop: Shop) -> None:
    charge = Charge(shop.customer("open"), "jpy")
    webhooks = lost_after_a_refund(charge)
    shop.deliver(*webhooks, *webhooks)
    assert shop.books(charge) == {}
    flagged = shop.admin.list_transfers(metadata={"review": "currency"})
    assert [row.metadata["event"] for row in flagged] == [webhook["id"] for webhook in webhooks]


def test_a_bad_webhook_books_nothing(shop: Shop) -> None:
    charge = Charge(customer := shop.customer("open"))
    body, secret = json.dumps(paid := charge.pay(2500)), shop.stack.settings["METERED_STRIPE_SECRET"]
    sign = WebhookSignature.generate_signature_header
    for status, text, signature in [
        (400, body, ""),
        (400, body, "t=1,v1=é"),
        (401, body, "nonsense"),
        (401, body, sign(body, "wrong")),
        (401, body, sign(body, secret, int(time.time()) - 301)),
        (401, body.replace("2500", "9500"), sign(body, secret)),
        *((400, text, sign(text, secret)) for text in ["{", "[]", "{}", body.replace("amount_captured", "other")]),
    ]:
        assert shop.stack.wait_for("a response", partial(post, shop.stack, text.encode(), signature)) == status, text
    assert shop.books(charge) == {}
    shop.deliver(paid)
    assert shop.books(charge) == {STRIPE: -2500, customer: 2500}
