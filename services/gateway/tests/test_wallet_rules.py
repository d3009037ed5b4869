"""What nodes add to the wallet rules: permissions, keys, visibility and closures."""

import pytest
from decoded_support import events, newest, wait_for
from gateway_support import Api, unique
from test_custody import payout
from test_wallets import funds, grant, limit


def account(api, name, **more):
    return api.post("accounts", {"name": name, "ledger": 978, **more})["account"]["name"]


def test_an_incurred_leg_needs_record_debt_for_its_whole_cost_only(cluster, api, books):
    hold = api.post("holds", books.charge("1"))["id"]
    [top_up, _] = api.rows("transfers", account=books.wallet)
    settle = {"kind": "settle", "original_id": hold, "amount": "150", "incurred": True}
    chargeback = {"kind": "refund", "original_id": top_up["id"], "incurred": True}
    for role in [
        "read,transfer,manage_wallets,open_accounts",
        "read,transfer;record_debt prefix=others:",
        "read,transfer;record_debt ledgers=978 amount-max=50",
    ]:
        caller = Api(api.url, cluster.key(role))
        for leg in [settle, chargeback, books.charge("150", kind="transfer", incurred=True)]:
            caller.post("transactions", {"legs": [leg]}, 403)
    blind = Api(api.url, cluster.key("transfer,record_debt"))
    for leg in [chargeback, books.charge("150", kind="transfer", incurred=True)]:
        blind.post("transactions", {"legs": [leg]}, 403)
    meter = Api(api.url, cluster.key(f"read,transfer;record_debt prefix={books.wallet}", books.prefix))
    # An owner who manages the wallet's limits could name the meter as a spender.
    limit(api, books, "0", spender=f"client/{books.prefix}")
    share = {"kind": "transfer", "debit_account": books.shop, "credit_account": books.bank, "amount": "1"}
    meter.post("transactions", {"legs": [settle, share, chargeback]})
    assert funds(api, books) == ("-150.00", "0.00")


def test_an_owner_cannot_escape_a_settlement_by_ending_the_hold(cluster, api, books):
    owner = Api(api.url, cluster.key(f"read,transfer prefix={books.wallet} payees={books.shop}"))
    ordinary, controlled = (api.post("holds", books.charge("5", payee_controls=it))["id"] for it in [False, True])
    owner.post(f"holds/{ordinary}/void", {}, 403)
    owner.post(f"holds/{controlled}/capture", {"amount": "0"}, 403)
    api.post(f"accounts/{books.wallet}/freeze", {}, 200)
    for hold in [ordinary, controlled]:
        settled = api.post(f"holds/{hold}/settle", {"amount": "6", "incurred": True})
        assert api.get(f"holds/{hold}")["hold"]["resolved_by"] == settled["id"]
    assert funds(api, books)[0] == "88.00"


def test_the_documented_tenant_cannot_turn_credit_or_debt_into_a_payout(cluster, api, books):
    role = f"read,transfer,follow,open_prepaid,request_payouts prefix={books.wallet} payees={books.shop}"
    tenant = Api(api.url, cluster.key(role))
    second = account(tenant, f"{books.wallet}:second", overdraft_limit="0")
    grant(api, books, "50", payee=books.shop)
    move = books.charge("100.01", credit_account=second)
    tenant.post("transfers", move, 409)
    tenant.post("transfers", move | {"incurred": True}, 403)
    hold = tenant.post("holds", move | {"amount": "100"})["id"]
    tenant.post(f"holds/{hold}/settle", {"amount": "1000000", "on_shortfall": "debt"}, 403)
    tenant.post(f"holds/{hold}/capture", {})
    tenant.post("payouts", payout(books, "0.01"), 409)
    assert funds(api, books) == ("0.00", "50.00")


@pytest.mark.parametrize("action", ["freeze", "close"])
def test_open_prepaid_does_not_freeze_or_close(cluster, api, books, action):
    Api(api.url, cluster.key("open_prepaid")).post(f"accounts/{books.shop}/{action}", {}, 403)
    Api(api.url, cluster.key(f"open_accounts prefix={books.prefix}:")).post(f"accounts/{books.shop}/{action}", {}, 200)


def test_a_stream_keeps_both_parties_open_and_a_limit_does_not(api, books):
    limit(api, books, "60")
    new = {"payer": books.wallet, "payee": books.shop, "amount": "60", "rate": "0.000001"}
    stream = api.post("streams", new)["stream"]["id"]
    sweep = {"sweep_to": books.bank}
    for party in [books.wallet, books.shop]:
        assert api.post(f"accounts/{party}/close", sweep, 409)["code"] == "account_has_streams"
    api.post(f"streams/{stream}/close", {}, 200)
    assert api.get(f"accounts/{books.wallet}/wallet")["limits"][0]["remaining"] == "60.00"
    api.post(f"accounts/{books.wallet}/close", sweep, 200)
    assert api.funds(books.bank)[0] == "0.00"


def test_plain_transfers_spend_credit_only_on_its_payee(cluster, api, books):
    grant(api, books, "10")
    pay = ["--debit", books.wallet, "--credit", books.bank, "--amount", 1]
    [hold] = cluster.json("transfer", "create", *pay, "--pending")
    api.post(f"holds/{hold['id']}/capture", {})
    assert funds(api, books) == ("99.00", "10.00")
    cluster.run("transfer", "create", "--debit", books.wallet, "--credit", books.shop, "--amount", 1)
    assert funds(api, books) == ("99.00", "9.00")


def test_only_readers_of_the_wallet_see_its_grants_and_spender(cluster, api, books):
    given, before = grant(api, books, "3")["id"], newest(api)
    hold = api.post("holds", books.charge("5", spender="agent"))["id"]
    capture = api.post(f"holds/{hold}/capture", {})["id"]
    refund = api.post(f"transfers/{capture}/refund", {})["id"]
    payee = Api(api.url, cluster.key(f"read,follow prefix={books.shop}"))
    for reader, expected in [(api, ([{"grant_id": given, "amount": "3.00"}], "agent")), (payee, (None, None))]:
        shown = [reader.get(f"transfers/{transfer}") for transfer in [hold, capture, refund]]
        shown += [event["legs"][0] for event in events(reader, before, account=books.shop)]
        assert [(leg.get("grants"), leg.get("spender")) for leg in shown] == [expected] * 6


def test_suspense_and_remainder_accounts_need_permission(cluster, api, books):
    foreign = account(api, unique())
    foreign_id = api.get(f"accounts/{foreign}")["id"]
    tenant = Api(api.url, cluster.key(f"read,transfer,manage_wallets,record_debt prefix={books.prefix}:"))
    for wallet in [books.shop, f"{books.prefix}:unopened"]:
        tenant.post("transfers", books.charge("1", credit_account=wallet, suspense_account=foreign_id), 403)
    for field in ["suspense_account", "remainder_to"]:
        grant(tenant, books, "1", 403, **{field: foreign_id})
        for wrong in [books.bank, unique()]:
            grant(api, books, "1", 422, **{field: wrong})
    sold = grant(api, books, "70", remainder_to=foreign, expires_in_s=1)["id"]
    expired = wait_for(api, account=books.wallet, kind="credit.expired")
    assert expired["wallet"]["grant"]["remainder_to_id"] == foreign_id
    tenant.post(f"transfers/{sold}/refund", {"incurred": True}, 403)
    refund = {"kind": "refund", "original_id": sold, "amount": "1"}
    api.post("transactions", {"legs": [refund] * 33}, 422)
    api.post("transactions", {"legs": [refund] * 32})
    assert (api.funds(foreign)[0], funds(api, books)) == ("38.00", ("100.00", "0.00"))
    cluster.run("verify")


def test_a_key_is_private_and_names_one_transfer(cluster, api, books):
    held, captured = unique(), unique()
    capture = {"kind": "capture", "original_key": held}
    second = {"legs": [capture | {"original_index": 1}]}
    api.post("transactions", second, 422, captured)
    holds = [books.charge(amount, kind="hold") for amount in ["1", "2"]]
    api.post("transactions", {"legs": holds, "metadata": {"call": "7"}}, key=held)
    Api(api.url, cluster.key()).post("transactions", second, 422)
    for wrong in [capture, capture | {"original_index": 2}]:
        api.post("transactions", {"legs": [wrong]}, 422)
    paid = api.get(f"transfers/{api.post('transactions', second, key=captured)['id']}")
    assert (paid["amount"], paid["metadata"]) == ("2.00", {"call": "7"})
    first = {"legs": [capture | {"original_index": 0}]}
    assert api.post("transactions", first, 409, captured)["code"] == "key_conflict"
    correction = [{"kind": "refund", "original_key": held, "original_index": 1}, books.charge("3", kind="transfer")]
    api.post("transactions", {"legs": correction}, key=books.prefix)
    assert api.post(f"transfers/key:{books.prefix}/refund", {})["movements"] == [{"amount": "3.00"}]


@pytest.mark.parametrize("expires", [False, True])
def test_an_owner_cannot_settle_for_less(cluster, api, books, expires):
    owner = Api(api.url, cluster.key(f"read,transfer prefix={books.wallet} payees={books.shop}"))
    hold = api.post("holds", books.charge("5", timeout_s=1 if expires else 3600), key=books.prefix)["id"]
    if expires:
        wait_for(api, account=books.wallet, kind="hold.expired")
    path, key, cost = f"holds/{hold}/settle", unique(), {"amount": "8", "incurred": True}
    owner.post(path, {"amount": "1"}, 403)
    for _ in range(2):
        assert api.post(path, cost, key=key)["movements"] == [{"amount": "8.00"}]
    for amount in ["8", "9"]:
        assert api.post(path, cost | {"amount": amount}, 409)["code"] == "pending_transfer_already_posted"
    assert funds(api, books)[0] == "92.00"
    api.post(f"transfers/key:{books.prefix}/refund", {})
    assert funds(api, books)[0] == "100.00"


@pytest.mark.parametrize("estimate", ["1", "5"])
def test_a_refund_by_key_does_not_depend_on_the_estimate(api, books, estimate):
    held, settled, key = unique(), unique(), unique()
    grant(api, books, "1")
    api.post("holds", books.charge(estimate), key=held)
    refund = {"kind": "refund", "original_key": held, "amount": "2.50"}
    api.post("transactions", {"legs": [refund]}, 422, key)
    settle = {"kind": "settle", "original_key": held, "amount": "3", "incurred": True}
    share = {"kind": "transfer", "debit_account": books.shop, "credit_account": books.bank, "amount": "0.70"}
    api.post("transactions", {"legs": [settle, share]}, key=settled)
    api.post("transactions", {"legs": [settle | {"amount": "4"}]}, 409)
    assert api.post("transactions", {"legs": [refund, books.charge("999", kind="transfer")]}, 409)["failed_leg"] == 1
    assert api.post("transactions", {"legs": [refund | {"amount": "3.01"}]}, 409)["code"] == "exceeds_refundable"
    for _ in range(2):
        api.post("transactions", {"legs": [refund]}, key=key)
    assert funds(api, books) == ("100.00", "0.50")
    api.post(f"transactions/key:{held}/refund", {}, 422)
    api.post(f"transactions/key:{settled}/refund", {})
    assert (funds(api, books), api.funds(books.shop)[0]) == (("100.00", "1.00"), "0.00")
