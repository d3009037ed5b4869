"""The conformance driver (client/conformance/protocol.md). It uses Client, or AsyncClient with --async."""

import asyncio
import contextlib
import inspect
import json
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any
from uuid import UUID

import farthing as f
from farthing import amounts, ids

ASYNC = "--async" in sys.argv
Json = dict[str, Any]
KINDS = {
    f.UnknownOutcome: "unknown_outcome",
    f.Archived: "archived",
    f.IdentityUnusable: "identity",
    f.ClusterMismatch: "cluster_mismatch",
    f.NotReachable: "not_reachable",
    f.Overloaded: "overloaded",
    f.DeadlineExceeded: "deadline",
    f.Closed: "closed",
    f.Refused: "refused",
}
NAMES = {"debit": "debit_account_id", "credit": "credit_account_id", "pending": "pending_id", "account": "account_id"}


def fields(item: Json, flag: Any = None) -> Json:
    """The SDK's arguments for an account, transfer or filter."""
    named = {NAMES.get(name, name): value for name, value in item.items()}
    named |= {name: UUID(value) for name, value in named.items() if name.endswith(("id", "128"))}
    if "units" in named:
        named["amount"] = int(named.pop("units"))
    if "flags" in named:
        named["flags"] = frozenset(flag[name.upper()] for name in named["flags"])
    return named


def share(account: str, **size: str) -> f.Share:
    [(kind, text)] = size.items()
    return getattr(f.Share, kind)(account, text)


def leg(original: str = "", settle: bool = False, controlling_payee: str = "", **item: Any) -> f.Leg:
    item["shares"] = [share(**it) for it in item.get("shares", [])]
    if settle:
        item["kind"] = {"capture": "settle"}.get(item["kind"], "invalid")
    if controlling_payee:
        item |= {"credit": controlling_payee, "payee_controls": True}
    if "original_key" in item:
        return f.Leg(original_id=f.ByKey(item.pop("original_key"), item.pop("original_index", None)), **item)
    return f.Leg(original_id=original, **item)


def typed(item: Json) -> Json:
    """The same fields, with the SDK's types for times and shares."""
    for name in item.keys() & {"anchor", "used_at", "starts_at"}:
        item[name] = datetime.fromisoformat(item[name].replace("Z", "+00:00"))
    if "shares" in item:
        item["shares"] = [share(**it) for it in item["shares"]]
    return item


def transaction(item: Json) -> f.Transaction:
    return f.Transaction(legs=[leg(**it) for it in item.pop("legs")], **typed(item))


def wallet_change(key: str, account: str | None = None, **change: Any) -> f.WalletChange:
    [(action, body)] = change.items()
    if action == "revoke":
        return f.RevokeCredit(key, body, account=account)
    if action == "limit":
        return f.SetLimit(key, account, body.pop("amount", None), **typed(body))
    return {"grant": f.GrantCredit, "alert": f.SetAlert}[action](key, account, **typed(body))


def context(item: Json) -> f.RiskContext | None:
    return f.RiskContext(**item["context"]) if "context" in item else None


def named_payment(item: Json) -> f.NamedPayment:
    return f.NamedPayment(item["debit_account"], item["credit_account"], item["amount"], context=context(item))


def shown(it: Any) -> Any:
    """The protocol's form of one of the SDK's values."""
    plain = f.jsonable(it)
    for name in ("resets_at", "used_at", "starts_at"):
        if hasattr(it, name):
            plain[f"{name}_s"] = (getattr(it, name) or 0) // 10**9
    match it:
        case f.Outcome():
            return plain | {"ok": bool(it)}
        case f.Account():
            return it.balances
        case f.Transfer():
            return {"debit": plain["debit_account_id"], "credit": plain["credit_account_id"], "units": plain["amount"]}
        case f.TransferView():
            return plain | {"hold_state": it.hold and it.hold.state}
        case f.TransactionView():
            return plain | {"legs": it.legs}
        case f.Share():
            return {"account": it.account, it.kind: it.size}
        case f.WalletView():
            return plain | {"limits": it.limits, "grants": it.grants}
        case f.TransactionResult() | f.StreamResult():
            return plain | {"exceeded_limit": it.exceeded_limit}
        case f.BalanceChange():
            return it.balance
        case f.Event():
            return plain | {"id": UUID(int=(it.transfer or it.account).id)}
        case f.Receipt():
            return plain | {"paid": bool(it)}
        case f.Assessment():
            return plain | {"probability": it.score and it.score.probability}
    return plain


async def value(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


async def rows(source: Any, count: int = -1) -> list[Any]:
    found = []
    while len(found) != count and (row := await anext(source, None) if ASYNC else next(source, None)):
        found.append(row)
    return found


async def together(calls: list[Any]) -> list[Any]:
    if ASYNC:
        return await asyncio.gather(*calls)

    def complete(call: Any) -> Any:
        # With the blocking client, these coroutines never suspend.
        try:
            call.send(None)
        except StopIteration as done:
            return done.value

    with ThreadPoolExecutor(len(calls)) as pool:
        return list(pool.map(complete, calls))


def payouts(op: str, gateway: str, api_key: str, deadline_s: float, ca: str | None = None, **request: Any) -> Any:
    client = (f.AsyncPayouts if ASYNC else f.Payouts)(gateway, api_key, ca=ca, deadline_s=deadline_s)
    if op == "create":
        parties = {name: f.Party(**request.pop(name)) for name in ("payer", "payee")}
        return client.create(debit=request.pop("debit_account"), **parties, **request)
    return rows(client.list(**request)) if op == "list" else getattr(client, op)(request["id"])


class WorkError(Exception):
    """The failure of metered work."""


def failure(error: BaseException) -> Json:
    """The protocol's form of an error."""
    match error:
        case WorkError():
            return {"error": "work"}
        case asyncio.CancelledError() | KeyboardInterrupt():
            return {"error": "cancelled"}
        case f.AlreadyMetered():
            return {"error": "already_metered", "payment": error.payment}
        case f.Unsettled():
            return {"error": "unsettled", **vars(error), "cause": failure(error.cause)}
        case f.Declined():
            details = {"cause": error.cause, "key_conflict": isinstance(error, f.KeyConflict)}
            return {"error": "declined", "reason": error.status, "message": str(error), **details}
    reason = getattr(error, "reason", None)
    kind = "invalid" if reason in ("INVALID_FIELD", "TOO_LARGE") else KINDS.get(type(error), "invalid")
    return {"error": kind, "reason": reason, "message": str(error)}


class Driver:
    client: Any = None

    async def respond(self, request: Json) -> Json:
        try:
            with f.trace(request.pop("traceparent", None)):
                return {"ok": await value(await self.call(**request))}
        except (f.FarthingError, ValueError, TypeError) as error:
            return failure(error)

    async def call(self, op: str, deadline_ms: int = 10_000, **request: Any) -> Any:
        method, deadline = getattr(self.client, op, None), {"deadline_s": deadline_ms / 1000}
        items = request.get("items", [])
        if "accounts" in request:
            request["accounts"] = f.ReportAccounts(**request["accounts"])
        if "range" in request:
            request["range"] = f.ReportRange(**request["range"])
        match op:
            case "parse_id":
                return ids.format_id(ids.parse_id(request["text"]))
            case "parse_amount":
                units = amounts.to_units(request["text"], request["scale"])
                return {"units": str(units), "text": amounts.to_text(units, request["scale"])}
            case "connect":
                await value(self.client and self.client.close())
                if "pem" in request:
                    request["identity"] = f.Certificates(**request.pop("pem"))
                self.handled: list[f.Unsettled] = []
                request["on_unsettled"] = self.handled.append if request.get("on_unsettled") else None
                request["deadline_s"] = request.pop("default_deadline_ms", 120_000) / 1000
                self.client = (f.AsyncClient if ASYNC else f.Client)(**fields(request))
                self.payments: dict[int, f.Payment] = {}
                return True
            case "create_ledgers":
                return method([f.Ledger(**it) for it in items], **deadline)
            case "create_accounts":
                return method([f.Account(**fields(it, f.AccountFlag)) for it in items], **deadline)
            case "create_transfers":
                return method([f.Transfer(**fields(it, f.TransferFlag)) for it in items], **deadline)
            case "open_accounts":
                return method([f.NewAccount(**it) for it in items], **deadline)
            case "update_accounts":
                return method([f.AccountUpdate(**it) for it in items], **deadline)
            case "create_transactions":
                return method(map(transaction, items), **deadline)
            case "lookup_accounts" | "lookup_transfers":
                return method(map(UUID, request["ids"]), stale=request.get("stale", False), **deadline)
            case "get_transactions" | "get_accounts" | "get_transfers":
                return method(request["references"], **deadline)
            case "list_accounts" | "list_transfers" | "list_holds" | "list_streams" | "list_payouts":
                return rows(method(**request))
            case "list_periods" | "list_liabilities" | "list_journal" | "list_declines":
                return rows(method(**request))
            case "list_usage":
                page, seen = await value(self.client.list_usage_page(**request)), []
                found = await rows(method(**request, progress=seen.append))
                return f.jsonable(page) | {"rows": found, "progress": seen[-1].fraction}
            case "totals" | "export_journal":
                return method(**request)
            case "events" | "decoded_events":
                count, cancel = request.pop("count"), request.pop("cancel", False)
                found = await rows(source := method(**request), count)
                if cancel:
                    await value(self.client.close())
                    with contextlib.suppress(f.Closed):
                        while more := await rows(source, 1):
                            found += more
                return found
            case "identify" | "lookup_ledgers" | "get_wallet" | "find_transaction" | "find_by_key" | "find_payout":
                return method(**request, **deadline)
            case "get_payment":
                return method(f.ByKey(request["key"]) if "key" in request else request["id"], **deadline)
            case "balance_at":
                return method(UUID(request["account"]))
            case "sum_transfers":
                return method(f.TransferFilter(**fields(request)))
            case "transact":
                item = request["item"]
                return method(item.pop("key"), *[leg(**it) for it in item.pop("legs")], **typed(item), **deadline)
            case "meter":
                return self.meter(**typed(request), **deadline)
            case "flush":
                await value(method())
                handled, self.handled[:] = list(self.handled), []
                return {"handled": [failure(error) for error in handled]}
            case "settle_call":
                return method(**typed(request), **deadline)
            case "void_call":
                await value(method(**request, **deadline))
                return True
            case "serialise":
                transfer = f.Transfer(**fields(request["transfer"], f.TransferFlag))
                results = await value(self.client.create_transactions([transaction(request["transaction"])]))
                results += await value(self.client.create_transfers([transfer]))
                results += await value(self.client.get_transfers([transfer.id]))
                results += await value(self.client.get_accounts([transfer.debit_account_id]))
                return [json.dumps(f.jsonable(result)) for result in results]
            case "change_wallet":
                return (await value(self.client.change_wallets([wallet_change(**request)], **deadline)))[0]
            case "change_stream":
                return (await value(self.client.change_streams([f.StreamChange(**request)], **deadline)))[0]
            case "get_stream":
                return (await value(self.client.get_streams([request["id"]], **deadline)))[0]
            case "change_account_state" | "refund_transaction":
                if "original_key" in request:
                    request["original_id"] = f.ByKey(request.pop("original_key"))
                try:
                    return await value(method(**request, **deadline))
                except f.Declined as decline:
                    return decline.result
            case "list_statement":
                page = await value(self.client.list_statement_page(**request))
                return {"rows": await rows(method(**request)), "summary": page.summary}
            case "pay_keyed":
                request["metadata"] = request["payment"].get("metadata")
                return method(payment=named_payment(request.pop("payment")), **request, **deadline)
            case "assess":
                return method(map(named_payment, request.pop("payments")), **request, **deadline)
            case "observe":
                return method(
                    [(it["transfer_id"], context(it)) for it in request.pop("payments")], **request, **deadline
                )
            case "report":
                return self.client.report_fraud(debit=request.pop("debit_account", ""), **request, **deadline)
            case "payouts_create" | "payouts_get" | "payouts_cancel" | "payouts_list":
                return payouts(op.removeprefix("payouts_"), **request, **deadline)
            case "pay":
                transfer = f.Transfer(**fields(request.pop("item"), f.TransferFlag))
                payment = f.Payment(transfer, in_doubt=request.pop("resumed", False))
                return method(self.payments.setdefault(transfer.id, payment), **request, **deadline)
            case "concurrent":
                return together([self.respond(call) for call in request["calls"]])
            case "load":
                return self.load(**request)
        raise ValueError(f"unknown op {op}")

    async def meter(self, charges: Sequence[Json] = (), end: str = "", **request: Any) -> Json:
        calls: list[f.MeteredCall] = []

        async def work(call: f.MeteredCall) -> None:
            calls.append(call)
            for charge in charges:
                call.charge(**charge)
            if end == "fail":
                raise WorkError
            if end == "cancel" and ASYNC:
                asyncio.current_task().cancel()
                await asyncio.Event().wait()
            if end == "cancel":
                raise KeyboardInterrupt

        async def metered() -> None:
            if ASYNC:
                async with self.client.meter(**request) as call:
                    await work(call)
            else:
                with self.client.meter(**request) as call:
                    await work(call)

        try:
            await (asyncio.create_task(metered()) if ASYNC else metered())
        except (f.FarthingError, ValueError, TypeError, WorkError, asyncio.CancelledError, KeyboardInterrupt) as error:
            return {"ran": bool(calls), "failure": failure(error)}
        return {"ran": True, "result": calls[0].result}

    async def load(
        self, mode: str, count: int, callers: int, batch: int, debit: str, credit: str, ledger: int, first: int
    ) -> Json:
        starts = iter(range(first, first + count, batch))
        payer, payee = UUID(debit).int, UUID(credit).int
        send = getattr(self.client, f"create_{mode}")

        async def caller() -> tuple[int, int]:
            ok = resent = 0
            for start in starts:
                numbers = range(start, start + batch)
                if mode == "transfers":
                    items = [f.Transfer(number, payer, payee, 1, ledger=ledger, code=1) for number in numbers]
                else:
                    items = [f.Transaction(f"load-{it}", [f.Leg.transfer(debit, credit, "0.01")]) for it in numbers]
                while True:
                    try:
                        ok += sum(map(bool, await send(items) if ASYNC else send(items)))
                        break
                    except (f.UnknownOutcome, f.NotReachable, f.Overloaded, f.DeadlineExceeded):
                        resent += 1
            return ok, resent

        begun = time.monotonic()
        ok, resent = map(sum, zip(*await together([caller() for _ in range(callers)]), strict=True))
        return {"ok": ok, "failed": count - ok, "resent": resent, "seconds": time.monotonic() - begun}


async def main() -> None:
    driver = Driver()
    for line in sys.stdin:
        print(json.dumps(await driver.respond(json.loads(line)), default=shown), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
