"""The public calls and fields that the conformance driver does not use."""

from decimal import Decimal

import farthing as f
import pytest


def test_risk_declines_batches_and_raised_conflicts(cluster) -> None:
    with f.Client(cluster.endpoints(), identity=cluster.identity(), deadline_s=60) as client:
        client.create_ledgers([f.Ledger(840, "USD", scale=2)])
        client.open_accounts([f.NewAccount("bank", 840), f.NewAccount("wallet", 840, overdraft_limit="0")])
        grants = [f.GrantCredit(key, "wallet", "5", from_account="bank", payee="bank") for key in ("first", "second")]
        assert [it.status for it in client.change_wallets(grants)] == ["ok", "ok"]
        for status in ("risk_denied", ""):
            with pytest.raises(f.Declined, match="risk_denied"):
                client.transact("risky", f.Leg.transfer("wallet", "bank", "1", risk_decline=status))

        rate = Decimal("1e-11")
        opened = client.change_stream(
            f.StreamChange("open", "open", payer="bank", payee="wallet", amount="4", rate=rate)
        )
        assert f.jsonable(opened)["stream"]["rate"] == "0.00000000001"
        with pytest.raises(f.KeyConflict):
            client.change_stream(f.StreamChange("open", "close", opened.stream_id))
