"""Bulk requests, and the connections and batches that API keys share."""

import os
from concurrent.futures import ThreadPoolExecutor

from gateway_support import Api, new_cluster, open_books, unique


def item(books, key, amount, **more):
    return {"key": books.prefix + key, "legs": [books.charge(amount, kind="transfer")], **more}


def test_each_bulk_item_has_its_own_result(api, books):
    single = api.post("transfers", books.charge("10.00"), key=books.prefix + "a")
    rows = [("a", "10.00"), ("b", "90.01"), ("c", "0.001"), ("d", "90.00"), ("d", "1.00")]
    for replayed in (False, True):
        results = api.post("bulk/transactions", {"transactions": [item(books, *row) for row in rows]}, 200)["results"]
        assert results[0]["receipt"] == single | {"replayed": True}
        assert results[3]["receipt"]["replayed"] == replayed
        assert [result.get("error", {}).get("status") for result in results] == [None, 409, 422, None, 409]
    assert api.funds(books.shop) == ("100.00", "100.00")


def test_bulk_limits(api, books):
    items = [item(books, str(number), "0.01", description="x" * 200) for number in range(1001)]
    wide = [entry | {"legs": entry["legs"] * 8} for entry in items[:1000]]
    for transactions, status in [([], 400), (items, 400), ([items[0], {"key": "k", "legs": []}], 400), (wide, 422)]:
        api.post("bulk/transactions", {"transactions": transactions}, status)
    api.call(413, "POST", "/v1/bulk/transactions", content_length=str(2**21 + 1))
    assert api.funds(books.shop)[0] == "0.00"
    assert len(api.post("bulk/transactions", {"transactions": items[:1000]}, 200)["results"]) == 1000
    assert api.funds(books.shop)[0] == "10.00"


def test_keys_share_connections_and_keep_their_own_outcomes_through_a_failover(tmp_path):
    with new_cluster(tmp_path, nodes=3) as cluster, cluster.background("gateway", "--listen", "127.0.0.1:0") as gateway:
        url = gateway.stdout.readline().strip()
        owner, reader, revoked = (
            Api(url, cluster.key(name="shop")),
            Api(url, cluster.key("read")),
            Api(url, cluster.key()),
        )
        books = open_books(owner)
        revoked.funds(books.shop)
        cluster.run("api-key", "revoke", revoked.token)
        callers = [(Api(url, cluster.run("api-key", "create", "client/shop")), 201) for _ in range(50)]
        callers += [(reader, 403), (revoked, 401), (Api(url, f"fk_{0:016}_{0:064}"), 401)]
        cluster.run("cluster", "transfer-leader", 1)

        def charge(caller):
            (api, expected), key = caller, unique()
            for _ in range(5):
                with api.send("POST", "/v1/transfers", books.charge("0.01"), idempotency_key=key) as response:
                    if response.status < 500:
                        break
            assert response.status == expected

        with ThreadPoolExecutor(16) as pool:
            for number, _ in enumerate(pool.map(charge, callers * 8)):
                if number == 100:
                    cluster.run("cluster", "kill", 1)
        assert all(api.funds(books.shop)[0] == "4.00" for api, _ in callers[:50])
        assert len(os.listdir(f"/proc/{gateway.pid}/fd")) < 50
