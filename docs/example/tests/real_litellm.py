"""Runs docs/coding/recipes/litellm.md against the real proxy and its mock provider. `make test-litellm` starts it."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from decimal import Decimal
from uuid import uuid4

import pytest
import yaml
from example_service import EXAMPLE, Service, free_port, request, send, wait_for, wait_for_port
from farthing import PaymentView, SetLimit

RECIPES = EXAMPLE.parent / "coding/recipes"
ROUTE = "/v1/chat/completions"
ANSWER = "Many a little makes a mickle."
LONG_TOKENS = 1_000
MODELS = {
    "broken": {"mock_response": "litellm.InternalServerError"},
    "broken-stream": {"mock_response": "Exception: mock_streaming_error"},
    "long": {"mock_response": " it is" * (LONG_TOKENS // 2)},
    # LiteLLM ends a stream with an error once a chunk has come 100 times in a row.
    "looping": {"mock_response": " is" * 200},
    "slow": {"mock_delay": 3},
}
# The mock provider never waits between chunks, so the proxy would notice a disconnect only after the last one.
PACING = """
import asyncio
from litellm.integrations.custom_logger import CustomLogger

class Pacing(CustomLogger):
    async def async_post_call_streaming_iterator_hook(self, user_api_key_dict, response, request_data):
        async for chunk in response:
            yield chunk
            await asyncio.sleep(0.02)

pacing = Pacing()
"""


@dataclass
class Customer:
    service: Service
    port: int
    name: str
    token: str

    def body(self, model: str = "small", **options: object) -> dict[str, object]:
        return {"model": model, "messages": [{"role": "user", "content": "Tell me a proverb"}], **options}

    def chat(self, model: str = "small", **options: object) -> tuple[int, str]:
        return request(self.port, ROUTE, self.token, self.body(model, **options))

    def holds(self) -> list[int]:
        return [row.id for row in self.service.client.list_transfers(f"users:{self.name}") if row.kind == "hold"]

    def payment(self) -> PaymentView:
        """The only one, once it has ended. The wallet has lost exactly its cost."""
        client, [hold] = self.service.client, self.holds()
        wait_for("the end of the hold", lambda: client.get_payment(hold).status != "held")
        payment = client.get_payment(hold)
        assert client.get_wallet(f"users:{self.name}").cash == 1 - payment.charged
        return payment

    def billed_tokens(self) -> tuple[int, int]:
        payment = self.payment()
        tokens = payment.quantities["input_tokens"], payment.quantities["output_tokens"]
        cost = tokens[0] * Decimal("0.00000015") + tokens[1] * Decimal("0.0000006")
        assert (payment.status, payment.charged) == ("paid", cost) and cost > 0
        return tokens


@pytest.fixture(scope="module")
def proxy(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Service, int]]:
    directory, port = tmp_path_factory.mktemp("litellm"), free_port()
    config = yaml.safe_load((RECIPES / "litellm.yaml").read_text())
    small = config["model_list"][0]["litellm_params"]
    config["model_list"] += [{"model_name": name, "litellm_params": small | MODELS[name]} for name in MODELS]
    config["model_list"] += [{"model_name": "unpriced", "litellm_params": {"model": "openai/x", "mock_response": "a"}}]
    config["router_settings"] = {"num_retries": 0}
    config["litellm_settings"]["callbacks"] = [config["litellm_settings"]["callbacks"], "pacing.pacing"]
    (directory / "pacing.py").write_text(PACING)
    (directory / "litellm.yaml").write_text(yaml.safe_dump(config))
    shutil.copy(RECIPES / "litellm_billing.py", directory)
    [script] = re.findall(r"^export LITELLM.*?^litellm .*?$", (RECIPES / "litellm.md").read_text(), re.M | re.S)
    script = script.replace("\nlitellm ", '\nexec "$0" ').replace("4000", str(port))

    with Service(directory) as service, (directory / "proxy.log").open("wb") as log:
        command = ["sh", "-c", script, os.environ["FARTHING_LITELLM_BIN"]]
        with subprocess.Popen(command, cwd=directory, env=service.settings, stdout=log, stderr=log) as process:
            try:
                wait_for_port(process, port)
                yield service, port
            finally:
                process.kill()
                output = (directory / "proxy.log").read_text()
                print(output[-20_000:])
    assert not re.findall(r".*(?:cannot finish|Failed to fetch|name resolution).*", output)


@pytest.fixture
def customer(proxy: tuple[Service, int]) -> Customer:
    name = uuid4().hex
    return Customer(*proxy, name, proxy[0].sign_up(name, "1"))


@pytest.mark.parametrize("options", [{}, {"no-log": True}, {"metadata": {"farthing_key": "other"}}])
def test_a_plain_call(customer: Customer, options: dict[str, object]) -> None:
    status, text = customer.chat(**options)
    assert status == 200 and ANSWER in text
    usage = json.loads(text)["usage"]
    assert customer.billed_tokens() == (usage["prompt_tokens"], usage["completion_tokens"])
    [day] = customer.service.ok("/usage", customer.token)["days"]
    assert (day["label"], day["calls"], day["output_tokens"]) == ("model:small", 1, usage["completion_tokens"])


def test_a_streamed_call(customer: Customer) -> None:
    status, text = customer.chat(stream=True, stream_options={"include_usage": True})
    chunks = [json.loads(chunk) for chunk in re.findall(r"^data: (\{.*)", text, re.M)]
    words = [choice["delta"].get("content") or "" for chunk in chunks for choice in chunk["choices"]]
    assert (status, "".join(words)) == (200, ANSWER)
    usage = chunks[-1]["usage"]
    assert customer.billed_tokens() == (usage["prompt_tokens"], usage["completion_tokens"])


def test_a_stream_that_does_not_ask_for_its_usage(customer: Customer) -> None:
    assert customer.chat(stream=True)[0] == 200
    assert all(customer.billed_tokens())


@pytest.mark.parametrize(("model", "stream"), [("broken", False), ("broken", True), ("broken-stream", True)])
def test_a_failed_call_is_voided(customer: Customer, model: str, stream: bool) -> None:
    assert "mock" in customer.chat(model, stream=stream)[1]
    assert customer.payment().status == "voided"


def test_a_stream_that_breaks_off_is_billed_for_the_tokens_so_far(customer: Customer) -> None:
    assert "repeating the same chunk" in customer.chat("looping", stream=True)[1]
    assert customer.billed_tokens()[1] == 100


def test_an_unfunded_call_and_one_over_budget_do_not_run(customer: Customer) -> None:
    poor = customer.service.sign_up(uuid4().hex, "0.000001")
    status, text = request(customer.port, ROUTE, poor, customer.body())
    assert status == 402 and "declined: funds" in text
    budget = SetLimit(customer.name, f"users:{customer.name}", "0.001", "month", spender="model:small")
    customer.service.client.change_wallet(budget)
    status, text = customer.chat()
    assert status == 402 and "declined: limit" in text and not customer.holds()
    assert customer.chat(max_tokens=100)[0] == 200 and all(customer.billed_tokens())


def test_a_caller_who_leaves_a_stream_pays_for_the_tokens_so_far(customer: Customer) -> None:
    with closing(send(customer.port, ROUTE, customer.token, customer.body("long", stream=True))) as call:
        with call.getresponse() as response:
            assert response.readline().startswith(b"data: ")
    assert 0 < customer.billed_tokens()[1] < LONG_TOKENS / 2


@pytest.mark.parametrize("stream", [False, True])
def test_a_caller_who_leaves_before_the_answer(customer: Customer, stream: bool) -> None:
    with closing(send(customer.port, ROUTE, customer.token, customer.body("slow", stream=stream))):
        wait_for("the hold", customer.holds)
    assert customer.billed_tokens()[0] > 0


def test_a_repeated_call_id_is_billed_again(customer: Customer) -> None:
    for _ in range(2):
        with closing(send(customer.port, ROUTE, customer.token, customer.body(), {"x-litellm-call-id": "1"})) as call:
            assert call.getresponse().status == 200
    client = customer.service.client
    wait_for("both settlements", lambda: [client.get_payment(it).status for it in customer.holds()] == ["paid"] * 2)


def test_what_cannot_be_billed_is_refused(customer: Customer) -> None:
    assert customer.chat("unpriced")[0] == 400
    assert request(customer.port, ROUTE, customer.token + "0", customer.body())[0] == 401
    assert request(customer.port, "/v1/embeddings", customer.token, {"model": "small", "input": "a"})[0] == 403
    assert not customer.holds()
