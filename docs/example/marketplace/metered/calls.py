"""One paid call: score it, hold the most that it can cost, do the work, and settle the actual cost."""

from os import environ

from farthing import Declined, Share

from .gateway import Transactions
from .settings import CUSTOMERS, KEYWORD_PRICE, PROVIDER, PROVIDER_PERCENT, REVENUE, connect, sign

HOLD_TIMEOUT_S = 300
CLOSED = "debit_account_already_closed"


def find_keywords(words: list[str]) -> list[str]:
    """The provider's work. Its cost is known only afterwards."""
    return sorted(set(words))


class Calls:
    def __init__(self) -> None:
        self.client = connect("meter")
        self.gateway = Transactions(environ["METERED_GATEWAY"], environ["METERED_METER_KEY"])

    def serve(self, customer: str, key: str, text: str, device: str) -> dict[str, object]:
        """Raises Declined if the call is not paid. A repeat of the key continues where the last attempt stopped."""
        call, words = f"{customer}/{key}", text.lower().split()
        hold = {
            "kind": "hold",
            "debit_account": CUSTOMERS + customer,
            "credit_account": REVENUE,
            "amount": str(KEYWORD_PRICE * len(words)),
            "timeout_s": HOLD_TIMEOUT_S,
        }
        # The digest makes another text under a paid key a conflict, instead of free work.
        metadata = {"call": call, "digest": sign(f"text/{text}")}
        held = self.gateway.apply(
            {"key": f"call/{call}", "legs": [hold], "metadata": metadata, "risk_context": {"device_id": device}}
        )
        if error := held.get("error"):
            if error["status"] == 409:
                raise Declined("monthly_limit" if error.get("cause") == "limit" else error["code"], None)
            if CLOSED in error["detail"]:
                raise Declined(CLOSED, None)
            raise RuntimeError(f"no decision on the hold of {call}: {error['detail']}")

        keywords = find_keywords(words)

        cost = KEYWORD_PRICE * len(keywords)
        shares = [Share.percent(PROVIDER, PROVIDER_PERCENT)]
        self.client.settle_call(f"call/{call}", cost, shares, {"keywords": len(keywords)})
        return {"keywords": keywords, "cost": str(cost)}
