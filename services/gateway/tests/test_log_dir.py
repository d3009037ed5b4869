"""A node moves its log to `log.dir`, and does not start without that disk."""

from gateway_support import ENVIRONMENT, Api, new_cluster, open_books


def test_the_log_moves_with_its_entries(tmp_path, monkeypatch):
    disk = tmp_path / "disk"
    disk.mkdir()
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        books = open_books(api)
        monkeypatch.setitem(ENVIRONMENT, "FARTHING_NODE_LOG_DIR", str(disk))
        cluster.run("cluster", "kill", 1)
        cluster.run("cluster", "restart", 1)
        api.post("transfers", books.charge("30"))
        cluster.run("cluster", "kill", 1)
        assert list(disk.glob("*/*.log"))
        cluster.run("inspect", cluster.directory / "node-1/data", "--verify")
        unmounted = disk.rename(tmp_path / "unmounted")
        assert "mount its disk" in cluster.run("cluster", "restart", 1, status=6)
        unmounted.rename(disk)
        cluster.run("cluster", "restart", 1)
        assert api.funds(books.wallet) == ("70.00", "70.00")
