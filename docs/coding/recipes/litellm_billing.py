"""Hooks that bill the LiteLLM proxy's chat completions to Farthing wallets. See litellm.md."""

# mypy: disable-error-code=import-not-found

import hmac
import logging
from decimal import Decimal
from os import environ
from typing import Any
from uuid import uuid4

from farthing import AsyncClient, Declined, FarthingError, Leg, Refused
from fastapi import HTTPException, Request
from litellm.integrations.custom_logger import CustomLogger
from litellm.proxy import proxy_server
from litellm.proxy._types import UserAPIKeyAuth
from litellm.proxy.spend_tracking.budget_reservation import estimate_request_max_cost

ROUTE = "/v1/chat/completions"
HOLD_TIMEOUT_S = 600
log = logging.getLogger("farthing.litellm")


class HoldKey(str):
    """A caller can send any metadata as JSON, but cannot give it this type."""


def money(cost: float) -> Decimal:
    """LiteLLM computes costs as floats. This rounds them to the ledger's nine decimals."""
    return Decimal(f"{cost:.9f}")


async def authenticate(request: Request, api_key: str) -> UserAPIKeyAuth:
    """Accepts the example application's tokens, so that LiteLLM needs no database of keys."""
    name, _, signature = api_key.partition(".")
    expected = hmac.new(environ["APP_SECRET"].encode(), name.encode(), "sha256").hexdigest()
    if not hmac.compare_digest(signature.encode(), expected.encode()):
        raise HTTPException(401, "invalid token")
    if request.url.path != ROUTE:
        raise HTTPException(403, f"only {ROUTE} is available")
    return UserAPIKeyAuth(api_key=api_key, user_id=name)


class Billing(CustomLogger):  # type: ignore[misc]
    def __init__(self) -> None:
        super().__init__()
        self.client = AsyncClient(environ["FARTHING_ENDPOINTS"], identity=environ["FARTHING_IDENTITY"])

    async def async_pre_call_hook(
        self, user_api_key_dict: UserAPIKeyAuth, cache: object, data: dict[str, Any], call_type: str
    ) -> dict[str, Any]:
        estimate = estimate_request_max_cost(data, ROUTE, proxy_server.llm_router)
        if call_type != "acompletion" or not estimate:
            raise HTTPException(400, "only chat completions of a model with a price are available")
        # The caller can choose LiteLLM's call id. Under that key, a repeated id would get free work.
        key = HoldKey(f"litellm/{uuid4()}")
        hold = Leg.hold(f"users:{user_api_key_dict.user_id}", "revenue", money(estimate), timeout_s=HOLD_TIMEOUT_S)
        metadata = {"model": data["model"], "call": data["litellm_call_id"]}
        try:
            await self.client.transact(key, hold, metadata=metadata, spenders=[f"model:{data['model']}"])
        except Declined as decline:
            raise HTTPException(402, f"declined: {decline.cause or decline.status}") from None
        except FarthingError as error:
            log.error("cannot hold %s: %s", key, error)
            raise HTTPException(403 if type(error) is Refused else 503, "cannot bill this call") from None
        data["metadata"]["farthing_key"] = key
        return data

    async def async_log_success_event(
        self, kwargs: dict[str, Any], response_obj: Any, start_time: object, end_time: object
    ) -> None:
        """LiteLLM also calls this for a stream that its caller left, with the tokens so far."""
        await self.finish(kwargs["litellm_params"]["metadata"], kwargs["response_cost"], response_obj.usage)

    async def async_post_call_failure_hook(self, request_data: dict[str, Any], **_: object) -> None:
        """A failed call has a cost if the provider bills it, as for a stream that broke off."""
        cost, usage = request_data.get("response_cost"), request_data.get("combined_usage_object")
        # A call that reached the provider and has no usage here gets a success event too.
        if usage or not request_data.get("first_api_call_start_time"):
            await self.finish(request_data.get("metadata"), cost or None, usage)

    async def finish(self, metadata: object, cost: float | None, usage: Any) -> None:
        key = metadata.get("farthing_key") if isinstance(metadata, dict) else None
        if not isinstance(key, HoldKey):
            return
        try:
            if cost is None:
                await self.client.void_call(key)
            else:
                tokens = {"input_tokens": usage.prompt_tokens, "output_tokens": usage.completion_tokens}
                # This line has all that settle_call needs after a crash.
                log.warning("settling %s at %s for %s", key, f"{money(cost):f}", tokens)
                await self.client.settle_call(key, money(cost), quantities=tokens)
        except FarthingError as error:
            log.error("cannot finish %s: %s", key, error)


billing = Billing()
