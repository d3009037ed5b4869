"""The tutorial and the OpenAPI document are true."""

import os
import pathlib
import re
import subprocess
import sys

from gateway_support import ENVIRONMENT, EVERYTHING, Cluster, new_cluster

HERE = pathlib.Path(__file__).resolve().parent


def run_tutorial(cluster: Cluster, url: str) -> None:
    """Runs the page's `sh` blocks but the first, which starts servers. `#>` lines are the expected output."""
    page = (HERE.parents[2] / "docs/start/http.md").read_text()
    script = "".join(re.findall(r"```sh\n(.*?)```", page, re.DOTALL)[1:])
    assert "http://" not in script
    environment = ENVIRONMENT | {"FARTHING_DIR": str(cluster.directory), "URL": url}
    output = subprocess.check_output(["bash", "-euo", "pipefail", "-c", script], env=environment, text=True)
    responses = [line for line in output.splitlines() if line.startswith("{")]
    expected = re.findall(r"^#> (.*)", script, re.MULTILINE)
    assert len(responses) == len(expected) > 0, output
    for shown, response in zip(expected, responses, strict=True):
        assert re.fullmatch(".*?".join(map(re.escape, shown.split("..."))), response)


def test_the_tutorial_and_schemathesis(tmp_path: pathlib.Path) -> None:
    """FARTHING_SCHEMATHESIS_EXAMPLES=100 runs all phases, with a random seed and that many examples per operation."""
    examples = os.environ.get("FARTHING_SCHEMATHESIS_EXAMPLES")
    seeded = f"--max-examples {5 if os.environ.get('FARTHING_TEST_FULL') else 2} --seed 1 --phases examples,fuzzing"
    size = f"--max-examples {examples}" if examples else seeded
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        run_tutorial(cluster, url)
        command = [sys.executable, "-m", "schemathesis.cli", "--config-file", HERE / "schemathesis.toml", "run"]
        key = cluster.key(f"{EVERYTHING},manage_payees")
        command += [f"{url}/openapi.json", "--url", url, "--header", f"Authorization: Bearer {key}"]
        command += ["--checks", "all", "--suppress-health-check", "all", "--request-timeout", "60", *size.split()]
        subprocess.run(command, cwd=tmp_path, env=ENVIRONMENT, check=True)
        cluster.run("verify")
