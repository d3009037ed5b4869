"""Reads decoded events, and checks each against the published schema."""

import json
import pathlib
import time
from typing import Any

import jsonschema_rs
from gateway_support import TIMEOUT_S, Api, Cluster

ROOT = pathlib.Path(__file__).resolve().parents[3]
# The published schema allows later fields. Here, a field that it does not describe is an error.
SCHEMA = json.loads(
    (ROOT / "proto/decoded-event.schema.json").read_text(),
    object_hook=lambda it: it | {"additionalProperties": False} if "properties" in it else it,
)
KINDS = SCHEMA["properties"]["kind"]["examples"]
VALIDATOR = jsonschema_rs.validator_for(SCHEMA, validate_formats=True)


def newest(api: Api) -> int:
    return api.get("events/decoded")["newest_sequence"]


def events(api: Api, after: int = 0, **query: Any) -> list[Any]:
    found = []
    while True:
        page = api.get("events/decoded", after=after, **query)
        for event in page["data"]:
            VALIDATOR.validate(event)
        found += page["data"]
        after = page["last_sequence"]
        if after >= page["newest_sequence"]:
            return found


def wait_for(api: Api, **query: Any) -> Any:
    deadline = time.monotonic() + TIMEOUT_S
    while not (found := events(api, **query)):
        assert time.monotonic() < deadline, query
        time.sleep(0.1)
    return found[0]


def kinds(found: list[Any]) -> list[str]:
    return [event["kind"] for event in found]


def balances(event: Any) -> dict[str, str]:
    return {it["name"]: it["balance"] for it in event["balances"]}


def sink(cluster: Cluster, *flags: Any) -> Any:
    """Runs a decoded sink to its end, and returns its last progress."""
    return json.loads(cluster.run("-o", "json", "sink", "run", *flags, "--decoded").splitlines()[-1])


def lines(folder: pathlib.Path) -> list[Any]:
    return [json.loads(line) for path in sorted(folder.glob("*.ndjson")) for line in path.read_bytes().splitlines()]
