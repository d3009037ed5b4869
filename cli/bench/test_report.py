"""What the table says of samples: `python3 -m pytest cli/bench`."""

import os
from pathlib import Path

import pytest

from cluster import Failed
from measures import MEASURES, Measure, chosen
from report import Samples, markdown, rows
from run import Runner, steal_percent, ticks


def test_the_table_has_medians_and_ranges(tmp_path: Path) -> None:
    samples, [measure] = Samples(tmp_path), chosen(["keyed-batches"])
    for number, rate in enumerate([100, 250_000, 230_000], 1):
        samples.add(measure, number, {"transfers_per_second": rate})
    assert "| `transfers_per_second` | 230,000 | 100 to 250,000 | 3 |" in markdown(rows(samples))


def test_steal_time_is_a_part_of_all_time(tmp_path: Path) -> None:
    stat = tmp_path / "stat"
    stat.write_text("cpu  100 0 50 800 10 0 0 40 70 0\ncpu0 1 2 3\n")
    before = ticks(stat)
    stat.write_text("cpu  200 0 100 845 10 0 0 45 170 0\ncpu0 1 2 3\n")
    assert steal_percent(before, ticks(stat)) == 2.5
    assert steal_percent(ticks(tmp_path / "none"), []) is None


@pytest.mark.skipif("FARTHING_BIN" not in os.environ, reason="FARTHING_BIN names the program `farthing`")
def test_a_run_that_fails_leaves_the_logs_of_its_nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FARTHING_NODE_LOG_SEGMENT_BYTES", "8388608")
    monkeypatch.setenv("FARTHING_NODE_DISK_BALLAST_BYTES", "0")
    runner = Runner(Path(os.environ["FARTHING_BIN"]), tmp_path / "running", tmp_path / "logs")
    with pytest.raises(Failed, match="no-such-flag"):
        runner.run(Measure("fails", "a load that is refused", "--no-such-flag"))
    assert not (tmp_path / "running" / "cluster").exists()
    for node in (1, 2, 3):
        assert f"node_id={node}" in (tmp_path / "logs" / f"node-{node}.log").read_text()


def test_a_whole_name_means_one_measure_and_a_beginning_all_that_have_it() -> None:
    assert [it.name for it in chosen(["http", "single-1"])] == ["http-1", "http-1000", "single-1"]
    assert chosen(["all"]) == MEASURES
    default = {it.name for it in chosen([])}
    assert {"compare-5m", "wallet"} <= default and "growth" not in default
    with pytest.raises(SystemExit, match="no measure singel"):
        chosen(["singel"])
