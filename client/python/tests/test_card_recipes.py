"""Takes the functions of the two card recipes through the cases that their pages leave out."""

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from itertools import permutations
from pathlib import Path
from types import ModuleType

import pytest
from farthing import Declined, GrantCredit, KeyConflict, Leg, NewAccount, Refused, RevokeCredit, SetLimit

RECIPES = Path(__file__).resolve().parents[3] / "docs/coding/recipes"


@pytest.fixture
def recipe(cluster, monkeypatch, page):
    for name, value in re.findall(r"(FARTHING_\w+)=(\S+)", cluster.run("cluster", "env")):
        monkeypatch.setenv(name, value.strip("'\""))
    blocks = re.findall(r"```python\n(.*?)```", (RECIPES / page).read_text(encoding="utf-8"), re.DOTALL)
    module = ModuleType(page)
    exec("\n".join(blocks).replace("client.close()", ""), vars(module))
    with module.client:
        yield module


def open_wallet(client, name, ledger=840):
    assert all(client.open_accounts([NewAccount(name, ledger, overdraft_limit="0")]))
    return name


def books(client):
    return [account.balance for account in client.get_accounts(["processor", "suspense"])]


def check_other_ledger(recipe, pay):
    before = books(recipe.client)
    assert all(recipe.client.create_ledgers([recipe.Ledger(978, "EUR", scale=2)]))
    pay("euro", open_wallet(recipe.client, "euro", 978), "25")
    assert books(recipe.client) == [before[0] - 25, 25]
    recipe.reverse("euro-dispute", "euro", "25")
    assert books(recipe.client) == before


def check_orders_and_races(recipe, pay, cash, credit):
    def attempt(notification):
        with suppress(KeyConflict, Declined, Refused, LookupError):
            notification()
            return True

    def run(number, order):
        name = open_wallet(recipe.client, f"order-{number}")
        notifications = [
            partial(pay, name, name, "25"),
            partial(recipe.reverse, f"{name}-refund", name, "4"),
            partial(recipe.reverse, f"{name}-dispute", name, "25"),
            partial(recipe.reinstate, f"{name}-dispute", name, "25"),
        ]
        waiting = [notifications[index] for index in order * 2]
        with ThreadPoolExecutor(8 if number % 4 == 3 else 1) as senders:
            for _ in range(20):
                waiting = [sent for sent, ok in zip(waiting, senders.map(attempt, waiting), strict=True) if not ok]
        wallet = recipe.client.get_wallet(name)
        assert (waiting, wallet.cash, wallet.credit) == ([], cash, credit), order

    before = books(recipe.client)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(run, range(8), list(permutations(range(4)))[::3]))
    assert books(recipe.client) == [before[0] - 8 * 21, 0]


@pytest.mark.parametrize("page", ["top-up.md"])
def test_cash_top_ups(recipe):
    client, before = recipe.client, books(recipe.client)
    name = open_wallet(client, "limited")
    client.change_wallet(SetLimit("limit", name, "20", "lifetime"))
    client.change_wallet(GrantCredit("bonus", name, "2", from_account="revenue", payee="revenue"))
    recipe.top_up(name, name, "25")
    for step, key, cash, suspense in [
        (recipe.reverse, "first", 0, 0),
        (recipe.reinstate, "first", 25, 0),
        (recipe.reverse, "second", 0, 0),
        (recipe.reverse, "excess", 0, -25),
        (recipe.reinstate, "excess", 0, 0),
    ]:
        step(key, name, "25")
        wallet = client.get_wallet(name)
        assert (wallet.cash, wallet.credit, wallet.limits[0].remaining, books(client)[1]) == (cash, 2, 20, suspense)

    for own_refund in ["10", "25"]:
        name = open_wallet(client, f"own-{own_refund}")
        recipe.top_up(name, name, "25")
        [paid] = client.list_transfers(name)
        client.transact(name, Leg.refund(paid.id, own_refund))
        recipe.reverse("dispute", name, "25")
        assert (recipe.balances(name), books(client)) == ([0], before)

    recipe.top_up("late", "late", "25")
    with pytest.raises(Refused, match="credit_account_not_found"):
        recipe.release("late", "late")
    recipe.reverse("refund", "late", "4")
    recipe.release("late", open_wallet(client, "late"))
    with pytest.raises(ValueError, match="not in suspense"):
        recipe.release("late", "limited")
    assert recipe.balances("late", "suspense") == [21, 0]

    check_other_ledger(recipe, recipe.top_up)
    check_orders_and_races(recipe, recipe.top_up, cash=21, credit=0)


@pytest.mark.parametrize("page", ["sell-credit.md"])
def test_sold_credit(recipe):
    client = recipe.client
    check_other_ledger(recipe, recipe.sell)
    check_orders_and_races(recipe, recipe.sell, cash=0, credit=21)
    before = books(client)

    name = open_wallet(client, "revoked")
    client.change_wallet(SetLimit("limit", name, "50", "lifetime"))
    recipe.sell(name, name, "100")
    client.transact("spend", Leg.transfer(name, "revenue", "30"))
    client.change_wallet(RevokeCredit("revoke", client.get_wallet(name).grants[0].id))
    for key in ["first", "second"]:
        recipe.reverse(key, name, "100")
        assert recipe.funds(name) == (-30, 0, 0)
        recipe.reinstate(key, name, "100")
        assert recipe.funds(name) == (0, 0, 70)
    # The customer refunds a part of the reinstated cash without the processor.
    client.transact("own", Leg.refund(list(client.list_transfers(name))[-1].id, "10", incurred=True))
    recipe.reverse("third", name, "100")
    assert (recipe.funds(name), client.get_wallet(name).limits[0].remaining, books(client)) == ((-30, 0, 0), 20, before)

    name = "late"
    assert recipe.sell(name, name, "100") is not None
    recipe.release(open_wallet(client, name))
    [sold] = client.get_wallet(name).grants
    recipe.reverse("won", name, "100")
    client.change_account_state("close", name, "close")
    assert recipe.reinstate("won", name, "100") is not None
    assert (recipe.funds(name), books(client)[1]) == ((0, 0, 0), 100)
    client.change_account_state("reopen", name, "reopen")
    assert recipe.release(name) is None
    [grant] = [grant for grant in client.get_wallet(name).grants if grant.remaining]
    assert (grant.remaining, grant.expires_at, grant.payee_id) == (100, sold.expires_at, sold.payee_id)

    recipe.reverse("won-late", name, "100")
    recipe.LIFETIME_S = 0
    recipe.reinstate("won-late", name, "100")
    assert (recipe.funds(name), books(client)) == ((0, 0, 100), [before[0] - 100, 0])
