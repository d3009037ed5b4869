"""Named accounts for billing scenarios."""

from decimal import Decimal
from typing import Any

from sdk_cluster import unique
from sdk_driver import Driver, Json

TEXT = 'Grüße, 世界 "🙂"'


class Shop:
    """A prepaid wallet with 20.00, a bank and a revenue account."""

    def __init__(self, sdk: Driver, ledger: int) -> None:
        self.sdk, self.prefix = sdk, f"shop{ledger}:"
        self.bank, self.revenue, self.wallet = (self.prefix + it for it in ("bank", "revenue", "wallet"))
        self.accounts: list[Json] = [{"name": it, "ledger": ledger} for it in (self.bank, self.revenue, self.wallet)]
        self.accounts[2] |= {"overdraft_limit": "0", "metadata": {"owner": self.prefix + TEXT}}
        assert sdk.statuses("open_accounts", *self.accounts) == ["ok"] * 3
        self.top_up = self.book(
            "top-up", {"kind": "transfer", "debit": self.bank, "credit": self.wallet, "amount": "20"}
        )

    def charge(self, amount: str, kind: str = "transfer") -> Json:
        return {"kind": kind, "debit": self.wallet, "credit": self.revenue, "amount": amount}

    def send(self, key: str, *legs: Json, **fields: Any) -> Json:
        return dict(self.sdk.ok("create_transactions", items=[{"key": self.prefix + key, "legs": legs, **fields}])[0])

    def book(self, key: str, leg: Json, **fields: Any) -> str:
        result = self.send(key, leg, **fields)
        assert result["status"] == "ok", result
        return str(result["transfer_ids"][0])

    def funds(self) -> tuple[Decimal, Decimal]:
        [view] = self.sdk.ok("get_accounts", references=[self.wallet])
        return Decimal(view["balance"]), Decimal(view["available"])

    def key(self) -> str:
        return f"{self.prefix}{unique()}"

    def change(self, op: str, **fields: Any) -> Json:
        """A write under a new key, which must succeed."""
        result = self.sdk.ok(op, key=self.key(), **fields)
        assert result["status"] == "ok", result
        return dict(result)

    def grant(self, amount: str, **terms: Any) -> str:
        grant = {"from_account": self.bank, "amount": amount, "payee": self.revenue, **terms}
        return str(self.change("change_wallet", account=self.wallet, grant=grant)["transfer_ids"][0])

    def stream(self, amount: str, rate: str = "0.000000001") -> Json:
        """The default rate takes months to accrue a cent."""
        return {"action": "open", "payer": self.wallet, "payee": self.revenue, "amount": amount, "rate": rate}

    def payment(self, amount: str, **context: str) -> Json:
        return {"debit_account": self.wallet, "credit_account": self.revenue, "amount": amount, "context": context}

    def payout(self, amount: str) -> Json:
        payer = {"name": "Example Ltd", "account": "NL91ABNA0417164300"}
        payee = {"name": "Grün & Söhne", "account": "DE89370400440532013000"}
        money = {"debit_account": self.wallet, "amount": amount, "currency": "USD"}
        return {"key": self.key(), **money, "payer": payer, "payee": payee, "remittance": 'Invoice "7"'}


def amounts(view: Json, *fields: str) -> list[Decimal]:
    """An omitted amount is zero."""
    return [Decimal(view.get(field) or 0) for field in fields]
