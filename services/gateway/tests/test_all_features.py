"""A seeded mix of every feature against `books_model`. MODEL_SEEDS and MODEL_ROUNDS make it longer."""

import collections
import os
import random
from decimal import Decimal

import pytest
from books_model import Grant, Payment, Wallet
from decoded_support import balances, events, newest, wait_for
from edge_support import Edge, payment
from gateway_support import Api, Books, new_cluster, unique, wait_until
from test_custody import payout
from test_decoded_history import IBAN, RAILS, notification

OFTEN = "top_up charge charge charge hold hold end_hold end_hold refund grant set_limit"
ONCE = "deposit pay_out use_edge import_file stream plain freeze close expire revoke charge_back"


def total(receipt, field):
    return sum(Decimal(movement.get(field, 0)) for movement in receipt["movements"])


def books(wallet):
    return Books("", "bank", wallet.name, "shop")


class Run:
    """Each step takes a wallet and an amount, acts through the product, and predicts the result."""

    def __init__(self, cluster, api, edge, folder, seed):
        self.cluster, self.api, self.edge, self.folder, self.random = cluster, api, edge, folder, random.Random(seed)
        self.wallets = [Wallet("users:a", {None: 90, "agent": 30}), Wallet("users:b", {None: 200})]
        self.others = {"bank": 0, "promotions": 0, "shop": 0}
        self.holds, self.charges, self.top_ups, self.sent = [], [], [], []
        for name in self.others:
            api.post("accounts", {"name": name, "ledger": 978})
        for wallet in self.wallets:
            api.post("accounts", {"name": wallet.name, "ledger": 978, "overdraft_limit": "0"})
            for spender, amount in wallet.limits.items():
                self.allow(wallet, amount, spender)

    def post(self, path, body, status=201):
        request = (path, {name: value for name, value in body.items() if value is not None}, status, unique())
        self.sent.append((request, self.api.post(*request)))
        return self.sent[-1][1]

    def allow(self, wallet, more, spender=None):
        wallet.limits[spender] = max(0, wallet.spent[spender] + more)
        body = {"period": "lifetime", "amount": str(wallet.limits[spender]), "spender": spender}
        self.post(f"accounts/{wallet.name}/limits", body, 200)

    def provide(self, wallet, amount):
        if len(wallet.affordable(amount, cash_only=True)) < amount:
            self.top_up(wallet, max(1, amount - wallet.cash))
            self.allow(wallet, amount + 40)

    def pay_shop(self, wallet, amount):
        wallet.charge(amount)
        self.others["shop"] += amount

    def await_sweeps(self):
        wait_until(lambda: Decimal(self.api.funds("promotions")[0]) == self.others["promotions"])

    def top_up(self, wallet, amount):
        receipt = self.post(
            "transfers", {"debit_account": "bank", "credit_account": wallet.name, "amount": str(amount)}
        )
        wallet.cash += amount
        self.others["bank"] -= amount
        self.top_ups.append(Payment(receipt["id"], wallet, [None] * amount))

    def set_limit(self, wallet, amount):
        self.allow(wallet, 8 * amount - 20, self.random.choice(list(wallet.limits)))

    def grant(self, wallet, amount):
        if len(wallet.grants) > 8:
            self.revoke(wallet, amount)
        priority = self.random.randrange(3)
        flags = ["--from", "promotions", "--amount", amount, "--priority", priority, "--payee", "shop"]
        wallet.grants.append(
            Grant(self.cluster.json("credit", "grant", wallet.name, *flags)[0]["id"], priority, amount)
        )
        self.others["promotions"] -= amount

    def revoke(self, wallet, _):
        if wallet.grants:
            grant = wallet.grants.pop(0)
            assert total(self.post(f"grants/{grant.id}/revoke", {}), "amount") == grant.left
            self.others["promotions"] += grant.left

    def debit(self, path, wallet, amount, terms):
        spender, cash_only = self.random.choice([None, "agent"]), path == "transfers" and self.random.random() < 0.2
        coins = wallet.affordable(amount, spender, cash_only=cash_only)
        body = books(wallet).charge(str(amount), spender=spender, cash_only=cash_only, **terms)
        if len(coins) < amount and not terms:
            assert self.post(path, body, 409)["code"] == "exceeds_credits"
            return None
        receipt = self.post(path, body)
        assert Decimal(receipt["movements"][0]["amount"]) == len(coins)
        if path == "holds":
            wallet.reserve(coins, spender)
        elif cash_only:
            wallet.take(coins, spender)
        else:
            coins = wallet.charge(len(coins), spender)
        assert total(receipt, "credit_amount") == len(coins) - coins.count(None)
        return Payment(receipt["id"], wallet, coins, spender)

    def charge(self, wallet, amount):
        terms = self.random.choice([{}, {}, {"on_shortfall": "collect"}, {"fallback_accounts": ["bank"]}])
        if paid := self.debit("transfers", wallet, amount, terms):
            rest = amount - len(paid.coins) if "fallback_accounts" in terms else 0
            self.others["bank"] -= rest
            self.others["shop"] += len(paid.coins) + rest
            self.charges.append(paid)

    def hold(self, wallet, amount):
        if held := self.debit("holds", wallet, amount, self.random.choice([{}, {"on_shortfall": "collect"}])):
            self.holds.append(held)

    def end_hold(self, _, amount):
        if not self.holds:
            return
        hold = self.holds.pop(self.random.randrange(len(self.holds)))
        action, policy = self.random.choice(["capture", "void", "settle"]), self.random.choice(["collect", "debt"])
        cost = {"capture": min(amount, len(hold.coins)), "void": 0, "settle": amount}[action]
        body = {"capture": {"amount": str(cost)}, "void": {}, "settle": {"amount": str(cost), "on_shortfall": policy}}
        receipt, wallet = self.post(f"holds/{hold.id}/{action}", body[action]), hold.wallet
        revoked, posted = wallet.release(hold.coins, hold.spender), min(cost, len(hold.coins))
        kept = revoked[:posted]
        wallet.take(kept, hold.spender)
        kept += wallet.charge(posted - len(kept), hold.spender)
        admitted = len(wallet.affordable(cost - posted, hold.spender, debt=policy == "debt"))
        overrun = wallet.charge(admitted, hold.spender)
        assert total(receipt, "shortfall") == cost - len(kept + overrun)
        self.others["promotions"] += len(revoked[posted:])
        self.others["shop"] += len(kept + overrun)
        self.charges.append(Payment(receipt["id"], wallet, sorted(kept + overrun, key=lambda coin: coin is None)))

    def refund(self, _, amount):
        if refundable := [charge for charge in self.charges if charge.coins]:
            charge = self.random.choice(refundable)
            charge.coins, coins = charge.coins[:-amount], charge.coins[-amount:]
            self.cluster.run("transaction", "refund", charge.id, "--amount", len(coins))
            self.others["promotions"] += charge.wallet.give_back(coins)
            self.others["shop"] -= len(coins)

    def charge_back(self, *_):
        if self.top_ups:
            top_up, policy = self.top_ups.pop(0), self.random.choice(["collect", "debt"])
            taken = len(top_up.coins if policy == "debt" else top_up.coins[: max(0, top_up.wallet.cash)])
            assert total(self.post(f"transfers/{top_up.id}/refund", {"on_shortfall": policy}), "amount") == taken
            top_up.wallet.cash -= taken
            self.others["bank"] += taken

    def expire(self, wallet, amount):
        """Credit and a hold of it both expire, and the hold is settled afterwards."""
        grant = {"from_account": "promotions", "amount": "9", "priority": 0, "expires_in_s": 1, "payee": "shop"}
        self.post(f"accounts/{wallet.name}/grants", grant)
        hold = self.post("holds", books(wallet).charge("5", timeout_s=1, on_shortfall="collect"))["id"]
        wait_until(lambda: self.api.get(f"holds/{hold}")["hold"]["state"] == "expired")
        self.await_sweeps()
        # On a slow machine the grant expires first, and the hold takes other credit.
        parts = {part["grant_id"]: Decimal(part["amount"]) for part in self.api.get(f"holds/{hold}").get("grants", [])}
        held = [grant for grant in wallet.grants for _ in range(int(parts.get(grant.id, 0)))]
        wallet.reserve(held)
        wallet.release(held)
        coins = wallet.affordable(amount)
        self.cluster.run("hold", "settle", hold, "--amount", amount, "--on-shortfall", "collect")
        wallet.charge(len(coins))
        self.others["shop"] += len(coins)

    def plain(self, wallet, amount):
        fits = len(wallet.affordable(amount)) == amount
        self.cluster.run("transfer", "create", *payment(books(wallet), str(amount)), status=0 if fits else 1)
        self.pay_shop(wallet, amount if fits else 0)

    def freeze(self, wallet, _):
        self.cluster.run("account", "freeze", wallet.name)
        assert self.post("transfers", books(wallet).charge("1"), 409)["code"] == "debit_account_already_closed"
        self.revoke(wallet, 0)
        self.post(f"accounts/{wallet.name}/unfreeze", {}, 200)

    def close(self, wallet, amount):
        while self.holds:
            self.end_hold(wallet, amount)
        while wallet.grants:
            self.revoke(wallet, amount)
        self.await_sweeps()
        self.top_up(wallet, max(1, 1 - wallet.cash))
        self.post(f"accounts/{wallet.name}/close", {"sweep_to": "shop"}, 200)
        self.others["shop"] += wallet.cash
        wallet.cash = 0
        gift = {"from_account": "promotions", "amount": "1", "payee": "shop"}
        self.api.post(f"accounts/{wallet.name}/grants", gift, 422)
        self.cluster.run("account", "reopen", wallet.name)

    def deposit(self, wallet, amount):
        name, after = unique(), newest(self.api)
        report = notification(wallet.name).replace(">1.00<", f">{amount}.00<")
        for old in [">R1<", ">M<", ">N<"]:
            report = report.replace(old, f">{name}<")
        (self.folder / name).write_text(report)
        (self.folder / name).rename(self.folder / f"inbox/{name}.xml")
        wait_for(self.api, after=after, kind="deposit.credited")
        wallet.cash += amount

    def pay_out(self, wallet, amount):
        self.provide(wallet, amount)
        self.api.post("payouts", payout(books(wallet), str(wallet.cash + 1)), 409)
        started = self.api.post("payouts", payout(books(wallet), str(amount), rail="fast"))["id"]
        wait_until(lambda: self.api.get(f"payouts/{started}")["status"] == "paid")
        wallet.take([None] * amount)

    def use_edge(self, _, amount):
        wallet = self.wallets[1]
        self.provide(wallet, 20)
        self.edge.allow(books(wallet))
        assert self.edge.pay(books(wallet), unique(), str(amount))["paid_by"] == "edge"
        self.edge.run("edge", "settle")
        self.edge.run("edge", "release")
        wallet.charge(amount)
        self.others["shop"] += amount

    def import_file(self, wallet, amount):
        self.provide(wallet, amount)
        path = self.folder / f"{unique()}.csv"
        path.write_text(
            f"payment_id,time,customer_id,terminal_id,amount\n{path.stem},2026-04-01,{wallet.name},shop,{amount}\n"
        )
        for _ in range(2):
            self.cluster.run(
                "import", path, "--named-accounts", "--allow-similar", "--ledger", 978, "--currency", "EUR"
            )
        self.pay_shop(wallet, amount)

    def stream(self, wallet, amount):
        self.provide(wallet, amount)
        stream = self.api.post("streams", {"payer": wallet.name, "payee": "shop", "amount": str(amount), "rate": "900"})
        wait_until(lambda: self.api.get(f"streams/{stream['id']}")["state"] == "dry")
        self.api.post(f"streams/{stream['id']}/close", None, 200)
        self.pay_shop(wallet, amount)

    def check_wallets(self, step):
        for wallet in self.wallets:
            view = self.api.get(f"accounts/{wallet.name}/wallet")
            assert (Decimal(view["cash"]), Decimal(view["credit"])) == (wallet.cash, len(wallet.credit())), step
            spent = {limit["spender"]: Decimal(limit["spent"]) for limit in view["limits"]}
            assert spent == {spender: wallet.spent[spender] for spender in wallet.limits}, step

    def check_every_interface(self):
        self.await_sweeps()
        summed, last = collections.Counter(), collections.Counter()
        for event in events(self.api):
            for leg in event["legs"]:
                if leg["kind"] in ("transfer", "refund", "capture"):
                    summed[leg["debit_account_name"]] -= Decimal(leg["amount"])
                    summed[leg["credit_account_name"]] += Decimal(leg["amount"])
            for name, balance in balances(event).items():
                last[name] = balance
        rows = self.cluster.json("report", "trial-balance")["rows"]
        report = {row["account"]: Decimal(row["credit"]) - Decimal(row["debit"]) for row in rows}
        for name, balance in (self.others | {wallet.name: wallet.balance() for wallet in self.wallets}).items():
            statement = self.cluster.json("account", "statement", name)["closing_balance"]
            seen = [self.api.funds(name)[0], summed[name], last[name], report.get(name, 0), statement]
            assert list(map(Decimal, seen)) == [balance] * 5, name
        [owed] = self.cluster.json("report", "liabilities", "--prefix", "users")
        journal = self.cluster.json("report", "journal")
        assert sum(Decimal(line["debit"]) for line in journal if line["kind"] == "debt") == Decimal(owed["debt"])
        unspent = Decimal(owed["credit"]) + Decimal(owed["expired_credit"])
        usage = self.cluster.json("report", "usage", "--prefix", "users")["rows"]
        assert sum(Decimal(row["paid_by_credit"]) for row in usage) == -self.others["promotions"] - unspent


@pytest.mark.parametrize("seed", range(int(os.environ.get("MODEL_SEEDS", 1))))
def test_every_interface_agrees_with_the_model(tmp_path, seed):
    for name in ("outbox", "staging", "inbox"):
        (tmp_path / name).mkdir()
    (tmp_path / "rails.toml").write_text(RAILS.replace("IBAN", IBAN).replace("DIR", str(tmp_path)))
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url, Edge(cluster) as edge:
        api = Api(url, cluster.key())
        api.post("ledgers", {"number": 978, "currency": "EUR", "scale": 2})
        api.post("accounts", {"name": "capital", "ledger": 978})
        run = Run(cluster, api, edge, tmp_path, seed)
        with cluster.background("payout", "run", "--rails", tmp_path / "rails.toml"):
            run.deposit(run.wallets[0], 20)
            for rail in api.rows("accounts", code=60003, ledger=978):
                api.post("transfers", {"debit_account": rail["id"], "credit_account": "capital", "amount": "9000"})
            for _ in range(int(os.environ.get("MODEL_ROUNDS", 3 if os.environ.get("FARTHING_TEST_FULL") else 1))):
                steps = OFTEN.split() * 6 + ONCE.split()
                for step in run.random.sample(steps, len(steps)):
                    getattr(run, step)(run.random.choice(run.wallets), run.random.randint(1, 20))
                    run.check_wallets(step)
                run.check_every_interface()
        cluster.run("cluster", "restart", 1)
        for request, first in run.sent:
            assert api.post(*request) == first | {"replayed": True}
        run.check_every_interface()
        cluster.run("verify")
