"""Payouts through a real gateway. No worker runs, so they stay ready."""

import itertools
import subprocess
from collections.abc import Iterator

import pytest
from sdk_cluster import Books, Cluster, deadlines, new_id
from sdk_driver import Driver, Json
from sdk_http import Fault, HttpProxy
from sdk_shop import Shop, amounts


@pytest.fixture
def proxied(gateway: Json, http_proxy: HttpProxy) -> Json:
    return gateway | {"gateway": http_proxy.url}


@pytest.fixture(scope="module")
def https(cluster: Cluster, gateway: Json, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Json]:
    folder = tmp_path_factory.mktemp("https")
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
    for options in (
        "-subj /CN=ca -keyout ca.key -out ca.pem -addext keyUsage=keyCertSign",
        "-subj /CN=gateway -keyout key.pem -out chain.pem -CA ca.pem -CAkey ca.key"
        " -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE",
    ):
        subprocess.run(f"{new} {options}".split(), cwd=folder, check=True)
    with cluster.gateway("--tls-certificate", folder / "chain.pem", "--tls-key", folder / "key.pem") as url:
        yield gateway | {"gateway": url, "ca": str(folder / "ca.pem")}


def test_create_get_list_and_cancel(sdk: Driver, shop: Shop, gateway: Json) -> None:
    request = shop.payout("5")
    first, again, second = (sdk.ok("payouts_create", **gateway, **it) for it in (request, request, shop.payout("3")))
    for shown in (first, again, sdk.ok("payouts_get", **gateway, id=first["id"])):
        assert (shown["id"], shown["status"], *amounts(shown, "amount")) == (first["id"], "ready", 5)
        assert (shown["payee_name"], shown["remittance"]) == (request["payee"]["name"], request["remittance"])
    assert shop.funds() == (20, 12)
    assert sdk.ok("payouts_cancel", **gateway, id=first["id"])["status"] == "cancelled"
    assert shop.funds() == (20, 17)
    for call in ({"op": "payouts_list", **gateway}, {"op": "list_payouts"}):
        found = [(it["id"], it["status"], *amounts(it, "amount")) for it in sdk.ok(**call, account=shop.wallet, size=1)]
        assert found == [(first["id"], "cancelled", 5), (second["id"], "ready", 3)]
        assert [it["id"] for it in sdk.ok(**call, account=shop.wallet, status="ready")] == [second["id"]]
    assert not sdk.ok("payouts_get", **gateway, id=new_id())


def test_errors(sdk: Driver, shop: Shop, gateway: Json, cluster: Cluster, limited: str, closed_port: str) -> None:
    def failure(**change: object) -> tuple[str, str, bool]:
        request = gateway | shop.payout("1") | change
        response = sdk.call("payouts_create", **request)
        assert request["api_key"][-64:] not in str(response)
        return response.get("error"), response.get("reason"), bool(response.get("key_conflict"))

    paid = shop.payout("5")
    sdk.ok("payouts_create", **gateway, **paid)
    assert failure(key=paid["key"]) == ("declined", "key_conflict", True)
    assert failure(amount="16") in [("declined", "exceeds_credits", False), ("declined", "id_already_failed", False)]
    assert failure(currency="EUR")[0] == "invalid"
    assert failure(api_key=f"fk_{'1' * 16}_{'2' * 64}") == ("refused", "UNAUTHENTICATED", False)
    assert failure(api_key=cluster.new_api_key(limited)) == ("refused", "PERMISSION_DENIED", False)
    assert any(failure(gateway=f"http://{closed_port}", deadline_ms=it)[0] == "not_reachable" for it in deadlines())
    assert sdk.error("payouts_cancel", **gateway, id=new_id()) == "refused"
    assert shop.funds() == (20, 15)


def test_text_stays_text(sdk: Driver, shop: Shop, books: Books, proxied: Json, http_proxy: HttpProxy) -> None:
    for key in ("two\r\nlines: 1", " padded "):
        assert sdk.error("payouts_create", **proxied, **shop.payout("1") | {"key": key}) == "invalid"
    assert not http_proxy.requests
    name = shop.prefix + "a+b@example"
    assert sdk.statuses("open_accounts", {"name": name, "ledger": books.ledger}) == ["ok"]
    shop.book("earnings", shop.charge("1") | {"credit": name})
    payout = sdk.ok("payouts_create", **proxied, **shop.payout("1") | {"debit_account": name})
    assert [it["id"] for it in sdk.ok("payouts_list", **proxied, account=name)] == [payout["id"]]
    assert not sdk.call("payouts_get", **proxied, id=payout["id"] + "?").get("ok")


def test_a_lost_response_is_retried(sdk: Driver, shop: Shop, proxied: Json, http_proxy: HttpProxy) -> None:
    http_proxy.faults, request = iter(["lost", "truncated", "html", 503, 429]), shop.payout("3")
    payout = sdk.ok("payouts_create", **proxied, **request)
    [(key, _)] = {(it.headers["idempotency-key"], it.body) for it in http_proxy.requests}
    assert (key, list(http_proxy.faults), shop.funds()) == (request["key"], [], (20, 17))
    http_proxy.faults = iter(["lost"])
    assert sdk.ok("payouts_cancel", **proxied, id=payout["id"])["status"] == "cancelled"
    assert shop.funds() == (20, 20)


def test_doubt_lasts_until_a_result(sdk: Driver, shop: Shop, proxied: Json, http_proxy: HttpProxy) -> None:
    http_proxy.faults, request, errors = itertools.repeat("lost"), proxied | shop.payout("3"), []
    for deadline_ms in deadlines():
        errors.append(sdk.error("payouts_create", **request, deadline_ms=deadline_ms))
        if http_proxy.requests:
            break
    assert "unknown_outcome" in errors
    http_proxy.faults = iter(())
    assert sdk.ok("payouts_create", **request)["status"] == "ready"
    assert shop.funds() == (20, 17)


@pytest.mark.parametrize("faults", [("lost", 401), (504, 422)], ids=["lost", "timeout"])
def test_a_refusal_does_not_end_doubt(
    sdk: Driver, shop: Shop, proxied: Json, http_proxy: HttpProxy, faults: tuple[Fault, Fault]
) -> None:
    first, refusal = faults
    # Some HTTP libraries silently resend a request that fails on a reused connection.
    assert sdk.ok("payouts_list", **proxied, account=shop.wallet) == []
    http_proxy.faults = itertools.chain([first], itertools.repeat(refusal))
    assert sdk.error("payouts_create", **proxied, **shop.payout("3")) == "unknown_outcome"
    assert shop.funds() == (20, 17)


def test_redirects_are_not_followed(driver: Driver, proxied: Json, http_proxy: HttpProxy) -> None:
    http_proxy.faults, payout = iter([307]), new_id()
    driver.call("payouts_get", **proxied, id=payout)
    assert {it.path for it in http_proxy.requests} == {f"GET /v1/payouts/{payout}"}


def test_https_checks_the_certificate(sdk: Driver, shop: Shop, https: Json, cluster: Cluster) -> None:
    assert sdk.ok("payouts_create", **https, **shop.payout("3"))["status"] == "ready"
    other = https | {"ca": f"{cluster.identity()}/ca.pem"}
    assert sdk.call("payouts_create", **other, **shop.payout("1"), deadline_ms=700).get("error")
    assert shop.funds() == (20, 17)
