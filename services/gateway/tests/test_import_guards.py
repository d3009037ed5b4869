"""Files that a named import must refuse, and what reconcile makes of imported references."""

from gateway_support import new_cluster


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
