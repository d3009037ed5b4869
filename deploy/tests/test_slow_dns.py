"""Nodes with DNS names fail over while DNS is slow or has lost the names, and follow a peer that moves."""

import json
import sys

from container_lab import INIT, Compose
from deploy_lab import HERE, address, check_data, open_lab, wait_for, write_data

OPERATOR = address(254)


class Site:
    def __init__(self, lab):
        self.lab, self.compose, self.nodes = lab, Compose(lab), {}
        self.zone = lab.files / "zone.json"
        self.set_dns()
        lab.start(0, sys.executable, HERE / "name_server.py", OPERATOR, self.zone).expect("listening")
        (lab.files / "nsswitch.conf").write_text("hosts: dns\n")
        (lab.files / "resolv.conf").write_text(f"nameserver {OPERATOR}\n")

    def set_dns(self, delay_s=0, has_names=True):
        names = {name: address(host) for name, host in self.lab.names.items() if has_names}
        self.zone.with_suffix(".new").write_text(json.dumps({"delay_s": delay_s, "names": names}))
        self.zone.with_suffix(".new").rename(self.zone)

    def start(self, *ids):
        mounts = [f"{self.lab.files / name}:/etc/{name}:ro" for name in ("nsswitch.conf", "resolv.conf")]
        self.nodes |= {id: self.compose.run(f"node-{id}", mounts=mounts) for id in ids}

    def leader(self):
        status = self.compose.cli("-o json cluster status")
        status.wait()
        nodes = json.JSONDecoder().raw_decode(status.log.read_text())[0].get("nodes", [])
        return next((node["id"] for node in nodes if node["role"] == "leader"), None)

    def fail_over(self, account, **dns):
        """Restarts a follower, degrades DNS, kills the leader, and expects a write to succeed."""
        leader = wait_for(self.leader)
        follower = leader % 3 + 1
        self.nodes[follower].kill()
        self.start(follower)
        check_data(self.compose.cli, [1, 2, 3])
        self.set_dns(**dns)
        self.nodes[leader].kill()
        self.compose.cli(f"--deadline 30s account create --id {account} --ledger 840 --code 1").finish()
        self.set_dns()
        self.start(leader)
        check_data(self.compose.cli, [1, 2, 3])


def test_an_election_needs_no_lookup(tmp_path):
    with open_lab(tmp_path) as lab:
        site = Site(lab)
        site.compose.run("setup").finish()
        site.start(1, 2, 3)
        site.compose.run("node-1", INIT).finish()
        wait_for(site.leader)
        write_data(site.compose.cli)

        site.fail_over(3, delay_s=1.2)
        site.fail_over(4, has_names=False)

        # Node 1's last address for each peer now leads to the other one.
        for id in (2, 3):
            site.nodes[id].kill()
        lab.names |= {"node-2": 3, "node-3": 2}
        site.set_dns()
        site.start(2, 3)
        check_data(site.compose.cli, [1, 2, 3])
        site.nodes[3].kill()
        site.compose.cli("--deadline 30s account create --id 5 --ledger 840 --code 1").finish()
