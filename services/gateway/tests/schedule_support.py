"""A cluster with a worker, and wallets for payees and payout schedules."""

import contextlib
import dataclasses
import pathlib
from collections.abc import Iterator
from typing import Any

from gateway_support import EVERYTHING, Api, Cluster, new_cluster, unique, wait_until

ADA = {"name": "Ada Lovelace", "account": "DE89370400440532013000"}
BEN = {"name": "Ben Okri", "account": "FR1420041010050500013M02606"}
# Dollars are paid at once, pounds are rejected with AC01, euros go into SEPA files, and yen have no rail.
LEDGERS = {"USD": (840, 6), "GBP": (826, 2), "EUR": (978, 2), "JPY": (392, 0), "CHF": (756, 2)}
# A simulated rail charges the fee of its script, so each script repeats its rail's price.
RAILS = """
[[rail]]
name = "express"
adapter = "simulated"
currencies.USD = { amount_min = 100, amount_max = 100000, fee = [{ fixed = 90 }] }
settings = { bank_account = "dollars", conditions = [{ fee = [{ fixed = 90 }] }] }
[[rail]]
name = "standard"
adapter = "simulated"
currencies.USD = { amount_min = 50, amount_max = 100000, fee = [{ fixed = 20 }] }
settings = { bank_account = "dollars", conditions = [{ fee = [{ fixed = 20 }] }] }
[[rail]]
name = "pounds"
adapter = "simulated"
currencies.GBP.amount_max = 100000
settings.conditions = [{ success_rate = 0.0, failures = { invalid_destination = 1.0 } }]
[[rail]]
name = "small"
adapter = "simulated"
currencies.CHF = { amount_max = 100000, fee = [{ bps = 100 }] }
settings.bank_account = "francs"
[[rail]]
name = "large"
adapter = "simulated"
currencies.CHF = { amount_min = 50000, amount_max = 100000, fee = [{ fixed = 5 }] }
settings.bank_account = "francs"
[[rail]]
name = "sepa"
adapter = "sepa"
currencies.EUR.amount_max = 100000
[rail.settings]
debtor = { name = "Example BV", account = "NL91ABNA0417164300", bank = "ABNANL2A" }
[rail.settings.files]
outbox = "DIR/outbox"
staging = "DIR/staging"
inbox = "DIR/inbox"
poll_ms = 100
deposits = { ledger = 978, wallet_codes = [1], report = "camt.054" }
"""


@dataclasses.dataclass
class Site:
    cluster: Cluster
    api: Api
    inbox: pathlib.Path


@dataclasses.dataclass
class Group:
    """The wallets under one prefix. Their schedule has the same name."""

    api: Api
    currency: str = "USD"
    name: str = dataclasses.field(default_factory=unique)

    def wallet(self, name: str, cash: str = "", payee: Any = ADA, overdraft_limit: str = "0") -> str:
        wallet = f"{self.name}:{name}"
        self.api.post("accounts", {"name": wallet, "ledger": self.currency, "overdraft_limit": overdraft_limit})
        if cash:
            self.pay_in(wallet, cash)
        if payee:
            set_payee(self.api, wallet, payee)
        return wallet

    def pay_in(self, wallet: str, amount: str) -> None:
        self.api.post("transfers", {"debit_account": self.currency, "credit_account": wallet, "amount": amount})

    def schedule(self, status: int = 200, **terms: Any) -> Any:
        body = {"prefix": f"{self.name}:", "ledger": self.currency, **terms}
        return self.api.post(f"payout-schedules/{self.name}", body, status)

    def preview(self) -> dict[str, Any]:
        return by_wallet(self.api.get(f"payout-schedules/{self.name}/preview")["wallets"]["data"])

    def trigger(self) -> Any:
        return self.api.post(f"payout-schedules/{self.name}/trigger", None, 200)

    def run(self, status: str = "finished") -> Any:
        """Triggers the schedule, and returns the report once the run has this status."""
        path = f"payout-runs/{self.trigger()['id']}"
        wait_until(lambda: self.api.get(path)["status"] in (status, "failed"))
        report = self.api.get(path)
        assert report["status"] == status, report
        return report

    def lines(self) -> dict[str, Any]:
        return by_wallet(self.api.rows(f"payout-runs/{self.name}/wallets"))


def by_wallet(lines: list[Any]) -> dict[str, Any]:
    found = {line["account_name"].partition(":")[2]: line for line in lines}
    assert len(found) == len(lines)
    return found


def columns(lines: dict[str, Any], *fields: str) -> dict[str, tuple[Any, ...]]:
    return {name: tuple(line[field] for field in fields) for name, line in lines.items()}


def set_payee(api: Api, wallet: str, payee: Any, status: int = 200, **more: Any) -> Any:
    return api.post(f"accounts/{wallet}/payee", {"payee": payee, **more}, status)


@contextlib.contextmanager
def new_site(directory: pathlib.Path) -> Iterator[Site]:
    """Each currency has a source of funds that is named after it."""
    for name in ["outbox", "staging", "inbox"]:
        (directory / name).mkdir()
    (directory / "rails.toml").write_text(RAILS.replace("DIR", str(directory)))
    with new_cluster(directory) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key(f"{EVERYTHING},manage_payees", "operator"))
        for currency, (number, scale) in LEDGERS.items():
            api.post("ledgers", {"number": number, "currency": currency, "scale": scale})
            api.post("accounts", {"name": currency, "ledger": number})
        with cluster.background("payout", "run", "--rails", directory / "rails.toml"):
            wait_until(lambda: [len(row["positions"]) for row in api.rows("bank-accounts")] == [1, 1, 1, 1])
            for bank_account, source in [("dollars", "USD"), ("pounds", "GBP")]:
                cluster.run("bank", "fund", bank_account, "--amount=10000", "--from", source)
            yield Site(cluster, api, directory / "inbox")
