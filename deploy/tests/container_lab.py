"""Stand-ins for Docker and the kubelet. They run the shipped commands, environments, mounts and probes."""

import base64
import re
import shutil
import subprocess

import yaml
from deploy_lab import BIN, DEPLOY, address, wait_for

NAMESPACE = "payments"
DOMAIN = f"farthing.{NAMESPACE}.svc.cluster.local"
INIT = ["farthing-node", "init", "/data/node"]
# No image is built. This mount replaces a COPY in the Dockerfile.
SCRIPTS = f"{DEPLOY}/docker/scripts:/opt/farthing:ro"
SMALL = {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}


def get(lab, url):
    request = lab.start(0, "curl", "--silent", "--noproxy", "*", "--max-time", "5", url)
    request.wait()
    return request.log.read_text()


def pod_spec(file):
    *_, workload = yaml.safe_load_all((DEPLOY / "kubernetes" / file).read_text())
    return workload["spec"]["template"]["spec"]


class Compose:
    def __init__(self, lab, file=DEPLOY / "docker/compose.yml", project=""):
        self.lab, self.project = lab, project
        text = file.read_text()
        assert "$" not in text.replace("$$", ""), "compose would interpolate this"
        self.services = yaml.safe_load(text.replace("$$", "$"))["services"]
        lab.names = {f"node-{host}": host for host in (1, 2, 3)}

    def run(self, name, command=None, mounts=()):
        service = self.services[name]
        mounts = [SCRIPTS, *mounts]
        for volume in service["volumes"]:
            source, target, access = f"{volume}:rw".split(":")[:3]
            source = source.removeprefix("./") or "directory"
            mounts.append(f"{self.lab.volume(self.project + source)}:{target}:{access}")
        command = command or service["entrypoint"] + service.get("command", [])
        return self.lab.container(self.lab.names.get(name, 0), mounts, SMALL | service.get("environment", {}), command)

    def cli(self, arguments):
        return self.run("tool", self.services["tool"]["entrypoint"] + arguments.split())

    def up(self):
        return {name: self.run(name) for name in ("node-1", "node-2", "node-3")}

    def healthy(self, name):
        return self.run(name, self.services[name]["healthcheck"]["test"][1:]).wait() == 0


class Kubernetes:
    def __init__(self, lab):
        self.lab = lab
        self.ops = lab.files / "ops"
        self.spec = pod_spec("farthing.yaml")
        self.node, self.sidecar = self.spec["containers"]
        self.config_maps = {}
        self.admin = yaml.safe_load((DEPLOY / "kubernetes/admin/pod.yaml").read_text())["spec"]
        lab.names = {f"farthing-{pod}.{domain}": pod + 1 for pod in range(3) for domain in ("farthing", DOMAIN)}

    def cert(self, arguments):
        subprocess.run([BIN / "farthing", "--dir", self.ops, "cert", *arguments.split()], check=True)

    def create_certificates(self, flags=""):
        self.cert(f"init {flags}")
        for pod in range(3):
            self.cert(f"node {pod + 1} --host farthing-{pod}.{DOMAIN}")
        self.cert("client admin")
        for file in (self.ops / "certs/client-admin").iterdir():
            shutil.copyfile(file, self.lab.volume("farthing-admin") / file.name)

    def apply_secret(self, *ids):
        command = [DEPLOY / "kubernetes/secret", self.ops / "certs", *map(str, ids)]
        secret = yaml.safe_load(subprocess.check_output(command))
        for key, value in secret["data"].items():
            # The kubelet also replaces the file, so a subPath mount keeps the old one.
            new = self.lab.volume(secret["metadata"]["name"]) / "new"
            new.write_bytes(base64.b64decode(value))
            new.rename(new.with_name(key))

    def run(self, pod, container, command=None, placed=None):
        spec, host = placed or ((self.admin, 0) if pod == "admin" else (self.spec, pod + 1))
        fields = {"metadata.name": f"farthing-{pod}", "metadata.namespace": NAMESPACE}
        environment = {"HOSTNAME": spec.get("hostname", f"farthing-{pod}")}

        def expand(text):
            return re.sub(r"\$\((\w+)\)", lambda match: environment.get(match[1], match[0]), text)

        for item in container.get("env", []):
            match item.get("valueFrom"):
                case None:
                    environment[item["name"]] = expand(item["value"])
                case {"fieldRef": {"fieldPath": path}}:
                    environment[item["name"]] = fields[path]
                case {"configMapKeyRef": source} if source["name"] in self.config_maps or not source.get("optional"):
                    environment[item["name"]] = self.config_maps[source["name"]][source["key"]]
        named = {}
        for item in spec["volumes"]:
            match item:
                case {"secret": {"secretName": name}} | {"persistentVolumeClaim": {"claimName": name}}:
                    named[item["name"]] = name
        mounts = [SCRIPTS]
        for mount in container["volumeMounts"]:
            volume = self.lab.volume(named.get(mount["name"], f"{mount['name']}-farthing-{pod}"))
            source = volume / expand(mount.get("subPathExpr", ""))
            mounts.append(f"{source}:{mount['mountPath']}:{'ro' if mount.get('readOnly') else 'rw'}")
        command = command or map(expand, container["command"] + container.get("args", []))
        return self.lab.container(host, mounts, SMALL | environment, command)

    def start(self, pod):
        for container in self.spec["initContainers"]:
            self.run(pod, container).finish()
        return self.run(pod, self.node)

    def create(self):
        """Starts and initialises a new cluster."""
        pods = [self.start(pod) for pod in range(3)]
        self.run(0, self.node, INIT).finish()
        wait_for(lambda: all(map(self.ready, range(3))))
        return pods

    def ready(self, pod):
        url = "{}:{port}{path}".format(address(pod + 1), **self.node["readinessProbe"]["httpGet"])
        return self.lab.start(0, "curl", "--fail", "--noproxy", "*", "--max-time", "5", url).wait() == 0

    def cli(self, arguments):
        return self.run("admin", self.admin["containers"][0], ["farthing", *arguments.split()])
