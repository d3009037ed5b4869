"""Follows docs/operating/production.md on three hosts, with a directory in place of the bucket."""

import json
import re
import shlex
import shutil
import subprocess
import sys

from deploy_lab import DEPLOY, PATH, address, open_lab, wait_for
from ssh_fleet import Fleet, login

RECEIVER = """
from http.server import BaseHTTPRequestHandler, HTTPServer
class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
        self.send_response(204)
        self.end_headers()
HTTPServer(("", 8000), Handler).serve_forever()
"""


def page_for(fleet):
    page = (DEPLOY.parent / "docs/operating/production.md").read_text()
    for host in (1, 2, 3):
        page = page.replace(f"admin@10.0.0.{host}", login(host)).replace(f"10.0.0.{host}", address(host))
    replacements = {
        "https://app.example": f"http://{address(254)}:8000",
        "ledger.example": address(1),
        "s3://ledger-backups/prod": "/srv/backup",
        "[nodes]\n": "[nodes]\nsettings = { log.segment_bytes = 8388608, disk.ballast_bytes = 0 }\n",
        "$CHECKOUT/target/dist": str(fleet.bin),
        "bootstrap --inventory": f"{sys.executable} {DEPLOY}/bootstrap --bin {fleet.bin} --inventory",
    }
    for old, new in replacements.items():
        assert old in page
        page = page.replace(old, new)
    return page


def test_from_empty_hosts_to_a_restore(tmp_path):
    with open_lab(tmp_path, hosts=3) as lab:
        fleet, work = Fleet(lab), lab.files
        page = page_for(fleet)
        secret, deploy, bill, restore = re.findall(r"(?s)```sh\n(.*?)```", page)
        [inventory] = re.findall(r"(?s)```toml\n(.*?)```", page)

        def run(*blocks):
            start = f"cd {work}; export CHECKOUT={DEPLOY.parent} PATH={fleet.bin}:{PATH} CURL_CA_BUNDLE=chain.pem"
            return lab.start(0, "env", "no_proxy=*", "bash", "-ec", "\n".join([start, *blocks])).finish()

        request = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=api -addext subjectAltName=IP:{address(1)}"
        subprocess.run([*shlex.split(request), "-keyout", "key.pem", "-out", "chain.pem"], cwd=work, check=True)
        shutil.copytree("/etc/ssl/certs", fleet.roots[2] / "etc/ssl/certs")
        (work / "backup-key").write_text("unused\n")
        (work / "prod.toml").write_text(inventory)
        receiver = lab.start(0, sys.executable, "-c", RECEIVER)

        assert '"balance":"4.995800000"' in run(secret, deploy, bill)
        receiver.expect("hold.captured")

        # A bad change must not stop the only gateway that works.
        key = (work / "key.pem").read_text()
        (work / "key.pem").write_text("corrupt")
        for host in (2, 3):
            fleet.ssh(host, "systemctl stop farthing-gateway")
        resume = deploy.splitlines()[2]
        assert f"gateway did not start on {address(2)}" in run(f"! {resume}")
        assert '"replayed":true' in run(deploy.splitlines()[3], bill)
        (work / "key.pem").write_text(key)

        health = f"cluster health --backup {fleet.roots[3]}/srv/backup --backup-max-age 1ms"
        wait_for(lambda: fleet.cli(1, 2, 3)(health).wait() == 0)

        fleet.crash(1, 2, 3)
        for root in fleet.roots.values():
            shutil.rmtree(root / "var/lib/farthing")
        shutil.copytree(fleet.roots[3] / "srv/backup", fleet.roots[1] / "srv/backup")
        (work / "prod.toml").write_text('ops = "ops-2"\n' + inventory.replace("/srv/backup", "/srv/backup-2"))
        [endpoints] = re.findall(r"FARTHING_ENDPOINTS=\S+", deploy)
        assert "sink@app: start" in run(f"export {endpoints}", restore, resume)

        # The repeated keys pay nothing again.
        connect = f"export {endpoints} FARTHING_DIR=ops-2"
        assert '"replayed":true' in run(connect, bill)
        [wallet] = json.loads(run(connect, "farthing -o json account get users:1"))
        assert wallet["balance"] == "4.995800000"
