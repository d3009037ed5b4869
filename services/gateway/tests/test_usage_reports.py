"""Usage reports with quantities, refunds, credit and times of use, against a list of what was booked."""

import csv
import io
import os
import random
from collections import Counter, defaultdict
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import Any
from zoneinfo import ZoneInfo

import pytest
from gateway_support import EVERYTHING, Api, Books, Cluster, open_books
from test_month_end import report
from test_wallets import grant

ZONE = ZoneInfo("America/Los_Angeles")
PERIODS = {None: "", "month": "%Y-%m", "day": "%Y-%m-%d"}


@dataclass
class Entry:
    """A charge, or a refund with negative figures."""

    booked: datetime
    used: datetime
    spenders: list[str]
    figures: dict[str, int]


def month_start() -> datetime:
    """The start of the newest month that began at least two days ago."""
    return (datetime.now(ZONE) - timedelta(days=2)).replace(day=1, hour=0, minute=0, second=0, microsecond=0)


def booked_at(receipt: dict[str, Any]) -> datetime:
    return datetime.fromisoformat(receipt["created_at"][:19]).replace(tzinfo=timezone.utc)


@pytest.fixture(scope="module")
def late(cluster: Cluster, api: Api) -> Api:
    return Api(api.url, cluster.key(f"{EVERYTHING},backdate_usage"))


@pytest.fixture(scope="module", params=range(int(os.environ.get("MODEL_SEEDS", 1))))
def history(request: pytest.FixtureRequest, late: Api) -> tuple[Books, list[Entry]]:
    """Charges and settlements, many of them used around the start of a month. The first 15.00 are paid by credit."""
    books, chance, entries, credit = open_books(late), random.Random(request.param), [], 15
    late.post("transfers", {"debit_account": books.bank, "credit_account": books.wallet, "amount": "900"})
    grant(late, books, str(credit))
    offsets_s = [-40 * 3600, -8 * 3600, -1, 0, 1, 8 * 3600, 30 * 3600]
    for _ in range(60):
        amount, used = chance.randint(1, 4), month_start() + timedelta(seconds=chance.choice(offsets_s))
        spenders = chance.sample(["key:a", "key:b", "model:x", "ann"], chance.randint(0, 3))
        quantities = {
            name: chance.randint(1, 999) for name in chance.sample(["tokens", "images"], chance.randint(0, 2))
        }
        usage = {"quantities": quantities} | chance.choice([{}, {"used_at": used.isoformat()}])
        if chance.random() < 0.5:
            receipt = late.post("transfers", books.charge(str(amount), spenders=spenders, **usage))
        else:
            hold = late.post("holds", books.charge("2", spenders=spenders))
            receipt = late.post(f"holds/{hold['id']}/settle", {"amount": str(amount), **usage})
        by_credit, booked = min(credit, amount), booked_at(receipt)
        credit -= by_credit
        figures = {"transaction_count": 1, "amount": amount, "paid_by_credit": by_credit, **quantities}
        entries.append(Entry(booked, used if "used_at" in usage else booked, spenders, figures))
        if chance.random() < 0.3:
            returned = {name: chance.randint(1, value) for name, value in quantities.items()}
            refund = late.post(f"payments/{receipt['id']}/refund", {"quantities": returned})
            credit += by_credit
            figures = {"amount": -amount, "paid_by_credit": -by_credit}
            figures |= {name: -value for name, value in returned.items()}
            entries.append(Entry(booked_at(refund), booked_at(refund), spenders, figures))
    return books, entries


def nonzero(groups: dict[Any, dict[str, Any]]) -> dict[Any, dict[str, Any]]:
    kept = {key: {name: value for name, value in sums.items() if value} for key, sums in groups.items()}
    return {key: sums for key, sums in kept.items() if sums}


@pytest.mark.parametrize("by_booking_time", [False, True])
@pytest.mark.parametrize("period", PERIODS)
def test_usage_agrees_with_what_was_booked(
    api: Api, history: tuple[Books, list[Entry]], period: str | None, by_booking_time: bool
) -> None:
    books, entries = history
    month, before = (f"{time:%Y-%m}" for time in [month_start(), month_start() - timedelta(days=1)])
    selections = [
        ({"account": books.shop}, "credits"),
        ({"name_prefix": books.shop}, "credits"),
        ({"name_prefix": books.shop, "group_by": "account"}, "credits"),
        ({"account": books.shop, "by_transaction": "true"}, "credits"),
        ({"account": books.wallet, "spender_prefix": "key:"}, "debits"),
    ]
    for bounds in [{}, {"since": before, "until": before}, {"since": month}, {"until": before}]:
        for selection, side in selections:
            expected: dict[Any, Counter[str]] = defaultdict(Counter)
            for entry in entries:
                time = (entry.booked if by_booking_time else entry.used).astimezone(ZONE)
                keys = [label for label in entry.spenders if label.startswith("key:") and "spender_prefix" in selection]
                if bounds.get("since", "") <= f"{time:%Y-%m}" <= bounds.get("until", "9"):
                    expected[time.strftime(PERIODS[period]) or None, keys[0] if keys else None].update(entry.figures)
            query = bounds | selection | {"time_zone": ZONE.key, "by_booking_time": str(by_booking_time).lower()}
            rows = report(api, "usage", **query, **({"period": period} if period else {}))
            rows = [row for row in rows if row["label"] in (None, "Refund")]
            found: dict[Any, Counter[str]] = defaultdict(Counter)
            for row in rows:
                figures = {"amount": Decimal(row[side]), "paid_by_credit": Decimal(row["paid_by_credit"])}
                figures |= {"transaction_count": row["transaction_count"], **row["quantities"]}
                found[row["period"], row["spender"]].update(figures)
            if "by_transaction" not in selection:
                assert len(found) == len(rows), query
                assert [row["start"] for row in rows] == sorted(row["start"] for row in rows), query
            if side == "debits":
                # The wallet's top-ups are transactions too.
                for sums in [*found.values(), *expected.values()]:
                    del sums["transaction_count"]
            assert nonzero(found) == nonzero(expected), query


def test_a_statement_keeps_the_booking_time_and_shows_quantities(cluster: Cluster, late: Api, books: Books) -> None:
    used = month_start() - timedelta(hours=1)
    usage = {"quantities": {"tokens": 1200}, "used_at": used.isoformat(), "spenders": ["ann", "key:a"]}
    grant(late, books, "3")
    late.post("transfers", books.charge("10", **usage))
    month = [f"--from={used:%Y-%m}", f"--to={used:%Y-%m}", f"--time-zone={ZONE.key}"]

    [row] = cluster.json("report", "usage", "--account", books.wallet, "--by=spender=key:", *month)["rows"]
    assert (row["spender"], row["paid_by_credit"], row["quantities"]) == ("key:a", "3.00", {"tokens": 1200})
    for account, paid in [(books.wallet, {"tokens": 1200}), (books.shop, {})]:
        [row] = cluster.json("report", "usage", "--account", account, "--only-paid-quantities", *month)["rows"]
        assert row["quantities"] == paid
    assert cluster.json("report", "usage", "--account", books.shop, "--by-booking-time", *month)["rows"] == []
    assert cluster.json("account", "statement", books.shop, "--by=day", *month)["rows"] == []
    assert cluster.json("report", "journal", "--prefix", books.prefix, *month) == []

    def table(*flags: str) -> list[dict[str, str]]:
        return list(csv.DictReader(io.StringIO(cluster.run("-o", "csv", "account", "statement", books.shop, *flags))))

    [line] = table("--by=month")
    assert (line["balance"], line["paid by credit"], line["quantity:tokens"]) == ("10.00", "3.00", "1200")
    assert [line["quantities"] for line in table()] == ["", "tokens=1200", ""]
    assert "one spender" in cluster.run("report", "usage", "--by=spender=key:,spender=model:", status=2)


def test_sums_of_quantities_are_exact_and_many_names_share_a_column(cluster: Cluster, api: Api, books: Books) -> None:
    largest = 2**53 - 1
    for number in range(5):
        quantities = {f"q{number}_{index}": 1 for index in range(7)} | {"bytes": largest}
        api.post("transfers", books.charge("1", quantities=quantities))
    [row] = report(api, "usage", account=books.shop)
    assert (len(row["quantities"]), row["quantities"]["bytes"]) == (36, 5 * largest)
    [line] = csv.DictReader(io.StringIO(cluster.run("-o", "csv", "report", "usage", "--account", books.shop)))
    assert line["quantities"].startswith(f"bytes={5 * largest} q0_0=1 ")
