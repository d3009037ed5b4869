"""Transactions, streams, reports and metadata search in a real browser. See test_console.py for the settings."""

import json
import shlex

import pytest
import test_console
from playwright.sync_api import Page, expect
from test_console import Ledger, shown

pytestmark = test_console.pytestmark
browser, page = test_console.browser, test_console.page

# Text that means something in HTML and in an address.
BATCH = "<b>a&b=c #1+é"


@pytest.fixture(scope="module")
def ledger(tmp_path_factory):
    ledger = Ledger(tmp_path_factory.mktemp("billing") / "cluster")

    def run(line: str) -> str:
        return ledger.run("-o", "json", *shlex.split(line))

    try:
        run("cluster up --nodes 1")
        run("ledger create 840 --currency USD --scale 2")
        for name in ("bank", "shop:sales", "shop:fees", "users:7"):
            run(f"account create --ledger 840 {name}")
        run("account create --ledger 840 users:42 --overdraft-limit 0 --metadata plan=pro")
        for number in range(3):
            legs = "--leg 'debit=bank credit=users:7 amount=1' " * 30
            run(f"transaction create --key rewards-{number} --metadata 'batch={BATCH}' {legs}")
        run("transaction create --key top-up-1 --description 'Card top-up' --debit bank --credit users:42 --amount 100")
        for number in range(1, 6):
            legs = "--leg 'debit=users:42 credit=shop:sales amount=9.70'"
            legs += " --leg 'debit=users:42 credit=shop:fees amount=0.30'"
            notes = f"--description 'Order {number}' --metadata order={number} --metadata plan=pro"
            run(f"transaction create --key order-{number} {notes} {legs}")
        sale = json.loads(run("account history shop:sales"))[0]["id"]
        run(f"transaction refund {sale} --key return-1 --description 'Returned item' --amount 4")
        run("hold create --key booking-1 --debit users:42 --credit shop:sales --amount 12")
        run("stream open --key job-1 --payer users:42 --payee shop:sales --amount 20 --rate 0.0004")
        ledger.address = ledger.start([*ledger.command, "console"]).stdout.readline().strip()
        yield ledger
    finally:
        ledger.end()


def follow(page: Page, name: str, role: str = "link") -> None:
    with page.expect_navigation():
        page.get_by_role(role, name=name, exact=True).first.click()


def find(page: Page, text: str) -> None:
    page.get_by_role("searchbox").fill(text)
    follow(page, "Find", "button")


def cells(page: Page, table: str) -> list[list[str]]:
    return [row.locator("td").all_inner_texts() for row in page.locator(f"{table} tbody tr").all()]


def test_a_refund_leads_to_the_whole_order(page, tmp_path):
    follow(page, "Transactions")
    expect(page.locator("tbody", has_text="order-5").locator("tr")).to_have_count(2)
    page.set_viewport_size({"width": 1280, "height": 600})
    shown(page, "console-transactions", tmp_path)
    find(page, "return-1")
    follow(page, "Original")
    assert cells(page, "#legs") == [
        ["9.70 USD", "users:42", "shop:sales", "", "4.00 USD", ""],
        ["0.30 USD", "users:42", "shop:fees", "", "0.00 USD", ""],
    ]
    follow(page, "pro")
    assert cells(page, "#accounts") == [["users:42", "34.00 USD", "22.00 USD", ""]]
    expect(page.locator("#transactions tbody")).to_have_count(6)
    shown(page, "console-search", tmp_path)


def test_pages_of_a_search_show_each_transaction_whole_and_once(page):
    find(page, f"batch={BATCH}")
    expect(page.get_by_label("Exact value")).to_have_value(BATCH)

    def listed() -> list[tuple[str, int]]:
        groups = page.locator("#transactions tbody").all()
        return [(group.locator("td").nth(1).inner_text(), group.locator("tr").count()) for group in groups]

    assert listed() == [("rewards-2", 30), ("rewards-1", 30)]
    follow(page, "More")
    assert listed() == [("rewards-0", 30)]
    expect(page.locator("main code")).to_have_text(f"batch={BATCH}")
    expect(page.get_by_role("link", name="More")).to_have_count(0)


def test_a_stream_shows_its_parties_and_funding(page, tmp_path):
    follow(page, "Streams")
    [row] = cells(page, "#streams")
    assert row[1:6] == ["running", "users:42", "shop:sales", "0.0004 USD", "0.00 USD"]
    follow(page, row[0])
    expect(page.locator("dl div", has=page.get_by_text("Funded", exact=True))).to_contain_text("20.00 USD")
    shown(page, "console-stream", tmp_path)
    follow(page, f"Escrow of stream {row[0]}")
    follow(page, "Show the stream")
    expect(page.locator("h1")).to_contain_text(f"Stream {row[0]}")


def test_reports_group_and_filter(page, tmp_path):
    def balances(grouping: str) -> dict[str, str]:
        page.get_by_label("Group by").select_option(grouping)
        follow(page, "Show", "button")
        return {row[0]: row[5].removesuffix(" USD") for row in cells(page, "#report")}

    follow(page, "Reports")
    named = {"bank": "-190.00", "shop": "46.00", "users": "124.00"}
    assert balances("Name") == named | {"Unnamed and service accounts": "20.00"}
    shown(page, "console-reports", tmp_path)
    assert balances("Code") == {"1": "-20.00", "60020 Stream escrow": "20.00"}
    assert balances("Ledger") == {"Total": "0.00"}
    page.get_by_label("Name prefix").fill("shop:")
    page.get_by_label("End of day").fill("2200-01-01")
    assert balances("Account") == {"shop:fees": "1.50", "shop:sales": "44.50"}
    page.get_by_label("End of day").fill("2020-01-01")
    assert balances("Account") == {}


def test_bad_input_is_explained(page, ledger):
    for path, status, phrase in [
        ("reports?day=yesterday", 400, "must be a date"),
        ("reports?ledger=x", 400, "must be a number"),
        ("search?field=" + "k" * 65, 400, "metadata"),
        ("transactions/5", 404, "Transaction not found"),
        ("streams/5", 404, "Stream not found"),
        ("find?id=order-9", 404, "Nothing has this"),
    ]:
        response = page.request.get(ledger.address.split("?")[0] + path)
        assert response.status == status and phrase in response.text(), response.text()


def test_a_balance_is_drawn_as_steps(page, tmp_path):
    page.add_init_script("""
        window.segments = [];
        for (const name of ["moveTo", "lineTo"]) {
            const draw = Path2D.prototype[name];
            Path2D.prototype[name] = function (x, y) {
                if (name === "lineTo" && this.last) segments.push([x - this.last[0], y - this.last[1]]);
                this.last = [x, y];
                draw.call(this, x, y);
            };
        }""")
    find(page, "users:42")
    page.locator("#chart-balance canvas").wait_for()
    segments = [segment for segment in page.evaluate("segments") if any(segment)]
    assert len(segments) > 10 and all(0 in segment for segment in segments), segments
    assert segments[0][1] == 0, "a balance holds until the next change"
    shown(page, "console-account", tmp_path)


def test_a_wallet_shows_its_credit_limits_and_alert(ledger, page):
    for line in [
        "account create --ledger 840 promoted --overdraft-limit 0",
        "credit grant promoted --from bank --amount 5 --payee bank --key welcome",
        "limit set promoted --amount 9 --per lifetime --spender agent",
        "wallet alert promoted --below 1",
        "transaction create --debit promoted --credit bank --amount 2 --spender agent --key call",
    ]:
        ledger.run(*line.split())
    find(page, "promoted")
    expect(page.get_by_text("of credit is spent before")).to_contain_text("3.00")
    expect(page.get_by_role("row").filter(has_text="agent")).to_contain_text("7.00")
    expect(page.get_by_text("Low-balance alert")).to_contain_text("armed")


def test_a_hold_shows_what_was_charged_and_its_timeline(ledger, page):
    for line in [
        "hold create --key estimate --debit users:7 --credit shop:sales --amount 3",
        "hold settle key:estimate --amount 9 --share shop:fees=10% --key cost",
        "payment refund key:estimate --amount 2 --key goodwill",
    ]:
        ledger.run(*line.split())

    def assert_shown() -> None:
        expect(page.locator("dl div", has=page.get_by_text("Charged", exact=True))).to_contain_text("9.00 USD")
        assert [row[1:4] for row in cells(page, ".timeline")] == [
            ["held", "3.00 USD", "estimate"],
            ["charged", "9.00 USD", "cost"],
            ["refunded", "2.00 USD", "goodwill"],
        ]
        assert cells(page, ".shares") == [["shop:fees", "0.90 USD", "0.20 USD"]]

    find(page, "estimate")
    assert_shown()
    follow(page, cells(page, ".timeline")[0][0])
    assert_shown()
