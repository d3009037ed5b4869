"""Edge payments by name and key. Every command is a new process, which knows nothing of earlier attempts."""

import hashlib
import socket
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from edge_support import ACT, Edge, call, key_of, payment
from farthing._proto import edge_pb2
from gateway_support import Api, Books, Cluster, open_books, unique


def received(api: Api, books: Books, *edges: Edge) -> str:
    for edge in edges:
        edge.run("edge", "release")
    return api.funds(books.shop)[0]


def test_a_key_keeps_its_result_across_crashes(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster) as edge:
        edge.allow(books, "--payment-max=5")
        here, fallback = edge.pay(books, "small", "1.50"), edge.pay(books, "large", "30")
        assert (here["paid_by"], fallback["paid_by"], here["replayed"]) == ("edge", "ledger", False)
        assert "exceeds_credits" in edge.pay(books, "declined", "60", status=1)

        edge.kill()
        assert edge.pay(books, "large", "30") == fallback | {"replayed": True}
        for key, amount in [("small", "1.50"), ("small", "2"), ("large", "2"), ("new", "2")]:
            assert f"--key='{key_of(books, key)}'" in edge.pay(books, key, amount, status=4)
        edge.start()

        # The edge could now pay all of them itself.
        api.post("transfers", {"debit_account": books.bank, "credit_account": books.wallet, "amount": "200"})
        edge.run("edge", "allow", books.wallet, "--min=200", "--max=200")
        by_id = replace(books, wallet=api.get(f"accounts/{books.wallet}")["id"])
        assert edge.pay(by_id, "small", "1.500") == here | {"replayed": True}
        assert edge.pay(books, "large", "30") == fallback | {"replayed": True}
        assert "id_already_failed" in edge.pay(books, "declined", "60", status=1)
        for key in ["small", "large", "declined"]:
            conflict = edge.pay(books, key, "2", status=1)
            assert "key_conflict" in conflict and "may have paid" in conflict and "new key" not in conflict
        assert received(api, books, edge) == "31.50"
        assert api.get(f"transfers/{here['id']}")["amount"] == "1.50"


def test_a_client_without_a_role_has_keys_of_its_own(cluster: Cluster, api: Api, books: Books) -> None:
    cluster.run("cert", "client", holder := unique())
    with Edge(cluster) as edge:
        token = cluster.run("edge", "narrow", edge.allow(books), "--payee", books.shop)
        paid = edge.pay(books, "order-1", "1", "--token", token, client=holder)
        cluster.run("role", "set", holder, "read,transfer")
        refusal = cluster.run("role", "assign", f"client/{holder}", holder, status=2)
        assert "has paid by key at an edge without a role" in refusal
        cluster.key(name=holder)
        edge.restart()
        for _ in range(2):
            assert edge.pay(books, "order-1", "1", "--token", token, client=holder) == paid | {"replayed": True}
        assert received(api, books, edge) == "1.00"
    # Ledgers store these ids, so their derivation must never change.
    payer = uuid.UUID(api.get(f"accounts/{books.wallet}")["id"]).int.to_bytes(16, "little")
    digest = hashlib.sha256(b"farthing edge key 1\0" + payer + f"client/{holder}\0order-1".encode()).digest()
    assert uuid.UUID(paid["id"]).int == 0xED6E4B59 << 96 | int.from_bytes(digest[4:16], "little")


def test_concurrent_retries_and_two_netting_edges_pay_once(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster) as one, Edge(cluster) as other, ThreadPoolExecutor(8) as pool:
        for edge in (one, other):
            edge.allow(books, "--net")
        results = list(pool.map(lambda edge: edge.pay(books, "order", "3"), [one, other] * 4))
        assert len({result["id"] for result in results}) == 1
        assert [result["replayed"] for result in results].count(False) == 2
        assert received(api, books, one, other) == "3.00"


def test_a_booked_payment_is_never_denied(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster, *ACT) as edge:
        token = edge.allow(books)
        paid = edge.pay(books, "paid", "5", "--device=phone", "--token", token)
        assert "too_risky" in edge.pay(books, "stolen", "5", "--device=new", status=1)
        edge.run("edge", "release")
        edge.allow(books)
        edge.restart()
        assert "too_risky" in edge.pay(books, "stolen", "5", "--device=phone", status=1)
        assert "not permitted" in edge.pay(books, "revoked", "5", "--token", token, status=3)
        assert edge.pay(books, "paid", "5", "--device=new", "--token", token) == paid | {"replayed": True}
        edge.restart(lose_disk=True)
        for flags in [("--token", token), ("--device=new",)]:
            assert edge.pay(books, "paid", "5", *flags)["id"] == paid["id"]
        assert received(api, books, edge) == "5.00"


def test_names_work_over_grpc_and_without_the_ledger(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster) as edge:

        def ask(method: str, request: object, reply: type) -> object:
            return call(cluster, edge.address, "edge", f"/farthing.edge.v1.{method}", request, reply)

        terms = edge_pb2.Terms(account=books.wallet, amount_min="900", amount_max="900", valid_s=3600)
        assert ask("Edge/Allow", terms, edge_pb2.AllowReply).allowance.terms.ledger == 978
        for name, count in [(books.wallet, 1), (books.shop, 0)]:
            assert len(ask("Edge/List", edge_pb2.ListRequest(account=name), edge_pb2.ListReply).allowances) == count
        assert edge.run("edge", "list")[0]["account_name"] == books.wallet

        edge.pay(books, "online", "1")
        connected = edge.command
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            nowhere = f"--endpoints=127.0.0.1:{closed.getsockname()[1]}"
            edge.command = [nowhere if flag.startswith("--endpoints") else flag for flag in connected]
            edge.restart()
            assert edge.pay(books, "offline", "4")["paid_by"] == "edge"
            edge.command = connected
            edge.restart()
        ask("Edge/Release", edge_pb2.SettleRequest(account=books.wallet), edge_pb2.SettleReply)
        assert api.funds(books.wallet) == ("95.00", "95.00")


def test_bad_input_uses_no_key(cluster: Cluster, api: Api, books: Books) -> None:
    api.post("ledgers", {"number": 392, "currency": "JPY", "scale": 0})
    yen = unique()
    api.post("accounts", {"name": yen, "ledger": 392})
    with Edge(cluster) as edge:
        edge.allow(books)
        for shop, key, amount, message in [
            ("nobody", "order", "1", "account not found"),
            (books.wallet, "order", "1", "another account"),
            (yen, "order", "1", "payer's ledger"),
            (books.shop, "order", "1.001", "more decimals"),
            (books.shop, "k" * 256, "1", "255 bytes"),
        ]:
            assert message in edge.pay(replace(books, shop=shop), key, amount, status=2)
        assert not edge.pay(books, "order", "2")["replayed"]
        assert received(api, books, edge) == "2.00"


def test_tenants_and_token_holders_are_confined(cluster: Cluster, api: Api, books: Books) -> None:
    foreign, tenant, holder = open_books(api), unique(), unique()
    for name in (tenant, holder):
        cluster.run("cert", "client", name)
    with Edge(cluster, *ACT, f"--trust=client/{tenant}={books.prefix}:") as edge:
        token = edge.allow(books)
        edge.allow(foreign)
        theirs = edge.pay(foreign, "order", "1")["id"]
        own = edge.pay(books, "order", "2", client=tenant)["id"]
        narrowed = cluster.run("edge", "narrow", token, "--payee", books.shop)
        assert edge.pay(books, "order", "4", "--token", narrowed, client=holder)["id"] != own

        foreign_id = api.get(f"accounts/{foreign.wallet}")["id"]
        for side, names in [("wallet", [foreign.wallet, foreign_id]), ("shop", [foreign.shop])]:
            attempts = [replace(books, **{side: name}) for name in [*names, "nobody"]]
            for client, flags in [(tenant, []), (holder, ["--token", token])]:
                errors = {
                    edge.pay(it, "order", amount, *flags, client=client, status=3)
                    for it in attempts
                    for amount in ["1", "1.001"]
                }
                assert len(errors) == 1
            assert len({edge.run("risk", "score", *payment(it), client=tenant, status=2) for it in attempts}) == 1
        assert edge.run("risk", "score", *payment(books), client=tenant)["advice"] == "allow"
        assert "--trust" in edge.run("risk", "score", *payment(books), client=holder, status=3)

        assert (received(api, books, edge), received(api, foreign)) == ("6.00", "1.00")
        assert len({edge.run("risk", "report", it, client=tenant, status=2) for it in [theirs, 99]}) == 1
        report = edge.run("risk", "report", "--key", key_of(books, "order"), "--debit", books.wallet, client=tenant)
        assert report == {"transfer_ids": [own], "replayed": False}
        assert edge.run("risk", "report", own)["replayed"]
        assert not edge.run("risk", "report", theirs)["replayed"]
