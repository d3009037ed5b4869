"""The console in a real browser: what a person sees, with a mouse and without, by day and by night.

FARTHING_BIN names the tool, beside which farthing-node lies; FARTHING_BROWSER a Chromium, without which these tests are skipped.
REWRITE_IMAGES=1 makes the pictures of docs/images again.
"""

from __future__ import annotations

import json
import os
import pathlib
import shutil
import subprocess
import threading
import time

import pytest

sync_api = pytest.importorskip("playwright.sync_api")

ROOT = pathlib.Path(__file__).resolve().parents[3]
TOOL = os.environ["FARTHING_BIN"]
# The headless shell comes first, because it needs far less CPU for each window.
BROWSERS = ["chromium-headless-shell", "chromium", "google-chrome"]
BROWSER = os.environ.get("FARTHING_BROWSER") or next(filter(None, map(shutil.which, BROWSERS)), None)
WIDE = {"width": 1280, "height": 900}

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
        console = [*self.command, "console", "--backups", backups, "--rails", str(rails)]
        self.address = self.start(console).stdout.readline().strip()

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
                how = ["--amount", str(amount), "--currency", "EUR", "--rail", rail]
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


@pytest.fixture
def page(browser, ledger):
    context = browser.new_context(color_scheme="light", viewport=WIDE)
    page = context.new_page()
    wrong: list[str] = []
    page.on("pageerror", lambda error: wrong.append(str(error)))
    page.on("console", lambda message: wrong.append(message.text) if message.type == "error" else None)
    page.goto(ledger.address)
    yield page
    context.close()
    assert not wrong, wrong


def shown(page, name: str, tmp_path: pathlib.Path) -> None:
    """A picture that is not blank; it is that of the documentation."""
    path = (ROOT / "docs/images" if os.environ.get("REWRITE_IMAGES") else tmp_path) / f"{name}.png"
    page.screenshot(path=path)
    assert path.stat().st_size > 20_000, "next to nothing is on it"


def colour(page, of: str) -> int:
    """How light the background or the text is, 0 to 765."""
    text = page.evaluate(f"getComputedStyle(document.body).{of}")
    return sum(int(part) for part in text[text.index("(") + 1 : text.index(")")].split(",")[:3])


def test_the_overview_is_live(page, ledger, tmp_path):
    page.get_by_role("heading", name="Nodes").wait_for()
    assert page.locator("#nodes tr").count() == 3
    # The chart has a line once the payments of some seconds have come.
    paying = threading.Thread(target=ledger.run, args=("bench", "--rate", "2000", "--callers", "100", "--duration", "4s"))
    paying.start()
    page.wait_for_function("document.querySelector('#chart-rate canvas') !== null", timeout=20_000)
    before = page.locator("dl").first.inner_text()
    page.wait_for_function("before => document.querySelector('dl').innerText !== before", arg=before, timeout=20_000)
    paying.join()
    shown(page, "console", tmp_path)


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_the_colours_follow_the_system(page: sync_api.Page, scheme: str) -> None:
    page.emulate_media(color_scheme=scheme)
    page.reload()
    page.locator("#chart-rate canvas").wait_for()
    background, text = colour(page, "backgroundColor"), colour(page, "color")
    assert (background > text) == (scheme == "light"), "light by day, dark by night"
    assert abs(background - text) > 300, "hard to read"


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
    page.get_by_role("heading", name="Transfers").wait_for()
    page.locator("#chart-balance canvas").wait_for(timeout=10_000)
    page.set_viewport_size({"width": 1280, "height": 800})
    amount = page.get_by_role("columnheader", name="Amount").bounding_box()
    assert amount["x"] + amount["width"] <= 1280


def test_backups_are_shown(page):
    page.get_by_role("link", name="Backups").click()
    page.locator("#backups tr").first.wait_for()
    assert "20,000" in page.locator("#backups").inner_text()


def test_payments_that_need_somebody_come_first(page, tmp_path):
    page.get_by_role("link", name="Payouts").click()
    rows = page.locator("#payments tbody tr")
    assert "failed" in rows.first.inner_text()
    shown(page, "console-payments-out", tmp_path)
    page.get_by_role("link", name="Awaiting attempt").click()
    page.get_by_role("link", name="Show all").wait_for()
    assert "failed" not in page.locator("#payments tbody").inner_text()
    page.go_back()
    # By its id, which the transfer has too that keeps its money.
    page.get_by_role("searchbox").fill(rows.first.get_by_role("link").inner_text())
    page.keyboard.press("Enter")
    page.get_by_role("heading", name="Payout ").wait_for()
    history = page.locator("#history").inner_text()
    assert "invalid destination" in history and "ended and refunded" in history
    assert "farthing payout retry" in page.locator("main").inner_text()
    money = page.locator("#transfers").inner_text()
    words = ("hold voided", "void\t", "Funds in bank account overseas", CUSTOMERS)
    assert [money.count(word) for word in words] == [2, 2, 2, 2], money


def test_pools_stand_against_their_bands_and_a_stop_is_seen(page, ledger, tmp_path):
    page.get_by_role("link", name="Treasury").click()
    # What was seen is kept for some seconds, also by those who were here before.
    patient(lambda: page.reload() and page.get_by_role("alert").count() == 0)
    pools = {row.locator("td").first.inner_text(): row for row in page.locator("#pools tr").all()}
    assert len(pools) == 5 and pools["instant"].locator("svg").get_attribute("aria-label") == "within its band"
    assert "200.00 EUR under its lowest balance" in pools["cards"].inner_text()
    assert "no route reaches it" in page.locator("#plan").inner_text()
    assert page.locator("#moves tr").count() == 3
    assert "1.05 EUR of 5.00 EUR" in page.locator("main").inner_text()
    shown(page, "console-treasury", tmp_path)
    ledger.run("treasury", "stop", "the auditors are here")
    try:
        # The page renews itself.
        page.get_by_role("alert").get_by_text("the auditors are here").wait_for(timeout=15_000)
    finally:
        ledger.run("treasury", "resume")


def test_rails_show_what_lies_there_and_what_they_take(page):
    page.get_by_role("link", name="Rails").click()
    rows = [row.locator("td").all_inner_texts() for row in page.locator("#accounts tr").all()]
    accounts = {row[0]: row for row in rows}
    assert set(accounts) == {"instant", "overseas", "partner"}
    # 8,000 were brought there, of which two payments and their fees are gone.
    assert "7888.10 EUR" in accounts["instant"], accounts
    assert accounts["instant"][-1] == "0 times" != accounts["partner"][-1]
    assert "0.20 EUR up to 1000.00 EUR; then 0.15 EUR and 0.01%" in page.locator("#terms").inner_text()


def test_service_accounts_are_labelled(page, ledger):
    for path in ("accounts?ledger=978", "reports?ledger=978&group=Account", "transfers?ledger=978"):
        page.goto(ledger.address.split("?")[0] + path)
        links = set(page.locator("main a").all_inner_texts())
        assert {"Payouts in transit", "Rail fees"} <= links, path
        assert "Funds in bank account partner" in links, path


def test_events_come_by_themselves(page, ledger):
    page.get_by_role("link", name="Events").click()
    page.locator("#events tr").first.wait_for()
    before = int(page.locator("#newest").inner_text().replace(",", ""))
    number = str(before % 4_000_000_000)
    ledger.run("ledger", "create", number, "--currency", "XTS", "--scale", "2")
    # Others may come first: payments that wait write records.
    page.locator("#events").get_by_text(f"{number} XTS with 2 decimals").first.wait_for(timeout=30_000)
    newest = "before => Number(document.querySelector('#newest').innerText.replaceAll(',', '')) > before"
    page.wait_for_function(newest, arg=before, timeout=30_000)


def test_it_fits_a_telephone(browser, ledger):
    page = browser.new_context(viewport={"width": 390, "height": 844}).new_page()
    page.goto(ledger.address)
    for name in [None, "Transactions", "Streams", "Reports", "Search", "Payouts", "Treasury", "Rails"]:
        if name:
            page.get_by_role("navigation").get_by_role("link", name=name).click()
        page.get_by_role("heading", name=name or "Nodes", exact=True).first.wait_for()
        assert page.evaluate("document.documentElement.scrollWidth <= window.innerWidth"), f"{name} scrolls sideways"
    page.context.close()


def test_seven_tabs_open_and_say_when_they_are_old(browser, ledger):
    """A browser has six connections to a place, for all its tabs."""
    context = browser.new_context()
    page = context.new_page()
    page.goto(ledger.address)
    for place in ["payments", "treasury", "rails"] * 2:
        page = context.new_page()
        page.goto(ledger.address.split("?")[0] + place)
    ledger.run("cluster", "pause", "all")
    try:
        page.locator(".old").wait_for(timeout=60_000)
    finally:
        ledger.run("cluster", "resume", "all")
    page.locator(".old").wait_for(state="detached", timeout=60_000)
    context.close()
