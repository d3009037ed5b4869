"""What clients see of a payout that waits for funds and is retried."""

import json
import pathlib

from gateway_support import Api, new_cluster, open_books, wait_until

PARTY = {"name": "Ada", "account": "DE89370400440532013000"}
RAIL = """
[[rail]]
name = "{name}"
adapter = "simulated"
currencies.EUR = {{ amount_max = 100000, fee = [{{ fixed = {fee} }}] }}
calendar.settlement.seconds = {seconds}
settings = {{ bank_account = "pay", rejections.X1 = "permanent", seed = 1, conditions = [{{ success_rate = 1.0 }}] }}
"""


def test_an_unfunded_payout_keeps_its_start_and_takes_the_cheapest_rail(tmp_path: pathlib.Path) -> None:
    rails = tmp_path / "rails.toml"
    rails.write_text(RAIL.format(name="fast", fee=100, seconds=0) + RAIL.format(name="slow", fee=5, seconds=100_000))
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        books = open_books(api)
        body = {"debit_account": books.wallet, "amount": "10", "currency": "EUR", "payer": PARTY, "payee": PARTY}
        started = api.post("payouts", body)
        path = f"payouts/{started['id']}"
        shown, retried = (json.loads(cluster.run("-o", "json", "payout", v, started["id"])) for v in ["get", "retry"])
        assert api.get(path)["created_at"] == started["created_at"]
        assert shown["since"] == retried["created_at"] < retried["since"]
        with cluster.background("payout", "run", "--rails", rails, "--prefer", "cheapest"):
            wait_until(lambda: api.get(path)["last_failure"])
            assert api.get(path)["last_failure"] == "insufficient_funds"
            assert api.get(f"lookup/{path}")["last_failure"] == "our_bank_account_lacks_funds"
            cluster.run("bank", "fund", "pay", "--amount=500", "--from", books.bank, "--key=capital")
            wait_until(lambda: api.get(path)["rail"])
            assert api.get(path)["rail"] == "slow"
