"""Customers' wallets: sign-up, the bonus on each deposit, and low-balance notices."""

import logging
from decimal import Decimal
from os import environ
from typing import Any

from farthing import AccountUpdate, Declined, GrantCredit, NewAccount, SetAlert, SetLimit

from .gateway import JsonClient
from .settings import CURRENCY, CUSTOMERS, DEPOSIT_BONUS, PROMOTIONS, REVENUE, WALLET_CODE, connect


class Wallets:
    def __init__(self) -> None:
        self.client = connect("wallets")
        self.gateway = JsonClient(environ["METERED_GATEWAY"])

    def sign_up(self, customer: str, monthly_limit: str, alert_below: str, credit_life_s: int) -> None:
        wallet, plan = CUSTOMERS + customer, {"credit_life_s": str(credit_life_s)}
        new = NewAccount(wallet, CURRENCY, code=WALLET_CODE, overdraft_limit="0", metadata=plan)
        self.client.open_accounts([new])[0].check()
        self.client.change_wallet(SetLimit(f"limit/{customer}", wallet, monthly_limit, "month"))
        self.client.change_wallet(SetAlert(f"alert/{customer}", wallet, alert_below))

    def show(self, customer: str) -> dict[str, object]:
        wallet = self.client.get_wallet(CUSTOMERS + customer)
        status, account = self.gateway.request(f"/v1/accounts/{CUSTOMERS}{customer}", environ["METERED_WALLETS_KEY"])
        if wallet is None or status != 200:
            raise RuntimeError(f"cannot read the wallet of {customer}: {account}")
        return {
            "cash": str(wallet.cash),
            "credit": str(wallet.credit),
            "deposit_reference": account["deposit_reference"],
            "low_balance_at": account["metadata"].get("low_balance_at"),
        }

    def handle(self, event: dict[str, Any]) -> None:
        """Webhooks arrive at least once. Each effect has a key from its event, so it happens once."""
        try:
            if event["kind"] == "deposit.credited":
                self.grant_bonus(event["legs"][0])
            elif event["kind"] == "wallet.low_balance":
                wallet, time = event["wallet"]["name"], event["time"]
                notice = AccountUpdate(f"low/{wallet}/{time}", wallet, metadata={"low_balance_at": time})
                self.client.update_accounts([notice])[0].check()
        except Declined as decline:
            # For example, the promotion's budget is spent. A retry would get the same result and block later events.
            logging.warning("event %s had no effect: %s", event["sequence"], decline)

    def grant_bonus(self, deposit: dict[str, Any]) -> None:
        [wallet] = self.client.get_accounts([deposit["credit_account_name"]])
        if wallet is None:
            raise RuntimeError(f"cannot read the wallet of deposit {deposit['id']}")
        bonus = GrantCredit(
            f"bonus/{deposit['id']}",
            wallet.name,
            Decimal(deposit["amount"]) * DEPOSIT_BONUS,
            from_account=PROMOTIONS,
            payee=REVENUE,
            expires_in_s=int(wallet.metadata["credit_life_s"]),
            description="Deposit bonus",
        )
        self.client.change_wallet(bonus)
