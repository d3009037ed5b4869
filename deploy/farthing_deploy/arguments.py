"""The command line."""

import argparse
from pathlib import Path

from . import inventory as inventory_file
from .cluster import Options
from .model import Inventory


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse() -> tuple[Inventory, Options]:
    parser = argparse.ArgumentParser(
        prog="deploy/bootstrap",
        usage="%(prog)s [OPTION...] (--inventory FILE | HOST...)",
        description="Deploy, upgrade or restore Farthing over ssh, and renew its certificates.",
        epilog="See docs/operating/deploy.md.",
        allow_abbrev=False,
    )
    add, mode = parser.add_argument, parser.add_mutually_exclusive_group().add_argument
    add("hosts", nargs="*", metavar="HOST", help="[USER@]IPv4-ADDRESS of every node, to deploy only nodes")
    add("-i", "--inventory", type=Path, metavar="FILE", help="nodes, services, clients and settings, in TOML")
    add("--ops", type=Path, metavar="DIR", help="CAs, certificates and generated files (default: ops)")
    add("--bin", type=Path, metavar="DIR", help="binaries to install (default: target/dist)")
    add("--plan", action="store_true", help="show the steps and change nothing")
    mode("--write-only", action="store_true", help="write the hosts' files to the ops directory and change no host")
    mode("--add", action="store_true", help="add the one host that is not yet a member")
    mode("--replace", type=positive, metavar="ID", help="replace this node; name the hosts to have afterwards")
    mode("--restore", metavar="BACKUP", help="create the cluster from a URL, or a directory on the first node's host")
    add("--until-time", metavar="TIME", help="with --restore, stop at this time")
    add("--until-sequence", type=int, metavar="SEQUENCE", help="with --restore, stop at this event")
    add("--restart", action="store_true", help="also restart what has not changed")
    add("--reset-roles", action="store_true", help="undo changes made with `farthing role` to the listed principals")
    add("--raise-level", action="store_true", help="raise the feature level, which rules out a rollback")
    for flag, default, what in (("timeout", 300, "each wait"), ("copy-timeout", 21600, "a restore or a catch-up")):
        name, text = flag.replace("-", "_") + "_s", f"limit for {what} (default: {default})"
        add(f"--{flag}", dest=name, type=positive, default=default, metavar="SECONDS", help=text)

    given = vars(parser.parse_intermixed_args())
    file, hosts, ops, binaries = (given.pop(name) for name in ("inventory", "hosts", "ops", "bin"))
    options = Options(**given)
    if bool(file) == bool(hosts):
        parser.error("give either --inventory or a list of hosts")
    # An unset shell variable must not turn a restore into the creation of an empty ledger.
    if not options.restore and (options.restore, options.until_time, options.until_sequence) != (None, None, None):
        parser.error("name the backup with --restore")
    inventory = inventory_file.read(file) if file else Inventory()
    inventory.nodes |= {address: {} for address in inventory.add_hosts(hosts)}
    inventory.ops, inventory.bin = ops or inventory.ops, binaries or inventory.bin
    return inventory, options
