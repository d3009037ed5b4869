"""Makes gRPC safe to use after a fork and under gevent."""

from __future__ import annotations

import ctypes
import functools
import os
import sys
import weakref

import grpc

from . import errors

_GRPC_VERSION = tuple(map(int, grpc.__version__.split(".")[:2]))

in_flight: dict[object, int] = {}
"""The process id of each attempt or stream in flight. A forked child never sees its parent's attempts end."""
channels: weakref.WeakSet[grpc.Channel] = weakref.WeakSet()


def keep_inherited() -> None:
    """Leaks the parent's channels in a child. Collecting one, even at exit, would write to the parent's socket."""
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(list(channels)))


def prepare() -> None:
    """Runs before a client's first connection in a process. Raises Forked."""
    if _GRPC_VERSION < (1, 80) and set(in_flight.copy().values()) - {os.getpid()}:
        # These versions skip their fork handlers during a call, so even a new connection can crash the parent.
        raise errors.Forked(
            "this process was forked during a call, which needs grpcio 1.80: "
            "upgrade it, fork before the first call, or use multiprocessing's spawn method"
        )
    monkey = sys.modules.get("gevent.monkey")
    if monkey and monkey.is_module_patched("threading"):
        _use_gevent()


@functools.cache
def _use_gevent() -> None:
    """Without this, a greenlet that waits in gRPC blocks all the others, including the one that it waits for."""
    from grpc.experimental import gevent

    gevent.init_gevent()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=keep_inherited)
