"""The public calls and fields that the conformance driver does not use."""

import json
import pickle
from decimal import Decimal

import farthing as f
import pytest


def test_wallets_streams_and_lifecycle(cluster) -> None:
    with f.Client(cluster.endpoints(), identity=cluster.identity(), deadline_s=60) as client:
        client.create_ledgers([f.Ledger(840, "USD", scale=2)])
        client.open_accounts([f.NewAccount("bank", 840), f.NewAccount("wallet", 840, overdraft_limit="0")])
        client.transact("top-up", f.Leg.transfer("bank", "wallet", "20"))
        client.change_wallet(f.GrantCredit("grant", "wallet", "5", from_account="bank", priority=0))
        client.change_wallet(f.SetAlert("alert", "wallet", "5"))
        assert all(
            client.change_wallets(f.SetLimit(f"l{n}", "wallet", "8", "lifetime", spender=f"s{n}") for n in range(201))
        )
        wallet = client.get_wallet("wallet")
        assert (wallet.cash, wallet.grants[0].priority, len(wallet.limits), wallet.alert.rearm_at) == (20, 0, 201, 6)

        hold = client.transact("hold", f.Leg.hold("wallet", "bank", "3", spender="s1"))
        settled = client.transact("settle", f.Leg.settle(str(hold.transfer_ids[0]), "7"))
        assert [(it.amount, it.draw.credit_amount) for it in settled.movements] == [(3, 3), (4, 2)]
        with pytest.raises(f.Declined) as declined:
            client.transact("over", f.Leg.transfer("wallet", "bank", "2", spender="s1", include_balances=True))
        result = pickle.loads(pickle.dumps(declined.value)).result
        assert (result.exceeded_limit.remaining, result.balances[0].balance) == (1, 18)
        assert not isinstance(declined.value, f.KeyConflict)
        with pytest.raises(f.KeyConflict):
            client.transact("top-up", f.Leg.transfer("bank", "wallet", "20"), metadata={"other": "content"})
        for status in ("risk_denied", ""):
            with pytest.raises(f.Declined, match="risk_denied"):
                client.transact("risky", f.Leg.transfer("wallet", "bank", "1", risk_decline=status))
        client.refund_transaction("refund", json.loads(json.dumps(f.jsonable(settled)))["transfer_ids"][0])
        assert client.list_statement_page("wallet").summary.closing_balance == 25

        rate = Decimal("1e-11")
        opened = client.change_stream(
            f.StreamChange("open", "open", payer="wallet", payee="bank", amount="4", rate=rate)
        )
        assert f.jsonable(opened)["stream"]["rate"] == "0.00000000001"
        with pytest.raises(f.KeyConflict):
            client.change_stream(f.StreamChange("open", "close", opened.stream_id))
        client.change_account_state("freeze", str(wallet.account_id), "freeze")
        assert client.get_accounts(["wallet"])[0].state == "frozen"
