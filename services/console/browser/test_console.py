"""The console in a real browser: what a person sees, with a mouse and without, by day and by night.

FARTHING_BIN names the tool, beside which farthing-node lies; FARTHING_BROWSER a Chromium, without which these tests are skipped.
REWRITE_IMAGES=1 makes the pictures of docs/images again.
"""

from __future__ import annotations

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import time

import pytest

sync_api = pytest.importorskip("playwright.sync_api")

from browsing import DESKTOP, HURRY, assert_usable, cells, figures, find, follow, heading, table

ROOT = pathlib.Path(__file__).resolve().parents[3]
TOOL = os.environ["FARTHING_BIN"]
# The headless shell comes first, because it needs far less CPU for each window.
BROWSERS = ["chromium-headless-shell", "chromium", "google-chrome"]
BROWSER = os.environ.get("FARTHING_BROWSER") or next(filter(None, map(shutil.which, BROWSERS)), None)

# One rail that works, one whose payees do not exist, and one that nobody can reach.
RAILS = "".join(
    f"""
[[rail]]
name = "{name}"
adapter = "simulated"
settings = {{ conditions = [{{ latency_ms_p50 = 5, latency_ms_p99 = 20, fee = [{{ fixed = 20 }}], {conditions} }}] }}
[rail.currencies.EUR]
amount_max = 100_000_00
fee = [{{ up_to = 1_000_00, fixed = 20 }}, {{ fixed = 15, bps = 1 }}]
"""
    for name, conditions in [
        ("instant", "success_rate = 1.0"),
        ("overseas", "success_rate = 0.0, failures = { invalid_destination = 1 }"),
        ("partner", "outage = true"),
    ]
)
BANK, CUSTOMERS, CARDS = (f"00000000-0000-0000-0000-00000097800{number}" for number in (1, 2, 3))

pytestmark = pytest.mark.skipif(BROWSER is None, reason="no Chromium: apt-get install chromium, or set FARTHING_BROWSER")
# Nodes that set little of the disk aside, as those of the other tests.
SMALL = {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}


class Ledger:
    """Three nodes with some payments, and the console."""

    def __init__(self, directory: pathlib.Path):
        self.command = [TOOL, "--dir", str(directory)]
        self.directory = directory
        self.processes: list[subprocess.Popen] = []

    def begin(self) -> None:
        directory = self.directory
        self.run("cluster", "up")
        self.run("import", str(ROOT / "cluster/sample/payments.csv"))
        backups = str(directory.parent / "backups")
        self.run("backup", "create", backups)
        rails = directory.parent / "rails.toml"
        rails.write_text(RAILS)
        self.pay_out(rails, directory.parent / "rules.toml")
        self.open_console("--backups", backups, "--rails", str(rails))

    def open_console(self, *flags: str) -> None:
        self.address = self.start([*self.command, "console", *flags]).stdout.readline().strip()

    def start(self, command: list[str]) -> subprocess.Popen:
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.processes.append(process)
        return process

    def run(self, *arguments: str) -> str:
        done = subprocess.run(
            [*self.command, *arguments], capture_output=True, text=True, timeout=120, env=os.environ | SMALL
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    def json(self, line: str):
        return json.loads(self.run("-o", "json", *shlex.split(line)))

    def decline(self, line: str) -> None:
        done = subprocess.run([*self.command, *shlex.split(line)], capture_output=True, text=True, timeout=60)
        assert done.returncode != 0 and "exceeds_credits" in done.stdout + done.stderr, done

    def member(self, name: str, grant: str) -> str:
        """The API key of a new client with its own role and key space."""
        self.run("role", "set", name, grant)
        self.run("role", "assign", f"client/{name}", name, "--key-space", name)
        return self.json(f"api-key create client/{name}")["key"]

    def pay_out(self, rails: pathlib.Path, rules: pathlib.Path) -> None:
        """Payments that go well and payments that do not, over rails to which the treasury has brought money."""
        self.run("ledger", "create", "978", "--currency", "EUR", "--scale", "2")
        for account in (BANK, CUSTOMERS, CARDS):
            self.run("account", "create", "--id", account, "--ledger", "978", "--code", "1")
        for place, amount in ((BANK, "50000"), (CARDS, "300")):
            deposit = ["--debit", place, "--credit", CUSTOMERS, "--amount", amount, "--ledger", "978", "--code", "1"]
            self.run("transfer", "create", *deposit)
        self.start([*self.command, "payout", "run", "--rails", str(rails)])
        accounts = ["-o", "json", "account", "list", "--code", "60003"]
        patient(lambda: len(json.loads(self.run(*accounts))) == 3)
        # No way leads to the last of them.
        places = [("bank", BANK, 1_000_00, 10_000_00, 30_000_00), ("cards", CARDS, 500_00, 800_00, 1_500_00)]
        for name, account in zip(["instant", "overseas", "partner"], json.loads(self.run(*accounts)), strict=True):
            places.append((name, account["id"], 2_000_00, 8_000_00, 12_000_00))
        pools = "".join(
            f"""
[[pools]]
id = "{name}"
account = "{account}"
currency = "EUR"
lowest = {lowest}
target = {target}
highest = {highest}
"""
            for name, account, lowest, target, highest in places
        )
        ways = "".join(
            f"""
[[ways]]
from = "bank"
to = "{name}"
rail = "books"
most = 100_000_00
fee = 35
"""
            for name, *_ in places[2:]
        )
        rules.write_text(f"limits = {{ cost_per_day = {{ EUR = 5_00 }}, cool_down_s = 1 }}\n{pools}{ways}")
        self.run("treasury", "rules", str(rules))
        self.run("treasury", "run", "--once")
        payees = ["Bakery Lindt", "City Power", "Studio Nord", "Anna Berg", "Hotel Post", "J. Okafor"]
        # The two that fail need their own accounts, because a failure suspends its account.
        accounts = {250: "BE68539007547034", 31.20: "NL91ABNA0417164300"}
        for rail, amounts in {"instant": [12.50, 99], "overseas": [250, 31.20], "partner": [1200, 75]}.items():
            for amount in amounts:
                account = accounts.get(amount, "DE89370400440532013000")
                to = ["--to", payees.pop(), "--to-account", account, "--remittance", "invoice 2041"]
                how = ["--amount", str(amount), "--currency", "EUR", "--rail", rail, "--key", f"payout-{amount}"]
                self.run("payout", "create", "--from", CUSTOMERS, *to, *how)
        patient(lambda: len(json.loads(self.run("-o", "json", "payout", "list", "--status", "failed"))) == 2)

    def end(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        subprocess.run([*self.command, "cluster", "kill", "all"], capture_output=True, timeout=60)


@pytest.fixture(scope="module")
def ledger(tmp_path_factory):
    ledger = Ledger(tmp_path_factory.mktemp("console") / "cluster")
    try:
        ledger.begin()
        yield ledger
    finally:
        ledger.end()


def patient(condition, seconds: int = 30) -> None:
    """Waits until it holds."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, "it does not come to that"
        time.sleep(0.1)


@pytest.fixture(scope="module")
def browser():
    with sync_api.sync_playwright() as playwright:
        # In a container there is no user namespace for the browser's own sandbox.
        browser = playwright.chromium.launch(executable_path=BROWSER, args=["--no-sandbox", "--disable-gpu"])
        yield browser
        browser.close()


@pytest.fixture(scope="module")
def context(browser, ledger):
    context = browser.new_context(color_scheme="light", viewport=DESKTOP, base_url=ledger.address.split("?")[0])
    yield context
    context.close()


@pytest.fixture
def page(context, ledger):
    page = context.new_page()
    page.add_init_script(HURRY)
    wrong: list[str] = []
    page.on("pageerror", lambda error: wrong.append(str(error)))
    page.on("console", lambda message: "Security Policy" in message.text and wrong.append(message.text))
    page.goto(ledger.address)
    yield page
    for tab in context.pages:
        tab.close()
    assert not wrong, wrong


def shown(page, name: str, tmp_path: pathlib.Path) -> None:
    """A picture that is not blank; it is that of the documentation."""
    path = (ROOT / "docs/images" if os.environ.get("REWRITE_IMAGES") else tmp_path) / f"{name}.png"
    page.screenshot(path=path)
    assert path.stat().st_size > 20_000, "next to nothing is on it"


def test_the_cluster_page_is_live(page, ledger):
    follow(page, "Cluster")
    assert len(cells(page, "#nodes")) == 3
    before = figures(page)["Accounts"]
    ledger.json("account create --ledger 978 newcomer")
    patient(lambda: figures(page)["Accounts"] != before)
    assert page.locator(".chart polyline").count() >= 2


def test_the_colours_follow_the_system(page):
    for scheme, background in [("light", "rgb(255, 255, 255)"), ("dark", "rgb(20, 23, 29)")]:
        page.emulate_media(color_scheme=scheme)
        sync_api.expect(page.locator("body")).to_have_css("background-color", background)


def test_an_account_is_found_without_a_mouse(page):
    page.get_by_role("link", name="Accounts").focus()
    page.keyboard.press("Enter")
    page.get_by_role("heading", name="Accounts").wait_for()
    rows = page.locator("main table tbody tr")
    assert rows.count() > 10
    # Everything that can be clicked can be reached by Tab, and is seen to be.
    link = rows.first.get_by_role("link").first
    for _ in range(40):
        page.keyboard.press("Tab")
        if link.evaluate("it => it === document.activeElement"):
            break
    else:
        pytest.fail("Tab does not reach the first account")
    assert link.evaluate("it => getComputedStyle(it).outlineStyle !== 'none'"), "focus cannot be seen"
    page.keyboard.press("Enter")
    page.get_by_role("heading", name="Recent payments").wait_for()


def test_backups_are_shown(page):
    follow(page, "Backups")
    assert "20,000" in page.locator("#backups").inner_text()


def test_payouts_that_need_an_operator_come_first(page, tmp_path):
    follow(page, "Payouts")
    follow(page, "Failed")
    assert table(page, "#payouts", "Amount") == [("31.20",), ("250.00",)]
    follow(page, "Open")
    assert table(page, "#payouts", "Status")[:2] == [("Failed",)] * 2
    shown(page, "console-payments-out", tmp_path)
    follow(page, "Waiting to be sent")
    assert ("Failed",) not in table(page, "#payouts", "Status")


def test_the_key_of_a_failed_payout_leads_to_its_status_and_remedy(page, ledger):
    find(page, "payout-250")
    assert heading(page) == "250.00 EUR Failed"
    sync_api.expect(page.locator(".timeline")).to_contain_text("Invalid destination on overseas")
    assert ("Payout: hold, voided", CUSTOMERS) in table(page, "#transfers", "Type", "From")
    assert_usable(page)
    resume, retry, _ = (text.removeprefix("farthing ") for text in page.locator(".banner code").all_inner_texts())
    refused = subprocess.run([*ledger.command, *retry.split()], capture_output=True, text=True, timeout=60)
    assert "suspended" in refused.stderr
    ledger.run(*resume.split())
    ledger.run(*retry.split())


def test_pools_stand_against_their_bands(page, tmp_path):
    follow(page, "Treasury")
    pools = {row.locator("td").first.inner_text(): row for row in page.locator("#pools tr").all()}
    assert len(pools) == 5 and pools["instant"].locator("svg").get_attribute("aria-label") == "within its band"
    assert "200.00 EUR under its lowest balance" in pools["cards"].inner_text()
    assert "no route reaches it" in page.locator("#plan").inner_text()
    assert page.locator("#moves tr").count() == 3
    assert "1.05 EUR of 5.00 EUR" in page.locator("main").inner_text()
    shown(page, "console-treasury", tmp_path)


def test_rails_show_what_lies_there_and_what_they_take(page):
    page.get_by_role("link", name="Rails").click()
    rows = [row.locator("td").all_inner_texts() for row in page.locator("#accounts tr").all()]
    accounts = {row[0]: row for row in rows}
    assert set(accounts) == {"instant", "overseas", "partner"}
    # 8,000 were brought there, of which two payments and their fees are gone.
    assert "7,888.10 EUR" in accounts["instant"], accounts
    assert accounts["instant"][-1] == "0 times" != accounts["partner"][-1]
    assert "0.20 EUR up to 1,000.00 EUR; then 0.15 EUR and 0.01%" in page.locator("#terms").inner_text()


def test_service_accounts_are_labelled(page, ledger):
    for path in ("accounts?ledger=978", "reports?ledger=978&group=Account", "transfers?ledger=978"):
        page.goto(ledger.address.split("?")[0] + path)
        links = set(page.locator("main a").all_inner_texts())
        assert {"Payouts in transit", "Rail fees"} <= links, path
        assert "Funds in bank account partner" in links, path


def test_events_come_by_themselves_and_in_words(page, ledger):
    follow(page, "Events")
    ledger.run("ledger", "create", "963", "--currency", "XTS", "--scale", "2")
    page.locator("#events").get_by_text("963 XTS with 2 decimals").wait_for(timeout=30_000)
    kinds = {kind for (kind,) in table(page, "#events", "Event")}
    assert {"Ledger created", "Payout updated"} <= kinds
    assert not re.search(r"\\x[0-9a-f]{2}", page.locator("#events").inner_text())


def test_every_page_of_operations_is_usable(page):
    paths = ["payouts", "payouts/open", "payouts/cash", "treasury", "rails", "cluster", "events", "edges", "backups"]
    for number, path in enumerate(paths):
        page.emulate_media(color_scheme=["light", "dark"][number % 2])
        assert page.goto(path).ok, path
        assert_usable(page)


def test_live_pages_report_a_loss_of_quorum_and_recover(page, ledger):
    """One console has seven tabs, because a browser has six connections to a host."""
    page.goto("cluster")
    for path in ["payouts/open", "rails", "edges", "cluster", "events", "treasury"]:
        tab = page.context.new_page()
        tab.goto(path)
    ledger.run("treasury", "stop", "the auditors are here")
    # In team mode, every page needs a quorum to check its key.
    key = ledger.member("operator", "read,operate")
    team = ledger.start([*ledger.command, "--deadline", "1s", "console", "--team"]).stdout.readline().strip()
    member, latecomer = page.context.new_page(), page.context.new_page()
    member.add_init_script(HURRY)
    latecomer.add_init_script(HURRY)
    member.goto(team + "cluster")
    member.get_by_label("API key").fill(key)
    follow(member, "Sign in", "button")
    warnings = [page.get_by_text("The cluster is unavailable"), member.get_by_text("No response. This page was last")]
    for node in "12":
        ledger.run("cluster", "pause", node)
    try:
        for warning in warnings:
            warning.wait_for(timeout=60_000)
        assert latecomer.goto(team + "accounts").status == 502
    finally:
        ledger.run("cluster", "resume", "all")
    for warning in warnings:
        warning.wait_for(state="detached", timeout=60_000)
    latecomer.locator("#accounts").wait_for(timeout=60_000)
    tab.get_by_role("alert").get_by_text("the auditors are here").wait_for(timeout=60_000)
