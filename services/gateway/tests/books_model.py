"""What the books must hold, in whole euros. A payment is a list of coins: the grant of each euro, or None for cash."""

import collections
import dataclasses


@dataclasses.dataclass(eq=False)
class Grant:
    id: str
    priority: int
    left: int
    held: int = 0
    # Credit that charges took from holds in exchange for cash.
    exchanged: int = 0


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

    def charge(self, amount, spender=None):
        """Pays an admitted amount with credit first, also credit that holds reserve. Returns the coins."""
        coins, spare = [], max(0, self.cash, amount - len(self.credit()))
        for grant in sorted(self.grants, key=lambda grant: grant.priority):
            exchanged = max(0, min(grant.held, spare, amount - len(coins) - grant.left))
            grant.held -= exchanged
            grant.exchanged += exchanged
            grant.left += exchanged
            self.cash -= exchanged
            spare -= exchanged
            coins += [grant] * grant.left
        coins = (coins + [None] * amount)[:amount]
        self.take(coins, spender)
        return coins

    def reserve(self, coins, spender=None):
        self.take(coins, spender)
        self.held += len(coins)
        for grant in filter(None, coins):
            grant.held += 1

    def release(self, coins, spender=None):
        """Ends a hold, and returns its coins of revoked grants. The first hold to end gets the exchanged cash."""
        self.held -= len(coins)
        self.count(-len(coins), spender)
        freed = []
        for coin in coins:
            if coin and coin.exchanged:
                coin.exchanged -= 1
                coin = None
            elif coin:
                coin.held -= 1
            freed.append(coin)
        self.give_back(freed)
        return [coin for coin in freed if coin and coin not in self.grants]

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
