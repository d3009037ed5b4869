"""Typed access to a TOML file, with errors that name the key."""

import codecs
import importlib
import re
import sys
from pathlib import Path
from typing import Any, TypeVar

from .errors import Refused

T = TypeVar("T")
TYPE_NAMES = {str: "a string", int: "an integer", bool: "true or false", list: "an array", dict: "a table"}


def decode(content: bytes) -> str:
    """Windows tools write a byte order mark, and some write UTF-16."""
    return content.decode("utf-16" if content[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE) else "utf-8-sig")


class Table:
    def __init__(self, file: Path, prefix: str, values: dict[str, Any]) -> None:
        self.file = file
        self.prefix = prefix
        self.values = values

    @classmethod
    def read(cls, file: Path) -> "Table":
        try:
            toml = importlib.import_module("tomllib" if sys.version_info >= (3, 11) else "tomli")
            return cls(file, "", toml.loads(decode(file.read_bytes())))
        except ImportError:
            raise Refused("an inventory needs Python 3.11, or 3.10 with the package tomli") from None
        except UnicodeError as error:
            raise Refused(f"{file}: save it as UTF-8 ({error})") from None
        except (OSError, ValueError) as error:
            raise Refused(f"cannot read {file} as TOML: {error}") from None

    def error(self, key: str, problem: str) -> Refused:
        return Refused(f"{self.file}: {self.prefix}{key} {problem}")

    def allow(self, *keys: str) -> None:
        for key in self.values:
            if key not in keys:
                raise self.error(key, f"is unknown; expected one of {', '.join(keys)}")

    def get(self, key: str, kind: type[T], default: T | None = None) -> T:
        value = self.values.get(key, default)
        if value is None:
            raise self.error(key, "is required")
        if type(value) is not kind:
            raise self.error(key, f"must be {TYPE_NAMES[kind]}")
        return value

    def table(self, key: str) -> "Table":
        return Table(self.file, f"{self.prefix}{key}.", self.get(key, dict, {}))

    def strings(self, key: str, default: list[str] | None = None) -> list[str]:
        return [self.line(key, value) for value in self.get(key, list, default)]

    def string(self, key: str, default: str | None = None) -> str:
        return self.line(key, self.get(key, str, default))

    def line(self, key: str, value: object) -> str:
        if not isinstance(value, str) or not re.fullmatch(r"[^\x00-\x1f\x7f]+", value):
            raise self.error(key, "needs text that is not empty and has no control characters")
        return value

    def path(self, name: str) -> Path:
        """A path on this machine, relative to the file."""
        return self.file.parent / Path(name).expanduser()

    def content(self, key: str, name: str) -> bytes:
        try:
            return self.path(name).read_bytes()
        except OSError as error:
            raise self.error(key, f"cannot be read: {error}") from None
