"""The tests of a file share one node and one gateway, and each has its own accounts."""

from collections.abc import Iterator

import pytest
from gateway_support import Api, Books, Cluster, new_cluster, open_books


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with new_cluster(tmp_path_factory.mktemp("gateway")) as started:
        yield started


@pytest.fixture(scope="module")
def api(cluster: Cluster) -> Iterator[Api]:
    # The gateway holds the admin certificate here, so that a call without the caller's key would fail the tests.
    with cluster.gateway(identity="admin") as url:
        yield Api(url, cluster.key())


@pytest.fixture
def books(api: Api) -> Books:
    return open_books(api)
