"""API keys and certificates from memory."""

from pathlib import Path

import pytest
from sdk_cluster import Books, Cluster, principal, succeeded
from sdk_driver import Driver, Json


def first_failure(driver: Driver, cluster: Cluster, books: Books, **options: object) -> Json:
    response = driver.call("connect", endpoints=cluster.endpoints, **options)
    return response if response.get("error") else driver.call(**books.call("transactions"))


def test_an_api_key_replaces_the_principal(
    sdk: Driver, cluster: Cluster, books: Books, limited: str, scorer: str
) -> None:
    assert sdk.ok("identify") == "client/admin"
    sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity(), api_key=cluster.new_api_key(limited))
    assert sdk.ok("identify") == principal(limited)
    for mode in ("transfers", "transactions"):
        assert succeeded(sdk.call(**books.call(mode, 100)))
        assert not succeeded(sdk.call(**books.call(mode, 101)))
    # An edge would apply the certificate's permissions.
    payment = {"debit_account": books.payer, "credit_account": books.payee, "amount": "0.01"}
    assert sdk.error("pay_keyed", edge=scorer, key="call", payment=payment) in ("invalid", "refused")
    assert sdk.error("pay", edge=scorer, token="", item=books.transfer()) in ("invalid", "refused")
    assert books.received() == 200


@pytest.mark.parametrize(
    "form", ["fk_0123456789abcdef_{}", "{}\nsecond line", ""], ids=["unknown", "malformed", "empty"]
)
def test_a_bad_api_key_pays_nothing(driver: Driver, cluster: Cluster, books: Books, form: str) -> None:
    secret = "5e" * 32
    response = first_failure(driver, cluster, books, identity=cluster.identity(), api_key=form.format(secret))
    assert response.get("error") == "invalid" or response.get("reason") == "UNAUTHENTICATED", response
    assert secret not in str(response) and books.received() == 0


def test_certificates_from_memory(driver: Driver, cluster: Cluster, books: Books, limited: str) -> None:
    pem = {name: Path(limited, f"{name}.pem").read_text() for name in ("ca", "certificate", "key")}
    driver.ok("connect", endpoints=cluster.endpoints, pem=pem)
    assert driver.ok("identify") == principal(limited)
    assert succeeded(driver.call(**books.call("transfers")))
    secret = pem["key"].splitlines()[1]
    response = first_failure(driver, cluster, books, pem=pem | {"key": secret})
    assert response.get("error") == "identity" and secret not in str(response), response
    assert books.received() == 1
