"""Samples on disk, and the table of their medians."""

from __future__ import annotations

import json
import statistics
from pathlib import Path
from typing import Any

from measures import MEASURES, Aim, Measure

# Shown beside the aims, where a report has them.
USUAL = ("transfers_per_second", "latency_us.p50", "latency_us.p99", "peer.transfers_per_second")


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


def limit(aim: Aim) -> str:
    """An aim in words."""
    sign, value = (">=", aim.least) if aim.least is not None else ("<=", aim.most)
    return f"{sign} {value:g} x {aim.of}" if aim.of else f"{sign} {text(aim.figure, value)}"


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
        paths = dict.fromkeys([*USUAL, *(aim.figure for aim in measure.aims), measure.main, "steal_percent"])
        found = ((path, figure(report, path)) for path in paths)
        return ", ".join(f"{path} {text(path, value)}" for path, value in found if value is not None)

    def median(self, measure: Measure, path: str) -> float | None:
        """The median of a figure."""
        values = [value for report in self.of(measure) if (value := figure(report, path)) is not None]
        return statistics.median(values) if values else None

    def middle(self, measure: Measure) -> dict[str, Any] | None:
        """The run whose main figure is the median: the one to draw."""
        runs = [run for run in self.of(measure) if figure(run, measure.main) is not None]
        runs.sort(key=lambda run: figure(run, measure.main))
        return runs[len(runs) // 2] if runs else None


def row(samples: Samples, measure: Measure, path: str, aim: Aim | None) -> dict[str, Any] | None:
    """A figure of a measure: median, least, most, and whether the aim is met."""
    values = [value for run in samples.of(measure) if (value := figure(run, path)) is not None]
    if not values:
        return None
    median = statistics.median(values)
    other = next((it for it in MEASURES if aim and it.name == aim.of), None)
    unit = samples.median(other, path) if other else None
    comparable = aim is not None and (aim.of is None or unit is not None)
    return {
        "measure": measure.name,
        "what": measure.what,
        "figure": path,
        "median": median,
        "least": min(values),
        "most": max(values),
        "runs": len(values),
        "aim": limit(aim) if aim else None,
        "met": aim.is_met(median, unit) if aim and comparable else None,
    }


def rows(samples: Samples) -> list[dict[str, Any]]:
    """All figures: those with aims, and the usual ones."""
    table = []
    for measure in MEASURES:
        aims = {aim.figure: aim for aim in measure.aims}
        for path in dict.fromkeys([*USUAL, measure.main, *aims, *measure.shown]):
            table.append(row(samples, measure, path, aims.get(path)))
    return [line for line in table if line]


def markdown(table: list[dict[str, Any]]) -> str:
    """The table for people."""
    lines = ["| measure | figure | median | least to most | runs | aim | met |", "|---|---|---|---|---|---|---|"]
    named = None
    for line in table:
        name = f"{line['measure']}: {line['what']}" if line["measure"] != named else ""
        named = line["measure"]
        path = line["figure"]
        median, least, most = (text(path, line[which]) for which in ("median", "least", "most"))
        met = {True: "yes", False: "**no**", None: ""}[line["met"]]
        aim = line["aim"] or ""
        lines.append(f"| {name} | `{path}` | {median} | {least} to {most} | {line['runs']} | {aim} | {met} |")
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
    """Writes report.md, report.json and the pictures, and says where they are."""
    table = rows(samples)
    if not table:
        return "nothing was measured yet"
    (out / "report.json").write_text(json.dumps(table, indent=2) + "\n")
    tables = markdown(table) + pairs(samples)
    (out / "report.md").write_text(tables)
    try:
        from plots import draw
    except ImportError as missing:
        pictures = f"no pictures ({missing}): pip install -r cluster/bench/requirements.txt"
    else:
        pictures = ", ".join(path.name for path in draw(out, samples))
    return f"{tables}\n{out}: report.md, report.json, {pictures}"
