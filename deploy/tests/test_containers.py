"""Creates clusters with Compose and Kubernetes, replaces their nodes and renews their keys."""

import re
import shutil
import subprocess

import pytest
from container_lab import DOMAIN, INIT, Compose, Kubernetes, get
from deploy_lab import address, check_data, open_lab, wait_for, write_data

# The manifests of releases up to 0.3.0 gave every cluster this id.
RELEASED_ID = "7d0f2c52-6b7a-4d57-9a70-3f3f0a1f7c11"
FIND_KEYS = "find / ( -path /usr -o -path /proc ) -prune -o ( -name key.pem -o -name *.tgz ) -print".split()


@pytest.fixture
def lab(tmp_path):
    with open_lab(tmp_path) as lab:
        yield lab


def own_keys(folder):
    return {f"{folder}/{listener}/key.pem" for listener in ("clients", "peers")}


def test_compose(lab):
    compose = Compose(lab)
    compose.cli(f"cert init --cluster-id {RELEASED_ID}").finish()
    compose.run("setup").finish()
    nodes = compose.up()
    compose.run("node-1", INIT).finish()
    wait_for(lambda: all(map(compose.healthy, nodes)))
    write_data(compose.cli)
    assert RELEASED_ID in compose.cli("-o json cluster status").finish()

    nodes["node-3"].kill()
    assert not compose.healthy("node-3")
    shutil.rmtree(lab.volume("data-3"))
    replace = compose.cli("cluster replace 3 --host node-3")
    replace.expect("node 4")
    compose.run("setup").finish()
    nodes["node-3"] = compose.run("node-3")
    replace.finish()

    # Setup renews certificates and distributes them with the revocation list.
    compose.cli("cert renew node/1 --valid-for 10d").finish()
    issued, copied = lab.volume("setup") / "certs/node-1/peers", lab.volume("keys-1") / "node-1/peers"
    expiring = (issued / "certificate.pem").read_text()
    compose.run("setup").finish()
    assert (copied / "certificate.pem").read_text() == (issued / "certificate.pem").read_text() != expiring
    assert (copied / "revoked.pem").exists()

    # Without the CAs, setup does not give the nodes keys of a new cluster. Its advice keeps their ids.
    shutil.rmtree(lab.volume("setup"))
    compose.cli(re.search("cert init .*", compose.run("setup").finish(2))[0]).finish()
    compose.run("setup").finish()

    # After a reboot, Docker starts the nodes without running setup.
    for node in nodes.values():
        node.kill()
    for name, node_id in zip(nodes, (1, 2, 4), strict=True):
        assert compose.services[name]["restart"] == "unless-stopped"
        assert set(compose.run(name, FIND_KEYS).finish().split()) == own_keys(f"/setup/node-{node_id}")
        compose.run(name)
    check_data(compose.cli, [1, 2, 4])


def test_kubernetes(lab):
    cluster = Kubernetes(lab)
    cluster.create_certificates(f"--cluster-id {RELEASED_ID}")
    for wrong in ((1, 2), (1, 2, 2), (2, 1, 3), (1, 2, 9)):
        with pytest.raises(subprocess.CalledProcessError):
            cluster.apply_secret(*wrong)
    ids = [1, 2, 3]
    cluster.apply_secret(*ids)
    # Pods start before their DNS records exist.
    names, lab.names = lab.names, {}
    early = cluster.start(0)
    early.expect(r'(?m)^\{.*"0\.0\.0\.0:4001"')
    early.kill()
    lab.names = names
    pods = cluster.create()
    write_data(cluster.cli)
    assert RELEASED_ID in cluster.cli("-o json cluster status").finish()

    # Lose the volume of an initial member, of its replacement, and of another initial member.
    for pod in (0, 0, 2):
        host, claim = f"farthing-{pod}.{DOMAIN}", f"data-farthing-{pod}"
        pods[pod].kill()
        shutil.rmtree(lab.volume(claim))
        cluster.start(pod).finish(6)
        replace = cluster.cli(f"cluster replace {ids[pod]} --host {host}")
        cluster.cert(f"revoke node/{ids[pod]}")
        ids[pod] = int(replace.expect(r"node/(\d+)")[1])
        cluster.cert(f"node {ids[pod]} --host {host}")
        cluster.apply_secret(*ids)
        shutil.rmtree(lab.volume(claim))
        if pod == 2:
            # An interrupted replacement leaves a learner. It serves clients, but a rollout must not count it as a vote.
            replace.kill()
        pods[pod] = cluster.start(pod)
        if pod == 2:
            wait_for(lambda: get(lab, f"{address(3)}:4003/readyz") == "yes\n")
            assert not cluster.ready(pod)
            replace = cluster.cli(f"cluster replace 3 --host {host}")
        replace.finish()
        check_data(cluster.cli, sorted(ids))
        wait_for(lambda: all(map(cluster.ready, range(3))))

    for process in pods:
        process.kill()
    members = cluster.run(1, cluster.node, "farthing -o json inspect /data/node".split()).finish()
    assert set(re.findall(r'_address": "(.*):', members)) == {f"farthing-{pod}.{DOMAIN}" for pod in range(3)}
    for pod, node_id in enumerate(ids):
        cluster.start(pod)
        keys = own_keys(f"/certs/node-{node_id}")
        assert set(cluster.run(pod, cluster.node, FIND_KEYS).finish().split()) == keys
    check_data(cluster.cli, [2, 5, 6])


def test_a_running_pod_gets_renewals_and_revocations(lab):
    cluster = Kubernetes(lab)
    cluster.create_certificates()
    cluster.apply_secret(1, 2, 3)
    pods = cluster.create()
    sidecar = cluster.run(0, cluster.sidecar)
    sidecar.expect("installed")

    def is_admin_accepted():
        return cluster.cli(f"--endpoints farthing-0.{DOMAIN}:4001 --deadline 2s ledger list").wait() == 0

    def serves_newest_certificate():
        handshake = lab.start(0, "openssl", "s_client", "-connect", f"{address(1)}:4001")
        handshake.wait()
        return (cluster.ops / "certs/node-1/clients/certificate.pem").read_text() in handshake.log.read_text()

    # Neither a corrupt entry nor another node's keys reach the running node.
    (lab.volume("farthing-node-keys") / "farthing-0.tgz").write_text("corrupt")
    sidecar.expect("tar: ")
    cluster.cert("node 4")
    cluster.apply_secret(4, 2, 3)
    sidecar.expect("keeps its keys")
    assert {path.name for path in lab.volume("certs-farthing-0").glob("node-*")} == {"node-1"}

    cluster.cert("renew node/1")
    cluster.cert("revoke client/admin")
    wait_for(is_admin_accepted)
    assert not serves_newest_certificate()
    cluster.apply_secret(1, 2, 3)
    wait_for(serves_newest_certificate)
    wait_for(lambda: not is_admin_accepted())
    assert pods[0].popen.poll() is None
