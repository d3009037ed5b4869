"""Runs the example with crashes, and shows that its audit detects damage. FARTHING_EXAMPLE_CALLS adds a long run."""

import hmac
import json
import os
import re
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from decimal import Decimal
from pathlib import Path

import pytest
from farthing import Client, Leg, Refused
from metered.calls import Calls
from metered.settings import PROMOTIONS, PROVIDER, REVENUE, STRIPE
from simulation import audit
from simulation.__main__ import VICTIMS
from simulation.bank import Bank
from simulation.customers import Customers
from simulation.stack import ENVIRONMENT, EXAMPLE, PROVIDER_IBAN, SCHEDULE, Stack, endpoints, farthing
from tests.reports import check_reports

ENVIRONMENT["PATH"] = f"{Path(os.environ['FARTHING_BIN']).parent}:{os.environ['PATH']}"
SHORT = 1_000
CALLS = int(os.environ.get("FARTHING_EXAMPLE_CALLS", SHORT))


def simulate(directory: Path, calls: int) -> Path:
    command = [sys.executable, "-m", "simulation", directory, f"--calls={calls}", "--kill"]
    done = subprocess.run(command, cwd=EXAMPLE, env=ENVIRONMENT, capture_output=True, text=True)
    print(done.stdout, done.stderr)
    # The summary of a test run shows only a message's first line.
    assert done.returncode == 0, " ".join(done.stderr.split())[-800:]
    assert "and the bank agree" in done.stdout
    assert set(re.findall(r"Killing the (\w+)", done.stdout)) == set(VICTIMS)
    assert int(re.findall(r"(\d+) of them after a low-balance notice", done.stdout)[0]) >= 8
    return directory


@pytest.fixture(scope="module")
def month(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    directory = simulate(tmp_path_factory.mktemp("example") / "month", SHORT)
    try:
        farthing(directory, "cluster", "up")
        yield directory
    finally:
        farthing(directory, "cluster", "down")


def test_a_month_with_crashes(request: pytest.FixtureRequest, tmp_path: Path) -> None:
    directory = request.getfixturevalue("month") if CALLS == SHORT else simulate(tmp_path / "month", CALLS)
    results = Counter("paid" if audit.is_cost(result) else result for _, result in audit.read_log(directory))
    assert results.total() == CALLS and results["paid"] > CALLS / 2
    assert results["risk_denied"] == len(range(50, CALLS, 100))
    assert results["monthly_limit"] > 0
    assert set(results) <= {"paid", "risk_denied", "monthly_limit", "exceeds_credits"}
    assert "Expired or revoked credit" in (directory / "statements/customers-dormant.csv").read_text()
    farthing(directory, "cluster", "up")
    try:
        check_reports(directory)
    finally:
        if CALLS != SHORT:
            farthing(directory, "cluster", "down")


@pytest.mark.parametrize(
    ("files", "pattern", "replacement", "finding"),
    [
        ("requests.log", r'("cost": "[\d.]+)', r"\g<1>1", "request log and ledger"),
        ("requests.log", r'(.*/call-0".*\n)+', "", "request log and ledger"),
        ("events/*.ndjson", r'.*:cost".*\n', "", "sink and ledger"),
        ("events/*.ndjson", r'.*:cost".*\n', r"\g<0>\g<0>", "sink and ledger"),
        ("bank/inbox/statement.xml", r'<Ntry><Amt Ccy="EUR">', r"\g<0>1", "bank statement and ledger"),
        ("bank/inbox/statement.xml", r'CLBD.*?"EUR">', r"\g<0>1", "bank balance"),
        ("bank/collected/*", r"(?s)<CdtTrfTxInf>.*</CdtTrfTxInf>", r"\g<0>\g<0>", "SEPA files"),
        ("stripe.csv", r",2000,0", ",2001,0", "Stripe report and ledger"),
        ("statements/customers-team-1.csv", r".*Calls.*\n", "", "statement of customers:team-1"),
    ],
)
def test_the_audit_detects_a_damaged_file(
    month: Path, files: str, pattern: str, replacement: str, finding: str
) -> None:
    file = min(month.glob(files))
    original = file.read_bytes()
    try:
        file.write_text(re.sub(pattern, replacement, original.decode(), count=1))
        differences = list(audit.check(month))
    finally:
        file.write_bytes(original)
    assert differences and all(line.startswith(finding) for line in differences), differences


def test_the_roles_are_narrow(month: Path) -> None:
    for role, debit, credit, amount in [
        ("meter", PROMOTIONS, REVENUE, "0.01"),
        ("meter", PROVIDER, REVENUE, "0.01"),
        ("meter", "customers:team-1", REVENUE, "1.01"),
        ("wallets", "customers:team-1", REVENUE, "0.01"),
        ("meter", STRIPE, "customers:team-1", "0.01"),
        ("cards", REVENUE, STRIPE, "0.01"),
        ("cards", STRIPE, PROVIDER, "0.01"),
        ("finance", PROVIDER, "customers:team-1", "0.01"),
        ("onboarding", PROVIDER, REVENUE, "0.01"),
    ]:
        with Client(endpoints(month), identity=month / f"cluster/certs/client-{role}", deadline_s=60) as client:
            with pytest.raises(Refused, match="PERMISSION_DENIED"):
                client.transact("forbidden", Leg.transfer(debit, credit, amount))


def test_only_onboarding_sets_the_payee(month: Path) -> None:
    redirect = ["payee", "set", PROVIDER, "--to=Other", "--to-account=NL91ABNA0417164300"]
    reschedule = ["payout", "schedule", "delete", SCHEDULE]
    for role, command in [("finance", redirect), ("worker", redirect), ("onboarding", reschedule)]:
        with pytest.raises(RuntimeError, match="PERMISSION_DENIED"):
            farthing(month, f"--identity={month}/cluster/certs/client-{role}", *command)
    payee = json.loads(farthing(month, "-o", "json", "payee", "get", PROVIDER))
    assert (payee["payee_account"], payee["changed_by"]) == (PROVIDER_IBAN, "client/onboarding")


# The last test of `month`, because a transfer cannot be undone.
def test_the_audit_detects_a_stray_transfer(month: Path) -> None:
    assert list(audit.check(month)) == []
    farthing(month, "transfer", "create", "--debit=customers:dormant", f"--credit={REVENUE}", "--amount=0.000001")
    command = [sys.executable, "-m", "simulation.audit", month]
    done = subprocess.run(command, cwd=EXAMPLE, env=ENVIRONMENT, capture_output=True, text=True)
    assert done.returncode == 1
    for finding in ["request log and ledger", "sink and ledger", "statement of customers:dormant"]:
        assert finding in done.stderr


def test_repeats_and_bad_requests_charge_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    bank = Bank(tmp_path / "bank")
    with closing(Stack(tmp_path)) as stack:
        stack.up()
        customers = Customers(stack, bank, SHORT)
        customers.sign_up()
        token = customers.tokens["team-1"]

        def funds() -> tuple[Decimal, Decimal]:
            wallet = customers.request("/wallet", token)
            return Decimal(wallet["cash"]), Decimal(wallet["credit"])

        bank.deposit("promotions", Decimal(1), stack.farthing("bank", "reference", PROMOTIONS))
        bank.deposit("team-1", Decimal("0.01"), customers.request("/wallet", token)["deposit_reference"])
        stack.wait_for("the bonus", lambda: funds() == (Decimal("0.01"), Decimal("0.001")))

        # Credit pays 0.001 of this call, and cash the rest.
        call = {"text": "debit credit Debit", "device": "laptop"}
        for _ in range(2):
            reply = customers.request("/keywords", token, call, "paid")
            assert reply == {"keywords": ["credit", "debit"], "cost": "0.001474"}
        for status, *request in [
            (409, "/keywords", token, call | {"text": "other words other"}, "paid"),
            (402, "/keywords", token, call | {"text": "a " * 20}, "long"),
            (400, "/keywords", token, {"text": " ", "device": "stolen"}, "blank"),
            (402, "/keywords", token, {"text": "a", "device": "stolen"}, "cheapest"),
            (400, "/keywords", token, call, "a/b"),
            (400, "/keywords", token, call | {"text": 7}, "bad"),
            (400, "/keywords", token, call | {"text": "\ud800"}, "bad"),
            (400, "/keywords", token, ["text"], "bad"),
            (401, "/keywords", token.replace("team-1", "team-2"), call, "bad"),
            (401, "/customers", token, {"name": "other"}),
        ]:
            reply = stack.wait_for("a response", lambda request=request: customers.api.request(*request))
            assert reply[0] == status, (request, reply)

        leg = {"id": "1", "credit_account_name": "customers:team-1", "amount": "1"}
        body = json.dumps([{"data": {"kind": "deposit.credited", "legs": [leg]}}])
        for secret, sent_at in [("wrong", int(time.time())), (stack.settings["METERED_WEBHOOK_SECRET"], 1)]:
            signature = hmac.new(secret.encode(), f"{sent_at}.{body}".encode(), "sha256").hexdigest()
            headers = {"Farthing-Timestamp": str(sent_at), "Farthing-Signature": f"v1={signature}"}
            with closing(customers.api.connection) as connection:
                connection.request("POST", "/webhook", body, headers)
                assert connection.getresponse().status == 401

        for body in ["[" * 100_000, "1" * 5_000]:
            with closing(customers.api.connection) as connection:
                connection.request("POST", "/keywords", body, {"Authorization": f"Bearer {token}"})
                assert connection.getresponse().status == 400

        assert funds() == (Decimal("0.009526"), 0)
        with audit.connect(tmp_path) as client:
            balances = [account.balance for account in client.get_accounts([PROVIDER, REVENUE, PROMOTIONS])]
        assert balances == [Decimal("0.0010318"), Decimal("0.0004422"), Decimal("0.999")]

        # A call that is in flight when its wallet is frozen is billed, and the next one is declined.
        def freeze_during_the_work(words: list[str]) -> list[str]:
            stack.farthing("account", "freeze", "customers:team-1")
            return words

        monkeypatch.setattr("metered.calls.find_keywords", freeze_during_the_work)
        for name, value in stack.settings.items():
            monkeypatch.setenv(name, value)
        meter = Calls()
        with meter.client:
            meter.serve("team-1", "in-flight", "debit", "laptop")
        assert customers.request("/keywords", token, call, "frozen") == {"error": "debit_account_already_closed"}
        assert funds() == (Decimal("0.008789"), 0)

        stack.farthing("account", "close", "customers:team-2")
        closed = customers.request("/keywords", customers.tokens["team-2"], call, "closed")
        assert closed == {"error": "debit_account_already_closed"}
