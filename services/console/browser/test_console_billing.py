"""Payments, customers and finance in a real browser. See test_console.py for the settings."""

import re
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import pytest
import test_console
from browsing import DESKTOP, PHONE, assert_usable, cells, export, figures, find, follow, heading, table
from farthing import ByKey, Client, Leg, Transaction
from playwright.sync_api import expect
from test_console import Ledger, patient, shown

pytestmark = test_console.pytestmark
browser, context, page = test_console.browser, test_console.context, test_console.page

# Text that means something in HTML and in an address.
BATCH = "<b>a&b=c #1+é"
RAILS = """
[[rail]]
name = "standard"
adapter = "simulated"
currencies.USD = { amount_max = 500000, fee = [{ fixed = 20 }] }
settings = { bank_account = "main", conditions = [{ success_rate = 1.0, fee = [{ fixed = 20 }] }] }
"""
TIME = r"\d{1,2} [A-Z][a-z]{2} \d{4}, \d\d:\d\d:\d\d UTC"
ADA = "--debit users:ada --credit revenue"
HOLD = Leg.hold("users:ada", "revenue", "0.01", timeout_s=600)
BOOKS = f"""
ledger create 840 --currency USD --scale 6
account create --ledger 840 bank
account create --ledger 840 promotions
account create --ledger 840 revenue
account create --ledger 840 revenue-share
wallet create --ledger 840 users:ada --metadata plan=pro
wallet create --ledger 840 users:eve
wallet create --ledger 840 users:tim
wallet create --ledger 840 providers:kim
wallet create --ledger 840 providers:lee
credit grant users:eve --from promotions --amount 5.002 --payee revenue --expires-in 3s --key trial
transaction create --key eve-1 --debit users:eve --credit revenue --amount 0.002
transaction create --key tim-top-up --debit bank --credit users:tim --amount 0.006
hold create --key tim-1 --debit users:tim --credit revenue --amount 0.005
transaction create --key ada-top-up --description 'Card top-up' --debit bank --credit users:ada --amount 2500
transaction create --key partner --debit bank --credit revenue-share --amount 7
limit set users:ada --per month --amount 1500
limit set users:ada --per day --amount 2 --spender key:ci
transaction create --key batch-1 {ADA} --amount 1200 --description 'Batch job' --quantity input_tokens=4000000 \
    --share providers:kim=50% --share providers:lee=10% --metadata plan=pro
credit grant users:ada --from promotions --amount 10 --payee revenue --key welcome
hold create --key call-1 {ADA} --amount 0.01 --description 'Chat completion' --metadata order=7 --spender key:ci
hold settle key:call-1 --key call-1:cost --amount 0.0042 --share providers:kim=50% --quantity input_tokens=1400
payment refund key:call-1 --key ticket-17 --amount 0.001 --description 'Truncated reply' --metadata ticket=17
payee set providers:kim --to 'Kim Park' --to-account DE89370400440532013000
payout schedule set providers --prefix providers: --ledger 840 --period month
"""


@pytest.fixture(scope="module")
def ledger(tmp_path_factory):
    directory = tmp_path_factory.mktemp("billing")
    ledger = Ledger(directory / "cluster")
    try:
        ledger.json("cluster up --nodes 1")
        for line in BOOKS.strip().splitlines():
            ledger.json(line)
        (directory / "rails.toml").write_text(RAILS)
        ledger.start([*ledger.command, "payout", "run", "--rails", str(directory / "rails.toml")])
        ledger.decline("transaction create --key tim-2 --debit users:tim --credit revenue --amount 0.002")
        ledger.decline(f"transaction create --key call-2 {ADA} --amount 3 --spender key:ci --metadata order=13")
        patient(lambda: ledger.json("account list --code 60003"))
        ledger.json("bank fund main --amount 5000 --from bank")
        ledger.json("payout schedule trigger providers")
        patient(lambda: ledger.json("payout list --account providers:kim --status paid"))
        patient(lambda: Decimal(ledger.json("account get users:eve")[0]["balance"]) == 0)
        ledger.open_console()
        yield ledger
    finally:
        ledger.end()


def test_every_key_id_and_pair_opens_the_one_page_of_a_payment(page, ledger, tmp_path):
    find(page, "call-1")
    assert heading(page) == "0.0042 USD Partly refunded"
    assert figures(page, ".figures") == {
        "Held": "0.01 USD",
        "Charged": "0.0042 USD",
        "Shared": "0.0021 USD",
        "Refunded": "0.001 USD",
        "Paid by credit": "0.0042 USD",
    }
    steps = page.locator(".timeline strong").all_inner_texts()
    assert steps == ["Held 0.01 USD", "Charged 0.0042 USD", "Refunded 0.001 USD"]
    expect(page.locator(".timeline small").last).to_have_text(re.compile(f"^{TIME}, key ticket-17, by client/admin$"))
    assert cells(page, "#shares") == [["providers:kim", "0.0021 USD", "0.0005 USD"]]
    assert figures(page)["Quantities"] == "1,400 input_tokens"
    shown(page, "console-payment", tmp_path)
    address = page.url
    transfers = ledger.json("transfer list --metadata order=7")
    assert len(transfers) == 5, "a hold, a settlement, a share, a refund and the share that it takes back"
    ids = [transfer["id"] for transfer in transfers]
    for text in ["call-1:cost", "key:call-1", "ticket-17", "order=7", "ticket=17", *ids]:
        assert page.goto(f"find?id={text}").url == address, text


def test_lists_show_payments_and_not_their_parts(page, tmp_path):
    rows = table(page, "#payments", "Key", "Amount", "Status")
    assert [row for row in rows if row[0].startswith(("call-", "ticket-", "batch-", "tim-1"))] == [
        ("call-1", "0.0042 USD", "Partly refunded"),
        ("batch-1", "1,200.00 USD", "Paid"),
        ("tim-1", "0.005 USD", "Held"),
    ]
    shown(page, "console", tmp_path)
    # A provider has only shares, and its payout.
    page.goto("accounts/providers:kim/payments")
    assert table(page, "#payments", "Amount", "Status", "To") == [
        ("600.00 USD", "Paid", "Kim Park"),
        ("0.0021 USD", "Partly refunded", "providers:kim"),
        ("600.00 USD", "Paid", "providers:kim"),
    ]
    page.goto("accounts/providers:kim")
    assert figures(page, "#usage") == {"Charged": "0.00 USD", "Received": "600.0016 USD"}
    page.goto("accounts/users:ada")
    follow(page, "key:ci")
    assert table(page, "#payments", "Key") == [("call-1",)]


def test_a_decline_shows_the_hold_that_caused_it(page):
    why = "did not have enough funds. Its balance was 0.006 USD, of which 0.005 USD was held."
    find(page, "tim-2")
    assert heading(page) == "0.002 USD Declined"
    expect(page.get_by_role("status")).to_contain_text(why)
    follow(page, "users:tim")
    expect(page.locator("#declines")).to_contain_text(why)
    expect(page.locator("#verdict")).to_have_text("Can pay up to 0.001 USD now")
    response = page.request.get("find?id=order=13")
    assert response.status == 404 and "A decline does not store its metadata" in response.text()


def test_expired_credit_is_not_usage(page):
    page.goto("accounts/users:eve/transfers")
    assert table(page, "#transfers", "Amount", "Type")[0] == ("5.00 USD", "Expired or revoked credit")
    page.goto("accounts/users:eve")
    assert figures(page, "#usage") == {"Charged": "0.002 USD"}
    expect(page.locator("#usage rect title")).to_have_text(re.compile(r"Charged: 0\.002$"))
    assert page.locator("#usage rect").bounding_box()["height"] > 100, "a small amount fills its chart"
    expect(page.locator("#verdict")).to_contain_text("Cannot pay: no funds are available")
    find(page, "trial")
    expect(page.locator(".unused")).to_have_text(re.compile(f"^5.00 USD of this credit expired .* on {TIME}.$"))
    find(page, "welcome")
    expect(page.locator(".unused")).to_have_count(0)


def test_a_customer_is_answered_on_the_first_screen(page, tmp_path):
    find(page, "users:ada")
    expect(page.locator("#verdict strong")).to_have_text("Can pay up to 299.9958 USD now")
    expect(page.locator("#verdict")).to_contain_text("what remains of its limit per month")
    assert figures(page, "main > .figures") == {
        "Free cash": "1,300.00 USD",
        "Free credit": "9.9968 USD",
        "Held": "0.00 USD",
        "Balance": "1,309.9968 USD",
    }
    usage = {"Charged": "1,200.0032 USD", "Received": "2,500.00 USD", "input_tokens": "4,001,400"}
    assert figures(page, "#usage") == usage
    expect(page.locator("#budgets")).to_contain_text("key:ci: 1.9958 USD left of 2.00 USD per day")
    expect(page.locator("#declines")).to_contain_text("Spender key:ci's limit is 2.00 USD per day")
    assert table(page, "#grants", "Remaining", "May pay") == [("9.9968 USD", "revenue")]
    for size, parts in [(PHONE, ["#verdict", "#usage dl"]), (DESKTOP, ["#usage", "#budgets", "#declines"])]:
        page.set_viewport_size(size)
        for part in parts:
            expect(page.locator(part)).to_be_in_viewport(ratio=1)
    shown(page, "console-account", tmp_path)


def test_a_customer_that_cannot_pay_is_told_why(page, ledger):
    ledger.json("wallet create --ledger 840 guests:1")
    for command, verdict in [
        ("credit grant guests:1 --from promotions --amount 9 --payee revenue --starts-at 2099-01-01", "no funds"),
        ("transaction create --debit bank --credit guests:1 --amount 1", "Can pay up to 1.00 USD now"),
        ("hold create --key all --debit guests:1 --credit bank --amount 1", "Open holds reserve 1.00 USD"),
        ("hold void key:all", "Can pay up to 1.00 USD now"),
        ("limit set guests:1 --per day --amount 0 --spender bot", "The spender bot cannot pay"),
        ("limit set guests:1 --per day --amount 0", "Cannot pay: its spending limit is reached"),
        ("account freeze guests:1", "Cannot pay: the account is frozen"),
        ("account unfreeze guests:1", "its spending limit is reached"),
        ("account freeze guests:1 --description '<b>Card stolen'", "UTC: “<b>Card stolen”. Money still arrives"),
    ]:
        ledger.json(command)
        page.goto("accounts/guests:1")
        assert verdict in page.locator("#verdict").inner_text(), command
    assert heading(page) == "guests:1 Frozen"


def test_finance_opens_on_this_month(page, ledger, tmp_path):
    follow(page, "Overview")
    expect(page.get_by_role("link", name="This month")).to_have_attribute("aria-current", "true")
    # Neither revenue-share nor the shares and refunds count.
    assert figures(page, "#revenue") == {"Net": "480.0036 USD"}
    assert "booked=on" in page.get_by_role("link", name="Revenue by account").get_attribute("href")
    [owed] = ledger.json("report liabilities")
    assert figures(page, "#liabilities")["Cash owed"] == f"{Decimal(owed['cash']).normalize():,} USD"
    [run] = table(page, "#runs", "Run", "Status", "Amount", "Payouts", "Waiting wallets")
    assert run[1:] == ("Waiting", "600.00", "1", "1")
    shown(page, "console-finance", tmp_path)
    follow(page, run[0])
    assert table(page, "#wallets", "Wallet", "Status", "Payout", "Reason") == [
        ("providers:kim", "Paid", "600.00 USD", ""),
        ("providers:lee", "Waiting", "", "No payee"),
    ]
    assert figures(page, ".figures") == {"Paid": "600.00 USD (1)", "Waiting": "120.00 USD (1)", "Bank fees": "0.20 USD"}
    follow(page, "600.00 USD")
    assert (heading(page), figures(page)["Run"]) == ("600.00 USD Paid", run[0])
    payout = page.url
    find(page, figures(page)["Order"])
    assert page.url == payout
    find(page, run[0])
    assert heading(page) == f"{run[0]} Waiting"


def test_a_range_and_filters_survive_a_change_of_tab(page):
    last_month = f"{datetime.now(timezone.utc).replace(day=1) - timedelta(days=1):%Y-%m}"
    follow(page, "Overview")
    follow(page, "Last month")
    expect(page.locator("#runs, #revenue rect")).to_have_count(0)
    follow(page, "Reports")
    page.get_by_label("Name prefix").fill("users:")
    follow(page, "Show", "button")
    for tab in ["Periods", "Liabilities", "Usage", "Journal", "Totals"]:
        follow(page, tab)
        fields = [page.locator(f"[name={name}]").input_value() for name in ("since", "until", "prefix")]
        assert fields == [last_month, last_month, "users:"], tab


def test_reports_have_totals_and_take_one_account(page):
    page.goto("reports?prefix=providers:&group=Account")
    assert table(page, "#report", "Group", "Balance") == [("providers:kim", "0.0016"), ("providers:lee", "120.0000")]
    assert table(page, "#report", "Group", "Balance", part="tfoot") == [("Total", "120.0016")]
    page.goto("reports")
    assert table(page, "#report", "Balance", part="tfoot") == [("0.0000",)]
    for query in ("prefix=revenue", "account=revenue"):
        page.goto(f"reports/periods?group=Account&period=all&{query}")
        assert table(page, "#report", "Group", "Credits") == [("revenue", "1,200.0067")]
    assert export(page)[0]["Credits"] == "1200.006700"


def test_the_chart_of_periods_draws_changes_and_not_balances(page, ledger):
    start = f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%S.%f}"
    ledger.json("transaction create --debit bank --credit revenue-share --amount 2")
    page.goto(f"reports/periods?account=revenue-share&period=all&since={start}")
    assert table(page, "#report", "Closing balance") == [("9.00",)]
    expect(page.locator(".chart rect title")).to_have_text(re.compile(r": 2\.00$"))


def test_pages_of_a_search_show_each_payment_once(page, ledger):
    legs = "".join(f"--leg 'debit=bank credit=promotions amount={number}' " for number in range(1, 31))
    ledger.json(f"transaction create --key rewards --metadata 'batch={BATCH}' {legs}")
    find(page, f"batch={BATCH}")
    follow(page, "List all payments with this pair")
    expect(page.get_by_label("Exact value")).to_have_value(BATCH)
    amounts = table(page, "#payments", "Amount")
    follow(page, "Next page")
    assert amounts + table(page, "#payments", "Amount") == [(f"{number}.00 USD",) for number in range(30, 0, -1)]
    expect(page.get_by_role("link", name="Next page")).to_have_count(0)
    follow(page, "1.00 USD")
    assert len(cells(page, "#payments")) == 29, "the other payments of its transaction"
    find(page, "plan=pro")
    assert (table(page, "#accounts", "Account"), table(page, "#payments", "Key")) == ([("users:ada",)], [("batch-1",)])


def test_an_error_keeps_the_form(page):
    for path, name, value, problem in [
        ("finance?zone=Europe/Berln", "zone", "Europe/Berln", "IANA name"),
        ("reports/usage?since=2026-02-01&until=2026-01-01", "until", "2026-01-01", "ends before it starts"),
        ("reports?ledger=x", "ledger", "x", "must be a number"),
        ("reports/periods?account=nobody", "account", "nobody", "account"),
        ("payments?since=yesterday", "since", "yesterday", "must be a date"),
        ("accounts/users:ada/statement?zone=Mars", "zone", "Mars", "IANA name"),
    ]:
        assert page.goto(path).status == 400, path
        expect(page.get_by_role("alert")).to_contain_text(problem)
        expect(page.locator(f".filter [name={name}]")).to_have_value(value)
    for path in ["nowhere", "payments/5", "streams/5", "runs/none", "accounts/users:ada/nothing", "reports/nothing"]:
        assert (page.goto(path).status, heading(page)) == (404, "Not found"), path
        expect(page.get_by_role("searchbox")).to_be_visible()
    assert_usable(page)


def test_a_stream_shows_its_parties_and_funding(page, ledger):
    ledger.json("stream open --key job-1 --payer bank --payee promotions --amount 20 --rate 0.0004")
    follow(page, "Streams")
    [row] = cells(page, "#streams")
    assert row[1:5] == ["Running", "bank", "promotions", "0.0004 USD"]
    assert_usable(page)
    follow(page, row[0])
    assert figures(page)["Funded"] == "20.00 USD"
    assert_usable(page)
    follow(page, f"Escrow of stream {row[0]}")
    follow(page, "Show the stream")
    assert heading(page) == f"{row[0]} Running"


def test_every_page_of_support_and_finance_is_usable(page, ledger):
    [run] = ledger.json("payout schedule runs")
    [transfer, *_] = ledger.json("transfer list --metadata order=7")
    paths = ["payments?field=order&value=7", "find?id=call-1", "find?id=tim-2", "find?id=plan=pro", "accounts"]
    paths += [f"accounts/users:ada{tab}" for tab in ("", "/statement", "/declines", "/payments", "/transfers")]
    paths += ["accounts/providers:kim/payouts", "transfers?code=60002", f"transfers/{transfer['id']}"]
    paths += ["finance", "runs", f"runs/{run['id']}", "reports", "reports/usage?prefix=users:&booked=on"]
    paths += [f"reports/{name}?prefix=users:" for name in ("periods", "liabilities", "journal")]
    for number, path in enumerate(paths):
        page.emulate_media(color_scheme=["light", "dark"][number % 2])
        assert page.goto(path).ok, path
        assert_usable(page)


def test_a_wallet_that_pays_and_earns_shows_the_quantities_that_it_paid_for(page, ledger):
    ledger.json("wallet create --ledger 840 sellers:sam")
    for command in [
        "transaction create --key sale --debit bank --credit sellers:sam --amount 10 --share revenue-share=20% "
        "--quantity tokens=5000",
        "payment refund key:sale --amount 1 --quantity tokens=500",
        "transaction create --key own-use --debit sellers:sam --credit revenue-share --amount 2 --quantity tokens=70",
        "payment refund key:own-use --amount 1 --quantity tokens=30",
    ]:
        ledger.json(command)
    page.goto("accounts/sellers:sam")
    assert figures(page, "#usage")["tokens"] == "40"


def test_a_batch_of_settlements_hides_no_payment_and_later_credit_is_explained(page, tmp_path):
    ledger = Ledger(tmp_path / "cluster")
    try:
        ledger.json("cluster up --nodes 1")
        for line in BOOKS.strip().splitlines()[:7]:
            ledger.json(line)
        ledger.json("transaction create --key top-up --debit bank --credit users:ada --amount 100")
        ledger.json("credit grant users:eve --from promotions --amount 3 --payee revenue --starts-at 2099-02-01")
        ledger.decline("transaction create --key early --debit users:eve --credit revenue --amount 0.5")
        endpoints = [node["client_address"] for node in ledger.json("cluster status")["nodes"]]
        with Client(endpoints, identity=tmp_path / "cluster/certs/client-admin") as client:
            keys = [f"call-{number}" for number in range(600)]
            assert all(client.create_transactions(Transaction(key, [HOLD]) for key in keys))
            costs = [Transaction(f"{key}:cost", [Leg.settle(ByKey(key), "0.001")]) for key in keys]
            assert all(client.create_transactions(costs))
        ledger.open_console()
        page.goto(ledger.address)
        assert table(page, "#payments", "Key") == [(key,) for key in keys[:-26:-1]]
        follow(page, "Next page")
        assert table(page, "#payments", "Key") == [(key,) for key in keys[-26:-51:-1]]
        find(page, "users:eve")
        expect(page.locator("#verdict")).to_contain_text("Its credit of 3.00 USD starts on 1 Feb 2099")
        expect(page.locator("#declines")).to_contain_text("Its balance was 3.00 USD, but")
    finally:
        ledger.end()
