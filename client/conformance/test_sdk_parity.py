"""Every SDK makes every public call. The server's definitions say which calls exist, and proxies see those made."""

import http.client
import json
import re
from contextlib import closing
from urllib.parse import urlsplit
from uuid import uuid4

from farthing._proto import packed_pb2
from sdk_cluster import Books, Cluster, new_id, unique
from sdk_driver import ROOT, Driver, Json
from sdk_http import HttpProxy
from sdk_proxy import Proxy, Request, channel
from sdk_shop import Shop

EXEMPT = {
    "for operators of nodes": "Admin Archives Backups Members Time Imports ImportChecks",
    "for operators of edges": "Edge/Allow Edge/Settle Edge/Release Edge/List Edge/Label Edge/Status Unpaid",
    "for Farthing's own services and verifier": "Events Records Relay Scoring/Describe",
    "for reviews, through the gateway or the CLI": "Scoring/GetAdvice Scoring/Approve",
    "the unary form of a stream": "Billing/CreateTransactions",
    "listed by kind, in PACKED": "Packed",
    "by id, what Payments does by id or name": "Risk",
    "chosen by a client's setting, in test_sdk_edge_meter.py": "Meter",
}
# Transfers/CreateTransfers is the typed form of the same write, and an SDK may use either.
PACKED = {"Packed/CreateAccounts", "Packed/LookupAccounts", "Packed/LookupTransfers"}
TRACED = re.compile(r"(Billing|Wallets|Streams|Lifecycle|Books|Queries)/(?!Poll)|GET|POST")


def public_rpcs() -> set[str]:
    files = [it for it in (ROOT / "proto/proto/farthing").rglob("*.proto") if it.name != "peer.proto"]
    services = re.findall(r"^service (\w+) \{(.*?)^\}", "\n".join(it.read_text() for it in files), re.M | re.S)
    rpcs = {f"{name}/{rpc}" for name, body in services for rpc in re.findall(r"^\s*rpc (\w+)", body, re.M)}
    exempt = set(" ".join(EXEMPT.values()).split())
    assert exempt <= rpcs | {name for name, _ in services}
    return {it for it in rpcs if not exempt & {it, it.split("/")[0]}}


def payout_routes(url: str) -> set[str]:
    with closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=120)) as connection:
        connection.request("GET", "/openapi.json")
        paths = json.load(connection.getresponse())["paths"]
    return {f"{method.upper()} {path}" for path in paths if path.startswith("/v1/payouts") for method in paths[path]}


def operation(request: Request) -> str:
    """The name that the two functions above give to the request."""
    if not request.path.startswith("/"):
        return re.sub(r"[0-9a-f-]{36}", "{id}", request.path.split("?")[0])
    name = request.path.rsplit(".", 1)[1]
    if name.startswith("Packed/Submit"):
        verb, kind = (
            "Create",
            packed_pb2.SectionKind.Name(packed_pb2.SubmitRequest.FromString(request.body).sections[0].kind),
        )
    elif name.startswith("Packed/Lookup"):
        verb, kind = "Lookup", packed_pb2.LookupKind.Name(packed_pb2.LookupRequest.FromString(request.body).kind)
    else:
        return name
    service = kind.rsplit("_", 1)[1].title()
    return name if (name := f"Packed/{verb}{service}") in PACKED else f"{service}/{verb}{service}"


def node_requests(shop: Shop, books: Books) -> dict[str, Json]:
    wallet, payer, ledger = {"account": shop.wallet}, {"account": books.payer}, {"ledger": books.ledger}
    charge = shop.book("charge", shop.charge("1"))
    new_ledger = {"number": unique(), "currency": "USD", "scale": 2}
    update = {"key": shop.key(), **wallet, "overdraft_limit": "1"}
    freeze = {"key": shop.key(), "account": books.account(), "action": "freeze"}
    return {
        "Ledgers/CreateLedgers": {"op": "create_ledgers", "items": [new_ledger]},
        "Ledgers/LookupLedgers": {"op": "lookup_ledgers", "numbers": [unique()]},
        "Packed/CreateAccounts": {"op": "create_accounts", "items": [{"id": new_id(), **ledger, "code": 1}]},
        "Packed/LookupAccounts": {"op": "lookup_accounts", "ids": [books.payer]},
        "Transfers/CreateTransfers": books.call("transfers"),
        "Packed/LookupTransfers": {"op": "lookup_transfers", "ids": [charge]},
        "Queries/BalanceAt": {"op": "balance_at", **payer},
        "Queries/SumTransfers": {"op": "sum_transfers", **payer},
        "Billing/OpenAccounts": {"op": "open_accounts", "items": [{"name": shop.prefix + "fees", **ledger}]},
        "Billing/UpdateAccounts": {"op": "update_accounts", "items": [update]},
        "Billing/CreateTransactionsStream": books.call("transactions"),
        "Billing/GetTransactions": {"op": "get_transactions", "references": [shop.prefix + "charge"]},
        "Billing/GetAccounts": {"op": "get_accounts", "references": [shop.wallet]},
        "Billing/GetTransfers": {"op": "get_transfers", "references": [charge]},
        "Billing/ListAccounts": {"op": "list_accounts", "name_prefix": shop.prefix, "size": 2},
        "Billing/ListTransfers": {"op": "list_transfers", **wallet},
        "Billing/ListHolds": {"op": "list_holds", **wallet},
        "Billing/ListTotals": {"op": "totals", **ledger},
        "Billing/PollEvents": {"op": "events", **wallet, "count": 1},
        "Billing/Identify": {"op": "identify"},
        "DecodedEvents/PollDecodedEvents": {"op": "decoded_events", **wallet, "count": 1},
        "Wallets/ChangeWallets": {"op": "change_wallet", "key": shop.key(), **wallet, "alert": {"below": "1"}},
        "Wallets/GetWallet": {"op": "get_wallet", **wallet},
        "Streams/ChangeStreams": {"op": "change_stream", "key": shop.key(), **shop.stream("1")},
        "Streams/GetStreams": {"op": "get_stream", "id": new_id()},
        "Lifecycle/ChangeAccountState": {"op": "change_account_state", **freeze},
        "Lifecycle/RefundTransaction": {"op": "refund_transaction", "key": shop.key(), "original_id": charge},
        "Lifecycle/ListStatement": {"op": "list_statement", **wallet},
        "Lifecycle/ListStreams": {"op": "list_streams", **wallet},
        "Lifecycle/ListPayouts": {"op": "list_payouts", **wallet},
        "Books/ListPeriods": {"op": "list_periods", "accounts": wallet},
        "Books/ListLiabilities": {"op": "list_liabilities", "accounts": wallet},
        "Books/ListUsage": {"op": "list_usage", "accounts": wallet},
        "Books/ListJournal": {"op": "list_journal", "accounts": wallet},
        "Books/FindTransactions": {"op": "find_transaction", "id": charge},
        "Books/FindPayments": {"op": "get_payment", "id": charge},
        "Books/ListDeclines": {"op": "list_declines", **wallet},
        "Books/FindPayout": {"op": "find_payout", "id": new_id()},
    }


def edge_requests(shop: Shop, books: Books, edge: str) -> dict[str, Json]:
    booked = {"transfer_id": shop.top_up}
    return {
        "Edge/Authorise": {"op": "pay", "edge": edge, "token": "", "item": books.transfer(), "resumed": True},
        "Payments/Pay": {"op": "pay_keyed", "edge": edge, "key": shop.key(), "payment": shop.payment("1")},
        "Payments/Assess": {"op": "assess", "edge": edge, "payments": [shop.payment("1")]},
        "Payments/Observe": {"op": "observe", "edge": edge, "payments": [booked]},
        "Payments/Report": {"op": "report", "edge": edge, **booked},
    }


def new_traceparent() -> str:
    return f"00-{uuid4().hex}-{'1' * 16}-01"


def gaps(sdk: Driver, requests: dict[str, Json], proxy: Proxy | HttpProxy) -> dict[str, object]:
    """The operations that fail, do not reach the proxy, or lose their trace."""
    found: dict[str, object] = {}
    for name, request in requests.items():
        start, trace = len(proxy.requests), new_traceparent()
        response = sdk.call(**request, traceparent=trace)
        traces = {it.headers.get("traceparent") for it in proxy.requests[start:] if operation(it) == name}
        if response.get("error"):
            found[name] = response
        elif not traces:
            found[name] = "not sent"
        elif TRACED.match(name) and traces != {trace}:
            found[name] = f"sent with the traces {traces}"
    return found


def test_every_public_rpc(sdk: Driver, shop: Shop, books: Books, proxy: Proxy, cluster: Cluster, scorer: str) -> None:
    with channel(scorer, cluster.identity(), "edge") as upstream, closing(Proxy(upstream)) as edge:
        to_node, to_edge = node_requests(shop, books), edge_requests(shop, books, edge.address)
        assert {*to_node, *to_edge} == public_rpcs() | PACKED
        assert not (found := gaps(sdk, to_node, proxy) | gaps(sdk, to_edge, edge)), str(found)


def test_every_payout_route(sdk: Driver, shop: Shop, gateway: Json, http_proxy: HttpProxy) -> None:
    proxied = gateway | {"gateway": http_proxy.url}
    payout = sdk.ok("payouts_create", **gateway, **shop.payout("1"))["id"]
    requests = {
        "POST /v1/payouts": {"op": "payouts_create", **proxied, **shop.payout("1")},
        "GET /v1/payouts": {"op": "payouts_list", **proxied, "account": shop.wallet},
        "GET /v1/payouts/{id}": {"op": "payouts_get", **proxied, "id": payout},
        "POST /v1/payouts/{id}/cancel": {"op": "payouts_cancel", **proxied, "id": payout},
    }
    assert set(requests) == payout_routes(gateway["gateway"])
    assert not (found := gaps(sdk, requests, http_proxy)), str(found)


def test_every_rpc_carries_the_api_key(sdk: Driver, shop: Shop, books: Books, proxy: Proxy, gateway: Json) -> None:
    sdk.ok("connect", endpoints=[proxy.address], api_key=gateway["api_key"])
    proxy.requests.clear()
    for request in node_requests(shop, books).values():
        sdk.ok(**request)
    without = {operation(it) for it in proxy.requests if it.headers.get("farthing-api-key") != gateway["api_key"]}
    assert without <= {"Admin/Status"}


def test_a_trace_belongs_to_its_call(sdk: Driver, books: Books, proxy: Proxy) -> None:
    def traces(**fields: str) -> set[str | None]:
        call = books.call("transactions")
        assert sdk.call(**call, **fields).get("error") in (None, "invalid")
        return {it.headers.get("traceparent") for it in proxy.requests if call["items"][0]["key"].encode() in it.body}

    proxy.lose, trace = 1, new_traceparent()
    assert traces(traceparent=trace) == {trace}
    assert traces() == {None}
    for malformed in (trace + "\n", f"00-{'0' * 32}-{'1' * 16}-01"):
        assert traces(traceparent=malformed) <= {None}
