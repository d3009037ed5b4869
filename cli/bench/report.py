"""Samples on disk, and the table of their medians."""

from __future__ import annotations

import json
import statistics
from pathlib import Path
from typing import Any

from measures import MEASURES, Measure

# Shown for every measure, where a report has them.
USUAL = ("transfers_per_second", "latency_us.p50", "latency_us.p99", "peer.transfers_per_second", "ratio")


def figure(report: dict[str, Any], path: str) -> float | None:
    """A figure by its path, such as `latency_us.p99`."""
    value: Any = report
    for name in path.split("."):
        value = value.get(name) if isinstance(value, dict) else None
    return value


def text(path: str, value: float | None) -> str:
    """A figure as people read it; the path says its unit."""
    if value is None:
        return "-"
    if path.endswith("_us_per_call"):
        return f"{value:,.1f} us"
    if "_us" in path:
        return f"{value / 1000:,.2f} ms"
    return f"{value:,.0f}" if value >= 100 else f"{value:g}"


class Samples:
    """A file for every run of every measure."""

    def __init__(self, dir: Path) -> None:
        self.dir = dir

    def path(self, measure: Measure, number: int) -> Path:
        """Where a run is kept."""
        return self.dir / f"{measure.name}.{number}.json"

    def add(self, measure: Measure, number: int, report: dict[str, Any]) -> None:
        """Keeps a run; a file that is there is whole."""
        self.dir.mkdir(parents=True, exist_ok=True)
        path = self.path(measure, number)
        unfinished = path.with_suffix(".unfinished")
        unfinished.write_text(json.dumps(report))
        unfinished.rename(path)

    def of(self, measure: Measure) -> list[dict[str, Any]]:
        """All runs of a measure, in order."""
        paths = sorted(self.dir.glob(f"{measure.name}.*.json"))
        return [json.loads(path.read_text()) for path in paths]

    def line(self, measure: Measure, report: dict[str, Any]) -> str:
        """One run in a line."""
        found = ((path, figure(report, path)) for path in (*USUAL, "steal_percent"))
        return ", ".join(f"{path} {text(path, value)}" for path, value in found if value is not None)


def row(samples: Samples, measure: Measure, path: str) -> dict[str, Any] | None:
    """A figure of a measure: median, least and most."""
    values = [value for run in samples.of(measure) if (value := figure(run, path)) is not None]
    if not values:
        return None
    return {
        "measure": measure.name,
        "what": measure.what,
        "figure": path,
        "median": statistics.median(values),
        "least": min(values),
        "most": max(values),
        "runs": len(values),
    }


def rows(samples: Samples) -> list[dict[str, Any]]:
    """All figures that were measured."""
    table = [row(samples, measure, path) for measure in MEASURES for path in (*USUAL, *measure.shown)]
    return [line for line in table if line]


def markdown(table: list[dict[str, Any]]) -> str:
    """The table for people."""
    lines = ["| measure | figure | median | least to most | runs |", "|---|---|---|---|---|"]
    named = None
    for line in table:
        name = f"{line['measure']}: {line['what']}" if line["measure"] != named else ""
        named = line["measure"]
        path = line["figure"]
        median, least, most = (text(path, line[which]) for which in ("median", "least", "most"))
        lines.append(f"| {name} | `{path}` | {median} | {least} to {most} | {line['runs']} |")
    return "\n".join(lines) + "\n"


def pairs(samples: Samples) -> str:
    """Every run of the comparisons, with each replica's peak resident memory."""
    lines = []
    for measure in (it for it in MEASURES if it.kind == "compare"):
        for number, run in enumerate(samples.of(measure), 1):
            cells = [measure.name, str(number)]
            for side in (run, run.get("peer", {})):
                cells += [text(path, figure(side, path)) for path in ("transfers_per_second", "latency_us.p99")]
                cells.append(" / ".join(text("mib", peak) for peak in side.get("peak_rss_mib", [None])))
            cells.append(f"{run['ratio']:.2f}" if "ratio" in run else "-")
            lines.append(f"| {' | '.join(cells)} |")
    header = "| measure | pair | Farthing /s | p99 | peak MiB | TigerBeetle /s | p99 | peak MiB | ratio |"
    return "\n".join(["", header, "|---" * 9 + "|", *lines, ""]) if lines else ""


def write(out: Path, samples: Samples) -> str:
    """Writes report.md and report.json, and says where they are."""
    table = rows(samples)
    if not table:
        return "nothing was measured yet"
    (out / "report.json").write_text(json.dumps(table, indent=2) + "\n")
    tables = markdown(table) + pairs(samples)
    (out / "report.md").write_text(tables)
    return f"{tables}\n{out}: report.md, report.json"
