"""Results as JSON values."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from datetime import datetime
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

from . import errors, ids

_IDS = ("_id", "_ids", "resolved_by", "share_of", "user_data_128")
# Amounts and times exceed 2^53, above which many JSON parsers round.
_WIDE = ("amount", "_pending", "_posted", "timestamp", "_at", "as_of", "start", "end", "anchor", "user_data_64")


def jsonable(value: object) -> Any:
    """A result, view or collection of them in a form for ``json.dumps``. Ids are UUIDs; amounts and times are text."""
    return _converted(value, "")


def _converted(value: object, name: str) -> Any:
    match value:
        case bool():
            return value
        case int() if name == "id" or name.endswith(_IDS):
            return ids.format_id(value)
        case int():
            return str(value) if name.endswith(_WIDE) or abs(value) >= 1 << 53 else value
        case Decimal():
            return format(value, "f")
        case datetime() if name in ("anchor", "expires_at", "starts_at", "used_at", "since", "until"):
            return value.isoformat()
        case UUID():
            return str(value)
        case bytes():
            return value.hex()
        case Enum():
            return value.name.lower()
        case errors.Refused():
            return {"reason": value.reason, "message": value.args[1], "violations": jsonable(value.violations)}
        case Mapping():
            return {key: jsonable(item) for key, item in value.items()}
        case set() | frozenset():
            return sorted(map(jsonable, value))
        case list() | tuple():
            return [_converted(item, name) for item in value]
    if is_dataclass(value):
        return {field.name: _converted(getattr(value, field.name), field.name) for field in fields(value) if field.repr}
    return value
