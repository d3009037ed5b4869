"""Each SDK is installed from its package into an empty project, where it runs the example and fixture of its guide."""

import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from sdk_cluster import SMALL, TOOL, Cluster
from sdk_driver import LANGUAGES, ROOT, build, make

# A new Rust project compiles every dependency again, which takes minutes. `make test-full` includes it.
INSTALLED = [it for it in LANGUAGES if it != "rust" or os.environ.get("FARTHING_SDK_INSTALL_RUST")]


def example(language: str) -> str:
    guide = (ROOT / f"docs/coding/{language}.md").read_text(encoding="utf-8")
    return re.findall(rf"^```(?:{language}|ts)\n(.*?)^```", guide, re.MULTILINE | re.DOTALL)[0]


def guide_fixture(language: str) -> str:
    guide = (ROOT / f"docs/coding/{language}.md").read_text(encoding="utf-8")
    return re.findall(r"^## Testing\n.*?^```[^\n]*\n(.*?)^```", guide, re.MULTILINE | re.DOTALL)[0]


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    """An empty one, because the guides use the same names and find their ledger by its currency."""
    with Cluster(tmp_path / "cluster", SMALL).running("--nodes", "1") as cluster:
        yield cluster


@pytest.mark.parametrize("language", INSTALLED)
def test_the_installed_package_runs_the_guide(language: str, cluster: Cluster, tmp_path: Path) -> None:
    project, source = tmp_path / "project", tmp_path / "example"
    project.mkdir()
    source.write_text(example(language), encoding="utf-8")
    guide = (ROOT / f"docs/coding/{language}.md").read_text(encoding="utf-8")
    for command in re.findall(r"^farthing (ledger create [^#\n]*)", guide, re.MULTILINE):
        cluster.run(*command.split())
    role = re.search(r"^farthing role set billing (\S+)$", guide, re.MULTILINE)
    assert role, "the guide must give its service a role"
    connection = {"FARTHING_ENDPOINTS": ",".join(cluster.endpoints), "FARTHING_IDENTITY": cluster.new_client(role[1])}
    # The package shares its build steps with the driver, which another process may be building.
    build(language)
    make(language, "example", f"PROJECT={project}", f"EXAMPLE={source}", **connection)
    if language != "rust":
        source.write_text(guide_fixture(language), encoding="utf-8")
        path = f"{TOOL.parent}{os.pathsep}{os.environ['PATH']}"
        make(language, "fixture", f"PROJECT={project}", f"EXAMPLE={source}", PATH=path, **SMALL)


def test_the_rust_fixture_is_a_test_of_the_workspace() -> None:
    block = guide_fixture("rust")
    tests = [file for crate in ("client", "cli") for file in (ROOT / crate / "tests").rglob("*.rs")]
    assert any(block in file.read_text(encoding="utf-8") for file in tests)


@pytest.mark.oldest
@pytest.mark.parametrize("language", LANGUAGES)
def test_the_oldest_dependencies_work(language: str) -> None:
    build(language)
    make(language, "oldest", FARTHING_BIN=str(TOOL))
