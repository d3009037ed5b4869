"""Idempotency keys that show their age."""

from datetime import datetime, timedelta, timezone
from uuid import uuid4

from ._time import EPOCH


def dated_key(name: str | None = None, at: datetime | None = None) -> str:
    """A key that a cluster with a retention forgets with its transaction, and then refuses with ``KEY_EXPIRED``.

    Without a name, the key is random: store it before you send it, and retry with the same key.
    A name needs a stored time, such as that of an order. The same arguments always give the same key.
    """
    if at is None:
        if name is not None:
            raise ValueError("a name needs a stored time in at, or a retry would get another key and pay twice")
        at = datetime.now(timezone.utc)
    if not isinstance(at, datetime):
        raise TypeError(f"at must be a datetime with a time zone, not {at!r}")
    if at.utcoffset() is None:
        raise ValueError(f"at must have a time zone, but {at} has none")
    second = (at - EPOCH) // timedelta(seconds=1)
    if not 0 <= second < 1 << 32:
        raise ValueError(f"at must be from 1970 to February 2106, not {at}")
    return f"dated~{second:010}~{uuid4() if name is None else name}"
