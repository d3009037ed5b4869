"""`deploy/bootstrap` with a list of hosts."""

import shutil

import pytest
from deploy_lab import address, check_data, open_lab, wait_for, write_data
from ssh_fleet import Fleet, installed, login

DROP_IN = "etc/systemd/system/farthing-node.service.d/own.conf"
FAIL_TO_START = '[ "$2" != /etc/farthing/node.toml ] || exit 1\nexec'


@pytest.fixture
def fleet(tmp_path):
    with open_lab(tmp_path) as lab:
        fleet = Fleet(lab)
        assert installed(fleet.bootstrap([1, 2, 3])) == [(1, 1), (2, 2), (3, 3)]
        write_data(fleet.cli(1, 2, 3))
        yield fleet


def test_replace_a_host_and_a_disk(fleet):
    fleet.running[3].kill()
    assert "cannot read the node id of" in fleet.refusal([1, 2, 3])
    assert "is not a member" in fleet.refusal([1, 2, 4])
    assert "lacks node 3" in fleet.refusal([1, 2])
    assert "none of these hosts has its data" in fleet.refusal([4])
    assert "belongs to cluster" in fleet.refusal([1, 2], "--ops", fleet.lab.files / "other")
    assert "no node 9" in fleet.refusal([1, 2, 4], "--replace", "9")
    assert "no quorum" in fleet.refusal([1, 2], "--replace", "2")
    fleet.bootstrap([1, 2, 4], "--replace", "3")
    check_data(fleet.cli(1, 2, 4), [1, 2, 4])
    assert (fleet.roots[1] / "etc/farthing/certs/peers/revoked.pem").exists()
    assert not (fleet.ops / "host-3").exists()

    # The replaced host returns with its outdated membership while the whole cluster is down.
    fleet.boot(3)
    fleet.crash(1, 2, 4)
    assert "is not a member" in fleet.refusal([3, 1, 2])
    assert "is not a member" in fleet.refusal([1, 2, 3], "--write-only")
    launcher = fleet.bin / "farthing-node"
    good = launcher.read_text()
    launcher.write_text(good.replace("exec", FAIL_TO_START))
    assert installed(fleet.bootstrap([4, 2, 1], status=1)) == [(4, 4)]
    assert (fleet.roots[1] / "local/bin/farthing-node").read_text() == launcher.read_text()
    launcher.write_text(good)
    assert installed(fleet.bootstrap([4, 2, 1])) == [(4, 4), (2, 2), (1, 1)]

    # Host 2 loses its disk, and its node starts on the empty one.
    fleet.crash(2)
    shutil.rmtree(fleet.roots[2] / "var/lib/farthing")
    fleet.lab.start(0, fleet.bin / "ssh", login(2), "sudo systemctl restart farthing-node").finish()
    assert "--replace 2" in fleet.refusal([1, 2, 4])
    fleet.bootstrap([1, 2, 4], "--replace", "2")
    assert (fleet.roots[2] / "var/lib/farthing/removed-node-2").is_dir()
    check_data(fleet.cli(1, 2, 4), [1, 4, 5])


def test_follow_changes_made_with_the_cli(fleet):
    fleet.crash(1)
    replace = fleet.cli(2, 3)(f"cluster replace 1 --host {address(4)} --peer-port 5002")
    replace.expect("node 4")
    assert installed(fleet.bootstrap([4, 2, 3])) == [(4, 4)]
    replace.finish()

    assert "holds the data of node 1" in fleet.refusal([1, 2, 3, 4], "--add")
    shutil.rmtree(fleet.roots[1] / "var/lib/farthing")
    fleet.bootstrap([1, 2, 3, 4], "--add")
    fleet.cli(1, 3, 4)("cluster remove 2").finish()
    fleet.running[2].kill()

    # A node that is down is started before any other is stopped.
    fleet.crash(4)
    fleet.cli(1, 3)("account get 1").finish()
    first, *others = installed(fleet.bootstrap([1, 3, 4], "--restart"))
    assert (first, sorted(others)) == ((4, 4), [(3, 3), (5, 1)])
    check_data(fleet.cli(1, 3, 4), [3, 4, 5])


def test_custom_settings_survive_a_bad_release_and_a_replacement(fleet):
    fleet.crash(1, 2, 3)
    for host in (1, 2, 3):
        root = fleet.roots[host]
        (root / DROP_IN).write_text(f"[Service]\nEnvironment=FARTHING_NODE_ADMIN_ADDRESS={address(host)}:4003\n")
        (root / "var/lib/farthing/node").rename(root / "var/lib/farthing/data")
        config = root / "etc/farthing/node.toml"
        config.write_text("log_slow_ms = 777\n" + config.read_text().replace("farthing/node", "farthing/data"))
    assert "belongs to cluster" in fleet.refusal([1, 2, 3], "--ops", fleet.lab.files / "other")
    fleet.bootstrap([1, 2, 3])

    # The nodes serve, but the operator's machine cannot probe two of them.
    before = fleet.pids(1, 2, 3)
    launcher = fleet.bin / "farthing"
    good = launcher.read_text()
    launcher.write_text(good.replace("/bin/sh", "/bin/bash").replace('"$@"', '"${@//:4001,/:9,}"'))
    assert "cannot be probed" in fleet.bootstrap([1, 2, 3], "--timeout", "1", status=1)
    assert fleet.pids(1, 2, 3) == before
    launcher.write_text(good)

    launcher = fleet.bin / "farthing-node"
    good = launcher.read_text()
    launcher.write_text(good.replace("exec", FAIL_TO_START))
    [failed] = installed(fleet.bootstrap([1, 2, 3], status=1))
    assert installed(fleet.bootstrap([3, 2, 1], status=1)) == [failed]
    assert sum(old == new for old, new in zip(before, fleet.pids(1, 2, 3), strict=True)) == 2
    assert "12.34" in fleet.cli(1, 2, 3)("account get 2").finish()
    launcher.write_text(good)
    assert installed(fleet.bootstrap([1, 2, 3])) == [failed]

    fleet.running[3].kill()
    assert "in place of node 3" in fleet.bootstrap([1, 2, 4], "--replace", "3", "--plan")
    assert not (fleet.roots[4] / "etc/farthing").exists()
    assert installed(fleet.bootstrap([1, 2, 4], "--replace", "3")) == [(4, 4)]
    assert f"={address(4)}:4003" in (fleet.roots[4] / DROP_IN).read_text()
    assert "log_slow_ms = 777" in (fleet.roots[4] / "etc/farthing/node.toml").read_text()
    assert (fleet.roots[4] / "var/lib/farthing/data/node.meta").exists()
    check_data(fleet.cli(1, 2, 4), [1, 2, 4])


def test_expired_and_revoked_certificates_while_a_host_is_down(fleet):
    cli = fleet.cli(1, 2)
    for command in ("cert client shop", "role set shop read", "role assign client/shop shop"):
        cli(command).finish()
    as_shop = f"--identity {fleet.ops}/certs/client-shop --deadline 2s account get 2"
    wait_for(lambda: cli(as_shop).wait() == 0)
    fleet.running[3].kill()
    cli("cert renew node/1 node/2 node/3 client/admin --valid-for 3s").finish()
    for host in (1, 2, 3):
        for file in fleet.ops.glob(f"certs/node-{host}/*/*.pem"):
            shutil.copyfile(file, fleet.roots[host] / "etc/farthing/certs" / file.parent.name / file.name)
    wait_for(lambda: cli("cert list").finish().count(" expired ") == 7)
    cli("cert revoke client/shop").finish()

    before = fleet.pids(1, 2)
    assert f"cannot read the node id of {address(3)}" in fleet.refusal([1, 2, 3])
    assert fleet.pids(1, 2) == before
    for host in (1, 2):
        for file in ("clients/certificate.pem", "peers/certificate.pem", "clients/revoked.pem"):
            held = fleet.roots[host] / "etc/farthing/certs" / file
            assert held.read_text() == (fleet.ops / f"certs/node-{host}" / file).read_text()
    wait_for(lambda: cli("account get 2").wait() == 0 and cli(as_shop).wait() != 0)

    fleet.boot(3)
    assert installed(fleet.bootstrap([1, 2, 3])) == [(3, 3)]
    check_data(fleet.cli(1, 2, 3), [1, 2, 3])
