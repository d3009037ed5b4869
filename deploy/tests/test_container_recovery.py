"""Loses every volume of a Compose and a Kubernetes cluster, and restores a backup as containers.md describes."""

import re
import shutil

import pytest
import yaml
from container_lab import INIT, Compose, Kubernetes, pod_spec
from deploy_lab import DEPLOY, check_data, open_lab, wait_for, write_data

NODE = "/opt/farthing/node"
WAITING = "farthing-node init"
PAY = "transfer create --id 2 --debit 1 --credit 2 --amount 1 --ledger 840 --code 1"


@pytest.fixture
def lab(tmp_path):
    with open_lab(tmp_path) as lab:
        yield lab


def lose(lab, nodes, volumes):
    for node in nodes:
        node.kill()
    for volume in lab.files.glob(volumes):
        shutil.rmtree(volume)


def check_restored(cli):
    check_data(cli, [1, 2, 3])
    cli(PAY).finish()
    assert "13.34" in cli("account get 2").finish()


def test_compose(lab):
    old, new = Compose(lab), Compose(lab, project="restored_")
    old.run("setup").finish()
    nodes = old.up()
    old.run("node-1", INIT).finish()
    wait_for(lambda: all(map(old.healthy, nodes)))
    write_data(old.cli)
    old.cli("backup create /data/backups").finish()

    def restore(compose, node, *flags):
        command = ["farthing", "backup", "restore", "--into-node", "/backup/backups", *flags]
        return compose.run(node, command, [f"{lab.volume('data-backup')}:/backup:ro"])

    lose(lab, nodes.values(), "data-[123]")
    assert "needs a new id" in restore(old, "node-1").finish(2)
    nodes = old.up()
    nodes["node-1"].expect(WAITING)
    assert not any(map(old.healthy, nodes))
    lose(lab, nodes.values(), "data-[123]")

    new.run("setup").finish()
    assert "not the first initial member" in restore(new, "node-2").finish(2)
    assert restore(new, "node-1", "--until-sequence=999999").wait() != 0
    assert re.search(r"last change is at 20\d\d-", restore(new, "node-1", "--until-time=2099-01-01").finish(2))
    restore(new, "node-1").finish()
    assert "is not empty" in restore(new, "node-1").finish(2)
    new.up()
    check_restored(new.cli)


def test_kubernetes(lab):
    cluster = Kubernetes(lab)
    cluster.create_certificates()
    cluster.apply_secret(1, 2, 3)
    pods = cluster.create()
    write_data(cluster.cli)
    cluster.cli("backup create /data/backups").finish()
    (lab.volume("scratch-farthing-admin") / "backups").rename(lab.volume("data-farthing-backup-0") / "backups")

    lose(lab, pods, "data-farthing-[012]")
    pods = [cluster.start(pod) for pod in range(3)]
    pods[0].expect(WAITING)
    assert not any(map(cluster.ready, range(3)))
    lose(lab, pods, "data-farthing-[012]")

    cluster.ops = lab.files / "ops-restored"
    cluster.create_certificates()
    cluster.apply_secret(1, 2, 3)
    job = pod_spec("restore/job.yaml")
    for container in job["initContainers"] + job["containers"]:
        cluster.run("restore", container, placed=(job, 4)).finish()
    pods = [cluster.start(pod) for pod in range(3)]
    check_restored(cluster.cli)

    # A pod in maintenance runs without its node, so offline commands can lock the directory.
    inspect = [NODE, "inspect", "/data/node"]
    assert "in_use" in cluster.run(1, cluster.node, inspect).finish(1)
    cluster.config_maps["farthing-maintenance"] = {"pods": "farthing-1 farthing-20"}
    for pod in (1, 2):
        pods[pod].kill()
        pods[pod] = cluster.start(pod)
    pods[1].expect("maintenance")
    cluster.run(1, cluster.node, inspect).finish()
    wait_for(lambda: cluster.ready(2))
    assert pods[1].popen.poll() is None


def test_the_restore_manifests_match_the_stateful_set():
    *_, stateful_set = yaml.safe_load_all((DEPLOY / "kubernetes/farthing.yaml").read_text())
    [template] = stateful_set["spec"]["volumeClaimTemplates"]
    claim = yaml.safe_load((DEPLOY / "kubernetes/restore/claim.yaml").read_text())
    assert claim["metadata"]["name"] == f"{template['metadata']['name']}-{stateful_set['metadata']['name']}-0"
    assert claim["spec"] == template["spec"]
    for variable in pod_spec("restore/job.yaml")["containers"][0]["env"]:
        assert variable in pod_spec("farthing.yaml")["containers"][0]["env"]
