"""A role means what it says or is refused, and one client cannot read, outlive or starve another."""

import contextlib
import json
import os
import pathlib
import stat

import pytest
from decoded_support import newest
from edge_support import endpoint
from farthing import Client, FarthingError, RecordWrite
from gateway_support import Api, Books, Cluster, connect, new_cluster, unique

SCOPED = ["ledgers=978", "accounts=1", "prefix=a"]
ON_ACCOUNTS = ["read", "follow", "support", "open_accounts", "open_prepaid", "manage_payees"]
MOVING = ["request_payouts", "manage_wallets", "record_debt"]
LIMITS = [*SCOPED, "amount-max=5", "prefix=a payees=b"]
ENFORCED = {
    "transfer": LIMITS,
    **dict.fromkeys(ON_ACCOUNTS, SCOPED),
    **dict.fromkeys(MOVING, [*SCOPED, "amount-max=5"]),
    "register_ledgers": ["ledgers=978"],
    **dict.fromkeys(["use_records", "reserve", "settle", "backup", "operate", "govern"], ()),
}


def test_a_prefix_matches_whole_parts_of_a_name(cluster: Cluster, api: Api, books: Books) -> None:
    acme = unique()
    own, others = [acme, f"{acme}:wallet"], [f"{acme}-eu:wallet", f"{acme}2:wallet"]
    for name in own + others:
        api.post("accounts", {"name": name, "ledger": 978, "overdraft_limit": "0", "metadata": {"group": acme}})
        api.post("transfers", {"debit_account": books.bank, "credit_account": name, "amount": "30"})

    def names(client: Api, **query: str) -> list[str]:
        return sorted(row["name"] for row in client.rows("accounts", **query))

    tenant = Api(api.url, cluster.key(f"read,transfer prefix={acme}"))
    for other in others:
        tenant.post("transfers", {"debit_account": other, "credit_account": acme, "amount": "30"}, 403)
        tenant.post("transfers", {"debit_account": acme, "credit_account": other, "amount": "30"}, 403)
    assert names(tenant) == names(api, name_prefix=acme) == own
    assert names(api, name_prefix=acme, metadata=f"group={acme}") == own
    assert names(api, name_prefix=f"{acme}-") == others[:1]
    assert len(cluster.json("account", "list", "--prefix", f"{acme}*")) == 4
    for report in ["trial-balance", "liabilities", "periods"]:
        query = {} if report == "trial-balance" else {"group_by": "account"}
        text = json.dumps(api.get(f"reports/{report}", name_prefix=acme, **query))
        assert [name in text for name in own + others] == [True, True, False, False], report
    until = ["--until", newest(api)]
    events = cluster.run("-o", "json", "events", "tail", "--decoded", "--from", 1, *until, "--name-prefix", acme)
    assert [name in events for name in own + others] == [True, True, False, False]
    tenant.post("transfers", {"debit_account": own[1], "credit_account": acme, "amount": "30"})


@pytest.mark.parametrize("permission", ENFORCED)
def test_a_limit_is_enforced_or_refused(cluster: Cluster, permission: str) -> None:
    name = unique()
    if enforced := [f"{permission} {limit}" for limit in ENFORCED[permission]]:
        cluster.run("role", "set", name, *enforced)
    for limit in LIMITS:
        if limit not in ENFORCED[permission]:
            assert f"cannot limit `{permission}`" in cluster.run("role", "set", name, f"{permission} {limit}", status=2)


def test_the_nodes_refuse_such_a_role_from_any_client(cluster: Cluster) -> None:
    role = {"version": 1, "grants": [{"verbs": ["transfer", "settle"], "amount_max": "5"}]}
    with (
        Client(endpoint(cluster), identity=str(cluster.directory / "certs/client-admin")) as client,
        pytest.raises(FarthingError, match="`amount-max` cannot limit `settle`"),
    ):
        client.write_records([RecordWrite(5, b"role/limited", json.dumps(role).encode())])
    assert "takes no role" in cluster.run("role", "assign", "client/admin", "--items-per-s", 1, status=2)


def test_a_replaced_certificate_is_revoked_alone(cluster: Cluster, api: Api, tmp_path: pathlib.Path) -> None:
    _, new = cluster.tenant(api.url, "read")
    holder = new[1].name.replace("-", "/")
    for file in new[1].iterdir():
        (tmp_path / file.name).write_bytes(file.read_bytes())
    old = ["--identity", tmp_path, "--deadline", "2s", "ledger", "list"]
    cluster.run("cert", "renew", holder)
    cluster.run(*old)
    listed = cluster.json("cert", "revoke", holder, "--replaced")["certificates"]
    assert [row["state"] for row in listed] == ["revoked", "good"]
    with pytest.raises(AssertionError, match="revoked"):
        # Nodes reload the revocation list every second.
        for _ in range(1000):
            cluster.run(*old)
    cluster.run(*new, "ledger", "list")


def test_stalled_bulk_uploads_do_not_delay_another_client(cluster: Cluster, api: Api, books: Books) -> None:
    with contextlib.ExitStack() as stalled:
        for token in [cluster.key("read") for _ in range(4)] * 2:
            upload = stalled.enter_context(connect(api.url))
            head = f"POST /v1/bulk/transactions HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n"
            upload.sendall(f"{head}Content-Length: 999\r\nExpect: 100-continue\r\n\r\n".encode())
            assert b" 100 " in upload.recv(100)
            upload.sendall(b"{")
        item = {"key": unique(), "legs": [books.charge("1", kind="transfer")]}
        assert "receipt" in api.post("bulk/transactions", {"transactions": [item]}, 200)["results"][0]


def test_files_are_private_under_a_permissive_umask(tmp_path: pathlib.Path) -> None:
    def shared(root: pathlib.Path) -> list[pathlib.Path]:
        return [path for path in [root, *root.rglob("*")] if path.stat().st_mode & 0o077]

    before = os.umask(0o022)
    try:
        with new_cluster(tmp_path) as cluster:
            node, export = cluster.directory / "node-1", tmp_path / "events.ndjson"
            cluster.run("role", "set", "reader", "read")
            cluster.run("events", "export", "--until", 1, "--out", export)
            cluster.run("man", tmp_path / "man")
            assert shared(export) == []
            public = {path.name for path in shared(cluster.directory)}
            assert public == {"ca.pem", "certificate.pem", "issued.toml"}
            assert stat.S_IMODE((tmp_path / "man/farthing.1").stat().st_mode) == 0o644

            cluster.run("cluster", "kill", "all")
            for directory in [node, node / "data", node / "data/log"]:
                directory.chmod(0o755)
            cluster.run("cluster", "up")
            assert shared(node) == []
    finally:
        os.umask(before)
