"""Packages of the everyday binaries: what they contain, and that they run outside the checkout."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).parent
BINARIES = Path(os.environ["FARTHING_BIN"]).parent


def run(*command, **options):
    return subprocess.check_output(command, text=True, timeout=300, **options)


def assert_complete(root, prefix):
    for name in ["farthing", "farthing-node", "farthing-edge", "farthing-verify"]:
        assert ".symtab" not in run("readelf", "--sections", root / "bin" / name)
        assert name in run(root / "bin" / name, "--help", env={})
    assert list(root.glob("share/man/man1/farthing-cluster-up.1*"))
    assert "farthing_risk_train/cli.py" in run("tar", "-tf", root / "share/farthing/risk-train.tar.gz")
    for name in ["app.py", "costs.py", "setup.sh", "requirements.txt", "marketplace/metered/calls.py"]:
        assert (root / "share/farthing/example" / name).is_file()
    for name in ["prometheus.yml", "alertmanager.yml", "alerts.yml", "alerts-backup.yml"]:
        assert (root / "share/farthing/prometheus" / name).is_file()
    assert (root / "share/farthing/grafana/farthing.json").is_file()
    for pattern in ["bash-completion/*/farthing", "zsh/*/_farthing", "fish/*/farthing.fish"]:
        assert "reconcile" in next((root / "share").glob(pattern)).read_text()
    for name in ["farthing-node", "farthing-edge"]:
        assert f'ExecStart="{prefix}/bin/{name}"' in (root / f"lib/systemd/system/{name}.service").read_text()
    wait = "farthing-time-sync.service"
    assert (root / "lib/systemd/system" / wait).read_text() == (HERE.parent / "systemd" / wait).read_text()
    for name in ["gateway", "payouts", "treasury", "backup", "sink@"]:
        unit = root / f"lib/systemd/system/farthing-{name}.service"
        assert f'ExecStart="{prefix}/bin/farthing" {name[:4]}' in unit.read_text()


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    if "librocksdb" in run("ldd", BINARIES / "farthing-node"):
        pytest.skip("packages need a static RocksDB: unset ROCKSDB_LIB_DIR")
    directory = tmp_path_factory.mktemp("packages")
    run(HERE / "archives", BINARIES, directory, "1")
    run("sha256sum", "--check", "SHA256SUMS", cwd=directory)
    return directory


@pytest.fixture(scope="module")
def tarball(packages: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("tarball")
    run("tar", "-xf", next(packages.glob("*.tar.gz")), "--strip-components=1", cwd=directory)
    return directory


def test_tarball_runs_a_cluster(tarball, tmp_path):
    assert_complete(tarball, "/usr/local")

    def farthing(*arguments):
        return run(tarball / "bin/farthing", *arguments, cwd=tmp_path, env={})

    try:
        farthing("cluster", "up", "--nodes", "1")
        farthing("import", HERE.parents[1] / "cluster/sample/payments.csv")
        assert "20,000" in farthing("verify")
    finally:
        farthing("cluster", "down")


def test_tarball_runs_the_example_with_the_fewest_calls(tarball, tmp_path):
    example = shutil.copytree(tarball / "share/farthing/example/marketplace", tmp_path / "my example")
    python, sdk = tmp_path / "venv/bin/python", tarball / "share/farthing/python-sdk.tar.gz"
    run(sys.executable, "-m", "venv", "--without-pip", tmp_path / "venv")
    pip = [sys.executable, "-I", "-m", "pip", "--python", python]
    run(*pip, "install", "--quiet", "--no-compile", sdk, "-r", "requirements.txt", cwd=example)
    # No timeout here: the simulation has its own, and must get to stop its processes.
    output = subprocess.check_output(
        [python, "-m", "simulation", "month", "--calls=20"], cwd=example, env={"PATH": str(tarball / "bin")}, text=True
    )
    assert "20 calls in" in output and "and the bank agree" in output


@pytest.mark.skipif(not shutil.which("dpkg-shlibdeps"), reason="needs dpkg-dev")
def test_deb(packages, tmp_path):
    deb = next(packages.glob("*.deb"))
    assert "libc6 (>=" in run("dpkg-deb", "--field", deb, "Depends")
    run("dpkg-deb", "--extract", deb, tmp_path)
    assert_complete(tmp_path / "usr", "/usr")


def test_install_keeps_the_prefix_as_text(tmp_path):
    run(HERE / "install", BINARIES, "/opt/R&D tools", tmp_path)
    assert_complete(tmp_path / "opt/R&D tools", "/opt/R&D tools")
