"""Damages each object of a backup in turn, in a directory or in the S3 server at FARTHING_TEST_S3."""

import contextlib
import json
import os
import random
import re
import shutil
import subprocess
import time

import boto3
import pytest

S3 = os.environ.get("FARTHING_TEST_S3")
IS_FULL = bool(S3 or os.environ.get("FARTHING_TEST_FULL"))
SEED = int(os.environ.get("FARTHING_TEST_SEED", "1"))
ENVIRONMENT = os.environ | {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}
ENVIRONMENT |= {"AWS_ENDPOINT": S3, "AWS_ALLOW_HTTP": "true"} if S3 else {}


class Backup:
    def __init__(self, directory):
        self.directory, self.root = directory, directory / "backup"
        self.bucket = boto3.resource("s3", endpoint_url=S3).create_bucket(Bucket=f"b{time.time_ns()}") if S3 else None
        self.url = f"s3://{self.bucket.name}" if S3 else self.root

    def command(self, line, cluster="live"):
        return [os.environ["FARTHING_BIN"], "-o", "json", "--dir", self.directory / cluster, *line.split()]

    def attempt(self, line, cluster="live"):
        return subprocess.run(self.command(line, cluster), env=ENVIRONMENT, capture_output=True, text=True, timeout=180)

    def run(self, line):
        done = self.attempt(line)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout or "null")

    def objects(self):
        if S3:
            return {item.key: item.get()["Body"].read() for item in self.bucket.objects.all()}
        return {str(path.relative_to(self.root)): path.read_bytes() for path in self.root.rglob("*") if path.is_file()}

    def write(self, name, content):
        if S3:
            item = self.bucket.Object(name)
            return item.delete() if content is None else item.put(Body=content)
        return (self.root / name).unlink() if content is None else (self.root / name).write_bytes(content)

    @contextlib.contextmanager
    def changed(self, changes):
        before = self.objects()
        for name, content in changes.items():
            self.write(name, content)
        try:
            yield
        finally:
            after = self.objects()
            for name in before | after:
                if before.get(name) != after.get(name):
                    self.write(name, before.get(name))

    def offered(self):
        bases = self.run(f"backup list {self.url}")
        return sorted({point for base in bases for point in range(base["sequence"], base["reaches_sequence"] + 1)})

    def restore(self, flags=""):
        shutil.rmtree(self.directory / "restored", ignore_errors=True)
        return self.attempt(f"backup restore {self.url} --nodes 1 --insecure {flags}", "restored")

    def digest(self, point):
        done = self.restore(f"--until-sequence {point}")
        assert done.returncode == 0, done.stderr
        assert json.loads(done.stdout)["sequence"] == point
        return json.loads(done.stdout)["digest"]

    def names(self, folder):
        return sorted(name for name in self.objects() if name.startswith(folder))


@pytest.fixture(scope="module")
def backup(tmp_path_factory):
    """Two bases, each followed by two log objects. `digests` holds the live cluster's digest at each point."""
    backup = Backup(tmp_path_factory.mktemp("damage"))
    backup.run("cluster up --nodes 1 --insecure")
    try:
        backup.run("ledger create 978 --currency EUR --scale 2")
        # The node's own first write, of its public key, must not fall between the points.
        time.sleep(2)
        [base] = backup.run(f"backup create {backup.url}")
        point = base["sequence"]
        backup.digests = {point: base["digest"]}
        with subprocess.Popen(backup.command(f"backup follow {backup.url} --every 50ms"), env=ENVIRONMENT) as follow:
            try:
                for number in range(1, 5):
                    backup.run(f"account create --id {number} --ledger 978 --code 1")
                    [base] = backup.run(f"backup create {backup.directory / 'reference'}")
                    backup.digests[base["sequence"]] = base["digest"]
                    deadline = time.monotonic() + 60
                    while base["sequence"] not in backup.offered():
                        assert time.monotonic() < deadline
                    if number == 2:
                        backup.run(f"backup create {backup.url}")
            finally:
                follow.terminate()
        assert follow.returncode == 0
        yield backup
    finally:
        backup.attempt("cluster kill all")


def flip(content, rng):
    at = rng.randrange(len(content))
    return content[:at] + bytes([content[at] ^ 1 << rng.randrange(8)]) + content[at + 1 :]


def test_verify_names_the_object_or_every_offered_point_restores(backup):
    """One object of each kind gets every damage, and the others get one. With FARTHING_TEST_FULL=1, all get all."""
    rng, objects, kinds = random.Random(SEED), backup.objects(), set()
    assert {point: backup.digest(point) for point in backup.offered()} == backup.digests
    for name, content in sorted(objects.items()):
        damages = [b"", content[: rng.randrange(len(content))], flip(content, rng)] if content else [b"x"]
        if name.startswith("log/"):
            damages.append(objects[rng.choice([other for other in backup.names("log/") if other != name])])
        if name.startswith("bases/"):
            damages.append(content.replace(b'"sequence": ', b'"sequence": 1'))
        damages.append(None)
        kind = re.search(r"[a-zA-Z]+(?=[-\d]*$)", name)[0]
        if kind in kinds and not IS_FULL:
            damages = [rng.choice(damages)]
        kinds.add(kind)
        for damaged in damages:
            backup.write(name, damaged)
            verified = backup.attempt(f"backup verify {backup.url}")
            if verified.returncode != 1 or name not in verified.stdout:
                for point in backup.offered():
                    assert backup.digest(point) == backup.digests[point], (name, damaged, point)
                assert verified.returncode != 0 or backup.restore().returncode == 0, name
            backup.write(name, content)


def test_a_new_base_repairs_the_files_that_it_shares(backup):
    rng = random.Random(SEED)
    with backup.changed({name: flip(data, rng) for name, data in backup.objects().items() if name.endswith(".sst")}):
        assert backup.attempt(f"backup verify {backup.url}").returncode == 1
        created = backup.attempt(f"backup create {backup.url}")
        assert created.returncode == 0 and "uploading it again" in created.stderr
        assert backup.digest(max(backup.digests)) == backup.digests[max(backup.digests)]
        backup.run(f"backup prune {backup.url} --keep 1")
        backup.run(f"backup verify {backup.url}")


@pytest.mark.parametrize("position", [0, 1])
def test_one_unreadable_base_blocks_nothing(backup, position):
    name = backup.names("bases/")[position]
    with backup.changed({name: b"{"}):
        done = backup.restore()
        assert json.loads(done.stdout)["sequence"] == max(backup.digests) and name in done.stderr
        backup.run(f"backup create {backup.url}")
        assert backup.run(f"backup prune {backup.url} --keep 1")["bases"] == 2
        backup.run(f"backup verify {backup.url}")


def test_a_corrupt_base_neither_replaces_a_good_one_nor_loses_changes_silently(backup):
    newest = backup.names("bases/")[1]
    assert backup.run(f"backup prune {backup.url} --keep 1 --keep-for 1h")["bases"] == 0
    old, new = (json.loads(backup.objects()[name]) for name in backup.names("bases/"))
    own = next(file for file in new["files"] if file not in old["files"] and file["length"])
    for damaged in (newest, f"files/{new['source']}/{own['crc32c']:08x}-{own['name']}"):
        with backup.changed({damaged: b"x"}):
            assert backup.run(f"backup prune {backup.url} --keep 1")["bases"] == 0
            assert json.loads(backup.restore().stdout)["sequence"] == max(backup.digests)
            for name in backup.names("log/"):
                backup.write(name, None)
            assert f"--until-sequence {old['sequence']}" in backup.restore().stderr


def test_losses_are_named_with_the_last_good_point(backup):
    with backup.changed({backup.names("bases/")[0]: None}):
        assert "have no base" in backup.run(f"backup verify {backup.url}")["gaps"][0]
    for damaged in (None, b"x"):
        with backup.changed({backup.names("log/")[-2]: damaged}):
            assert f"--until-sequence {max(backup.digests) - 2}" in backup.restore().stderr


def test_verify_names_the_changes_that_lost_all_their_log(backup):
    old, new = backup.run(f"backup list {backup.url}")
    assert backup.run(f"backup verify {backup.url}")["gaps"] == []
    with backup.changed(dict.fromkeys(backup.names("log/"))):
        [gap] = backup.run(f"backup verify {backup.url}")["gaps"]
        assert f"entries {old['log_index'] + 1} to {new['log_index']} of the log are missing" in gap
        assert f"between change {old['sequence']} and change {new['sequence']}" in gap
    with backup.changed({}):
        assert backup.run(f"backup prune {backup.url} --keep 1")["log_parts"] > 0
        assert backup.run(f"backup verify {backup.url}")["gaps"] == []
