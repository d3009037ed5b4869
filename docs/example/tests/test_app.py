"""Follows the example's README, and checks what a disconnect, a restart and bad input bill."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import closing
from decimal import Decimal

import pytest
from example_service import EXAMPLE, OPERATOR, Service, request, send, wait_for
from farthing import ByKey, Leg

LONG_PROMPT = " ".join(map(str, range(200)))


@pytest.fixture(scope="module")
def service(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Service]:
    with Service(tmp_path_factory.mktemp("app")) as service:
        yield service


def paid(service: Service, key: str):
    wait_for(key, lambda: service.client.get_payment(ByKey(key)).status == "paid")
    return service.client.get_payment(ByKey(key))


def test_the_readme_shows_the_output(service: Service) -> None:
    blocks = re.findall(r"```sh\n(.*?)```", (EXAMPLE / "README.md").read_text(), re.DOTALL)
    script = "".join(block for block in blocks if "#>" in block).replace("8000", str(service.port))
    # A reader types slowly enough for the background settlement.
    wait = "until farthing payment get key:call/ada/1:cost; do sleep 0.1; done &>/dev/null\n"
    script = script.replace("api budgets", wait + "api budgets", 1)
    settings = service.settings | {"no_proxy": "127.0.0.1"}
    output = subprocess.check_output(["bash", "-ec", script], env=settings, text=True, timeout=120)
    expected = re.findall(r"^#> (.*)", script, re.MULTILINE)
    assert len(expected) > 5 and output.split() == " ".join(expected).split()


def test_a_customer_who_leaves_pays_for_the_tokens_so_far(service: Service) -> None:
    token = service.sign_up("leaves", "1")
    with closing(send(service.port, "/chat", token, {"id": "1", "model": "large", "prompt": LONG_PROMPT})) as call:
        with call.getresponse() as response:
            assert json.loads(response.readline()) == {"text": "0"}
    payment = paid(service, "call/leaves/1")
    tokens = payment.quantities["output_tokens"]
    assert 0 < tokens < 200 and payment.charged == Decimal("0.0005") + tokens * Decimal("0.00001")


def test_a_budget_reports_its_threshold(service: Service) -> None:
    token = service.sign_up("careful", "1")
    service.ok("/budgets", token, {"model": "large", "amount": "0.003"})
    service.ok("/chat", token, {"id": "1", "model": "large", "prompt": LONG_PROMPT})
    paid(service, "call/careful/1")
    events = service.run("farthing", "-o", "json", "events", "tail", "--decoded", "--kind=limit", "--until=now")
    assert re.findall(r'"percent": ?(\d+)', events) == ["80"]
    service.ok("/chat", token, {"id": "2", "model": "small", "prompt": "another model"})


def test_bad_requests_bill_nothing(service: Service) -> None:
    token, call = service.sign_up("wrong", "0.001"), {"id": "1", "model": "small", "prompt": "a"}
    top_up = {"customer": "wrong", "payment": "wrong", "amount": "0.001"}
    for status, *sent in [
        (402, "/chat", token, call | {"id": "dear", "model": "large"}),
        (400, "/chat", token, call | {"model": "other"}),
        (400, "/chat", token, call | {"prompt": " "}),
        (400, "/chat", token, call | {"id": "1:cost"}),
        (400, "/chat", token, call | {"prompt": 7}),
        (400, "/chat", token, [call]),
        (400, "/chat", token, "[" * 100_000),
        (401, "/chat", token.replace("wrong", "ada"), call),
        (401, "/chat", "é", call),
        (401, "/customers", token, top_up),
        (401, "/top-ups", token, top_up),
        (401, "/refunds", token, {"customer": "wrong", "id": "1"}),
        (200, "/top-ups", OPERATOR, top_up),
        (409, "/top-ups", OPERATOR, top_up | {"amount": "2"}),
        (400, "/top-ups", OPERATOR, top_up | {"payment": "other", "customer": "nobody"}),
        (400, "/top-ups", OPERATOR, top_up | {"amount": "-1"}),
        (400, "/refunds", OPERATOR, {"customer": "wrong", "id": "1"}),
    ]:
        assert request(service.port, *sent)[0] == status, sent
    assert service.ok("/usage", token) == {"cash": "0.001000000", "budgets": [], "days": []}


def test_a_start_settles_the_log_and_keeps_a_file_that_fails(service: Service) -> None:
    token, costs = service.sign_up("crashed", "1"), service.directory / "costs"
    model = ["model:small"]
    service.client.transact("call/crashed/1", Leg.hold("users:crashed", "revenue", "0.1", timeout_s=1), spenders=model)
    wait_for("the expiry", lambda: service.client.get_payment(ByKey("call/crashed/1")).status == "expired")
    refund = {"customer": "crashed", "id": "1"}
    assert request(service.port, "/refunds", OPERATOR, refund)[0] == 400
    line = json.dumps({"key": "call/crashed/1", "cost": "0.25", "quantities": {"output_tokens": 3}})
    (costs / "1.open").write_text(f"{line}\n{line[:20]}")
    (costs / "2.open").write_text(line.replace("crashed/1", "crashed/unknown") + "\n")
    service.process.terminate()
    assert service.process.wait() == 0
    service.start()
    assert (costs / "1.settled").exists() and (costs / "2.open").exists()
    [day] = service.ok("/usage", token)["days"]
    assert (day["cost"], day["output_tokens"]) == ("0.250000000", 3)
    service.ok("/refunds", OPERATOR, refund)
    assert service.ok("/usage", token)["cash"] == "1.000000000"
