"""An inventory with every service, and what a user does with it. Shared by the stand-in and real systemd tests."""

import json
import re
from uuid import UUID

from deploy_lab import address, wait_for
from ssh_fleet import login

RAILS = """
[[rail]]
name = "bank"
adapter = "simulated"
currencies.USD.amount_max = 100000
settings = { seed = 1, conditions = [{ success_rate = 1.0 }] }
"""
RULES = """
prices.USD = 1_000_000
limits = { cost_per_day.USD = 100, cool_down_s = 1, in_flight_max = 1, amount_min = 1, confidence_per_mille = 950 }
ways = [{ from = "full", to = "empty", rail = "books", most = 100_00 }]
[[pools]]
id = "full"
account = "00000000-0000-0000-0000-000000000003"
currency = "USD"
lowest = 0
target = 100_00
highest = 1000_00
[[pools]]
id = "empty"
account = "00000000-0000-0000-0000-000000000004"
currency = "USD"
lowest = 10_00
target = 55_00
highest = 1000_00
"""
SECRET = "a b\"c'd\\e $HOME `id` %h #é\nsecond line"


def write_inventory(fleet, nodes, destination, events="events", extra=""):
    """The services run on host 4."""
    (fleet.lab.files / "rails.toml").write_text(RAILS)
    (fleet.lab.files / "secret").write_text(SECRET + "\n")
    hosts = f'hosts = ["{login(4)}"]'
    path = fleet.lab.files / "inventory.toml"
    path.write_text(f"""
        prometheus = true
        ledger.USD = {{ number = 840, scale = 2 }}
        [nodes]
        hosts = {json.dumps([login(host) for host in nodes])}
        settings = {{ dir = "/srv/ledger/node", log.segment_bytes = 16777216, disk.ballast_bytes = 0 }}
        [gateway]
        {hosts}
        options = {{ listen = "{address(4)}:8080", allow-plaintext = true }}
        [backup]
        {hosts}
        destination = "{destination}"
        options.every = "200ms"
        environment.SECRET.from_file = "secret"
        [payouts]
        {hosts}
        options.rails.file = "rails.toml"
        [treasury]
        {hosts}
        [edge.berlin]
        {hosts}
        [sink.archive]
        {hosts}
        kind = "file"
        options.to = {json.dumps(events)}
        [client.shop]
        grants = ["read,transfer"]
        {extra}
    """)
    return path


def get(fleet, url, *flags):
    request = fleet.lab.start(0, "curl", "--silent", "--noproxy", "*", "--max-time", "30", *flags, url)
    request.wait()
    return request.log.read_text()


def open_accounts(cli):
    """Returns the shop's API key."""
    for account in (1, 2, 3, 4):
        cli(f"account create --id {account} --ledger 840 --code 1").finish()
    return re.search(r"fk_\S+", cli("api-key create client/shop").finish())[0]


def store_treasury_rules(fleet, cli):
    """A running treasury then moves 55.00 to account 4."""
    cli("transfer create --id 1 --debit 3 --credit 1 --amount 500 --ledger 840 --code 60010").finish()
    (fleet.lab.files / "rules.toml").write_text(RULES)
    cli(f"treasury rules {fleet.lab.files}/rules.toml").finish()


def pay(fleet, api_key, key):
    """Pays 12.34 through the gateway."""
    headers = [f"Authorization: Bearer {api_key}", f"Idempotency-Key: {key}", "Content-Type: application/json"]
    flags = [word for header in headers for word in ("--header", header)]
    body = {"debit_account": str(UUID(int=1)), "credit_account": str(UUID(int=2)), "amount": "12.34"}
    flags += ["--write-out", "%{http_code}", "--data", json.dumps(body)]

    def is_paid():
        response = get(fleet, f"{address(4)}:8080/v1/transfers", *flags)
        assert response[-3:] not in ("400", "404", "409", "422"), response
        return response[-3:] in ("200", "201")

    wait_for(is_paid)


def wait_for_backup(fleet, cli, destination):
    wait_for(lambda: cli(f"cluster health --backup {fleet.roots[4]}{destination} --backup-max-age 1ms").wait() == 0)


def check_prometheus(fleet):
    """A real Prometheus scrapes three nodes and six services with the generated configuration."""
    config = fleet.ops / "prometheus/fast.yml"
    config.write_text(config.with_name("prometheus.yml").read_text().replace("15s", "2s"))
    flags = [f"--config.file={config}", f"--storage.tsdb.path={fleet.lab.files}/tsdb"]
    server = fleet.lab.start(0, "prometheus", "--web.listen-address=127.0.0.1:9090", *flags)
    server.expect("ready to receive")
    wait_for(lambda: len(json.loads(get(fleet, "127.0.0.1:9090/api/v1/query?query=up==1"))["data"]["result"]) == 9)
    hosts = json.loads(get(fleet, "127.0.0.1:9090/api/v1/label/host/values"))["data"]
    assert hosts == [address(host) for host in (1, 2, 3, 4)]
    groups = json.loads(get(fleet, "127.0.0.1:9090/api/v1/rules"))["data"]["groups"]
    assert len(groups) == 8, "the nodes, six services and the rules that the services share"
    server.kill()
