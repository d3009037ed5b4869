#!/usr/bin/env python3
"""`cpu_times.py report COMMAND...` runs a command, and prints the CPU time of each crate, Rust test and pytest run.

Cargo, nextest and make then start those through this script. A server counts for the test that started it.
"""

import collections
import ctypes
import os
import platform
import resource
import sys
import tempfile

LOG = "FARTHING_CPU_LOG"
LINES_MAX = 40
PR_SET_CHILD_SUBREAPER = 36


def run(command: list[str]) -> tuple[int, float]:
    """Returns its exit code and CPU seconds."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    child = os.posix_spawnp(command[0], command, os.environ)
    while (ended := os.wait())[0] != child:
        pass
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return os.waitstatus_to_exitcode(ended[1]), usage.ru_utime + usage.ru_stime


def label(command: list[str]) -> tuple[str, str]:
    package = os.environ.get("CARGO_PKG_NAME", "")
    if "--crate-name" in command:
        name = command[command.index("--crate-name") + 1]
        is_lint = any("clippy-driver" in word for word in command[:2])
        return "lint" if is_lint else "crate", f"{package} {name}{' (tests)' * ('--test' in command)}"
    if "--exact" in command:
        return "Rust test", f"{package} {command[command.index('--exact') + 1]}"
    if "pytest" in command:
        return "pytest run", command[-1]
    return "other", package


def report(command: list[str]) -> int:
    script = os.path.abspath(__file__)
    runner = f"CARGO_TARGET_{platform.machine().upper()}_UNKNOWN_LINUX_GNU_RUNNER"
    with tempfile.NamedTemporaryFile("r") as log:
        os.environ.update({LOG: log.name, "RUSTC_WRAPPER": script, runner: script, "PYTEST_RUNNER": script})
        code, total = run(command)
        times: dict[str, dict[str, float]] = collections.defaultdict(lambda: collections.defaultdict(float))
        for line in log:
            kind, name, seconds = line.split("\t")
            times[kind][name] += float(seconds)
    for kind, names in sorted(times.items()):
        print(f"\nCPU seconds by {kind}: {sum(names.values()):.0f} in all")
        for name in sorted(names, key=names.__getitem__, reverse=True)[:LINES_MAX]:
            print(f"{names[name]:7.1f}  {name}")
    print(f"\nCPU seconds of the whole command: {total:.0f}")
    return code


def main(command: list[str]) -> int:
    if command[0] == "report":
        return report(command[1:])
    code, seconds = run(command)
    with open(os.environ[LOG], "a") as log:
        print(*label(command), seconds, sep="\t", file=log)
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
