"""Customers who call the API, retry under the same key, and top up when they get a low-balance notice."""

import random
import time
from typing import Any

from metered.gateway import JsonClient
from metered.settings import CENT, KEYWORD_PRICE

from .bank import Bank
from .stack import Stack

# One reaches its monthly limit. Another never calls, so its credit expires.
CAPPED, DORMANT = "capped", "dormant"
REGULAR = [f"team-{number}" for number in range(1, 9)]
# The alert is at half a deposit, which must cover the hold of the longest text.
TOP_UP_MIN = 6 * CENT
WORDS = "account balance bank cash cent charge credit debit deposit fee hold ledger limit payout refund wallet".split()


class Customers:
    def __init__(self, stack: Stack, bank: Bank, calls: int) -> None:
        self.stack, self.bank, self.api = stack, bank, JsonClient(stack.url)
        # A call has about ten keywords, so each customer needs three or four deposits.
        self.top_up = max((KEYWORD_PRICE * 10 * calls / len(REGULAR) / 3).quantize(CENT), TOP_UP_MIN)
        self.tokens: dict[str, str] = {}
        self.notices: dict[str, str | None] = {}
        self.receipts: dict[str, str] = {}
        self.deposits = 0

    def request(self, path: str, token: str, body: object = None, key: str = "") -> Any:
        status, reply = self.stack.wait_for(path, lambda: self.api.request(path, token, body, key))
        if status not in (200, 402):
            raise RuntimeError(f"{path} returned {status}: {reply}")
        return reply

    def sign_up(self) -> None:
        for name in [DORMANT, CAPPED, *REGULAR]:
            plan = {
                "name": name,
                "monthly_limit": str(self.top_up / 5 if name == CAPPED else self.top_up * 10),
                "alert_below": str(self.top_up / 2),
                "credit_life_s": str(2 if name == DORMANT else 30 * 86_400),
            }
            self.tokens[name] = self.request("/customers", self.stack.settings["METERED_OPERATOR_TOKEN"], plan)["token"]

    def pay_in(self) -> None:
        """Each customer makes a first deposit, and one more for each new notice."""
        for name, token in self.tokens.items():
            wallet = self.request("/wallet", token)
            if name not in self.notices or self.notices[name] != wallet["low_balance_at"]:
                self.notices[name] = wallet["low_balance_at"]
                self.bank.deposit(name, self.top_up, wallet["deposit_reference"])
                self.deposits += 1

    def call(self, number: int) -> None:
        name = CAPPED if number % 25 == 24 else REGULAR[number % len(REGULAR)]
        chance = random.Random(number)
        text = " ".join(chance.choices(WORDS, k=chance.randint(5, 30)))
        # One call in a hundred uses a stolen token on another device.
        device = "unknown" if number % 100 == 50 else f"server-of-{name}"
        reply = self.request("/keywords", self.tokens[name], {"text": text, "device": device}, f"call-{number}")
        self.receipts[f"{name}/call-{number}"] = reply.get("cost") or reply["error"]
        if reply.get("error") == "exceeds_credits":
            time.sleep(1)
