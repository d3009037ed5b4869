"""What the browser tests do on a page, and read from it."""

import csv
import io
import re
from typing import Literal

from axe_playwright_python.base import AXE_SCRIPT  # type: ignore[import-untyped]
from playwright.sync_api import Page, ViewportSize

DESKTOP: ViewportSize = {"width": 1280, "height": 800}
PHONE: ViewportSize = {"width": 390, "height": 844}
# Live pages refresh ten times as often, so that no test waits for them.
HURRY = """const wait = setTimeout;
    setTimeout = (action, ms, ...rest) => wait(action, action.name === "refresh" ? ms / 10 : ms, ...rest);"""


def follow(page: Page, name: str, role: Literal["link", "button"] = "link") -> None:
    with page.expect_navigation():
        page.get_by_role(role, name=name, exact=True).first.click()


def find(page: Page, text: str) -> None:
    page.get_by_role("searchbox").fill(text)
    follow(page, "Find", "button")


def heading(page: Page) -> str:
    return page.locator("h1").inner_text().strip()


def cells(page: Page, selector: str, part: str = "tbody") -> list[list[str]]:
    read = "rows => rows.map(row => [...row.cells].map(cell => cell.innerText.trim()))"
    rows: list[list[str]] = page.locator(f"{selector} {part} tr").evaluate_all(read)
    return rows


def table(page: Page, selector: str, *columns: str, part: str = "tbody") -> list[tuple[str, ...]]:
    names = page.locator(f"{selector} th").all_inner_texts()
    return [tuple(row[names.index(column)] for column in columns) for row in cells(page, selector, part)]


def figures(page: Page, selector: str = "main") -> dict[str, str]:
    read = "terms => terms.map(term => [term.innerText, term.nextElementSibling.innerText])"
    return dict(page.locator(f"{selector} dt").evaluate_all(read))


def download(page: Page, link: str) -> str:
    with page.expect_download() as started:
        page.get_by_role("link", name=link).click()
    return started.value.path().read_text()


def export(page: Page) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(download(page, "Export CSV"))))


def assert_usable(page: Page) -> None:
    """axe-core finds nothing serious, times are in words, headers line up with cells, and the page fits a phone."""
    assert not re.search(r"(^|\s)\d{4}-\d\d-\d\dT", page.locator("main").inner_text()), page.url
    page.evaluate(AXE_SCRIPT)
    # The rows of a long table are alike, and checking each would take most of the time.
    context = {"exclude": ["tbody tr:nth-child(n+9)"]}
    run = "context => axe.run(context, {resultTypes: ['violations']}).then(results => results.violations)"
    found = page.evaluate(run, context)
    serious = [rule for rule in found if rule["impact"] in ("serious", "critical")]
    assert [(rule["id"], rule["nodes"][0]["html"]) for rule in serious] == [], page.url
    misaligned = """headers => headers.filter(header => {
        const cell = header.closest('table').tBodies[0].rows[0]?.cells[header.cellIndex];
        return cell?.colSpan === 1 && getComputedStyle(cell).textAlign !== getComputedStyle(header).textAlign;
    }).map(header => header.innerText)"""
    assert page.locator("thead th").evaluate_all(misaligned) == [], page.url
    page.set_viewport_size(PHONE)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), f"{page.url} scrolls sideways"
    page.set_viewport_size(DESKTOP)
