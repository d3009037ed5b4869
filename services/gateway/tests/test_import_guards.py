"""Files that a named import must refuse, and what reconcile makes of imported references."""

from pathlib import Path

import pytest
from gateway_support import Api, Books, Cluster, new_cluster


def test_an_import_keeps_periods_parties_tenants_and_references(tmp_path):
    with new_cluster(tmp_path) as cluster:

        def load(rows, *flags, status=0):
            (tmp_path / "in.csv").write_text("\n".join(["payment_id,time,customer_id,terminal_id,amount,ref", *rows]))
            return cluster.run("import", tmp_path / "in.csv", *flags, status=status)

        last = [f"p{number},2026-03-31T23:59:59.999999999Z,ann,bob,{number}," for number in (1, 2)]
        assert "another period" in load(last, "--named-accounts", "--original-times", status=5)
        load(["p3,2026-03-02,ann,bob,200,INV-2"], "--named-accounts", "--original-times")
        for reference, status in [("INV-2", 0), ("INV-9", 1)]:
            (tmp_path / "bank.csv").write_text(f"date,amount,reference\n2026-03-02,200.00,{reference}\n")
            flags = ["--account", "ann", "--month", "2026-03", "--statement", tmp_path / "bank.csv"]
            cluster.run("reconcile", *flags, status=status)

        first, back = ["p4,2026-04-01,cat,dan,12,"], ["p5,2026-04-02,dan,cat,5,"]
        load(first)
        assert "other column" in load(back, "--named-accounts", status=5)
        for rows in (first, back):
            load(rows, "--named-accounts")
        assert cluster.json("account", "get", "dan")[0]["balance"] == "7.00"

        cluster.run("role", "set", "acme", "transfer,open_prepaid prefix=acme:")
        assert "tenant's prefix" in load(["p6,2026-04-03,ann,acme:new,7,"], "--named-accounts", status=5)


@pytest.mark.parametrize(
    ("role", "payee", "flags", "denial"),
    [
        ("read,transfer,open_prepaid prefix={}:", "new", "--named-accounts", "line 3: the account"),
        ("read,transfer", "shop", "--exact-names", "line 2: the account without a name"),
        ("read,transfer,open_accounts", "shop", "--ledger=4242", "`register_ledgers`"),
        (
            "read,open_accounts;transfer prefix={}:wallet",
            "new",
            "--named-accounts",
            "line 2: the transfer needs a credit",
        ),
        ("read,open_accounts;transfer accounts={}:wallet", "new", "--named-accounts", "line 3: the transfer needs"),
        ("read,open_accounts;transfer prefix={}:", "new", "--named-accounts", ""),
        ("read,transfer", "shop", "--named-accounts", ""),
    ],
)
def test_a_dry_run_needs_the_permissions_of_the_import(
    cluster: Cluster, api: Api, books: Books, tmp_path: Path, role: str, payee: str, flags: str, denial: str
) -> None:
    _, identity = cluster.tenant(api.url, role.format(books.prefix))
    rows = [
        "payment_id,time,customer_id,terminal_id,amount",
        f"{books.prefix}-1,2026-03-01,{books.wallet},{books.shop},1",
        f"{books.prefix}-2,2026-03-02,{books.bank},{books.prefix}:{payee},2",
    ]
    (tmp_path / "in.csv").write_text("\n".join(rows))
    command = [*identity, "import", tmp_path / "in.csv", "--currency=EUR", "--allow-similar", flags]
    command += [] if "--ledger" in flags else ["--ledger=978"]
    for mode in [["--dry-run"], []]:
        assert denial in cluster.run(*command, *mode, status=3 if denial else 0)
        is_booked = not denial and not mode
        assert api.funds(books.wallet)[0] == ("99.00" if is_booked else "100.00")
        api.get(f"accounts/{books.prefix}:new", 200 if is_booked and payee == "new" else 404)
