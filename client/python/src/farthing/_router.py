"""Finds the leader, keeps to it, checks the cluster id of every response and remembers its history position."""

from __future__ import annotations

import math
import threading
import time
from concurrent.futures import FIRST_COMPLETED, Future, wait
from functools import lru_cache
from typing import Any

from . import errors, ids
from ._channels import Channels, host_and_port
from ._failure import Failure, lost, unsent
from ._headers import LAST_SEEN
from ._proto import admin_pb2, ledgers_pb2
from ._rotation import Rotation
from ._waiting import BLOCKING, Waiter, in_thread, run

_CLUSTER_ID = "farthing-cluster-id"
_HISTORY = "farthing-history"
_CONFIRM_TIMEOUT_S = 3.0
_DETOUR_S = 10.0
# How long a silent node delays a search once another has responded. Its probe goes on, to complete a slow handshake.
_STATUS_TIMEOUT_S = 1.0
# The same, once a node of the right cluster says that it leads.
_CONTRADICTION_TIMEOUT_S = 0.25
# Every attempt converts the same cluster id.
_format_id, _parse_id = lru_cache(16)(ids.format_id), lru_cache(16)(ids.parse_id)


class Router:
    """Knows the nodes, and which of them leads. Any thread may use it."""

    def __init__(self, endpoints: list[str], cluster_id: int | None, channels: Channels, position: str = "") -> None:
        self._lock = threading.Lock()
        self.channels = channels
        self._search: Future[str | Failure] | None = None
        self._endpoints = [host_and_port(endpoint) for endpoint in endpoints]
        self._cluster_id = cluster_id
        # The latest position in the cluster's history. Later ones sort higher.
        self._position = position
        self._leader: str | None = None
        # The leader that a node named, and that node.
        self._hint: tuple[str, str] | None = None
        # While a follower forwards the writes: when to try the leader again.
        self._detour_until: float | None = None
        self._rotation = Rotation()
        if not self._endpoints:
            raise errors.NotReachable("no endpoint was given")

    async def attempt(
        self, waiter: Waiter, address: str, method: str, request: bytes, reply: Any, deadline: float
    ) -> Any:
        """One attempt at one node. Raises Failure."""
        metadata = [(_CLUSTER_ID, _format_id(self._cluster_id))] if self._cluster_id is not None else []
        if self._detour_until is None:
            metadata.append(("farthing-no-forward", "1"))
        if self._position:
            metadata.append((LAST_SEEN, self._position))
        path = f"/farthing.v1.{method}"
        # Cancellation counts as a failure, because that is how a caller's own timeout ends an attempt.
        is_usable = False
        try:
            response, headers = await self.channels.attempt(
                waiter, address, path, request, reply, deadline, tuple(metadata)
            )
            self._hold(address, headers.get(_CLUSTER_ID))
            with self._lock:
                self._position = max(
                    self._position, headers.get(_HISTORY, ""), getattr(response, "history_position", "")
                )
            is_usable = True
        except Failure as failure:
            is_usable = not failure.retryable or isinstance(failure.error, errors.Overloaded)
            self._note(address, failure)
            raise
        finally:
            self._rotation.record(address, is_usable)
        return response

    def _hold(self, address: str, told: str | None) -> None:
        if told is None:
            return
        found = _parse_id(told)
        with self._lock:
            if self._cluster_id is None:
                self._cluster_id = found
            expected = self._cluster_id
        if expected != found:
            words = f"{address} belongs to cluster {told}, not to {ids.format_id(expected)}: check the endpoints"
            raise Failure(errors.ClusterMismatch(words), retryable=False, nothing_happened=False, leaves=True)

    def cluster(self) -> tuple[list[str], int | None, str]:
        """The known endpoints, cluster id and position. It takes no lock, which a fork may have left held."""
        return list(self._endpoints), self._cluster_id, self._position

    async def confirm(self, waiter: Waiter, address: str, deadline: float) -> None:
        """Leaves a node that cannot reach a quorum, and raises Failure. This linearizable read needs no permission."""
        request = ledgers_pb2.LookupLedgersRequest(numbers=[1]).SerializeToString()
        until = min(deadline, time.monotonic() + _CONFIRM_TIMEOUT_S)
        try:
            await self.attempt(waiter, address, "Ledgers/LookupLedgers", request, ledgers_pb2.LookupLedgersReply, until)
        except Failure as failure:
            if not isinstance(failure.error, errors.Refused):
                failure.retryable = failure.leaves = True
                self._note(address, failure)
                raise

    def any_node(self) -> str:
        """The node for the next read that needs no leader. Nodes that failed are probed in the background."""
        for address in self._rotation.take_probes():
            in_thread(self._status, address)
        return self._rotation.choose(list(self._endpoints))

    def _note(self, address: str | None, failure: Failure) -> None:
        """Leaves the leader after a failure on it, unless somebody has already."""
        with self._lock:
            if failure.leaves and self._leader == address:
                self._leader = None
                self._hint = (host_and_port(failure.leader), address) if failure.leader and address else None

    def known_leader(self) -> str | None:
        """The same as `leader`, or None if that needs a search."""
        with self._lock:
            if self._leader is not None and self._detour_until is not None and self._detour_until < time.monotonic():
                self._detour_until = time.monotonic() + _DETOUR_S
                in_thread(self._end_detour, self._leader)
            return self._leader

    async def leader(self, waiter: Waiter, deadline: float) -> str:
        """The leader, or a node that forwards to it. Concurrent callers share one search. Raises Failure."""
        if leader := self.known_leader():
            return leader
        with self._lock:
            # A search may have ended meanwhile.
            if self._leader is not None:
                return self._leader
            if self._search is None or self._search.done():
                self._search = in_thread(self._find_leader)
            search = self._search
        signal = waiter.signal()
        search.add_done_callback(lambda _: waiter.wake([signal]))
        await waiter.wait(signal, deadline)
        if not search.done():
            raise unsent(errors.NotReachable(f"timed out looking for the leader at {', '.join(self._endpoints)}"))
        found = search.result()
        if isinstance(found, Failure):
            raise found.copy()
        return found

    def _find_leader(self) -> str | Failure:
        with self._lock:
            hint, self._hint = self._hint, None
        found = hint or self._ask_all()
        if isinstance(found, Failure):
            return found
        leader, source = found
        # Behind a load balancer the leader's own address is unreachable, and the node that named it forwards.
        direct = not source or (leader != source and self._responds(leader))
        with self._lock:
            self._leader = leader if direct else source
            self._detour_until = None if direct else time.monotonic() + _DETOUR_S
            return self._leader

    def _responds(self, address: str) -> bool:
        done, _ = wait([in_thread(self._status, address)], _STATUS_TIMEOUT_S)
        return any(not isinstance(probe.result(), Failure) for probe in done)

    def _ask_all(self) -> tuple[str, str] | Failure:
        """The leader, and the node that named it unless that is the leader itself."""
        with self._lock:
            endpoints, expected = list(self._endpoints), self._cluster_id
        probes = {address: in_thread(self._status, address) for address in endpoints}
        done, pending = wait(probes.values(), _CONTRADICTION_TIMEOUT_S)
        # Unless an id or a certificate names the cluster, a slow endpoint may yet reveal a second one.
        is_named = expected is not None or self.channels.identity is not None
        if not (is_named and any(_leads(probe.result()) for probe in done)):
            done, pending = wait(probes.values(), _STATUS_TIMEOUT_S - _CONTRADICTION_TIMEOUT_S)
        while pending and all(_is_unreachable(probe.result()) for probe in done):
            done, pending = wait(pending, return_when=FIRST_COMPLETED)
        answers = {
            address: probe.result() if probe.done() else lost(f"{address}: no response")
            for address, probe in probes.items()
        }
        found = [(*answer, source) for source, answer in answers.items() if not isinstance(answer, Failure)]
        causes = [answer.error for answer in answers.values() if isinstance(answer, Failure)]
        for cause in causes:
            if isinstance(cause, errors.ClusterMismatch) and (expected is None or not found):
                # With endpoints of two clusters, the faster one must not become the client's cluster.
                with self._lock:
                    self._endpoints, self._cluster_id = endpoints, expected
                return unsent(cause, retryable=False)
            if not found and isinstance(cause, errors.Refused) and cause.reason == "UNAUTHENTICATED":
                return unsent(cause, retryable=False)
        if not found:
            message = "; ".join(map(str, causes))
            if self.channels.identity is None and not all("Connection refused" in str(it) for it in causes):
                message += "; if the cluster uses TLS, pass a certificate directory as `identity`"
            return unsent(errors.NotReachable(f"no node reports a leader: {message}"))
        _, leads, leader, source = max(found)
        return leader, "" if leads else source

    def _end_detour(self, via: str) -> None:
        named = self._status(via)
        if not isinstance(named, Failure) and named[2] != via and not isinstance(self._status(named[2]), Failure):
            with self._lock:
                self._leader, self._detour_until = named[2], None

    def _status(self, address: str) -> tuple[int, bool, str] | Failure:
        """Term, whether it leads itself, and who leads."""
        try:
            status = run(self.attempt(BLOCKING, address, "Admin/Status", b"", admin_pb2.StatusReply, math.inf))
        except Failure as failure:
            return failure
        with self._lock:
            # The one that was given may be gone when the next leader is looked for.
            for member in status.members:
                known = host_and_port(member.client_address)
                if known and known not in self._endpoints and len(self._endpoints) < 64:
                    self._endpoints.append(known)
        leads = status.role == admin_pb2.ROLE_LEADER
        leader = address if leads else host_and_port(status.leader_address)
        return (status.term, leads, leader) if leader else unsent(errors.NotReachable(f"{address}: no leader"))


def _leads(status: tuple[int, bool, str] | Failure) -> bool:
    return not isinstance(status, Failure) and status[1]


def _is_unreachable(status: tuple[int, bool, str] | Failure) -> bool:
    return isinstance(status, Failure) and status.leaves and status.retryable
