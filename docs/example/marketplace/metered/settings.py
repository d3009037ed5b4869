"""The chart of accounts, the prices, and what the environment provides."""

import hmac
from decimal import Decimal
from os import environ

from farthing import Client

LEDGER, CURRENCY = 978, "EUR"  # Only the setup needs the number.
WALLET_CODE = 10  # Accounts with this code receive bank deposits; see rails.toml.
CUSTOMERS = "customers:"
CUSTOMER_NAME = "[a-z0-9-]{1,40}"
PROMOTIONS = "platform:promotions"
REVENUE = "platform:revenue"
PROVIDER = "providers:lexicon"
STRIPE, SUSPENSE, CARD_FEES = "cards:stripe", "cards:suspense", "cards:fees"

NANO, CENT = Decimal("0.000000001"), Decimal("0.01")
KEYWORD_PRICE = Decimal("0.000737")
PROVIDER_PERCENT = 70
DEPOSIT_BONUS = Decimal("0.10")


def connect(role: str) -> Client:
    return Client(environ["METERED_ENDPOINTS"], identity=f"{environ['METERED_CERTIFICATES']}/client-{role}")


def sign(text: str) -> str:
    """A value that others cannot guess, and that the application need not store."""
    return hmac.new(environ["METERED_SECRET"].encode(), text.encode(), "sha256").hexdigest()
