"""Backups to an S3 server that requires checksums, fails, locks objects or moves them to cold storage."""

import contextlib
import io
import json
import os
import re
import socket
import subprocess
import threading
import time
import urllib.request
from types import SimpleNamespace

import boto3
import pytest
from moto.server import create_backend_app
from waiting import wait_for
from werkzeug import Request, Response
from werkzeug.serving import make_server


class Site:
    def __init__(self, directory):
        self.refuse = lambda request: None
        self.puts, self.account_count = [], 0
        self.s3 = create_backend_app("s3")
        self.server = make_server("127.0.0.1", 0, self.serve, threaded=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        endpoint = f"http://127.0.0.1:{self.server.port}"
        keys = {"aws_access_key_id": "a", "aws_secret_access_key": "b"}
        self.storage = boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1", **keys)
        self.storage.create_bucket(Bucket="faults")
        self.directory, self.prefix = directory, f"{directory.name}/"
        self.url = f"s3://faults/{directory.name}"
        self.tool = [os.environ["FARTHING_BIN"], "--dir", directory]
        self.env = os.environ | {name.upper(): value for name, value in keys.items()}
        self.env |= {"AWS_ENDPOINT": endpoint, "AWS_ALLOW_HTTP": "true"}
        self.env |= {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}

    def serve(self, environ, start):
        request = Request(environ)
        is_upload = request.method == "PUT" and request.path != "/faults"
        status = 400 if is_upload and "x-amz-checksum-sha256" not in request.headers else self.refuse(request)
        if status:
            request.get_data()
            return Response(status=status)(environ, start)
        if is_upload:
            self.puts.append(request.path)
        return self.s3(environ, start)

    def run(self, line, succeeds=True):
        done = subprocess.run([*self.tool, *line.split()], env=self.env, capture_output=True, text=True, timeout=180)
        assert (done.returncode == 0) == succeeds, done.stderr
        return done

    def json(self, line):
        return json.loads(self.run(f"-o json {line}").stdout)

    def keys(self, folder):
        listed = self.storage.list_objects_v2(Bucket="faults", Prefix=self.prefix + folder)
        return [item["Key"] for item in listed.get("Contents", [])]

    def replace(self, key, **settings):
        settings = {"Body": self.storage.get_object(Bucket="faults", Key=key)["Body"].read()} | settings
        self.storage.put_object(Bucket="faults", Key=key, ChecksumAlgorithm="SHA256", **settings)

    def write(self):
        """Creates an account, and returns a log index that includes it."""
        self.account_count += 1
        self.run(f"account create --id {self.account_count} --ledger 840 --code 1")
        return self.json("cluster status")["nodes"][0]["applied_index"]

    def lock(self, is_expired=lambda text: False):
        """Refuses overwrites and deletes, as GCS Bucket Lock does. Returns the list of attempted overwrites."""
        overwrites = []

        def refuse(request):
            if request.method == "PUT" and request.path in self.puts:
                overwrites.append(request.path)
                return 403
            if "delete" in request.args:
                body = request.get_data()
                request.environ["wsgi.input"] = io.BytesIO(body)
                return not is_expired(body.decode()) and 403
            return request.method == "DELETE" and 403

        self.refuse = refuse
        return overwrites

    @contextlib.contextmanager
    def following(self, flags="", url=None):
        host = os.environ["FARTHING_LOOPBACK"]
        with socket.create_server((host, 0)) as free:
            address = f"{host}:{free.getsockname()[1]}"

        def age():
            with urllib.request.urlopen(f"http://{address}/metrics") as page:
                return int(page.read().decode().split("\nfarthing_backup_age_seconds ")[1].split()[0])

        def saved():
            return max(map(int, re.findall(r"log: entries \d+ to (\d+)", log.read_text())), default=0)

        log = self.directory / "follow.log"
        line = f"backup follow {url or self.url} --metrics {address} {flags}"
        with (
            log.open("w") as errors,
            subprocess.Popen([*self.tool, *line.split()], env=self.env, stderr=errors) as process,
        ):
            try:
                yield SimpleNamespace(process=process, age=age, saved=saved, output=log.read_text)
            finally:
                process.kill()


@pytest.fixture
def site(tmp_path, request):
    site = Site(tmp_path)
    site.run(f"cluster up --nodes {getattr(request, 'param', 1)}")
    yield site
    site.run("cluster kill all")
    site.server.shutdown()


def test_a_failed_upload_is_aborted_and_the_first_base_resumes(site):
    site.run("bench --account-count 1000 --transfer-count 500000")
    site.refuse = lambda request: "partNumber" in request.args and 400
    site.run(f"backup create {site.url}", succeeds=False)
    assert "Uploads" not in site.storage.list_multipart_uploads(Bucket="faults")

    site.refuse = lambda request: "/bases/" in request.path and 400
    site.run(f"backup create {site.url}", succeeds=False)
    assert any(path.endswith(".sst") for path in site.puts)
    site.refuse, site.puts = lambda request: None, []
    site.run(f"backup create {site.url}")
    assert not any(path.endswith(".sst") for path in site.puts)
    site.run(f"backup verify {site.url}")


def test_an_outage_ages_the_backup_and_denied_access_ends_it(site):
    with site.following("--every 100ms") as follow:
        wait_for(lambda: "base:" in follow.output())
        site.refuse = lambda request: 503
        site.run("ledger create 1 --currency EUR --scale 2")
        wait_for(lambda: follow.age() >= 4)
        site.refuse = lambda request: None
        wait_for(lambda: follow.age() <= 1)
        site.refuse = lambda request: 403
        site.run("ledger create 2 --currency USD --scale 2")
        assert follow.process.wait(60) != 0
        assert "403" in follow.output()


def test_a_slow_restore_finishes_and_an_interrupted_one_resumes(site, tmp_path):
    site.run("bench --account-count 100 --transfer-count 2000")
    site.run(f"backup create {site.url}")
    objects = site.storage.list_objects_v2(Bucket="faults", Prefix=tmp_path.name)["Contents"]
    largest, s3, ranges = max(objects, key=lambda item: item["Size"]), site.s3, []

    def trickle(environ, start):
        request, body = Request(environ), b"".join(s3(environ, start))
        if not request.path.endswith(largest["Key"]):
            yield body
            return
        ranges.append(request.headers.get("Range"))
        for at in range(20):
            yield body[at : at + 1]
            time.sleep(0.2)
        if len(ranges) == 1:
            # The download stalls, and the retries of this run fail.
            site.refuse = lambda request: 400
            time.sleep(6)
        yield body[20:]

    site.s3 = trickle
    site.env |= {"AWS_TIMEOUT": "1s", "AWS_READ_TIMEOUT": "3s"}
    restore = [site.tool[0], "--dir", tmp_path / "restored", "backup", "restore", site.url]
    failed = subprocess.run(restore, env=site.env, capture_output=True, text=True, timeout=180)
    assert "it resumes" in failed.stderr and "credentials" not in failed.stderr
    site.refuse = lambda request: None
    subprocess.run(restore, env=site.env, check=True, timeout=180)
    assert ranges == [None, "bytes=20-"]


def test_an_aws_profile_supplies_the_keys(site, tmp_path):
    text = "[default]\r\naws_access_key_id=other\r\n[ops]\r\naws_access_key_id = ops\r\naws_secret_access_key = b\r\n"
    (tmp_path / "credentials").write_text(text)
    del site.env["AWS_ACCESS_KEY_ID"], site.env["AWS_SECRET_ACCESS_KEY"]
    site.env |= {"AWS_PROFILE": "ops", "AWS_SHARED_CREDENTIALS_FILE": str(tmp_path / "credentials")}
    # Without keys, the client would ask the cloud's metadata service.
    site.env["AWS_METADATA_ENDPOINT"] = site.env["AWS_ENDPOINT"]
    site.refuse = lambda request: "Credential=ops/" not in request.headers.get("Authorization", "") and 403
    site.run(f"backup create {site.url}")


LEDGER = "ledger create 840 --currency USD --scale 2"


def test_a_write_once_bucket_gets_bases_and_log_and_is_pruned_as_locks_expire(site):
    overwrites = site.lock()
    site.run(LEDGER)
    with site.following("--every 50ms --base-every 500ms --keep 1") as follow:
        for bases in range(1, 5):
            wait_for(lambda bases=bases: follow.output().count("base:") >= bases or follow.process.poll())
            last = site.write()
        wait_for(lambda: follow.saved() >= last or follow.process.poll())
        wait_for(lambda: "refuses to delete" in follow.output() or follow.process.poll())
        assert follow.process.poll() is None, follow.output()
    # The second base of an idle cluster has the same log index.
    assert (
        site.json(f"backup create {site.url}")[0]["log_index"] == site.json(f"backup create {site.url}")[0]["log_index"]
    )
    assert site.json(f"backup verify {site.url}")["restored"]["account_count"] == site.account_count
    assert overwrites == []

    bases = site.json(f"backup list {site.url}")
    site.lock(lambda text: f"bases/{bases[0]['log_index']:020}" in text or "/log/" in text)
    assert "refuses to delete" in site.run(f"backup prune {site.url} --keep 1", succeeds=False).stderr
    assert site.json(f"backup list {site.url}") == bases[1:]
    assert site.json(f"backup verify {site.url} --until-sequence {bases[1]['sequence']}")["gaps"] == []


def test_a_locked_corrupt_file_moves_the_next_base_to_a_new_folder(site):
    site.run(LEDGER)
    site.run(f"backup create {site.url}")
    for key in site.keys("files/"):
        site.replace(key, Body=b"corrupt")
    overwrites = site.lock()
    assert "new folder" in site.run(f"backup create {site.url}").stderr
    before = {path.split("/")[-1] for path in site.puts if path.endswith(".sst")}
    count = len(site.puts)
    site.run(f"backup create {site.url}")
    # The node's own log entries can add files, but none is uploaded again.
    assert overwrites == [] and before and not any(path.split("/")[-1] in before for path in site.puts[count:])
    site.tool[2], live = site.directory / "restored", site.tool[2]
    try:
        site.run(f"backup restore {site.url} --nodes 1")
    finally:
        site.tool[2] = live


@pytest.mark.parametrize("has_base", [False, True])
def test_the_log_is_saved_while_every_base_fails(site, has_base):
    site.run(LEDGER)
    if has_base:
        site.run(f"backup create {site.url}")
    site.refuse = lambda request: request.method == "PUT" and "/log/" not in request.path and 403
    with site.following("--every 50ms --base-every 1ms") as follow:
        wait_for(lambda: follow.output().count("403 Forbidden") > 5 or follow.process.poll())
        assert follow.process.poll() is None, follow.output()
        last = site.write()
        wait_for(lambda: follow.saved() >= last)
        assert "base:" not in follow.output()
    if has_base:
        assert site.json(f"backup verify {site.url}")["restored"]["account_count"] == site.account_count


@pytest.mark.parametrize("folder", ["files/", "log/", ""])
def test_cold_storage_fails_the_checks_by_name_until_a_base_replaces_it(site, folder):
    site.run(LEDGER)
    with site.following("--every 50ms") as follow:
        wait_for(lambda: "base:" in follow.output())
        last = site.write()
        wait_for(lambda: follow.saved() >= last)
    for key in site.keys(folder):
        site.replace(key, StorageClass="GLACIER")
    health = f"cluster health --backup {site.url}"
    for line in (f"{health} --backup-max-age 1ms", f"backup verify {site.url}", f"backup verify --quick {site.url}"):
        error = site.run(line, succeeds=False).stderr
        assert "cold storage" in error and "credentials" not in error, line

    overwrites = site.lock()
    with site.following("--every 50ms") as follow:
        wait_for(lambda: "base:" in follow.output())
        site.run(health)
    verified = site.json(f"backup verify {site.url}")
    assert verified["restored"]["account_count"] == site.account_count and verified["cold"] and overwrites == []

    site.refuse = lambda request: None
    assert site.json(f"backup prune {site.url} --keep-for 1h")["bases"] == 0
    assert site.json(f"backup prune {site.url} --keep 1")["bases"] == 1
    assert site.json(f"backup verify {site.url}")["cold"] == []


@pytest.mark.parametrize("fault", ["cold", "cut", "large and cut"])
def test_every_log_object_of_the_latest_point_is_checked(site, fault):
    site.run(LEDGER)
    with site.following("--every 50ms") as follow:
        wait_for(lambda: "base:" in follow.output())
        for number in range(6):
            if number == 2 and "large" in fault:
                site.run("bench --account-count 1000 --transfer-count 20000")
            last = site.write()
            wait_for(lambda last=last: follow.saved() >= last)
    quick, health = f"backup verify --quick {site.url}", f"cluster health --backup {site.url} --backup-max-age 1ms"
    site.run(quick)
    bodies = {key: site.storage.get_object(Bucket="faults", Key=key)["Body"].read() for key in site.keys("log/")}
    key = max(bodies, key=lambda key: len(bodies[key])) if "large" in fault else list(bodies)[-3]
    assert (len(bodies[key]) > 66_000) == ("large" in fault)
    site.replace(key, **({"StorageClass": "GLACIER"} if fault == "cold" else {"Body": bodies[key][:-5]}))
    for line in (quick, health):
        assert key.removeprefix(site.prefix) in site.run(line, succeeds=False).stderr
    with site.following("--every 50ms") as follow:
        wait_for(lambda: "base:" in follow.output())
    site.run(quick)


def test_a_clock_that_is_ahead_prunes_no_recent_base(site):
    site.run(LEDGER)
    for _ in range(3):
        site.write()
        site.run(f"backup create {site.url}")
        time.sleep(1)
    tool, site.tool = site.tool, ["faketime", "-m", "--exclude-monotonic", "-f", "+365d", *site.tool]
    try:
        assert site.json(f"backup prune {site.url} --keep-for 30d")["bases"] == 0
    finally:
        site.tool = tool
    site.write()
    site.run(f"backup create {site.url}")
    assert site.json(f"backup prune {site.url} --keep-for 1ms")["bases"] > 0


@pytest.mark.parametrize("site", [3], indirect=True)
def test_a_node_without_a_quorum_does_not_vouch_for_the_age(site):
    with site.following("--every 50ms") as follow:
        wait_for(lambda: "base:" in follow.output() and follow.age() <= 1)
        for node in site.json("cluster status")["nodes"]:
            if node["role"] != "leader":
                site.run(f"cluster kill {node['id']}")
        wait_for(lambda: follow.age() >= 6)


def test_a_directory_is_private_and_is_not_recreated_when_its_volume_vanishes(site):
    mount, away = site.directory / "mount", site.directory / "away"
    site.run(LEDGER)
    umask = os.umask(0o022)
    try:
        with site.following("--every 50ms", url=mount / "prod") as follow:
            wait_for(lambda: "base:" in follow.output())
            mount.rename(away)
            last = site.write()
            wait_for(lambda: "vanished" in follow.output() or mount.exists())
            assert not mount.exists()
            away.rename(mount)
            wait_for(lambda: follow.saved() >= last)
    finally:
        os.umask(umask)
    modes = {(path.is_dir(), path.stat().st_mode & 0o777) for path in [mount, *mount.rglob("*")]}
    assert modes == {(True, 0o700), (False, 0o600)}


def test_a_url_may_name_a_region_but_no_secret(site):
    site.refuse = lambda request: "/eu-north-1/s3/" not in request.headers["Authorization"] and 403
    site.env["AWS_REGION"] = "us-east-1"
    site.run(f"backup create {site.url}?region=eu-north-1")
    for url in ("s3://KEY:SECRET@faults/prod", "s3://faults/prod?secret_access_key=SECRET"):
        refused = site.run(f"backup create {url}", succeeds=False)
        assert refused.returncode == 2 and "credentials" in refused.stderr and "SECRET" not in refused.stderr
