"""What the books must hold, in whole euros. A payment is a list of coins: the grant of each euro, or None for cash."""

import collections
import dataclasses


@dataclasses.dataclass(eq=False)
class Grant:
    id: str
    priority: int
    left: int


@dataclasses.dataclass(eq=False)
class Wallet:
    name: str
    # By spender, and None for the account's own.
    limits: dict
    spent: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    grants: list = dataclasses.field(default_factory=list)
    cash: int = 0
    held: int = 0

    def credit(self):
        return [grant for grant in sorted(self.grants, key=lambda grant: grant.priority) for _ in range(grant.left)]

    def balance(self):
        return self.cash + self.held + len(self.credit())

    def affordable(self, amount, spender=None, debt=False, cash_only=False):
        room = min(limit - self.spent[label] for label, limit in self.limits.items() if label in (None, spender))
        coins = ([] if cash_only else self.credit()) + [None] * (amount if debt else self.cash)
        return coins[: max(0, min(amount, room))]

    def count(self, amount, spender=None):
        self.spent.update(dict.fromkeys({None, spender}, amount))

    def take(self, coins, spender=None):
        self.cash -= coins.count(None)
        self.count(len(coins), spender)
        for grant in filter(None, coins):
            grant.left -= 1

    def give_back(self, coins):
        """Returns how many of them lapse."""
        self.cash += coins.count(None)
        for grant in filter(None, coins):
            grant.left += 1
        return sum(grant not in self.grants for grant in filter(None, coins))


@dataclasses.dataclass(eq=False)
class Payment:
    id: str
    wallet: Wallet
    coins: list
    spender: str | None = None
