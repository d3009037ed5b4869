"""Kills the example at random while it serves FARTHING_EXAMPLE_CALLS calls, and compares every record of them."""

import asyncio
import json
import os
import random
import re
import time
from collections import Counter, defaultdict
from decimal import Decimal
from pathlib import Path

import aiohttp
import duckdb
from example_service import EXAMPLE, OPERATOR, Service, request
from farthing import ReportAccounts

CALLS = int(os.environ.get("FARTHING_EXAMPLE_CALLS", 400))
CALLERS = min(max(CALLS // 25, 1), 256)
KILLS = max(5, CALLS // 2_000)
PRICES = {"small": (Decimal("0.00000015"), Decimal("0.0000006")), "large": (Decimal("0.0000025"), Decimal("0.00001"))}
FUNDS = {f"team-{number}": "100" for number in range(8)} | {"capped": "100", "poor": "0.001"}
WORDS = "a bank can debit each fee per token".split()


class Callers:
    """Customers who repeat a call under its id until they get a response. One in 20 hangs up after a token."""

    def __init__(self, service: Service) -> None:
        self.service, self.numbers = service, iter(range(CALLS))
        self.tokens = {name: service.sign_up(name, amount) for name, amount in FUNDS.items()}
        self.models, self.outcomes, self.receipts = {}, {}, {}
        self.is_up = asyncio.Event()

    async def attempt(self, session: aiohttp.ClientSession, name: str, body: dict, leaves: bool) -> str:
        headers = {"Authorization": f"Bearer {self.tokens[name]}"}
        async with session.post("/chat", json=body, headers=headers) as response:
            if response.status != 200:
                assert response.status in (402, 409, 503), await response.text()
                return {402: await response.text(), 409: "interrupted", 503: ""}[response.status]
            if leaves:
                response.close()
                return "left"
            self.receipts[f"call/{name}/{body['id']}"] = json.loads((await response.read()).splitlines()[-1])
            return "answered"

    async def call(self, session: aiohttp.ClientSession) -> None:
        for number in self.numbers:
            chance = random.Random(number)
            name, model = chance.choice(list(FUNDS)), chance.choice(list(PRICES))
            body = {"id": str(number), "model": model, "prompt": " ".join(chance.choices(WORDS, k=number % 9 + 1))}
            key, outcome = f"call/{name}/{number}", ""
            self.models[key] = model
            while not outcome:
                await self.is_up.wait()
                try:
                    outcome = await self.attempt(session, name, body, number % 20 == 7)
                except aiohttp.ClientError:
                    await asyncio.sleep(0.05)
            self.outcomes[key] = outcome

    async def kill(self) -> int:
        """Returns how many logged costs the kills left unsettled."""
        unsettled = 0
        for index in range(KILLS):
            # Each kill has its own part of the run, so that calls are in flight.
            due = CALLS * 0.9 * (index + random.random()) / KILLS
            while len(self.outcomes) < due:
                await asyncio.sleep(0.002)
            await asyncio.sleep(random.uniform(0, 0.01))
            self.service.kill()
            self.is_up.clear()
            holds = {hold.key for hold in self.service.client.list_holds("revenue")}
            [log] = self.service.directory.glob("costs/*.open")
            unsettled += len(holds.intersection(re.findall(r'"key": "(.*?)"', log.read_text())))
            await asyncio.to_thread(self.service.start)
            self.is_up.set()
        return unsettled

    async def run(self) -> int:
        self.is_up.set()
        url, connector = f"http://127.0.0.1:{self.service.port}", aiohttp.TCPConnector(limit=0)
        async with aiohttp.ClientSession(url, connector=connector) as session:
            return (await asyncio.gather(self.kill(), *(self.call(session) for _ in range(CALLERS))))[0]


def recipe_queries(service: Service) -> list[list[tuple]]:
    service.run("farthing", "sink", "run", "file", "--decoded", "--to=events", "--until=now")
    database = duckdb.connect(config={"autoinstall_known_extensions": False})
    database.execute("SET file_search_path = ?", [str(service.directory)])
    recipe = (EXAMPLE.parent / "coding/recipes/duckdb.md").read_text()
    return [database.execute(query).fetchall() for query in re.findall(r"```sql\n(.*?)```", recipe, re.DOTALL)]


def test_money_and_quantities_survive_kills(tmp_path: Path) -> None:
    with Service(tmp_path, nodes=3) as service:
        callers, client, began = Callers(service), service.client, time.monotonic()
        service.ok("/budgets", callers.tokens["capped"], {"model": "large", "amount": "0.002"})
        unsettled = asyncio.run(callers.run())
        seconds, outcomes = time.monotonic() - began, Counter(callers.outcomes.values())
        # A handler whose customer has left may still be running, and a graceful stop waits for it.
        service.process.terminate()
        assert service.process.wait() == 0
        service.start()

        lines = service.logged_costs()
        logged = {line["key"]: {"cost": line["cost"], **line["quantities"]} for line in lines}
        print(f"{CALLS} calls and {KILLS} kills in {seconds:.0f} s: {dict(outcomes)}")
        print(f"{len(logged)} calls were billed, and {unsettled} of them were unsettled at a kill")
        assert len(logged) == len(lines), "a call ran twice"
        assert outcomes.total() == CALLS and outcomes["answered"] > CALLS / 2
        assert set(outcomes) == {"answered", "left", "interrupted", "declined: funds", "declined: limit"}
        assert unsettled or CALLS < 10_000
        assert callers.receipts == {key: logged.get(key) for key in callers.receipts}
        assert not [key for key in logged if callers.outcomes[key].startswith("declined")]

        # Only a call that a kill interrupted before it logged a cost may still hold funds, until its hold expires.
        for hold in list(client.list_holds("revenue")):
            assert hold.key not in logged and callers.outcomes[hold.key] in ("interrupted", "left"), hold
            client.void_call(hold.key)

        refunded = set(list(callers.receipts)[::50])
        for key in refunded:
            _, name, call_id = key.split("/")
            assert request(service.port, "/refunds", OPERATOR, {"customer": name, "id": call_id})[0] == 200

        expected = defaultdict(Counter)
        balances = {f"users:{name}": Decimal(amount) for name, amount in FUNDS.items()}
        balances |= {"bank": -sum(balances.values()), "revenue": Decimal(0)}
        for key, line in logged.items():
            wallet, model = f"users:{key.split('/')[1]}", callers.models[key]
            cost = line["input_tokens"] * PRICES[model][0] + line["output_tokens"] * PRICES[model][1]
            assert cost == Decimal(line["cost"])
            cost = Decimal(0) if key in refunded else cost
            expected[wallet, f"model:{model}"].update(line | {"cost": cost, "calls": 1})
            balances[wallet] -= cost
            balances["revenue"] += cost

        assert {account.name: account.balance for account in client.list_accounts()} == balances
        assert all(account.account.balances.debits_pending == 0 for account in client.list_accounts())

        rows = client.list_usage(ReportAccounts(name_prefix="users:", group_by="account"), spender_prefix="model:")
        report = {
            (row.group, row.spender): {"calls": row.transaction_count, "cost": row.debits, **row.quantities}
            for row in rows
            if row.spender
        }
        assert report == expected

        trial_balance, usage = recipe_queries(service)
        assert {name: credit - debit for _, name, debit, credit in trial_balance} == balances
        surplus = Counter()
        for wallet, _, name, total in usage:
            surplus[wallet, name] += total
        for (wallet, _), sums in expected.items():
            surplus.subtract({(wallet, name): sums[name] for name in ("input_tokens", "output_tokens")})
        assert not any(surplus.values()), surplus
        service.run("farthing", "verify")
