"""An LLM API that keeps its customers, money, budgets and usage in Farthing: python app.py [PORT]"""

import asyncio
import hmac
import json
import re
import sys
from collections.abc import AsyncIterator
from decimal import Decimal
from os import environ
from pathlib import Path
from uuid import uuid4

from aiohttp import web
from aiohttp.typedefs import Handler
from costs import CostLog
from farthing import (
    AlreadyMetered,
    AsyncClient,
    ByKey,
    Declined,
    FarthingError,
    KeyConflict,
    Leg,
    NewAccount,
    Overloaded,
    Refused,
    ReportAccounts,
    ReportRange,
    SetLimit,
    jsonable,
)

# Euros per input token and per output token.
PRICES = {"small": (Decimal("0.00000015"), Decimal("0.0000006")), "large": (Decimal("0.0000025"), Decimal("0.00001"))}
OUTPUT_TOKENS_MAX = 200
ID, AMOUNT, MODEL = "[A-Za-z0-9_-]{1,64}", r"[0-9]{1,9}(\.[0-9]{1,9})?", "|".join(PRICES)
SECRET, OPERATOR_TOKEN = environ["APP_SECRET"], environ["APP_OPERATOR_TOKEN"]
EDGE = environ.get("APP_EDGE")

client = AsyncClient(environ["FARTHING_ENDPOINTS"], identity=environ["FARTHING_IDENTITY"], metering_edge=EDGE)
costs = CostLog(Path("costs"))
routes = web.RouteTableDef()


async def run_model(prompt: list[str]) -> AsyncIterator[str]:
    """Replace this with your model. Here a token is a word, and the answer is the prompt without repeats."""
    for word in list(dict.fromkeys(prompt))[:OUTPUT_TOKENS_MAX]:
        await asyncio.sleep(0.01)
        yield word


@routes.post("/customers")
async def sign_up(request: web.Request) -> web.Response:
    authenticate(request, OPERATOR_TOKEN)
    [name] = await fields(request, customer=ID)
    (await client.open_accounts([NewAccount(f"users:{name}", "EUR", overdraft_limit="0")]))[0].check()
    return web.json_response({"token": token_of(name)})


@routes.post("/top-ups")
async def top_up(request: web.Request) -> web.Response:
    authenticate(request, OPERATOR_TOKEN)
    name, payment, amount = await fields(request, customer=ID, payment=ID, amount=AMOUNT)
    await client.transact(f"top-up/{payment}", Leg.transfer("bank", f"users:{name}", amount))
    return web.json_response({})


@routes.post("/chat")
async def chat(request: web.Request) -> web.StreamResponse:
    name = customer(request)
    call_id, model, text = await fields(request, id=ID, model=MODEL, prompt=r"\s*\S.*")
    prompt, (input_price, output_price) = text.split(), PRICES[model]
    key, cost, tokens = f"call/{name}/{call_id}", len(prompt) * input_price, {"input_tokens": len(prompt)}
    estimate = cost + OUTPUT_TOKENS_MAX * output_price
    response = web.StreamResponse(headers={"Content-Type": "application/x-ndjson"})

    async with client.meter(
        key, f"users:{name}", "revenue", estimate=estimate, spenders=[f"model:{model}"], background=True
    ) as call:
        try:
            async for word in run_model(prompt):
                cost += output_price
                tokens["output_tokens"] = tokens.get("output_tokens", 0) + 1
                call.charge(cost, tokens)
                await response.prepare(request)
                await response.write(json.dumps({"text": word}).encode() + b"\n")
        finally:
            if "output_tokens" in tokens:
                costs.write(key, cost, tokens)

    await response.write_eof(json.dumps({"cost": f"{cost:f}", **tokens}).encode() + b"\n")
    return response


@routes.post("/budgets")
async def set_budget(request: web.Request) -> web.Response:
    wallet = f"users:{customer(request)}"
    model, amount = await fields(request, model=MODEL, amount=AMOUNT)
    budget = SetLimit(str(uuid4()), wallet, amount, "month", spender=f"model:{model}", thresholds=[80, 100])
    await client.change_wallet(budget)
    return web.json_response({})


@routes.post("/refunds")
async def refund(request: web.Request) -> web.Response:
    authenticate(request, OPERATOR_TOKEN)
    name, call_id = await fields(request, customer=ID, id=ID)
    key = f"call/{name}/{call_id}"
    # Naming the settlement refuses an early refund and leaves its key unused. Naming the hold would decline it.
    await client.transact(f"refund/{key}", Leg.refund(ByKey(f"{key}:cost")))
    return web.json_response({})


@routes.get("/usage")
async def usage(request: web.Request) -> web.Response:
    wallet = await client.get_wallet(f"users:{customer(request)}")
    if wallet is None:
        raise web.HTTPNotFound(text="no such customer")
    rows = client.list_usage(ReportAccounts(wallet.name), ReportRange(period="day"), spender_prefix="model:")
    days = [
        {"day": row.period, "label": row.spender, "calls": row.transaction_count, "cost": row.debits, **row.quantities}
        async for row in rows
        if row.spender
    ]
    return web.json_response(jsonable({"cash": wallet.cash, "budgets": wallet.limits, "days": days}))


def token_of(name: str) -> str:
    """A signed token needs no storage."""
    return f"{name}.{hmac.new(SECRET.encode(), name.encode(errors='replace'), 'sha256').hexdigest()}"


def authenticate(request: web.Request, token: str) -> None:
    found, expected = request.headers.get("Authorization", ""), f"Bearer {token}"
    if not found.isascii() or not hmac.compare_digest(found, expected):
        raise web.HTTPUnauthorized(text="invalid token")


def customer(request: web.Request) -> str:
    name = request.headers.get("Authorization", "").removeprefix("Bearer ").partition(".")[0]
    authenticate(request, token_of(name))
    return name


async def fields(request: web.Request, **patterns: str) -> list[str]:
    try:
        body = json.loads(await request.read())
    except (ValueError, RecursionError):
        raise web.HTTPBadRequest(text="the body must be JSON") from None
    for name, pattern in patterns.items():
        value = body.get(name) if isinstance(body, dict) else None
        if not isinstance(value, str) or not re.fullmatch(pattern, value, re.DOTALL):
            raise web.HTTPBadRequest(text=f"{name} must be a string that matches {pattern}")
    return [body[name] for name in patterns]


@web.middleware
async def errors(request: web.Request, handler: Handler) -> web.StreamResponse:
    try:
        return await handler(request)
    except ConnectionResetError:
        return web.Response(status=499)  # The customer has left, and pays for the tokens so far.
    except (AlreadyMetered, KeyConflict):
        raise web.HTTPConflict(text="the id is already used") from None
    except Declined as decline:
        raise web.HTTPPaymentRequired(text=f"declined: {decline.cause or decline.status}") from None
    except FarthingError as error:
        is_final = isinstance(error, Refused) and not isinstance(error, Overloaded)
        return web.Response(status=400 if is_final else 503, text=str(error))


async def lifetime(_: web.Application) -> AsyncIterator[None]:
    # Closing the client finishes the settlements in its background queue.
    async with client:
        await costs.settle_earlier_runs(client)
        yield


if __name__ == "__main__":
    app = web.Application(middlewares=[errors])
    app.add_routes(routes)
    app.cleanup_ctx.append(lifetime)
    web.run_app(app, host="127.0.0.1", port=int(sys.argv[1]) if sys.argv[1:] else 8000, backlog=1024)
